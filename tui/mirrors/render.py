"""Render the comparison of a mirror with the origin registry."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final

from textual.content import Content

from lockwarden.core.reports.model.grouping import abbreviate_addresses
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import QUIET, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import DASH, ColorRole, Indicator
from lockwarden.tui.render.text import join_spaced, measure_width, render_plain, shorten, shorten_hash, shorten_start

_INDICATORS: Final = {
    MirrorStatus.DIFFERENT: Indicator("✗", ColorRole.ERROR),
    MirrorStatus.REJECTED: Indicator("✗", ColorRole.ERROR),
    MirrorStatus.REPACKAGED: Indicator("▲", ColorRole.WARNING),
    MirrorStatus.MIRROR_ONLY: Indicator("▲", ColorRole.WARNING),
    MirrorStatus.UNCHECKED: Indicator("?", ColorRole.WARNING),
    MirrorStatus.IDENTICAL: Indicator("✓", ColorRole.SUCCESS),
    MirrorStatus.MISSING: Indicator(DASH, ColorRole.MUTED),
}
_COUNT_LABELS: Final = {
    MirrorStatus.IDENTICAL: "identical to the registry's",
    MirrorStatus.MISSING: "not mirrored (no approval needed)",
}
_PLATFORM_WIDTH: Final = 13
_FIXED_COLUMNS_WIDTH: Final = 46
_INTRODUCTION: Final = (
    "Enter the mirror's URL or directory, and press enter.",
    "Review how its packages compare with the origin registry.",
    "Approve the packages. You see a preview before anything is written.",
)


def render_introduction(width: int) -> Iterator[Content]:
    for number, step in enumerate(_INTRODUCTION, start=1):
        yield from wrap_hanging(Content.styled(f"{number}. ", QUIET), render_plain(step), width)


def render_counts(packages: Sequence[MirrorPackage], width: int) -> Iterator[Content]:
    counts = Counter(package.status for package in packages for _ in package.platforms or (None,))
    parts = (
        Content.styled(
            f"{_INDICATORS[status].glyph} {count} {_COUNT_LABELS.get(status, status)}", _INDICATORS[status].style
        )
        for status, count in counts.items()
    )
    return wrap_hanging(Content("Packages: "), join_spaced(*parts), width)


def format_release(package: MirrorPackage) -> str:
    return f"{format_provider_name(package.provider.address)} {package.provider.entry.version}"


def format_platforms(package: MirrorPackage) -> str:
    platforms = package.platforms
    return str(platforms[0]) if len(platforms) == 1 else f"{len(platforms) or 'all'} platforms"


def is_selectable(package: MirrorPackage) -> bool:
    return package.status is MirrorStatus.IDENTICAL or package.status.needs_reason


def render_rows(packages: Sequence[MirrorPackage], selected: frozenset[int], width: int) -> Iterator[Content]:
    """Render one aligned line per package. `selected` holds indexes into `packages`."""
    providers = abbreviate_addresses({package.provider.address for package in packages})
    names = [f"{providers[package.provider.address]} {package.provider.entry.version}" for package in packages]
    longest = max(map(measure_width, names), default=0)
    name_width = min(longest, max(16, width - _FIXED_COLUMNS_WIDTH))
    for index, package in enumerate(packages):
        indicator = _INDICATORS[package.status]
        name = shorten_start(names[index], name_width)
        style = QUIET if package.status is MirrorStatus.MISSING else ""
        missing = {hash_.scheme for hash_ in package.required_hashes - package.provider.entry.hash_set}
        addition = f"adds {'+'.join(sorted(missing)) or 'none'}" if index in selected else ""
        if index in selected and len(package.uses) > 1:
            addition += f" in {format_count(sum(not use.locked for _, use in package.uses), 'root')}"
        state = "approved" if package.approved else "locked" if package.locked else addition
        yield Content.assemble(
            "[x] " if index in selected else "[ ] " if is_selectable(package) else "    ",
            (f"{indicator.glyph} {package.status:<12} ", indicator.style),
            (name + " " * (name_width - measure_width(name) + 2), style),
            (f"{shorten(format_platforms(package), _PLATFORM_WIDTH):<{_PLATFORM_WIDTH}}  ", style),
            (state, QUIET),
        ).truncate(width, ellipsis=True)


def render_detail(package: MirrorPackage, width: int, *, is_selected: bool) -> Iterator[Content]:
    """Explain a package's status and what the user can do about it."""
    yield from render_message(_INDICATORS[package.status], package.detail, width)
    yield from render_hint(_suggest_action(package, is_selected=is_selected), width, prefix="→ ")
    for label, facts in (("origin", package.at_origin), ("mirror", package.on_mirror)):
        if facts is not None and (
            hash_ := facts.zh if package.status is MirrorStatus.REPACKAGED else facts.h1_directory
        ):
            yield render_plain(f"  {label}  {shorten_hash(hash_.text, width - 10)}", QUIET)


