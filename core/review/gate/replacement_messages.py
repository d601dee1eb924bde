"""Word the answers of `replacements/rules.py` as refusals and warnings."""

from collections.abc import Iterator, Mapping
from typing import Final

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.review.gate.hints import join_alternatives, suggest_origin
from lockwarden.core.review.gate.model import Refusal, RefusalKind
from lockwarden.core.review.gate.responses import is_at_origin
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.replacements.model import Answer, Judgement, LockRecord, ReleaseEvidence
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.amounts import summarize_names
from lockwarden.core.values.remedies import REPLACEMENT_HINT

_MAX_NAMED_FILES: Final = 3
_ASK_ADMINISTRATOR: Final = "ask the mirror's administrator where the package came from"


def build_refusals(judgements: Mapping[Hash, Judgement], provider: ProviderReview) -> dict[Hash, Refusal]:
    """Return the hashes that must not be added, each with the reason."""
    refused = {hash_: judgement for hash_, judgement in judgements.items() if judgement.answer >= Answer.UNCHECKED}
    refusals = {hash_: _build_refusal(judgement, provider) for hash_, judgement in refused.items()}
    # The committed hashes of an emptied entry stop counting once it has any hash, so a second run would add the rest.
    if refusals and not provider.entry.protects:
        return dict.fromkeys((row.hash for row in provider.rows), next(iter(refusals.values())))
    return refusals


def _build_refusal(judgement: Judgement, provider: ProviderReview) -> Refusal:
    version, record = provider.entry.version, judgement.record
    if record is None:
        message = f"a locked hash matches no published package, so version {version} may have been replaced"
        return Refusal(message, REPLACEMENT_HINT, RefusalKind.REPLACED)

    if judgement.answer is Answer.UNCHECKED:
        message = f"a package of version {version} was not downloaded, so an h1 in {_name(record)} could not be checked"
        return Refusal(message, "try again when every package is available", RefusalKind.INCOMPLETE)

    accept = f"first open {_name(record)} in the TUI, and add and drop the hashes one by one"
    if not is_at_origin(provider):
        accept = f"first add its hash to {_name(record)}, in the TUI or with `lock --accept-unmatched-mirror`"
    if record.revision:
        accept = "first commit the removal of the old hashes"
    hint = _suggest_inquiry(provider) + f". To accept the new package, {accept}"
    return Refusal(_describe_replacement(record, provider), hint, RefusalKind.REPLACED, record.hashes)


def _describe_replacement(record: LockRecord, provider: ProviderReview) -> str:
    event = f"the mirror may have swapped a package of version {provider.entry.version}"
    if is_at_origin(provider):
        event = f"version {provider.entry.version} may have been republished"
    return f"{event}: it does not match the hashes in {_name(record)}"


def _suggest_inquiry(provider: ProviderReview) -> str:
    if is_at_origin(provider):
        return "lock another version, or ask the publisher why the release has changed"
    return join_alternatives(*suggest_origin("compare the package with", provider), _ASK_ADMINISTRATOR)


def warn_about_unknown(
    judgements: Mapping[Hash, Judgement], provider: ProviderReview, evidence: ReleaseEvidence
) -> Iterator[Problem]:
    """Yield one warning if a package is added although a replacement cannot be ruled out."""
    unknown = next((item for item in judgements.values() if item.answer is Answer.UNKNOWN), None)
    if unknown is None:
        return

    if unknown.record is not None and is_at_origin(provider):
        reason = f"An h1 in {_name(unknown.record)} may belong to a package that could not be compared"
        hint = "check that lock file against all of its sources"
    elif unknown.record is not None:
        reason = f"A hash in {_name(unknown.record)} matches nothing on the mirror, which may lack that platform"
        # The edited lock file alone would pass, if the mirror has copied a replacement from the origin registry.
        checks = suggest_origin("a `check` of both roots, to compare them with", provider)
        hint = join_alternatives(*checks, _ASK_ADMINISTRATOR)
    elif evidence.read_error:
        reason = f"The other lock files could not be read ({evidence.read_error})"
        hint = "check the other roots that lock this version"
    else:
        reason = "An earlier run saw other packages at the origin registry"
        hint = _suggest_inquiry(provider)
    message = f"cannot rule out that a package of version {provider.entry.version} was replaced. {reason}"
    yield Problem(code=ProblemCode.REPLACEMENT_UNKNOWN, severity=Severity.WARNING, message=message, hint=hint)


def warn_about_added_replacement(judgements: Mapping[Hash, Judgement], provider: ProviderReview) -> Iterator[Problem]:
    """Yield one warning if a change adds a package that another lock file contradicts."""
    for judgement in judgements.values():
        if judgement.answer is Answer.REPLACED and judgement.record is not None:
            yield Problem(
                code=ProblemCode.REPLACEMENT_ADDED,
                severity=Severity.WARNING,
                message=_describe_replacement(judgement.record, provider),
                hint=_suggest_inquiry(provider),
            )
            return


def _name(record: LockRecord) -> str:
    names = summarize_names(record.paths, _MAX_NAMED_FILES)
    if record.revision:
        return f"{names} at {record.revision}"
    return names
