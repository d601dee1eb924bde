"""TUI state transitions with multiple lock files."""

from __future__ import annotations

from datetime import date
from pathlib import Path

from builders.reading import SECOND_READER, parse
from fakes.lock_files import EDGE, MADE_UP, NULL, PLANTED, RELAY, TIME, block
from fakes.many_files import (
    AMD,
    AUDITS,
    BROKEN,
    EDGE_ENTRY,
    LONE,
    NULL_ENTRY,
    OLD,
    PROD,
    RELAY_ENTRY,
    STAGE,
    TEST,
    TIME_ENTRY,
    TIME_OLD,
    of,
    repository,
)
from fakes.pull_request import record
from fakes.releases import DIRECT
from fakes.running import AUTO, LINUX, SOURCES
from msgspec.structs import replace

from lockwarden.core.approvals.read import read_approvals
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.evidence.events import (
    AuditFinished,
    AuditPlanned,
    EarlierAudited,
    LookupStarted,
    ProviderAudited,
    RetryScheduled,
)
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.decisions import Decision, HashKey
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.errors import LockFileInvalidError, Stage, ToolError
from lockwarden.tui.state import files, placeholders
from lockwarden.tui.state.file_comparison import compare_files
from lockwarden.tui.state.files import Files, LoadedFile
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session

SETTINGS = ClientSettings()
OTHERS = ClientSettings(client=Client.TERRAFORM)
START = Session(sources=SOURCES, platforms=AUTO)
SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)
NEW = HashKey.from_hash(NULL.address, NULL.zh("linux_arm64"))


def found(
    data: bytes, path: Path, settings: ClientSettings = SETTINGS, standards: ReviewContext = EMPTY_CONTEXT
) -> LoadedFile:
    return parse(data, path=str(path)), settings, standards


def of_repository() -> Files:
    """Load all sample lock files, including the invalid one."""
    state = files.create_files(tuple(repository()), START)
    for path, data in repository().items():
        try:
            state = files.apply_loaded(state, {path: found(data, path)})
        except LockFileInvalidError as error:
            state = files.apply_loaded(state, {path: placeholders.build_error_placeholder(error)})
    return compare_files(state)


def audited(now: Files | None = None, settings: ClientSettings = SETTINGS) -> Files:
    """Return the state after all files have been audited."""
    events = [ProviderAudited(audit=audit) for audit in AUDITS]
    return files.end_audit(
        files.apply_events(files.restart_audit(now or of_repository()), settings, events), Phase.FINISHED
    )


def two(
    first: bytes, second: bytes, standards: ReviewContext = EMPTY_CONTEXT, other: ReviewContext = EMPTY_CONTEXT
) -> Files:
    state = files.create_files((PROD, STAGE), START)
    state = files.apply_loaded(
        state, {PROD: found(first, PROD, standards=standards), STAGE: found(second, STAGE, standards=other)}
    )
    return audited(state)


def review_of(now: Files, path: Path) -> Review:
    review = now.sessions[path].review
    assert review is not None
    return review


def decide(now: Files, path: Path, *choices: tuple[HashKey, Decision]) -> tuple[Files, int]:
    return files.apply_decisions(now, path, review_of(now, path).decisions.decide(choices))


def made(now: Files, path: Path) -> dict[HashKey, Decision]:
    return dict(review_of(now, path).decisions.current)


def only(now: Files, *paths: Path) -> Files:
    """Restrict the state to the given files."""
    return replace(now, sessions={path: now.sessions[path] for path in paths}, current=paths[0])


def test_no_file_was_read_at_first_and_the_first_one_is_selected() -> None:
    state = files.create_files((PROD, STAGE), START)

    assert state.has_multiple
    assert state.current == PROD
    assert state.session == START
    assert state.groups == ()
    assert not files.create_files((PROD,), START).has_multiple


def test_a_file_that_cannot_be_read_stops_no_other() -> None:
    state = of_repository()

    assert state.sessions[BROKEN].placeholder is not None
    assert state.sessions[BROKEN].review is None
    assert {str(entry.address) for entry in review_of(state, PROD).lock_file.providers} == {
        str(release.address) for release in (NULL, EDGE, TIME)
    }


def test_files_of_one_client_are_audited_together_and_empty_ones_not_at_all() -> None:
    state = files.create_files((PROD, STAGE, OLD, TEST), START)
    state = files.apply_loaded(
        state,
        {
            PROD: found(of(NULL_ENTRY), PROD),
            STAGE: found(of(EDGE_ENTRY), STAGE, OTHERS),
            OLD: found(of(TIME_ENTRY), OLD),
            TEST: found(of(), TEST),
        },
    )
    groups = {group.settings: [Path(lock_file.path) for lock_file, _ in group.files] for group in state.groups}

    assert groups == {SETTINGS: [PROD, OLD], OTHERS: [STAGE]}


