"""The list of branches that await a review, in real repositories."""

import subprocess

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text

from lockwarden.core.commands.branch_review.listing import BranchLister, BranchListing
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values.errors import InputError

HASH = "zh:" + "a" * 64
OTHER_HASH = "zh:" + "b" * 64


@pytest.fixture
def work(work: WorkTree) -> WorkTree:
    work.write(f"dev/{LOCK}", lock_text(HASH))
    work.write(f"prod/{LOCK}", lock_text(HASH, name="gauge"))
    work.commit()
    return work


def add_branch(work: WorkTree, name: str, files: dict[str, bytes], start: str = "main") -> None:
    work.git("switch", "-c", name, start)
    for path, data in files.items():
        work.write(path, data)
    work.commit()
    work.git("switch", "main")


def upgrade(version: str) -> dict[str, bytes]:
    return {f"dev/{LOCK}": lock_text(HASH, version=version)}


def list_branches(work: WorkTree, *policy_parts: str) -> BranchListing:
    return BranchLister(SecondReader()).list_open_branches(work.repository().git, policy_parts)


def describe(work: WorkTree, *policy_parts: str) -> dict[str, list[str]]:
    return {
        branch.name: [
            *(f"{name} {old} {new}" for name, old, new in branch.changes.providers),
            *["unread"] * branch.changes.unread_files,
            *branch.changes.rule_files,
            *["requirements"] * branch.changes.has_other_requirements,
            *["error"] * (branch.changes.error is not None),
        ]
        for branch in list_branches(work, *policy_parts).branches
    }


def require(constraint: str, extra: str = "") -> bytes:
    widget = f'widget = {{ source = "acme/widget", version = "{constraint}" }}'
    return f"terraform {{\n  required_providers {{\n    {widget}\n  }}\n}}\n{extra}".encode()


def commit_files(work: WorkTree, files: dict[str, bytes]) -> None:
    for path, data in files.items():
        work.write(path, data)
    work.commit()


def test_each_unmerged_change_of_a_lock_file_is_listed_once(home: Home, work: WorkTree) -> None:
    add_branch(work, "upgrade", upgrade("1.1.0"))
    add_branch(work, "hashes", {f"dev/{LOCK}": lock_text(HASH, OTHER_HASH)})
    add_branch(work, "new-root", {f"new/{LOCK}": lock_text(HASH)})
    add_branch(work, "broken", {f"dev/{LOCK}": b"unfinished {"})
    add_branch(work, "docs", {"README.md": b"text"})
    add_branch(work, "release/1.0", upgrade("1.0.1"))
    add_branch(work, "merged", upgrade("1.2.0"))
    add_branch(work, "squashed", {f"prod/{LOCK}": lock_text(HASH, name="gauge", version="2.0.0")})
    work.git("merge", "merged")
    work.git("merge", "--squash", "squashed")
    work.commit()
    clone = home.clone(work.folder, "clone")
    clone.git("config", "user.name", "Ada Example")
    clone.git("config", "user.email", "ada@example.test")
    clone.git("branch", "upgrade", "origin/upgrade")
    add_branch(clone, "hashes", upgrade("1.3.0"), "origin/hashes")
    add_branch(clone, "staging", upgrade("1.4.0"))
    clone.git("update-ref", "refs/remotes/fork/main", "staging")

    assert describe(clone) == {
        "fork/main": ["acme/widget 1.2.0 1.4.0"],
        "upgrade": ["acme/widget 1.0.0 1.1.0"],
        "hashes": ["acme/widget 1.0.0 1.3.0"],
        "origin/hashes": ["acme/widget 1.0.0 1.0.0"],
        "origin/new-root": ["acme/widget None 1.0.0"],
        "origin/broken": ["unread"],
    }


def test_a_branch_shows_only_its_own_upgrades(work: WorkTree) -> None:
    add_branch(work, "updated", upgrade("1.1.0"))
    add_branch(work, "tried", upgrade("1.2.0"))
    work.git("branch", "sandbox", "tried")
    add_branch(work, "staging", {f"prod/{LOCK}": lock_text(HASH, name="gauge", version="3.0.0")})
    add_branch(work, "from-staging", upgrade("1.3.0"), "staging")
    for version in ("2.0.0", "2.1.0"):
        work.write(f"prod/{LOCK}", lock_text(HASH, name="gauge", version=version))
        work.commit()
    work.git("switch", "updated")
    work.git("merge", "--no-edit", "main")

    assert describe(work) == {
        "updated": ["acme/widget 1.0.0 1.1.0"],
        "tried": ["acme/widget 1.0.0 1.2.0"],
        "from-staging": ["acme/widget 1.0.0 1.3.0"],
    }


def test_a_merged_branch_stays_away_after_main_has_moved_on_but_a_rollback_is_listed(work: WorkTree) -> None:
    add_branch(work, "squashed", upgrade("1.1.0"))
    add_branch(work, "rebased", upgrade("1.1.5"))
    work.git("switch", "rebased")
    commit_files(work, upgrade("1.2.0"))
    work.git("switch", "main")
    add_branch(work, "with-new-rule", upgrade("1.1.0") | {".lockwarden.hcl": b""})
    add_branch(work, "other-root", {f"prod/{LOCK}": lock_text(HASH, version="1.1.0")})
    for version in ("1.1.0", "1.1.5", "1.2.0", "1.3.0"):
        commit_files(work, upgrade(version))
    add_branch(work, "rollback", upgrade("1.1.0"))
    gauge = {f"prod/{LOCK}": lock_text(HASH, name="gauge", version="2.0.0")}
    add_branch(work, "partly-merged-rollback", upgrade("1.1.0") | gauge)
    commit_files(work, gauge)

    assert describe(work).keys() == {"with-new-rule", "other-root", "rollback", "partly-merged-rollback"}


