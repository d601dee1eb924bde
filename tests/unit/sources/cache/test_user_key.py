"""The private per-user key that authenticates cache entries."""

from pathlib import Path

import pytest

from lockwarden.core.sources.cache.user_key import UserKey, diagnose_key


def load_key(path: Path) -> UserKey:
    key = UserKey.load_or_create(path)
    assert key is not None
    return key


def assert_warning(path: Path, *, suggests_deleting: bool) -> None:
    for create in (False, True):
        warning = diagnose_key(path, create=create)
        assert warning is not None
        assert str(path) in warning.message
        assert "XDG_STATE_HOME" in warning.hint
        assert "chmod" not in warning.hint
        assert ("delete" in warning.hint) is suggests_deleting


@pytest.mark.parametrize("create", [False, True])
def test_missing_key_gets_no_warning(tmp_path: Path, create: bool) -> None:
    path = tmp_path / "state" / "cache.key"
    assert diagnose_key(path, create=create) is None
    assert path.exists() is create


def test_key_of_another_user_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "cache.key"
    load_key(path)
    monkeypatch.setattr("os.geteuid", lambda: path.stat().st_uid + 1)
    assert UserKey.load_or_create(path) is None
    assert_warning(path, suggests_deleting=True)


def test_key_is_created_once_with_private_permissions(tmp_path: Path) -> None:
    path = tmp_path / "state" / "lockwarden" / "cache.key"
    first, second = load_key(path), load_key(path)
    assert second.unseal("a", first.seal("a", b"content")) == b"content"
    assert path.stat().st_mode & 0o777 == 0o600
    assert path.parent.stat().st_mode & 0o777 == 0o700
    assert [entry.name for entry in path.parent.iterdir()] == ["cache.key"]


def test_unseal_requires_same_key_purpose_and_data(tmp_path: Path) -> None:
    key, other = load_key(tmp_path / "one"), load_key(tmp_path / "two")
    sealed = key.seal("a", b"content")
    assert key.unseal("a", sealed) == b"content"
    assert other.unseal("a", sealed) is None
    assert key.unseal("b", sealed) is None
    assert key.unseal("a", sealed[:-1]) is None
    assert key.unseal("a", sealed + b"x") is None
    assert key.unseal("a", b"") is None


@pytest.mark.parametrize("flaw", ["short", "long", "readable", "link", "folder"])
def test_invalid_or_insecure_key_file_is_ignored(flaw: str, tmp_path: Path) -> None:
    path = tmp_path / "cache.key"
    match flaw:
        case "short":
            path.write_bytes(bytes(31))
            path.chmod(0o600)
        case "long":
            path.write_bytes(bytes(33))
            path.chmod(0o600)
        case "readable":
            path.write_bytes(bytes(32))
            path.chmod(0o640)
        case "link":
            load_key(tmp_path / "other")
            path.symlink_to(tmp_path / "other")
        case _:
            path.mkdir()
    assert UserKey.load_or_create(path) is None
    assert_warning(path, suggests_deleting=True)


def test_unwritable_location_yields_no_key(tmp_path: Path) -> None:
    (tmp_path / "file").touch(mode=0o700)
    assert UserKey.load_or_create(tmp_path / "file" / "cache.key") is None
    assert_warning(tmp_path / "file" / "cache.key", suggests_deleting=False)


def test_read_only_directory_gets_a_warning(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.access", lambda *_: False)  # File modes do not restrict root.
    assert diagnose_key(tmp_path / "cache.key", create=False) is not None


def test_repr_hides_key(tmp_path: Path) -> None:
    key = load_key(tmp_path / "cache.key")
    assert repr(key) == "UserKey(…)"


def test_key_is_not_written_through_working_tree_symlink(tmp_path: Path) -> None:
    (tmp_path / "tree" / ".git").mkdir(parents=True)
    (tmp_path / "outside").mkdir()
    (tmp_path / "tree" / "state").symlink_to("../outside")
    assert UserKey.load_or_create(tmp_path / "tree" / "state" / "lockwarden" / "cache.key") is None
    assert_warning(tmp_path / "tree" / "state" / "lockwarden" / "cache.key", suggests_deleting=False)
    assert [*(tmp_path / "outside").iterdir()] == []
    assert UserKey.load_or_create(tmp_path / "tree" / "own" / "cache.key") is not None
