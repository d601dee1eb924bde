"""Module version constraints follow hashicorp/go-version. Some cases come from its test suite."""

import pytest
from builders.tables import table

from lockwarden.core.review.modules.model.registry_versions import (
    MAX_VERSION_LENGTH,
    is_replaced_by_init,
    select_newest_version,
)


@table(
    ("versions", "constraint", "expected"),
    [
        ("1.0.0 1.2.0 1.10.0 2.0.0-rc1", "", "1.10.0"),
        ("1.0.0 1.2.0", "  ", "1.2.0"),
        ("v1.0 1", "= 1.0.0", "1.0.0"),
        ("1.0.0 1.2.0 2.0.0", "1.2.0", "1.2.0"),
        ("1.0.0 1.2.0 2.0.0", "!= 2.0.0", "1.2.0"),
        ("1.0.0 1.2.0 2.0.0", "> 1.0, < 2", "1.2.0"),
        ("1.0.0 1.2.0 2.0.0", "<= 1.0", "1.0.0"),
        ("1.0.0 1.2.0 2.0.0", ">= 2", "2.0.0"),
        ("1.0.0 1.2.0 2.0.0", "> 2", None),
        ("1.0.9 1.1.0", "~> 1.0", "1.1.0"),
        ("1.0.9 1.1.0 2.0.0", "~> 1.0.1", "1.0.9"),
        ("1.0.9 1.1.0 2.0.0", "~> 1.0", "1.1.0"),
        ("1.0.0 2.0.0 3.1.0", "~> 1", "3.1.0"),
        ("1.0.0", "~> 1.0.1", None),
        ("1.0.0", "~> 1.0.0.1", None),
        ("1.0.0.2 1.0.0.1", "~> 1.0.0.1", "1.0.0.2"),
        ("1.0.0-beta 1.0.0", "1.0.0-beta", "1.0.0-beta"),
        ("1.0.0-beta", "= 1.0.0-beta", "1.0.0-beta"),
        ("1.0.0-beta", "1.0.0-alpha", None),
        ("1.0.0-beta", ">= 1.0.0-beta", None),
        ("1.0.0-beta", "1.0.0-beta, > 0.9", None),
        ("1.0.0-beta 1.0.0", "> 1.0.0-beta", "1.0.0"),
        ("1.0.0", "= 1.0.0-beta", None),
        ("1.0.0", "~> 1.0.0-beta", None),
        ("1.0.0beta2 x 1.0.0+build.5", "", "1.0.0+build.5"),
        ("1.0.0", "newest", None),
        ("1.0.0", "> 0.1, x", None),
        ("1.0.0", f"> {'0' * MAX_VERSION_LENGTH}", None),
        (f"1.0.0 {'9' * (MAX_VERSION_LENGTH + 1)}", "", "1.0.0"),
        ("", "", None),
    ],
)
def test_newest_matching_version_is_selected(versions: str, constraint: str, expected: str | None) -> None:
    version = select_newest_version(versions.split(), constraint)
    assert (None if version is None else str(version)) == expected


@pytest.mark.parametrize(
    ("installed", "constraint", "is_replaced"),
    [
        ("1.0.0", "1.1.0", True),
        ("2.0.0", "~> 1.0", True),
        ("1.0.0", "~> 1.0", False),
        ("1.0.0", "", False),
        ("1.0.0-rc1", ">= 1.0.0-beta", False),
        ("", "1.1.0", False),
        ("1.0.0", "latest", False),
        ("1.0.0", "2.0.0 || 1.0.0", False),
        pytest.param("1.0.0", "1.0.0" + " " * 1000, False, id="constraint past the limit"),
    ],
)
def test_only_a_plain_release_outside_the_constraint_is_replaced(installed, constraint, is_replaced):
    assert is_replaced_by_init(installed, constraint) == is_replaced
