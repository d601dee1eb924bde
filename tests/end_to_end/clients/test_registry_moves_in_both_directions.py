"""A move between the default registries follows the same rules in both directions, and keeps an own build."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest
from builders.versioned_releases import LINUX, render_configuration
from end_to_end.support.repositories.fix_project import MIRROR_URL, REMOTE_MODULE, Project, list_codes, render_rule
from servers.terraform import Workspace, require_terraform

from lockwarden.core.authentication.keys import official as official_keys
from lockwarden.core.authentication.keys.official import OfficialKey

pytestmark = pytest.mark.for_coverage

REGISTRIES = {"terraform": "registry.terraform.io", "tofu": "registry.opentofu.org"}
SWAPPED = "change-hashes-swapped"
SOURCES = ("--source", MIRROR_URL, "--with-origin")
APPROVALS = ".lockwarden/approvals.hcl"


class Move:
    """A committed root, and the same release on both registries."""

    def __init__(self, project: Project, client: str, provider: str = "acme/widget") -> None:
        (self.old_client,) = REGISTRIES.keys() - {client}
        self.project, self.client = project, client
        self.old, self.new = (f"{REGISTRIES[name]}/{provider}" for name in (self.old_client, client))
        for side, address in (("before", self.old), ("after", self.new)):
            project.releases[side] = replace(project.releases["old"], address=address)
            project.releases[f"own {side}"] = replace(project.releases["linux replaced"], address=address)
        self.own_h1 = project.releases["own before"].packages[LINUX].h1
        project.publish("before", "after", mirrored=["own before", "after"])
        project.write({"main.tf": render_configuration({provider: ""}), ".gitignore": ".terraform/\n"})
        self.lock("before")

    def lock(self, side: str, *extra: str) -> None:
        client = self.old_client if side == "before" else self.client
        self.project.lock_file.write_text(self.project.render(side, *extra).replace("terraform init", f"{client} init"))

    def approve(self, *addresses: str, verdict: str = "different") -> None:
        own_zh = self.project.releases["own before"].packages[LINUX].zh
        settings = f'version = "1.0.0"\nhashes = ["{self.own_h1}", "{own_zh}"]\nreason = "patched"\nby = "Test"\n'
        settings += f'verdict = "{verdict}"\nat = "{datetime.now(UTC):%Y-%m-%d}T00:00:00Z"\n'
        self.project.write({APPROVALS: "".join(f'approval "{address}" {{\n{settings}}}\n' for address in addresses)})

    def run(self, command: str, *arguments: str, expected: int = 0) -> str:
        arguments = (command, f"--client={self.client}", *arguments)
        return self.project.lockwarden.run(*arguments, folder=self.project.directory, expected=expected).out

    def list_locked(self) -> list[str]:
        return [address for address in (self.old, self.new) if address in self.project.lock_file.read_text()]


@pytest.fixture(params=REGISTRIES)
def move(project: Project, request) -> Move:
    return Move(project, request.param)


def test_old_entry_is_removed(move: Move) -> None:
    move.run("fix")
    assert move.list_locked() == [move.new]


def test_partly_read_root_keeps_the_old_entry_and_says_so(move: Move) -> None:
    move.project.require("", REMOTE_MODULE)
    assert f"kept the entry for {move.old}" in move.run("fix", "--no-fetch-modules")
    assert move.list_locked() == [move.old, move.new]


@pytest.mark.parametrize("is_official", [False, True])
def test_dropping_an_approved_build_needs_a_review(move: Move, is_official: bool, monkeypatch) -> None:
    if is_official:
        key = OfficialKey("Acme", move.project.releases["after"].offered[0].fingerprint)
        monkeypatch.setitem(official_keys.OFFICIAL_KEYS, (REGISTRIES[move.client], "acme"), key)
    move.lock("before", move.own_h1)
    move.approve(move.old)
    move.project.commit()
    assert APPROVALS in move.run("fix", "--prune", expected=1).partition("fix-refused")[2].partition("\n\n")[0]
    assert move.list_locked() == [move.old]
    move.lock("after")
    assert SWAPPED in list_codes(move.run("check", "--base=HEAD"))


def test_approved_copy_of_the_publishers_files_is_no_own_build(move: Move) -> None:
    move.lock("before", move.own_h1)
    move.approve(move.old, verdict="repackaged")
    move.run("fix")
    assert move.list_locked() == [move.new]


def test_dropping_a_trusted_mirrors_build_needs_a_review(move: Move) -> None:
    move.lock("before", move.own_h1)
    move.project.write({".lockwarden.hcl": render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")})
    assert "fix-refused" in list_codes(move.run("fix", *SOURCES, expected=1))
    assert move.list_locked() == [move.old]


def test_build_that_is_approved_for_both_addresses_moves(move: Move) -> None:
    move.lock("before", move.own_h1)
    move.approve(move.old, move.new)
    move.project.commit()
    move.run("fix")
    assert move.list_locked() == [move.new]
    assert move.own_h1 in move.project.lock_file.read_text()
    assert list_codes(move.run("check", "--base=HEAD")) == []


def test_build_on_a_mirror_moves_once_its_approval_is_copied(move: Move) -> None:
    move.project.publish("before", "after", mirrored=["own before", "own after"])
    move.lock("before", move.own_h1)
    move.approve(move.old)
    refusal = move.run("fix", *SOURCES, expected=1).partition("fix-refused")[2].partition("\n\n")[0]
    assert APPROVALS in refusal
    assert move.new in refusal

    move.approve(move.old, move.new)
    move.run("fix", *SOURCES)
    assert move.list_locked() == [move.new]
    assert move.own_h1 in move.project.lock_file.read_text()

    assert list_codes(move.run("check", "-v", *SOURCES)) == ["other-bytes"]
    move.project.write({".lockwarden.hcl": render_rule("ignore", 'codes = ["other-bytes"]', 'reason = "patched"')})
    assert "warning" not in move.run("check", *SOURCES)


@pytest.mark.parametrize("provider", ["acme/widget", "hashicorp/widget"])
@pytest.mark.parametrize("client", REGISTRIES)
def test_real_init_accepts_the_move(project: Project, client: str, provider: str) -> None:
    move = Move(project, client, provider)
    project.commit()
    move.run("fix")
    workspace = Workspace(
        folder=project.directory, program=require_terraform(client), environment=project.lockwarden.environment
    )
    workspace.run("init", "-lockfile=readonly")
    move.run("check", "--base=HEAD")
