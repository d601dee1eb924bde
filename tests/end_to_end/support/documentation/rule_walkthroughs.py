"""The repositories in which the examples of the rule pages run. Most examples have a root of their own."""

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final

from end_to_end.support.documentation.doc_examples import commit_all
from end_to_end.support.documentation.example_roots import find_scenario, write_constraint, write_lock_file
from fakes.git_commands import git

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import NAME, LockEntry, render_demo_lock_file
from lockwarden.demo.releases import Release
from lockwarden.demo.scenario import get_h1_hashes, signed_hashes


def _add_root(root: Path, release: Release, constraint: str = "") -> None:
    write_constraint(root, release, constraint)
    write_lock_file(root, release)


def _add_demo_root(root: Path, demo: DemoWorld, provider: str) -> None:
    """Add a root with the demo's own entry, including any planted hash."""
    scenario = find_scenario(demo, provider)
    write_constraint(root, scenario.release)
    (root / NAME).write_text(render_demo_lock_file([scenario.lock]), encoding="utf-8")


def _add_root_with_hashes(root: Path, release: Release, hashes: tuple[str, ...]) -> None:
    entry = LockEntry(address=release.address, version=release.version, constraints=release.version, hashes=hashes)
    write_constraint(root, release)
    (root / NAME).write_text(render_demo_lock_file([entry]), encoding="utf-8")


def _find_releases(demo: DemoWorld, provider: str) -> tuple[Release, Release]:
    scenario = find_scenario(demo, provider)
    assert scenario.previous is not None
    return scenario.previous, scenario.release


def _pin_keys(top: Path, release: Release) -> None:
    """Pin every key that the registry offers for the release."""
    pins = (f'signing_key "{key.fingerprint}" {{\n  providers = ["{release.address}"]\n}}\n' for key in release.offered)
    (top / ".lockwarden.hcl").write_text("".join(pins), encoding="utf-8")


def _commit(top: Path, subject: str) -> None:
    git(top, "add", ".")
    git(top, "-c", "user.name=A", "-c", "user.email=a@example.test", "commit", "-m", subject)


def _add_submodule(root: Path, old: Release, new: Release) -> None:
    """Add a repository that locks `old`, for the parent to record. Its branch `upgrade` locks `new`."""
    _add_root(root, old)
    commit_all(root)
    git(root, "switch", "-c", "upgrade")
    _add_root(root, new)
    _commit(root, "Upgrade the provider")
    git(root, "switch", "main")


def _prepare_changes(top: Path, demo: DemoWorld) -> None:
    """`dev` has an old error, and the checked-out branch upgrades `prod`. Each further example has a branch."""
    old_widget, widget = _find_releases(demo, "acme/widget")
    old_relay, relay = _find_releases(demo, "acme/relay")
    _add_demo_root(top / "dev", demo, "acme/gauge")
    _add_root(top / "network", old_relay)
    _pin_keys(top, old_relay)
    _add_root(top / "prod", old_widget)
    _add_root(top / "stage", widget)
    _add_submodule(top / "shared", old_widget, widget)
    commit_all(top)

    git(top, "switch", "-c", "downgrade", "main")
    _add_root(top / "stage", old_widget)
    _commit(top, "Downgrade widget")

    git(top, "switch", "-c", "delete-lock-file", "main")
    git(top, "rm", f"stage/{NAME}")
    _commit(top, "Delete a lock file")

    git(top, "switch", "-c", "rename-stage", "main")
    git(top, "mv", "stage", "staging")
    _commit(top, "Rename a root")

    git(top, "switch", "-c", "renovate/relay", "main")
    _add_root(top / "network", relay)
    _commit(top, "Upgrade relay")

    git(top, "switch", "-c", "rotation")
    _pin_keys(top, relay)
    _commit(top, "Pin the new key")

    git(top, "switch", "-c", "work", "main")
    _add_root(top / "prod", widget)
    _commit(top, "Upgrade widget")


def _add_own_build(top: Path, demo: DemoWorld) -> None:
    """Put the mirror's build of acme/ferry in `dist`, and lock it in `own-build`."""
    ferry = find_scenario(demo, "acme/ferry")
    assert ferry.mirrored is not None
    packages = ferry.mirrored.packages
    (top / "dist").mkdir()
    archive = top / "dist" / f"terraform-provider-ferry_{ferry.release.version}_linux_amd64.zip"
    archive.write_bytes(packages["linux_amd64"].archive)
    hashes = (*signed_hashes(ferry.release), *get_h1_hashes(packages, "linux_amd64"))
    _add_root_with_hashes(top / "own-build", ferry.release, hashes)


def _prepare_mirrors(top: Path, demo: DemoWorld) -> None:
    """The mirror serves acme/widget unchanged, patches acme/ferry and zips acme/kiln again."""
    for root, provider in (("app", "acme/widget"), ("patched", "acme/ferry"), ("rezipped", "acme/kiln")):
        _add_root(top / root, find_scenario(demo, provider).release)
    widget = find_scenario(demo, "acme/widget").release
    _add_root_with_hashes(top / "h1-only", widget, get_h1_hashes(widget.packages, *widget.packages))
    _add_own_build(top, demo)
    commit_all(top)
    # `approve` records Git's identity.
    git(top, "config", "user.name", "A")
    git(top, "config", "user.email", "a@example.test")


def _write_conflict(root: Path, ours: Release, theirs: Release) -> None:
    sides = []
    for release in (ours, theirs):
        write_lock_file(root, release)
        sides.append((root / NAME).read_text(encoding="utf-8"))
    (root / NAME).write_text(f"<<<<<<< HEAD\n{sides[0]}=======\n{sides[1]}>>>>>>> main\n", encoding="utf-8")


def _prepare_repairs(top: Path, demo: DemoWorld) -> None:
    old_widget, widget = _find_releases(demo, "acme/widget")
    old_relay, _ = _find_releases(demo, "acme/relay")
    _add_root(top / "legacy", widget, "< 3.2.1")
    for root in ("monitoring", "metrics"):
        _add_demo_root(top / root, demo, "acme/gauge")
    write_constraint(top / "examples/basic", widget)
    _add_root(top / "network", old_relay, ">= 1.6.0")
    _add_root(top / "app", old_widget, "<= 3.2.0")
    _add_root(top / "generated", old_widget)
    (top / "generated/versions.tf").rename(top / "generated/versions.gen.tf")
    _add_root(top / "computed", old_widget, "${var.widget_version}")
    _add_root(top / "merged", old_widget, "~> 3.2")

    write_constraint(top / "modules/base", old_widget)
    for root in ("dev", "prod"):
        (top / root).mkdir()
        (top / root / "main.tf").write_text('module "base" {\n  source = "../modules/base"\n}\n', encoding="utf-8")
        write_lock_file(top / root, old_widget)
    commit_all(top)
    _write_conflict(top / "merged", old_widget, widget)


RULE_WALKTHROUGHS: Final[Mapping[str, Callable[[Path, DemoWorld], None]]] = {
    "changes.md": _prepare_changes,
    "mirror-rules.md": _prepare_mirrors,
    "repair-rules.md": _prepare_repairs,
}
"""The rule pages whose commands run in order, each with the function that builds its repository."""
