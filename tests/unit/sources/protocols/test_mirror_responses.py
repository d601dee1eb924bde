"""Parsing of a network mirror's version index and archive list."""

import json

import msgspec
import pytest
from builders.tables import table

from lockwarden.core.sources.protocols import mirror_documents
from lockwarden.core.sources.protocols.mirror_documents import (
    MAX_HASHES,
    MAX_STRING_LENGTH,
    read_archives,
    read_mirror_index,
)
from lockwarden.core.values.go_json import BodyError, looks_like_html, read_json
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

LINUX = Platform("linux", "amd64")


def _read_versions(body: bytes) -> list[str]:
    return sorted(str(version) for version in read_mirror_index(body).versions)


def test_index_lists_versions() -> None:
    index = read_mirror_index(b'{"versions": {"2.0.0": {}, "2.0.1-beta.1": {}}}')
    assert index.versions == {Version(2, 0, 0), Version(2, 0, 1, "beta.1")}
    assert index.skipped == ()


def test_invalid_versions_are_skipped_and_recorded() -> None:
    index = read_mirror_index(b'{"versions": {"v2.0.0": {}, "2.0.0": {}, "": {}, "99999999999999999999.0.0": {}}}')
    assert index.versions == {Version(2, 0, 0)}
    assert index.skipped == ("v2.0.0", "", "99999999999999999999.0.0")


def test_short_version_is_expanded() -> None:
    assert _read_versions(b'{"versions": {"2": {}, "2.0.0": {}}}') == ["2.0.0"]


@table(
    "body",
    [
        b'{"VERSIONS": {"2.0.0": {}}}',
        b'{"Versions": {"2.0.0": null}}',
        '{"verſions": {"2.0.0": {}}}'.encode(),
        b' \r\n\t{"versions": {"2.0.0": {"any": 1}}, "other": [1.5, true]}',
        b'{"versions": {"2.0.0": {}}} {"versions": {"6.6.6": {}}}',
        b'{"versions": {"2.0.0": {}}}trailing',
        b'{"versions": {"2.0.0": {}}, "x": "\xff"}',
    ],
)
def test_index_parsing_matches_clients(body: bytes) -> None:
    assert _read_versions(body) == ["2.0.0"]


def test_null_empties_an_object() -> None:
    """`terraform` 1.11.4 finds no version there."""
    assert _read_versions(b'{"versions": {"2.0.0": {}}, "versions": null}') == []


def test_duplicate_object_properties_are_merged() -> None:
    assert _read_versions(b'{"versions": {"1.0.0": {}}, "Versions": {"2.0.0": {}}}') == ["1.0.0", "2.0.0"]


@table("body", [b"{}", b'{"versions": null}', b'{"versions": {}}', b"null"])
def test_index_may_be_empty(body: bytes) -> None:
    assert read_mirror_index(body).versions == frozenset()


@table(
    ("body", "message"),
    [
        (b"", "empty"),
        (b" \n", "empty"),
        (b'{"versions": {"2.0.0": {}', "not valid JSON"),
        (b"\xef\xbb\xbf{}", "not valid JSON"),
        (b"[]", "Expected `object`, got `array`"),
        (b'"text"', "got `str`"),
        (b'{"versions": []}', "$.versions"),
        (b'{"versions": {"2.0.0": []}}', "$.versions"),
        (b'{"versions": {"2.0.0": 1}}', "$.versions"),
        (b'{"x": NaN}', "NaN"),
        (b'{"x": ' + b"9" * 5000 + b"}", "unsupported JSON value"),
        (b'{"x": ' + b"[" * 200_000, "nested too deep"),
        (b"<!DOCTYPE html><title>Log in</title>", "a web page (HTML)"),
        (b"\n <HTML><body>", "a web page (HTML)"),
    ],
)
def test_invalid_index_is_rejected(body: bytes, message: str) -> None:
    with pytest.raises(BodyError) as caught:
        read_mirror_index(body)
    assert message in str(caught.value)


def test_too_many_versions_are_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mirror_documents, "MAX_VERSIONS", 2)
    assert len(read_mirror_index(b'{"versions": {"1.0.0": {}, "2.0.0": {}}}').versions) == 2
    with pytest.raises(BodyError, match="has 3 versions; the limit is 2"):
        read_mirror_index(b'{"versions": {"1.0.0": {}, "2.0.0": {}, "3.0.0": {}}}')


