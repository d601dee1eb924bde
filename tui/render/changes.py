"""Render version bumps and the reasons why a change would fail against HEAD."""

from collections.abc import Iterable, Iterator
from typing import Final

from textual.content import Content

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.review.bumps import Bump
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.values import Platform, Severity
from lockwarden.core.values.platforms import by_popularity
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import render_message, wrap_hanging
from lockwarden.tui.render.styles import SEVERITIES, TONES, Indicator
from lockwarden.tui.render.text import join_spaced, render_plain

_GOOD: Final = TONES[Tone.FOR]
_UNKNOWN: Final = TONES[Tone.OPEN]
_WARNING: Final = SEVERITIES[Severity.WARNING]


def render_bump(bump: Bump, width: int, *, key_hint: bool = True) -> Iterator[Content]:
    """Render the versions and signers on one line, and the platforms on another."""
    indicator, text = _compare_signers(bump)
    if key_hint and indicator is _WARNING:
        text += expand_keys(" (⟨keys⟩ to inspect)")
    versions = render_plain(f"{bump.old.entry.version} → {bump.new.entry.version}", "bold")
    signers = render_plain(f"{indicator.glyph} {text}", indicator.style)
    yield from wrap_hanging(Content(""), join_spaced(versions, signers), width)
    yield from render_message(*_compare_platforms(bump), width)


def _compare_signers(bump: Bump) -> tuple[Indicator, str]:
    old, new = bump.old, bump.new
    if not new.signers:
        return _UNKNOWN, f"no verified GPG signature on {new.entry.version}"
    if not old.signers:
        return _UNKNOWN, f"cannot compare keys: no verified GPG signature on {old.entry.version}"
    if new.signers <= old.signers:
        return _GOOD, "same signing key"
    return _WARNING, "additional signing key" if new.signers & old.signers else "different signing key"


def _compare_platforms(bump: Bump) -> tuple[Indicator, str]:
    old, new = bump.old, bump.new
    gained = lost = frozenset[Platform]()
    if old.platforms is None or new.platforms is None:
        version = (old if old.platforms is None else new).entry.version
        indicator, parts = _UNKNOWN, [f"unknown for {version}"]
    else:
        gained, lost = new.platforms - old.platforms, old.platforms - new.platforms
        indicator = _WARNING if lost else _GOOD
        parts = [*_describe("removed", lost), *_describe("added", gained)] or [f"unchanged ({len(new.platforms)})"]
    if old.h1_platforms is not None and new.h1_platforms is not None:
        lost_h1 = old.h1_platforms - new.h1_platforms - lost
        parts += _describe("h1 hash removed for", lost_h1)
        parts += _describe("h1 hash added for", new.h1_platforms - old.h1_platforms - gained)
        fewer = bool(lost_h1)
    else:
        parts += _describe("h1 hash locked for", new.h1_platforms or ())
        if old.h1_count != new.h1_count:
            parts.append(f"number of h1 hashes {old.h1_count} → {new.h1_count}")
        fewer = new.h1_count < old.h1_count
    return _WARNING if fewer else indicator, f"platforms: {'; '.join(parts)}"


def _describe(label: str, platforms: Iterable[Platform]) -> list[str]:
    names = ", ".join(map(str, sorted(platforms, key=by_popularity)))
    return [f"{label} {names}"] if names else []


def describe_head_rejection(review: Review) -> str:
    """Name the uncommitted changes that are errors only with `--base HEAD`. Empty if there are none."""
    if not review.context.view_only:
        return ""
    codes = [change.kind.code for provider in review.providers for change in provider.changes if change.relaxed]
    codes += (problem.code for problem in _list_head_file_errors(review))
    titles = ", ".join(describe_problem_code(code).title for code in dict.fromkeys(codes))
    return titles and f"a check against HEAD would fail: {titles}"


def render_head_file_errors(review: Review, width: int) -> Iterator[Content]:
    """Render the errors against HEAD that concern the whole file, such as a removed entry."""
    for problem in _list_head_file_errors(review):
        yield from render_message(
            SEVERITIES[Severity.ERROR], f"a check against HEAD would fail: {problem.message}", width
        )


def _list_head_file_errors(review: Review) -> list[Problem]:
    problems = () if review.context.committed is None else review.context.committed.problems
    return [problem for problem in problems if problem.severity is Severity.ERROR]
