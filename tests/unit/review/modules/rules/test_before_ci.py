"""Which findings the modules hook only warns about while CI is still to come."""

import re
from datetime import UTC, datetime
from pathlib import Path

from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import LockChange, LockChangeKind, LockedFilesStatus
from lockwarden.core.review.modules.model.module_lock import LockComparison, LockedModule, compare_files
from lockwarden.core.review.modules.model.pinning import Pinning, SourceClassification
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.modules.rules.before_ci import WarningCase, find_bad_copies, leave_to_ci
from lockwarden.core.review.modules.rules.review import ModuleReview
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules
from lockwarden.core.values import Client

ENTRY = LockedModule(source="a/b/c", version="", revision="a" * 40, files=(), by="Ada", at=datetime.now(UTC))
NO_REVISION = replace(ENTRY, revision="")
CURRENT = Resolved(revision=ENTRY.revision, description="")
DOWN = Unresolved(reason="down", hint="", is_outage=True)
EXACT = SourceClassification(kind="registry", pinning=Pinning.NAMED, reason="")
RANGE = replace(EXACT, pinning=Pinning.FLOATING)
ADDED = LockChange(kind=LockChangeKind.ADDED, before=None, after=ENTRY)
RELOCKED = LockChange(kind=LockChangeKind.RELOCKED, before=ENTRY, after=replace(ENTRY, revision="b" * 40))
REMOVED = LockChange(kind=LockChangeKind.REMOVED, before=ENTRY, after=None)
MERGED, MERGED_RELOCK = replace(ADDED, is_merged=True), replace(RELOCKED, is_merged=True)
EDITED = LockComparison(entry=ENTRY, differences=("main.tf differs",))
UNREADABLE = LockComparison(entry=ENTRY, unchecked_reason="a symlink leaves the package")


def make_call(key="vpc", **fields):
    call = ModuleCall(name=key, path="main.tf", line=2, source=ENTRY.source)
    return replace(ListedCall(key=key, call=call, classification=EXACT, resolution=CURRENT), **fields)


def make_review(*calls):
    return ModuleReview(listings=(ModuleListing(path="dev", client=Client.OPENTOFU, calls=calls, problems=()),))


@table(
    ("fields", "codes"),
    [
        ({}, []),
        ({"resolution": DOWN}, []),
        ({"lock_comparison": EDITED}, ["module-changed"]),
        ({"lock_comparison": EDITED, "lock_change": MERGED}, ["module-changed"]),
        ({"lock_comparison": replace(EDITED, entry=None), "lock_change": MERGED}, ["module-changed"]),
        ({"lock_comparison": EDITED, "lock_change": ADDED}, []),
        ({"lock_comparison": EDITED, "lock_change": ADDED, "resolution": DOWN}, []),
        ({"lock_comparison": replace(EDITED, entry=NO_REVISION)}, []),
        ({"lock_comparison": replace(UNREADABLE, entry=NO_REVISION)}, []),
        (
            {"lock_comparison": LockComparison(entry=NO_REVISION), "installed": InstalledState.MISSING},
            ["module-missing"],
        ),
        ({"lock_comparison": UNREADABLE}, ["module-not-compared"]),
        ({"lock_comparison": UNREADABLE, "lock_change": ADDED}, []),
        ({"installed": InstalledState.MISSING, "lock_change": ADDED}, ["module-missing"]),
        ({"installed": InstalledState.OTHER_SOURCE, "lock_change": ADDED}, ["module-other-source"]),
    ],
)
def test_bad_copy_warns_unless_ci_cannot_notice_the_fault(fields, codes):
    warnings = find_bad_copies(make_review(make_call(**fields)))
    assert [(warning.case, warning.root, warning.code) for warning in warnings] == [
        (WarningCase.INSTALLED_COPY, "dev", code) for code in codes
    ]


def test_warning_names_the_changed_code_first():
    package = {"main.tf": "locked", "index.py": "locked"}
    zips = [f"builds/{number}.zip" for number in range(6)]
    comparison = compare_files(ENTRY, package, dict.fromkeys([*zips, *package, "override.tf"], "other"))
    (warning,) = find_bad_copies(make_review(make_call(lock_comparison=comparison)))
    assert re.findall(r"\S+\.\w+", warning.message) == ["main.tf", "override.tf", "index.py", *zips[:2]]
    # The JSON reports use this order.
    assert [difference.split()[0] for difference in comparison.differences[:5]] == zips[:5]


def test_copy_is_not_skipped_if_a_nested_copy_blocks():
    calls = [make_call(key, lock_comparison=EDITED) for key in ("eks", "ek", "eks.db")]
    blocking = make_call("eks.vpc", lock_comparison=EDITED, lock_change=ADDED)
    assert [warning.listed.key for warning in find_bad_copies(make_review(*calls, blocking))] == ["ek", "eks.db"]