def test_each_result_reaches_every_file_that_holds_its_release_and_no_other() -> None:
    state = audited()

    for path in (PROD, STAGE, TEST):
        assert review_of(state, path).get_provider(EDGE.address).counts[Verdict.DISOWNED] == 1
    assert review_of(state, OLD).get_provider(TIME.address).audit == AUDITS[3]
    assert review_of(state, PROD).get_provider(TIME.address).audit == AUDITS[2]
    assert not any(
        provider.is_pending for path in (PROD, STAGE, TEST, OLD, LONE) for provider in review_of(state, path).providers
    )


def test_entries_that_lock_the_same_have_one_judgement_and_their_own_lines() -> None:
    state = two(of(EDGE_ENTRY), of(NULL_ENTRY, EDGE_ENTRY))
    provider, other = (review_of(state, path).get_provider(EDGE.address) for path in (PROD, STAGE))

    assert provider.counts == other.counts
    assert [row.verdict for row in provider.rows] == [row.verdict for row in other.rows]
    assert [row.line for row in provider.rows] != [row.line for row in other.rows]
    assert other.entry == review_of(state, STAGE).lock_file.provider(EDGE.address)


def test_with_every_platform_what_was_looked_at_is_wanted() -> None:
    start = replace(START, platforms=PlatformChoice(requested=frozenset({LINUX}), all_platforms=True))
    wide = audited(files.apply_loaded(files.create_files((PROD,), start), {PROD: found(of(EDGE_ENTRY), PROD)}))
    narrow = audited(files.apply_loaded(files.create_files((PROD,), START), {PROD: found(of(EDGE_ENTRY), PROD)}))

    assert review_of(wide, PROD).platforms == {LINUX}
    assert review_of(wide, PROD).counts[Verdict.NEW] >= review_of(narrow, PROD).counts[Verdict.NEW]


def test_the_results_of_one_client_do_not_count_for_the_files_of_another() -> None:
    state = files.create_files((PROD, STAGE), START)
    state = files.apply_loaded(state, {PROD: found(of(EDGE_ENTRY), PROD), STAGE: found(of(EDGE_ENTRY), STAGE, OTHERS)})
    state = files.apply_events(files.restart_audit(state), OTHERS, [ProviderAudited(audit=AUDITS[1])])

    assert review_of(state, PROD).get_provider(EDGE.address).is_pending
    assert not review_of(state, STAGE).get_provider(EDGE.address).is_pending
    assert (state.progress.done, state.progress.total) == (1, 2)


def test_progress_is_counted_once_for_each_release_and_told_for_each_file() -> None:
    state = files.restart_audit(of_repository())
    lookup = LookupStarted(address=TIME.address, version=TIME.version, source=DIRECT.id)
    retry = RetryScheduled(url="https://x.test/", stage=Stage.DISCOVERY, attempt=1, delay=1.0, reason="busy")
    planned = AuditPlanned(releases=())
    state = files.apply_events(
        state, SETTINGS, [planned, lookup, retry, ProviderAudited(audit=AUDITS[0]), AuditFinished()]
    )

    assert state.progress.phase is Phase.RUNNING
    assert (state.progress.done, state.progress.total, state.progress.retries) == (1, 4, 1)
    own = state.session.progress
    assert (own.done, own.total) == (1, 3)
    assert own.get_provider(TIME.address).summary == "querying registry.opentofu.org"
    old = files.select_file(state, OLD).session.progress
    assert old.get_provider(TIME_OLD.address).summary == "waiting"
    assert files.select_file(state, BROKEN).session.progress.total == 0


def test_an_audit_that_failed_says_why_in_every_file_until_the_next_one() -> None:
    failure = ToolError("gpg is missing", hint="install it")
    state = files.end_audit(files.restart_audit(of_repository()), Phase.FAILED, failure)

    assert state.progress.phase is Phase.FAILED
    assert all(session.failure is failure for session in state.sessions.values())
    assert files.restart_audit(state).session.failure is None


def test_other_sources_hold_for_all_files() -> None:
    state = files.restart_audit(of_repository(), SOURCES[:1], PlatformChoice(requested=frozenset({LINUX})))

    assert {session.sources for session in state.sessions.values()} == {SOURCES[:1]}
    assert not any(session.platforms.explain for session in state.sessions.values())


