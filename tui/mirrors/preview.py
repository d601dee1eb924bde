"""The preview of a mirror's approval. It leads with the packages that the publisher does not vouch for."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from textual.content import Content

from lockwarden.core.reports.model.diffs import DiffLine
from lockwarden.core.review.mirrors.comparison import MirrorPackage
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.mirrors.render import render_packages
from lockwarden.tui.mirrors.state import MirrorReview
from lockwarden.tui.render.facts import Fact, render_facts
from lockwarden.tui.render.prose import render_heading, wrap_hanging
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.lock_preview import LockPreviewScreen
from lockwarden.tui.state.previews import Preview

_SCREEN_LINES_PER_PACKAGE: Final = 4
"""The packages may fill a quarter of the screen. The others are listed below the diff."""


class MirrorApproval(NamedTuple):
    heading: str
    review: MirrorReview
    mismatches: Sequence[MirrorPackage]
    """The selected packages that the origin registry does not confirm."""
    reason: str
    """Empty if no new approval is recorded."""
    files: str
    """The names of the files to write."""


class MirrorPreviewScreen(LockPreviewScreen):
    """Returns True if the user confirms the write."""

    DEFAULT_CLASSES = "-long-summary"

    def __init__(
        self,
        approval: MirrorApproval,
        preview: Preview,
        raw: tuple[DiffLine, ...],
        *,
        notes: tuple[str, ...],
        rule_edits: tuple[DiffLine, ...],
    ) -> None:
        # The facts of an entry name the release's signer, who did not sign the mirror's package.
        releases = {(item.provider.address, item.provider.entry.version) for item in approval.mismatches}
        entries = [group for group in preview.entries if (group[0].key.address, group[0].key.version) not in releases]
        super().__init__(preview._replace(entries=entries), raw, notes=notes, rule_edits=rule_edits)
        self._approval = approval

    @property
    def _max_listed(self) -> int:
        return self.app.size.height // _SCREEN_LINES_PER_PACKAGE

    def render_summary(self, width: int) -> Iterator[Content]:
        heading, review, mismatches, reason, files = self._approval
        yield from wrap_hanging(Content(""), render_plain(heading, "bold"), width)
        yield from render_packages(review, mismatches[: self._max_listed], width)
        if rest := mismatches[self._max_listed :]:
            yield Content(f"and {format_count(len(rest), 'more package')}, listed below the diff")
        if mismatches:
            yield from render_facts(
                [Fact("Signer", Content("none: the publisher did not sign what you approve"))], width
            )
        if reason:
            yield from render_facts([Fact("Reason", render_plain(reason))], width)
        yield from render_facts([Fact("Writes", render_plain(files))], width)
        yield from self.render_notes(width)

    def render_footer(self, width: int) -> Iterator[Content]:
        if rest := self._approval.mismatches[self._max_listed :]:
            yield from render_heading("More packages", width)
            yield from render_packages(self._approval.review, rest, width)
        yield from super().render_footer(width)
