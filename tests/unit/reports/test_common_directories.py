"""The directories that a `lockwarden fix -r` hint names."""

from pathlib import Path

import pytest

from lockwarden.core.reports.model.suggested_commands import find_common_directories


@pytest.mark.parametrize(
    ("directories", "expected"),
    [
        (["a", "b", "."], ["."]),
        (["infra/a", "infra/b/c"], ["infra"]),
        (["../a", "../b", "c"], ["..", "c"]),
        (["/repo/a", "/repo/b", "c"], ["/repo", "c"]),
    ],
)
def test_directories_contain_every_file(directories: list[str], expected: list[str]) -> None:
    assert find_common_directories([Path(name, ".terraform.lock.hcl") for name in directories]) == expected
