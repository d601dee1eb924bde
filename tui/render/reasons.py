"""Render the reasons for a verdict, and provider information, in the reason pane."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from msgspec import Struct
from msgspec.structs import replace
from textual.content import Content

from lockwarden.core.evidence.source_answers import Audit, Problem, format_source
from lockwarden.core.policy.model import Policy
from lockwarden.core.reports.model.configuration_lines import format_configuration_line
from lockwarden.core.reports.model.policy_lines import describe_context
from lockwarden.core.reports.model.result import UsedConfiguration
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.signers.archive_signers import find_archive_signers
from lockwarden.core.review.signers.oci_chains import describe_chain_steps, find_oci_chains
from lockwarden.core.review.signers.trusted_keys import get_key_standing
from lockwarden.core.review.verdicts.reasons import Tone, format_fingerprint
from lockwarden.core.values import ProviderAddress, Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.signing_keys import KeySeen
from lockwarden.tui.render.prose import QUIET, render_evidence, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.styles import KEYS, REMOVED, SEVERITIES, TONES, WAITING, Indicator, describe_source_result
from lockwarden.tui.render.text import join_lines, join_spaced, render_plain
from lockwarden.tui.state.progress import ProviderProgress


def format_provider_name(address: ProviderAddress) -> str:
    """Return the short address, adding the ASCII form of an internationalized host to expose look-alike letters."""
    ascii_suffix = f" ({address.hostname.ascii})" if address.hostname.international else ""
    return f"{address.short}{ascii_suffix}"


def describe_hash_location(row: HashRow) -> str:
    """Describe a hash's line in the lock file and whether it was added or removed."""
    location = "not in the lock file" if row.line is None else f"line {row.line}"
    return location if row.moved is None else f"{location}, {row.moved} in this change"


class FileNote(Struct, frozen=True, kw_only=True):
    """A message about the lock file as a whole."""

    indicator: Indicator
    text: str
    hint: str = ""

    @classmethod
    def from_problem(cls, problem: Problem | Diagnostic) -> FileNote:
        text, hint = (problem.message, problem.hint) if isinstance(problem, Problem) else (str(problem), "")
        if isinstance(problem, Problem) and problem.path:
            text = f"{problem.path}:{problem.line}: {text}"
        return cls(indicator=SEVERITIES[problem.severity], text=text, hint=hint)


def collect_file_notes(review: Review, provider: ProviderReview | None = None) -> tuple[FileNote, ...]:
    """Return file-level problems and warnings, removed providers and the review context.

    The problems that concern `provider` are left out, because its explanation starts with them.
    """
    own = () if provider is None else review.get_configuration_problems(provider)
    problems = [problem for problem in review.problems if problem not in own]
    removed = (
        FileNote(
            indicator=REMOVED,
            text=f"{format_provider_name(entry.address)} {entry.version} was removed from the lock file",
        )
        for entry in review.removed
    )
    context_note = FileNote(
        indicator=SEVERITIES[Severity.NOTE], text=f"checked against: {describe_context(review.context)}"
    )
    return (*_build_notes([*problems, *review.lock_file.warnings]), *removed, context_note)


def collect_configuration_notes(configuration: UsedConfiguration | None, notes: Iterable[str]) -> tuple[FileNote, ...]:
    """Describe the CLI configuration in use and any parts that were ignored."""
    indicator = SEVERITIES[Severity.NOTE]
    source_notes = (
        () if configuration is None else (FileNote(indicator=indicator, text=format_configuration_line(configuration)),)
    )
    return (*source_notes, *(FileNote(indicator=indicator, text=note) for note in notes))


def collect_banner_notes(review: Review) -> tuple[FileNote, ...]:
    """Return the notes to show regardless of the selected provider, most severe first."""
    warnings = (warning for warning in review.lock_file.warnings if warning.severity is not Severity.NOTE)
    return _build_notes([*review.problems, *warnings])


def _build_notes(file_problems: Iterable[Problem | Diagnostic]) -> tuple[FileNote, ...]:
    order = list(Severity)
    return tuple(
        FileNote.from_problem(problem)
        for problem in sorted(file_problems, key=lambda problem: order.index(problem.severity))
    )


def render_hash_explanation(provider: ProviderReview, row: HashRow, width: int) -> Content:
    """Render a verdict's reasons, decisive ones first, followed by any OCI chains."""
    return join_lines(*_render_hash_lines(provider, row, width))


def _render_hash_lines(provider: ProviderReview, row: HashRow, width: int) -> Iterator[Content]:
    title = join_spaced(render_plain(row.hash.text, "bold"), Content.styled(describe_hash_location(row), QUIET))
    yield from wrap_hanging(Content(""), title, width)
    if signers := find_archive_signers(row, provider.rows):
        yield from render_message(TONES[Tone.FOR], f"computed from an archive signed by {', '.join(signers)}", width)
    # The pane can be as short as six lines, so the main reason and the hints go above all digests and URLs.
    hints = [reason for reason in row.reasons if reason.tone is Tone.ADVICE]
    facts = [reason for reason in row.reasons if reason.tone is not Tone.ADVICE]
    leading = (*facts[:1], *hints)
    for reason in leading:
        yield from render_message(TONES[reason.tone], reason.text, width)
    for reason in leading:
        yield from render_evidence(reason.evidence, width, wrap=False)
    yield from render_reasons(replace(row, reasons=tuple(facts[1:])), width, wrap=False)
    if provider.audit is not None:
        yield from render_oci_chains(provider.audit, row, width)


