"""The dialog that approves the selected hashes of one release."""

from collections.abc import Callable, Collection, Iterator
from datetime import date

from textual.content import Content

from lockwarden.core.review.mirrors.own_archives import BuildMatch, BuildName, OwnBuilds, compare_hash, name_builds
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.tui.render.prose import wrap_hanging
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.approval import ApprovalForm, render_hashes
from lockwarden.tui.screens.own_build_form import MARKS, OwnBuildScreen


class HashApprovalScreen(OwnBuildScreen):
    CSS_PATH = "approval.tcss"

    def __init__(
        self, provider: ProviderReview, rows: tuple[HashRow, ...], *, today: date, get_identity: Callable[[], str]
    ) -> None:
        title = "Record an approval"
        super().__init__(self._render_rows, today=today, get_identity=get_identity, title=title, form=ApprovalForm())
        self._provider, self._rows = provider, rows

    def list_wanted_builds(self) -> Collection[BuildName]:
        return dict.fromkeys(name for row in self._rows for name in name_builds(self._provider, row))

    def _select(self, match: BuildMatch, builds: OwnBuilds) -> list[HashRow]:
        return [row for row in self._rows if compare_hash(self._provider, row, builds) is match]

    def is_all_same(self, builds: OwnBuilds) -> bool:
        return len(self._select(BuildMatch.SAME, builds)) == len(self._rows)

    def explain_refusal(self, builds: OwnBuilds) -> str:
        return "" if self.is_all_same(builds) else "approve only hashes of your build, or empty this field"

    def render_marks(self, builds: OwnBuilds, width: int) -> Iterator[Content]:
        for match, (glyph, label, style) in MARKS.items():
            for row in self._select(match, builds):
                text = render_plain(label, style) + render_plain(f": {row.hash.text}")
                yield from wrap_hanging(render_plain(f"{glyph} ", style), text, width)

    def _render_rows(self, width: int) -> Iterator[Content]:
        if marks := list(self.render_comparison(width)):
            yield from (*marks, Content(""))
        yield from render_hashes(self._provider, self._rows, width)
