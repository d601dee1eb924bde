"""Module findings and their exit codes."""

from datetime import UTC, datetime

from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.status import get_status_for_exit_code
from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.comparison import CopyComparison, CopyState
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.review.modules.model.lock_changes import LockChange, LockChangeKind, LockedFilesStatus
from lockwarden.core.review.modules.model.module_lock import LockComparison, LockedModule
from lockwarden.core.review.modules.model.pinning import Pinning, SourceClassification
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.modules.rules.findings import (
    collect_module_findings,
    compute_module_exit_code,
    suggest_reviewing_relock,
)
from lockwarden.core.review.modules.rules.review import LockReview, ModuleReview, map_module_paths
from lockwarden.core.values.clients import Client
from lockwarden.core.values.hints import Action, suggests

PLAIN = ListedCall(
    key="m",
    call=ModuleCall(name="m", path="main.tf", line=2, source="./m"),
    classification=SourceClassification(kind="git", pinning=Pinning.FLOATING, reason="it floats"),
    directory="m",
)


def listing(*calls: ListedCall, problems: tuple[ReadingProblem, ...] = ()) -> ModuleListing:
    return ModuleListing(path=".", client=Client.OPENTOFU, calls=calls, problems=problems)


@table("pinning", [Pinning.IMMUTABLE, Pinning.NAMED, Pinning.FLOATING, Pinning.LOCAL])
@table("installed", [None, InstalledState.INSTALLED, InstalledState.NOT_INSTALLED])
def test_pinning_class_alone_is_not_a_finding(pinning: Pinning, installed: InstalledState | None) -> None:
    call = replace(PLAIN, classification=replace(PLAIN.classification, pinning=pinning), installed=installed)
    assert collect_module_findings(call) == ()
    assert compute_module_exit_code([listing(call)]) is ExitCode.OK


@table(
    ("classified", "installed", "code", "exit_code"),
    [
        ({"pinning": Pinning.REFUSED}, None, "module-refused", ExitCode.FINDINGS),
        ({"secrets": ("“token”",)}, None, "module-secret", ExitCode.FINDINGS),
        ({"unverifiable_transport": "plain http"}, None, "module-transport", ExitCode.FINDINGS),
        ({"pinning": Pinning.UNKNOWN}, None, "module-unknown", ExitCode.INCOMPLETE),
        ({}, InstalledState.MISSING, "module-missing", ExitCode.FINDINGS),
        ({}, InstalledState.OTHER_SOURCE, "module-other-source", ExitCode.INCOMPLETE),
    ],
)
def test_finding_codes_and_exit_codes(
    classified: dict[str, object], installed: InstalledState | None, code: str, exit_code: ExitCode
) -> None:
    call = replace(PLAIN, classification=replace(PLAIN.classification, **classified), installed=installed)
    (finding,) = collect_module_findings(call)
    assert (finding.code, bool(finding.hint)) == (code, True)
    assert compute_module_exit_code([listing(PLAIN), listing(call)]) is exit_code


def test_only_failed_resolution_is_a_finding() -> None:
    resolved = Resolved(revision="abc", description="its tag")
    assert collect_module_findings(replace(PLAIN, resolution=resolved)) == ()
    for absent, code, exit_code in (
        (True, "module-absent", ExitCode.FINDINGS),
        (False, "module-unresolved", ExitCode.INCOMPLETE),
    ):
        call = replace(PLAIN, resolution=Unresolved(reason="it is down", hint="try later", absent=absent))
        (finding,) = collect_module_findings(call)
        assert (finding.code, finding.hint) == (code, "try later")
        assert compute_module_exit_code([listing(call)]) is exit_code


LOCKED = LockedModule(source="s", revision="a" * 40, by="Ada", at=datetime(2026, 11, 28, tzinfo=UTC))
SAME, MOVED = (Resolved(revision=digit * 40, description="its tag") for digit in "ab")


