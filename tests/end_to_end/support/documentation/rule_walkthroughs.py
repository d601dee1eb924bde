"""The repositories in which the examples of the rule pages run. Most examples have a root of their own."""

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final

from end_to_end.support.documentation.doc_examples import commit_all
from end_to_end.support.documentation.example_roots import (
    add_demo_root,
    add_root,
    add_root_with_hashes,
    commit,
    find_releases,
    find_scenario,
    pin_keys,
    write_conflict,
    write_constraint,
    write_lock_file,
)
from fakes.git_commands import git

from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.lockfile import NAME
from lockwarden.demo.releases import Release
from lockwarden.demo.scenario import get_h1_hashes, signed_hashes


def _add_submodule(root: Path, old: Release, new: Release) -> None:
    """Add a repository that locks `old`, for the parent to record. Its branch `upgrade` locks `new`."""
    add_root(root, old)
    commit_all(root)
    git(root, "switch", "-c", "upgrade")
    add_root(root, new)
    commit(root, "Upgrade the provider")
    git(root, "switch", "main")


def _prepare_changes(top: Path, demo: DemoWorld) -> None:
    """`dev` has an old error, and the checked-out branch upgrades `prod`. Each further example has a branch."""
    old_widget, widget = find_releases(demo, "acme/widget")
    old_relay, relay = find_releases(demo, "acme/relay")
    add_demo_root(top / "dev", demo, "acme/gauge")
    add_root(top / "network", old_relay)
    pin_keys(top, old_relay)
    add_root(top / "prod", old_widget)
    add_root(top / "stage", widget)
    _add_submodule(top / "shared", old_widget, widget)
    commit_all(top)

    git(top, "switch", "-c", "downgrade", "main")
    add_root(top / "stage", old_widget)
    commit(top, "Downgrade widget")

    git(top, "switch", "-c", "delete-lock-file", "main")
    git(top, "rm", f"stage/{NAME}")
    commit(top, "Delete a lock file")

    git(top, "switch", "-c", "rename-stage", "main")
    git(top, "mv", "stage", "staging")
    commit(top, "Rename a root")

    git(top, "switch", "-c", "renovate/relay", "main")
    add_root(top / "network", relay)
    commit(top, "Upgrade relay")

    git(top, "switch", "-c", "rotation")
    pin_keys(top, relay)
    commit(top, "Pin the new key")

    git(top, "switch", "-c", "work", "main")
    add_root(top / "prod", widget)
    commit(top, "Upgrade widget")


def _add_own_build(top: Path, demo: DemoWorld) -> None:
    """Put the mirror's build of acme/ferry in `dist`, and lock it in `own-build`."""
    ferry = find_scenario(demo, "acme/ferry")
    assert ferry.mirrored is not None
    packages = ferry.mirrored.packages
    (top / "dist").mkdir()
    archive = top / "dist" / f"terraform-provider-ferry_{ferry.release.version}_linux_amd64.zip"
    archive.write_bytes(packages["linux_amd64"].archive)
    hashes = (*signed_hashes(ferry.release), *get_h1_hashes(packages, "linux_amd64"))
    add_root_with_hashes(top / "own-build", ferry.release, hashes)


def _prepare_mirrors(top: Path, demo: DemoWorld) -> None:
    """The mirror serves acme/widget unchanged, patches acme/ferry and zips acme/kiln again."""
    for root, provider in (("app", "acme/widget"), ("patched", "acme/ferry"), ("rezipped", "acme/kiln")):
        add_root(top / root, find_scenario(demo, provider).release)
    widget = find_scenario(demo, "acme/widget").release
    add_root_with_hashes(top / "h1-only", widget, get_h1_hashes(widget.packages, *widget.packages))
    _add_own_build(top, demo)
    commit_all(top)
    # `approve` records Git's identity.
    git(top, "config", "user.name", "A")
    git(top, "config", "user.email", "a@example.test")


def _prepare_repairs(top: Path, demo: DemoWorld) -> None:
    old_widget, widget = find_releases(demo, "acme/widget")
    old_relay, _ = find_releases(demo, "acme/relay")
    add_root(top / "legacy", widget, "< 3.2.1")
    for root in ("monitoring", "metrics"):
        add_demo_root(top / root, demo, "acme/gauge")
    write_constraint(top / "examples/basic", widget)
    add_root(top / "network", old_relay, ">= 1.6.0")
    add_root(top / "app", old_widget, "<= 3.2.0")
    add_root(top / "generated", old_widget)
    (top / "generated/versions.tf").rename(top / "generated/versions.gen.tf")
    add_root(top / "computed", old_widget, "${var.widget_version}")
    add_root(top / "merged", old_widget, "~> 3.2")

    write_constraint(top / "modules/base", old_widget)
    for root in ("dev", "prod"):
        (top / root).mkdir()
        (top / root / "main.tf").write_text('module "base" {\n  source = "../modules/base"\n}\n', encoding="utf-8")
        write_lock_file(top / root, old_widget)
    commit_all(top)
    write_conflict(top / "merged", old_widget, widget)


RULE_WALKTHROUGHS: Final[Mapping[str, Callable[[Path, DemoWorld], None]]] = {
    "changes.md": _prepare_changes,
    "mirror-rules.md": _prepare_mirrors,
    "repair-rules.md": _prepare_repairs,
}
"""The rule pages whose commands run in order, each with the function that builds its repository."""
