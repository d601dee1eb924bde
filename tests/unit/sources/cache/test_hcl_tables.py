"""Caching python-hcl2's parser tables, authenticated with the user's key."""

import marshal
from collections.abc import Callable
from pathlib import Path
from typing import Any

import hcl2.parser
import pytest
from hcl2.postlexer import PostLexer
from lark import Lark

from lockwarden.core.sources.cache.hcl_tables import ParserTableCache, remove_parser_tables
from lockwarden.core.sources.cache.user_key import UserKey

TEXT = 'a = 1\nprovider "x" {\n  b = ["c", d.e, f(1)]\n  g = "h ${i} j"\n}\n'
SMALL = Lark('start: (NAME "=" NAME)*\nNAME: /[a-z]+/\n%ignore " "', parser="lalr", postlex=PostLexer())
"""A tiny parser that is quick to build. The cache treats all grammars the same way."""


class CountingFactory:
    """A parser factory that counts its calls."""

    def __init__(self, parser: Lark) -> None:
        self.parser = parser
        self.calls = 0

    def __call__(self) -> Lark:
        self.calls += 1
        return self.parser


@pytest.fixture
def tables(tmp_path: Path) -> ParserTableCache:
    return ParserTableCache(directory=tmp_path / "cache", key_file=tmp_path / "state" / "cache.key")


def get_cache_file(tables: ParserTableCache) -> Path:
    (path,) = tables.directory.iterdir()
    return path


def count_builds(tables: ParserTableCache, *, parser: Lark = SMALL, text: str = "a = b c = d") -> int:
    factory = CountingFactory(parser)
    assert tables.load_parser(build_parser=factory).parse(text) == parser.parse(text)
    return factory.calls


def test_hcl2_tables_are_built_once(tables: ParserTableCache) -> None:
    parser = hcl2.parser.parser()
    assert [count_builds(tables, parser=parser, text=TEXT), count_builds(tables, parser=parser, text=TEXT)] == [1, 0]
    assert get_cache_file(tables).stat().st_mode & 0o777 == 0o600
    assert tables.directory.stat().st_mode & 0o777 == 0o700


def test_cache_uses_marshal_instead_of_pickle(tables: ParserTableCache) -> None:
    count_builds(tables)
    assert isinstance(marshal.loads(get_cache_file(tables).read_bytes()[32:]), dict)


def _seal_with_other_key(tables: ParserTableCache) -> bytes:
    other = UserKey.load_or_create(tables.directory.parent / "other.key")
    assert other is not None
    return other.seal("hcl2 tables", get_cache_file(tables).read_bytes()[32:])


@pytest.mark.parametrize(
    "forge",
    [
        lambda tables: b"",
        lambda tables: get_cache_file(tables).read_bytes()[:-1],
        lambda tables: get_cache_file(tables).read_bytes()[:500] + b"x" + get_cache_file(tables).read_bytes()[501:],
        _seal_with_other_key,
    ],
)
def test_corrupt_or_foreign_tables_are_rebuilt(
    tables: ParserTableCache, forge: Callable[[ParserTableCache], bytes]
) -> None:
    count_builds(tables)
    forged = forge(tables)
    get_cache_file(tables).write_bytes(forged)
    assert [count_builds(tables), count_builds(tables)] == [1, 0]


def test_symlinked_tables_are_rebuilt(tables: ParserTableCache, tmp_path: Path) -> None:
    count_builds(tables)
    path = get_cache_file(tables)
    path.rename(tmp_path / "elsewhere")
    path.symlink_to(tmp_path / "elsewhere")
    assert count_builds(tables) == 1


def test_incomplete_tables_are_rebuilt(tables: ParserTableCache, monkeypatch: pytest.MonkeyPatch) -> None:
    count_builds(tables)
    key = UserKey.load_or_create(tables.key_file)
    assert key is not None
    purposes: list[str] = []
    unseal = UserKey.unseal

    def spy(self: UserKey, purpose: str, sealed: bytes) -> bytes | None:
        purposes.append(purpose)
        return unseal(self, purpose, sealed)

    monkeypatch.setattr(UserKey, "unseal", spy)
    count_builds(tables)
    contents: tuple[Any, ...] = ({"data": {}, "memo": {}}, {}, ["no", "tables"])
    for content in contents:
        get_cache_file(tables).write_bytes(key.seal(purposes[0], marshal.dumps(content)))
        assert count_builds(tables) == 1


def test_parser_works_with_unwritable_cache(tables: ParserTableCache) -> None:
    tables.directory.write_text("in the way")
    assert [count_builds(tables), count_builds(tables)] == [1, 1]


def test_nothing_is_cached_without_key(tables: ParserTableCache) -> None:
    tables.key_file.parent.mkdir()
    tables.key_file.mkdir()
    assert count_builds(tables) == 1
    assert not tables.directory.exists()


def test_directory_at_cache_path_is_tolerated(tables: ParserTableCache) -> None:
    count_builds(tables)
    path = get_cache_file(tables)
    path.unlink()
    path.mkdir()
    assert count_builds(tables) == 1
    assert list(tables.directory.iterdir()) == [path], "the temporary file is gone"


def test_tables_can_be_removed(tables: ParserTableCache) -> None:
    count_builds(tables)
    remove_parser_tables(tables.directory)
    remove_parser_tables(tables.directory)
    assert list(tables.directory.iterdir()) == []
