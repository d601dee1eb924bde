"""Tests that module lock edits in a pull request are reported and are not trusted by default."""

from __future__ import annotations

import hashlib
import shutil
from pathlib import Path

import pytest
from end_to_end.module_check_helpers import (
    GIT,
    HEADER,
    LOCK,
    OCI,
    Repository,
    Sources,
    check_modules,
    codes,
    create_repository,
    edit_locked_files,
    install_modules,
)
from end_to_end.module_packages import call
from end_to_end.pull_requests import PullRequest
from servers.https import HttpsServer
from servers.installed import Lockwarden

FIRST, SECOND = {"main.tf": b"# one\n"}, {"main.tf": b"# two\n"}
CALL = call("oci", f"{OCI}?tag=1.0.0")
CALLS = CALL + call("git", f"{GIT}?ref=v1.0.0")


@pytest.fixture
def sources(https_server: HttpsServer, tmp_path: Path) -> Sources:
    upstream = Sources(server=https_server, git=Repository(tmp_path / "vpc.git"))
    upstream.push(FIRST)
    upstream.git.commit_files({"main.tf": "# one\n"})
    return upstream


@pytest.fixture
def tree(sources: Sources, lockwarden: Lockwarden, tmp_path: Path) -> PullRequest:
    """A repository with one locked OCI module."""
    return create_locked_repo(tmp_path, lockwarden, CALL)


@pytest.fixture
def mixed_tree(sources: Sources, lockwarden: Lockwarden, tmp_path: Path) -> PullRequest:
    """A repository with a locked OCI module and a locked Git module."""
    return create_locked_repo(tmp_path, lockwarden, CALLS)


def create_locked_repo(folder: Path, lockwarden: Lockwarden, calls: str) -> PullRequest:
    repo = create_repository(folder / "tree", lockwarden, {"main.tf": calls})
    relock(repo)
    repo.commit("locked")
    return repo


def relock(tree: PullRequest) -> None:
    """Regenerate the module lock, as the author of a pull request could."""
    (tree.folder / LOCK).unlink(missing_ok=True)
    tree.lockwarden.run("modules", "--lock", folder=tree.folder)


def test_relocking_moved_tag_fails_against_base(sources: Sources, mixed_tree: PullRequest) -> None:
    before = sources.shelf.tags["1.0.0"]
    after = sources.push(SECOND)
    sources.git.commit_files({"main.tf": "# two\n"})
    relock(mixed_tree)
    assert codes(check_modules(mixed_tree, expected=0)) == {}  # without --base, the working tree's lock is trusted
    result = check_modules(mixed_tree, "--base=HEAD", expected=1)
    assert codes(result) == {"oci": ["module-relocked"], "git": ["module-relocked"]}
    assert "newly locked revision" in result.out
    assert f"was {before}, now {after}" in result.out
    assert result.report["loudest"]["code"] == "module-relocked"
    mixed_tree.commit("relocked")
    assert codes(check_modules(mixed_tree, "--base=HEAD~1", expected=1)) == codes(result)
    assert codes(check_modules(mixed_tree, "--base=HEAD", expected=0)) == {}


@pytest.mark.integration
def test_relock_is_detected_under_equivalent_source(sources: Sources, mixed_tree: PullRequest) -> None:
    sources.push({**SECOND, "child/main.tf": b"# child\n"})
    sources.git.commit_files({"main.tf": "# two\n"})
    equivalent = call("oci", f"{OCI}//child?tag=1.0.0") + call("git", f"{GIT}?ref=tags/v1.0.0")
    (mixed_tree.folder / "main.tf").write_text(equivalent)
    relock(mixed_tree)
    result = check_modules(mixed_tree, "--base=HEAD", expected=1)
    assert codes(result) == {"oci": ["module-relocked"], "git": ["module-relocked"]}
    assert "equivalent `source` address" in result.out


