"""Outages and lasting conditions, and the hosts for which a starter policy can save `with_origin`."""

import pytest
from builders.audits import DARWIN, LINUX, MIRROR, ORIGIN, audit, h1, make_source_result, zh
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    Outcome,
    PackageFacts,
    RegistryDate,
    SourceKind,
    SourceResult,
)
from lockwarden.core.review.outages.failed_requests import (
    classify_failed_requests,
    has_no_registry_host,
    may_show_outage,
)
from lockwarden.core.review.signers.origin_proposal import is_in_house_on_public_host, propose_origin_patterns
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.problem import Problem

PUBLIC, PRIVATE, MADE_UP = "registry.terraform.io", "registry.corp.test", "terraform.local"
SERVED = PackageFacts(platform=LINUX, outcome=Outcome.ANSWERED, zh=zh("linux"), h1_directory=h1("linux"))
MIRRORED = make_source_result(MIRROR, packages=[SERVED])
PUBLISHED = make_source_result(ORIGIN, packages=[SERVED])
UNKNOWN = SourceResult(source=ORIGIN, outcome=Outcome.NOT_THERE, ended_at=Stage.VERSIONS)
OUTAGE, LASTING, NO_FAILURE = (1, 0), (0, 1), (0, 0)


def count_failures(*audits: Audit, **history) -> tuple[int, int]:
    failures = classify_failed_requests(audits, **history)
    return len(failures.outages), len(failures.lasting)


def audit_on(host: str, *results: SourceResult, name: str = "tool") -> Audit:
    return audit(*results, address=ProviderAddress.parse(f"{host}/corp/{name}"))


def fail_origin(code: ProblemCode, stage: Stage = Stage.DISCOVERY, **fields) -> SourceResult:
    return SourceResult(
        source=ORIGIN, outcome=Outcome.NO_ANSWER, ended_at=stage, cause=Cause(code=code, stage=stage, **fields)
    )


def fail_package(code: ProblemCode = ProblemCode.HTTP_STATUS, stage: Stage = Stage.PACKAGE, **fields) -> PackageFacts:
    return PackageFacts(platform=DARWIN, outcome=Outcome.NO_ANSWER, cause=Cause(code=code, stage=stage, **fields))


@pytest.mark.parametrize(
    ("packages", "expected"),
    [
        ([SERVED, fail_package(status=503)], OUTAGE),
        ([SERVED, fail_package(status=403, is_rate_limit=True)], OUTAGE),
        ([SERVED, fail_package(ProblemCode.TIMEOUT)], OUTAGE),
        ([SERVED, fail_package(ProblemCode.AUDIT_OUT_OF_TIME)], OUTAGE),
        ([SERVED, fail_package(status=403), fail_package(status=403)], LASTING),
        ([fail_package(status=403)], LASTING),
        ([fail_package(status=403), replace(fail_package(status=403), platform=LINUX)], OUTAGE),
        ([fail_package(stage=Stage.SUMS, status=403)], OUTAGE),
        ([fail_package(status=404), replace(fail_package(status=404), platform=LINUX)], LASTING),
        ([SERVED, replace(fail_package(), outcome=Outcome.NOT_THERE)], (0, 0)),
    ],
)
def test_failed_download(packages: list[PackageFacts], expected: tuple[int, int]) -> None:
    assert count_failures(audit(make_source_result(ORIGIN, packages=packages))) == expected


@pytest.mark.parametrize(
    ("code", "expected"), [(ProblemCode.SIGNING_KEY_EXPIRED, NO_FAILURE), (ProblemCode.SIGNATURE_NOT_CHECKED, OUTAGE)]
)
def test_an_expired_key_is_no_failed_request(code: ProblemCode, expected: tuple[int, int]) -> None:
    problem = Problem(code=code, severity=Severity.WARNING, message="", cause=Cause(code=code))

    assert count_failures(audit(replace(PUBLISHED, problems=(problem,)))) == expected


