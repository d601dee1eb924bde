"""Tests that module lock edits in a pull request are reported and are not trusted by default."""

import hashlib
import shutil
from pathlib import Path

import pytest
from end_to_end.support.modules.module_checks import (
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
from end_to_end.support.modules.module_packages import build_zip, call
from end_to_end.support.repositories.pull_requests import PullRequest
from servers.https import HttpsServer
from servers.installed import Lockwarden

from lockwarden.core.review.modules.model.module_lock import read_module_lock
from lockwarden.demo.world import Response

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


def test_relock_is_detected_under_equivalent_source(sources: Sources, mixed_tree: PullRequest) -> None:
    sources.push({**SECOND, "child/main.tf": b"# child\n"})
    sources.git.commit_files({"main.tf": "# two\n"})
    equivalent = call("oci", f"{OCI}//child?tag=1.0.0") + call("git", f"{GIT}?ref=tags/v1.0.0")
    (mixed_tree.folder / "main.tf").write_text(equivalent)
    relock(mixed_tree)
    result = check_modules(mixed_tree, "--base=HEAD", expected=1)
    assert codes(result) == {"oci": ["module-relocked"], "git": ["module-relocked"]}
    assert "equivalent `source` address" in result.out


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
    assert codes(check_modules(tree, "--base=HEAD", expected=2)) == codes(result)  # The top implies `--recursive`.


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


@pytest.mark.parametrize(("has_parent_lock", "exit_code"), [(True, 1), (False, 0)])
def test_inside_a_submodule_its_lock_applies_unless_the_parent_has_one(
    sources: Sources, tree: PullRequest, has_parent_lock: bool, exit_code: int
) -> None:
    sources.push(SECOND)
    submodule = create_locked_repo(tree.folder, tree.lockwarden, CALL)
    if not has_parent_lock:
        (tree.folder / LOCK).unlink()
    tree.commit("add the submodule")
    check_modules(submodule, "--base=HEAD", expected=exit_code)

    sources.push({"main.tf": b"# three\n"})
    assert codes(check_modules(submodule, "--base=HEAD", expected=1))["oci"] == ["module-moved"]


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


def install(tree: PullRequest, text: str) -> None:
    install_modules(tree.folder, {"oci": f"{OCI}?tag=1.0.0"}, {"oci": {"main.tf": text}})


def test_module_that_was_locked_before_init_is_compared_offline(tree: PullRequest) -> None:
    install(tree, "# one\n")
    tree.lockwarden.run("modules", folder=tree.folder, expected=0)
    install(tree, "# edited\n")
    assert codes(check_modules(tree, expected=1)) == {"oci": ["module-changed"]}


def test_entry_without_files_is_compared_with_upstream_and_can_gain_them(tree: PullRequest) -> None:
    edit_locked_files(tree.folder, lambda _: {})
    tree.commit("only the revision")
    install(tree, "# one\n")
    assert codes(check_modules(tree, expected=0)) == {}
    assert "module-not-compared" in codes(check_modules(tree, "--offline", expected=3))["oci"]
    relock(tree)
    assert codes(check_modules(tree, "--base=HEAD", expected=0)) == {"oci": ["module-lock-added"]}

    install(tree, "# edited\n")
    edit_locked_files(tree.folder, lambda _: {"main.tf": hashlib.sha256(b"# edited\n").hexdigest()})
    assert codes(check_modules(tree, "--base=HEAD", expected=1)) == {"oci": ["module-lock-false", "module-changed"]}


@pytest.mark.parametrize(
    ("failing", "status", "is_installed", "is_locked"),
    [
        ("/", 503, True, False),
        ("/manifests/", 404, True, False),
        ("/manifests/", 403, True, False),
        ("/blobs/", 503, False, False),
        ("/blobs/", 404, False, True),
    ],
)
def test_outage_leaves_no_partial_entry(
    sources: Sources, tree: PullRequest, failing: str, status: int, is_installed: bool, is_locked: bool
) -> None:
    def respond(host, path, headers) -> Response:
        if failing in path:
            return Response(status=status)
        return sources.respond(host, path, headers)

    if is_installed:
        install(tree, "# one\n")
    sources.server.serve(respond)
    relock(tree)
    assert (tree.folder / LOCK).exists() is is_locked


@pytest.mark.parametrize("suffix", ["zip", "tar.gz"])
@pytest.mark.parametrize("page", [b"<html>Maintenance</html>", b"Back soon", b""])
def test_maintenance_page_is_not_locked(sources: Sources, tree: PullRequest, suffix: str, page: bytes) -> None:
    tree.write({"main.tf": call("archive", f"https://mirror.example.test/module.{suffix}")})
    sources.server.serve(lambda *_: Response(status=200, body=page))
    relock(tree)
    assert not (tree.folder / LOCK).exists()


def test_maintenance_page_is_not_pinned_and_does_not_pass(sources: Sources, tree: PullRequest) -> None:
    configuration = call("archive", "https://mirror.example.test/module.zip")
    tree.write({"main.tf": configuration})
    sources.server.serve(lambda *_: Response(status=200, body=build_zip(FIRST)))
    relock(tree)
    check_modules(tree, expected=0)

    sources.server.serve(lambda *_: Response(status=200, body=b"<html>Maintenance</html>"))
    check_modules(tree, expected=3)
    relock(tree)
    tree.lockwarden.run("modules", "--pin", "--write", folder=tree.folder, expected=3)
    assert (tree.folder / "main.tf").read_text() == configuration


def test_large_module_is_locked_by_its_revision(tree: PullRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockwarden.core.audit.modules.entries.MAX_FILES", 0)
    relock(tree)
    (entry,) = read_module_lock((tree.folder / LOCK).read_bytes()).modules
    assert (bool(entry.revision), entry.files) == (True, ())


def test_git_may_convert_line_endings(sources: Sources, lockwarden: Lockwarden, tmp_path: Path) -> None:
    source = f"{GIT}?ref=v1.0.0"
    sources.git.commit_files({"main.tf": "# one\n# two\n"})
    tree = create_locked_repo(tmp_path, lockwarden, call("git", source))
    for text, exit_code in (("# one\r\n# edit\r\n", 1), ("# one\r\n# two\n", 1), ("# one\r\n# two\r\n", 0)):
        install_modules(tree.folder, {"git": source}, {"git": {"main.tf": text}})
        lockwarden.run("modules", folder=tree.folder, expected=exit_code)

    relock(tree)
    assert codes(check_modules(tree, "--base=HEAD", expected=0)) == {}
    edit_locked_files(tree.folder, lambda _: {})
    lockwarden.run("modules", "--compare", folder=tree.folder, expected=0)


def test_line_endings_of_an_archive_must_not_change(tree: PullRequest) -> None:
    install(tree, "# one\r\n")
    assert codes(check_modules(tree, expected=1)) == {"oci": ["module-changed"]}


def test_unsupported_package_warns_before_init(sources: Sources, lockwarden: Lockwarden, tmp_path: Path) -> None:
    source = f"{GIT}?ref=v1.0.0"
    files = {"main.tf": "# one\n", "logo.png": "version https://git-lfs.github.com/spec/v1\n"}
    commit = sources.git.commit_files(files)
    tree = create_repository(tmp_path / "tree", lockwarden, {"main.tf": call("git", source)})
    assert "LFS" in lockwarden.run("modules", "--lock", folder=tree.folder, expected=0).err
    tree.commit("only the revision")

    install_modules(tree.folder, {"git": source}, {"git": files})
    git_directory = tree.folder / ".terraform/modules/git/.git"
    git_directory.mkdir()
    (git_directory / "HEAD").write_text(commit)
    relock(tree)
    assert "modules --lock" not in check_modules(tree, "--base=HEAD", expected=3).out
    assert codes(check_modules(tree, expected=0)) == {}
