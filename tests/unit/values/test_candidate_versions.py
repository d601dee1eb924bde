"""Which versions a root is offered."""

import pytest

from lockwarden.core.values import Version
from lockwarden.core.values.candidate_versions import list_candidates
from lockwarden.core.values.constraint_edits import exceeds_ceiling
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.levels import Level

PUBLISHED = "0.0.0 2.9.0 3.0.2-rc1 3.0.2-rc2 3.0.2-rc9 3.0.2-rc10 3.0.2 3.0.3-rc3 3.1.0"


@pytest.mark.parametrize(
    ("locked", "options", "expected"),
    [
        ("2.9.0", {}, "3.1.0 3.0.2 2.9.0"),
        ("3.0.2", {}, "3.1.0 3.0.2 2.9.0"),
        ("3.0.2-rc2", {}, "3.1.0 3.0.2 3.0.2-rc9 3.0.2-rc2 3.0.2-rc10 2.9.0"),
        ("3.0.2-rc10", {"level": Level.PATCH}, "3.0.2 3.0.2-rc10"),
        ("3.0.2-rc9", {"may_go_back": True}, "3.1.0 3.0.2 3.0.2-rc10 3.0.2-rc9 3.0.2-rc2 3.0.2-rc1 2.9.0"),
        ("3.0.3-rc4", {"may_go_back": True}, "3.1.0 3.0.3-rc3 3.0.2 2.9.0"),
        ("3.0.2", {"may_go_back": True}, "3.1.0 3.0.2 2.9.0"),
        ("2.9.0", {"above": Version(3, 0, 2)}, "3.1.0"),
        ("2.9.0", {"terms": VersionConstraints.parse(">= 3.0.2-rc1, 3.0.3-rc3").terms}, "3.1.0 3.0.3-rc3 3.0.2 2.9.0"),
    ],
)
def test_candidates(locked: str, options: dict, expected: str) -> None:
    candidates = list_candidates(map(Version.parse, PUBLISHED.split()), Version.parse(locked), **options)
    assert list(map(str, candidates)) == expected.split()


def test_major_version_without_a_stable_release_is_kept() -> None:
    published = map(Version.parse, ["2.9.0", "2.9.1-rc1", "3.0.1-rc9", "3.0.3-rc1"])
    candidates = list_candidates(published, Version.parse("3.0.2-rc1"), may_go_back=True)
    assert list(map(str, candidates)) == ["3.0.1-rc9", "2.9.0"]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("< 6.45", True),
        ("< 6.0.1", True),
        ("< 7.0, < 6.1", True),
        ("< 6.0", False),
        ("< 7.1", False),
        ("<= 6.4", False),
    ],
)
def test_ceiling_is_a_bound_inside_a_major_version(text: str, expected: bool) -> None:
    assert exceeds_ceiling(VersionConstraints.parse(text).terms, Version(7, 0, 0)) is expected


@pytest.mark.parametrize(
    ("stable", "expected"), [("3.0.1", "3.1.0-rc.1 3.0.1"), ("2.9.0", "3.1.0-rc.1 3.1.0-alpha1 2.9.0")]
)
def test_less_mature_prerelease_is_a_candidate_only_without_a_stable_release(stable: str, expected: str) -> None:
    published = map(Version.parse, [stable, "3.1.0-alpha1", "3.1.0-rc.1"])
    candidates = list_candidates(published, Version.parse("3.1.0-rc.2"), may_go_back=True)
    assert list(map(str, candidates)) == expected.split()
