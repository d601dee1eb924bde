"""Keys and trusted roots are read from the same commit or directory as the policy."""

import os
from pathlib import Path

import pytest
from fakes.git_commands import git

from lockwarden.core.values.errors import InputError, PolicyError
from lockwarden.core.workspace.files import policy_files
from lockwarden.core.workspace.files.commit_tree import CommitTree
from lockwarden.core.workspace.files.disk_tree import DiskTree
from lockwarden.core.workspace.files.rule_files import Origin, RuleFile, RuleTree
from lockwarden.core.workspace.git.executable import Git


@pytest.fixture(scope="module")
def top(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Commit some keys and symlinks, and then edit one key on disk."""
    top = tmp_path_factory.mktemp("named").resolve() / "repository"
    (top / "infra" / "keys").mkdir(parents=True)
    (top.parent / "outside.pub").write_bytes(b"outside")
    (top / "acme.pub").write_bytes(b"another")
    (top / "infra" / "keys" / "acme.pub").write_bytes(b"a key")
    (top / "infra" / "empty.pub").touch()
    (top / "infra" / "link.pub").symlink_to("keys/acme.pub")
    (top / "infra" / "escape.pub").symlink_to("../../outside.pub")
    git(top, "init", "--quiet")
    git(top, "add", "--all")
    git(top, "-c", "user.name=Ada", "-c", "user.email=ada@example.test", "commit", "--quiet", "--message", "Keys")
    (top / "infra" / "keys" / "acme.pub").write_bytes(b"edited")
    return top


def open_commit(top: Path, *, is_checked_out: bool = True) -> CommitTree:
    commit = (top / ".git" / (top / ".git" / "HEAD").read_text().split()[1]).read_text().strip()
    return CommitTree(git=Git.create(top, os.environ), origin=Origin(commit=commit), is_checked_out=is_checked_out)


def build_file(tree: RuleTree, top: Path, **fields) -> RuleFile:
    return RuleFile(tree=tree, path=top / "infra" / ".lockwarden.hcl", name="infra/.lockwarden.hcl", **fields)


def read(tree: RuleTree, top: Path, name: str, *, untrusted: bool = True) -> bytes:
    return tree.read_named(build_file(tree, top, untrusted=untrusted), name)


@pytest.mark.parametrize("is_checked_out", [True, False])
def test_committed_file_is_relative_to_policy_directory(top: Path, is_checked_out: bool) -> None:
    tree = open_commit(top, is_checked_out=is_checked_out)
    assert read(tree, top, "keys/acme.pub") == read(tree, top, "./keys/../keys/acme.pub") == b"a key"
    assert read(tree, top, "../acme.pub") == b"another"


@pytest.mark.parametrize("is_checked_out", [True, False])
def test_file_outside_the_commit_is_rejected(top: Path, is_checked_out: bool) -> None:
    tree = open_commit(top, is_checked_out=is_checked_out)
    for name in ("gone.pub", "../../outside.pub", str(top / "acme.pub"), "../..", "escape.pub"):
        with pytest.raises(InputError, match=r"same (Git )?commit"):
            read(tree, top, name)


def test_audited_clone_can_name_no_symlink_and_no_file_on_this_machine(top: Path) -> None:
    for name, data in (("link.pub", b"a key"), (str(top.parent / "outside.pub"), b"outside")):
        assert read(open_commit(top), top, name) == data
        with pytest.raises(InputError, match=r"same (Git )?commit"):
            read(open_commit(top, is_checked_out=False), top, name)


def test_file_on_disk_must_be_regular(top: Path) -> None:
    tree = DiskTree(top)
    assert read(tree, top, "keys/acme.pub") == read(tree, top, "link.pub", untrusted=False) == b"edited"
    for name, message in (("link.pub", "symlink"), ("gone.pub", "not found"), (".", "directory")):
        with pytest.raises(InputError, match=message):
            read(tree, top, name)


@pytest.mark.parametrize("name", ["empty.pub", "keys/acme.pub"])
def test_file_must_be_within_size_limits(top: Path, monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    monkeypatch.setattr(policy_files, "MAX_NAMED_BYTES", 3)
    data = f'approvals {{\n  allowed_signers = "{name}"\n}}\n'.encode()
    for tree in (DiskTree(top), open_commit(top)):
        with pytest.raises(PolicyError, match="empty or larger than the limit of 3 bytes"):
            policy_files.load_policy(build_file(tree, top, data=data))