@pytest.mark.integration
def test_added_entry_is_verified_against_upstream(sources: Sources, tree: PullRequest, tmp_path: Path) -> None:
    sources.push(SECOND, tag="2.0.0")
    source = f"{OCI}?tag=2.0.0"
    (tree.folder / "new.tf").write_text(call("new", source))
    install_modules(tree.folder, {"new": source}, {"new": {"main.tf": "# two\n"}})
    tree.lockwarden.run("modules", "--lock", folder=tree.folder, expected=0)
    result = check_modules(tree, "--base=HEAD", expected=0)
    assert codes(result) == {"new": ["module-lock-added"]}
    text = (tree.folder / LOCK).read_text()
    assert sources.server.journal.requests

    # The change locks and installs files that differ from the upstream package.
    install_modules(tree.folder, {"new": source}, {"new": {"main.tf": "# evil\n"}})
    forged = {"main.tf": hashlib.sha256(b"# evil\n").hexdigest()}
    edit_locked_files(tree.folder, lambda entry: forged if entry.source == source else dict(entry.files))
    result = check_modules(tree, "--base=HEAD", expected=1)
    assert codes(result) == {"new": ["module-lock-false"]}
    shutil.rmtree(tree.folder / ".terraform")

    (tree.folder / LOCK).write_text(text.replace(sources.shelf.tags["2.0.0"], f"sha256:{'a' * 64}"))
    assert codes(check_modules(tree, "--base=HEAD", expected=1)) == {"new": ["module-lock-false"]}
    sources.down = True
    (tree.folder / LOCK).write_text(text)
    down = codes(check_modules(tree, "--base=HEAD", expected=3))
    assert down["new"] == ["module-unresolved", "module-lock-unchecked"]

    sources.down = False
    (tree.folder / "new.tf").unlink()
    assert codes(check_modules(tree, "--base=HEAD", expected=3)) == {"": ["module-lock-unchecked"]}


def test_removed_entry_fails_while_module_is_still_called(sources: Sources, mixed_tree: PullRequest) -> None:
    (mixed_tree.folder / LOCK).unlink()
    result = check_modules(mixed_tree, "--base=HEAD", expected=1)
    assert codes(result) == {"oci": ["module-unlocked"], "git": ["module-unlocked"]}
    (mixed_tree.folder / "main.tf").write_text("")
    assert codes(check_modules(mixed_tree, "--base=HEAD", expected=0)) == {}


def test_relock_on_base_branch_is_not_attributed_to_change(sources: Sources, tree: PullRequest) -> None:
    tree.git("checkout", "--quiet", "-b", "change")
    (tree.folder / "unrelated").write_text("x")
    tree.commit("change")
    tree.git("checkout", "--quiet", "main")
    sources.push(SECOND)
    relock(tree)
    tree.commit("accepted on the base's own branch")
    tree.git("checkout", "--quiet", "change")
    assert codes(check_modules(tree, "--base=main", expected=0)) == {}


def test_only_base_policy_can_enable_from_change(sources: Sources, tree: PullRequest) -> None:
    sources.push(SECOND)
    relock(tree)
    (tree.folder / ".lockwarden.hcl").write_text("approvals {\n  from_change = true\n}\n")
    assert codes(check_modules(tree, "--base=HEAD", expected=1)) == {"oci": ["module-relocked"]}
    tree.git("stash", "--quiet", "--", LOCK)
    tree.commit("policy")
    tree.git("stash", "pop", "--quiet")
    result = check_modules(tree, "--base=HEAD", expected=0)
    assert codes(result) == {"oci": ["module-relocked"]}
    assert result.report["modules"]["configurations"][0]["calls"][0]["problems"][0]["severity"] == "note"


def test_reports_relocked_entry_outside_checked_paths(sources: Sources, tree: PullRequest) -> None:
    tree.write({"other/.terraform.lock.hcl": HEADER, "other/main.tf": ""})
    sources.push(SECOND)
    relock(tree)
    result = check_modules(tree, "--base=HEAD", "other", expected=1)
    assert codes(result) == {"": ["module-relocked"]}
    text = tree.lockwarden.run("check", "--modules", "--base=HEAD", "other", folder=tree.folder, expected=1).out
    assert f"--> {LOCK}:5" in text
    assert f"{OCI}?tag=1.0.0" in text


