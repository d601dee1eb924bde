"""Render version bumps and the reasons why a change would fail against HEAD."""

from collections.abc import Iterable, Iterator
from typing import Final

from textual.content import Content

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.review.bumps import Bump, SignerChange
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
    yield from wrap_hanging(Content(""), join_spaced(versions, signers, render_plain(bump.age)), width)
    yield from render_message(*_compare_platforms(bump), width)


def _compare_signers(bump: Bump) -> tuple[Indicator, str]:
    return {
        SignerChange.SAME: (_GOOD, "same signing key"),
        SignerChange.OLD_UNKNOWN: (
            _UNKNOWN,
            f"cannot compare keys: no verified GPG signature on {bump.old.entry.version}",
        ),
        SignerChange.NEW_UNKNOWN: (_UNKNOWN, f"no verified GPG signature on {bump.new.entry.version}"),
        SignerChange.ADDITIONAL: (_WARNING, "additional signing key"),
        SignerChange.DIFFERENT: (_WARNING, "different signing key"),
    }[bump.signer_change]


def _compare_platforms(bump: Bump) -> tuple[Indicator, str]:
    old, new = bump.old, bump.new
    gained = lost = frozenset[Platform]()
    indicator, parts = _GOOD, []
    if old.platforms is None or new.platforms is None:
        version = (old if old.platforms is None else new).entry.version
        indicator, parts = _UNKNOWN, [f"unknown for {version}"]
    else:
        gained, lost = new.platforms - old.platforms, old.platforms - new.platforms
        parts = [*_describe("removed", lost), *_describe("added", gained)]
    if old.h1_platforms is not None and new.h1_platforms is not None:
        has_lost_h1 = bool(bump.lost_h1 - lost)
        h1_parts = _describe("h1 lost for", bump.lost_h1 - lost)
        h1_parts += _describe("h1 added for", new.h1_platforms - old.h1_platforms - gained)
    else:
        has_lost_h1 = new.h1_count < old.h1_count
        h1_parts = [f"h1 hashes {old.h1_count} → {new.h1_count}"] if old.h1_count != new.h1_count else []
        h1_parts += _describe("h1 locked for", new.h1_platforms or ())
    if not parts and not has_lost_h1:
        parts = [f"unchanged ({len(new.platforms or ())})"]
    return _WARNING if lost or has_lost_h1 else indicator, f"platforms: {'; '.join((*parts, *h1_parts))}"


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
