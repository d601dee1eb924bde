"""Which findings an `ignore` block hides."""

from datetime import UTC, date, datetime
from pathlib import Path

import pytest
from builders.audits import ADDRESS, LINUX, MIRROR, audit, h1, make_source_result, origin_with, zh
from builders.review_contexts import build_context
from builders.reviews import review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.ignores import select_ignores
from lockwarden.core.trust.policy.model import Policy, combine_policies
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import PolicyError
from lockwarden.core.values.problem import Problem

TOP = Path("/repository")
TODAY = date(2027, 6, 30)
AWS = ProviderAddress.parse("registry.terraform.io/hashicorp/aws")
WIDGET = ProviderAddress.parse("registry.terraform.io/acme/widget")
WARNING = Problem(code=ProblemCode.H1_MISSING, severity=Severity.WARNING, message="")


def parse(*settings: str, code: str = "h1-missing") -> Policy:
    text = "\n".join(("ignore {", f'codes = ["{code}"]', 'reason = "on purpose"', *settings, "}\n"))
    return read_policy(text.encode(), path="policy", folder=TOP)


def is_ignored(policy: Policy, problem: Problem = WARNING, *, root: str = "envs/dev", providers=(AWS,)) -> bool:
    ignores = select_ignores(policy, TOP / root / ".terraform.lock.hcl", TODAY)
    return ignores.mark(problem, providers).ignored_by is not None


@table(
    "pattern, root, expected",
    [
        ("sandbox/**", "sandbox", True),
        ("sandbox/**", "sandbox/a/b", True),
        ("sandbox/**", "sandbox2", False),
        ("sandbox/**", "envs/sandbox", False),
        ("./sandbox/", "sandbox/a", True),
        ("**/sandbox", "envs/sandbox", True),
        ("**/sandbox", "sandbox", True),
        ("envs/*/eu", "envs/dev/eu", True),
        ("envs/*/eu", "envs/dev/x/eu", False),
        ("envs/**/eu", "envs/dev/x/eu", True),
        ("envs/dev/eu/west", "envs/dev", False),
        ("envs/de?", "envs/dev", True),
        ("Envs", "envs", False),
        (".terraform.lock.hcl", ".", True),
        (".terraform.lock.hcl", "envs", False),
        ("**", "/elsewhere", False),
    ],
)
def test_paths_are_relative_to_the_policy(pattern: str, root: str, expected: bool) -> None:
    assert is_ignored(parse(f'paths = ["other", "{pattern}"]'), root=root) is expected


def test_providers_match_both_registries_and_no_finding_about_a_file() -> None:
    policy = parse('providers = ["hashicorp/*"]')
    assert is_ignored(policy)
    assert is_ignored(policy, providers=[ProviderAddress.parse("registry.opentofu.org/hashicorp/aws")])
    assert not is_ignored(policy, providers=[AWS, WIDGET])
    assert not is_ignored(policy, providers=[])
    assert is_ignored(parse(), providers=[])


def test_block_applies_through_its_last_day() -> None:
    assert not is_ignored(parse('until = "2027-06-29"'))
    ignores = select_ignores(parse('until = "2027-06-30"'), TOP / "lock", TODAY)
    suppression = ignores.mark(WARNING).ignored_by
    assert (suppression.reason, suppression.rule, suppression.until) == ("on purpose", "policy line 1", TODAY)
    assert "2027-06-30" in str(suppression)


@table(
    "code, severity, expected",
    [
        ("h1-missing", "note", True),
        ("h1-missing", "error", False),
        ("platform-unchecked", "warning", False),
        ("module-not-read", "warning", False),
        ("requirement-open", "warning", False),
        ("approvals-changed", "warning", False),
        ("policy-proposed", "note", False),
        ("merged-rules-used", "warning", False),
        ("merged-entry-skipped", "warning", False),
    ],
)
def test_only_harmless_findings_are_ignored(code: str, severity: str, expected: bool) -> None:
    problem = Problem(code=ProblemCode(code), severity=Severity(severity), message="")
    assert is_ignored(parse(code=code), problem) is expected


def test_error_that_the_tui_shows_as_a_warning_is_not_ignored() -> None:
    assert not is_ignored(parse(), Problem(code=WARNING.code, severity=WARNING.severity, message="", is_relaxed=True))


def test_every_policy_must_ignore_the_finding() -> None:
    assert is_ignored(combine_policies([parse(), parse('paths = ["envs"]')]))
    assert not is_ignored(combine_policies([parse(), parse(code="mirror-only")]))
    assert not is_ignored(combine_policies([parse(), Policy()]))
    assert not is_ignored(combine_policies([Policy(), parse()]))


