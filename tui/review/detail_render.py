"""Render the full details of a hash or provider."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from typing import Final, assert_never

from textual.content import Content

from lockwarden.core.evidence.observations import (
    ComputedLocally,
    Document,
    ListedByMirror,
    Observation,
    OtherSignature,
    ReportedByRegistry,
    ReportedByTrustedMirror,
    SignedBy,
)
from lockwarden.core.evidence.seen_signatures import SeenSignature
from lockwarden.core.evidence.source_answers import Audit, OciChain, PackageFacts, SourceAnswer
from lockwarden.core.policy.model import Policy
from lockwarden.core.reports.text.rereleases import describe_rerelease
from lockwarden.core.review.context import NO_STANDARDS, Standards
from lockwarden.core.review.decisions import Decision
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rereleases.model import Rerelease
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.signers.oci_chains import chains_to, steps_of, token_words
from lockwarden.core.review.signers.trusted_keys import key_trust, trust_in_words
from lockwarden.core.review.verdicts.reasons import fingerprint_groups
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.amounts import counted, in_bytes
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.signing_keys import KeySeen
from lockwarden.tui.render.hints import on_screen
from lockwarden.tui.render.links import linked
from lockwarden.tui.render.prose import hanging, heading, labelled, sentence
from lockwarden.tui.render.reasons import (
    Remark,
    entry_line,
    keys_offered,
    place_of,
    problems,
    reasons,
    remarks,
    sources,
)
from lockwarden.tui.render.styles import OUTCOMES, SEVERITIES, WAITING, of_row
from lockwarden.tui.render.text import lines, plain, spaced
from lockwarden.tui.state.progress import ProviderProgress

_UNKNOWN: Final = "unknown"


def hash_detail(
    provider: ProviderReview,
    row: HashRow,
    decision: Decision,
    width: int,
    *,
    standards: Standards = NO_STANDARDS,
    kept: Sequence[Rerelease] = (),
) -> Content:
    """Render a hash, any cached earlier versions of its package, and its provider."""
    return lines(*_hash_detail(provider, row, decision, width, standards, kept))


def _hash_detail(
    provider: ProviderReview,
    row: HashRow,
    decision: Decision,
    width: int,
    standards: Standards,
    kept: Sequence[Rerelease],
) -> Iterator[Content]:
    indicator, label = of_row(row, waiting=provider.waiting)
    label = label if provider.waiting or label == row.verdict else f"{row.verdict}, {label}"
    yield from labelled("hash", plain(row.hash.text, "bold"), width)
    yield from labelled("verdict", plain(f"{indicator.glyph} {label}", indicator.style), width)
    yield from labelled("decision", str(decision), width)
    yield from labelled("lock file", place_of(row), width)
    yield from labelled("platforms", row.label or "not known yet", width)
    yield from heading("Reasons", width)
    yield from reasons(row, width, whole=True)
    yield from _kept(kept, width)
    yield from _disposition(row, width)
    for number, observation in enumerate(row.observations, 1):
        yield from heading(f"Observation {number} of {len(row.observations)}: {observation.kind.label}", width)
        yield from _observation(observation, width)
    if provider.audit is not None:
        yield from _packages(provider.audit, row, width)
        for result, chain in chains_to(provider.audit, row.hash):
            yield from _chain(result, chain, width)
    yield from _provider(provider, width, standards)


def _kept(found: Sequence[Rerelease], width: int) -> Iterator[Content]:
    if found:
        yield from heading("Package cached by earlier runs", width)
    for rerelease in found:
        yield from hanging(Content(""), plain(f"{rerelease.address} {rerelease.version}"), width)
        for line, severity in describe_rerelease(rerelease):
            text = line.lstrip()
            style = "" if severity is None else SEVERITIES[severity].style
            yield from hanging(Content(" " * (len(line) - len(text))), plain(text, style), width)


def _disposition(row: HashRow, width: int) -> Iterator[Content]:
    disposition = row.disposition
    signers = [fingerprint_groups(fingerprint) for fingerprint in sorted(disposition.signed_by_fingerprints)]
    signers += [f"{signer.name} ({signer.scheme})" for signer in sorted(disposition.signed_otherwise_by)]
    yield from heading("Verification", width)
    unchecked = row.verdict is Verdict.UNCHECKED
    yield from labelled(
        "signed by", ", ".join(signers) or (_UNKNOWN if unchecked else "no accepted signature on this hash"), width
    )
    reported = disposition.reported_by_registry
    yield from labelled("listed by registry", _UNKNOWN if unchecked and not reported else _yes(reported), width)
    yield from labelled("trusted mirror", _yes(disposition.reported_by_trusted_mirror), width)
    yield from labelled("verified locally", _yes(disposition.verified_locally), width)


def _yes(claim: bool) -> str:
    return "yes" if claim else "no"


def _observation(observation: Observation, width: int) -> Iterator[Content]:
    yield from labelled("source", observation.source, width)
    if observation.platform is not None:
        yield from labelled("platform", str(observation.platform), width)
    match observation:
        case SignedBy():
            yield from _signed(observation, width)
        case ReportedByRegistry():
            yield from labelled("listed in", observation.shape.label, width)
            yield from _document(observation.document, observation.line, observation.file_name, width)
        case ReportedByTrustedMirror() | ListedByMirror():
            yield from _document(observation.document, None, "", width)
        case ComputedLocally():
            origin = spaced(plain(observation.basis.label), linked(observation.location), gap=1)
            yield from labelled("computed from", origin, width)
            if observation.package_zh is not None:
                yield from labelled("archive", observation.package_zh.text, width)
        case OtherSignature():
            yield from _other_signature(observation.signature, width)
        case _:
            assert_never(observation)
    if observation.refused:
        yield from labelled("rejected because", observation.refused, width)


def _signed(observation: SignedBy, width: int) -> Iterator[Content]:
    yield from labelled("key", fingerprint_groups(observation.fingerprint), width)
    if observation.signing_fingerprint not in {"", observation.fingerprint}:
        yield from labelled("signing subkey", fingerprint_groups(observation.signing_fingerprint), width)
    yield from labelled("signature", f"{observation.scheme}: {observation.state.label}", width)
    yield from labelled("signed on", _day(observation.signed_at), width)
    yield from labelled("valid when signed", _yes(observation.valid_when_signed), width)
    yield from _document(observation.document, observation.line, observation.file_name, width)


def _other_signature(seen: SeenSignature, width: int) -> Iterator[Content]:
    yield from labelled("signer", seen.signer.name or "not specified", width)
    yield from labelled("signature", f"{seen.scheme}: {seen.state.label}", width)
    if seen.detail:
        yield from labelled("reason", seen.detail, width)
    yield from labelled("trusted by", seen.rule or "no policy rule, so the signature is not accepted", width)
    yield from labelled("signed on", _day(seen.signed_at) if seen.signed_at else "no verified timestamp", width)
    yield from labelled("log", seen.log.label, width)
    yield from labelled("document", f"{seen.document.kind} {seen.document.digest}", width)
    yield from labelled("location", seen.found_at, width)
    for name, value in seen.claims:
        yield from labelled("signer's claim", f"{name}: {value}", width)


def _document(document: Document, line: int | None, file_name: str, width: int) -> Iterator[Content]:
    location = document.name if line is None else f"{document.name} line {line}"
    yield from labelled("document", f"{location} {file_name}".rstrip(), width)
    yield from labelled("SHA-256", document.sha256, width)
    yield from labelled("URL", linked(document.url), width)


def _day(when: datetime | None) -> str:
    return "not specified" if when is None else f"{when.astimezone(UTC):%Y-%m-%d %H:%M} UTC"


def _packages(audit: Audit, row: HashRow, width: int) -> Iterator[Content]:
    """Render every package that has this hash or targets one of its platforms."""
    for result in audit.source_answers:
        for package in sorted(result.packages, key=lambda package: by_popularity(package.platform)):
            if package.platform in row.platforms or row.hash in package.hashes:
                yield from heading(f"Package from {result.source.kind.label}", width)
                yield from _package(result, package, width)


def _package(answer: SourceAnswer, facts: PackageFacts, width: int) -> Iterator[Content]:
    indicator = OUTCOMES[facts.outcome]
    yield from labelled("source", answer.source.id, width)
    yield from labelled("platform", str(facts.platform), width)
    text = f"{indicator.glyph} {facts.outcome.label}{f': {on_screen(facts.detail)}' if facts.detail else ''}"
    yield from labelled("outcome", plain(text, indicator.style), width)
    for name, value in (
        ("location", facts.location),
        ("size", "" if facts.size is None else f"{in_bytes(facts.size)} ({facts.size:,} bytes)"),
        ("zh", "" if facts.zh is None else facts.zh.text),
        ("h1 of directory", "" if facts.h1_directory is None else facts.h1_directory.text),
        ("h1 of archive", "" if facts.h1_archive in {None, facts.h1_directory} else str(facts.h1_archive)),
        ("rejected by init", facts.client_refusal),
    ):
        if value:
            yield from labelled(name, linked(value), width)


def _chain(answer: SourceAnswer, chain: OciChain, width: int) -> Iterator[Content]:
    yield from heading(f"Digest chain from {answer.source.kind.label}", width)
    yield from labelled("source", answer.source.id, width)
    if chain.platform is not None:
        yield from labelled("platform", str(chain.platform), width)
    for name, value in steps_of(answer, chain):
        yield from labelled(name, value, width)


def provider_detail(
    provider: ProviderReview,
    progress: ProviderProgress,
    about_file: tuple[Remark, ...],
    width: int,
    *,
    standards: Standards = NO_STANDARDS,
) -> Content:
    """Render a provider's entry, problems, sources and keys, followed by notes about the lock file."""
    rows = [*hanging(Content(""), entry_line(provider), width), *_provider(provider, width, standards)]
    for result in () if provider.audit is None else provider.audit.source_answers:
        if result.token_hosts:
            rows += [*heading(f"Token for {result.source.kind.label}", width)]
            rows += [
                *labelled("source", result.source.id, width),
                *labelled("sent to", token_words(result), width),
            ]
        for chain in result.chains:
            rows += _chain(result, chain, width)
    if provider.waiting:
        rows += sentence(WAITING, progress.summary, width)
    if about_file:
        rows += [*heading("About the lock file", width), *remarks(about_file, width)]
    return lines(*rows)


