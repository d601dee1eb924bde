"""Render the reasons for a verdict, and provider information, in the reason pane."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from msgspec import Struct
from textual.content import Content

from lockwarden.core.evidence.source_answers import Audit, Problem
from lockwarden.core.policy.model import Policy
from lockwarden.core.reports.model.configuration_lines import configuration_line
from lockwarden.core.reports.model.policy_lines import standards_line
from lockwarden.core.reports.model.result import UsedConfiguration
from lockwarden.core.review.context import NO_STANDARDS, Standards
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.signers.oci_chains import chains_to, steps_of
from lockwarden.core.review.signers.trusted_keys import key_trust, trust_in_words
from lockwarden.core.review.verdicts.reasons import Tone, fingerprint_groups
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.signing_keys import KeySeen
from lockwarden.tui.render.prose import QUIET, advice, evidence, hanging, sentence
from lockwarden.tui.render.styles import KEYS, REMOVED, SEVERITIES, TONES, WAITING, Look, of_answer
from lockwarden.tui.render.text import lines, plain, spaced
from lockwarden.tui.state.progress import ProviderProgress


def provider_name(address: ProviderAddress) -> str:
    """Return the short address, adding the ASCII form of an internationalized host to expose look-alike letters."""
    ascii_suffix = f" ({address.hostname.ascii})" if address.hostname.international else ""
    return f"{address.short}{ascii_suffix}"


def place_of(row: HashRow) -> str:
    """Describe a hash's line in the lock file and whether it was added or removed."""
    location = "not in the lock file" if row.line is None else f"line {row.line}"
    return location if row.moved is None else f"{location}, {row.moved} in this change"


class Remark(Struct, frozen=True, kw_only=True):
    """A message about the lock file as a whole."""

    look: Look
    text: str
    hint: str = ""

    @classmethod
    def of(cls, told: Problem | Diagnostic) -> Remark:
        text, hint = (told.message, told.hint) if isinstance(told, Problem) else (str(told), "")
        return cls(look=SEVERITIES[told.severity], text=text, hint=hint)


def about_the_file(review: Review) -> tuple[Remark, ...]:
    """Return file-level problems and warnings, removed providers and the review context."""
    removed = (
        Remark(look=REMOVED, text=f"{provider_name(entry.address)} {entry.version} was removed from the lock file")
        for entry in review.removed
    )
    context_note = Remark(look=SEVERITIES[Severity.NOTE], text=f"checked against: {standards_line(review.standards)}")
    return (*_remarks([*review.problems, *review.lock_file.warnings]), *removed, context_note)


def about_the_configuration(used: UsedConfiguration | None, notes: Iterable[str]) -> tuple[Remark, ...]:
    """Describe the CLI configuration in use and any parts that were ignored."""
    indicator = SEVERITIES[Severity.NOTE]
    source_notes = () if used is None else (Remark(look=indicator, text=configuration_line(used)),)
    return (*source_notes, *(Remark(look=indicator, text=note) for note in notes))


def above_all(review: Review) -> tuple[Remark, ...]:
    """Return the notes to show regardless of the selected provider, most severe first."""
    warnings = (warning for warning in review.lock_file.warnings if warning.severity is not Severity.NOTE)
    return _remarks([*review.problems, *warnings])


def _remarks(told: Iterable[Problem | Diagnostic]) -> tuple[Remark, ...]:
    order = list(Severity)
    return tuple(Remark.of(problem) for problem in sorted(told, key=lambda problem: order.index(problem.severity)))


def why_hash(provider: ProviderReview, row: HashRow, width: int) -> Content:
    """Render a verdict's reasons, decisive ones first, followed by any OCI chains."""
    return lines(*_why_hash(provider, row, width))


def _why_hash(provider: ProviderReview, row: HashRow, width: int) -> Iterator[Content]:
    title = spaced(plain(row.hash.text, "bold"), Content.styled(place_of(row), QUIET))
    yield from hanging(Content(""), title, width)
    yield from reasons(row, width, whole=False)
    if provider.audit is not None:
        yield from chains(provider.audit, row, width)


def chains(audit: Audit, row: HashRow, width: int) -> Iterator[Content]:
    """Render the steps from each OCI registry to the package."""
    for result, chain in chains_to(audit, row.hash):
        yield from sentence(
            TONES[Tone.NOTE], f"{result.source.id} resolves the {chain.platform} package as follows", width
        )
        steps = tuple(f"{name} {value}" for name, value in steps_of(result, chain))
        yield from evidence(steps, width, whole=False)


def reasons(row: HashRow, width: int, *, whole: bool) -> Iterator[Content]:
    """Render each of the row's reasons with its evidence."""
    for reason in row.reasons:
        yield from sentence(TONES[reason.tone], reason.text, width)
        yield from evidence(reason.evidence, width, whole=whole)


def why_provider(
    provider: ProviderReview,
    progress: ProviderProgress,
    about_file: tuple[Remark, ...],
    width: int,
    *,
    standards: Standards = NO_STANDARDS,
) -> Content:
    """Render a provider's problems, sources and keys, followed by notes about the lock file."""
    return lines(*_why_provider(provider, progress, about_file, width, standards))


def _why_provider(
    provider: ProviderReview,
    progress: ProviderProgress,
    about_file: tuple[Remark, ...],
    width: int,
    standards: Standards,
) -> Iterator[Content]:
    yield from hanging(Content(""), entry_line(provider), width)
    yield from problems(provider, width)
    if provider.audit is None:
        yield from sentence(WAITING, progress.summary or "waiting", width)
    else:
        yield from sources(provider, width)
        yield from keys(provider.audit, width, standards.policy)
    yield from remarks(about_file, width)


def entry_line(provider: ProviderReview) -> Content:
    entry = provider.entry
    return spaced(
        plain(f"{provider_name(entry.address)} {entry.version}", "bold"),
        plain(f"constraints {entry.constraints}" if entry.constraints else "", QUIET),
        Content.styled(f"line {entry.line}", QUIET),
    )


def problems(provider: ProviderReview, width: int) -> Iterator[Content]:
    for problem in provider.problems:
        yield from sentence(SEVERITIES[problem.severity], problem.message, width)
        yield from advice(problem.hint, width, prefix="  ")


def sources(provider: ProviderReview, width: int) -> Iterator[Content]:
    for result in () if provider.audit is None else provider.audit.source_answers:
        indicator, label = of_answer(provider, result)
        text = ": ".join(part for part in (result.source.id, label or "responded", result.detail) if part)
        yield from sentence(indicator, text, width)


def keys(audit: Audit, width: int, policy: Policy) -> Iterator[Content]:
    """Render each published key with its signatures and trust status."""
    for key, status in keys_offered(audit):
        body = spaced(
            plain(fingerprint_groups(key.fingerprint)),
            plain(", ".join(key.user_ids[:1]) or "no user ID"),
            plain(status, QUIET),
            plain(trust_in_words(key_trust(policy, audit.address, key.fingerprint))),
        )
        yield from hanging(Content.assemble((KEYS[key.state].glyph, KEYS[key.state].style), " "), body, width)


def keys_offered(audit: Audit) -> Iterator[tuple[KeySeen, str]]:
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
        signed = dict.fromkeys(states.get(fingerprint, ["published, but did not sign this release"]))
        yield key, ", ".join([f"{key.state.label} key", *signed])


def remarks(about_file: Iterable[Remark], width: int) -> Iterator[Content]:
    for note in about_file:
        yield from sentence(note.look, note.text, width)
        yield from advice(note.hint, width, prefix="  ")
