"""Render the pane below the list of branches, and the question before a full verification."""

from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Final

from textual.content import Content

from lockwarden.core.commands.branch_review.listing import ListedBranch
from lockwarden.core.commands.branch_review.results import BranchResult, Depth, JobProgress, LeftOut, Standing
from lockwarden.core.values.text.amounts import format_count, format_size, summarize_names
from lockwarden.tui.branches.render import INDICATORS, RowStatus, format_age, list_changes
from lockwarden.tui.render.prose import QUIET, format_sentence, render_message, wrap_hanging
from lockwarden.tui.render.styles import SEVERITIES, WAITING, Indicator, render_glyph
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.confirm import Confirmation

_SHORT_ID_LENGTH: Final = 8
_MAX_NAMES: Final = 5
_MAX_CHANGES: Final = 12


def render_details(branch: ListedBranch, status: RowStatus, now: datetime, width: int) -> Iterator[Content]:
    """The findings come first, because the pane can be too small for the rest."""
    result = status.result
    if status.activity or result is None:
        yield from render_message(WAITING, status.activity or "waiting for its turn", width)
    if result is not None:
        yield from _render_result(result, width)

    changes = summarize_names(list_changes(branch.changes), _MAX_CHANGES)
    roots = f" in {format_count(branch.changes.roots, 'root')}" if branch.changes.roots else ""
    yield from wrap_hanging(Content(""), Content(f"Changes: {changes}{roots}"), width)
    facts = (
        f"{branch.commit[:_SHORT_ID_LENGTH]}, {format_age(branch.committed, now)}, unverified author {branch.author}"
    )
    if result is not None and result.base is not None:
        facts += f", {'behind' if result.is_behind else 'up to date with'} {result.base.name}"
    yield from wrap_hanging(Content(""), render_plain(facts, QUIET), width)


def _render_result(result: BranchResult, width: int) -> Iterator[Content]:
    # `render_hint` would prepare the commands for the branch that is open behind the list. These are complete.
    def render_text(indicator: Indicator, text: str) -> Iterator[Content]:
        return wrap_hanging(render_glyph(indicator) + Content(" "), render_plain(text), width)

    def render_step(text: str) -> Iterator[Content]:
        return wrap_hanging(Content("  → "), render_plain(text, QUIET), width)

    if result.standing is Standing.PASSED:
        yield from render_text(
            INDICATORS[result.standing], f"The whole check has passed: {result.reason}{result.note}."
        )
    for finding in result.findings:
        yield from render_text(SEVERITIES[finding.severity], finding.message)
        for hint in finding.hints:
            yield from render_step(hint)
        for note in finding.notes:
            yield from wrap_hanging(Content("  "), render_plain(note, QUIET), width)
    if result.depth is Depth.NONE:
        yield from render_step("press r to try again")
    if not result.left_out.is_empty and result.standing is not Standing.FAILED:
        yield from render_text(INDICATORS[Standing.UNVERIFIED], _describe_left_out(result))
        yield from render_step(f"press v to verify it, which downloads {_name_downloads([result.left_out])}")


def _describe_left_out(result: BranchResult) -> str:
    left_out = result.left_out
    if left_out.new_providers:
        names = summarize_names(left_out.new_providers, _MAX_NAMES)
        return f"The target does not lock {names}, so its registry was not queried."
    unchecked = "A false h1 shows only once the packages are hashed."
    if not left_out.packages:
        unchecked = "The remote modules were not downloaded."
    state = format_sentence(result.reason) if result.standing is Standing.UNVERIFIED else "Not fully verified."
    return f"{state} {unchecked}"


def _name_downloads(left_out: Sequence[LeftOut]) -> str:
    packages = frozenset[str]().union(*(item.packages for item in left_out))
    downloads = [f"about {format_count(len(packages), 'package')}"] if packages else []
    if any(item.has_modules for item in left_out):
        downloads.append("the remote modules")
    return " and ".join(downloads) or "what the check needs"


def build_verification_question(results: Sequence[BranchResult], unchecked: int) -> Confirmation:
    """`unchecked` is the number of branches whose downloads are not known yet."""
    left_out = [result.left_out for result in results]
    hosts = sorted({host for item in left_out for host in item.hosts})
    providers = sorted({name for item in left_out for name in item.new_providers})
    new_hosts = sorted({host for item in left_out for host in item.new_hosts})

    rows = [f"This downloads {_name_downloads(left_out)}. A package can be several hundred megabytes."]
    if hosts:
        rows.append(f"The packages of the providers that you already use come from {summarize_names(hosts, None)}.")
    if new_hosts:
        rows.append(f"New hosts, which only these branches name: {summarize_names(new_hosts, None)}.")
    if providers:
        names = summarize_names(providers, _MAX_NAMES)
        rows.append(f"New providers: {names}. Their publishers choose the hosts that serve their files.")
    if unchecked:
        rows.append(f"This leaves out {format_count(unchecked, 'branch', 'branches')} without a result yet.")
    return Confirmation(
        title=f"Verify {format_count(len(results), 'branch', 'branches')} fully?",
        rows=tuple((text, "") for text in rows),
        safe="Back",
        risky="Download and verify",
    )


def describe_verification(progress: JobProgress) -> str:
    if not progress.received and not progress.packages:
        return "verifying"
    return f"verifying: {format_count(progress.packages, 'package')}, {format_size(progress.received)}"
