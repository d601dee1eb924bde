"""Rendering of file-level notes, key trust and hash changes."""

from datetime import date

from fakes.audit_runner import AUTO, SOURCES
from fakes.lock_files import MADE_UP
from fakes.pull_request import ANVIL, GAUGE, KILN, LENS, UNPUBLISHED_H1, build_change_review, build_change_store, record
from fakes.sessions import load_session
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.review.model.decisions import Decision
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.tui.render import styles
from lockwarden.tui.render.reasons import collect_file_notes, describe_hash_location
from lockwarden.tui.review.detail_render import render_hash_detail, render_provider_detail
from lockwarden.tui.state.progress import ProviderProgress
from lockwarden.tui.state.session import Session

REVIEW = build_change_review()
CONTEXT = REVIEW.context
RENAMED = Problem(code=ProblemCode.LOCK_FILE_RENAMED, severity=Severity.NOTE, message="it was old")
CHANGED = Problem(
    code=ProblemCode.APPROVALS_CHANGED, severity=Severity.ERROR, message="the policy changes", hint="review it first"
)
WARNING = Diagnostic(severity=Severity.WARNING, summary="odd", message="something is odd", line=3, hint="")


def row(provider: ProviderReview, hash_: Hash) -> HashRow:
    return next(hash_row for hash_row in provider.rows if hash_row.hash == hash_)


def test_file_notes_are_sorted_by_severity_with_removals_last() -> None:
    review = build_change_review(build_change_store(problems=(RENAMED, CHANGED)))
    with_warnings = replace(
        review, lock_file=replace(review.lock_file, warnings=(replace(WARNING, severity=Severity.NOTE), WARNING))
    )

    assert [note.text for note in collect_file_notes(with_warnings)] == [
        "the policy changes",
        "line 3: something is odd",
        "it was old",
        "line 3: something is odd",
        "acme/lantern 5.1.0 was removed from the lock file",
        "checked against: no policy; no approvals",
    ]
    assert collect_file_notes(with_warnings)[0].hint == "review it first"


def test_hash_location_includes_change() -> None:
    gauge = REVIEW.get_provider(GAUGE.address)

    assert describe_hash_location(row(gauge, UNPUBLISHED_H1)).endswith(", added in this change")
    assert describe_hash_location(row(gauge, GAUGE.h1("linux_amd64"))) == "not in the lock file, removed in this change"
    assert describe_hash_location(row(gauge, GAUGE.manifest)).startswith("line ")
    assert "change" not in describe_hash_location(row(gauge, GAUGE.manifest))


def test_provider_views_show_key_trust() -> None:
    progress = ProviderProgress()
    for address, expected in (
        (GAUGE.address, "pinned by .lockwarden.hcl line 2"),
        (KILN.address, "not the key that the policy pins for this provider"),
    ):
        provider = REVIEW.get_provider(address)
        assert expected in render_provider_detail(provider, progress, (), 200, review_context=CONTEXT).plain
    lens = render_provider_detail(REVIEW.get_provider(LENS.address), progress, (), 200, review_context=CONTEXT).plain
    assert "trust               only served by the registry" in lens
    assert "before this change  not locked at origin/main" in lens
    kiln = render_provider_detail(REVIEW.get_provider(KILN.address), progress, (), 200, review_context=CONTEXT).plain
    assert "before this change  2.2.0, 7 hashes at origin/main" in kiln


def test_approved_hash_needs_no_decision() -> None:
    review = build_change_review(build_change_store(approvals=record(ANVIL, MADE_UP)))
    anvil = review.get_provider(ANVIL.address)
    approved = row(anvil, MADE_UP)

    assert styles.describe_row_verdict(approved) == (styles.APPROVED, "approved")
    assert styles.describe_row_verdict(approved, waiting=True)[1] == "waiting"
    text = render_hash_detail(anvil, approved, Decision.UNDECIDED, 200, review_context=review.context).plain
    assert "verdict             ✓ approved by Ada" in text
    assert "approved by Ada Example <ada@example.test> on 2026-05-20, valid until 2026-12-31: built by us" in text


def test_reload_preserves_all_platforms() -> None:
    all_platforms = PlatformChoice(requested=frozenset(), all_platforms=True)
    for platforms in (all_platforms, AUTO):
        before = Session(sources=SOURCES, platforms=platforms, review=REVIEW)
        after = load_session(before, REVIEW.lock_file, replace(REVIEW.context, today=date(2026, 6, 2)))
        assert after.review is not None
        gauge = after.review.get_provider(GAUGE.address)
        new = {hash_row.hash for hash_row in gauge.rows if hash_row.verdict == "new"}
        assert (GAUGE.h1("darwin_arm64") in new) is platforms.all_platforms
