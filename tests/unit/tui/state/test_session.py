"""State transitions of a TUI session."""

from builders.reading import SECOND_READER, parse
from fakes.audit_runner import AUTO, LINUX, SOURCES
from fakes.lock_files import EDGE, HEADER, NULL, PLANTED, RELAY, every_verdict
from fakes.sessions import (
    EVENTS,
    PATH,
    audited,
    create_files,
    decide_in_session,
    load_session,
    replay_audit,
    require_review,
    unaudited_session,
    write_session,
)
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.errors import ToolError
from lockwarden.tui.state import files, session
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session

WORLD = every_verdict()
SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)


def test_empty_lock_file_shows_placeholder_with_hint() -> None:
    current = load_session(Session(sources=SOURCES, platforms=AUTO), parse(HEADER.encode(), path="x.hcl"))

    assert current.placeholder is not None
    assert "has no providers" in current.placeholder.title
    assert "tofu providers lock" in current.placeholder.rows[0][1]


def test_events_update_review_and_progress() -> None:
    current = audited()

    assert current.progress.phase is Phase.FINISHED
    assert require_review(current).counts[Verdict.DISOWNED] == 1
    assert not any(provider.is_pending for provider in require_review(current).providers)


def test_restart_clears_results_and_keeps_decisions() -> None:
    current = session.restart_audit(decide_in_session(audited(), (SUSPECT, Decision.DROP)))

    assert all(provider.is_pending for provider in require_review(current).providers)
    assert require_review(current).decisions.get(SUSPECT) is Decision.DROP
    assert files.restart_audit(create_files([PATH], audited())).session.progress.running
    assert session.restart_audit(Session(sources=SOURCES, platforms=AUTO)).review is None


def test_failure_persists_until_restart() -> None:
    failure = ToolError("gpg is missing", hint="install it")
    current = files.end_audit(create_files([PATH], audited()), Phase.FAILED, failure).session

    assert current.failure is failure
    assert current.progress.phase is Phase.FAILED
    assert session.restart_audit(current).failure is None


def test_only_file_changing_decisions_are_unsaved() -> None:
    current = audited()

    assert not current.unwritten
    assert not Session(sources=SOURCES, platforms=AUTO).unwritten
    assert not decide_in_session(current, (SUSPECT, Decision.KEEP)).unwritten
    assert decide_in_session(current, (SUSPECT, Decision.DROP)).unwritten
    assert not decide_in_session(current, (HashKey("nobody/a/b", "zh:x"), Decision.DROP)).unwritten


def test_deciding_without_a_review_changes_nothing() -> None:
    empty = Session(sources=SOURCES, platforms=AUTO)

    assert session.apply_decisions(empty, Decisions()) is empty


def test_write_keeps_audits_and_clears_applied_decisions() -> None:
    new = HashKey.from_hash(NULL.address, NULL.zh("linux_arm64"))
    stays = HashKey.from_hash(
        RELAY.address, next(r.hash for r in require_review(audited()).get_provider(RELAY.address).rows)
    )
    before = decide_in_session(audited(), (SUSPECT, Decision.DROP), (new, Decision.ADD), (stays, Decision.KEEP))
    lock_file = parse(require_review(before).render_lock_file(SECOND_READER), path="x.hcl")
    after = require_review(write_session(before, lock_file))

    verdicts = {row.hash.text: row.verdict for row in after.get_provider(NULL.address).rows}
    assert verdicts[new.hash] is Verdict.CONFIRMED
    assert PLANTED not in {row.hash for row in after.get_provider(EDGE.address).rows}
    assert dict(after.decisions.current) == {stays: Decision.KEEP}
    assert not after.decisions.past
    assert not after.changes


def test_write_discards_audit_of_other_version() -> None:
    before = audited()
    text = WORLD.data.replace(b'version     = "0.9.1"', b'version     = "0.9.2"')
    after = require_review(write_session(before, parse(text, path="x.hcl")))

    assert after.get_provider(RELAY.address).is_pending
    assert not after.get_provider(EDGE.address).is_pending


def test_all_platforms_offers_at_least_as_many_hashes() -> None:
    all_platforms = replace(
        unaudited_session(), platforms=PlatformChoice(requested=frozenset({LINUX}), all_platforms=True)
    )
    wide = require_review(replay_audit(all_platforms, *EVENTS)).get_provider(EDGE.address)
    narrow = require_review(audited()).get_provider(EDGE.address)

    assert wide.counts[Verdict.NEW] >= narrow.counts[Verdict.NEW]
    assert require_review(replay_audit(all_platforms, *EVENTS)).platforms == {LINUX}


def test_with_choice_keeps_omitted_values() -> None:
    current = unaudited_session()

    assert session.with_choice(current, None, None) == current
    assert session.with_choice(current, SOURCES[:1], None).sources == SOURCES[:1]
    assert session.with_choice(current, None, PlatformChoice(requested=frozenset())).platforms.requested == frozenset()
