"""Apply a policy to an audit.

Evidence not backed by a pinned key is marked as refused. A trusted mirror's listing is accepted once one of its
packages matches an advertised hash. No evidence is added, and the original audit remains available.
"""

from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from types import MappingProxyType
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import (
    ListedByMirror,
    Observation,
    ReportedByTrustedMirror,
    SignedBy,
)
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult
from lockwarden.core.trust.policy.key_expiry import apply_key_expiry
from lockwarden.core.trust.policy.model import Policy, Rule, TrustedKey
from lockwarden.core.trust.policy.pins import Pins, apply_pins, has_checksum_documents, signers_by_document
from lockwarden.core.trust.policy.policy_signatures import list_missing_keys
from lockwarden.core.trust.policy.signature_problems import report_other_signatures
from lockwarden.core.trust.policy.signed_otherwise import OtherRules, evaluate_other_signatures
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import AddKeyFile, PinKey
from lockwarden.core.values.urls.mirror_locations import comparable_location
from lockwarden.core.values.urls.token_aliases import alias_location

NO_TIME: Final = datetime(1970, 1, 1, tzinfo=UTC)


class AppliedPolicy(Struct, frozen=True, kw_only=True):
    before_policy: Audit
    audit: Audit
    """The audit with the policy's rejections and trust marked."""
    trusted_mirrors: Mapping[str, Rule] = msgspec.field(default_factory=lambda: MappingProxyType({}))
    """Rules by source ID, for the mirrors trusted in place of the origin."""
    unasked_mirrors: tuple[str, ...] = ()
    """Messages about trusted mirrors that were not queried."""
    trusted_keys: Mapping[str, Rule] = msgspec.field(default_factory=lambda: MappingProxyType({}))
    """Pinned keys by fingerprint, with the rule."""
    problems: tuple[Problem, ...] = ()

    @property
    def alarmed(self) -> bool:
        """Whether the release is signed by a key other than the pinned ones."""
        return any(problem.code == ProblemCode.KEY_CHANGED for problem in self.problems)


def apply_policy(policy: Policy, audit: Audit, now: datetime = NO_TIME) -> AppliedPolicy:
    """Apply one policy's rules for the audited provider.

    `now` is used to check key validity when a signature has no verified timestamp.
    """
    if audit.trusts_registry_hashes and policy.requires_signed_hashes(audit.address):
        # A reported h1 is unsigned. The TUI can add such a rule after the audit has skipped the downloads.
        audit = replace(audit, trusts_registry_hashes=False)
    if audit.is_in_house and policy.find_in_house_rule(audit.address) is None:
        # A proposed policy is applied to the same audit. Without the declaration, the registry was merely not queried.
        audit = replace(audit, is_in_house=False)
    original = audit
    audit, signature_findings = _apply_non_gpg_rules(policy, apply_key_expiry(policy, audit, now), now)
    keys = policy.keys_for(audit.address)
    if audit.is_in_house:
        keys = ()  # Only a registry serves GPG signatures, so a pin with a wider pattern is for other providers.
    if not keys and not policy.mirrors_for(audit.address):
        return AppliedPolicy(before_policy=original, audit=audit, problems=signature_findings)
    pins = Pins.of(audit, keys)
    trusted, distrusted, unqueried = _classify_mirrors(policy, audit)
    results = []
    problems: list[Problem] = []
    for result in audit.source_answers:
        if result.source.id in trusted:
            results.append(_trust_mirror(result))
            continue
        evaluated = _distrust_mirror(result) if result.source.id in distrusted else result
        if keys:
            evaluated = apply_pins(evaluated, pins)
            problems += _check_pinned_keys(result, audit, keys, pins, policy.file_name)
        results.append(evaluated)
    return AppliedPolicy(
        before_policy=original,
        audit=replace(audit, source_answers=tuple(results)),
        trusted_mirrors=MappingProxyType(trusted),
        unasked_mirrors=unqueried,
        trusted_keys=MappingProxyType({key.fingerprint: key.rule for key in reversed(keys)}),
        problems=(*problems, *signature_findings),
    )


def _apply_non_gpg_rules(policy: Policy, audit: Audit, now: datetime) -> tuple[Audit, tuple[Problem, ...]]:
    rules = OtherRules.of(policy, audit, now)
    results = tuple(evaluate_other_signatures(result, rules) for result in audit.source_answers)
    changed = any(result is not other for result, other in zip(results, audit.source_answers, strict=True))
    evaluated = replace(audit, source_answers=results) if changed else audit
    return evaluated, tuple(report_other_signatures(evaluated, ruled=rules.has_signers))


