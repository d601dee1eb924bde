"""Render how the selected packages compare with the user's own archives."""

from collections.abc import Iterator, Sequence
from typing import Final

from textual.content import Content

from lockwarden.core.review.mirrors.comparison import MirrorPackage
from lockwarden.core.review.mirrors.groups import PackageDiffs
from lockwarden.core.review.mirrors.own_archives import BuildMatch, OwnBuilds, compare_build, stays_selected
from lockwarden.tui.mirrors.differences import format_platforms
from lockwarden.tui.mirrors.render import format_release
from lockwarden.tui.render.prose import wrap_hanging
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.own_build_form import MARKS

_MAX_NAMED: Final = 3
"""A longer list would push the differences of the approved packages out of the dialog."""


def render_own_builds(
    packages: Sequence[MirrorPackage], builds: OwnBuilds, diffs: PackageDiffs, width: int
) -> Iterator[Content]:
    """Count the packages under each mark. Those that differ come first, and are always named."""
    for match, (glyph, label, style) in MARKS.items():
        for is_kept in (True, False):
            marked = [
                package
                for package in packages
                if compare_build(package, builds) is match and stays_selected(package, builds, diffs) is is_kept
            ]
            if not marked:
                continue
            effect = ", so left out"
            if is_kept:
                effect = "" if match is BuildMatch.SAME else ", but with the publisher's executable"
            text = render_plain(f"{len(marked):,} {label}{effect}", style)
            if match is BuildMatch.DIFFERENT or len(marked) <= _MAX_NAMED:
                text += render_plain(f": {_name(marked)}")
            yield from wrap_hanging(render_plain(f"{glyph} ", style), text, width)


def _name(packages: Sequence[MirrorPackage]) -> str:
    platforms: dict[str, list[str]] = {}
    for package in packages:
        platforms.setdefault(format_release(package), []).append(format_platforms(package))
    return ", ".join(f"{release} ({', '.join(names)})" for release, names in platforms.items())
