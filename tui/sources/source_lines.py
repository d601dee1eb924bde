"""Build and render the rows of the source list."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping

from msgspec import Struct
from textual.content import Content

from lockwarden.core.audit.source_specs import SourceSpec, name_sources
from lockwarden.core.cli_config.describe_methods import selection_words
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceAnswer, SourceRef
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.amounts import counted
from lockwarden.tui.render.hints import on_screen
from lockwarden.tui.render.prose import QUIET, hanging, sentence
from lockwarden.tui.render.styles import OUTCOMES, TONES, WAITING, Look
from lockwarden.tui.render.text import plain, shorten, spaced
from lockwarden.tui.state.source_choice import SourceChoice


class SourceLine(Struct, frozen=True, kw_only=True):
    """A source and its latest result."""

    spec: SourceSpec
    ref: SourceRef
    look: Look
    said: str
    configured: str = ""
    """The source's rules and location in the CLI configuration. Empty if the user added it."""
    serves: bool | None = None
    """Whether the source serves the selected provider. None if all sources serve all providers."""


def source_lines(
    choice: SourceChoice, asked: tuple[SourceSpec, ...], review: Review | None, selected: ProviderAddress | None = None
) -> tuple[SourceLine, ...]:
    """Return a row for each source in the draft. `audited` lists the sources used by the last audit."""
    ids = {spec: ref.id for spec, ref in zip(asked, name_sources(asked), strict=True)}
    has_routing = selected is not None and any(spec.method is not None for spec in choice.sources)
    rows: list[SourceLine] = []
    for spec, ref in zip(choice.sources, name_sources(choice.sources), strict=True):
        indicator, status = _said(_answers(review, ids.get(spec, "")))
        rows.append(
            SourceLine(
                spec=spec,
                ref=ref,
                look=indicator,
                said=status,
                configured=f"{selection_words(spec.method)}, {spec.method.origin}" if spec.method is not None else "",
                serves=_serves(spec, selected, _audit_of(review, selected), ids) if selected and has_routing else None,
            )
        )
    return tuple(rows)


def _audit_of(review: Review | None, address: ProviderAddress | None) -> Audit | None:
    providers = () if review is None else review.providers
    return next((provider.audit for provider in providers if provider.address == address), None)


def _serves(spec: SourceSpec, address: ProviderAddress, audit: Audit | None, ids: Mapping[SourceSpec, str]) -> bool:
    """Return True if the audit queried this source for the provider, falling back to the source's patterns."""
    if audit is not None and spec in ids:
        return any(result.source.id == ids[spec] for result in audit.source_answers)
    return spec.method is None or spec.method.selects(address)


def _answers(review: Review | None, source: str) -> list[SourceAnswer]:
    audits = (
        [provider.audit for provider in review.providers if provider.audit is not None] if review is not None else []
    )
    return [result for audit in audits for result in audit.source_answers if result.source.id == source]


def _said(source_answers: list[SourceAnswer]) -> tuple[Look, str]:
    if not source_answers:
        return WAITING, "not queried yet"
    outcomes = Counter(result.outcome for result in source_answers)
    worst = next(outcome for outcome in reversed(Outcome) if outcomes[outcome])
    if worst is Outcome.ANSWERED:
        return OUTCOMES[worst], f"responded for {counted(len(source_answers), 'provider')}"
    parts = [f"{outcomes[outcome]} {outcome.label}" for outcome in Outcome if outcomes[outcome]]
    detail = next(
        (result.detail for result in source_answers if result.outcome is worst and result.detail),
        "",
    )
    return OUTCOMES[worst], ", ".join(parts) + (f": {on_screen(detail)}" if detail else "")


def drawn_source(line: SourceLine, width: int, selected: str) -> Content:
    """Render a source's name, kind, location, latest result and configuration."""
    name = plain(shorten(line.ref.id, width // 2), "bold")
    kind = plain("" if line.ref.kind == line.ref.id else line.ref.kind.label, QUIET)
    available = width - name.cell_length - kind.cell_length - 6
    location = (
        plain(shorten(line.ref.location, available))
        if available > 8 and line.ref.location != line.ref.id
        else Content("")
    )
    status = next(sentence(line.look, line.said, max(10, width - 4)))
    details = [status, *_configured(line, max(10, width - 4), selected)]
    return Content("\n").join([spaced(name, kind, location), *(Content("  ") + content for content in details)])


def _configured(line: SourceLine, width: int, selected: str) -> Iterator[Content]:
    if line.configured:
        yield from hanging(Content("  "), plain(line.configured, QUIET), width)
    if line.serves is not None:
        message = f"serves {selected}" if line.serves else f"not used for {selected}"
        yield from sentence(TONES[Tone.FOR if line.serves else Tone.NOTE], message, width)
