"""Filling metadata files preserves all other bytes and never overwrites a value."""

import json
import re
from typing import Any

import pytest
from builders.registry_metadata import SAMPLE, SAMPLE_H1, SAMPLE_SIZE
from builders.tables import table

from lockwarden.core.extras.backfill.metadata.canonical import find_key_anomalies, is_canonical
from lockwarden.core.extras.backfill.metadata.editing import Fill, fill_metadata
from lockwarden.core.extras.backfill.metadata.model import (
    EMPTY_H1,
    MAX_SIZE,
    MetadataVersion,
    ProviderMetadata,
    Target,
    parse_metadata_path,
    read_metadata,
)
from lockwarden.core.extras.backfill.metadata.spans import locate_metadata_spans
from lockwarden.core.values.errors import MetadataEditError, MetadataError

DATA = SAMPLE.encode()
FIELDS = re.compile(r',\s*"(h1|size)"\s*:\s*("[^"]*"|\d+|null)')
FILL = Fill(version=0, target=1, h1=SAMPLE_H1, size=SAMPLE_SIZE)


def fill(data: bytes, *fills: Fill, every_target: bool = False) -> bytes:
    return fill_metadata(data, fills, path="widget.json", every_target=every_target)


def test_fill_changes_only_the_h1_and_size_lines() -> None:
    new = fill(DATA, FILL).decode().split("\n")
    changed = [(old, now) for old, now in zip(SAMPLE.split("\n"), new, strict=True) if old != now]
    assert changed == [
        ('          "h1": "",', f'          "h1": "{SAMPLE_H1}",'),
        ('          "size": 0', f'          "size": {SAMPLE_SIZE}'),
    ]
    assert fill(fill(DATA, FILL), FILL) == fill(DATA, FILL)
    assert fill(DATA) == DATA


def remove_empty_keys(text: str) -> str:
    return text.replace(',\n          "h1": "",\n          "size": 0', "")


def test_missing_keys_are_inserted_after_shasum() -> None:
    old = remove_empty_keys(SAMPLE)
    assert is_canonical(old.encode())
    assert fill(old.encode(), FILL) == fill(DATA, FILL)
    assert fill(old.encode(), every_target=True) == DATA
    no_size = SAMPLE.replace(',\n          "size": 0', "")
    assert fill(no_size.encode(), FILL) == fill(DATA, FILL)
    no_h1 = SAMPLE.replace('          "h1": "",\n', "")
    assert fill(no_h1.encode(), FILL) == fill(DATA, FILL)


@table(
    "old",
    [
        json.dumps(json.loads(SAMPLE), separators=(",", ":")),
        json.dumps(json.loads(remove_empty_keys(SAMPLE)), separators=(",", ":")),
        json.dumps(json.loads(remove_empty_keys(SAMPLE)), indent="\t"),
        SAMPLE + "\n",
        SAMPLE.replace('"h1": ""', '"h1": null').replace('"size": 0', '"size" :\tnull'),
        SAMPLE.replace('"os": "linux"', '"x": [{"y": "}]\\""}, 1.50], "os": "linux"'),
        SAMPLE.replace('"warnings"', '"other": null, "warnings"').replace("acme/gadget", "acme/gädget & co"),
    ],
    ids=["compact", "compact without keys", "tabs", "line feed at the end", "null", "unknown key", "raw letters"],
)
def test_non_canonical_formatting_is_preserved(old: str) -> None:
    new = fill(old.encode(), FILL)
    assert not is_canonical(old.encode())
    document: Any = json.loads(new)
    expected = json.loads(old)
    expected["versions"][0]["targets"][1] |= {"h1": SAMPLE_H1, "size": SAMPLE_SIZE}
    assert document == expected
    assert FIELDS.sub("", new.decode()) == FIELDS.sub("", old)
    with pytest.raises(MetadataEditError, match="canonical"):
        fill(old.encode(), FILL, every_target=True)


@table(
    ("old", "invalid", "expected"),
    [
        (SAMPLE, Fill(version=0, target=0, h1=SAMPLE_H1, size=296), "`h1` already"),
        (SAMPLE.replace('"size": 0', '"size": 7'), FILL, "`size` already"),
        (SAMPLE, Fill(version=0, target=1, h1=EMPTY_H1, size=22), "invalid h1 hash or size"),
        (SAMPLE, Fill(version=0, target=1, h1="h1:short", size=22), "invalid h1 hash or size"),
        (SAMPLE, Fill(version=0, target=1, h1=SAMPLE_H1, size=0), "invalid h1 hash or size"),
        (SAMPLE, Fill(version=0, target=2, h1=SAMPLE_H1, size=1), "cannot add 1 of the computed h1 hashes"),
        (SAMPLE.replace('"shasum": "2d', '"sha": "2d'), FILL, "no `shasum`"),
    ],
)
def test_invalid_fill_is_rejected(old: str, invalid: Fill, expected: str) -> None:
    with pytest.raises(MetadataEditError, match=expected):
        fill(old.encode(), invalid)


