"""Show unsaved decisions and the change under review."""

from collections.abc import Iterator, Sequence

from textual.content import Content

from lockwarden.core.reports.model.diffs import DiffLine, Sign, compute_diff
from lockwarden.core.review.bumps import find_bumps
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.changes.model import filter_comparable_sides
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render.changes import render_bump, render_head_file_errors
from lockwarden.tui.render.prose import render_message, wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import REMOVED, SEVERITIES, WAITING
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.file_diff import FileDiffScreen


class ChangeScreen(FileDiffScreen):
    """A summary of each changed provider, followed by the diffs. Cannot write."""

    def __init__(
        self, reviews: Sequence[Review], pending: tuple[DiffLine, ...], *, title: str, show_paths: bool = False
    ) -> None:
        """`pending` is the diff of the unsaved decisions."""
        lines = [DiffLine(Sign.FILE, "Your unsaved decisions"), *pending] if pending else []
        for review in reviews:
            for side in filter_comparable_sides(review.context.sides):
                scope = f" to {review.lock_file.path}" if show_paths else ""
                lines.append(DiffLine(Sign.FILE, f"Changes{scope} since {side.name}"))
                lines += compute_diff(b"" if side.lock_file is None else side.lock_file.data, review.lock_file.data)
        count = sum(
            len(review.removed) + sum(bool(provider.changes) for provider in review.providers) for review in reviews
        )
        note = f"{format_count(count, 'provider')} changed, {'plus your' if pending else 'no'} unsaved decisions"
        super().__init__(tuple(lines), title=title, notes=(note,), writing=False)
        self._reviews, self._show_paths = reviews, show_paths

    def _render_rows(self, width: int) -> Iterator[Content]:
        for review in self._reviews:
            if self._show_paths:
                yield from wrap_hanging(Content(""), render_plain(review.lock_file.path, "bold"), width)
            yield from _render_summary(review, width)
            yield Content("")
        yield from super()._render_rows(width)


def _render_summary(review: Review, width: int) -> Iterator[Content]:
    yield from render_head_file_errors(review, width)
    for provider in sorted(review.providers, key=lambda provider: provider.sort_key):
        if not provider.changes:
            continue
        name = render_plain(format_provider_name(provider.address), "bold $text-primary")
        yield from wrap_hanging(Content(""), name, width)
        bumps = find_bumps(provider, review.context)
        lines = [line for bump in bumps for line in render_bump(bump, width - 2, key_hint=False)]
        if provider.is_pending:
            lines += render_message(
                WAITING, "provider not audited yet; reopen this diff when the audit finishes", width - 2
            )
        for change in provider.changes:
            if not (bumps and change.kind is ChangeKind.UPGRADE):
                lines += render_message(SEVERITIES[change.severity], change.message, width - 2)
        yield from (Content("  ") + line for line in lines)
    for entry in review.removed:
        yield from render_message(REMOVED, f"{format_provider_name(entry.address)} {entry.version} removed", width)