@table(
    ("comparison", "resolution", "codes", "exit_code"),
    [
        (LockComparison(entry=LOCKED), None, [], ExitCode.OK),
        (LockComparison(entry=LOCKED), SAME, [], ExitCode.OK),
        (LockComparison(entry=replace(LOCKED, revision="")), MOVED, [], ExitCode.OK),
        (LockComparison(entry=LOCKED), MOVED, ["module-moved"], ExitCode.FINDINGS),
        (LockComparison(entry=None), MOVED, ["module-not-locked"], ExitCode.FINDINGS),
        (LockComparison(entry=LOCKED, differences=("a is new",)), SAME, ["module-changed"], ExitCode.FINDINGS),
        (
            LockComparison(entry=LOCKED, unchecked_reason="it is damaged"),
            SAME,
            ["module-not-compared"],
            ExitCode.INCOMPLETE,
        ),
    ],
)
def test_call_is_checked_against_module_lock(
    comparison: LockComparison, resolution: Resolved | None, codes: list[str], exit_code: ExitCode
) -> None:
    call = replace(PLAIN, lock_comparison=comparison, resolution=resolution)
    assert [finding.code for finding in collect_module_findings(call)] == codes
    assert all(finding.hint for finding in collect_module_findings(call))
    assert compute_module_exit_code([listing(call)]) is exit_code


def test_moved_source_reports_both_revisions() -> None:
    (finding,) = collect_module_findings(replace(PLAIN, lock_comparison=LockComparison(entry=LOCKED), resolution=MOVED))
    assert LOCKED.revision in finding.message
    assert MOVED.revision in finding.message


def test_read_error_takes_precedence_in_exit_code() -> None:
    refused = replace(PLAIN, classification=replace(PLAIN.classification, pinning=Pinning.REFUSED))
    problem = ReadingProblem(path="main.tf", message="it cannot be read")
    assert compute_module_exit_code([listing(refused, problems=(problem,))]) is ExitCode.UNUSABLE_INPUT


DIGEST = "c" * 64
WITH_FILES = replace(LOCKED, files=(("main.tf", DIGEST),))
OTHER = replace(LOCKED, revision="b" * 40)


def make_change(
    kind: LockChangeKind, before: LockedModule | None, after: LockedModule | None, *, trusted: bool = False
) -> LockChange:
    return LockChange(kind=kind, before=before, after=after, is_trusted=trusted)


RELOCKED = make_change(LockChangeKind.RELOCKED, LOCKED, OTHER)


@table(
    ("resolution", "message"),
    [
        (MOVED, "newly locked revision"),
        (SAME, "previously locked revision"),
        (Resolved(revision="d" * 40, description="x"), "d" * 40),
        (None, "different content"),
        (Unresolved(reason="down", hint="x"), "different content"),
    ],
)
def test_relocked_entry_is_reported_once_with_upstream_state(
    resolution: Resolved | Unresolved | None, message: str
) -> None:
    call = replace(PLAIN, lock_comparison=LockComparison(entry=LOCKED), lock_change=RELOCKED, resolution=resolution)
    findings = [finding for finding in collect_module_findings(call) if finding.code.startswith("module-re")]
    assert [(finding.code, finding.severity) for finding in findings] == [("module-relocked", "error")]
    assert message in findings[0].message
    assert f"was {'a' * 40}, now {'b' * 40}" in findings[0].message
    assert "module-moved" not in {finding.code for finding in collect_module_findings(call)}
    assert compute_module_exit_code([listing(call)]) is ExitCode.FINDINGS


def test_moved_tag_does_not_excuse_differing_files():
    comparison = LockComparison(entry=LOCKED, differences=("main.tf was modified",))
    call = replace(PLAIN, lock_comparison=comparison, resolution=MOVED, version="1.0.0")
    assert [finding.code for finding in collect_module_findings(call)] == ["module-moved", "module-changed"]


