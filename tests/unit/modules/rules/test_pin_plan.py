"""Deciding which module calls can be pinned."""

from __future__ import annotations

from datetime import UTC, datetime

from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.modules.model.calls import ModuleCall
from lockwarden.core.modules.model.listing import ListedCall
from lockwarden.core.modules.model.module_lock import LockComparison, LockedModule
from lockwarden.core.modules.model.pinning import Pinning, SourceClassification
from lockwarden.core.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.modules.rules.pin_plan import find_pin_blocker, get_pinned_source

RESOLVED = Resolved(revision="b" * 40, description="its tag v1", pinned="x?ref=b")
CALL = ListedCall(
    key="m",
    call=ModuleCall(name="m", path="main.tf", line=2, source="x?ref=v1", span=(20, 30)),
    classification=SourceClassification(kind="git", pinning=Pinning.NAMED, reason="a name"),
    resolution=RESOLVED,
)


def accepted(revision: str) -> LockComparison:
    at = datetime(2026, 11, 28, tzinfo=UTC)
    return LockComparison(entry=LockedModule(source="x?ref=v1", revision=revision, by="Ada", at=at))


@table("comparison", [None, LockComparison(entry=None), accepted(""), accepted("b" * 40)])
def test_call_without_conflicting_lock_entry_is_pinned(comparison: LockComparison | None) -> None:
    call = replace(CALL, lock_comparison=comparison)
    assert (get_pinned_source(call), find_pin_blocker(call)) == ("x?ref=b", "")


@table(
    ("change", "reason"),
    [
        ({"classification": replace(CALL.classification, pinning=Pinning.LOCAL)}, "local module"),
        ({"classification": replace(CALL.classification, pinning=Pinning.IMMUTABLE)}, "already pinned"),
        ({"classification": replace(CALL.classification, pinning=Pinning.UNKNOWN)}, "a name"),
        ({"classification": replace(CALL.classification, pinning=Pinning.REFUSED)}, "a name"),
        ({"is_editable": False}, "downloaded module"),
        ({"resolution": None}, "not been looked up"),
        ({"resolution": Unresolved(reason="it hangs", hint="")}, "it hangs"),
        ({"lock_comparison": accepted("a" * 40)}, "changed upstream"),
        ({"resolution": replace(RESOLVED, pinned="")}, "cannot be pinned"),
        (
            {
                "resolution": replace(RESOLVED, pinned=""),
                "classification": replace(CALL.classification, kind="registry"),
            },
            "registry module",
        ),
        ({"call": ModuleCall(name="m", path="main.tf", line=2, source="x")}, "not a literal"),
    ],
)
def test_unpinnable_call_has_reason(change: dict[str, object], reason: str) -> None:
    call = replace(CALL, **change)
    assert reason in find_pin_blocker(call)
    assert get_pinned_source(call) == ""
