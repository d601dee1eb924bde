"""Whether another root's hashes contradict the Linux package that a write adds."""

import pytest
from fakes.mirror_comparisons import change_package, load_context, record_rebuilt_package
from fakes.releases import audit, h1, mirror, origin, release, zh
from msgspec.structs import replace

from lockwarden.core.review.model.applied_rules import Rules
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.replacements.model import Answer, LockRecord, NewPackages, ReleaseEvidence
from lockwarden.core.review.replacements.rules import judge_packages
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.values import Version

LINUX, MAC = "linux_amd64", "darwin_arm64"
WIDGET = release("registry.opentofu.org/acme/widget", "1.0.0", platforms=(LINUX, MAC))
LINUX_H1, LINUX_ZH, MAC_H1, MAC_ZH = WIDGET.h1(LINUX), WIDGET.zh(LINUX), WIDGET.h1(MAC), WIDGET.zh(MAC)
OLD_H1, OLD_ZH = WIDGET.h1(LINUX, build="rebuilt"), WIDGET.zh(LINUX, build="rebuilt")
ORIGIN = (origin(WIDGET, downloaded=[LINUX, MAC]),)
MIRROR = (mirror(WIDGET, LINUX), mirror(WIDGET, MAC))
REPACKED = tuple(change_package(result, zh=zh(f"repacked {number}")) for number, result in enumerate(MIRROR))
ORIGINAL = mirror(WIDGET, LINUX, build="rebuilt")
TRUSTING = load_context(f'mirror "{ORIGINAL.source.location}" {{\n providers = ["acme/*"]\n trusted = true\n}}\n')


def judge(
    results, locked, *, added=LINUX_H1, rules=None, cached=(), own=(), own_rules=EMPTY_CONTEXT, **evidence
) -> Answer:
    record = LockRecord(hashes=frozenset(locked), paths=("dev",), rules=rules)
    new = NewPackages(
        audit=audit(WIDGET, *results),
        hashes=frozenset({added}),
        rules=own_rules,
        own_records=frozenset({frozenset(own)}),
    )
    return judge_packages(new, ReleaseEvidence(records=(record,), cached=(frozenset(cached),), **evidence))[
        added
    ].answer


@pytest.mark.parametrize(
    ("results", "locked", "expected"),
    [
        (ORIGIN, {OLD_ZH, MAC_ZH}, Answer.REPLACED),
        (ORIGIN, {OLD_ZH, LINUX_H1}, Answer.REPLACED),
        (ORIGIN, {OLD_ZH, LINUX_ZH}, Answer.NOT_REPLACED),
        (ORIGIN, {MAC_ZH, MAC_H1}, Answer.NOT_REPLACED),
        (ORIGIN, {OLD_H1, MAC_H1}, Answer.REPLACED),
        (ORIGIN, {OLD_H1, LINUX_ZH}, Answer.NOT_REPLACED),
        ((*ORIGIN, ORIGINAL), {OLD_H1}, Answer.REPLACED),
        ((origin(WIDGET, downloaded=[LINUX]),), {OLD_H1}, Answer.UNCHECKED),
        (MIRROR, {OLD_ZH, MAC_ZH}, Answer.REPLACED),
        (MIRROR, {OLD_ZH}, Answer.REPLACED),
        (MIRROR, {OLD_ZH, LINUX_H1}, Answer.NOT_REPLACED),
        (MIRROR, {MAC_ZH, MAC_H1}, Answer.NOT_REPLACED),
        (MIRROR, {OLD_H1, MAC_ZH}, Answer.UNKNOWN),
        (REPACKED, {LINUX_ZH, MAC_ZH, MAC_H1}, Answer.UNKNOWN),
    ],
)
def test_record(results, locked, expected: Answer) -> None:
    assert judge(results, locked) is expected


@pytest.mark.parametrize(
    ("locked", "other", "expected"),
    [
        ({OLD_ZH, OLD_H1}, {OLD_ZH}, Answer.NOT_REPLACED),
        ({OLD_ZH, OLD_H1}, {OLD_H1}, Answer.NOT_REPLACED),
        ({OLD_ZH}, {zh("unrelated")}, Answer.REPLACED),
        ({OLD_H1, h1("leftover")}, {h1("leftover")}, Answer.REPLACED),
        ({OLD_ZH, MAC_ZH, zh("leftover")}, {zh("leftover")}, Answer.REPLACED),
    ],
)
def test_other_version_explains_its_own_hashes_or_a_whole_edited_entry(locked, other, expected: Answer) -> None:
    assert judge(ORIGIN, locked, other_releases=frozenset({frozenset(other)})) is expected