def _suggest_action(package: MirrorPackage, *, is_selected: bool) -> str:
    if package.status.needs_reason and not package.approved:
        step = "Press ⟨select package⟩ to select it for approval, which needs a reason"
        if is_selected:
            step = "Selected. Press ⟨approve mirror⟩ to approve"
        if package.at_origin:
            step += ". Press ⟨mirror diff⟩ to compare the files"
        return expand_keys(step)
    if package.status is MirrorStatus.MISSING:
        return "upload these packages to the mirror if `init` needs to install them"
    return package.hint


def _describe_next_step(selected: Sequence[MirrorPackage], packages: Sequence[MirrorPackage]) -> str:
    if not any(map(is_selectable, packages)):
        return expand_keys(
            "nothing to approve: every package is missing, rejected or unchecked. Press ⟨edit mirror⟩ to "
            "change the URL or retry"
        )
    if not selected:
        return expand_keys("press ⟨select package⟩ to select the packages to approve")
    # Approving only the preselected packages would leave the very hashes that fail the check.
    failing = [package for package in packages if package.locked and package.status.needs_reason]
    for package in failing:
        is_selected = any(package is item for item in selected)
        if not package.approved and not is_selected:
            step = expand_keys("Move to it and press ⟨select package⟩ to select it")
            return f"{format_release(package)} ({format_platforms(package)}) would still fail. {step}"
    exceptions = sum(package.status.needs_reason and not package.approved for package in selected)
    unlocked = sum(not package.locked for package in selected)
    if exceptions or unlocked:
        return expand_keys(f"press ⟨approve mirror⟩ to approve {format_count(exceptions or unlocked, 'package')}")
    if left := sum(package.status.needs_reason and not package.approved for package in packages):
        return expand_keys(f"{format_count(left, 'package')} left to review. Press ⟨select package⟩ to select one")
    return expand_keys("every package is locked already. Press ⟨approve mirror⟩ to save the mirror in the policy")


def render_next_step(
    selected: Sequence[MirrorPackage], packages: Sequence[MirrorPackage], save_source: bool, width: int
) -> Iterator[Content]:
    option = expand_keys("Save the mirror in the policy for colleagues and CI (⟨save mirror⟩ to toggle)")
    yield from wrap_hanging(Content("[x] " if save_source else "[ ] "), render_plain(option), width)
    step = render_plain(_describe_next_step(selected, packages), "bold")
    yield from wrap_hanging(Content.styled("→ ", "$text-accent"), step, width)


def render_mismatches(packages: Sequence[MirrorPackage], width: int) -> Iterator[Content]:
    """List the packages that need a reason, with the hashes that the approval will cover."""
    for package in packages:
        text = f"{format_release(package)} ({format_platforms(package)}): {package.detail}"
        yield from render_message(_INDICATORS[package.status], text, width)
        for row in package.rows:
            yield from wrap_hanging(Content("  "), render_plain(row.hash.text, QUIET), width)
