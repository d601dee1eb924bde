"""Provider list summaries when the lock file is compared with a base."""

from __future__ import annotations

import pytest
from fakes.lock_files import MADE_UP
from fakes.pull_request import ANVIL, GAUGE, KILN, LENS, NULL, SIGNAL, build_change_review, build_change_store, record

from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.tui.render.provider_lines import describe_findings, get_provider_indicator
from lockwarden.tui.state.review_state import ReviewState, sort_providers

REVIEW = build_change_review()


def provider(address: ProviderAddress, review: Review = REVIEW) -> ProviderReview:
    return review.get_provider(address)


@pytest.mark.parametrize(
    ("address", "glyph", "expected"),
    [
        (KILN.address, "✗", "signing key changed, was 2.2.0, new signer"),
        (GAUGE.address, "✗", "hashes swapped, 1 unexplained, protection removed, 1 new"),
        (ANVIL.address, "✗", "1 unexplained"),
        (SIGNAL.address, "▲", "was 1.3.2, new signer, 7 confirmed"),
        (LENS.address, "▲", "look-alike name, new provider, 7 confirmed"),
        (NULL.address, "✓", "7 confirmed"),
    ],
)
def test_most_severe_finding_comes_first(address: ProviderAddress, glyph: str, expected: str) -> None:
    assert get_provider_indicator(provider(address)).glyph == glyph
    assert describe_findings(provider(address), REVIEW.context.sides) == expected


def test_providers_sort_by_severity() -> None:
    order = sort_providers(ReviewState(), REVIEW).order

    assert order[:3] == (KILN.address, GAUGE.address, ANVIL.address)
    assert set(order[3:5]) == {SIGNAL.address, LENS.address}
    assert order[5] == NULL.address


@pytest.mark.parametrize(
    ("width", "expected"),
    [
        (60, "signing key changed, was 2.2.0, new signer"),
        (40, "signing key changed, was 2.2.0, …"),
        (30, "signing key changed, …"),
        (20, "signing key changed"),
    ],
)
def test_truncation_drops_whole_items(width: int, expected: str) -> None:
    assert describe_findings(provider(KILN.address), REVIEW.context.sides, width=width) == expected


def test_approved_finding_is_shown_as_approved() -> None:
    accepted = build_change_review(build_change_store(approvals=record(ANVIL, MADE_UP)), against="")

    assert describe_findings(accepted.get_provider(ANVIL.address)) == "1 approved"
    assert get_provider_indicator(accepted.get_provider(ANVIL.address)).glyph == "✓"


def test_expired_approval_is_ignored() -> None:
    expired = build_change_review(build_change_store(approvals=record(ANVIL, MADE_UP, until="2026-05-31")))

    assert describe_findings(expired.get_provider(ANVIL.address)) == "1 unexplained"
    assert get_provider_indicator(expired.get_provider(ANVIL.address)).glyph == "✗"


def test_no_changes_are_shown_without_base() -> None:
    review = build_change_review(against="")

    assert describe_findings(review.get_provider(SIGNAL.address)) == "7 confirmed"
    assert describe_findings(review.get_provider(KILN.address)) == "signing key changed"
