"""Render each kind of difference with its count, for the review, the reason dialog and the preview."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final

from textual.content import Content

from lockwarden.core.reports.model.grouping import abbreviate_addresses
from lockwarden.core.review.mirrors.comparison import MirrorPackage
from lockwarden.core.review.mirrors.groups import GroupKind, PackageGroup, count_packages
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.tui.mirrors.differences import WORDINGS, describe_difference, format_platforms
from lockwarden.tui.render.prose import wrap_hanging
from lockwarden.tui.render.text import measure_width, render_plain, shorten

_SMALL_GROUP: Final = 6
_GLYPH_WIDTH: Final = 2
_SEPARATOR: Final = " · "


def render_groups(groups: Sequence[PackageGroup], width: int, height: int) -> list[Content]:
    """Use the most detailed format that fits. Each `GroupKind` keeps a line, even if that exceeds `height`."""
    # 1. There is no limit to the ways in which other files can differ, so those groups may have to share lines.
    indexes = [index for index, group in enumerate(groups) if group.difference.kind is GroupKind.OTHER_FILES]
    shared: list[Content] = []
    if len(groups) > height and len(indexes) > 1:
        room = max(1, height - (len(groups) - len(indexes)))
        shared = _render_side_by_side([groups[index] for index in indexes], width, room)
        groups = [group for group in groups if group.difference.kind is not GroupKind.OTHER_FILES]

    # 2. The other groups name their members in the room that is free.
    heights = _share_lines(groups, width, height - len(shared))
    blocks = [_fit_group(group, width, lines) for group, lines in zip(groups, heights, strict=True)]
    if shared:
        blocks.insert(indexes[0], shared)
    return [line for block in blocks for line in block]


def render_groups_in_full(groups: Sequence[PackageGroup], width: int) -> Iterator[Content]:
    for group in groups:
        yield from _render_group(group, width, _name_packages(group))


def _share_lines(groups: Sequence[PackageGroup], width: int, height: int) -> list[int]:
    """Return each group's height. Serious groups of several releases lose lines last, starting with the tallest."""
    heights = [len(list(_render_group(group, width, _name_members(group)))) for group in groups]
    needs_room = [_is_serious(group) and len(_split_by_release(group)) > 1 for group in groups]
    while sum(heights) > max(height, len(groups)):
        tall = [index for index, lines in enumerate(heights) if lines > 1]
        minor = [index for index in tall if not needs_room[index]]
        heights[max(reversed(minor or tall), key=lambda index: heights[index])] -= 1
    return heights


def _is_serious(group: PackageGroup) -> bool:
    return group.difference.kind < GroupKind.OTHER_FILES


def describe_group(group: PackageGroup) -> str:
    count = count_packages(group.packages)
    return f"{count:,} {describe_difference(group.difference, count)}"


def _name_members(group: PackageGroup) -> str:
    if len(group.packages) <= _SMALL_GROUP:
        return _name_packages(group)
    # A swapped executable must not hide among the own builds of other releases.
    if _is_serious(group):
        return ", ".join(_list_releases(group))
    # Most causes of a rejection concern a whole release, so the user has to act on that release.
    if group.difference.kind is GroupKind.REJECTED:
        return ", ".join(_list_releases(group))
    return ""


def _list_releases(group: PackageGroup) -> list[str]:
    """The release with the fewest packages comes first, because it is the likeliest exception."""
    names = []
    for release, packages in _split_by_release(group):
        members = format_count(count_packages(packages), "package")
        if len(packages) == 1:
            members = format_platforms(packages[0])
        names.append(f"{release} ({members})")
    return names


def _name_packages(group: PackageGroup) -> str:
    releases = _split_by_release(group)
    return ", ".join(f"{release} ({', '.join(map(format_platforms, packages))})" for release, packages in releases)


def _split_by_release(group: PackageGroup) -> list[tuple[str, list[MirrorPackage]]]:
    """Return the rarest release first. Among equals, the rarest provider comes first."""
    counts = Counter(package.provider.address for package in group.packages)
    providers = abbreviate_addresses(counts)
    by_release: dict[str, list[MirrorPackage]] = {}
    for package in sorted(group.packages, key=lambda package: counts[package.provider.address]):
        release = f"{providers[package.provider.address]} {package.provider.entry.version}"
        by_release.setdefault(release, []).append(package)
    return sorted(by_release.items(), key=lambda item: len(item[1]))


def _render_glyph(kind: GroupKind) -> Content:
    indicator = WORDINGS[kind].indicator
    return Content.styled(f"{indicator.glyph} ", indicator.style)


def _render_text(group: PackageGroup, names: str) -> Content:
    text = render_plain(describe_group(group), WORDINGS[group.difference.kind].style)
    if names:
        return text + render_plain(f": {names}")
    if group.difference.kind is GroupKind.OTHER_FILES:
        return text + Content(" (same executable)")
    return text


def _render_group(group: PackageGroup, width: int, names: str) -> Iterator[Content]:
    return wrap_hanging(_render_glyph(group.difference.kind), _render_text(group, names), width)


def _fit_group(group: PackageGroup, width: int, height: int) -> list[Content]:
    """Name as many releases as fit, and count the others."""
    in_full = list(_render_group(group, width, _name_members(group)))
    if len(in_full) <= height:
        return in_full

    releases = _list_releases(group)
    shortest = _render_glyph(group.difference.kind) + _render_text(group, summarize_names(releases, 1))
    fitting = [shortest.truncate(width, ellipsis=True)]
    for count in range(1, len(releases) + 1):
        lines = list(_render_group(group, width, summarize_names(releases, count)))
        if len(lines) > height:
            break
        fitting = lines
    return fitting


def _render_side_by_side(groups: Sequence[PackageGroup], width: int, height: int) -> list[Content]:
    """Describe as many groups as fit, and count the packages of the others."""
    room = width - _GLYPH_WIDTH
    texts = [shorten(describe_group(group), room) for group in groups]
    lines = _fill_lines(texts, room)
    while len(lines) > height:
        texts.pop()
        rest = groups[len(texts) :]
        count = sum(len(group.packages) for group in rest)
        remainder = f"{count:,} with {format_count(len(rest), 'other file change')}"
        lines = _fill_lines([*texts, remainder], room)
    return [_render_glyph(GroupKind.OTHER_FILES) + render_plain(line) for line in lines]


def _fill_lines(texts: Sequence[str], width: int) -> list[str]:
    lines: list[str] = []
    for text in texts:
        if lines and measure_width(lines[-1] + _SEPARATOR + text) <= width:
            lines[-1] += _SEPARATOR + text
        else:
            lines.append(text)
    return lines
