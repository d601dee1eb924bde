"""The situations that some sections of the rule pages describe before their example, such as a staged change.

Each function edits a copy of the page's repository, so the later sections do not see its changes.
"""

import re
from collections.abc import Callable, Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final

from end_to_end.support.documentation.example_roots import (
    add_demo_root,
    add_root,
    commit,
    find_releases,
    find_scenario,
    mark_conflict,
    pin_keys,
    write_conflict,
    write_constraint,
    write_lock_file,
)
from fakes.git_commands import git

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import NAME
from lockwarden.demo.mirrors import MirroredRelease, write_packed
from lockwarden.demo.packages import DemoPackage
from lockwarden.demo.releases import Release
from lockwarden.demo.scenario import build_demo_packages

_APPROVALS: Final = ".lockwarden/approvals.hcl"
_MIRROR_ONLY: Final = """\
provider_installation {
  network_mirror {
    url = "https://mirror.example.com/providers/"
  }
}
"""


def _commit_to_main(top: Path, subject: str) -> None:
    commit(top, subject)
    git(top, "update-ref", "refs/remotes/origin/main", "HEAD")


def _start_at_main(top: Path) -> None:
    """Discard the merge that an earlier example has left open."""
    git(top, "reset", "--hard")
    git(top, "switch", "-c", "topic", "main")


def _stage_downgrade(top: Path, demo: DemoWorld) -> None:
    old, _ = find_releases(demo, "acme/widget")
    add_root(top / "stage", old)
    git(top, "add", "stage")


def _merge_replaced_release(top: Path, demo: DemoWorld) -> None:
    _start_at_main(top)
    add_demo_root(top / "replaced", demo, "acme/ledger")
    _commit_to_main(top, "Lock a release before it is replaced")
    git(top, "symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/main")
    git(top, "switch", "work")
    git(top, "-c", "user.name=A", "-c", "user.email=a@example.test", "merge", "--no-commit", "origin/main")


def _stage_upgrade_after_pin(top: Path, demo: DemoWorld) -> None:
    _, relay = find_releases(demo, "acme/relay")
    _start_at_main(top)
    pin_keys(top, relay)
    commit(top, "Pin the new key")
    add_root(top / "network", relay)
    git(top, "add", "network")


def _stage_constraint(top: Path, demo: DemoWorld) -> None:
    _start_at_main(top)
    write_constraint(top / "prod", find_scenario(demo, "acme/widget").release)
    git(top, "add", "prod")


def _stage_half_an_upgrade(top: Path, demo: DemoWorld) -> None:
    _stage_constraint(top, demo)
    write_lock_file(top / "prod", find_scenario(demo, "acme/widget").release)


def _stage_upgrade(top: Path, demo: DemoWorld) -> None:
    _stage_half_an_upgrade(top, demo)
    git(top, "add", "prod")


def _pin_key_behind_mirror(top: Path, demo: DemoWorld) -> None:
    (top.parent / "mirror.tfrc").write_text(_MIRROR_ONLY, encoding="utf-8")
    pin_keys(top, find_scenario(demo, "acme/ferry").release)
    _commit_to_main(top, "Pin the key")


def _write_mirror(top: Path, release: Release, replaced: Mapping[str, DemoPackage]) -> None:
    mirrored = MirroredRelease(address=release.address, version=release.version, packages=release.packages | replaced)
    write_packed(top.parent / "local-mirror", [mirrored])


def _patch_unused_platform(top: Path, demo: DemoWorld) -> None:
    ferry = find_scenario(demo, "acme/ferry").release
    patch = build_demo_packages(ferry.address, ferry.version, ["darwin_arm64"], size=1000, build="patched")
    _write_mirror(top, ferry, patch)
    write_lock_file(top / "patched", ferry, "linux_amd64", "linux_arm64", "windows_amd64")
    _commit_to_main(top, "Lock no Mac package")


def _serve_linux_archive_for_mac(top: Path, demo: DemoWorld) -> None:
    ferry = find_scenario(demo, "acme/ferry").release
    _write_mirror(top, ferry, {"darwin_arm64": ferry.packages["linux_amd64"]})


def _lock_one_platform(top: Path, demo: DemoWorld) -> None:
    write_lock_file(top / "app", find_scenario(demo, "acme/widget").release, "linux_amd64")
    _commit_to_main(top, "Lock only Linux")


def _deny_patched_release(top: Path, demo: DemoWorld) -> None:
    denial = 'deny {\n  providers = ["acme/ferry"]\n  versions = "1.4.2"\n  reason = "Broken"\n}\n'
    (top / ".lockwarden.hcl").write_text(denial, encoding="utf-8")
    _commit_to_main(top, "Deny the release")


def _let_approval_expire_soon(top: Path, demo: DemoWorld) -> None:
    """An earlier example has written the approval. It has no `until`, so it lasts for a year."""
    path, approved = top / _APPROVALS, datetime.now(UTC) - timedelta(days=358)
    text, count = re.subn(r'\b(at *= )"[^"]+"', rf'\1"{approved:%FT%TZ}"', path.read_text(encoding="utf-8"))
    assert count == 1
    path.write_text(text, encoding="utf-8")


def _merge_two_approvals(top: Path, demo: DemoWorld) -> None:
    ours = (top / _APPROVALS).read_text(encoding="utf-8")
    mark_conflict(top / _APPROVALS, ours, ours.replace("Timeout patch", "Retry patch"))


def _merge_planted_hashes(top: Path, demo: DemoWorld) -> None:
    root = top / "monitoring"
    add_demo_root(root, demo, "acme/gauge")
    theirs = (root / NAME).read_text(encoding="utf-8")
    write_lock_file(root, find_scenario(demo, "acme/gauge").release, "linux_amd64")
    mark_conflict(root / NAME, (root / NAME).read_text(encoding="utf-8"), theirs)


def _merge_other_signer(top: Path, demo: DemoWorld) -> None:
    write_conflict(top / "network", *find_releases(demo, "acme/relay"))


def _delete_committed_markers(top: Path, demo: DemoWorld) -> None:
    write_conflict(top / "app", *find_releases(demo, "acme/widget"))
    commit(top, "Commit a conflict by mistake")
    (top / "app" / NAME).unlink()


SITUATIONS: Final[Mapping[tuple[str, str], Callable[[Path, DemoWorld], None]]] = {
    ("changes.md", "Hooks"): _stage_downgrade,
    ("changes.md", "Faults on the default branch"): _merge_replaced_release,
    ("changes.md", "Limits of the hooks"): _stage_upgrade_after_pin,
    ("changes.md", "What a hook leaves to CI"): _stage_upgrade,
    ("changes.md", "Other ways to run a hook"): _stage_constraint,
    ("changes.md", "Partly staged changes"): _stage_half_an_upgrade,
    ("mirror-rules.md", "Public providers"): _pin_key_behind_mirror,
    ("mirror-rules.md", "A mismatch on an unused platform"): _patch_unused_platform,
    ("mirror-rules.md", "Another platform's archive"): _serve_linux_archive_for_mac,
    ("mirror-rules.md", "Identical packages"): _lock_one_platform,
    ("mirror-rules.md", "Marks"): _deny_patched_release,
    ("mirror-rules.md", "Renewals"): _let_approval_expire_soon,
    ("mirror-rules.md", "Merge approvals from two branches"): _merge_two_approvals,
    ("repair-rules.md", "What is written"): _merge_planted_hashes,
    ("repair-rules.md", "When `resolve` writes nothing"): _merge_other_signer,
    ("repair-rules.md", "Committed conflict markers"): _delete_committed_markers,
}
"""The function that prepares each section's example, by page and heading."""
