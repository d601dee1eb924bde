"""The release cache persists authenticated hashes and ignores corrupt, forged or other users' files."""

from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.audits import ADDRESS, DEFAULT_HOST_ADDRESS, h1, zh

from lockwarden.core.sources.cache import releases as known_releases
from lockwarden.core.sources.cache.releases import ReleaseCache
from lockwarden.core.sources.cache.user_key import UserKey
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version

MONDAY = 1_795_000_000.0
ONE, TWO = Version.parse("1.0.0"), Version.parse("1.1.0")
HASHES = frozenset({zh("one"), h1("one")})


def open_cache(directory: Path, user: str = "mine") -> ReleaseCache:
    key = UserKey.load_or_create(directory / "state" / user)
    assert key is not None
    return ReleaseCache(directory / "releases", key)


def read_cached_hashes(directory: Path, user: str = "mine") -> dict[Version, frozenset[Hash]]:
    return {release.version: release.hashes for release in open_cache(directory, user).list_releases(ADDRESS)}


def find_cache_file(directory: Path) -> Path:
    (file,) = (directory / "releases").iterdir()
    return file


def test_release_is_persisted_with_timestamp(tmp_path: Path) -> None:
    assert read_cached_hashes(tmp_path) == {}
    open_cache(tmp_path).add(ADDRESS, ONE, HASHES, now=MONDAY)
    open_cache(tmp_path).add(ADDRESS, TWO, {zh("two")}, now=MONDAY)
    assert read_cached_hashes(tmp_path) == {ONE: HASHES, TWO: {zh("two")}}
    assert open_cache(tmp_path).list_releases(ADDRESS)[0].on == datetime.fromtimestamp(MONDAY, UTC)
    assert open_cache(tmp_path).list_releases(DEFAULT_HOST_ADDRESS) == ()


def test_subset_keeps_cached_hashes_and_superset_extends_them(tmp_path: Path) -> None:
    for hashes, expected in ((HASHES, HASHES), ({zh("one")}, HASHES), (set(), HASHES), ({*HASHES, zh("x")},) * 2):
        open_cache(tmp_path).add(ADDRESS, ONE, hashes, now=MONDAY)
        assert read_cached_hashes(tmp_path) == {ONE: expected}


def test_foreign_corrupt_and_misplaced_files_are_ignored(tmp_path: Path) -> None:
    open_cache(tmp_path).add(ADDRESS, ONE, HASHES, now=MONDAY)
    assert read_cached_hashes(tmp_path, "theirs") == {}
    file = find_cache_file(tmp_path)
    sealed = file.read_bytes()
    open_cache(tmp_path).add(DEFAULT_HOST_ADDRESS, ONE, HASHES, now=MONDAY)
    (other,) = set((tmp_path / "releases").iterdir()) - {file}
    for data in (sealed[:-1], sealed[:40] + b"x" + sealed[41:], b"", other.read_bytes()):
        file.write_bytes(data)
        assert read_cached_hashes(tmp_path) == {}
    file.write_bytes(sealed)
    assert read_cached_hashes(tmp_path) == {ONE: HASHES}


@pytest.mark.parametrize(
    "content", [b"[]", b'{"1.0.0": {"hashes": [], "on": "x"}}', b'{"x": {"hashes": [], "on": 1}}', b"{"]
)
def test_authenticated_file_with_invalid_content_is_ignored(tmp_path: Path, content: bytes) -> None:
    open_cache(tmp_path).add(ADDRESS, ONE, HASHES, now=MONDAY)
    key = UserKey.load_or_create(tmp_path / "state" / "mine")
    assert key is not None
    purpose = f"known releases of {ADDRESS}, rules {known_releases.FORMAT_VERSION}"
    find_cache_file(tmp_path).write_bytes(key.seal(purpose, content))
    assert read_cached_hashes(tmp_path) == {}


def test_release_count_and_size_are_limited(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(known_releases, "MAX_RELEASES", 2)
    versions = [Version.parse(f"1.{number}.0") for number in range(3)]
    for version in versions:
        open_cache(tmp_path).add(ADDRESS, version, HASHES, now=MONDAY)
    assert set(read_cached_hashes(tmp_path)) == set(versions[1:])
    monkeypatch.setattr(known_releases, "MAX_SIZE", 500)
    open_cache(tmp_path).add(ADDRESS, ONE, {zh(str(number)) for number in range(20)}, now=MONDAY)
    monkeypatch.undo()
    assert set(read_cached_hashes(tmp_path)) == set(versions[1:])


def test_previous_signer_is_kept_when_hashes_are_added(tmp_path: Path) -> None:
    cache = open_cache(tmp_path)
    cache.add(ADDRESS, ONE, {zh("one")}, now=MONDAY, signers=["A" * 40])
    cache.add(ADDRESS, ONE, HASHES, now=MONDAY, signers=["B" * 40])
    assert [state.signers for state in cache.list_states(ADDRESS, ONE)] == [{"A" * 40}, {"B" * 40}]


def test_unwritable_cache_is_ignored(tmp_path: Path) -> None:
    (tmp_path / "releases").write_text("in the way")
    open_cache(tmp_path).add(ADDRESS, ONE, HASHES, now=MONDAY)
    assert read_cached_hashes(tmp_path) == {}


def test_republished_release_keeps_earlier_hashes_and_signers(tmp_path: Path) -> None:
    cache = open_cache(tmp_path)
    assert cache.list_states(ADDRESS, ONE) == ()
    for day, hashes in enumerate(({zh("one")}, {zh("one"), h1("one")}, {zh("two")}, {zh("two"), h1("two")})):
        cache.add(ADDRESS, ONE, hashes, now=MONDAY + day, signers=[f"{day // 2}" * 40])
    states = cache.list_states(ADDRESS, ONE)
    assert [(state.hashes, state.on.timestamp() - MONDAY, state.signers) for state in states] == [
        ({zh("one"), h1("one")}, 1, {"0" * 40}),
        ({zh("two"), h1("two")}, 3, {"1" * 40}),
    ]
    assert read_cached_hashes(tmp_path) == {ONE: {zh("two"), h1("two")}}
    for day in range(9):
        cache.add(ADDRESS, ONE, {zh(f"{day}")}, now=MONDAY)
    assert len(cache.list_states(ADDRESS, ONE)) == known_releases.MAX_STATES + 1
