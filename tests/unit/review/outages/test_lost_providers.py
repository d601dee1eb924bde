"""Which missing releases and packages keep an existing bundle from being replaced."""

import pytest
from builders.audits import DARWIN, LINUX, MIRROR, ORIGIN, audit, h1, make_source_result, zh
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, PackageFacts, SourceResult
from lockwarden.core.review.outages.lost_providers import find_unrecordable_losses, may_show_loss
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.urls.token_aliases import alias_location

ADDRESSES = ("registry.terraform.io/acme/widget", "registry.corp.test/acme/widget")
FOR_LINUX = PackageFacts(platform=LINUX, outcome=Outcome.ANSWERED, zh=zh("linux"), h1_directory=h1("linux"))
FOR_MAC = PackageFacts(platform=DARWIN, outcome=Outcome.ANSWERED, zh=zh("mac"), h1_directory=h1("mac"))
PUBLISHED = replace(make_source_result(ORIGIN, packages=[FOR_LINUX, FOR_MAC]), platforms=frozenset({LINUX, DARWIN}))
UNKNOWN = SourceResult(source=ORIGIN, outcome=Outcome.NOT_THERE)
WITHDRAWN = replace(UNKNOWN, versions=())
MIRRORED, NOT_MIRRORED = replace(PUBLISHED, source=MIRROR), replace(UNKNOWN, source=MIRROR)


def audit_both(*results: SourceResult, addresses=ADDRESSES) -> list[Audit]:
    return [audit(*results, address=ProviderAddress.parse(address)) for address in addresses]


def count_losses(audits: list[Audit], earlier: list[Audit], unmatched=(), incomplete=()) -> int:
    return len(find_unrecordable_losses(audits, earlier, unmatched, incomplete))


def fail_mac_package(**fields) -> SourceResult:
    cause = Cause(code=ProblemCode.SOURCE_FAILED, **fields)
    failed = PackageFacts(platform=DARWIN, outcome=Outcome.NO_ANSWER, cause=cause)
    return replace(PUBLISHED, packages=(FOR_LINUX, failed))


@pytest.mark.parametrize("result", [UNKNOWN, WITHDRAWN, fail_mac_package(status=404), fail_mac_package(status=403)])
def test_loss_must_be_new_for_two_providers(result: SourceResult) -> None:
    now, good = audit_both(result), audit_both(PUBLISHED)
    assert may_show_loss(now[0])
    assert count_losses(now + now, good) == 2
    assert count_losses([now[0], good[1]], good) == 0
    assert count_losses(now, [now[0], good[1]]) == 0
    assert count_losses(now, []) == 0


@pytest.mark.parametrize(
    "result",
    [PUBLISHED, fail_mac_package(), fail_mac_package(status=503), fail_mac_package(status=403, is_rate_limit=True)],
)
def test_other_failures_are_no_loss(result: SourceResult) -> None:
    assert not may_show_loss(audit(result))
    assert count_losses(audit_both(result), audit_both(PUBLISHED)) == 0


def test_package_that_was_not_requested_is_lost_only_if_it_is_unlisted_and_locked() -> None:
    skipped = replace(PUBLISHED, packages=(FOR_LINUX,))
    unlisted, good = replace(skipped, platforms=frozenset({LINUX})), audit_both(PUBLISHED)
    assert count_losses(audit_both(unlisted), good, [h1("mac")]) == 2
    assert count_losses(audit_both(unlisted), good, [h1("planted")]) == 0
    assert count_losses(audit_both(skipped), good, [h1("mac")]) == 0


@pytest.mark.parametrize(
    ("results", "expected"),
    [([UNKNOWN, MIRRORED], 2), ([NOT_MIRRORED], 2), ([WITHDRAWN, MIRRORED], 0), ([PUBLISHED, NOT_MIRRORED], 0)],
)
def test_upgraded_providers(results: list[SourceResult], expected: int) -> None:
    upgraded = [replace(item, version=Version.parse("99.0.0")) for item in audit_both(*results)]
    assert count_losses(upgraded, audit_both(PUBLISHED, MIRRORED)) == expected


def test_release_with_unreadable_checksums_had_nothing_to_lose() -> None:
    codes = (ProblemCode.SUMS_BAD_LINE, ProblemCode.SIGNATURE_UNDECODABLE)
    problems = tuple(Problem(code=code, severity=Severity.ERROR, message="") for code in codes)
    assert count_losses(audit_both(UNKNOWN), audit_both(replace(PUBLISHED, problems=problems))) == 0


def test_provider_on_both_public_registries_is_one_provider() -> None:
    addresses = ("registry.terraform.io/acme/widget", "registry.opentofu.org/acme/widget")
    assert count_losses(audit_both(UNKNOWN, addresses=addresses), audit_both(PUBLISHED, addresses=addresses)) == 0


def test_mirror_is_recognised_without_the_token_in_its_url() -> None:
    live = replace(MIRROR, location="https://mirror.example.test/q7Zk2Xw9Lp4Rt8Vb3Nm6Yc1D/")
    recorded = replace(live, location=alias_location(live.location))
    assert recorded != live
    earlier = audit_both(replace(MIRRORED, source=recorded))
    assert count_losses(audit_both(replace(NOT_MIRRORED, source=live)), earlier) == 2
