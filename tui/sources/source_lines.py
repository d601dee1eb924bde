"""Build and render the rows of the source list."""

from collections import Counter
from collections.abc import Iterator, Mapping
from itertools import islice
from typing import Final

from msgspec import Struct
from textual.content import Content

from lockwarden.core.audit.source_specs import SourceSpec, name_sources
from lockwarden.core.cli_config.describe_methods import describe_selection
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceRef, SourceResult
from lockwarden.core.review.mirrors.comparison import find_mismatching_providers
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.values import ProviderAddress, Severity
from lockwarden.core.values.amounts import summarize_names
from lockwarden.tui.render.hints import render_hint_text
from lockwarden.tui.render.prose import QUIET, render_message, wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import OUTCOMES, SEVERITIES, TONES, WAITING, Indicator
from lockwarden.tui.render.text import join_spaced, render_plain, shorten
from lockwarden.tui.state.source_choice import SourceChoice

_MAX_STATUS_LINES: Final = 3


class SourceLine(Struct, frozen=True, kw_only=True):
    """A source and its latest result."""

    spec: SourceSpec
    ref: SourceRef
    indicator: Indicator
    status: str
    configured: str = ""
    """The source's rules and location in the CLI configuration. Empty if the user added it."""
    serves: bool | None = None
    """Whether the source serves the selected provider. None if all sources serve all providers."""


def build_source_lines(
    choice: SourceChoice,
    audited: tuple[SourceSpec, ...],
    review: Review | None,
    selected: ProviderAddress | None = None,
) -> tuple[SourceLine, ...]:
    """Return a row for each source in the draft. `audited` lists the sources used by the last audit."""
    ids = {spec: ref.id for spec, ref in zip(audited, name_sources(audited), strict=True)}
    has_routing = selected is not None and any(spec.method is not None for spec in choice.sources)
    is_audited = review is not None and not any(provider.is_pending for provider in review.providers)
    rows: list[SourceLine] = []
    for spec, ref in zip(choice.sources, name_sources(choice.sources), strict=True):
        results = _collect_results(review, ids.get(spec, ""))
        indicator, status = _summarize_results(results)
        if is_audited and spec in ids and not results:
            indicator, status = SEVERITIES[Severity.NOTE], "not used for this lock file"
        if review is not None and (mismatching := find_mismatching_providers([review], spec.location)):
            failed = [address for address, severity in mismatching.items() if severity is Severity.ERROR]
            indicator = SEVERITIES[Severity.ERROR if failed else Severity.WARNING]
            names = ", ".join(map(format_provider_name, failed or mismatching))
            status = f"{'package' if failed else 'accepted'} mismatch: {names}; {status}"
        rows.append(
            SourceLine(
                spec=spec,
                ref=ref,
                indicator=indicator,
                status=status,
                configured=f"{describe_selection(spec.method)}, {spec.method.origin}"
                if spec.method is not None
                else "saved in the policy"
                if spec.saved
                else "",
                serves=_serves_provider(spec, selected, _find_audit(review, selected), ids)
                if selected and has_routing
                else None,
            )
        )
    return tuple(rows)


def _find_audit(review: Review | None, address: ProviderAddress | None) -> Audit | None:
    providers = () if review is None else review.providers
    return next((provider.audit for provider in providers if provider.address == address), None)


def _serves_provider(
    spec: SourceSpec, address: ProviderAddress, audit: Audit | None, ids: Mapping[SourceSpec, str]
) -> bool:
    """Return True if the audit queried this source for the provider, falling back to the source's patterns."""
    if audit is not None and spec in ids:
        return any(result.source.id == ids[spec] for result in audit.source_answers)
    return spec.method is None or spec.method.selects(address)


def _collect_results(review: Review | None, source: str) -> dict[ProviderAddress, SourceResult]:
    audits = (
        [provider.audit for provider in review.providers if provider.audit is not None] if review is not None else []
    )
    return {audit.address: result for audit in audits for result in audit.source_answers if result.source.id == source}


def _summarize_results(by_provider: Mapping[ProviderAddress, SourceResult]) -> tuple[Indicator, str]:
    results = by_provider.values()
    if not results:
        return WAITING, "not queried yet"
    outcomes = Counter(result.outcome for result in results)
    worst = next(outcome for outcome in reversed(Outcome) if outcomes[outcome])
    if worst is Outcome.ANSWERED:
        return OUTCOMES[worst], f"has {summarize_names([format_provider_name(address) for address in by_provider], 2)}"
    parts = [f"{outcomes[outcome]} {outcome.label}" for outcome in Outcome if outcomes[outcome]]
    detail = next((result.detail for result in results if result.outcome is worst and result.detail), "")
    return OUTCOMES[worst], f"providers: {', '.join(parts)}" + (f" ({render_hint_text(detail)})" if detail else "")


def render_source_line(line: SourceLine, width: int, selected: str) -> Content:
    """Render a source's name, kind, location, latest result and configuration."""
    name = render_plain(shorten(line.ref.id, width // 2), "bold")
    kind = render_plain("" if line.ref.kind == line.ref.id else line.ref.kind.label, QUIET)
    available = width - name.cell_length - kind.cell_length - 6
    location = (
        render_plain(shorten(line.ref.location, available))
        if available > 8 and line.ref.location != line.ref.id
        else Content("")
    )
    status = islice(render_message(line.indicator, line.status, max(10, width - 4)), _MAX_STATUS_LINES)
    details = [*status, *_render_configuration(line, max(10, width - 4), selected)]
    return Content("\n").join([join_spaced(name, kind, location), *(Content("  ") + content for content in details)])


def _render_configuration(line: SourceLine, width: int, selected: str) -> Iterator[Content]:
    if line.configured:
        yield from wrap_hanging(Content("  "), render_plain(line.configured, QUIET), width)
    if line.serves is not None:
        message = f"serves {selected}" if line.serves else f"not used for {selected}"
        yield from render_message(TONES[Tone.FOR if line.serves else Tone.NOTE], message, width)