def test_rules_requirements_and_module_calls_are_listed_but_resources_are_not(work: WorkTree) -> None:
    call = 'module "vpc" {\n  source = "acme/vpc/aws"\n  version = "%s"\n}\n'
    generate = 'generate "v" {\n  path = "v.tf"\n  if_exists = "overwrite"\n  contents = <<EOT\n%sEOT\n}\n'
    unit = b'include "root" {\n  path = "../shared/root.hcl"\n}\n'
    main = {"dev/main.tf": require("~> 1.0", call % "1.0.0"), "unit/terragrunt.hcl": unit, "unit/main.tf": b""}
    shared = generate % require("~> 1.0").decode()
    commit_files(work, main | {"shared/root.hcl": shared.encode()})

    add_branch(work, "constraint", {"dev/main.tf": require("~> 2.0", call % "1.0.0")})
    add_branch(work, "call", {"dev/main.tf": require("~> 1.0", call % "2.0.0")})
    add_branch(work, "include", {"shared/root.hcl": shared.replace("1.0", "2.0").encode()})
    add_branch(work, "unreadable", {"dev/more.tf": b"terraform {"})
    add_branch(work, "policy", {"dev/.lockwarden.hcl": b""})
    add_branch(work, "approvals", {".lockwarden/approvals.hcl": b""})
    add_branch(work, "key", {"keys/acme.asc": b""})
    add_branch(work, "resource", {"dev/more.tf": b'resource "widget_thing" "one" {}\n'})
    add_branch(work, "inputs", {"shared/root.hcl": f"{shared}inputs = {{ size = 2 }}\n".encode()})
    add_branch(work, "packer", {"image.pkr.hcl": b"build {}\n"})

    assert describe(work, "keys/acme.asc") == {
        **{name: ["requirements"] for name in ("constraint", "call", "include", "unreadable")},
        "policy": ["dev/.lockwarden.hcl"],
        "approvals": [".lockwarden/approvals.hcl"],
        "key": ["keys/acme.asc"],
    }


def test_a_branch_that_git_cannot_walk_marks_only_its_own_row(work: WorkTree, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockwarden.core.workspace.git.topic_branches._BYTES_PER_BRANCH", 10_000)
    for name in ("a", "z"):
        add_branch(work, name, {f"{name}/{LOCK}": lock_text(HASH)})
    add_branch(work, "huge", {f"many/{number}.tf": b"" for number in range(1000)})

    added = ["acme/widget None 1.0.0"]
    assert describe(work) == {"a": added, "huge": ["error"], "z": added}


def test_a_later_list_reads_only_the_branches_that_have_moved(work: WorkTree) -> None:
    add_branch(work, "still", upgrade("1.1.0"))
    add_branch(work, "moving", upgrade("1.2.0"))
    lister = BranchLister(SecondReader())
    before = {branch.name: branch.changes for branch in lister.list_open_branches(work.repository().git).branches}
    work.git("branch", "-D", "moving")
    add_branch(work, "moving", upgrade("1.3.0"))

    after = {branch.name: branch.changes for branch in lister.list_open_branches(work.repository().git).branches}
    assert after["still"] is before["still"]
    assert str(after["moving"].providers[0].new) == "1.3.0"


def test_an_incomplete_clone_says_what_it_lacks(home: Home, work: WorkTree) -> None:
    add_branch(work, "upgrade", upgrade("1.1.0"))
    work.write("README.md", b"text")
    work.commit()
    work.git("config", "uploadpack.allowFilter", "true")

    assert describe(home.clone(work.folder, "partial", "--filter=blob:none")) == {"origin/upgrade": ["unread"]}
    shallow = home.clone(work.folder, "shallow", "--depth=1", "--no-single-branch")
    assert list_branches(shallow).cut_off == 1


def test_the_list_needs_a_long_lived_branch(work: WorkTree) -> None:
    work.git("branch", "-M", "unusual")
    with pytest.raises(InputError):
        describe(work)


def test_500_branches_take_as_many_processes_as_one(work: WorkTree, monkeypatch: pytest.MonkeyPatch) -> None:
    started = []

    class CountedProcess(subprocess.Popen):
        def __init__(self, command: list[str], **options) -> None:
            started.append(command)
            super().__init__(command, **options)

    def count_processes(numbers: range) -> int:
        commands = b""
        for number in numbers:
            data = lock_text(HASH, version=f"2.0.{number}")
            commands += b"commit refs/heads/bot/%d\ncommitter Bot <bot@example.test> 1 +0000\ndata 0\n" % number
            commands += b"from refs/heads/main\nM 100644 inline dev/%s\ndata %d\n%s\n" % (
                LOCK.encode(),
                len(data),
                data,
            )
        work.git("fast-import", "--quiet", stdin=commands)
        started.clear()
        assert describe(work) == {f"bot/{index}": [f"acme/widget 1.0.0 2.0.{index}"] for index in range(numbers.stop)}
        return len(started)

    monkeypatch.setattr(subprocess, "Popen", CountedProcess)
    assert count_processes(range(1)) == count_processes(range(1, 500))
