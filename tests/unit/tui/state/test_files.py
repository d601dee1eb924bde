"""TUI state transitions with multiple lock files."""

from datetime import date
from pathlib import Path

from builders.audits import audit as make_audit
from builders.audits import h1, origin_with, zh
from builders.reading import SECOND_READER, parse
from builders.review_contexts import build_context
from builders.reviews import entry_text, lock_file
from fakes.audit_runner import AUTO, LINUX, SOURCES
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
    join_entries,
    repository,
)
from fakes.pull_request import record
from fakes.releases import DIRECT
from fakes.sessions import Loaded, create_files, load_files
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.authentication.evidence.events import (
    AuditFinished,
    AuditPlanned,
    EarlierAudited,
    LookupStarted,
    ProviderAudited,
    ProviderPartlyAudited,
    RetryScheduled,
)
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.hash_results import HashResult, get_hash_result
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.errors import LockFileError, LockFileInvalidError, Stage, ToolError
from lockwarden.tui.state import files
from lockwarden.tui.state.file_comparison import compare_files
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.history import Write
from lockwarden.tui.state.overview import OverviewBuilder
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session

SETTINGS = ClientSettings()
TERRAFORM = ClientSettings(client=Client.TERRAFORM)
START = Session(sources=SOURCES, platforms=AUTO)
SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)
NEW = HashKey.from_hash(NULL.address, NULL.zh("linux_arm64"))


def load(
    data: bytes, path: Path, settings: ClientSettings = SETTINGS, context: ReviewContext = EMPTY_CONTEXT
) -> Loaded:
    return parse(data, path=str(path)), settings, context


def load_repository() -> Files:
    """Load all sample lock files, including the invalid one."""
    state = create_files(tuple(repository()), START)
    for path, data in repository().items():
        try:
            state = load_files(state, {path: load(data, path)})
        except LockFileInvalidError as error:
            state = load_files(state, {path: error})
    return compare_files(state)


def audited(state: Files | None = None, settings: ClientSettings = SETTINGS) -> Files:
    """Return the state after all files have been audited."""
    events = [ProviderAudited(audit=audit) for audit in AUDITS]
    return files.end_audit(
        files.apply_events(files.restart_audit(state or load_repository()), settings, events), Phase.FINISHED
    )


def audit_pair(
    first: bytes, second: bytes, context: ReviewContext = EMPTY_CONTEXT, other: ReviewContext = EMPTY_CONTEXT
) -> Files:
    state = create_files((PROD, STAGE), START)
    state = load_files(state, {PROD: load(first, PROD, context=context), STAGE: load(second, STAGE, context=other)})
    return audited(state)


def get_review(state: Files, path: Path) -> Review:
    review = state.sessions[path].review
    assert review is not None
    return review


def decide(state: Files, path: Path, *choices: tuple[HashKey, Decision]) -> tuple[Files, int]:
    return files.apply_decisions(state, path, get_review(state, path).decisions.decide(choices))


def decisions(state: Files, path: Path) -> dict[HashKey, Decision]:
    return dict(get_review(state, path).decisions.current)


def with_context(state: Files, path: Path, context: ReviewContext) -> Files:
    return load_files(state, {path: (get_review(state, path).lock_file, SETTINGS, context)})


def only(state: Files, *paths: Path) -> Files:
    """Restrict the state to the given files."""
    return replace(state, sessions={path: state.sessions[path] for path in paths}, current=paths[0])


def test_initial_state_selects_first_file() -> None:
    state = create_files((PROD, STAGE), START)

    assert state.has_multiple
    assert state.current == PROD
    assert state.session == START
    assert state.groups == ()
    assert not create_files((PROD,), START).has_multiple


def test_invalid_file_does_not_block_others() -> None:
    state = load_repository()

    assert state.sessions[BROKEN].placeholder is not None
    assert state.sessions[BROKEN].review is None
    assert {str(entry.address) for entry in get_review(state, PROD).lock_file.providers} == {
        str(release.address) for release in (NULL, EDGE, TIME)
    }


def test_nonempty_files_are_grouped_by_client() -> None:
    state = create_files((PROD, STAGE, OLD, TEST), START)
    state = load_files(
        state,
        {
            PROD: load(join_entries(NULL_ENTRY), PROD),
            STAGE: load(join_entries(EDGE_ENTRY), STAGE, TERRAFORM),
            OLD: load(join_entries(TIME_ENTRY), OLD),
            TEST: load(join_entries(), TEST),
        },
    )
    groups = {group.settings: [Path(lock_file.path) for lock_file, _ in group.files] for group in state.groups}

    assert groups == {SETTINGS: [PROD, OLD], TERRAFORM: [STAGE]}


