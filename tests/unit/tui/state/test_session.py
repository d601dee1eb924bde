"""State transitions of a TUI session."""

from __future__ import annotations

from builders.reading import SECOND_READER, parse
from fakes.lock_files import EDGE, HEADER, NULL, PLANTED, RELAY, every_verdict
from fakes.running import AUTO, LINUX, SOURCES
from fakes.sessions import EVENTS, SETTINGS, audited, begun, decided, heard, review_of
from msgspec.structs import replace

from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.review.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.errors import ToolError
from lockwarden.tui.state import session
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session

WORLD = every_verdict()
SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)


def test_a_lock_file_without_providers_shows_a_placeholder_with_a_hint() -> None:
    current = session.start_review(
        Session(sources=SOURCES, platforms=AUTO), parse(HEADER.encode(), path="x.hcl"), SETTINGS
    )

    assert current.placeholder is not None
    assert "has no providers" in current.placeholder.title
    assert "tofu providers lock" in current.placeholder.rows[0][1]


def test_events_fill_the_review_and_the_progress() -> None:
    current = audited()

    assert current.progress.phase is Phase.FINISHED
    assert review_of(current).counts[Verdict.DISOWNED] == 1
    assert not any(provider.is_pending for provider in review_of(current).providers)


def test_starting_anew_forgets_what_was_found_and_keeps_what_was_decided() -> None:
    current = session.restart_audit(decided(audited(), (SUSPECT, Decision.DROP)))

    assert all(provider.is_pending for provider in review_of(current).providers)
    assert review_of(current).decisions.get(SUSPECT) is Decision.DROP
    assert current.progress.running
    assert session.restart_audit(Session(sources=SOURCES, platforms=AUTO)).review is None


def test_an_audit_that_failed_says_why_until_the_next_one() -> None:
    failure = ToolError("gpg is missing", hint="install it")
    current = session.end_audit(audited(), Phase.FAILED, failure)

    assert current.failure is failure
    assert current.progress.phase is Phase.FAILED
    assert session.restart_audit(current).failure is None


def test_only_decisions_that_change_the_file_would_be_lost() -> None:
    current = audited()

    assert not current.unwritten
    assert not Session(sources=SOURCES, platforms=AUTO).unwritten
    assert not decided(current, (SUSPECT, Decision.KEEP)).unwritten
    assert decided(current, (SUSPECT, Decision.DROP)).unwritten
    assert not decided(current, (HashKey("nobody/a/b", "zh:x"), Decision.DROP)).unwritten


def test_deciding_without_a_review_changes_nothing() -> None:
    empty = Session(sources=SOURCES, platforms=AUTO)

    assert session.apply_decisions(empty, Decisions()) is empty


def test_after_writing_the_audits_stay_and_what_was_written_is_done_with() -> None:
    new = HashKey.from_hash(NULL.address, NULL.zh("linux_arm64"))
    stays = HashKey.from_hash(
        RELAY.address, next(r.hash for r in review_of(audited()).get_provider(RELAY.address).rows)
    )
    before = decided(audited(), (SUSPECT, Decision.DROP), (new, Decision.ADD), (stays, Decision.KEEP))
    lock_file = parse(review_of(before).render_lock_file(SECOND_READER), path="x.hcl")
    after = review_of(session.apply_write(before, lock_file, SETTINGS))

    verdicts = {row.hash.text: row.verdict for row in after.get_provider(NULL.address).rows}
    assert verdicts[new.hash] is Verdict.CONFIRMED
    assert PLANTED not in {row.hash for row in after.get_provider(EDGE.address).rows}
    assert dict(after.decisions.current) == {stays: Decision.KEEP}
    assert not after.decisions.past
    assert not after.changes


def test_after_writing_an_audit_of_another_version_does_not_count() -> None:
    before = audited()
    text = WORLD.data.replace(b'version     = "0.9.1"', b'version     = "0.9.2"')
    after = review_of(session.apply_write(before, parse(text, path="x.hcl"), SETTINGS))

    assert after.get_provider(RELAY.address).is_pending
    assert not after.get_provider(EDGE.address).is_pending


def test_with_every_platform_the_packages_of_all_of_them_are_wanted() -> None:
    all_platforms = replace(begun(), platforms=PlatformChoice(requested=frozenset({LINUX}), all_platforms=True))
    wide = review_of(heard(all_platforms, *EVENTS)).get_provider(EDGE.address)
    narrow = review_of(audited()).get_provider(EDGE.address)

    assert wide.counts[Verdict.NEW] >= narrow.counts[Verdict.NEW]
    assert review_of(heard(all_platforms, *EVENTS)).platforms == {LINUX}


def test_another_choice_replaces_only_what_is_given() -> None:
    current = begun()

    assert session.with_choice(current, None, None) == current
    assert session.with_choice(current, SOURCES[:1], None).sources == SOURCES[:1]
    assert session.with_choice(current, None, PlatformChoice(requested=frozenset())).platforms.requested == frozenset()