def test_context_without_a_path_ignores_nothing() -> None:
    now = datetime(2027, 1, 1, tzinfo=UTC)
    assert build_context(policy=parse(), now=now, real_path=TOP / "lock").ignores
    assert not build_context(policy=parse(), now=now).ignores
    assert not build_context(policy=parse('until = "2026-12-31"'), now=now, real_path=TOP / "lock").ignores.by_policy


@table(
    "setting",
    [
        *(f'paths = ["{path}"]' for path in ("/envs", "../envs", ".", "!envs", r"envs\\dev", "{a,b}", "a" * 1001)),
        "paths = []",
        'until = "2027-02-30"',
        'until = "20270130"',
        'providers = ["aws"]',
    ],
)
def test_invalid_setting_is_an_error_with_a_line_and_a_hint(setting: str) -> None:
    with pytest.raises(PolicyError) as raised:
        parse(setting)
    (diagnostic,) = raised.value.diagnostics
    assert diagnostic.line == 4
    assert diagnostic.hint


@table("code, hint", [("h1_missing", "did you mean h1-missing?"), ("*", "warning[")])
def test_unknown_code_gets_a_suggestion(code: str, hint: str) -> None:
    with pytest.raises(PolicyError) as raised:
        parse(code=code)
    assert hint in raised.value.diagnostics[0].hint


def test_released_format_still_opens() -> None:
    data = (Path(__file__).parents[3] / "data/policies/0.4.0-ignore.hcl").read_bytes()
    policy = read_policy(data, path="policy", folder=TOP)
    missing = Problem(code=ProblemCode.LOCK_FILE_MISSING, severity=Severity.WARNING, message="")
    assert is_ignored(policy, root="sandbox/a")
    assert not is_ignored(policy)
    assert is_ignored(policy, missing, providers=[])


def test_codes_and_reason_are_required() -> None:
    with pytest.raises(PolicyError) as raised:
        read_policy(b"ignore {\n}\n", path="policy", folder=TOP)
    assert len(raised.value.diagnostics) == 2


def make_context(*settings: str, **fields) -> ReviewContext:
    return build_context(policy=parse(*settings), real_path=TOP / "lock", **fields)


def test_review_marks_the_problems_of_its_entries_and_keeps_its_exit_code() -> None:
    cause = Cause(code=WARNING.code)
    problems = (WARNING, replace(WARNING, cause=cause))
    answered = replace(audit(origin_with(LINUX)), problems=problems)
    hashes = (h1("linux_amd64"), zh("linux_amd64"))

    result = review(hashes, answered, standards=make_context())
    (provider,) = result.providers
    assert [bool(problem.ignored_by) for problem in provider.problems] == [True, True]
    assert provider.find_suppression(WARNING.code, Severity.WARNING) is not None
    assert review(hashes, answered).providers[0].find_suppression(WARNING.code, Severity.WARNING) is None
    assert result.exit_code is ExitCode.OK

    # The failure of a source explains why the result is incomplete.
    down = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, detail="down")
    result = review(hashes, replace(audit(origin_with(LINUX), down), problems=problems), standards=make_context())
    assert [problem.cause for problem in result.providers[0].problems if problem.ignored_by] == [None]
    assert result.exit_code is ExitCode.INCOMPLETE


def test_problem_of_a_root_is_matched_by_the_provider_that_it_is_about() -> None:
    problems = (WARNING, replace(WARNING, subject=str(ADDRESS)), replace(WARNING, unlocked_providers=(ADDRESS,)))
    result = review([h1("linux_amd64")], standards=make_context(f'providers = ["{ADDRESS}"]', problems=problems))
    assert [bool(problem.ignored_by) for problem in result.problems] == [False, True, True]
    assert str(result.problems[1].ignored_by) == "ignored by policy line 1: on purpose"


@table(
    "settings, code, expected",
    [
        (['providers = ["hashicorp/aws"]'], "requirement-open", True),
        ([f'providers = ["acme/*", "{AWS}"]', 'paths = ["envs/**"]', 'until = "2027-06-30"'], "requirement-open", True),
        (['providers = ["hashicorp/aws"]'], "h1-missing", False),
        ([], "requirement-open", False),
        (['providers = ["hashicorp/*"]'], "requirement-open", False),
        (['providers = ["acme/widget"]'], "requirement-open", False),
        (['providers = ["hashicorp/aws"]', 'paths = ["sandbox/**"]'], "requirement-open", False),
        (['providers = ["hashicorp/aws"]', 'until = "2027-06-29"'], "requirement-open", False),
    ],
)
def test_block_allows_the_removal_of_exactly_the_named_provider(settings, code, expected) -> None:
    ignores = select_ignores(parse(*settings, code=code), TOP / "envs/dev/.terraform.lock.hcl", TODAY)
    assert (ignores.find_allowed_removal(AWS) is not None) is expected
    assert ignores.find(ProblemCode.REQUIREMENT_OPEN, Severity.WARNING, [AWS]) is None