@pytest.mark.parametrize(
    ("host", "results", "expected"),
    [
        (PRIVATE, [fail_origin(ProblemCode.DNS_FAILURE), MIRRORED], LASTING),
        (PRIVATE, [fail_origin(ProblemCode.DNS_FAILURE)], OUTAGE),
        (PUBLIC, [fail_origin(ProblemCode.DNS_FAILURE), MIRRORED], OUTAGE),
        (PRIVATE, [fail_origin(ProblemCode.DNS_FAILURE, Stage.VERSIONS), MIRRORED], OUTAGE),
        (PRIVATE, [fail_origin(ProblemCode.PROXY_REFUSED), MIRRORED], LASTING),
        (PRIVATE, [fail_origin(ProblemCode.CONTENT_TYPE), MIRRORED], LASTING),
        (PRIVATE, [fail_origin(ProblemCode.CREDENTIALS_REQUIRED), MIRRORED], LASTING),
        (PRIVATE, [fail_origin(ProblemCode.CREDENTIALS_REJECTED), MIRRORED], OUTAGE),
        (PRIVATE, [fail_origin(ProblemCode.DNS_FAILURE, is_resolver_failure=True), MIRRORED], OUTAGE),
        (MADE_UP, [fail_origin(ProblemCode.DNS_FAILURE, is_resolver_failure=True), MIRRORED], LASTING),
        (MADE_UP, [fail_origin(ProblemCode.PROXY_REFUSED), MIRRORED], LASTING),
        (MADE_UP, [fail_origin(ProblemCode.TIMEOUT), MIRRORED], OUTAGE),
        (PUBLIC, [fail_origin(ProblemCode.ANSWER_MALFORMED), MIRRORED], OUTAGE),
    ],
)
def test_failed_registry(host: str, results: list[SourceResult], expected: tuple[int, int]) -> None:
    assert count_failures(audit_on(host, *results)) == expected


def test_refusal_is_lasting_only_if_the_same_registry_serves_other_packages() -> None:
    refused = audit_on(PRIVATE, fail_origin(ProblemCode.CREDENTIALS_REJECTED, Stage.VERSIONS))
    assert count_failures(refused, audit_on(PRIVATE, PUBLISHED)) == LASTING
    assert count_failures(refused, audit_on(PUBLIC, PUBLISHED)) == OUTAGE


def test_package_that_several_roots_lock_is_one_package() -> None:
    refused = audit(make_source_result(ORIGIN, packages=[fail_package(status=403)]))
    assert count_failures(refused, refused) == LASTING


@pytest.mark.parametrize(("status", "expected"), [(503, OUTAGE), (403, LASTING)])
def test_failed_lookup_of_a_date_or_a_signature(status: int, expected: tuple[int, int]) -> None:
    cause = Cause(code=ProblemCode.HTTP_STATUS, status=status)
    undated = replace(audit(PUBLISHED, make_source_result(MIRROR)), registry_date=RegistryDate(cause=cause))
    assert count_failures(undated) == expected
    assert count_failures(audit(replace(MIRRORED, signature_failures=((cause, ""),)))) == expected


def test_failure_that_only_a_problem_reports() -> None:
    finding = Problem(code=ProblemCode.TIMEOUT, severity=Severity.WARNING, message="")
    problems = (finding, replace(finding, cause=Cause(code=ProblemCode.TIMEOUT)))
    assert count_failures(audit(replace(PUBLISHED, problems=problems))) == OUTAGE


