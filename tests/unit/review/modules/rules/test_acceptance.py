"""Rules for accepting module calls into the module lock, individually or in bulk."""

from datetime import UTC, datetime

from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall
from lockwarden.core.review.modules.model.module_lock import MAX_FILES, LockComparison, LockedModule
from lockwarden.core.review.modules.model.pinning import Pinning, SourceClassification
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.modules.rules.acceptance import (
    can_accept_in_bulk,
    find_acceptance_blocker,
    find_lock_blocker,
)

OLD, NEW = "a" * 40, "b" * 40
UNRESOLVED = Unresolved(reason="it hangs", hint="")
CALL = ListedCall(
    key="m",
    call=ModuleCall(name="m", path="main.tf", line=2, source="x?ref=v1"),
    classification=SourceClassification(kind="git", pinning=Pinning.NAMED, reason="a name"),
    resolution=Resolved(revision=NEW, description="its tag v1"),
)


def locked(revision: str, **overrides: object) -> LockComparison:
    at = datetime(2026, 11, 28, tzinfo=UTC)
    return replace(
        LockComparison(entry=LockedModule(source="x?ref=v1", revision=revision, by="Ada", at=at)),
        **overrides,
    )


@table(
    ("change", "bulk"),
    [
        ({}, True),
        ({"lock_comparison": LockComparison(entry=None)}, True),
        (
            {
                "lock_comparison": LockComparison(entry=None),
                "resolution": UNRESOLVED,
                "installed": InstalledState.INSTALLED,
            },
            True,
        ),
        ({"lock_comparison": locked("")}, True),
        ({"lock_comparison": locked(NEW, unchecked_reason="nothing was installed")}, True),
        ({"lock_comparison": locked(OLD)}, False),
        ({"lock_comparison": locked(NEW, differences=("main.tf is changed",))}, False),
        (
            {
                "lock_comparison": locked("", differences=("main.tf is changed",)),
                "resolution": UNRESOLVED,
                "installed": InstalledState.INSTALLED,
            },
            False,
        ),
    ],
)
def test_new_or_changed_call_can_be_accepted(change: dict[str, object], bulk: bool) -> None:
    call = replace(CALL, **change)
    assert find_acceptance_blocker(call) == ""
    assert can_accept_in_bulk(call) is bulk


@table(
    ("change", "reason"),
    [
        ({"classification": replace(CALL.classification, pinning=Pinning.LOCAL)}, "nothing to accept"),
        ({"classification": replace(CALL.classification, pinning=Pinning.UNKNOWN)}, "nothing to accept"),
        ({"classification": replace(CALL.classification, secrets=("“token”",))}, "secret"),
        ({"installed": InstalledState.MISSING}, "would not fix"),
        ({"installed": InstalledState.OTHER_SOURCE}, "would not fix"),
        ({"resolution": Unresolved(reason="no tag", hint="", absent=True)}, "would not fix"),
        ({"resolution": None}, "not been looked up"),
        ({"resolution": UNRESOLVED, "installed": InstalledState.NOT_INSTALLED}, "not installed"),
        (
            {"lock_comparison": locked(OLD), "resolution": UNRESOLVED, "installed": InstalledState.INSTALLED},
            "cannot be compared",
        ),
        ({"lock_comparison": locked(NEW)}, "already accepted"),
        (
            {"lock_comparison": locked(""), "resolution": UNRESOLVED, "installed": InstalledState.INSTALLED},
            "already accepted",
        ),
    ],
)
def test_blocked_acceptance_has_reason(change: dict[str, object], reason: str) -> None:
    call = replace(CALL, **change)
    assert reason in find_acceptance_blocker(call)
    assert not can_accept_in_bulk(call)


@table(
    ("change", "tree", "revision", "reason"),
    [
        ({}, {"main.tf": OLD}, "", ""),
        ({}, None, NEW, ""),
        ({}, None, "", "not installed"),
        ({}, "a link", NEW, "a link"),
        ({}, {str(index): OLD for index in range(MAX_FILES + 1)}, "", "more than"),
        ({}, {str(index): OLD for index in range(MAX_FILES + 1)}, NEW, ""),
    ],
)
def test_lock_blockers(
    change: dict[str, object], tree: dict[str, str] | str | None, revision: str, reason: str
) -> None:
    blocker = find_lock_blocker(replace(CALL, **change), tree, revision)
    assert reason in blocker
    assert bool(blocker) is bool(reason)


def test_secrets_and_non_printable_sources_cannot_be_locked() -> None:
    secret = replace(CALL, classification=replace(CALL.classification, secrets=("“token”",)))
    assert "secret" in find_lock_blocker(secret, None, NEW)
    hidden = replace(CALL, call=ModuleCall(name="m", path="main.tf", line=2, source="x\u202e"))
    assert "non-printable" in find_lock_blocker(hidden, None, NEW)