def test_audits_of_earlier_versions_reach_the_files_that_have_a_base() -> None:
    base = parse(of(EDGE_ENTRY.replace("2.0.0", "1.0.0")), path="base")
    context = ReviewContext(sides=(BaseSide(name="main", commit="0" * 40, lock_file=base),))
    state = files.create_files((PROD,), START)
    state = files.apply_loaded(state, {PROD: found(of(EDGE_ENTRY), PROD, standards=context)})
    earlier = replace(AUDITS[1], version=base.providers[0].version)
    state = files.apply_events(state, SETTINGS, [EarlierAudited(audits=(earlier,))])

    assert review_of(state, PROD).context.sides[0].audits == (earlier,)


def test_drift_is_known_by_file_and_gone_where_nothing_differs() -> None:
    state = of_repository()

    assert [drift.address for drift in state.get_drifts(state.sessions[PROD])] == [TIME.address]
    assert {str(variant.version) for variant in state.get_drifts(state.sessions[OLD])[0].variants} == {
        "0.12.1",
        "0.11.0",
    }
    assert state.get_drifts(state.sessions[TEST]) == ()
    assert state.get_drifts(state.sessions[BROKEN]) == ()


def test_a_decision_is_made_in_all_files_that_hold_the_same_entry() -> None:
    state, others = decide(audited(), PROD, (SUSPECT, Decision.DROP))

    assert others == 2
    assert made(state, PROD) == made(state, STAGE) == made(state, TEST) == {SUSPECT: Decision.DROP}
    assert made(state, OLD) == made(state, LONE) == {}
    assert state.unwritten == (PROD, STAGE, TEST)


def test_a_decision_does_not_follow_where_the_entry_has_other_hashes_or_another_version() -> None:
    other_hashes = of(EDGE_ENTRY.replace(f'    "{EDGE.h1("linux_amd64").text}",\n', ""))
    state, others = decide(two(of(EDGE_ENTRY), other_hashes), PROD, (SUSPECT, Decision.DROP))
    assert others == 0
    assert made(state, STAGE) == {}

    other_version = of(EDGE_ENTRY.replace('"2.0.0"', '"2.0.1"'))
    _, others = decide(two(of(EDGE_ENTRY), other_version), PROD, (SUSPECT, Decision.DROP))
    assert others == 0


def test_a_decision_does_not_follow_where_the_hash_has_another_verdict() -> None:
    accepting = ReviewContext(
        approvals=read_approvals(record(RELAY, MADE_UP), path="approvals"), today=date(2026, 6, 1)
    )
    state = two(of(RELAY_ENTRY), of(RELAY_ENTRY), other=accepting)
    prod_row, stage_row = (
        next(row for row in review_of(state, path).get_provider(RELAY.address).rows if row.hash == MADE_UP)
        for path in (PROD, STAGE)
    )
    assert prod_row.is_blocking
    assert not stage_row.is_blocking

    _, others = decide(state, PROD, (HashKey.from_hash(RELAY.address, MADE_UP), Decision.KEEP))
    assert others == 0


def test_a_decision_does_not_follow_into_a_file_that_is_not_audited_yet() -> None:
    state = files.create_files((PROD, STAGE), START)
    state = files.apply_loaded(state, {PROD: found(of(EDGE_ENTRY), PROD), STAGE: found(of(EDGE_ENTRY), STAGE, OTHERS)})
    state = files.apply_events(files.restart_audit(state), SETTINGS, [ProviderAudited(audit=AUDITS[1])])

    _, others = decide(state, PROD, (SUSPECT, Decision.DROP))
    assert others == 0


def test_undo_and_redo_follow_everywhere() -> None:
    state, _ = decide(audited(), PROD, (SUSPECT, Decision.DROP))
    state, others = files.apply_decisions(state, STAGE, review_of(state, STAGE).decisions.undo())
    assert others == 2
    assert state.unwritten == ()
    assert not review_of(state, TEST).decisions.past

    state, others = files.apply_decisions(state, TEST, review_of(state, TEST).decisions.redo())
    assert others == 2
    assert made(state, PROD) == {SUSPECT: Decision.DROP}
    assert not review_of(state, PROD).decisions.future


def test_undo_of_a_step_takes_nothing_else_back_in_files_that_went_on() -> None:
    state, _ = decide(audited(), PROD, (SUSPECT, Decision.DROP))
    state, others = decide(state, LONE, (NEW, Decision.ADD))
    assert others == 2
    state, _ = files.apply_decisions(state, TEST, review_of(state, TEST).decisions.undo())

    assert made(state, TEST) == {}
    assert made(state, PROD) == made(state, STAGE) == {NEW: Decision.ADD}
    state, _ = files.apply_decisions(state, PROD, review_of(state, PROD).decisions.undo())
    assert made(state, PROD) == made(state, STAGE) == {SUSPECT: Decision.DROP, NEW: Decision.ADD}