def test_audit_applies_only_to_files_locking_that_release() -> None:
    state = audited()

    for path in (PROD, STAGE, TEST):
        assert get_review(state, path).get_provider(EDGE.address).counts[Verdict.DISOWNED] == 1
    assert get_review(state, OLD).get_provider(TIME.address).audit == AUDITS[3]
    assert get_review(state, PROD).get_provider(TIME.address).audit == AUDITS[2]
    assert not any(
        provider.is_pending for path in (PROD, STAGE, TEST, OLD, LONE) for provider in get_review(state, path).providers
    )


def test_identical_entries_share_verdicts_but_not_lines() -> None:
    state = audit_pair(join_entries(EDGE_ENTRY), join_entries(NULL_ENTRY, EDGE_ENTRY))
    provider, other = (get_review(state, path).get_provider(EDGE.address) for path in (PROD, STAGE))

    assert provider.counts == other.counts
    assert [row.verdict for row in provider.rows] == [row.verdict for row in other.rows]
    assert [row.line for row in provider.rows] != [row.line for row in other.rows]
    assert other.entry == get_review(state, STAGE).lock_file.provider(EDGE.address)


def test_all_platforms_offers_at_least_as_many_hashes() -> None:
    start = replace(START, platforms=PlatformChoice(requested=frozenset({LINUX}), all_platforms=True))
    wide = audited(load_files(create_files((PROD,), start), {PROD: load(join_entries(EDGE_ENTRY), PROD)}))
    narrow = audited(load_files(create_files((PROD,), START), {PROD: load(join_entries(EDGE_ENTRY), PROD)}))

    assert get_review(wide, PROD).platforms == {LINUX}
    assert get_review(wide, PROD).counts[Verdict.NEW] >= get_review(narrow, PROD).counts[Verdict.NEW]


def test_results_are_not_shared_between_clients() -> None:
    state = create_files((PROD, STAGE), START)
    state = load_files(
        state, {PROD: load(join_entries(EDGE_ENTRY), PROD), STAGE: load(join_entries(EDGE_ENTRY), STAGE, TERRAFORM)}
    )
    state = files.apply_events(files.restart_audit(state), TERRAFORM, [ProviderAudited(audit=AUDITS[1])])

    assert get_review(state, PROD).get_provider(EDGE.address).is_pending
    assert not get_review(state, STAGE).get_provider(EDGE.address).is_pending
    assert (state.progress.done, state.progress.total) == (1, 2)


def test_progress_is_tracked_per_release_and_per_file() -> None:
    state = files.restart_audit(load_repository())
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


def test_failure_is_set_on_all_files_until_restart() -> None:
    failure = ToolError("gpg is missing", hint="install it")
    state = files.end_audit(files.restart_audit(load_repository()), Phase.FAILED, failure)

    assert state.progress.phase is Phase.FAILED
    assert all(session.failure is failure for session in state.sessions.values())
    assert files.restart_audit(state).session.failure is None


def test_source_change_applies_to_all_files() -> None:
    state = files.restart_audit(load_repository(), SOURCES[:1], PlatformChoice(requested=frozenset({LINUX})))

    assert {session.sources for session in state.sessions.values()} == {SOURCES[:1]}
    assert not any(session.platforms.explain for session in state.sessions.values())


def test_base_version_audits_are_added_to_context() -> None:
    base = parse(join_entries(EDGE_ENTRY.replace("2.0.0", "1.0.0")), path="base")
    context = build_context(sides=(BaseSide(name="main", commit="0" * 40, lock_file=base),))
    state = create_files((PROD,), START)
    state = load_files(state, {PROD: load(join_entries(EDGE_ENTRY), PROD, context=context)})
    earlier = replace(AUDITS[1], version=base.providers[0].version)
    state = files.apply_events(state, SETTINGS, [EarlierAudited(audits=(earlier,))])

    assert get_review(state, PROD).context.sides[0].audits == (earlier,)


def test_drift_is_reported_per_file() -> None:
    state = load_repository()

    assert [drift.address for drift in state.get_drifts(state.sessions[PROD])] == [TIME.address]
    assert {str(variant.version) for variant in state.get_drifts(state.sessions[OLD])[0].variants} == {
        "0.12.1",
        "0.11.0",
    }
    assert state.get_drifts(state.sessions[TEST]) == ()
    assert state.get_drifts(state.sessions[BROKEN]) == ()


def test_decision_propagates_to_identical_entries() -> None:
    state, others = decide(audited(), PROD, (SUSPECT, Decision.DROP))

    assert others == 2
    assert decisions(state, PROD) == decisions(state, STAGE) == decisions(state, TEST) == {SUSPECT: Decision.DROP}
    assert decisions(state, OLD) == decisions(state, LONE) == {}
    assert state.unwritten == (PROD, STAGE, TEST)


