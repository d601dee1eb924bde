"""Render the reasons for a verdict, and information about a provider and its lock file."""

from collections.abc import Iterable, Iterator, Sequence

from msgspec import Struct
from textual.content import Content

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.authentication.evidence.source_answers import Audit, format_source
from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.reports.model.configuration_lines import format_configuration_line
from lockwarden.core.reports.model.hash_results import HashResult, get_hash_result
from lockwarden.core.reports.model.policy_lines import describe_context
from lockwarden.core.reports.model.result import UsedConfiguration
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProviderAddress, Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.mentions import mentions
from lockwarden.tui.render.hints import render_hint_text
from lockwarden.tui.render.prose import (
    QUIET,
    format_sentence,
    render_evidence,
    render_hint,
    render_message,
    wrap_hanging,
)
from lockwarden.tui.render.styles import (
    REMOVED,
    SEVERITIES,
    TONES,
    Indicator,
    describe_source_result,
    get_result_indicator,
)
from lockwarden.tui.render.text import join_spaced, render_plain
from lockwarden.tui.state.mismatches import find_mismatched_hashes, find_unapproved_source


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


def collect_file_notes(review: Review) -> tuple[FileNote, ...]:
    """Return file-level problems and warnings, removed providers and the review context."""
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
    problems = (problem for problem in review.problems if problem.ignored_by is None)
    return (*_build_notes([*problems, *review.lock_file.warnings]), *removed, context_note)


def collect_configuration_notes(configuration: UsedConfiguration | None, notes: Iterable[str]) -> tuple[FileNote, ...]:
    """Describe the CLI configuration in use and any parts that were ignored."""
    indicator = SEVERITIES[Severity.NOTE]
    source_notes = (
        () if configuration is None else (FileNote(indicator=indicator, text=format_configuration_line(configuration)),)
    )
    return (*source_notes, *(FileNote(indicator=indicator, text=note) for note in notes))


def _build_notes(file_problems: Iterable[Problem | Diagnostic]) -> tuple[FileNote, ...]:
    order = list(Severity)
    return tuple(
        FileNote.from_problem(problem)
        for problem in sorted(file_problems, key=lambda problem: order.index(problem.severity))
    )


def render_main_reason(
    provider: ProviderReview, row: HashRow, width: int, context: ReviewContext = EMPTY_CONTEXT
) -> Iterator[Content]:
    """Render two lines on why a hash has its result. The detail screen has all the evidence."""
    result = find_mismatched_hashes(provider, context).get(row.hash) or get_hash_result(provider, row)
    reasons = (reason.text for reason in row.reasons if reason.tone is not Tone.ADVICE)
    text = format_sentence(result.text)
    if result is HashResult.REMOVED_BAD or row.awaits_pin:
        text += f" {format_sentence(describe_hash_location(row))}"
    elif result is HashResult.APPROVED:  # The reason starts with the same word.
        text = format_sentence(next(reasons, result.text))
    elif result is HashResult.OTHER_PLATFORM:
        text += " The hash is the publisher's, but a mirror serves its package for another platform."
    elif mirror := find_unapproved_source(provider, row, context):
        text += f" {explain_unapproved(provider, [row], [mirror], subject='this hash')}"
    elif unsigned := describe_unsigned_package(provider, row):
        text += f" {format_sentence(unsigned)}"
    else:
        text += f" {format_sentence(render_hint_text(next(reasons, '')))}"
    indicator = get_result_indicator(result)
    prefix = Content.styled(f"{indicator.glyph} ", indicator.style)
    first, *rest = wrap_hanging(prefix, render_plain(text, QUIET), width)
    yield first
    if len(rest) > 1:
        yield rest[0].truncate(width - 1) + Content.styled("…", QUIET)
    else:
        yield from rest


def explain_unapproved(
    provider: ProviderReview, rows: Sequence[HashRow], mirrors: Iterable[str], *, subject: str
) -> str:
    """Say what "Verified: yes" does not mean for these hashes. The mirror comes last, where its name may be cut."""
    pronoun, packages = ("it", "package") if len(rows) == 1 else ("them", "packages")
    # Without the signed checksums, the publisher may still have signed the package.
    verdict = f"No verified signature or approval covers {subject}"
    if all(describe_unsigned_package(provider, row) for row in rows):
        verdict = f"No signature or approval covers {subject}"
    return f"{verdict}. Lockwarden computed {pronoun} from the {packages} on {' and '.join(sorted(set(mirrors)))}."


def describe_unsigned_package(provider: ProviderReview, row: HashRow) -> str:
    """Name the copy that has this hash, if the publisher's signed checksums rule it out. Otherwise return ""."""
    if provider.audit is None or row.verdict not in {Verdict.UNEXPLAINED, Verdict.DISOWNED, Verdict.OFFERED}:
        return ""
    checksums = Evidence(provider.audit).zh_list
    if checksums is None or not checksums.authenticated or not checksums.complete:
        return ""
    copies = [item for item in row.observations if isinstance(item, ComputedLocally) and item.package_zh is not None]
    if not copies or any(copy.package_zh in checksums.hashes for copy in copies):
        return ""
    return f"the publisher did not sign {provider.audit.name_source(copies[0].source)}'s {copies[0].platform} package"


def render_reasons(row: HashRow, width: int) -> Iterator[Content]:
    for reason in row.reasons:
        yield from render_message(TONES[reason.tone], reason.text, width)
        yield from render_evidence(reason.evidence, width, wrap=True)


def render_entry_line(provider: ProviderReview) -> Content:
    entry = provider.entry
    return join_spaced(
        render_plain(f"{format_provider_name(entry.address)} {entry.version}", "bold"),
        render_plain(f"constraints {entry.constraints}" if entry.constraints else "", QUIET),
        Content.styled(f"line {entry.line}", QUIET),
    )


def render_provider_problems(provider: ProviderReview, width: int) -> Iterator[Content]:
    for problem in provider.problems:
        if problem.ignored_by is not None:
            yield from render_message(SEVERITIES[Severity.NOTE], f"{problem.message} ({problem.ignored_by})", width)
            continue
        yield from render_message(SEVERITIES[problem.severity], problem.message, width)
        yield from render_hint(problem.hint, width, prefix="  ")


def render_source_results(provider: ProviderReview, width: int) -> Iterator[Content]:
    for result in () if provider.audit is None else provider.audit.source_answers:
        indicator, label = describe_source_result(provider, result)
        source = format_source(result.source.id, provider.address)
        prefix = "" if mentions(result.detail, source) else source
        text = ": ".join(part for part in (prefix, label or "responded", result.detail) if part)
        yield from render_message(indicator, text, width)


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
