"""Which packages may have their contents shown, and how an inventory combines the roots."""

import pytest
from builders.go_executables import build
from builders.reading import parse
from builders.review_contexts import approval, make_review_context
from fakes.lock_files import HEADER, block, signed
from fakes.releases import DIRECT, FINGERPRINT, absent, audit, h1, mirror, origin, release, silent
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts
from lockwarden.core.authentication.keys.schemes import SignatureScheme, Signer
from lockwarden.core.review.contents.verified_packages import (
    UnavailablePackage,
    explain_unverified,
    list_signers,
    list_verified_packages,
    select_common_platform,
    select_inventory_platforms,
)
from lockwarden.core.review.listing.inventory import CheckResult, PackageContents, build_inventory
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.model.restrictions import Restriction, RestrictionKind
from lockwarden.core.review.review import Review
from lockwarden.core.values import ClientSettings, Platform, ProblemCode, Severity
from lockwarden.core.values.go_builds import MissingBuild
from lockwarden.core.values.problem import Problem

NAMES = "linux_amd64", "darwin_arm64", "windows_amd64"
LINUX, MAC, WINDOWS = map(Platform.parse, NAMES)
ADDRESS = "registry.opentofu.org/acme/widget"
WIDGET = release(ADDRESS, "1.0.0", platforms=NAMES)
CHECKSUMS, DOWNLOADED = origin(WIDGET), origin(WIDGET, downloaded=NAMES)
FAITHFUL, REBUILT = mirror(WIDGET, NAMES[0]), mirror(WIDGET, NAMES[0], build="rebuilt")
GENUINE, OTHER = FAITHFUL.packages[0], REBUILT.packages[0]
ZH_ONLY = tuple(hash_ for hash_ in signed(WIDGET) if hash_.scheme == "zh")
MAC_H1, WINDOWS_H1 = WIDGET.h1(NAMES[1]), WIDGET.h1(NAMES[2])


def build_review(*results, hashes=ZH_ONLY, context=EMPTY_CONTEXT, path=".terraform.lock.hcl") -> Review:
    lock_file = parse((HEADER + block(ADDRESS, "1.0.0", hashes)).encode(), path=path)
    review = Review.start(lock_file, settings=ClientSettings(), platforms=[LINUX], context=context)
    return review.with_audit(audit(WIDGET, *results))


def review_entry(*results, **fields):
    return build_review(*results, **fields).providers[0]


def list_verified(*results, **fields):
    return [package.h1 for package in list_verified_packages(review_entry(*results, **fields), LINUX)]


def change_package(result, **fields):
    return replace(result, packages=(replace(result.packages[0], **fields),))


def approve(*hashes):
    return make_review_context(approvals=[replace(approval(*hashes, address=WIDGET.address), version=WIDGET.version)])


def test_package_must_match_a_confirmed_locked_hash() -> None:
    assert list_verified(CHECKSUMS, FAITHFUL) == [GENUINE.h1_directory]
    assert list_verified(DOWNLOADED, REBUILT) == [GENUINE.h1_directory]
    assert list_verified(DOWNLOADED, hashes=[MAC_H1]) == []
    assert list_verified(DOWNLOADED, REBUILT, hashes=[OTHER.h1_directory]) == []


def test_approval_verifies_a_package_unless_the_hash_is_disowned() -> None:
    by_h1 = {"hashes": [OTHER.h1_directory], "context": approve(OTHER.h1_directory)}
    assert list_verified(DOWNLOADED, REBUILT, **by_h1) == [OTHER.h1_directory]
    assert list_verified(DOWNLOADED, REBUILT, hashes=[OTHER.zh], context=approve(OTHER.zh)) == []


def test_release_without_hashes_needs_a_hash_that_lock_would_add() -> None:
    review = build_review(DOWNLOADED, REBUILT)
    unlocked = review.evaluate_entry(review.providers[0], replace(review.providers[0].entry, hashes=()))
    assert [package.h1 for package in list_verified_packages(unlocked, LINUX)] == [GENUINE.h1_directory]


@pytest.mark.parametrize("fields", [{"client_refusal": "wrong checksum"}, {"h1_directory": None}])
def test_package_that_no_client_would_install_is_not_verified(fields: dict) -> None:
    assert list_verified(CHECKSUMS, change_package(FAITHFUL, **fields)) == []


def test_only_a_missing_response_is_incomplete() -> None:
    not_there = replace(CHECKSUMS, packages=(PackageFacts(platform=LINUX, outcome=Outcome.NOT_THERE),))
    cases = [
        ([silent(DIRECT, "timed out"), REBUILT], True, "timed out"),
        ([origin(WIDGET, failed=[NAMES[0]])], True, str(LINUX)),
        ([CHECKSUMS, change_package(FAITHFUL, client_refusal="no executable")], False, "no executable"),
        ([absent(DIRECT)], False, "release"),
        ([not_there, absent(FAITHFUL.source)], False, str(LINUX)),
    ]
    for results, is_incomplete, fact in cases:
        unavailable = explain_unverified(review_entry(*results), LINUX)
        assert unavailable.is_incomplete is is_incomplete
        assert fact in unavailable.reason


def test_reason_can_name_its_release() -> None:
    named = UnavailablePackage(reason="timed out", is_incomplete=True).name_release(review_entry(CHECKSUMS))
    assert named == UnavailablePackage(reason="acme/widget 1.0.0: timed out", is_incomplete=True)