@pytest.mark.parametrize(
    "old",
    [
        SAMPLE.replace('"h1": ""', '"h1": "", "H1": ""'),
        SAMPLE.replace('"size": 0', '"size": 0, "size": 0'),
        SAMPLE.replace('"versions":', '"versions": [], "versions":'),
        SAMPLE.replace('"h1": ""', '"\\u017fhasum": "x", "h1": ""'),
    ],
)
def test_duplicate_key_is_rejected_with_line_number(old: str) -> None:
    with pytest.raises(MetadataError, match=r"widget.json:\d+: .* twice"):
        fill(old.encode(), FILL)


# Go's encoding/json was observed to read each of these as the lower-case key.
@pytest.mark.parametrize("name", ["H1", "\u017fize", "Versions", "TARGETS"])
def test_case_variant_of_known_key_is_rejected(name: str) -> None:
    known = name.casefold()
    old = SAMPLE.replace(f'"{known}":', f'"{name}":')
    assert old != SAMPLE
    with pytest.raises(MetadataError, match=f"“{name}”.*“{known}”"):
        fill(old.encode(), FILL)


def test_edit_with_unexpected_result_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    module = "lockwarden.core.extras.backfill.metadata.editing"
    monkeypatch.setattr(f"{module}._apply_edits", lambda data, edits: data)
    with pytest.raises(MetadataEditError, match="expected h1 hashes"):
        fill(DATA, FILL)
    expected = SAMPLE.replace('"h1": ""', f'"h1": "{SAMPLE_H1}"').replace('"size": 0', f'"size": {SAMPLE_SIZE}')
    for more in (expected.replace("acme/gadget", "acme/other"), expected + "\n"):
        monkeypatch.setattr(f"{module}._apply_edits", lambda data, edits, more=more: more.encode())
        with pytest.raises(MetadataEditError, match="would change more"):
            fill(DATA, FILL)


def test_spans_are_empty_without_versions_or_targets() -> None:
    assert locate_metadata_spans(b'{"versions": null, "x": {}}', "x") == ()
    assert locate_metadata_spans(b"{}", "x") == ()
    (version,) = locate_metadata_spans(b'{"versions":\n [\n{"targets": null}]}', "x")
    assert (version.line, version.targets) == (3, ())
    with pytest.raises(MetadataError, match="end of file"):
        locate_metadata_spans(b'{"versions": [', "x")
    assert [(span.line, [target.line for target in span.targets]) for span in locate_metadata_spans(DATA, "x")] == [
        (3, [11, 20])
    ]


def test_canonical_format_matches_registry_tools() -> None:
    assert is_canonical(DATA)
    escaped = SAMPLE.replace("acme/gadget", "a\\u003cb\\u003e\\u0026 \\u2028ä")
    assert is_canonical(escaped.encode())
    assert not is_canonical(escaped.replace("\\u003c", "<").encode())
    assert is_canonical(b'{\n  "versions": null\n}')
    assert is_canonical(b'{\n  "versions": []\n}')
    for broken in (b"{", b"\xff", b'{"size": 123456789012345678901234567890}', b"[" * 100_000):
        assert not is_canonical(broken)


def test_key_anomalies_are_reported_once() -> None:
    assert find_key_anomalies(DATA) == ()
    assert find_key_anomalies(b'{"versions": null, "versions_errors": 1}') == ()
    document = json.loads(SAMPLE)
    target = document["versions"][0]["targets"][1]
    document["versions"][0]["targets"][1] = {"arch": target.pop("arch"), **target, "sha1": ""}
    document["versions_errors"][0]["why"] = "x"
    assert find_key_anomalies(json.dumps(document).encode()) == (
        "a `targets` entry has an unknown JSON key “sha1”",
        "a `targets` entry has JSON keys in a different order than the OpenTofu registry's tools write",
        "a `versions_errors` entry has an unknown JSON key “why”",
    )


def test_invalid_metadata_is_rejected() -> None:
    for data in (b"[]", b'{"versions": [{"version": 1}]}', b"\xff", b'{"versions": [{"targets": [{"size": "1"}]}]}'):
        with pytest.raises(MetadataError, match="is not a valid registry metadata file"):
            read_metadata(data, "widget.json")
    with pytest.raises(MetadataError, match="too large"):
        read_metadata(bytes(MAX_SIZE + 1), "widget.json")


def test_model_exposes_fill_state_and_parsed_values() -> None:
    metadata = read_metadata(DATA, "widget.json")
    (version,) = metadata.listed_versions
    full, empty = version.packages
    assert (full.is_filled, full.is_half_filled, empty.is_filled, empty.is_half_filled) == (True, False, False, False)
    assert Target(h1="h1:x").is_half_filled
    assert Target(size=1).is_half_filled
    assert empty.zh is not None
    assert Target(shasum="x").zh is None
    assert str(version.parsed_version) == "1.1.0"
    assert MetadataVersion(version="one").parsed_version is None
    assert (ProviderMetadata().listed_versions, MetadataVersion().packages) == ((), ())
    assert parse_metadata_path("/x/Providers/A/Acme/Widget.JSON") == ("Acme", "Widget")
    assert parse_metadata_path("modules/a/acme/widget.json") is None
