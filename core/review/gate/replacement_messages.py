"""Word the answers of `replacements/rules.py` as refusals and warnings."""

from collections.abc import Iterator, Mapping
from typing import Final

from lockwarden.core.review.gate.hints import join_alternatives, suggest_approving_version, suggest_origin
from lockwarden.core.review.gate.model import Refusal, RefusalKind
from lockwarden.core.review.gate.responses import is_at_origin
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.replacements.bans import are_h1s_from_mirror, suggest_ban
from lockwarden.core.review.replacements.model import Answer, Judgement, LockRecord, ReleaseEvidence
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.hints import join_sentences
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import REPLACEMENT_HINT
from lockwarden.core.values.text.amounts import summarize_names

_MAX_NAMED_FILES: Final = 3
_ASK_ADMINISTRATOR: Final = "ask the mirror's administrator where the package came from"


def build_refusals(
    judgements: Mapping[Hash, Judgement], provider: ProviderReview, rules: ReviewContext
) -> dict[Hash, Refusal]:
    """Return the hashes that must not be added, each with the reason."""
    refused = {hash_: judgement for hash_, judgement in judgements.items() if judgement.answer >= Answer.UNCHECKED}
    refusals = {hash_: _build_refusal(judgement, provider, rules) for hash_, judgement in refused.items()}
    # The committed hashes of an emptied entry stop counting once it has any hash, so a second run would add the rest.
    if refusals and not provider.entry.protects:
        return dict.fromkeys((row.hash for row in provider.rows), next(iter(refusals.values())))
    return refusals


def _build_refusal(judgement: Judgement, provider: ProviderReview, rules: ReviewContext) -> Refusal:
    version, record = provider.entry.version, judgement.record
    message = describe_replacement(judgement, provider)
    if judgement.approval is not None:
        hint = f"{_ASK_ADMINISTRATOR}. If you expect this build, it needs its own approval: "
        return Refusal(message, hint + suggest_approving_version(provider.entry), RefusalKind.REPLACED)

    ban = ""
    if is_at_origin(provider):
        ban = suggest_ban(provider, rules, judgement.old_hashes, is_locked=False)
    if record is None:
        return Refusal(message, join_sentences(REPLACEMENT_HINT, ban), RefusalKind.REPLACED)

    if judgement.answer is Answer.UNCHECKED:
        message = f"a package of version {version} was not downloaded, so an h1 in {_name(record)} could not be checked"
        return Refusal(message, "try again when every package is available", RefusalKind.INCOMPLETE)

    accept = f"first open {_name(record)} in the TUI, and add and drop the hashes one by one"
    if not is_at_origin(provider):
        accept = f"first add its hash to {_name(record)}, in the TUI or with `lock --accept-unmatched-mirror`"
    if record.revision:
        accept = "first commit the removal of the old hashes"
    hint = suggest_inquiry(judgement, provider) + f". To accept the new package, {accept}"
    return Refusal(message, join_sentences(hint, ban), RefusalKind.REPLACED, record.hashes)


def describe_replacement(judgement: Judgement, provider: ProviderReview) -> str:
    version, record = provider.entry.version, judgement.record
    if (approval := judgement.approval) is not None:
        return (
            f"the mirror may have swapped the {approval.platform} package of version {version}: "
            f"it is not the build that {approval} approves"
        )
    if record is None:
        return f"a locked hash matches no published package, so version {version} may have been replaced"

    event = f"the mirror may have swapped a package of version {version}"
    if is_at_origin(provider):
        event = f"version {version} may have been republished"
    return f"{event}: it does not match the hashes in {_name(record)}"


def suggest_inquiry(judgement: Judgement, provider: ProviderReview) -> str:
    if judgement.approval is not None:
        return _ASK_ADMINISTRATOR
    if is_at_origin(provider) and are_h1s_from_mirror(judgement.old_hashes, provider):
        return "those hashes match a mirror's package, so " + _ASK_ADMINISTRATOR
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
        hint = suggest_inquiry(unknown, provider)
    message = f"cannot rule out that a package of version {provider.entry.version} was replaced. {reason}"
    yield Problem(code=ProblemCode.REPLACEMENT_UNKNOWN, severity=Severity.WARNING, message=message, hint=hint)


def _name(record: LockRecord) -> str:
    if record.is_from_history:
        return f"the Git history of {record.revision}"
    names = summarize_names(record.paths, _MAX_NAMED_FILES)
    if record.revision:
        return f"{names} at {record.revision}"
    return names
