"""Combining the exit codes of several lock files."""

import pytest

from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, describe_exit_code

OK, FINDINGS, UNUSABLE, INCOMPLETE = ExitCode(0), ExitCode(1), ExitCode(2), ExitCode(3)


@pytest.mark.parametrize(
    ("codes", "expected"),
    [
        ([], 0),
        ([OK, OK], 0),
        ([OK, INCOMPLETE], 3),
        ([INCOMPLETE, FINDINGS], 1),
        ([FINDINGS, UNUSABLE, INCOMPLETE], 2),
    ],
)
def test_precedence_is_unusable_then_findings_then_incomplete(codes: list[ExitCode], expected: int) -> None:
    assert combine_exit_codes(codes) == expected


def test_exit_code_descriptions_are_unique() -> None:
    assert len({describe_exit_code(code) for code in ExitCode}) == 4
