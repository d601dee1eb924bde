"""The rows that only a branch's review has."""

from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.reports.model.reviewed_branch import ReviewedBranch
from lockwarden.tui.state.placeholders import build_unchanged_placeholder
from lockwarden.tui.state.session import Session

MERGE_ROW: Final = Path("merge")
"""No lock file or policy has this name."""


def build_merge_row(branch: ReviewedBranch | None, blank: Session) -> dict[Path, Session]:
    """Return the row that says why the branch's own commit is shown in place of its merge, if it is."""
    if branch is None or branch.merge_problem is None:
        return {}
    return {MERGE_ROW: replace(blank, merge_problem=branch.merge_problem)}


def build_empty_row(blank: Session) -> dict[Path, Session]:
    """A review needs a row, even if the branch affects no root."""
    return {MERGE_ROW: replace(blank, placeholder=build_unchanged_placeholder("The branch affects no root"))}
