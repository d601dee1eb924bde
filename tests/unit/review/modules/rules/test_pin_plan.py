"""Deciding which module calls can be pinned."""

from datetime import UTC, datetime

from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.comparison import CopyComparison, CopyState
from lockwarden.core.review.modules.model.listing import ListedCall
from lockwarden.core.review.modules.model.module_lock import LockComparison, LockedModule
from lockwarden.core.review.modules.model.pinning import Pinning, SourceClassification
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.modules.rules.pin_plan import (
    explain_differing_copy,
    find_pin_blocker,
    get_pinned_source,
    needs_copy_comparison,
)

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


@table(
    ("change", "expected"),
    [
        ({}, True),
        ({"lock_comparison": LockComparison(entry=None)}, True),
        ({"lock_comparison": accepted("")}, True),
        ({"lock_comparison": accepted("b" * 40)}, False),
        ({"classification": replace(CALL.classification, pinning=Pinning.FLOATING)}, False),
        ({"resolution": None}, False),
    ],
)
def test_only_a_tag_without_a_locked_revision_is_compared_with_its_copies(change, expected) -> None:
    assert needs_copy_comparison(replace(CALL, **change)) is expected


@table("state", list(CopyState))
def test_only_an_equal_copy_lets_its_tag_be_pinned(state: CopyState) -> None:
    reason = explain_differing_copy(CopyComparison(state=state), "dev/.terraform/modules/m")
    assert ("dev/.terraform/modules/m" in reason) is (state is not CopyState.EQUAL)
    assert bool(reason) is (state is not CopyState.EQUAL)