def test_decision_on_a_bad_hash_reaches_other_entries_of_the_same_version() -> None:
    other_hashes = join_entries(EDGE_ENTRY.replace(f'    "{EDGE.h1("linux_amd64").text}",\n', ""))
    state, others = decide(audit_pair(join_entries(EDGE_ENTRY), other_hashes), PROD, (SUSPECT, Decision.DROP))
    assert others == 1
    assert decisions(state, STAGE) == {SUSPECT: Decision.DROP}

    other_version = join_entries(EDGE_ENTRY.replace('"2.0.0"', '"2.0.1"'))
    _, others = decide(audit_pair(join_entries(EDGE_ENTRY), other_version), PROD, (SUSPECT, Decision.DROP))
    assert others == 0


def test_decision_skips_file_where_hash_is_approved() -> None:
    accepting = build_context(
        approvals=read_approvals(record(RELAY, MADE_UP), path="approvals"), today=date(2026, 6, 1)
    )
    state = audit_pair(join_entries(RELAY_ENTRY), join_entries(RELAY_ENTRY), other=accepting)
    prod_row, stage_row = (
        next(row for row in get_review(state, path).get_provider(RELAY.address).rows if row.hash == MADE_UP)
        for path in (PROD, STAGE)
    )
    assert prod_row.is_blocking
    assert not stage_row.is_blocking

    _, others = decide(state, PROD, (HashKey.from_hash(RELAY.address, MADE_UP), Decision.KEEP))
    assert others == 0


def test_decision_skips_pending_file() -> None:
    state = create_files((PROD, STAGE), START)
    state = load_files(
        state, {PROD: load(join_entries(EDGE_ENTRY), PROD), STAGE: load(join_entries(EDGE_ENTRY), STAGE, TERRAFORM)}
    )
    state = files.apply_events(files.restart_audit(state), SETTINGS, [ProviderAudited(audit=AUDITS[1])])

    _, others = decide(state, PROD, (SUSPECT, Decision.DROP))
    assert others == 0


def test_undo_and_redo_propagate() -> None:
    state, _ = decide(audited(), PROD, (SUSPECT, Decision.DROP))
    state, others = files.apply_decisions(state, STAGE, get_review(state, STAGE).decisions.undo())
    assert others == 2
    assert state.unwritten == ()
    assert not get_review(state, TEST).decisions.past

    state, others = files.apply_decisions(state, TEST, get_review(state, TEST).decisions.redo())
    assert others == 2
    assert decisions(state, PROD) == {SUSPECT: Decision.DROP}
    assert not get_review(state, PROD).decisions.future


def test_undo_preserves_later_decisions_in_other_files() -> None:
    state, _ = decide(audited(), PROD, (SUSPECT, Decision.DROP))
    state, others = decide(state, LONE, (NEW, Decision.ADD))
    assert others == 2
    state, _ = files.apply_decisions(state, TEST, get_review(state, TEST).decisions.undo())

    assert decisions(state, TEST) == {}
    assert decisions(state, PROD) == decisions(state, STAGE) == {NEW: Decision.ADD}
    state, _ = files.apply_decisions(state, PROD, get_review(state, PROD).decisions.undo())
    assert decisions(state, PROD) == decisions(state, STAGE) == {SUSPECT: Decision.DROP, NEW: Decision.ADD}


def test_multi_provider_step_propagates_per_provider() -> None:
    state, others = decide(audited(), PROD, (SUSPECT, Decision.DROP), (NEW, Decision.ADD))

    assert others == 3
    assert decisions(state, STAGE) == {SUSPECT: Decision.DROP, NEW: Decision.ADD}
    assert decisions(state, TEST) == {SUSPECT: Decision.DROP}
    assert decisions(state, LONE) == {NEW: Decision.ADD}


def test_repeated_decision_changes_no_other_file() -> None:
    state, _ = decide(audited(), PROD, (SUSPECT, Decision.DROP))
    again, others = decide(state, STAGE, (SUSPECT, Decision.DROP))

    assert others == 0
    assert get_review(again, PROD).decisions == get_review(state, PROD).decisions
    assert files.apply_decisions(state, BROKEN, get_review(state, PROD).decisions) == (state, 0)


def test_write_preserves_decisions_in_other_files() -> None:
    state, _ = decide(audited(), PROD, (SUSPECT, Decision.DROP))
    reloaded = load_files(state, {TEST: load(get_review(state, TEST).render_lock_file(SECOND_READER), TEST)})
    after = files.record_write(reloaded, Write(name="", files=(), reviews={TEST: get_review(state, TEST)}))

    assert after.unwritten == (PROD, STAGE)
    assert not get_review(after, TEST).get_provider(EDGE.address).is_pending
    drifting = compare_files(after)
    assert EDGE.address in {drift.address for drift in drifting.get_drifts(drifting.sessions[TEST])}