def render_oci_chains(audit: Audit, row: HashRow, width: int) -> Iterator[Content]:
    """Render the steps from each OCI registry to the package."""
    for result, chain in find_oci_chains(audit, row.hash):
        yield from render_message(
            TONES[Tone.NOTE],
            f"the OCI mirror {result.source.id} serves the {chain.platform} package under this tag and these digests",
            width,
        )
        steps = tuple(f"{name} {value}" for name, value in describe_chain_steps(result, chain))
        yield from render_evidence(steps, width, wrap=False)


def render_reasons(row: HashRow, width: int, *, wrap: bool) -> Iterator[Content]:
    for reason in row.reasons:
        yield from render_message(TONES[reason.tone], reason.text, width)
        yield from render_evidence(reason.evidence, width, wrap=wrap)


def render_provider_explanation(
    provider: ProviderReview,
    progress: ProviderProgress,
    file_notes: tuple[FileNote, ...],
    width: int,
    *,
    review_context: ReviewContext = EMPTY_CONTEXT,
) -> Content:
    """Render a provider's problems, sources and keys, followed by notes about the lock file."""
    return join_lines(*_render_provider_lines(provider, progress, file_notes, width, review_context))


def _render_provider_lines(
    provider: ProviderReview,
    progress: ProviderProgress,
    file_notes: tuple[FileNote, ...],
    width: int,
    review_context: ReviewContext,
) -> Iterator[Content]:
    yield from render_file_notes(_build_notes(review_context.get_entry_problems(provider.address)), width)
    yield from render_provider_problems(provider, width)
    yield from wrap_hanging(Content(""), render_entry_line(provider), width)
    if provider.audit is None:
        yield from render_message(WAITING, progress.summary or "waiting", width)
    else:
        yield from render_source_results(provider, width)
        yield from render_published_keys(provider.audit, width, review_context.policy)
    yield from render_file_notes(file_notes, width)


def render_entry_line(provider: ProviderReview) -> Content:
    entry = provider.entry
    return join_spaced(
        render_plain(f"{format_provider_name(entry.address)} {entry.version}", "bold"),
        render_plain(f"constraints {entry.constraints}" if entry.constraints else "", QUIET),
        Content.styled(f"line {entry.line}", QUIET),
    )


def render_provider_problems(provider: ProviderReview, width: int) -> Iterator[Content]:
    for problem in provider.problems:
        yield from render_message(SEVERITIES[problem.severity], problem.message, width)
        yield from render_hint(problem.hint, width, prefix="  ")


def render_source_results(provider: ProviderReview, width: int) -> Iterator[Content]:
    for result in () if provider.audit is None else provider.audit.source_answers:
        indicator, label = describe_source_result(provider, result)
        source = format_source(result.source.id, provider.address)
        prefix = "" if result.detail.startswith(f"{source} ") else source
        text = ": ".join(part for part in (prefix, label or "responded", result.detail) if part)
        yield from render_message(indicator, text, width)


def render_published_keys(audit: Audit, width: int, policy: Policy) -> Iterator[Content]:
    """Render each published key with its signatures and trust status."""
    for key, status in iter_published_keys(audit):
        body = join_spaced(
            render_plain(format_fingerprint(key.fingerprint)),
            render_plain(", ".join(key.user_ids[:1]) or "no user ID"),
            render_plain(status, QUIET),
            render_plain(get_key_standing(policy, audit.address, key.fingerprint).text),
        )
        yield from wrap_hanging(Content.assemble((KEYS[key.state].glyph, KEYS[key.state].style), " "), body, width)


def iter_published_keys(audit: Audit) -> Iterator[tuple[KeySeen, str]]:
    """Yield each published key once, with a summary of its signatures."""
    states: dict[str, list[str]] = {}
    for result in audit.source_answers:
        for signature in result.signatures:
            for evaluation in signature.judgements:
                if evaluation.fingerprint:
                    text = f"{signature.document.name}: {evaluation.state.label}"
                    states.setdefault(evaluation.fingerprint, []).append(text)
    by_fingerprint = {key.fingerprint: key for result in audit.source_answers for key in result.keys}
    for fingerprint, key in by_fingerprint.items():
        signed = dict.fromkeys(states.get(fingerprint, ["listed by the registry, but did not sign this release"]))
        yield key, ", ".join([f"{key.state.label} key", *signed])


def render_file_notes(file_notes: Iterable[FileNote], width: int) -> Iterator[Content]:
    for note in file_notes:
        yield from render_message(note.indicator, note.text, width)
        yield from render_hint(note.hint, width, prefix="  ")
