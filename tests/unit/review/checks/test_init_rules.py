"""The rules that predict a failing `init`: requirements, platforms and removed entries."""

import pytest
from builders.audits import ADDRESS, DARWIN, LINUX, MIRROR, ORIGIN, audit, h1, make_source_result, origin_with
from builders.coverage import archive
from builders.reviews import lock_file
from builders.run_results import locked
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.changes.removal_rules import check_removed_entries
from lockwarden.core.review.checks.configuration_rules import (
    check_configuration,
    find_backend_host,
    report_generic_hostname,
    report_leftover,
)
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.model.context import RequiredPlatforms, ReviewContext
from lockwarden.core.terraform.configuration.inputs.downloads import CallFailure, RemoteCall, UnreadCause
from lockwarden.core.terraform.configuration.requirements import (
    ConfigurationRequirements,
    InvalidFile,
    InvalidRequirement,
    MergeConflict,
    ProviderRequirement,
    UnreadCall,
)
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hints import Action
from lockwarden.core.values.versions import Version

TERRAFORM, OPENTOFU = (ProviderAddress.parse(f"registry.{host}/acme/a") for host in ("terraform.io", "opentofu.org"))
INCOMPLETE = "requirements-incomplete"
INVALID = InvalidRequirement(path="main.tf", line=4, message="rejected", hint="correct it")


def lock(version: str, constraints: str = "", address: ProviderAddress = TERRAFORM) -> LockedProvider:
    return LockedProvider(address=address, version=Version.parse(version), constraints=constraints, hashes=(), line=9)


def require(*constraints: str, gaps: tuple[str, ...] = (), is_implied: bool = False) -> ConfigurationRequirements:
    addresses = frozenset({TERRAFORM, OPENTOFU})
    requirements = frozenset(
        ProviderRequirement(
            addresses=addresses,
            constraints=frozenset({text}),
            path="a/" * (line - 1) + "main.tf",
            line=line,
            is_implied=is_implied,
        )
        for line, text in enumerate(constraints, 1)
    )
    return ConfigurationRequirements(requirements=requirements, gaps=gaps, has_configuration=True)


@pytest.mark.parametrize(
    ("provider", "required", "expected"),
    [
        (lock("1.2.0"), require("~> 1.0", ""), {}),
        (lock("1.2.0"), require("~> 1.0", "< 1.2"), {"version-not-allowed": 2}),
        (lock("1.2.0"), require("2.0", gaps=("remote",)), {"version-not-allowed": 1, INCOMPLETE: None}),
        (lock("2.0.0"), require(">= 1.0, < 2.0"), {"version-not-allowed": 1}),
        (lock("1.2.0"), require("invalid"), {INCOMPLETE: None}),
        (lock("2.0.0-rc1"), require(">= 1.0"), {"version-not-allowed": 1}),
        (lock("2.0.0-rc1"), require(">= 1.0", "2.0.0-rc1"), {}),
        (lock("2.0.0-rc1"), require(">= 1.0", gaps=("remote",)), {INCOMPLETE: None}),
        (None, require(""), {"provider-not-locked": 1}),
        (lock("1.2.0", address=OPENTOFU), require(""), {"provider-not-locked": 1}),
        (
            lock("1.2.0", address=ProviderAddress.parse("other/a")),
            require("", is_implied=True),
            {"provider-not-locked": 1, "provider-not-required": 9},
        ),
        (lock("1.2.0"), require(gaps=("remote",)), {INCOMPLETE: None}),
        (lock("1.2.0", "~> 2.0"), require(""), {"constraints-stale": 9}),
        (lock("1.2.0", "~> 2.0"), ConfigurationRequirements(), {}),
    ],
)
def test_entry_against_requirements(
    provider: LockedProvider | None, required: ConfigurationRequirements, expected: dict[str, int | None]
) -> None:
    file = replace(lock_file(), path=".terraform.lock.hcl", providers=(provider,) if provider else ())
    problems = check_configuration(file, required, Client.TERRAFORM, str)
    assert [(problem.code, problem.line) for problem in problems] == list(expected.items())


@pytest.mark.parametrize(
    ("constraints", "allowed", "code"),
    [((), TERRAFORM, "removal-allowed"), ((), ADDRESS, "requirement-open"), (("",), TERRAFORM, "entry-removed")],
)
def test_allowed_removal_settles_only_unknown_cases(
    constraints: tuple[str, ...], allowed: ProviderAddress, code: str
) -> None:
    required = require(*constraints, gaps=("remote",))
    problems = check_removed_entries(
        [lock("1.2.0")], lock_file(), required, base="main", had_configuration=True, allowed=[allowed]
    )
    assert [problem.code for problem in problems] == [code]