def _provider(provider: ProviderReview, width: int, standards: Standards) -> Iterator[Content]:
    yield from heading("Provider", width)
    yield from labelled("address", str(provider.address), width)
    if provider.address.hostname.international:
        yield from labelled("host in ASCII", provider.address.hostname.ascii, width)
    yield from labelled("version", str(provider.entry.version), width)
    yield from labelled("constraints", provider.entry.constraints or "none", width)
    yield from labelled("lock file", f"line {provider.entry.line}", width)
    for side in standards.sides:
        base_entry = side.before(provider.address)
        previous_state = (
            "not locked"
            if base_entry is None
            else f"{base_entry.version}, {counted(len(base_entry.hash_set), 'hash', 'hashes')}"
        )
        previous_state = "unknown (the lock file cannot be read)" if side.unreadable else previous_state
        yield from labelled("before", spaced(plain(previous_state), plain(f"at {side.name}"), gap=1), width)
    if provider.audit is not None and provider.audit.summary is not None:
        yield from labelled("init would report", provider.audit.summary.label, width)
    yield from problems(provider, width)
    if provider.audit is None:
        return
    yield from heading("Sources", width)
    yield from sources(provider, width)
    for result in provider.audit.source_answers:
        location = result.source.location if result.source.location != result.source.id else ""
        yield from labelled(result.source.kind.label, spaced(plain(result.source.id), linked(location)), width)
    for key, status in keys_offered(provider.audit):
        yield from heading("Signing key", width)
        yield from _key(key, status, width)
        yield from _trust(key, provider, standards.policy, width)


def _trust(key: KeySeen, provider: ProviderReview, policy: Policy, width: int) -> Iterator[Content]:
    text = trust_in_words(key_trust(policy, provider.address, key.fingerprint))
    yield from labelled("trust", text or "no keys are pinned for this provider", width)


def _key(key: KeySeen, told: str, width: int) -> Iterator[Content]:
    yield from labelled("fingerprint", fingerprint_groups(key.fingerprint), width)
    for user_id in key.user_ids or ("none",):
        yield from labelled("claimed user ID", user_id, width)
    yield from labelled("algorithm", key.algorithm, width)
    yield from labelled("created", _day(key.created), width)
    yield from labelled("expires", "never" if key.expires is None else _day(key.expires), width)
    yield from labelled("state", told, width)
    for subkey in key.signing_subkeys:
        yield from labelled("signing subkey", fingerprint_groups(subkey), width)
