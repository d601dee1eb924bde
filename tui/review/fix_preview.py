"""The preview of `fix`. It starts with what will change, and can be narrowed to the selected row."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import ClassVar, Final

from msgspec import Struct
from textual.binding import Binding, BindingType
from textual.content import Content

from lockwarden.core.fix.model import EntryFix, FixedFile
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.diffs import DiffLine, compute_file_diffs
from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.model.summary import Summary
from lockwarden.core.values import Severity
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.platforms import by_popularity
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import QUIET, render_heading, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.styles import ATTENTION, SEVERITIES
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.file_diff import FileDiffScreen

_MAX_CHANGES: Final = 6
_MAX_NAMES: Final = 3
_BULLET: Final = SEVERITIES[Severity.NOTE]


class FixPlan(Struct, frozen=True, kw_only=True):
    files: tuple[FixedFile, ...]
    """The files that would change, those of the selected row first."""
    row_files: tuple[FixedFile, ...]
    """The same for the selected row's repairs alone. Empty if it has none, or if there are no others."""
    names: ProviderNames
    afterwards: Summary
    """The result once all `files` are written."""
    notes: tuple[str, ...] = ()
    refusals: tuple[tuple[str, str], ...] = ()
    """The refused repairs, as (message, hint) pairs."""
    has_several_roots: bool = False


class FixScreen(FileDiffScreen):
    """Returns True if the user confirms writing `files`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(
            "f", "narrow", "Fix one row or all", id="review.fix", tooltip="Fix only the selected row, or everything"
        )
    ]

    def __init__(self, plan: FixPlan) -> None:
        super().__init__(_diff_files(plan.files), title="Diff")
        self._plan = plan
        self.files = plan.files

    @property
    def _is_narrowed(self) -> bool:
        return self.files is not self._plan.files

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool:  # noqa: ARG002
        return action != "narrow" or bool(self._plan.row_files)

    def action_narrow(self) -> None:
        self.files = self._plan.files if self._is_narrowed else self._plan.row_files
        self.replace_diff(_diff_files(self.files))

    def render_header(self, width: int) -> Iterator[Content]:
        plan = self._plan
        title = Content.styled(f"This will change {format_count(len(self.files), 'lock file')}.", "bold")
        if plan.row_files:
            choice = "include all repairs" if self._is_narrowed else f"fix only {self._name_row()}"
            title += Content.styled(expand_keys(" Press y to write, or ⟨fix⟩ to "), QUIET)
            title += render_plain(f"{choice}.", QUIET)
        yield from wrap_hanging(Content(""), title, width)

        changes = self._list_changes()
        for change in changes[:_MAX_CHANGES]:
            yield from render_message(_BULLET, change, width)
        if len(changes) > _MAX_CHANGES:
            yield Content(f"  and {format_count(len(changes) - _MAX_CHANGES, 'more change')}, listed below the diff")
        for warning in dict.fromkeys(note for file in self.files for fix in file.fixes for note in fix.notes):
            yield from render_message(SEVERITIES[Severity.WARNING], warning, width)

        if not self._is_narrowed and plan.afterwards.attention <= Attention.INCOMPLETE:
            reason = " The reasons are below the diff." if plan.refusals else ""
            problems = plan.afterwards.problems
            first = problems[0].describe() if problems else plan.afterwards.sentence
            lead = f"{len(problems)} problems will remain, such as" if len(problems) > 1 else "This will remain:"
            text = f"{lead} {first}.{reason}"
            yield from render_message(ATTENTION[plan.afterwards.attention], text, width)

    def _name_row(self) -> str:
        """Name the selected row's repairs by their roots or, in a single root, by their providers."""
        files = self._plan.row_files
        providers = dict.fromkeys(self._plan.names[fix.after.address] for file in files for fix in file.fixes)
        name = summarize_names(providers, 1) or "the format"
        if not self._plan.has_several_roots:
            return name
        return f"{name} in {summarize_roots([file.result.path for file in files], 1)}"

    def render_footer(self, width: int) -> Iterator[Content]:
        if others := [*self._list_changes()[_MAX_CHANGES:], *self._plan.notes]:
            yield from render_heading("More about this fix", width)
            for text in others:
                yield from render_message(_BULLET, text, width)
        if self._plan.refusals:
            yield from render_heading("Not fixed", width)
            for message, hint in self._plan.refusals:
                yield from render_message(SEVERITIES[Severity.ERROR], message, width)
                yield from render_hint(hint, width)

    def _list_changes(self) -> list[str]:
        """Describe each distinct change once, with its roots."""
        paths: defaultdict[str, list[str]] = defaultdict(list)
        for file in self.files:
            changes = [f"{self._plan.names[fix.after.address]}: {_describe_fix(file, fix)}" for fix in file.fixes]
            for change in changes or ["rewrite the file in the standard format"]:
                paths[change].append(file.result.path)
        if not self._plan.has_several_roots:
            return list(paths)
        return [f"{change} in {summarize_roots(roots, _MAX_NAMES)}" for change, roots in paths.items()]


def _diff_files(files: Sequence[FixedFile]) -> tuple[DiffLine, ...]:
    return compute_file_diffs((file.result.path, file.before or b"", file.after or b"") for file in files)


def _describe_fix(file: FixedFile, fix: EntryFix) -> str:
    before, after = fix.before, fix.after
    if before is None:
        return f"lock version {after.version}" + (f" in place of {fix.replaces}" if fix.replaces else "")
    steps = []
    if before.version != after.version:
        steps.append(f"{'upgrade' if before.version < after.version else 'downgrade'} to {after.version}")
    if fix.removed:
        steps.append(f"remove {format_count(len(fix.removed), 'bad hash', 'bad hashes')}")
    if before.version == after.version and after.hash_set - before.hash_set:
        steps.append(_describe_additions(file, fix))
    if before.version == after.version and before.constraints != after.constraints:
        steps.append("update the constraints")
    return ", ".join(steps)


def _describe_additions(file: FixedFile, fix: EntryFix) -> str:
    added = fix.after.hash_set - (frozenset() if fix.before is None else fix.before.hash_set)
    providers = () if file.result.review is None else file.result.review.providers
    rows = [row for provider in providers if provider.address == fix.after.address for row in provider.rows]
    platforms = {platform for row in rows if row.hash in added for platform in row.platforms}
    if platforms and all(hash_.scheme == H1 for hash_ in added):
        ordered = sorted(platforms, key=by_popularity)
        return f"add the h1 hash for {summarize_names(ordered, _MAX_NAMES)}"
    return f"add {format_count(len(added), 'hash', 'hashes')}"
