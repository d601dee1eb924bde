"""List everything that needs attention in one lock file entry."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Outcome, Problem
from lockwarden.core.reports.model.concerns import Attention, Concern, convert_problem, sort_concerns
from lockwarden.core.reports.model.coverage_findings import list_coverage_warnings
from lockwarden.core.reports.model.findings import format_problem_message
from lockwarden.core.reports.model.hash_results import HashResult, get_hash_result
from lockwarden.core.reports.model.incomplete_sources import collect_causes, iter_open_requests
from lockwarden.core.review.bumps import Bump
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.provider_review import UNCHECKED_REQUIREMENT_CODES, ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow, Moved
from lockwarden.core.review.signers.key_use import list_signer_fingerprints
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Action, Platform, ProblemCode
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.hints import suggests
from lockwarden.core.values.platforms import by_popularity

_MAX_PLATFORMS: Final = 2
_KEY_ID_DIGITS: Final = 16
_HASH_PHRASES: Final = {
    HashResult.NOT_SIGNED: ("a hash is not in the signed checksums", "hashes are not in the signed checksums"),
    HashResult.NO_PACKAGE: ("a hash matches no package", "hashes match no package"),
    HashResult.MIRROR_ONLY: ("a hash is only on a mirror", "hashes are only on a mirror"),
    HashResult.UNTRUSTED_PACKAGE: ("a hash matches an unverified package", "hashes match unverified packages"),
    HashResult.UNCONFIRMED: ("no trusted source confirms a hash", "hashes have no trusted source"),
    HashResult.MALFORMED: ("a hash is malformed", "hashes are malformed"),
}
"""The phrase for one bad hash, and the phrase after the number of several."""
_PHRASES: Final = {
    ProblemCode.CHANGE_NEW_SIGNER: "new signing key",
    ProblemCode.CHANGE_PROTECTION_REMOVED: "weaker protection than before",
    ProblemCode.CHANGE_HASHES_SWAPPED: "hashes replaced in the same version",
    ProblemCode.ACCEPTS_ANY_PACKAGE: "no usable hash is locked",
    ProblemCode.OTHER_BYTES: "a copy differs from the registry's package",
    ProblemCode.MIRROR_ONLY: "checked only against a mirror",
    ProblemCode.VERSION_NOT_ALLOWED: "version violates the constraints",
}
"""For codes whose titles are too terse to be read without their message."""
_ENTRY_CODES: Final = frozenset(
    {
        *(kind.code for kind in ChangeKind if kind is not ChangeKind.NEW_SIGNER),
        ProblemCode.ACCEPTS_ANY_PACKAGE,
        ProblemCode.HASHES_OF_ANOTHER_VERSION,
        ProblemCode.INSTALL_FAILS,
        ProblemCode.PLATFORM_REQUIRED,
        ProblemCode.REFUSES_EVERY_ARCHIVE,
        ProblemCode.SCHEME_REQUIRED,
    }
)
"""The problems of a provider that depend on what one lock file contains."""
_ROTATION_OR_ATTACK: Final = "either the publisher rotated its key, or someone else published this release"


def list_entry_concerns(review: Review, provider: ProviderReview, bumps: Sequence[Bump]) -> tuple[Concern, ...]:
    """Return the concerns, most urgent first. The first one's status always agrees with the entry's exit code."""
    lost_platforms = list(_describe_lost_platforms(provider, bumps))
    return sort_concerns(
        (
            *_describe_key_change(provider),
            *_describe_bad_hashes(provider),
            *_describe_unchecked(provider),
            *(_describe_configuration(problem) for problem in review.get_configuration_problems(provider)),
            *lost_platforms,
            *_describe_problems(provider, names_lost_platforms=bool(lost_platforms)),
            *_describe_coverage(review, provider, bumps),
        )
    )


def _describe_key_change(provider: ProviderReview) -> Iterator[Concern]:
    for problem in provider.problems:
        if problem.code is not ProblemCode.KEY_CHANGED:
            continue
        signers = _format_key_ids(provider)
        sentence = f"this version is signed by key {signers}, but the policy pins a different key"
        yield replace(
            convert_problem(problem),
            phrase="signing key is not the pinned one",
            sentence=sentence if signers else problem.message,
            consequence=_ROTATION_OR_ATTACK,
            is_about_release=True,
        )


def _format_key_ids(provider: ProviderReview) -> str:
    fingerprints = sorted(list_signer_fingerprints(provider.audit))
    return " and ".join(fingerprint[-_KEY_ID_DIGITS:] for fingerprint in fingerprints)


def _describe_bad_hashes(provider: ProviderReview) -> Iterator[Concern]:
    """Yield one concern per kind of bad hash. Hashes that only lack a pinned key belong to the key change."""
    rows_by_result: defaultdict[HashResult, list[HashRow]] = defaultdict(list)
    for row in provider.rows:
        if row.is_blocking and not row.awaits_pin:
            rows_by_result[get_hash_result(provider, row)].append(row)

    for result, rows in rows_by_result.items():
        singular, plural = _HASH_PHRASES[result]
        is_single = len(rows) == 1
        consequence = f"`init` would accept any package that has {'it' if is_single else 'one of them'}"
        yield Concern(
            attention=Attention.FAILED,
            code=ProblemCode.DISOWNED if rows[0].verdict is Verdict.DISOWNED else ProblemCode.UNEXPLAINED,
            phrase=singular if is_single else f"{len(rows)} {plural}",
            sentence=_explain_bad_hashes(provider, result, rows),
            consequence="" if result is HashResult.MALFORMED else consequence,
            hint=_choose_bad_hash_hint(provider, result, rows[0]),
            hashes=frozenset(row.hash for row in rows),
        )


def _explain_bad_hashes(provider: ProviderReview, result: HashResult, rows: Sequence[HashRow]) -> str:
    is_single = len(rows) == 1
    subject = "this change adds" if all(row.moved is Moved.ADDED for row in rows) else "the lock file has"
    hashes = "a hash" if is_single else f"{len(rows)} hashes"
    if result is HashResult.NOT_SIGNED:
        return f"{subject} {hashes} that {'is' if is_single else 'are'} not in the publisher's signed checksums"
    if result is HashResult.MIRROR_ONLY:
        mirrors = " and ".join(sorted({observation.source for row in rows for observation in row.observations}))
        return f"{subject} {hashes} from the mirror {mirrors} that no trusted source confirms"

    origin = provider.audit.origin if provider.audit else None
    published = origin.platforms if origin is not None and origin.outcome is Outcome.ANSWERED else None
    if result is HashResult.NO_PACKAGE and published and len(published) > 1:
        verb = "matches" if is_single else "match"
        return f"{subject} {hashes} that {verb} none of the {len(published)} published packages"

    reason = next((reason.text for reason in rows[0].reasons if reason.tone is Tone.AGAINST), result.text)
    return f"{subject} {hashes} that could not be confirmed: {reason}"


def _choose_bad_hash_hint(provider: ProviderReview, result: HashResult, row: HashRow) -> str:
    """Return the most useful hint. It is empty if the only advice is to remove the hash."""
    mismatch_hints = [problem.hint for problem in provider.problems if problem.code is ProblemCode.OTHER_BYTES]
    if result in {HashResult.MIRROR_ONLY, HashResult.UNTRUSTED_PACKAGE} and any(mismatch_hints):
        return next(filter(None, mismatch_hints))
    hints = _list_hints(row)
    fix_hints = [hint for hint in hints if suggests(hint, Action.FIX)]
    origin = provider.audit.origin if provider.audit else None
    is_settled = origin is not None and origin.outcome is Outcome.ANSWERED and not row.observations
    return next(iter(fix_hints if fix_hints or is_settled else hints), "")


def _list_hints(row: HashRow) -> list[str]:
    return [reason.text for reason in row.reasons if reason.tone is Tone.ADVICE]


def _describe_unchecked(provider: ProviderReview) -> Iterator[Concern]:
    if provider.is_pending or not provider.incomplete:
        return
    rows = [row for row in provider.rows if row.verdict is Verdict.UNCHECKED]
    if rows:
        yield _describe_unchecked_hashes(provider, rows)
        return

    request = next(iter_open_requests(provider, reported=()), None)
    is_explained = any(problem.code in UNCHECKED_REQUIREMENT_CODES for problem in provider.problems)
    if request is not None or not is_explained:
        yield Concern(
            attention=Attention.INCOMPLETE,
            code=ProblemCode.INCOMPLETE,
            phrase="a source could not be checked",
            sentence="a registry or mirror could not be queried" if request is None else request.text,
            hint="" if request is None else request.hint,
            is_about_release=True,
        )


def _describe_unchecked_hashes(provider: ProviderReview, rows: Sequence[HashRow]) -> Concern:
    count = "a hash" if len(rows) == 1 else f"{len(rows)} hashes"
    reason = next((reason.text for reason in rows[0].reasons if reason.tone is Tone.OPEN), "no source responded")
    # An outage is one problem for all roots. Otherwise each unchecked hash counts, because it may be a planted one.
    is_outage = not any(row.locked and row.observations for row in provider.rows)
    return Concern(
        attention=Attention.INCOMPLETE,
        code=ProblemCode.UNCHECKED,
        phrase="could not be checked" if is_outage else f"{count} could not be checked",
        sentence=f"{count} could not be checked: {reason}",
        hint=next(iter(_list_hints(rows[0])), ""),
        hashes=frozenset() if is_outage else frozenset(row.hash for row in rows),
        cause=next((reason.cause for reason in rows[0].reasons if reason.cause is not None), None),
        is_about_release=is_outage,
    )


def _describe_configuration(problem: Problem) -> Concern:
    concern = convert_problem(problem)
    return replace(concern, phrase=_PHRASES.get(problem.code, concern.phrase))


def _describe_problems(provider: ProviderReview, *, names_lost_platforms: bool) -> Iterator[Concern]:
    unchecked = (row for row in provider.rows if row.verdict is Verdict.UNCHECKED)
    explained_causes = collect_causes(reason for row in unchecked for reason in row.reasons)
    relaxed = {change.message for change in provider.changes if change.relaxed}
    for problem in provider.problems:
        concern = _describe_configuration(problem)
        is_warning = concern.attention is Attention.WARNING
        repeats_unchecked = problem.cause in explained_causes
        repeats_lost_platforms = (
            names_lost_platforms
            and problem.code is ProblemCode.CHANGE_PROTECTION_REMOVED
            and problem.message not in relaxed
            and suggests(problem.hint, Action.RESTORE_PLATFORMS)
        )
        # Only a warning may be left out, so that the status cannot improve.
        if problem.code is ProblemCode.KEY_CHANGED or (is_warning and (repeats_unchecked or repeats_lost_platforms)):
            continue

        concern = replace(
            concern,
            sentence=format_problem_message(problem, provider.address),
            is_about_release=problem.code not in _ENTRY_CODES,
        )
        if suggests(problem.hint, Action.RESTORE_PLATFORMS):
            concern = replace(concern, phrase="some platforms lost their hashes")
        if problem.message in relaxed:
            concern = replace(concern, consequence="`lockwarden check --base HEAD` would fail on this change")
        elif problem.code is ProblemCode.CHANGE_NEW_SIGNER and (signers := _format_key_ids(provider)):
            sentence = f"this version is signed by key {signers}, which did not sign the previous version"
            concern = replace(concern, sentence=sentence, consequence=_ROTATION_OR_ATTACK)
        yield concern


def _find_lost_platforms(provider: ProviderReview, bumps: Sequence[Bump]) -> tuple[set[Platform], set[Platform]]:
    """Return the platforms that lost all their hashes, and those that lost only their `h1`."""
    dropped = {platform for bump in bumps for platform in bump.lost_platforms}
    without_h1 = {platform for bump in bumps for platform in bump.lost_h1}

    # Without a version change, the rows say which hashes were removed.
    accepted = [row for row in provider.rows if row.locked and not row.is_blocking]
    with_hash = {platform for row in accepted for platform in row.platforms}
    with_h1 = {platform for row in accepted if row.hash.scheme == H1 for platform in row.platforms}
    if any(suggests(change.hint, Action.RESTORE_PLATFORMS) for change in provider.changes):
        for row in provider.rows:
            if row.moved is Moved.REMOVED:
                dropped |= row.platforms - with_hash
                without_h1 |= row.platforms - with_h1 if row.hash.scheme == H1 else set()
    return dropped, without_h1 - dropped


def _describe_lost_platforms(provider: ProviderReview, bumps: Sequence[Bump]) -> Iterator[Concern]:
    dropped, without_h1 = _find_lost_platforms(provider, bumps)
    hints = (change.hint for change in provider.changes if change.kind is ChangeKind.PROTECTION_REMOVED)
    warning = Concern(
        attention=Attention.WARNING,
        code=ProblemCode.CHANGE_PROTECTION_REMOVED,
        phrase="",
        sentence="",
        hint=next(hints, ""),
    )
    if without_h1:
        yield replace(
            warning,
            phrase=f"lost the h1 hash for {_name_platforms(without_h1)}",
            sentence=f"the lock file no longer has an h1 hash for {_list_platforms(without_h1)}",
            consequence="`init` may fail there, or modify the lock file",
        )
    origin = provider.audit.origin if provider.audit else None
    unpublished = dropped - origin.platforms if origin is not None and origin.platforms else set()
    dropped -= unpublished
    if unpublished:
        previous = f"version {bumps[0].old.entry.version}" if bumps else "the previous version"
        yield replace(
            warning,
            phrase=f"the publisher dropped {_name_platforms(unpublished)}",
            sentence=f"unlike {previous}, this version has no package for {_list_platforms(unpublished)}",
            consequence="`init` will fail there",
            hint="no action is needed unless your team uses them",
        )
    if dropped:
        yield replace(
            warning,
            phrase=f"lost all hashes for {_name_platforms(dropped)}",
            sentence=f"the lock file no longer has any hash for {_list_platforms(dropped)}",
            consequence="`init` may fail there",
        )


def _describe_coverage(review: Review, provider: ProviderReview, bumps: Sequence[Bump]) -> Iterator[Concern]:
    dropped, without_h1 = _find_lost_platforms(provider, bumps)
    already_named = {str(platform) for platform in dropped | without_h1}
    phrases = {
        ProblemCode.INSTALL_FAILS: "`init` would fail on {}",
        ProblemCode.ACCEPTS_ANY_PACKAGE: "`init` would accept any package on {}",
        ProblemCode.H1_MISSING: "no h1 hash for {}",
    }
    for finding in list_coverage_warnings(review, provider):
        if finding.subject not in already_named:
            yield Concern(
                attention=Attention.WARNING,
                code=finding.code,
                phrase=phrases[finding.code].format(finding.subject),
                sentence=finding.message,
                hint=finding.hint,
            )


def _list_platforms(platforms: Collection[Platform]) -> str:
    return ", ".join(map(str, sorted(platforms, key=by_popularity)))


def _name_platforms(platforms: Collection[Platform]) -> str:
    if len(platforms) > _MAX_PLATFORMS:
        return format_count(len(platforms), "platform")
    return " and ".join(map(str, sorted(platforms, key=by_popularity)))
