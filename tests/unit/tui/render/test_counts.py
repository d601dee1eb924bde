"""Status bar counts and their shorter variants."""

from __future__ import annotations

from fakes.lock_files import MADE_UP
from fakes.pull_request import (
    ANVIL,
    BASE,
    GAUGE,
    KILN,
    LENS,
    SIGNAL,
    base,
    build_change_review,
    build_change_store,
    record,
)
from fakes.sessions import audited, require_review, unaudited_session
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.review.review import Review
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.tui.render.counts import Counts, build_count_variants, build_counts
from lockwarden.tui.state.filters import matches_provider, parse_filter

POLICY_CHANGED = Problem(
    code=ProblemCode.APPROVALS_CHANGED, severity=Severity.ERROR, message="the policy changes with it"
)


def texts(counts: Counts) -> list[str]:
    return [count.text for count in counts]


def test_blocking_changes_precede_verdict_counts() -> None:
    assert texts(build_counts(build_change_review())) == [
        "✗ signing key changed",
        "✗ hashes swapped",
        "✗ 9 unexplained",
        "▲ protection removed",
        "▲ new signer",
        "▲ look-alike name",
        "+ 1 new",
        "− 1 provider removed",
        "✓ 31 confirmed",
        "· 5 offered",
    ]


def test_counts_without_base() -> None:
    assert texts(build_counts(require_review(audited()))) == [
        "✗ 1 disowned",
        "✗ 1 unexplained",
        "✗ package mismatch",
        "? 1 unchecked",
        "+ 7 new",
        "✓ 33 confirmed",
        "· 3 offered",
    ]


def test_pending_providers_count_as_waiting() -> None:
    assert texts(build_counts(require_review(unaudited_session()))) == ["… 6 waiting"]


def test_approved_hashes_are_counted_separately() -> None:
    labels = texts(build_counts(build_change_review(build_change_store(approvals=record(ANVIL, MADE_UP)))))

    assert "✗ 8 unexplained" in labels
    assert "✓ 1 approved" in labels


def test_file_level_problems_are_counted() -> None:
    labels = texts(build_counts(build_change_review(build_change_store(problems=(POLICY_CHANGED,)))))
    warned = texts(
        build_counts(
            build_change_review(build_change_store(problems=(replace(POLICY_CHANGED, severity=Severity.WARNING),)))
        )
    )

    assert "✗ approvals changed" in labels
    assert "▲ approvals changed" in warned


def test_problem_count_filter_matches_its_providers() -> None:
    review = build_change_review()
    shown = {
        count.label: {p.address for p in review.providers if matches_provider(parse_filter(count.filter), p)}
        for count in build_counts(review)
        if count.filter.startswith("problem:")
    }

    assert shown == {
        "signing key changed": {KILN.address},
        "hashes swapped": {GAUGE.address},
        "new signer": {SIGNAL.address},
        "protection removed": {GAUGE.address},
        "look-alike name": {LENS.address},
    }


def variants(review: Review) -> tuple[Counts, ...]:
    return build_count_variants(build_counts(review))


def test_variants_shrink_but_keep_most_severe_count() -> None:
    lengths = [sum(len(text) + 2 for text in texts(variant)) for variant in variants(build_change_review())]
    assert lengths == sorted(lengths, reverse=True)
    assert {texts(variant)[0] for variant in variants(build_change_review())} == {"✗ signing key changed"}


def test_compact_variant_merges_findings() -> None:
    merged = variants(require_review(audited()))[2]

    assert texts(merged)[0] == "✗ 2 findings"
    assert merged[0].filter == "verdict:finding"


def test_removed_providers_are_pluralized() -> None:
    lock_file = base()
    two = replace(lock_file, providers=(*lock_file.providers, replace(lock_file.providers[0], address=LENS.address)))
    gone = replace(build_change_review().lock_file, providers=build_change_review().lock_file.providers[1:])
    review = Review.start(
        gone,
        settings=build_change_review().settings,
        platforms=(),
        context=build_change_store(bases={BASE: two}).load_context(gone, base=BASE),
    )

    assert "− 2 providers removed" in texts(build_counts(review))


def test_repeated_problem_shows_its_count_after_the_title() -> None:
    count = replace(build_counts(build_change_review())[0], number=2)
    assert count.text == f"✗ {count.label} (2)"
