"""The constraints that are blamed when no version can be selected."""

import re

import pytest

from lockwarden.core.review.model.constraint_conflicts import LocatedConstraint, explain_conflict, is_contradictory
from lockwarden.core.values import Version
from lockwarden.core.values.constraints import VersionConstraints

AVAILABLE = [Version.parse(text) for text in ("1.0.0", "1.1.0", "2.0.0", "3.0.0-rc1")]


def locate(*texts: str) -> list[LocatedConstraint]:
    return [LocatedConstraint(VersionConstraints.parse(text), f"m{index}.tf:1") for index, text in enumerate(texts)]


def list_blamed(hint: str) -> list[int]:
    return [int(index) for index in re.findall(r"m(\d+)\.tf:1", hint)]


@pytest.mark.parametrize(
    ("texts", "blamed"),
    [
        ((), []),
        ((">= 1.0", "< 2.0"), []),
        ((">= 1.0", "3.0.0-rc1"), []),
        ((">= 0.1", ">= 2.0", "~> 1.0", "< 9.0"), [1, 2]),
        ((">= 2.0", "~> 1.0", "~> 1.0", "1.0.0"), [0, 1, 2, 3]),
        ((">= 1.1", ">= 2.0", "~> 1.0"), [1, 2]),
        ((">= 1.0", ">= 2.5", "< 9.0"), [1]),
        ((">= 1.0", ">= 2.5", "< 2.0"), [1, 2]),
        ((">= 0.1", ">= 1.1", "< 2.0", "!= 1.1.0"), [1, 2, 3]),
    ],
)
def test_only_the_constraints_at_fault_are_named(texts: tuple[str, ...], blamed: list[int]) -> None:
    assert list_blamed(explain_conflict(locate(*texts), AVAILABLE)) == blamed


def test_each_constraint_has_its_newest_version() -> None:
    hint = explain_conflict(locate("> 1.1", "~> 1.0"), AVAILABLE)
    assert re.findall(r"up to ([\d.]+\d)", hint) == ["2.0.0", "1.1.0"]


def test_only_pre_releases_are_available() -> None:
    assert list_blamed(explain_conflict(locate(">= 1.0"), AVAILABLE[-1:])) == [0]


def test_long_lists_are_shortened() -> None:
    hint = explain_conflict(locate(">= 2.0", *["~> 1.0"] * 14), AVAILABLE)
    assert (len(list_blamed(hint)), "5 more" in hint) == (10, True)


@pytest.mark.parametrize(
    ("texts", "expected"),
    [
        ((">= 9.0",), False),
        (("< 0.1",), False),
        (("> 1.0.0", "< 1.0.2"), False),
        ((">= 1.0", "!= 1.0.0", "!= 1.0.1", "< 1.1"), False),
        ((">= 2.0.0-rc1", "<= 2.0.0"), False),
        (("2.0.0-rc1", "> 1.0"), False),
        (("> 1.0.0", "< 1.0.1"), True),
        (("~> 5.0", ">= 6.0"), True),
        (("1.0.0", "1.1.0"), True),
    ],
)
def test_contradiction_needs_no_version_list(texts: tuple[str, ...], expected: bool) -> None:
    assert is_contradictory(locate(*texts)) is expected
    assert bool(explain_conflict(locate(*texts))) is expected