@pytest.mark.integration
def test_recursive_includes_configurations_without_lock_file(sources: Sources, tree: PullRequest) -> None:
    tree.write({"hidden/main.tf": call("vpc", f"{OCI}?tag=2.0.0")})
    tree.write({"local/main.tf": call("below", "../below"), "below/main.tf": call("vpc", f"{OCI}?tag=3.0.0")})
    tree.write({"a/main.tf": call("b", "../b"), "b/main.tf": call("a", "../a") + call("vpc", f"{OCI}?tag=4.0.0")})
    tree.write({"ignored/main.tf": call("vpc", f"{OCI}?tag=5.0.0"), ".gitignore": ".terraform/\nignored/\n"})
    sources.push(FIRST, tag="2.0.0")
    sources.push(FIRST, tag="3.0.0")
    sources.push(FIRST, tag="4.0.0")
    result = check_modules(tree, "--base=HEAD", "--recursive", expected=2)  # a and b form a cycle
    listings = result.report["modules"]["configurations"]
    assert [listing["path"] for listing in listings] == [".", "hidden", "local", "a"]
    assert codes(result) == {
        "vpc": ["module-not-locked"],
        "below.vpc": ["module-not-locked"],
        "b.vpc": ["module-not-locked"],
    }
    assert codes(check_modules(tree, "--base=HEAD", expected=0)) == {}


def test_tofu_files_are_checked_with_terraform_lock_file(sources: Sources, tree: PullRequest) -> None:
    (tree.folder / ".terraform.lock.hcl").write_text(HEADER.replace("tofu", "terraform"))
    (tree.folder / "main.tofu").write_text(call("vpc", f"{OCI}?tag=1.0.0") + call("evil", f"git::https://{'x' * 9}/a"))
    problems = codes(check_modules(tree, expected=1))
    assert problems["evil"] == ["module-unresolved", "module-not-locked"]


def test_invalid_lock_in_base_or_working_tree_is_an_error(sources: Sources, tree: PullRequest) -> None:
    text = (tree.folder / LOCK).read_text()
    (tree.folder / LOCK).write_text("modul {}\n")
    result = tree.lockwarden.run("check", "--modules", "--base=HEAD", folder=tree.folder, expected=2)
    assert f"{LOCK}:1: error:" in result.err
    tree.commit("broken")
    (tree.folder / LOCK).write_text(text)
    result = tree.lockwarden.run("check", "--modules", "--base=HEAD", folder=tree.folder, expected=2)
    assert f"{LOCK} at HEAD:1: error: " in result.err
    shutil.rmtree(tree.folder / ".lockwarden")
    (tree.folder / ".lockwarden").symlink_to("elsewhere")
    assert "symlink" in run_failing_check(tree)


def run_failing_check(tree: PullRequest) -> str:
    return tree.lockwarden.run("check", "--modules", "--base=HEAD", folder=tree.folder, expected=2).err


def test_submodule_cannot_override_module_lock(sources: Sources, tree: PullRequest, tmp_path: Path) -> None:
    submodule = create_repository(tmp_path / "own", tree.lockwarden, {"main.tf": CALL})
    tree.write({"infra/.terraform.lock.hcl": HEADER, "infra/main.tf": CALL})
    tree.commit("infra")
    sources.push(SECOND)
    relock(submodule)
    submodule.commit("a lock of its own")
    tree.git("rm", "-r", "--quiet", "infra")
    tree.git("-c", "protocol.file.allow=always", "submodule", "--quiet", "add", str(submodule.folder), "infra")
    assert codes(check_modules(tree, "--base=HEAD", "infra", expected=1))["oci"] == ["module-moved"]


@pytest.mark.integration
@pytest.mark.parametrize(("is_on_main", "exit_code"), [(True, 0), (False, 1)])
def test_push_hook_accepts_only_an_inherited_relock(
    sources: Sources, tree: PullRequest, is_on_main: bool, exit_code: int
) -> None:
    tree.git("commit", "--allow-empty", "--message=Note")
    tree.git("update-ref", "refs/remotes/origin/main", "HEAD")
    sources.push(SECOND)
    relock(tree)
    tree.commit("relocked")
    if is_on_main:
        tree.git("update-ref", "refs/remotes/origin/main", "HEAD")
    (tree.folder / LOCK).write_text((tree.folder / LOCK).read_text() + "# Edited\n")
    tree.commit("edited")

    push = {"PRE_COMMIT_FROM_REF": "HEAD~3", "PRE_COMMIT_TO_REF": "HEAD", "PRE_COMMIT_REMOTE_NAME": "origin"}
    hook = ("check", "--modules", "--names-follow", "--base=HEAD", "--", LOCK)
    tree.lockwarden.run(*hook, folder=tree.folder, expected=exit_code, **push)
