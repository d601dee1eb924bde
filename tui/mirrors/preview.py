"""The preview of a mirror's approval. It leads with the packages that the publisher does not vouch for."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from textual.content import Content

from lockwarden.core.reports.model.diffs import DiffLine
from lockwarden.core.reports.model.grouping import abbreviate_addresses
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus
from lockwarden.core.review.package_diff import PackageDiff
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.mirrors.render import format_platforms
from lockwarden.tui.render.facts import Fact, render_facts
from lockwarden.tui.render.prose import wrap_hanging
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.lock_preview import LockPreviewScreen
from lockwarden.tui.state.previews import Preview

MAX_DESCRIBED: Final = 2
"""The other packages are listed below the diff."""


class Mismatch(NamedTuple):
    """A package that the origin registry does not confirm."""

    package: MirrorPackage
    diff: PackageDiff | None = None
    """None if its files were not compared."""


class MirrorApproval(NamedTuple):
    heading: str
    mismatches: Sequence[Mismatch]
    reason: str
    """Empty if no new approval is recorded."""
    files: str
    """The names of the files to write."""


class MirrorPreviewScreen(LockPreviewScreen):
    """Returns True if the user confirms the write."""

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
        releases = {
            (item.package.provider.address, item.package.provider.entry.version) for item in approval.mismatches
        }
        entries = [group for group in preview.entries if (group[0].key.address, group[0].key.version) not in releases]
        super().__init__(preview._replace(entries=entries), raw, notes=notes, rule_edits=rule_edits)
        self._approval = approval

    def render_summary(self, width: int) -> Iterator[Content]:
        heading, mismatches, reason, files = self._approval
        yield from wrap_hanging(Content(""), render_plain(heading, "bold"), width)
        yield from self._render_mismatches(mismatches[:MAX_DESCRIBED], width)
        if rest := mismatches[MAX_DESCRIBED:]:
            yield Content(f"and {format_count(len(rest), 'more package')}, listed below the diff")
        if reason:
            yield from render_facts([Fact("Reason", render_plain(reason))], width)
        yield from render_facts([Fact("Writes", render_plain(files))], width)
        yield from self.render_notes(width)

    def render_footer(self, width: int) -> Iterator[Content]:
        yield from self._render_mismatches(self._approval.mismatches[MAX_DESCRIBED:], width)
        yield from super().render_footer(width)

    def _render_mismatches(self, mismatches: Sequence[Mismatch], width: int) -> Iterator[Content]:
        names = abbreviate_addresses({item.package.provider.address for item in self._approval.mismatches})
        for mismatch in mismatches:
            yield from render_facts(_list_facts(mismatch, names[mismatch.package.provider.address]), width)


def _list_facts(mismatch: Mismatch, name: str) -> Iterator[Fact]:
    package, diff = mismatch
    origin = package.provider.address.hostname.display
    yield Fact("Package", render_plain(f"{name} {package.provider.entry.version}, {format_platforms(package)}"))

    if package.status is MirrorStatus.REPACKAGED:
        yield Fact("Signer", Content("none: the mirror has made its own archive"))
        yield Fact("Differs", render_plain(f"only the archive. Its files are those on {origin}"))
        return
    yield Fact("Signer", Content("none: this is the mirror's own build"))
    if package.status is MirrorStatus.MIRROR_ONLY:
        yield Fact("Compared", render_plain(f"no: {origin} has no such package"))
        return
    if diff is None:
        yield Fact("Differs", render_plain(package.detail))
        return
    differing = len(diff.files) + diff.omitted
    files = format_count(differing + diff.unchanged, "file")
    yield Fact("Differs", render_plain(f"{differing:,} of {files}, compared with {origin}"))
