"""The preview of `fix`. It starts with what will change, and can be narrowed to the selected row."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, starmap
from typing import ClassVar, Final

from msgspec import Struct
from textual.binding import Binding, BindingType
from textual.content import Content

from lockwarden.core.commands.repair_plans.model import EntryFix, FixedFile, list_configuration_edits
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.diffs import DiffLine, compute_file_diffs
from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.reports.model.release_groups import RootEntry, summarize_roots
from lockwarden.core.reports.model.summary import SharedConcern, Summary
from lockwarden.core.reports.text.hold_rows import describe_constraint_edits
from lockwarden.core.review.checks.denials import check_denials
from lockwarden.core.values import Action, Hint, ProblemCode, Severity
from lockwarden.core.values.candidate_versions import rank_release
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import QUIET, render_heading, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.styles import ATTENTION, SEVERITIES
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.lock_preview import LockPreviewScreen
from lockwarden.tui.state.previews import Preview
from lockwarden.tui.state.sections import Section

_MAX_REMAINING: Final = 3
_MAX_NAMES: Final = 3
_BULLET: Final = SEVERITIES[Severity.NOTE]


class FixPlan(Struct, frozen=True, kw_only=True):
    files: tuple[FixedFile, ...]
    """The files that would change, those of the selected row first."""
    row_files: tuple[FixedFile, ...]
    """The same for the selected row's repairs alone. Empty if it has none, or if there are no others."""
    preview: Preview
    row_preview: Preview
    names: ProviderNames
    afterwards: Summary
    """The result once all `files` are written."""
    notes: tuple[str, ...] = ()
    refusals: tuple[tuple[str, str], ...] = ()
    """The refused repairs, as (message, hint) pairs."""
    section: Section | None = None
    """The section of the list that the repairs are limited to."""
    roots_left_out: int = 0
    """The number of roots that need a repair outside `section`."""
    has_several_roots: bool = False