def test_copy_is_not_skipped_for_another_call_with_the_same_key():
    in_tf = make_call(lock_comparison=EDITED, lock_change=ADDED)
    in_tofu = make_call(installed=InstalledState.OTHER_SOURCE)
    assert find_bad_copies(make_review(in_tf, in_tofu)) == []


def test_skipped_copy_includes_its_nested_modules_and_no_others():
    downloads = DownloadedModules(frozenset({(Path("/dev"), "eks")}))
    keys = ("eks", "eks.vpc", "eks2", "app.eks")
    assert [key for key in keys if downloads.skips_copy(Path("/dev"), key)] == ["eks", "eks.vpc"]
    assert not downloads.skips_copy(Path("/prod"), "eks")


@table(
    ("fields", "exit_code", "codes"),
    [
        ({}, 0, []),
        ({"resolution": DOWN}, 0, ["module-unresolved"]),
        ({"resolution": Unresolved(reason="", hint="", host="h", status=403)}, 0, ["module-unresolved"]),
        ({"resolution": Unresolved(reason="", hint="", is_not_archive=True)}, 0, ["module-unresolved"]),
        ({"resolution": Unresolved(reason="", hint="", host="h", absent=True)}, 1, []),
        ({"resolution": Unresolved(reason="", hint="", host="h", unsupported=True)}, 3, []),
        ({"resolution": Unresolved(reason="`--offline`", hint="")}, 3, []),
        ({"download_failure": "down", "is_package_unavailable": True}, 0, ["module-unresolved"]),
        ({"download_failure": "a syntax error"}, 3, []),
        ({"resolution": DOWN, "lock_comparison": LockComparison(entry=None)}, 1, []),
        ({"resolution": DOWN, "lock_change": ADDED}, 3, []),
        ({"resolution": DOWN, "lock_change": MERGED}, 0, ["module-unresolved"]),
        ({"lock_change": MERGED, "locked_files": LockedFilesStatus.UNSUPPORTED}, 0, ["module-lock-unchecked"]),
        ({"lock_change": ADDED, "locked_files": LockedFilesStatus.UNSUPPORTED}, 3, []),
        ({"lock_change": MERGED, "locked_files": LockedFilesStatus.MISMATCH}, 1, []),
        ({"resolution": DOWN, "lock_change": MERGED_RELOCK}, 1, []),
        ({"resolution": DOWN, "lock_change": MERGED_RELOCK, "classification": RANGE}, 0, ["module-unresolved"]),
        ({"resolution": DOWN, "lock_change": RELOCKED, "classification": RANGE}, 1, []),
        ({"lock_change": MERGED_RELOCK, "classification": RANGE}, 1, []),
        ({"lock_change": MERGED_RELOCK, "classification": RANGE, "is_upgrade_unknown": True}, 0, ["module-relocked"]),
    ],
)
def test_only_a_failed_lookup_is_left_to_ci(fields, exit_code, codes):
    review, warnings = leave_to_ci(make_review(make_call(**fields)), lambda _: True)
    assert (review.exit_code, [warning.code for warning in warnings]) == (exit_code, codes)
    assert len(review.listings[0].calls) == 1 - len(warnings)


@table(("excuses_own_edits", "warning_count"), [(False, 0), (True, 1)])
def test_failed_lookup_of_a_new_entry_warns_only_on_request(excuses_own_edits, warning_count):
    review = make_review(make_call(resolution=DOWN, lock_change=ADDED))
    review, warnings = leave_to_ci(review, lambda _: False, excuses_own_edits=excuses_own_edits)
    assert (review.exit_code == 0, len(warnings)) == (excuses_own_edits, warning_count)


@table(("is_example", "exit_code", "codes"), [(True, 0, ["module-unlocked"]), (False, 1, [])])
def test_only_an_example_may_lose_its_entry(is_example, exit_code, codes):
    review, warnings = leave_to_ci(make_review(make_call(lock_change=REMOVED)), lambda _: is_example)
    assert (review.exit_code, [warning.code for warning in warnings]) == (exit_code, codes)


def test_example_loses_its_nested_calls_unless_they_verify_a_new_entry():
    calls = (
        make_call("eks", lock_change=REMOVED),
        make_call("eks.vpc", lock_comparison=LockComparison(entry=None)),
        make_call("eks.db", lock_change=ADDED, locked_files=LockedFilesStatus.MISMATCH),
        make_call("other"),
    )
    review, warnings = leave_to_ci(make_review(*calls), lambda _: True)
    assert [listed.key for listed in review.listings[0].calls] == ["eks.db", "other"]
    assert [(warning.case, warning.listed.key) for warning in warnings] == [(WarningCase.EXAMPLE, "eks")]