def test_trusted_lock_change_is_a_note_and_becomes_baseline() -> None:
    change = make_change(LockChangeKind.RELOCKED, LOCKED, OTHER, trusted=True)
    call = replace(PLAIN, lock_comparison=LockComparison(entry=OTHER), lock_change=change, resolution=MOVED)
    assert [(finding.code, finding.severity) for finding in collect_module_findings(call)] == [
        ("module-relocked", "note")
    ]
    assert compute_module_exit_code([listing(call)]) is ExitCode.OK
    call = replace(call, resolution=Resolved(revision="d" * 40, description="x"))
    assert [finding.code for finding in collect_module_findings(call)] == ["module-relocked", "module-moved"]
    removed = make_change(LockChangeKind.REMOVED, LOCKED, None, trusted=True)
    call = replace(PLAIN, lock_comparison=LockComparison(entry=None), lock_change=removed)
    assert [(finding.code, finding.severity) for finding in collect_module_findings(call)] == [
        ("module-unlocked", "note"),
        ("module-not-locked", "error"),
    ]


def test_removing_entry_of_existing_call_is_an_error() -> None:
    removed = make_change(LockChangeKind.REMOVED, LOCKED, None)
    call = replace(PLAIN, lock_comparison=LockComparison(entry=LOCKED), lock_change=removed, resolution=SAME)
    assert [(finding.code, finding.severity) for finding in collect_module_findings(call)] == [
        ("module-unlocked", "error")
    ]


@table(
    ("entry", "files", "resolution", "code", "exit_code"),
    [
        (LOCKED, LockedFilesStatus.NONE, SAME, "module-lock-added", ExitCode.OK),
        (WITH_FILES, LockedFilesStatus.MATCH, SAME, "module-lock-added", ExitCode.OK),
        (WITH_FILES, LockedFilesStatus.UNCHECKED, SAME, "module-lock-unchecked", ExitCode.INCOMPLETE),
        (WITH_FILES, LockedFilesStatus.UNSUPPORTED, SAME, "module-lock-unchecked", ExitCode.INCOMPLETE),
        (WITH_FILES, LockedFilesStatus.MISMATCH, SAME, "module-lock-false", ExitCode.FINDINGS),
        (LOCKED, LockedFilesStatus.NONE, MOVED, "module-lock-false", ExitCode.FINDINGS),
        (replace(LOCKED, revision=""), LockedFilesStatus.NONE, SAME, "module-lock-unchecked", ExitCode.INCOMPLETE),
        (LOCKED, LockedFilesStatus.NONE, None, "module-lock-unchecked", ExitCode.INCOMPLETE),
    ],
)
def test_added_entry_passes_only_if_verified(
    entry: LockedModule, files: LockedFilesStatus, resolution: Resolved | None, code: str, exit_code: ExitCode
) -> None:
    change = make_change(LockChangeKind.ADDED, None, entry)
    call = replace(
        PLAIN, lock_comparison=LockComparison(entry=None), lock_change=change, resolution=resolution, locked_files=files
    )
    (finding,) = collect_module_findings(call)
    assert (finding.code, bool(finding.hint)) == (code, True)
    assert compute_module_exit_code([listing(call)]) is exit_code


@table(
    ("state", "code", "exit_code"),
    [
        (CopyState.EQUAL, None, ExitCode.OK),
        (CopyState.CHANGED, "module-changed", ExitCode.FINDINGS),
        (CopyState.DIFFERENT, "module-different", ExitCode.FINDINGS),
        (CopyState.OTHER_REVISION, "module-other-revision", ExitCode.FINDINGS),
        (CopyState.UNKNOWN, "module-not-compared", ExitCode.INCOMPLETE),
    ],
)
def test_installed_copy_findings(state: CopyState, code: str | None, exit_code: ExitCode) -> None:
    comparison = CopyComparison(state=state, differences=("main.tf is changed",), reason="why")
    call = replace(PLAIN, comparison=comparison)
    assert [finding.code for finding in collect_module_findings(call)] == ([] if code is None else [code])
    assert compute_module_exit_code([listing(call)]) is exit_code
    if state in {CopyState.CHANGED, CopyState.DIFFERENT}:
        assert "main.tf is changed" in collect_module_findings(call)[0].message