@pytest.mark.parametrize(
    ("private", "proxied", "hosts"),
    [
        (PUBLISHED, [], ["*"]),
        (PUBLISHED, [PUBLIC], [PRIVATE]),
        (MIRRORED, [], [PUBLIC]),
        (fail_origin(ProblemCode.DNS_FAILURE), [], [PUBLIC]),
        (SourceResult(source=ORIGIN, outcome=Outcome.NOT_THERE, ended_at=Stage.DISCOVERY), [], [PUBLIC]),
        (SourceResult(source=ORIGIN, outcome=Outcome.NOT_THERE, ended_at=Stage.VERSIONS), [], [PRIVATE, PUBLIC]),
    ],
)
def test_origin_is_saved_for_each_host_that_responded(
    private: SourceResult, proxied: list[str], hosts: list[str]
) -> None:
    patterns = propose_origin_patterns([audit_on(PUBLIC, PUBLISHED), audit_on(PRIVATE, private)], proxied)
    assert [pattern.text for pattern in patterns] == [f"{host}/*/*" for host in hosts]


def test_only_a_mirrored_name_that_a_public_registry_lacks_is_at_risk() -> None:
    unknown = SourceResult(source=ORIGIN, outcome=Outcome.NOT_THERE, ended_at=Stage.VERSIONS)
    assert is_in_house_on_public_host(audit_on(PUBLIC, unknown, MIRRORED))
    assert not is_in_house_on_public_host(audit_on(PRIVATE, unknown, MIRRORED))
    assert not is_in_house_on_public_host(audit_on(PUBLIC, unknown))
    assert not is_in_house_on_public_host(audit_on(PUBLIC, PUBLISHED, MIRRORED))


@pytest.mark.parametrize("code", [ProblemCode.DNS_FAILURE, ProblemCode.PROXY_REFUSED, ProblemCode.TIMEOUT])
def test_history_shows_whether_a_host_is_a_registry(code: ProblemCode) -> None:
    failed, published = audit_on(PRIVATE, fail_origin(code), MIRRORED), audit_on(PRIVATE, PUBLISHED)
    assert count_failures(failed, earlier=[failed]) == LASTING
    assert count_failures(failed, earlier=[published]) == OUTAGE
    assert count_failures(failed, pinned=[failed.address]) == OUTAGE
    assert not has_no_registry_host(published)


@pytest.mark.parametrize("status", [403, 404])
def test_one_broken_release_is_lasting_but_a_broken_server_is_not(status: int) -> None:
    broken = fail_origin(ProblemCode.HTTP_STATUS, Stage.SUMS, status=status)
    first, second = audit_on(PRIVATE, broken), audit_on(PRIVATE, broken, name="other")
    working = audit_on(PUBLIC, PUBLISHED)
    assert count_failures(first, working) == LASTING
    assert count_failures(audit_on(PRIVATE, broken, MIRRORED)) == OUTAGE
    assert count_failures(first, second, working, earlier=[audit_on(PRIVATE, PUBLISHED)]) == OUTAGE
    assert count_failures(first, second, working, earlier=[first]) == LASTING
    assert count_failures(first, second, earlier=[first]) == OUTAGE


@pytest.mark.parametrize("stage", [Stage.VERSIONS, Stage.SUMS])
def test_several_providers_that_break_together_are_an_outage(stage: Stage) -> None:
    refused = fail_origin(ProblemCode.HTTP_STATUS, stage, status=403)
    first, second = (audit_on(PUBLIC, refused, name=name) for name in "ab")
    working = audit_on(PUBLIC, PUBLISHED)
    assert count_failures(first, working) == LASTING
    assert count_failures(first, second, working) == OUTAGE
    assert count_failures(first, second, working, earlier=[first, working]) == LASTING


def test_unknown_and_partly_served_providers_are_not_broken() -> None:
    broken = audit_on(PUBLIC, fail_origin(ProblemCode.HTTP_STATUS, Stage.SUMS, status=403), name="broken")
    partly_served = make_source_result(ORIGIN, packages=[SERVED, fail_package(status=403)])
    others = audit_on(PUBLIC, UNKNOWN, MIRRORED, name="own"), audit_on(PUBLIC, partly_served)
    assert count_failures(broken, *others) == (0, 2)