class FixScreen(LockPreviewScreen):
    """Returns True if the user confirms writing `files`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(
            "f", "narrow", "This row only", id="review.fix", tooltip="Fix only the selected row, or the other rows too"
        ),
        Binding("A", "widen", "Fix all", id="review.accept_all", tooltip="Fix the change and the older findings"),
    ]

    def __init__(self, plan: FixPlan) -> None:
        edits = list_configuration_edits(plan.files)
        constraints = compute_file_diffs((edit.path, edit.before, edit.after) for edit in edits)
        super().__init__(plan.preview, (*_diff_files(plan.files), *constraints), rule_edits=constraints)
        self._plan = plan
        self.files = plan.files
        self.wants_everything = False
        """Whether the user has left in order to preview the repairs of both sections."""

    @property
    def _is_narrowed(self) -> bool:
        return self.files is not self._plan.files

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        if action == "narrow":
            return bool(self._plan.row_files)
        if action == "widen":
            return bool(self._plan.roots_left_out)
        return super().check_action(action, parameters)

    def action_widen(self) -> None:
        self.wants_everything = True
        self.dismiss(result=False)

    def action_narrow(self) -> None:
        if self._is_narrowed:
            self.files, self.preview = self._plan.files, self._plan.preview
        else:
            self.files, self.preview = self._plan.row_files, self._plan.row_preview
        self.replace_diff(_diff_files(self.files))

    def render_summary(self, width: int) -> Iterator[Content]:
        title = render_plain(self._build_title(), "bold")
        if self._plan.row_files:
            choice = "include the other rows" if self._is_narrowed else f"fix only {self._name_row()}"
            title += Content.styled(expand_keys(". Press ⟨fix⟩ to "), QUIET) + render_plain(choice, QUIET)
        yield from wrap_hanging(Content(""), title, width)
        if self._plan.roots_left_out:
            yield from wrap_hanging(Content(""), Content.styled(self._offer_everything(), QUIET), width)

        # On a short terminal the end of the header scrolls away, so the problems come first.
        if not self._is_narrowed:
            remaining = self._list_remaining()
            yield from self._render_remaining(remaining[:_MAX_REMAINING], width)
            if rest := remaining[_MAX_REMAINING:]:
                yield Content(f"  and {format_count(len(rest), 'more finding')}, listed below the diff")
            hints = list(dict.fromkeys(hint for _, hint in self._plan.refusals))
            # The advice to review an entry adds nothing to the lines above.
            if len(hints) == 1 and not _only_asks_for_review(hints[0]):
                yield from render_hint(hints[0], width)
        for warning in dict.fromkeys(chain.from_iterable(map(_list_warnings, self.files))):
            yield from render_message(SEVERITIES[Severity.WARNING], warning, width)
        edits = (edit for file in self.files for edit in file.constraint_edits)
        for text in describe_constraint_edits(edits, verbose=False):
            yield from render_message(_BULLET, text, width)
        if created := [file.result.path for file in self.files if file.is_created_from_module]:
            text = f"create the lock file from that of the unit's source module{self._name_roots(created, ' in ')}"
            yield from render_message(_BULLET, text, width)
        without_fixes = (file for file in self.files if not file.fixes and not file.is_created_from_module)
        if reformatted := [file.result.path for file in without_fixes if file.before != file.after]:
            text = f"rewrite the file in the standard format{self._name_roots(reformatted, ' in ')}"
            yield from render_message(_BULLET, text, width)

    def _offer_everything(self) -> str:
        subject = "This change also needs"
        if self._plan.section is Section.CHANGE:
            subject = "Older findings also need"
        roots = format_count(self._plan.roots_left_out, "root")
        return expand_keys(f"{subject} a fix in {roots}. Press ⟨accept all⟩ to fix everything")

    def _build_title(self) -> str:
        if all(file.fixes and all(map(_only_removes_hashes, file.fixes)) for file in self.files):
            count = sum(len(fix.removed) for file in self.files for fix in file.fixes)
            roots = self._name_roots([file.result.path for file in self.files], " in ")
            return f"Remove {format_count(count, 'hash', 'hashes')}{roots}"
        verb = "Fix"
        if only_upgrades(self.files):
            verb = "Upgrade"
        roots = self._name_roots([file.result.path for file in self.files], ": ")
        return f"{verb} {format_count(len(self.files), 'lock file')}{roots}"

    def _name_roots(self, paths: Sequence[str], prefix: str) -> str:
        if not self._plan.has_several_roots:
            return ""
        return prefix + summarize_roots(paths, _MAX_NAMES)

    def _list_remaining(self) -> list[SharedConcern]:
        return [item for item in self._plan.afterwards.problems if item.concern.attention <= Attention.INCOMPLETE]

    def _render_remaining(self, problems: Iterable[SharedConcern], width: int) -> Iterator[Content]:
        for concern, release, paths, _ in problems:
            lead = "Will still fail"
            if concern.attention is Attention.INCOMPLETE:
                lead = "Will stay unchecked"
            if concern.code is ProblemCode.FIX_REFUSED:
                lead = "Will stay as it is"
            text = f"{lead}{self._name_roots(paths, ' in ')}: {concern.phrase}"
            if release is not None:
                text += f" ({self._plan.names[release.address]} {release.version})"
            yield from render_message(ATTENTION[concern.attention], text, width)

    def describe_edit(self, entry: RootEntry) -> str:
        files = (file for file in self.files if file.result.path == entry.path)
        own = ((file, fix) for file in files for fix in file.fixes if fix.after.address == entry.key.address)
        return ", ".join(starmap(_describe_fix, own))

    def _name_row(self) -> str:
        """Name the selected row's repairs by their roots or, in a single root, by their providers."""
        files = self._plan.row_files
        providers = dict.fromkeys(self._plan.names[fix.after.address] for file in files for fix in file.fixes)
        name = summarize_names(providers, 1) or "the format"
        if not self._plan.has_several_roots:
            return name
        return f"{name} in {summarize_roots([file.result.path for file in files], 1)}"

    def render_footer(self, width: int) -> Iterator[Content]:
        yield from super().render_footer(width)
        if self._plan.notes:
            yield from render_heading("More about this fix", width)
            for text in self._plan.notes:
                yield from render_message(_BULLET, text, width)
        yield from self._render_remaining(self._list_remaining()[_MAX_REMAINING:], width)
        if self._plan.refusals:
            yield from render_heading("Not fixed", width)
            for message, hint in self._plan.refusals:
                yield from render_message(SEVERITIES[Severity.ERROR], message, width)
                yield from render_hint(hint, width)


def _only_asks_for_review(hint: str) -> bool:
    return isinstance(hint, Hint) and hint.action is Action.REVIEW_ENTRY


def only_upgrades(files: Sequence[FixedFile]) -> bool:
    fixes = [fix for file in files for fix in file.fixes]
    return bool(fixes) and all(
        fix.before is not None and rank_release(fix.before.version) < rank_release(fix.after.version) for fix in fixes
    )


def _only_removes_hashes(fix: EntryFix) -> bool:
    before, after = fix.before, fix.after
    if before is None or fix.replaces or not fix.removed:
        return False
    return (before.version, before.constraints) == (
        after.version,
        after.constraints,
    ) and after.hash_set < before.hash_set


def _list_warnings(file: FixedFile) -> list[str]:
    """Leave out the warning that the old version was denied. That is the reason for the fix."""
    warnings = [note for fix in file.fixes for note in fix.notes]
    if not warnings or file.result.review is None:
        return warnings
    policy = file.result.review.context.policy
    denials = tuple(problem.message for audit in file.other_audits for problem in check_denials(audit, policy))
    return [warning for warning in warnings if not warning.endswith(denials)]


def _diff_files(files: Sequence[FixedFile]) -> tuple[DiffLine, ...]:
    return compute_file_diffs((file.result.path, file.before or b"", file.after or b"") for file in files)


def _describe_fix(file: FixedFile, fix: EntryFix) -> str:
    before, after = fix.before, fix.after
    if fix.replaces:
        return f"in place of {fix.replaces}"
    if before is None:
        if fix.previous is None or fix.previous.version == after.version:
            return ""
        if fix.is_major:
            return f"a major step from the committed {fix.previous.version}"
        return f"in place of the committed {fix.previous.version}"
    steps = []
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