def test_changes_to_unused_entries_report_their_line() -> None:
    added = make_change(LockChangeKind.ADDED, None, replace(LOCKED, line=7))
    removed = make_change(LockChangeKind.REMOVED, LOCKED, None)
    for changes, expected, exit_code in (
        ((), [], ExitCode.OK),
        ((removed,), [], ExitCode.OK),
        ((added, removed), [(7, "module-lock-unchecked", "warning")], ExitCode.INCOMPLETE),
        ((replace(added, is_trusted=True),), [(7, "module-lock-unchecked", "note")], ExitCode.OK),
        ((RELOCKED,), [(0, "module-relocked", "error")], ExitCode.FINDINGS),
    ):
        lock = LockReview(path=".lockwarden/modules.hcl", changes=changes)
        assert [(line, finding.code, finding.severity) for line, _, finding in lock.findings] == expected
        review = ModuleReview(listings=(listing(PLAIN),), locks=(lock,))
        assert review.exit_code is exit_code
        assert get_status_for_exit_code(review.exit_code)
    assert ModuleReview(listings=()).exit_code is ExitCode.OK


def test_map_module_paths_rewrites_all_paths() -> None:
    problem = ReadingProblem(path="a.tf", message="x")
    review = ModuleReview(
        listings=(listing(PLAIN, problems=(problem,)),), locks=(LockReview(path=".lockwarden/modules.hcl"),)
    )
    mapped = map_module_paths(review, lambda path: f"infra/{path}")
    assert mapped.listings[0].path == "infra/."
    assert mapped.listings[0].calls[0].call.path == "infra/main.tf"
    assert mapped.listings[0].problems[0].path == "infra/a.tf"
    assert mapped.locks[0].path == "infra/.lockwarden/modules.hcl"


def test_unread_nested_calls_make_the_check_incomplete() -> None:
    call = replace(PLAIN, download_failure="timeout")
    assert (call.new_entry, call.upgrade) == (None, "")
    assert listing(replace(call, installed=InstalledState.NOT_INSTALLED)).not_installed == 1
    assert compute_module_exit_code([listing(call)]) is ExitCode.INCOMPLETE


def test_upgrade_is_an_error_until_a_verified_change_locks_it() -> None:
    def summarize(call: ListedCall) -> list[str]:
        return [f"{finding.severity} {finding.code}" for finding in collect_module_findings(call)]

    old = LockedModule(source="acme/vpc/aws", revision="a" * 40, by="Ada", at=datetime(2026, 1, 1, tzinfo=UTC))
    new = replace(old, revision="b" * 40)
    resolution = Resolved(revision=new.revision, description="", version="1.1.0", upgraded_from="1.0.0")
    call = replace(PLAIN, resolution=resolution, lock_comparison=LockComparison(entry=old, differences=("main.tf",)))
    assert summarize(replace(call, version="1.1.0")) == ["error module-upgraded"]
    assert summarize(replace(call, version="1.0.0")) == ["error module-upgraded", "error module-changed"]
    change = LockChange(kind=LockChangeKind.RELOCKED, before=old, after=new)
    call = replace(call, lock_change=change, lock_comparison=LockComparison(entry=new))
    assert summarize(call) == ["note module-upgraded"]
    assert summarize(replace(call, locked_files=LockedFilesStatus.MISMATCH)) == ["error module-lock-false"]