def test_bucket_may_refuse_every_provider_that_it_lacks() -> None:
    refused = replace(fail_origin(ProblemCode.HTTP_STATUS, Stage.VERSIONS, status=403), source=MIRROR)
    mirrored = audit_on(PUBLIC, MIRRORED)
    assert count_failures(mirrored, *(audit_on(PUBLIC, PUBLISHED, refused, name=name) for name in "ab")) == LASTING
    assert count_failures(mirrored, *(audit_on(PUBLIC, refused, name=name) for name in "ab")) == OUTAGE


@pytest.mark.parametrize(
    ("failure", "expected"),
    [
        (fail_package(ProblemCode.DNS_FAILURE), LASTING),
        (fail_package(ProblemCode.PROXY_REFUSED), LASTING),
        (fail_package(ProblemCode.DNS_FAILURE, is_resolver_failure=True), OUTAGE),
        (fail_package(status=503), OUTAGE),
    ],
)
def test_download_host_is_gone_if_it_was_missing_last_time_too(failure: PackageFacts, expected) -> None:
    def audit_package(package: PackageFacts) -> Audit:
        return audit_on(PUBLIC, make_source_result(ORIGIN, packages=[package]), name="archived")

    failed, working = audit_package(failure), audit_on(PUBLIC, PUBLISHED)
    assert count_failures(failed, working, earlier=[failed]) == expected
    assert count_failures(failed, earlier=[failed]) == OUTAGE
    for earlier in (SERVED, fail_package(ProblemCode.NOT_IN_EVIDENCE)):
        assert count_failures(failed, working, earlier=[audit_package(earlier)]) == OUTAGE


def test_packages_of_every_release_are_missing() -> None:
    deleted = make_source_result(ORIGIN, packages=[fail_package(status=404)])
    assert count_failures(audit_on(PUBLIC, deleted), audit_on(PUBLIC, deleted, name="other")) == OUTAGE


def test_unknown_provider_is_an_outage_if_the_registry_had_it() -> None:
    unknown = audit_on(PUBLIC, UNKNOWN, MIRRORED)
    earlier, pinned = [audit_on(PUBLIC, PUBLISHED)], [unknown.address]
    assert count_failures(unknown) == NO_FAILURE
    assert count_failures(unknown, earlier=earlier) == OUTAGE
    assert count_failures(unknown, pinned=pinned) == OUTAGE
    assert count_failures(unknown, earlier=[unknown], pinned=pinned) == NO_FAILURE
    assert count_failures(unknown, audit_on(PUBLIC, PUBLISHED, name="other"), earlier=earlier) == NO_FAILURE


@pytest.mark.parametrize(("host", "expected"), [(PUBLIC, OUTAGE), (PRIVATE, NO_FAILURE)])
def test_registry_that_knows_no_mirrored_provider(host: str, expected: tuple[int, int]) -> None:
    assert count_failures(*(audit_on(host, UNKNOWN, MIRRORED, name=name) for name in "ab")) == expected


def test_withdrawn_version_and_empty_directory_are_no_outage() -> None:
    assert count_failures(audit(replace(UNKNOWN, versions=()))) == NO_FAILURE
    directory = replace(MIRROR, kind=SourceKind.FILESYSTEM_MIRROR)
    assert count_failures(audit(replace(UNKNOWN, source=directory))) == NO_FAILURE


def test_missing_host_does_not_excuse_an_outage_of_the_mirror() -> None:
    busy = make_source_result(MIRROR, packages=[fail_package(status=503)])
    assert count_failures(audit_on(PRIVATE, fail_origin(ProblemCode.DNS_FAILURE), busy)) == (1, 1)


def test_healthy_audit_needs_no_history() -> None:
    assert not may_show_outage(audit(PUBLISHED, MIRRORED))
    assert may_show_outage(audit(UNKNOWN, MIRRORED))