def test_a_step_over_several_providers_follows_as_far_as_each_file_holds_them() -> None:
    state, others = decide(audited(), PROD, (SUSPECT, Decision.DROP), (NEW, Decision.ADD))

    assert others == 3
    assert made(state, STAGE) == {SUSPECT: Decision.DROP, NEW: Decision.ADD}
    assert made(state, TEST) == {SUSPECT: Decision.DROP}
    assert made(state, LONE) == {NEW: Decision.ADD}


def test_deciding_what_is_decided_there_already_changes_no_other_file() -> None:
    state, _ = decide(audited(), PROD, (SUSPECT, Decision.DROP))
    again, others = decide(state, STAGE, (SUSPECT, Decision.DROP))

    assert others == 0
    assert review_of(again, PROD).decisions == review_of(state, PROD).decisions
    assert files.apply_decisions(state, BROKEN, review_of(state, PROD).decisions) == (state, 0)


def test_after_writing_one_file_the_others_keep_their_decisions() -> None:
    state, _ = decide(audited(), PROD, (SUSPECT, Decision.DROP))
    after = files.apply_write(state, TEST, found(review_of(state, TEST).render_lock_file(SECOND_READER), TEST))

    assert after.unwritten == (PROD, STAGE)
    assert not review_of(after, TEST).get_provider(EDGE.address).is_pending
    drifting = compare_files(after)
    assert EDGE.address in {drift.address for drift in drifting.get_drifts(drifting.sessions[TEST])}


def test_a_file_that_cannot_be_read_after_writing_has_a_face() -> None:
    state = files.apply_write(audited(), PROD, placeholders.build_error_placeholder(ToolError("it is gone")))

    assert state.sessions[PROD].placeholder is not None


def test_the_exit_code_is_that_of_the_worst_file() -> None:
    def code(*paths: Path) -> ExitCode:
        return only(audited(), *paths).exit_code

    assert code(*repository()) is ExitCode.UNUSABLE_INPUT
    assert code(PROD, OLD, LONE) is ExitCode.FINDINGS
    assert code(OLD, LONE) is ExitCode.OK
    assert only(of_repository(), OLD).exit_code is ExitCode.INCOMPLETE


def test_other_standards_hold_for_one_file() -> None:
    later = ReviewContext(today=date(2030, 1, 1))
    state = files.apply_context(audited(), PROD, later)

    assert review_of(state, PROD).context == later.with_run(state.in_run)
    assert review_of(state, STAGE).context == EMPTY_CONTEXT.with_run(state.in_run)


def swapped(version: bytes, other: bytes) -> Files:
    """Load three files, one of which has its version changed but not its hashes."""
    data = repository()[PROD]
    wrong = data.replace(version, other)
    assert wrong != data
    state = files.create_files((PROD, STAGE, TEST), START)
    return files.apply_loaded(state, {PROD: found(data, PROD), STAGE: found(data, STAGE), TEST: found(wrong, TEST)})


def alarmed(now: Files) -> set[Path]:
    code = "hashes-of-another-version"
    return {
        path
        for path, session in now.sessions.items()
        if session.review is not None
        if any(problem.code == code for provider in session.review.providers for problem in provider.problems)
    }


def test_hashes_of_the_version_that_other_files_lock_are_told_with_any_base_and_until_they_are_written() -> None:
    version = f'"{EDGE.version}"'.encode()
    state = swapped(version, b'"9.9.9"')
    assert alarmed(state) == set()
    state = compare_files(state)
    assert alarmed(state) == {TEST}
    assert alarmed(files.restart_audit(state)) == {TEST}
    rebased = files.apply_context(state, TEST, ReviewContext(today=date(2030, 1, 1)))
    assert alarmed(rebased) == {TEST}
    fixed = files.apply_write(rebased, TEST, found(repository()[PROD], TEST))
    assert (alarmed(fixed), fixed.in_run) == (set(), {})


def test_hashes_of_another_files_provider_are_told_once_all_is_audited_and_by_whatever_policy() -> None:
    state = two(of(block(str(EDGE.address), "2.0.0", [TIME.zh(AMD)])), of(TIME_ENTRY))
    owner = f"this hash belongs to {TIME.address} 0.12.1, according to that provider's registry or mirror"

    def reasons(state: Files) -> list[str]:
        provider = review_of(state, PROD).get_provider(EDGE.address)
        return [row.reasons[0].text for row in provider.rows if row.hash == TIME.zh(AMD)]

    assert reasons(state) == [owner]
    again = files.apply_context(state, PROD, ReviewContext(today=date(2026, 6, 1)))
    assert reasons(again) == [owner]
    lock_file, settings, context = found(review_of(state, PROD).lock_file.data, PROD)
    assert reasons(files.apply_write(state, PROD, (lock_file, settings, context))) == [owner]
