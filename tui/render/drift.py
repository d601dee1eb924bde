"""Render how one lock file differs from the others."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from textual.content import Content

from lockwarden.core.reports.text.drift import DRIFT_LABELS, format_both_registries_paths, format_both_registries_title
from lockwarden.core.review.checks.drift import Drift, DriftVariant
from lockwarden.core.values import Hash
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.tui.render.prose import QUIET, render_heading, render_message, wrap_hanging
from lockwarden.tui.render.root_names import name_root
from lockwarden.tui.render.styles import ColorRole, Indicator
from lockwarden.tui.render.text import measure_width, render_plain
from lockwarden.tui.state.files import Files

DRIFT: Final = Indicator("≠", ColorRole.WARNING)
NO_DRIFT: Final = Indicator("·", ColorRole.MUTED)
_MAX_EXAMPLES: Final = 3
"""The maximum number of paths or hashes in one message."""
_MAX_DRIFT_ENTRIES: Final = 10


def render_file_drift(files: Files, width: int) -> Iterator[Content]:
    """Render the selected file's providers that other files lock differently."""
    session = files.sessions[files.current]
    drifts, duplicates = files.get_drifts(session), files.get_registry_duplicates(session)
    if session.review is None or not (drifts or duplicates):
        text = "No other lock file has different versions or hashes for the providers of this root."
        yield from wrap_hanging(Content(""), Content(text), width)
        return

    if duplicates:
        yield from render_heading(f"Locked from both registries: {format_count(len(duplicates), 'provider')}", width)
    for duplicate in duplicates:
        yield from render_message(DRIFT, format_both_registries_title(duplicate), width)
        for text in format_both_registries_paths(duplicate):
            yield from wrap_hanging(Content("  "), render_plain(text, QUIET), width)

    if drifts:
        yield from render_heading(f"Locked differently in other files: {format_count(len(drifts), 'provider')}", width)
    for drift in drifts:
        yield from render_drift(drift, session.review.lock_file.path, width)


def render_drift(drift: Drift, path: str, width: int) -> Iterator[Content]:
    """Render how other files lock this provider, one line per variant."""
    current = drift.find_variant(path)
    if current is None:
        return
    differences = " and ".join(DRIFT_LABELS[kind] for kind in current.kinds)
    suffix = f" and differs from most lock files ({differences})" if current.is_notable else ""
    yield from render_message(
        DRIFT if current.is_notable else NO_DRIFT,
        f"this file locks {drift.address} at {current.version}{suffix}",
        width,
    )
    others = [variant for variant in drift.variants if variant is not current]
    for variant in others[:_MAX_DRIFT_ENTRIES]:
        yield from wrap_hanging(Content("  "), render_plain(_describe_variant(variant, current), QUIET), width)
    if len(others) > _MAX_DRIFT_ENTRIES:
        yield Content.styled(f"  and {format_count(len(others) - _MAX_DRIFT_ENTRIES, 'more difference')}", QUIET)


def _describe_variant(variant: DriftVariant, current: DriftVariant) -> str:
    locations = f"{format_count(len(variant.paths), 'other file')}: {_format_paths(variant.paths)}"
    if variant.version != current.version:
        return f"{variant.version} in {locations}"
    extra, missing = variant.hashes - current.hashes, current.hashes - variant.hashes
    parts = []
    if extra:
        parts.append(f"this file lacks {format_count(len(extra), 'hash', 'hashes')} ({_format_hashes(extra)})")
    if missing:
        parts.append(
            f"this file has {format_count(len(missing), 'extra hash', 'extra hashes')} ({_format_hashes(missing)})"
        )
    return f"the same version in {locations}. By comparison, {' and '.join(parts)}"


def _format_paths(texts: Iterable[str]) -> str:
    return summarize_names((name_root(Path(path)) for path in texts), _MAX_EXAMPLES)


def _format_hashes(hashes: Iterable[Hash]) -> str:
    texts = sorted(hash_.text for hash_ in hashes)
    return summarize_names((f"{text[:15]}…" if measure_width(text) > 16 else text for text in texts), _MAX_EXAMPLES)