def test_archives_preserve_order_and_deduplicate_hashes() -> None:
    body = b"""{"archives": {
        "linux_amd64": {"url": "a.zip", "hashes": ["h1:A", "zh:B", "h1:A"]},
        "darwin_arm64": {"URL": "b.zip"}
    }}"""
    linux, darwin = read_archives(body)
    assert (linux.key, linux.platform, linux.url) == ("linux_amd64", LINUX, "a.zip")
    assert linux.hashes == (Hash("h1:A"), Hash("zh:B"))
    assert (darwin.platform, darwin.url, darwin.hashes) == (Platform("darwin", "arm64"), "b.zip", ())


def test_hash_without_scheme_is_malformed() -> None:
    (archive,) = read_archives(b'{"archives": {"linux_amd64": {"url": "a", "hashes": ["abc", ":x", null, "h9:y"]}}}')
    assert archive.hashes == (Hash("h9:y"),)
    assert archive.malformed == ("abc", ":x", "")


def test_invalid_platform_key_keeps_hashes() -> None:
    (archive,) = read_archives(b'{"archives": {"weird": {"url": "a", "hashes": ["zh:x"]}}}')
    assert (archive.key, archive.platform, archive.hashes) == ("weird", None, (Hash("zh:x"),))


@pytest.mark.parametrize("entry", [b"null", b"{}", b'{"url": null, "hashes": null}'])
def test_entry_may_be_empty(entry: bytes) -> None:
    (archive,) = read_archives(b'{"archives": {"linux_amd64": ' + entry + b"}}")
    assert (archive.url, archive.hashes, archive.malformed) == ("", (), ())


def test_last_duplicate_platform_wins() -> None:
    body = (
        b'{"archives": {"linux_amd64": {"url": "a", "hashes": ["zh:a"], "Hashes": ["zh:b"]},'
        b' "linux_amd64": {"url": "c"}}}'
    )
    (archive,) = read_archives(body)
    assert (archive.url, archive.hashes) == ("c", ())


@table(
    ("entry", "path"),
    [('{"url": 1}', "url"), ('{"hashes": "zh:a"}', "hashes"), ('{"hashes": [1]}', "hashes[0]"), ("[]", "archives")],
)
def test_type_error_includes_json_path(entry: str, path: str) -> None:
    with pytest.raises(BodyError) as caught:
        read_archives(f'{{"archives": {{"linux_amd64": {entry}}}}}'.encode())
    assert path in str(caught.value)


def test_archives_are_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mirror_documents, "MAX_ARCHIVES", 1)
    with pytest.raises(BodyError, match="has 2 platforms"):
        read_archives(b'{"archives": {"a_b": {}, "c_d": {}}}')
    many = json.dumps({"archives": {"a_b": {"hashes": ["zh:x"] * (MAX_HASHES + 1)}}})
    with pytest.raises(BodyError, match="hashes for one platform"):
        read_archives(many.encode())
    long = json.dumps({"archives": {"a_b": {"url": "../" * MAX_STRING_LENGTH}}})
    with pytest.raises(BodyError, match="characters"):
        read_archives(long.encode())


def test_lone_surrogate_becomes_replacement_character() -> None:
    (archive,) = read_archives(b'{"archives": {"linux_amd64": {"url": "a\\ud800b\\ud83d\\ude00"}}}')
    assert archive.url == "a\ufffdb\U0001f600"


def test_untyped_property_decodes_to_builtins() -> None:
    class Document(msgspec.Struct):
        hashes: object = None
        note: str | None = None

    document = read_json(b'{"hashes": {"zh:a": ["h1:b", {"c": 1}]}, "note": null}', Document)
    assert document.hashes == {"zh:a": ["h1:b", {"c": 1}]}
    assert document.note is None
    assert read_json(b'{"note": "x"}', Document).note == "x"


@table(
    ("body", "html"),
    [(b"<html>", True), (b"\xef\xbb\xbf\n<!doctype HTML>", True), (b"PK\x03\x04", False), (b"{}", False), (b"", False)],
)
def test_looks_like_html(body: bytes, html: bool) -> None:
    assert looks_like_html(body) is html
