"""Beside a locked own build, an identical package is refused. It waits only if an approval would end the refusal."""

import pytest
from builders.review_contexts import build_context
from fakes.mirror_comparisons import (
    LINUX,
    MAC,
    NOW,
    REBUILT,
    WIDGET,
    build_review,
    load_context,
    record_rebuilt_package,
)
from fakes.releases import mirror, origin
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus, compare_mirror
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.values import Platform

OWN, PLANTED = WIDGET.h1(LINUX, build="rebuilt"), WIDGET.h1(LINUX, build="planted")
PARTLY_SEARCHED, SEARCHED = [LINUX], [LINUX, MAC]


def compare_copy(*locked, downloaded=PARTLY_SEARCHED, context=EMPTY_CONTEXT, is_gated=False) -> MirrorPackage:
    """The mirror has an own Linux build and the publisher's Mac package. Return the result for the latter."""
    copy = mirror(WIDGET, MAC)
    both = replace(
        REBUILT, packages=REBUILT.packages + copy.packages, observations=REBUILT.observations + copy.observations
    )
    review = build_review(origin(WIDGET, downloaded=downloaded), both, hashes=locked, context=context)
    return next(package for package in compare_mirror(review, is_gated=is_gated) if str(package.platforms[0]) == MAC)


@pytest.mark.parametrize("downloaded", [PARTLY_SEARCHED, SEARCHED])
def test_copy_is_refused_until_the_locked_build_is_approved(downloaded: list[str]) -> None:
    copy = compare_copy(OWN, downloaded=downloaded)
    assert (copy.status, copy.awaited, copy.can_be_approved) == (MirrorStatus.WAITING, {OWN}, False)

    approved = build_context(approvals=read_approvals(record_rebuilt_package(), path="approvals"), today=NOW.date())
    assert compare_copy(OWN, downloaded=downloaded, context=approved).status is MirrorStatus.IDENTICAL


@pytest.mark.parametrize("locked", [(PLANTED,), (OWN, PLANTED)], ids=["alone", "beside the build"])
@pytest.mark.parametrize(
    ("downloaded", "expected"), [(PARTLY_SEARCHED, MirrorStatus.UNCHECKED), (SEARCHED, MirrorStatus.REJECTED)]
)
def test_no_approval_is_promised_to_explain_a_planted_hash(locked, downloaded, expected: MirrorStatus) -> None:
    copy = compare_copy(*locked, downloaded=downloaded)
    assert (copy.status, copy.awaited, copy.can_be_approved) == (expected, frozenset(), False)


def test_copy_does_not_wait_for_a_build_that_cannot_be_approved() -> None:
    context = load_context('require {\n providers = ["acme/*"]\n signatures = ["gpg"]\n}\n')
    copy = compare_copy(OWN, context=context)
    assert (copy.awaited, copy.can_be_approved) == (frozenset(), False)


def test_copy_with_a_locked_checksum_does_not_wait() -> None:
    assert compare_copy(OWN, WIDGET.zh(MAC)).status is MirrorStatus.IDENTICAL


def test_gate_judges_the_copies_of_an_upgrade() -> None:
    assert compare_copy(OWN, is_gated=True).status is MirrorStatus.IDENTICAL


def test_copy_waits_only_for_the_build_that_has_no_approval_yet() -> None:
    extra = "linux_riscv64"
    results = (REBUILT, mirror(WIDGET, MAC), mirror(WIDGET, extra, build="own"))
    on_mirror = replace(
        REBUILT,
        packages=tuple(package for result in results for package in result.packages),
        observations=tuple(observation for result in results for observation in result.observations),
    )
    at_origin = origin(WIDGET, downloaded=[LINUX])
    unpublished = PackageFacts(platform=Platform.parse(extra), outcome=Outcome.NOT_THERE)
    at_origin = replace(at_origin, packages=(*at_origin.packages, unpublished))
    context = build_context(approvals=read_approvals(record_rebuilt_package(), path="approvals"), today=NOW.date())
    unapproved = WIDGET.h1(extra, build="own")

    packages = compare_mirror(build_review(at_origin, on_mirror, hashes=(OWN, unapproved), context=context))
    assert [package.awaited for package in packages if package.status is MirrorStatus.WAITING] == [{unapproved}]


def test_release_without_an_audit_has_no_packages() -> None:
    review = build_review(origin(WIDGET), REBUILT)
    assert compare_mirror(replace(review, providers=(replace(review.providers[0], audit=None),))) == ()
