"""Caching python-hcl2's parser tables, authenticated with the user's key."""

from __future__ import annotations

import marshal
from collections.abc import Callable
from pathlib import Path
from typing import Any

import hcl2.parser
import pytest
from hcl2.postlexer import PostLexer
from lark import Lark

from lockwarden.core.cache.hcl_tables import ParserTableCache, remove_parser_tables
from lockwarden.core.cache.user_key import UserKey

TEXT = 'a = 1\nprovider "x" {\n  b = ["c", d.e, f(1)]\n  g = "h ${i} j"\n}\n'
SMALL = Lark('start: (NAME "=" NAME)*\nNAME: /[a-z]+/\n%ignore " "', parser="lalr", postlex=PostLexer())
"""A tiny parser that is quick to build. The cache treats all grammars the same way."""


class Maker:
    """A parser factory that counts its calls."""

    def __init__(self, parser: Lark) -> None:
        self.parser = parser
        self.made = 0

    def __call__(self) -> Lark:
        self.made += 1
        return self.parser


@pytest.fixture
def tables(tmp_path: Path) -> ParserTableCache:
    return ParserTableCache(directory=tmp_path / "cache", key_file=tmp_path / "state" / "cache.key")


def kept(tables: ParserTableCache) -> Path:
    (path,) = tables.directory.iterdir()
    return path


def made_for(tables: ParserTableCache, *, parser: Lark = SMALL, text: str = "a = b c = d") -> int:
    factory = Maker(parser)
    assert tables.load_parser(build_parser=factory).parse(text) == parser.parse(text)
    return factory.made


def test_the_tables_of_python_hcl2_are_made_once_and_then_loaded(tables: ParserTableCache) -> None:
    parser = hcl2.parser.parser()
    assert [made_for(tables, parser=parser, text=TEXT), made_for(tables, parser=parser, text=TEXT)] == [1, 0]
    assert kept(tables).stat().st_mode & 0o777 == 0o600
    assert tables.directory.stat().st_mode & 0o777 == 0o700


def test_what_is_kept_is_data_and_no_pickle(tables: ParserTableCache) -> None:
    made_for(tables)
    assert isinstance(marshal.loads(kept(tables).read_bytes()[32:]), dict)


def _sealed_otherwise(tables: ParserTableCache) -> bytes:
    other = UserKey.load_or_create(tables.directory.parent / "other.key")
    assert other is not None
    return other.seal("hcl2 tables", kept(tables).read_bytes()[32:])


@pytest.mark.parametrize(
    "forge",
    [
        lambda tables: b"",
        lambda tables: kept(tables).read_bytes()[:-1],
        lambda tables: kept(tables).read_bytes()[:500] + b"x" + kept(tables).read_bytes()[501:],
        _sealed_otherwise,
    ],
)
def test_damaged_and_foreign_tables_are_made_anew(
    tables: ParserTableCache, forge: Callable[[ParserTableCache], bytes]
) -> None:
    made_for(tables)
    forged = forge(tables)
    kept(tables).write_bytes(forged)
    assert [made_for(tables), made_for(tables)] == [1, 0]


def test_tables_that_lead_elsewhere_are_made_anew(tables: ParserTableCache, tmp_path: Path) -> None:
    made_for(tables)
    path = kept(tables)
    path.rename(tmp_path / "elsewhere")
    path.symlink_to(tmp_path / "elsewhere")
    assert made_for(tables) == 1


def test_sealed_tables_that_lack_something_are_made_anew(
    tables: ParserTableCache, monkeypatch: pytest.MonkeyPatch
) -> None:
    made_for(tables)
    key = UserKey.load_or_create(tables.key_file)
    assert key is not None
    purposes: list[str] = []
    unseal = UserKey.unseal

    def spy(self: UserKey, purpose: str, sealed: bytes) -> bytes | None:
        purposes.append(purpose)
        return unseal(self, purpose, sealed)

    monkeypatch.setattr(UserKey, "unseal", spy)
    made_for(tables)
    contents: tuple[Any, ...] = ({"data": {}, "memo": {}}, {}, ["no", "tables"])
    for content in contents:
        kept(tables).write_bytes(key.seal(purposes[0], marshal.dumps(content)))
        assert made_for(tables) == 1


def test_where_nothing_can_be_kept_the_parser_is_made_all_the_same(tables: ParserTableCache) -> None:
    tables.directory.write_text("in the way")
    assert [made_for(tables), made_for(tables)] == [1, 1]


def test_without_a_key_nothing_is_kept(tables: ParserTableCache) -> None:
    tables.key_file.parent.mkdir()
    tables.key_file.mkdir()
    assert made_for(tables) == 1
    assert not tables.directory.exists()


def test_a_folder_in_the_place_of_the_file_is_no_harm(tables: ParserTableCache) -> None:
    made_for(tables)
    path = kept(tables)
    path.unlink()
    path.mkdir()
    assert made_for(tables) == 1
    assert list(tables.directory.iterdir()) == [path], "the temporary file is gone"


def test_tables_can_be_removed(tables: ParserTableCache) -> None:
    made_for(tables)
    remove_parser_tables(tables.directory)
    remove_parser_tables(tables.directory)
    assert list(tables.directory.iterdir()) == []
