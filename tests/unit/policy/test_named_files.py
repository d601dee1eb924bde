"""Keys and trusted roots are read from the same commit or directory as the policy."""

from __future__ import annotations

from pathlib import Path

import pytest
from builders.tables import table

from lockwarden.core.values.errors import GitError, InputError
from lockwarden.core.workspace.files import policy_named_files
from lockwarden.core.workspace.files.policy_named_files import create_commit_reader, create_disk_reader


def test_committed_file_is_relative_to_policy_directory() -> None:
    files = {b"infra/keys/acme.pub": b"a key", b"acme.pub": b"another"}
    read = create_commit_reader("infra/.lockwarden.hcl", files.get)
    assert read("keys/acme.pub") == read("./keys/../keys/acme.pub") == b"a key"
    assert read("../acme.pub") == b"another"


@table("name", ["gone.pub", "../../acme.pub", "/etc/acme.pub", "../.."])
def test_file_outside_the_commit_is_rejected(name: str) -> None:
    requested: list[bytes] = []
    with pytest.raises(InputError, match="commit"):
        create_commit_reader("infra/.lockwarden.hcl", requested.append)(name)
    assert all(not path.startswith((b"/", b"..")) for path in requested)


def test_git_symlink_error_becomes_input_error() -> None:
    def reject(path: bytes) -> bytes:
        raise GitError("it is a link out of the tree", code="symlink-outside", hint="")

    with pytest.raises(InputError, match="a link out of the tree"):
        create_commit_reader(".lockwarden.hcl", reject)("keys/acme.pub")


def test_file_must_be_regular_and_within_size_limits(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "acme.pub").write_bytes(b"a key")
    (tmp_path / "empty.pub").write_bytes(b"")
    (tmp_path / "link.pub").symlink_to("acme.pub")
    strict, lenient = create_disk_reader(tmp_path, follow_links=False), create_disk_reader(tmp_path, follow_links=True)
    assert strict("acme.pub") == lenient("link.pub") == b"a key"
    for name, message in (
        ("link.pub", "symlink"),
        ("gone.pub", "not found"),
        ("empty.pub", "empty"),
        (".", "directory"),
    ):
        with pytest.raises(InputError, match=message):
            strict(name)
    monkeypatch.setattr(policy_named_files, "MAX_BYTES", 3)
    with pytest.raises(InputError, match="3 bytes"):
        strict("acme.pub")