@pytest.mark.parametrize(("version", "expected"), [("1.0.0", Answer.NOT_REPLACED), ("2.0.0", Answer.REPLACED)])
def test_approval_explains_a_hash_unless_the_origin_published_it(version: str, expected: Answer) -> None:
    approvals = read_approvals(record_rebuilt_package(), path="approvals")
    approvals = replace(approvals, records=(replace(approvals.records[0], version=Version.parse(version)),))
    rules = ReviewContext(rules=Rules(approvals=approvals))
    assert judge(ORIGIN, {OLD_H1}, rules=rules) is expected
    assert judge(ORIGIN, {OLD_H1}, rules=rules, cached={OLD_H1, OLD_ZH}) is Answer.REPLACED


@pytest.mark.parametrize(
    ("locked", "expected"), [({OLD_H1, OLD_ZH}, Answer.NOT_REPLACED), ({OLD_ZH, MAC_ZH}, Answer.REPLACED)]
)
def test_trusted_mirror_explains_its_build_but_not_the_publishers_checksum(locked, expected: Answer) -> None:
    assert judge((*ORIGIN, ORIGINAL), locked, rules=TRUSTING) is expected


@pytest.mark.parametrize(
    ("results", "cached", "expected"),
    [
        (ORIGIN, {OLD_H1, OLD_ZH}, Answer.REPLACED),
        (ORIGIN, {OLD_H1, MAC_ZH}, Answer.NOT_REPLACED),
        (ORIGIN, {OLD_H1, OLD_ZH, LINUX_ZH}, Answer.NOT_REPLACED),
        (MIRROR, {OLD_H1, OLD_ZH}, Answer.NOT_REPLACED),
    ],
)
def test_own_hash_is_compared_only_with_the_cache(results, cached, expected: Answer) -> None:
    assert judge(results, {OLD_H1}, own={OLD_H1}, cached=cached) is expected


@pytest.mark.parametrize(
    ("locked", "trusts_it_too", "expected"),
    [
        ({OLD_ZH, OLD_H1}, True, Answer.REPLACED),
        ({OLD_ZH, OLD_H1}, False, Answer.UNKNOWN),
        ({OLD_ZH}, True, Answer.UNKNOWN),
    ],
)
def test_trusted_mirror_may_serve_its_own_build(locked, trusts_it_too: bool, expected: Answer) -> None:
    rules = TRUSTING if trusts_it_too else EMPTY_CONTEXT
    assert judge(MIRROR, locked, rules=rules, own_rules=TRUSTING) is expected


@pytest.mark.parametrize(("downloaded", "expected"), [([LINUX, MAC], Answer.REPLACED), ([LINUX], Answer.NOT_REPLACED)])
def test_history_counts_against_an_h1_only_if_no_package_has_it(downloaded, expected: Answer) -> None:
    results = [origin(WIDGET, downloaded=downloaded)]
    assert judge(results, {OLD_H1, LINUX_ZH}, committed=frozenset({frozenset({OLD_H1})})) is expected


def test_h1_may_be_that_of_the_package_that_could_not_be_downloaded() -> None:
    assert judge([origin(WIDGET, downloaded=[MAC], failed=[LINUX])], {OLD_H1}, added=LINUX_ZH) is Answer.UNKNOWN


@pytest.mark.parametrize(("platform", "expected"), [(LINUX, Answer.REPLACED), ("windows_amd64", Answer.UNKNOWN)])
def test_cache_names_the_platform_of_an_h1(platform: str, expected: Answer) -> None:
    assert judge(MIRROR, {OLD_H1}, cached_platforms=frozenset({(OLD_H1, platform)})) is expected


def test_second_response_cannot_explain_the_first() -> None:
    assert judge(MIRROR, {OLD_ZH, MAC_ZH}, further_audits=(audit(WIDGET, ORIGINAL),)) is Answer.REPLACED


def test_hash_that_a_mirror_only_lists_is_not_taken_for_the_origins_package() -> None:
    assert judge(ORIGIN, {OLD_H1, LINUX_H1}, added=h1("listed")) is Answer.REPLACED


def test_one_earlier_state_of_the_root_shows_that_it_locked_an_approved_build() -> None:
    rules = ReviewContext(rules=Rules(approvals=read_approvals(record_rebuilt_package(), path="approvals")))
    states = frozenset({frozenset({OLD_H1}), frozenset({MAC_H1})})
    new = NewPackages(audit=audit(WIDGET, *MIRROR), hashes=frozenset({LINUX_H1}), rules=rules, own_records=states)
    assert judge_packages(new, ReleaseEvidence(records=(), cached=()))[LINUX_H1].answer is Answer.REPLACED