def test_unreadable_file_after_write_shows_placeholder() -> None:
    state = load_files(audited(), {PROD: LockFileError("it is gone", path=str(PROD))})

    assert state.sessions[PROD].placeholder is not None


def test_exit_code_is_worst_of_all_files() -> None:
    def code(*paths: Path) -> ExitCode:
        return only(audited(), *paths).exit_code

    assert code(*repository()) is ExitCode.UNUSABLE_INPUT
    assert code(PROD, OLD, LONE) is ExitCode.FINDINGS
    assert code(OLD, LONE) is ExitCode.OK
    assert only(load_repository(), OLD).exit_code is ExitCode.INCOMPLETE


def test_context_change_applies_to_one_file() -> None:
    later = ReviewContext(today=date(2030, 1, 1))
    before = audited()
    state = load_files(before, {PROD: load(repository()[PROD], PROD, context=later)})

    assert get_review(state, PROD).context.today == later.today
    assert state.sessions[STAGE] is before.sessions[STAGE]


def swapped(version: bytes, other: bytes) -> Files:
    """Load three files, one of which has its version changed but not its hashes."""
    data = repository()[PROD]
    wrong = data.replace(version, other)
    assert wrong != data
    state = create_files((PROD, STAGE, TEST), START)
    return load_files(state, {PROD: load(data, PROD), STAGE: load(data, STAGE), TEST: load(wrong, TEST)})


def flagged_paths(state: Files) -> set[Path]:
    code = "hashes-of-another-version"
    return {
        path
        for path, session in state.sessions.items()
        if session.review is not None
        if any(problem.code == code for provider in session.review.providers for problem in provider.problems)
    }


def test_hashes_of_other_version_are_flagged_until_fixed() -> None:
    version = f'"{EDGE.version}"'.encode()
    state = swapped(version, b'"9.9.9"')
    assert flagged_paths(state) == {TEST}
    assert flagged_paths(files.restart_audit(state)) == {TEST}
    rebased = with_context(state, TEST, ReviewContext(today=date(2030, 1, 1)))
    assert flagged_paths(rebased) == {TEST}
    fixed = load_files(rebased, {TEST: load(repository()[PROD], TEST)})
    assert flagged_paths(fixed) == set()


def test_hash_owner_survives_context_change_and_write() -> None:
    state = audit_pair(join_entries(block(str(EDGE.address), "2.0.0", [TIME.zh(AMD)])), join_entries(TIME_ENTRY))
    owner = f"this hash belongs to {TIME.address} 0.12.1, according to that provider's registry or mirror"

    def reasons(state: Files) -> list[str]:
        provider = get_review(state, PROD).get_provider(EDGE.address)
        return [row.reasons[0].text for row in provider.rows if row.hash == TIME.zh(AMD)]

    assert reasons(state) == [owner]
    again = with_context(state, PROD, ReviewContext(today=date(2026, 6, 1)))
    assert reasons(again) == [owner]
    lock_file, settings, context = load(get_review(state, PROD).lock_file.data, PROD)
    assert reasons(load_files(state, {PROD: (lock_file, settings, context)})) == [owner]


def test_partial_audit_shows_final_errors_and_no_pass() -> None:
    lock_data = lock_file(entry_text(h1("linux_amd64"), zh("linux_amd64"), zh("planted"))).data
    healthy_data = lock_file(entry_text(h1("linux_amd64"), zh("linux_amd64"))).data
    state = load_files(
        create_files((PROD, STAGE), START), {PROD: load(lock_data, PROD), STAGE: load(healthy_data, STAGE)}
    )
    builder, state = OverviewBuilder(), files.restart_audit(state)
    assert builder.build(state).summary.attention is Attention.PENDING

    partial = ProviderPartlyAudited(audit=make_audit(origin_with(LINUX)))
    state = files.apply_events(state, SETTINGS, [partial])
    overview = builder.build(state)
    [failed], [healthy] = overview.roots[PROD].entries, overview.roots[STAGE].entries
    assert (failed.summary.attention, healthy.summary.attention) == (Attention.FAILED, Attention.PENDING)
    assert [key.code for key in overview.summary.counted] == ["disowned"]
    results = [get_hash_result(failed.provider, row) for row in failed.provider.rows]
    assert results == [HashResult.NOT_SIGNED, HashResult.PENDING, HashResult.PENDING]
    assert state.progress.done == 0

    # Other sources may confirm the hash, so a new audit starts without the error.
    assert not get_review(files.restart_audit(state), PROD).providers[0].has_failed
