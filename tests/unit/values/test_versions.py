"""Exact versions. Expected values come from the library that Terraform and OpenTofu use."""

import itertools

import pytest
from builders.tables import table

from lockwarden.core.values.errors import InvalidVersionError
from lockwarden.core.values.versions import MAX_LENGTH, Version


@table(
    ("text", "expected"),
    [
        ("1", "1.0.0"),
        ("1.0", "1.0.0"),
        ("01.0.0", "1.0.0"),
        ("1.02.0", "1.2.0"),
        ("0.0.0", "0.0.0"),
        ("1.2.3", "1.2.3"),
        ("1.0.0-rc.1", "1.0.0-rc.1"),
        ("1-rc", "1.0.0-rc"),
        ("1.0.0-RC.1", "1.0.0-RC.1"),
        ("1.0.0+build.5", "1.0.0+build.5"),
        ("1.0.0-rc.1+build.5", "1.0.0-rc.1+build.5"),
        ("1.0.0-01", "1.0.0-01"),
        ("1.0.0-a..b", "1.0.0-a..b"),
        ("1.0.0--+-", "1.0.0--+-"),
        ("18446744073709551615.0.0", "18446744073709551615.0.0"),
        ("0000000000000000000000000000018446744073709551615", "18446744073709551615.0.0"),
    ],
)
def test_version_is_canonicalized(text: str, expected: str) -> None:
    assert str(Version.parse(text)) == expected


@table(
    "text",
    [
        "",
        " 1.0.0",
        "1.0.0 ",
        "1.0.0\n",
        "v1.0.0",
        "1.0.0.0",
        "1..0",
        "~> 1.0.0",
        "= 1.0.0",
        "1.x",
        "1.0.0-é",
        "1.0.0-a_b",
        "\u0661.0.0",
        "-1.0.0",
        "latest",
        "18446744073709551616.0.0",
        "1." + "9" * 500,
        "1" * (MAX_LENGTH + 1),
    ],
)
def test_invalid_version_is_rejected(text: str) -> None:
    with pytest.raises(InvalidVersionError) as caught:
        Version.parse(text)
    assert caught.value.hint


ASCENDING = [
    "0.0.0",
    "0.9.10-rc",
    "0.9.10",
    "1.0.0-1",
    "1.0.0-2",
    "1.0.0-10",
    "1.0.0-01a",
    "1.0.0-A",
    "1.0.0-a",
    "1.0.0-rc",
    "1.0.0-1.1",
    "1.0.0-beta.1",
    "1.0.0-beta.01",
    "1.0.0-beta.1.0",
    "1.0.0",
    "1.0.1",
    "1.1.0-alpha",
    "2.0.0",
    "10.0.0",
]
"""A prerelease with fewer parts always sorts first. Numeric parts compare by length first."""


@table(("lower", "higher"), itertools.combinations(ASCENDING, 2))
def test_ordering_matches_clients(lower: str, higher: str) -> None:
    version, other = Version.parse(lower), Version.parse(higher)
    assert version < other
    assert version <= other
    assert other > version
    assert other >= version


def test_metadata_affects_equality_but_not_order() -> None:
    version, other = Version.parse("1.0.0+a"), Version.parse("1.0.0+b")
    assert version != other
    assert not version < other
    assert not other < version
    assert version <= other <= version
    assert version >= other >= version


def test_only_zero_version_is_unspecified() -> None:
    assert Version.parse("0").unspecified
    assert not Version.parse("0.0.0-a").unspecified
    assert not Version.parse("0.0.1").unspecified
