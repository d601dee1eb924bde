"""The change that adds Terragrunt's `-upgrade` fails only under the rules that the argument defeats."""

from builders.tables import table

from lockwarden.core.review.checks.configuration_rules import reject_added_upgrade, relies_on_lock_files
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


@table(
    ("block", "settings", "expected"),
    [
        (f'signing_key "{"A" * 40}"', "", True),
        ("deny", 'versions = "1.0.0"\nreason = "Bad release"', True),
        ("require", "lock_file = true", True),
        ("require", 'schemes = ["h1"]', False),
    ],
)
def test_rules_that_need_the_lock_file(block, settings, expected):
    policy = parse_generated_policy(f'{block} {{\nproviders = ["acme/widget"]\n{settings}\n}}\n'.encode())
    assert relies_on_lock_files(policy) is expected


@table(
    ("code", "severity"),
    [(ProblemCode.LOCK_FILE_BYPASSED, Severity.ERROR), (ProblemCode.PROVIDER_NOT_REQUIRED, Severity.WARNING)],
)
def test_other_findings_keep_their_severity(code, severity):
    assert reject_added_upgrade(Problem(code=code, severity=Severity.WARNING, message="m")).severity is severity