@pytest.mark.parametrize("other_host", [PUBLIC, PRIVATE])
@pytest.mark.parametrize(("status", "expected"), [(403, OUTAGE), (404, LASTING)])
def test_one_provider_that_worked_last_time(other_host: str, status: int, expected: tuple[int, int]) -> None:
    failed = audit_on(PUBLIC, fail_origin(ProblemCode.HTTP_STATUS, Stage.SUMS, status=status))
    working = audit_on(other_host, PUBLISHED, name="other")
    assert count_failures(failed, working, earlier=[audit_on(PUBLIC, PUBLISHED), working]) == expected
    assert count_failures(failed, working, earlier=[failed, working]) == LASTING


@pytest.mark.parametrize(
    "codes", [[ProblemCode.PACKAGE_NOT_AN_ARCHIVE], [ProblemCode.SUMS_BAD_LINE, ProblemCode.SIGNATURE_UNDECODABLE]]
)
def test_maintenance_page_for_one_provider_is_an_outage_unless_it_has_lasted(codes: list[ProblemCode]) -> None:
    problems = tuple(Problem(code=code, severity=Severity.ERROR, message="") for code in codes)
    failed = audit_on(PUBLIC, replace(PUBLISHED, packages=(), problems=problems))
    working = audit_on(PUBLIC, PUBLISHED, name="other")
    assert count_failures(failed, working) == OUTAGE
    assert count_failures(failed, working, earlier=[failed, working]) == NO_FAILURE


def test_several_deleted_releases_are_named_and_are_an_outage_only_if_they_worked_last_time() -> None:
    deleted = fail_origin(ProblemCode.HTTP_STATUS, Stage.SUMS, status=404)
    audits = [audit_on(PUBLIC, PUBLISHED), *(audit_on(PUBLIC, deleted, name=name) for name in "abb")]
    assert count_failures(*audits) == LASTING
    assert count_failures(*audits, earlier=[audit_on(PUBLIC, PUBLISHED, name=name) for name in "ab"]) == OUTAGE
    (request,) = classify_failed_requests(audits).lasting
    assert request.message.count("corp/a") == request.message.count("corp/b") == 1


def test_another_version_shows_that_the_download_host_works() -> None:
    refused = audit_on(PUBLIC, fail_origin(ProblemCode.HTTP_STATUS, Stage.SUMS, status=403))
    before = audit_on(PUBLIC, PUBLISHED)
    newer = replace(before, version=Version.parse("99.0.0"))
    assert count_failures(refused, newer, earlier=[before, newer]) == LASTING


@pytest.mark.parametrize("code", [ProblemCode.DNS_FAILURE, ProblemCode.TIMEOUT, ProblemCode.CREDENTIALS_REQUIRED])
def test_private_host_that_failed_last_time_too_needs_no_mirror(code: ProblemCode) -> None:
    failed, working = audit_on(PRIVATE, fail_origin(code)), audit_on(PUBLIC, PUBLISHED)
    assert count_failures(failed, working, earlier=[failed]) == LASTING
    assert count_failures(failed, working, earlier=[failed], pinned=[failed.address]) == OUTAGE
    assert count_failures(failed, working, earlier=[audit_on(PRIVATE, PUBLISHED)]) == OUTAGE
    assert count_failures(failed, working, earlier=[working]) == OUTAGE
    assert count_failures(failed, earlier=[failed]) == OUTAGE


def test_public_registry_that_failed_last_time_too_is_still_down() -> None:
    failed = audit_on(PUBLIC, fail_origin(ProblemCode.DNS_FAILURE))
    assert count_failures(failed, audit_on(PRIVATE, PUBLISHED), earlier=[failed]) == OUTAGE


@pytest.mark.parametrize(("host", "expected"), [(PRIVATE, NO_FAILURE), (PUBLIC, OUTAGE)])
def test_more_providers_on_a_host_without_a_discovery_document(host: str, expected: tuple[int, int]) -> None:
    first, *added = (audit_on(host, replace(UNKNOWN, ended_at=Stage.DISCOVERY), name=name) for name in "abc")
    assert count_failures(first, *added, audit_on(MADE_UP, MIRRORED), earlier=[first]) == expected