@table(
    "files, resolution, action",
    [
        (LockedFilesStatus.NONE, MOVED, Action.ACCEPT_MOVED_MODULE),
        (LockedFilesStatus.MISMATCH, SAME, Action.REINSTALL_MODULE),
    ],
)
def test_false_entry_is_investigated_before_it_is_locked_again(
    files: LockedFilesStatus, resolution: Resolved, action: Action
) -> None:
    change = make_change(LockChangeKind.ADDED, None, WITH_FILES)
    (finding,) = collect_module_findings(replace(PLAIN, lock_change=change, resolution=resolution, locked_files=files))
    assert suggests(finding.hint, action)
    assert finding.hint.startswith("find out why")


def test_change_that_adds_unverifiable_files_is_not_told_to_lock_again() -> None:
    call = replace(
        PLAIN,
        lock_comparison=LockComparison(entry=LOCKED, unchecked_reason="no files"),
        lock_change=make_change(LockChangeKind.ADDED, None, WITH_FILES),
        resolution=SAME,
        locked_files=LockedFilesStatus.UNSUPPORTED,
    )
    assert ["--lock" in finding.hint for finding in collect_module_findings(call)] == [False, False]


@table(
    ("fields", "severity"),
    [
        ({"entry": None}, "note"),
        ({"entry": None, "has_too_many_files": True}, "warning"),
        ({"entry": LOCKED}, "warning"),
    ],
)
def test_uncompared_copy_is_a_note_only_for_an_added_revision(fields, severity):
    added = make_change(LockChangeKind.ADDED, None, replace(LOCKED, files=()))
    call = replace(PLAIN, lock_change=added, lock_comparison=LockComparison(unchecked_reason="no files", **fields))
    assert {item.code: item.severity for item in collect_module_findings(call)}["module-not-compared"] == severity


@table(
    ("resolution", "needs_maintainer"),
    [
        (Resolved(revision="f" * 40, description="x", version="1.2.0", upgraded_from="1.0.0"), False),
        (Unresolved(reason="down", hint="retry"), False),
        (Unresolved(reason="gone", hint="ask", absent=True), True),
        (Resolved(revision="e" * 40, description="x", version="1.0.0"), True),
    ],
)
def test_relock_needs_a_maintainer_only_if_no_release_can_explain_it(resolution, needs_maintainer):
    change = make_change(LockChangeKind.RELOCKED, LOCKED, replace(LOCKED, revision="e" * 40))
    in_range = replace(PLAIN.classification, kind="registry")
    call = replace(PLAIN, classification=in_range, lock_change=change, resolution=resolution)
    hints = {item.code: item.hint for item in collect_module_findings(call)}
    assert (hints["module-relocked"] == suggest_reviewing_relock(change)) == needs_maintainer


def test_added_entry_is_unchecked_until_it_is_compared_with_the_bases_ranges() -> None:
    change = make_change(LockChangeKind.ADDED, None, LOCKED)
    call = replace(PLAIN, lock_change=change, resolution=SAME, is_upgrade_unknown=True)
    assert [finding.code for finding in collect_module_findings(call)] == ["module-lock-unchecked"]
    assert [finding.code for finding in collect_module_findings(replace(call, resolution=MOVED))] == [
        "module-lock-false"
    ]


@table(("fields", "mention"), [({"version": "~> 1.0"}, "~> 1.0"), ({"source": "S"}, "`source`")])
def test_relock_under_another_spelling_says_what_the_base_has(fields, mention) -> None:
    change = make_change(LockChangeKind.RELOCKED, replace(LOCKED, **fields), OTHER)
    (finding,) = collect_module_findings(replace(PLAIN, lock_change=change, resolution=MOVED))
    assert finding.code == "module-relocked"
    assert mention in finding.message


def test_call_of_a_retired_entry_is_not_locked() -> None:
    call = replace(PLAIN, lock_comparison=LockComparison(entry=None), is_retired=True)
    assert [(finding.code, finding.severity) for finding in collect_module_findings(call)] == [
        ("module-not-locked", "error")
    ]
