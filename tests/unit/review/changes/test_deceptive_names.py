"""A provider that is new to the repository must not pass for a known one."""

from builders.tables import table

from lockwarden.core.review.changes.deceptive_names import check_new_name
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.core.values import ProviderAddress, Severity

TERRAFORM, OPENTOFU = "registry.terraform.io", "registry.opentofu.org"


def is_reported(address, *locked, policy="", **facts):
    rules = parse_generated_policy(policy.encode())
    changes = list(check_new_name(ProviderAddress.parse(address), map(ProviderAddress.parse, locked), rules, **facts))
    assert {(change.kind, change.severity) for change in changes} <= {(ChangeKind.NEAR_NAME, Severity.WARNING)}
    assert len(changes) <= 1
    return bool(changes)


@table(
    ("address", "locked", "expected"),
    [
        ("acrne/gauge", ["acme/widget"], True),
        ("datad0g/datadog", [], True),
        ("stranger/widget", ["acme/widget"], True),
        ("other.example.test/acme/widget", ["acme/widget"], True),
        ("acme/widget", ["other.example.test/acme/widget"], True),
        ("0ther.example.test/acme/gauge", ["other.example.test/acme/widget"], True),
        ("other.example.test/hashicorp/aws", [], True),
        (f"{TERRAFORM}/acme/widget", [f"{OPENTOFU}/acme/widget"], False),
        ("stranger/widget", ["acme/widget", "stranger/widget"], False),
        ("datad0g/datadog", ["datad0g/datadog"], False),
        ("acme/gauge", ["acme/widget"], False),
        ("heir/mysql", ["acme/widget"], False),
        ("hashicorp/aws", [], False),
        ("other.example.test/acme/gauge", ["acme/widget"], False),
    ],
)
def test_name_is_compared_with_the_roots_and_the_shipped_list(address, locked, expected):
    assert is_reported(address, *locked) is expected


@table(
    ("address", "policy", "expected"),
    [
        ("stranger/widget", 'require {\nproviders = ["acme/widget"]\nsigned = true\n}', True),
        ("acrne/gauge", 'require {\nproviders = ["acme/*"]\nsigned = true\n}', True),
        ("acrne/gauge", 'require {\nproviders = ["*/*/*"]\nnamespaces = ["acme"]\n}', True),
        ("stranger/widget", 'require {\nproviders = ["acme/*"]\nsigned = true\n}', False),
        ("datad0g/datadog", 'require {\nproviders = ["datad0g/datadog"]\nsigned = true\n}', False),
        ("datad0g/datadog", 'deny {\nproviders = ["datad0g/datadog"]\nversions = "1.0.0"\nreason = "Fake"\n}', True),
    ],
)
def test_name_is_compared_with_the_policy(address, policy, expected):
    assert is_reported(address, policy=policy + "\n") is expected


def test_lapsed_pin_replaces_only_the_warning_about_the_type():
    assert not is_reported("stranger/widget", "acme/widget", has_lapsed_pin=True)
    assert is_reported("acrne/widget", "acme/widget", has_lapsed_pin=True)