def test_rejection_quotes_a_source_error_or_else_the_policy() -> None:
    provider = review_entry(DOWNLOADED, hashes=[MAC_H1])
    error = Problem(code=ProblemCode.OTHER_BYTES, severity=Severity.ERROR, message="culprit", source="direct")
    unrelated = replace(error, source=""), replace(error, severity=Severity.WARNING)
    assert "culprit" in explain_unverified(replace(provider, problems=(error,)), LINUX).reason
    assert "culprit" not in explain_unverified(replace(provider, problems=unrelated), LINUX).reason

    def restrict(platform: Platform):
        restriction = Restriction(RestrictionKind.POLICY, "culprit")
        rows = (replace(row, restriction=restriction) if platform in row.platforms else row for row in provider.rows)
        return replace(provider, rows=tuple(rows))

    assert "culprit" in explain_unverified(restrict(LINUX), LINUX).reason
    assert "culprit" not in explain_unverified(restrict(MAC), LINUX).reason


def test_signers_cover_the_archive_of_an_h1_but_not_approvals() -> None:
    provider = review_entry(DOWNLOADED, hashes=[MAC_H1])
    assert list_signers(provider, frozenset({MAC_H1})) == {FINGERPRINT}
    assert list_signers(provider, frozenset({h1("planted")})) == set()

    row = next(row for row in provider.rows if row.hash == MAC_H1)
    signers = frozenset({Signer(scheme=SignatureScheme.SSHSIG, fingerprint="SHA256:key")})
    row = replace(row, disposition=replace(row.disposition, signed_otherwise_by=signers))
    assert list_signers(replace(provider, rows=(row,)), frozenset({MAC_H1})) == {"SHA256:key"}
    approved = replace(row, approval=approval(MAC_H1))
    assert list_signers(replace(provider, rows=(approved,)), frozenset({MAC_H1})) == set()


def test_comparison_prefers_a_published_then_a_locked_then_a_requested_platform() -> None:
    everywhere = review_entry(CHECKSUMS)
    without_mac = review_entry(replace(CHECKSUMS, absent=frozenset({MAC})))
    locked_for_windows = review_entry(CHECKSUMS, hashes=[WIDGET.zh(NAMES[2])])

    def select(other, *, is_automatic: bool = True) -> Platform:
        return select_common_platform([everywhere, other], frozenset({MAC}), is_automatic=is_automatic)

    assert select(everywhere) == MAC
    assert select(without_mac) == LINUX
    assert select(locked_for_windows) == WINDOWS
    assert select(without_mac, is_automatic=False) == MAC


def test_inventory_substitutes_only_a_platform_with_a_locked_h1() -> None:
    def select(result, hashes, *, is_automatic: bool = True, all_platforms: bool = False) -> list[Platform]:
        provider = review_entry(result, hashes=hashes)
        requested = frozenset({LINUX})
        return select_inventory_platforms(provider, requested, is_automatic=is_automatic, all_platforms=all_platforms)

    assert select(DOWNLOADED, [*ZH_ONLY, MAC_H1]) == [LINUX]
    assert select(DOWNLOADED, [WINDOWS_H1, MAC_H1]) == [MAC]
    assert select(DOWNLOADED, [MAC_H1], is_automatic=False) == [LINUX]
    assert select(DOWNLOADED, [WIDGET.zh(NAMES[1])]) == [LINUX]
    assert select(DOWNLOADED, ZH_ONLY, all_platforms=True) == [LINUX, MAC, WINDOWS]
    assert select(absent(DIRECT), ZH_ONLY, all_platforms=True) == [LINUX]


def test_inventory_has_the_worst_result_of_a_release_in_any_root() -> None:
    passed = build_review(DOWNLOADED, path="a/.terraform.lock.hcl")
    failed = build_review(DOWNLOADED, hashes=[MAC_H1, h1("planted")])
    incomplete = build_review(silent(DIRECT, "timed out"), path="b/.terraform.lock.hcl")
    skipped = replace(failed, providers=(), skipped=failed.lock_file.providers)
    for others, result in [
        ([], CheckResult.PASSED),
        ([skipped], CheckResult.SKIPPED),
        ([incomplete, skipped], CheckResult.INCOMPLETE),
        ([incomplete, failed], CheckResult.FAILED),
    ]:
        [item] = build_inventory([passed, *others], {})
        assert (item.result, len(item.lock_files)) == (result, 1 + len(others))


def test_inventory_lists_only_confirmed_locked_package_hashes() -> None:
    [item] = build_inventory([build_review(DOWNLOADED, hashes=[MAC_H1, GENUINE.zh, h1("planted")])], {})
    assert item.hashes == ((LINUX, GENUINE.zh), (MAC, MAC_H1))
    assert item.signers == (FINGERPRINT,)
    [item] = build_inventory([build_review(DOWNLOADED, REBUILT, hashes=[OTHER.zh])], {})
    assert (item.hashes, item.signers) == ((), ())


def test_contents_are_complete_only_if_every_package_was_read() -> None:
    def describe(*builds):
        packages = [PackageContents(platform=LINUX, h1=None, build=item) for item in builds]
        [item] = build_inventory([build_review(DOWNLOADED)], {(WIDGET.address, WIDGET.version): packages})
        return item.has_all_contents, [bool(package.omission) for package in item.packages]

    assert describe(build()) == (True, [False])
    assert describe() == (False, [])
    assert describe(MissingBuild.OLD_FORMAT, build()) == (False, [False, True])
    assert describe(UnavailablePackage(reason="timed out")) == (False, [True])