def unread(version: str, cause: UnreadCause | None = None) -> ConfigurationRequirements:
    call = RemoteCall(source="acme/net/aws", version=version, client=Client.TERRAFORM)
    failure = cause and CallFailure(cause=cause, reason="timed out")
    calls = (UnreadCall(call=call, path="main.tf", line=4, failure=failure),)
    return replace(require("", gaps=("remote",)), unread_calls=calls)


@pytest.mark.parametrize(
    ("required", "can_fetch", "severity", "action"),
    [
        (unread("1.0.0"), True, "note", Action.FETCH_MODULES),
        (unread("1.0.0"), False, "note", None),
        (unread("1.0.0", UnreadCause.DOWNLOAD_FAILED), False, "warning", None),
        (unread("1.0.0", UnreadCause.UNSUPPORTED), False, "note", None),
        (unread("1.0.0", UnreadCause.COMPUTED), True, "note", None),
        (replace(unread(""), invalid_files=(InvalidFile(path="a.tf", line=2, message="x"),)), True, "warning", None),
    ],
)
def test_incomplete_requirements(required, can_fetch: bool, severity: str, action: Action | None) -> None:
    file = replace(lock_file(), providers=(lock("1.2.0"),))
    (problem,) = check_configuration(file, required, Client.TERRAFORM, str, can_fetch=can_fetch)
    assert (problem.code, problem.severity, getattr(problem.hint, "action", None)) == (INCOMPLETE, severity, action)


def test_overridden_provider_needs_no_entry() -> None:
    problems = check_configuration(replace(lock_file(), providers=()), require(""), Client.TERRAFORM, str, [TERRAFORM])
    assert [(problem.code, problem.severity) for problem in problems] == [("dev-override", "note")]


@pytest.mark.parametrize(("host", "expected"), [("localterraform.com", "tfe.test"), ("other.test", "")])
def test_backend_host_applies_only_to_the_generic_hostname(host: str, expected: str) -> None:
    file = replace(lock_file(), providers=(lock("1.2.0", address=ProviderAddress.parse(f"{host}/acme/a")),))
    assert find_backend_host(file, replace(require(""), backend_host="tfe.test")) == expected
    assert find_backend_host(file, require("")) == ""


@pytest.mark.parametrize(("at_base", "severity"), [("tfe.test", "note"), ("", "note"), ("old.test", "warning")])
def test_changed_backend_host_is_a_warning(at_base: str, severity: str) -> None:
    assert report_generic_hostname("tfe.test", [at_base]).severity == severity


def test_leftover_lock_file_is_a_warning() -> None:
    assert (report_leftover("app").code, report_leftover("app").severity) == ("lock-file-unused", "warning")


BOTH = origin_with(LINUX, DARWIN)
NAMED = RequiredPlatforms(frozenset({LINUX, DARWIN}))
DOWN = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, platforms=None)
LINUX_ONLY = make_source_result(MIRROR, packages=[archive("linux_amd64")], platforms=[LINUX])


@pytest.mark.parametrize(
    ("result", "required", "fails"),
    [
        (audit(BOTH), NAMED, True),
        (audit(BOTH), RequiredPlatforms(all_published=True), True),
        (audit(BOTH), RequiredPlatforms(), False),
        (audit(LINUX_ONLY), NAMED, True),
        (audit(DOWN, BOTH), NAMED, False),
        (audit(DOWN), NAMED, False),
        (replace(audit(LINUX_ONLY, BOTH), chain=(MIRROR.id, ORIGIN.id)), NAMED, True),
        (replace(audit(DOWN, BOTH), chain=(MIRROR.id, ORIGIN.id)), NAMED, False),
    ],
)
def test_required_platform_must_install(result: Audit, required: RequiredPlatforms, fails: bool) -> None:
    context = ReviewContext(required_platforms=required)
    review = review_provider(
        locked(h1("linux_amd64")), result, settings=ClientSettings(), platforms=NAMED.named, context=context
    )
    failures = [problem.subject for problem in review.problems if problem.code == "install-fails"]
    assert (failures, review.has_failed) == (["darwin_arm64"] if fails else [], fails)


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        ({"conflicts": (MergeConflict(path="main.tf", line=4),)}, ("configuration-conflict", "error")),
        ({"invalid_requirements": (replace(INVALID, is_mistake=True),)}, ("requirement-invalid", "error")),
        ({"invalid_requirements": (INVALID,)}, ("requirement-invalid", "warning")),
    ],
)
def test_only_a_certain_rejection_is_an_error(facts: dict, expected: tuple[str, str]) -> None:
    (problem,) = check_configuration(lock_file(), replace(require(), **facts), Client.TERRAFORM, str)
    assert (problem.code, problem.severity, problem.path, problem.line) == (*expected, "main.tf", 4)
