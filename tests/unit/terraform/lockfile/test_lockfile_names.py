"""Names that some file systems treat as `.terraform.lock.hcl`."""

import pytest

from lockwarden.core.review.checks.lock_file_names import check_lock_file_name, report_unknown_name
from lockwarden.core.terraform.lockfile.names import is_lock_file_name
from lockwarden.core.values import ProblemCode, Severity


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        (".terraform.lock.hcl", True),
        (".Terraform.lock.hcl", True),
        (".TERRAFORM.LOCK.HCL", True),
        (".terraform.loc\u212a.hcl", True),
        (".terra\u200cform.lock.hcl", True),
        ("\ufeff.terraform.lock.hcl", True),
        ("terraform.lock.hcl", False),
        (".terraform.lock.hcl.bak", False),
        (".terraform-lock.hcl", False),
        (".terraf\u00f6rm.lock.hcl", False),
        (".terraform.lock.hcl" + "\u200c" * 100, False),
        (".gitignore", False),
        ("", False),
    ],
)
def test_equivalent_lock_file_names_are_detected(name: str, expected: bool) -> None:
    assert is_lock_file_name(name) is expected


def test_only_lookalike_name_is_reported() -> None:
    assert [*check_lock_file_name(".terraform.lock.hcl"), *check_lock_file_name("other.hcl")] == []
    (problem,) = check_lock_file_name(".Terraform.lock.hcl")
    assert problem.code == "lock-file-name-alike"


def test_unknown_name_is_a_note_that_the_configuration_was_not_compared() -> None:
    problem = report_unknown_name("prod.lock.hcl")
    assert (problem.code, problem.severity) == (ProblemCode.REQUIREMENTS_INCOMPLETE, Severity.NOTE)