def _classify_mirrors(policy: Policy, audit: Audit) -> tuple[dict[str, Rule], frozenset[str], tuple[str, ...]]:
    """Return the trusted, distrusted, and trusted but unqueried mirrors. The first matching rule wins."""
    rules: dict[str, tuple[bool, Rule]] = {}

    def identify(location: str) -> str:
        if audit.recorded is not None:
            location = alias_location(location)
        return comparable_location(location)

    for mirror in policy.mirrors_for(audit.address):
        rules.setdefault(identify(mirror.location), (mirror.trusted, mirror.rule))
    mirrors = [result.source for result in audit.source_answers if not result.source.is_origin]
    # Several sources can share a location.
    locations = {mirror.id: identify(mirror.location) for mirror in mirrors}
    matched = {id_: rules[location] for id_, location in locations.items() if location in rules}
    trusted = {id_: rule for id_, (is_trusted, rule) in matched.items() if is_trusted}
    distrusted = frozenset(id_ for id_, (is_trusted, _) in matched.items() if not is_trusted)
    unqueried = tuple(
        f"trusted mirror {location} ({rule}) was not queried because it is not among the selected sources"
        for location, (is_trusted, rule) in rules.items()
        if is_trusted and location not in locations.values()
    )
    return trusted, distrusted, unqueried


def _trust_mirror(result: SourceResult) -> SourceResult:
    """Accept the mirror's listed hashes if a package matched one of them, as the clients do."""
    checksum_verified = any(package.promised and not package.client_refusal for package in result.packages)

    def promote(observation: Observation) -> Observation:
        if not checksum_verified or not isinstance(observation, ListedByMirror):
            return observation
        return ReportedByTrustedMirror(
            source=observation.source,
            document=observation.document,
            platform=observation.platform,
            refused=observation.refused,
        )

    return replace(
        result, observations=tuple((hash_, promote(observation)) for hash_, observation in result.observations)
    )


def _distrust_mirror(result: SourceResult) -> SourceResult:
    def demote(observation: Observation) -> Observation:
        if not isinstance(observation, ReportedByTrustedMirror):
            return observation
        return ListedByMirror(
            source=observation.source,
            document=observation.document,
            platform=observation.platform,
            refused=observation.refused,
        )

    return replace(
        result, observations=tuple((hash_, demote(observation)) for hash_, observation in result.observations)
    )


def _check_pinned_keys(
    result: SourceResult, audit: Audit, keys: tuple[TrustedKey, ...], pins: Pins, policy_path: str
) -> Iterator[Problem]:
    """Report a key change if no pinned key signed some signed document, or a missing pin if none is signed."""
    if not result.source.is_origin:
        return
    by_document = signers_by_document(result)
    unpinned = {signer for signers in by_document.values() if not signers & pins.fingerprints for signer in signers}
    names = " or ".join(_format_key(key) for key in keys)
    if unpinned:
        actual = ", ".join(sorted(unpinned))
        yield Problem(
            code=ProblemCode.KEY_CHANGED,
            severity=Severity.ERROR,
            message=f"the signing key changed: the release is signed by {actual}, but the policy ({pins.rules}) pins "
            f"{names}",
            hint=PinKey(min(unpinned), audit.address, policy_path).offer_after_confirmation(),
            source=result.source.id,
        )
    elif not by_document and has_checksum_documents(result):
        yield _report_missing_pin(result, audit, keys, pins, names)


def _report_missing_pin(
    result: SourceResult, audit: Audit, keys: tuple[TrustedKey, ...], pins: Pins, names: str
) -> Problem:
    """Report that no signature was accepted, noting any rejected signature by a pinned key."""
    rejected = next(
        (
            observation
            for _, observation in result.observations
            if isinstance(observation, SignedBy) and observation.fingerprint in pins.fingerprints
        ),
        None,
    )
    if issuers := list_missing_keys(result):
        has_files = all(key.verifier is not None for key in keys)
        lack = "neither the registry nor `public_key` has" if has_files else "the registry lacks"
        message = (
            f"the signature cannot be verified, because {lack} the key that it names, {', '.join(issuers)}. The "
            f"policy ({pins.rules}) pins {names}"
        )
        hint = _suggest_key_file(result, audit, keys, issuers)
    elif rejected is None:
        message = f"the release is not signed by the pinned key {names} ({pins.rules})"
        hint = "ask the publisher why the signature is missing. `init` may install the release without one"
    else:
        reason = rejected.refused or rejected.state.label
        message = f"the signature by pinned key {rejected.fingerprint} ({pins.rules}) is not accepted: {reason}"
        hint = "ask the publisher for a release signed with their current key"
    return Problem(
        code=ProblemCode.PINNED_KEY_MISSING,
        severity=Severity.ERROR,
        message=message,
        hint=hint,
        source=result.source.id,
    )


def _suggest_key_file(result: SourceResult, audit: Audit, keys: tuple[TrustedKey, ...], issuers: list[str]) -> str:
    if result.keyless is None:
        return "ask the registry's administrator to add the publisher's public key"
    # The issuer is only a claim, so the command never names a key that the team has not pinned.
    named = (key.fingerprint for key in keys if key.verifier is None and key.fingerprint.endswith(tuple(issuers)))
    if fingerprint := next(named, ""):
        return (
            "get the public key from the publisher. Then "
            + AddKeyFile(audit.address, audit.version, fingerprint).offer()
        )
    confirm = "get that key from the publisher, and confirm its fingerprint with them. Then "
    return confirm + AddKeyFile(audit.address, audit.version).offer()


def _format_key(key: TrustedKey) -> str:
    return f"{key.fingerprint} ({key.owner})" if key.owner else key.fingerprint
