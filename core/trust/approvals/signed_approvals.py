"""Verify the signature on the approvals file against every applicable policy.

The signed content is self-describing: each record has an address, version and hashes. The file's serial number prevents
an older signed file from being replayed.
"""

from datetime import datetime
from functools import lru_cache

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme
from lockwarden.core.authentication.ssh.allowed_signers import AllowedSigner
from lockwarden.core.authentication.ssh.errors import MalformedError, UnsupportedError
from lockwarden.core.authentication.ssh.minisign import (
    UNTRUSTED,
    MinisignKey,
    MinisignSignature,
    read_minisign_key,
    read_minisign_signature,
)
from lockwarden.core.authentication.ssh.ssh_signature import BEGIN, NAMESPACE, SshSignature, read_ssh_signature
from lockwarden.core.authentication.ssh.verification import has_user_presence, is_good_minisign, is_good_ssh
from lockwarden.core.trust.approvals.model import (
    MAX_CACHED_VERSIONS,
    Approval,
    Approvals,
    ApprovalSignature,
    DocumentVerdict,
)
from lockwarden.core.trust.policy.model import OtherKey, Policy
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.provider_patterns import ProviderPattern


class _SignerRule(Struct, frozen=True, kw_only=True):
    """One rule that lets a key sign approvals."""

    location: str
    signer: str
    owner: str
    providers: tuple[ProviderPattern, ...] | None
    """None means all providers."""

    def applies_to(self, address: ProviderAddress) -> bool:
        return self.providers is None or any(provider.matches(address) for provider in self.providers)


class _RejectedSignatureError(Exception):
    def __init__(self, state: EvidenceState, detail: str, *, signer: str = "") -> None:
        super().__init__(detail)
        self.state, self.detail, self.signer = state, detail, signer


_ParsedSignature = SshSignature | MinisignSignature


def verify_approvals_signature(
    approvals: Approvals, signature: bytes | None, policy: Policy, now: datetime
) -> tuple[Approvals, DocumentVerdict | None]:
    """Verify `signature` and attach it to the records it covers. The verdict is None without a signature.

    A record stays unsigned if the key is not trusted for its provider. The caller must check for replays.
    """
    if signature is None:
        return approvals, None
    parsed: _ParsedSignature | None = None
    try:
        parsed = _parse_signature(signature)
        _verify_with_embedded_key(parsed, approvals.data)
        rules = _match_each_layer(parsed, approvals, policy, now)
        if not approvals.serial:
            reason = (
                "the approvals file has no `serial` (revision number), so it could be an old signed copy "
                "that restores revoked approvals"
            )
            raise _RejectedSignatureError(EvidenceState.SOMETHING_ELSE, reason)
    except MalformedError as error:
        return approvals, _build_verdict(parsed, EvidenceState.MALFORMED, error.message, approvals)
    except UnsupportedError as error:
        return approvals, _build_verdict(parsed, EvidenceState.UNSUPPORTED, error.message, approvals)
    except _RejectedSignatureError as rejection:
        verdict = _build_verdict(parsed, rejection.state, rejection.detail, approvals)
        return approvals, replace(verdict, signer=rejection.signer) if rejection.signer else verdict
    owner = next((rule.owner for layer_rules in rules for rule in layer_rules if rule.owner), "")
    verdict = replace(_build_verdict(parsed, EvidenceState.GOOD, "", approvals), signer=rules[0][0].signer, owner=owner)
    return _sign_records(approvals, verdict, rules), verdict


@lru_cache(maxsize=MAX_CACHED_VERSIONS)
def _sign_records(
    approvals: Approvals, verdict: DocumentVerdict, rules: tuple[tuple[_SignerRule, ...], ...]
) -> Approvals:
    """The verdict depends on the policy and the time, so only the steps before and after it are cached."""
    records = tuple(_attach_signature(record, verdict, rules) for record in approvals.records)
    return replace(approvals, records=records)


def _build_verdict(
    parsed: _ParsedSignature | None, state: EvidenceState, detail: str, approvals: Approvals
) -> DocumentVerdict:
    if isinstance(parsed, SshSignature):
        scheme, signer = SignatureScheme.SSHSIG, parsed.key.fingerprint
    elif parsed is not None:
        scheme, signer = SignatureScheme(parsed.scheme), f"key ID {MinisignKey(parsed.id, b'').display_id}"
    else:
        return DocumentVerdict(state=state, detail=detail, serial=approvals.serial)
    return DocumentVerdict(state=state, scheme=scheme, signer=signer, detail=detail, serial=approvals.serial)


@lru_cache(maxsize=MAX_CACHED_VERSIONS)
def _parse_signature(signature: bytes) -> _ParsedSignature:
    try:
        text = signature.decode()
    except UnicodeDecodeError as error:
        raise MalformedError("the signature file is not UTF-8 text") from error
    if text.startswith(BEGIN):
        return read_ssh_signature(text)
    if text.startswith(UNTRUSTED):
        return read_minisign_signature(text)
    raise MalformedError("not an SSH, minisign or signify signature")


@lru_cache(maxsize=MAX_CACHED_VERSIONS)
def _verify_with_embedded_key(parsed: _ParsedSignature, document: bytes) -> None:
    """Run the checks that need no policy. Raises _RejectedSignatureError."""
    if not isinstance(parsed, SshSignature):
        return
    if parsed.namespace != NAMESPACE:
        reason = (
            f"the SSH signature was made for another purpose: its namespace is “{parsed.namespace}”, not “{NAMESPACE}”"
        )
        raise _RejectedSignatureError(EvidenceState.SOMETHING_ELSE, reason)
    if not is_good_ssh(parsed, document):
        raise _RejectedSignatureError(
            EvidenceState.BAD,
            "the approvals file does not match its signature, so it may have been edited after signing",
        )
    if not has_user_presence(parsed):
        raise _RejectedSignatureError(
            EvidenceState.UNSUPPORTED,
            "the signature was made without touching the hardware security key (no user presence)",
        )


def _match_each_layer(
    parsed: _ParsedSignature, approvals: Approvals, policy: Policy, now: datetime
) -> tuple[tuple[_SignerRule, ...], ...]:
    """Raises _RejectedSignatureError unless every policy accepts the signature."""
    matches, rejections = [], []
    for layer in policy.layers:
        try:
            matches.append(_match_rules(parsed, approvals, layer, now))
        except _RejectedSignatureError as rejection:
            rejections.append(rejection)
    if rejections:
        # A change can move a root below a policy that lacks the key. That must not hide a revocation.
        raise next((item for item in rejections if item.state is EvidenceState.KEY_REVOKED), rejections[0])
    return tuple(matches)


def _match_rules(
    parsed: _ParsedSignature, approvals: Approvals, policy: Policy, now: datetime
) -> tuple[_SignerRule, ...]:
    """Return the policy's rules that accept the signature. Raises _RejectedSignatureError if there are none."""
    if isinstance(parsed, SshSignature):
        return _match_ssh_rules(parsed, approvals.signer, policy, now)
    return _match_minisign_rules(parsed, approvals.data, policy, now)


def _match_ssh_rules(parsed: SshSignature, signer: str, policy: Policy, now: datetime) -> tuple[_SignerRule, ...]:
    fingerprint = parsed.key.fingerprint
    if fingerprint in policy.revoked_signers:
        raise _RejectedSignatureError(EvidenceState.KEY_REVOKED, f"the key is revoked in {policy.path}")
    keys = [key for key in policy.other_keys if key.scheme is SignatureScheme.SSHSIG and key.fingerprint == fingerprint]
    accepted: list[_SignerRule] = []
    rejections: list[_RejectedSignatureError] = []
    for key in keys:
        _record_result(_check_expiry(key, now), _build_signer_rule(key), accepted, rejections)
    for line in policy.allowed_signers.find_by_key(parsed.key):
        location = f"{policy.allowed_signers.path} line {line.line}"
        rule = _SignerRule(location=location, signer=fingerprint, owner=signer, providers=None)
        _record_result(_check_allowed_signer(line, location, signer, now), rule, accepted, rejections)
    return _require_match(accepted, rejections, policy)


def _match_minisign_rules(
    parsed: MinisignSignature, document: bytes, policy: Policy, now: datetime
) -> tuple[_SignerRule, ...]:
    keys = [key for key in policy.other_keys if key.scheme == parsed.scheme]
    candidates = [key for key in keys if read_minisign_key(key.fingerprint).id == parsed.id]
    verified = [key for key in candidates if is_good_minisign(parsed, document, read_minisign_key(key.fingerprint))]
    if candidates and not verified:
        raise _RejectedSignatureError(
            EvidenceState.BAD,
            f"the signature claims to be from the key in {candidates[0].rule}, but does not verify with that key",
        )
    if revoked := [key for key in verified if key.fingerprint in policy.revoked_signers]:
        raise _RejectedSignatureError(
            EvidenceState.KEY_REVOKED, f"the key is revoked in {policy.path}", signer=revoked[0].fingerprint
        )
    accepted: list[_SignerRule] = []
    rejections: list[_RejectedSignatureError] = []
    for key in verified:
        _record_result(_check_expiry(key, now), _build_signer_rule(key), accepted, rejections)
    return _require_match(accepted, rejections, policy)


def _record_result(
    rejection: _RejectedSignatureError | None,
    rule: _SignerRule,
    accepted: list[_SignerRule],
    rejections: list[_RejectedSignatureError],
) -> None:
    if rejection is None:
        accepted.append(rule)
    else:
        rejections.append(rejection)


def _build_signer_rule(key: OtherKey) -> _SignerRule:
    return _SignerRule(location=str(key.rule), signer=key.fingerprint, owner=key.owner, providers=key.providers)


def _require_match(
    accepted: list[_SignerRule], rejections: list[_RejectedSignatureError], policy: Policy
) -> tuple[_SignerRule, ...]:
    if accepted:
        return tuple(accepted)
    if rejections:
        raise rejections[0]
    raise _RejectedSignatureError(EvidenceState.NO_KNOWN_KEY, f"the key is not listed in {policy.path or 'any policy'}")


def _check_expiry(key: OtherKey, now: datetime) -> _RejectedSignatureError | None:
    if key.not_after is None or now <= key.not_after:
        return None
    return _RejectedSignatureError(
        EvidenceState.KEY_EXPIRED, f"the key expired on {key.not_after:%Y-%m-%d} ({key.rule})"
    )


def _check_allowed_signer(
    line: AllowedSigner, location: str, signer: str, now: datetime
) -> _RejectedSignatureError | None:
    """Return the reason an allowed signers line rejects the signature, or None if it accepts it."""
    if not line.allows_namespace(NAMESPACE):
        reason = f'{location} lists the key, but lacks the `namespaces="{NAMESPACE}"` option needed to sign approvals'
        return _RejectedSignatureError(EvidenceState.NO_KNOWN_KEY, reason)
    if not signer or not line.matches_principal(signer):
        reason = (
            f"{location} lists the key, but not for the signer “{signer}”"
            if signer
            else f"{location} lists the key, but the approvals file does not name its `signer`"
        )
        return _RejectedSignatureError(EvidenceState.NO_KNOWN_KEY, reason)
    if line.is_not_yet_valid(now):
        return _RejectedSignatureError(
            EvidenceState.KEY_NOT_YET_VALID, f"the key is not valid before {line.valid_after:%Y-%m-%d} ({location})"
        )
    if line.has_expired(now):
        return _RejectedSignatureError(
            EvidenceState.KEY_EXPIRED, f"the key expired on {line.valid_before:%Y-%m-%d} ({location})"
        )
    return None


def _attach_signature(
    record: Approval, verdict: DocumentVerdict, rules_by_layer: tuple[tuple[_SignerRule, ...], ...]
) -> Approval:
    """Attach the signature if every policy trusts the key for the record's provider."""
    matches = [
        next((rule for rule in layer_rules if rule.applies_to(record.address)), None) for layer_rules in rules_by_layer
    ]
    rules = [rule.location for rule in matches if rule is not None]
    if len(rules) < len(matches) or verdict.scheme is None:
        return record
    owner = next((rule.owner for rule in matches if rule is not None and rule.owner), "")
    signature = ApprovalSignature(
        scheme=verdict.scheme,
        signer=verdict.signer,
        owner=owner,
        serial=verdict.serial,
        rules=tuple(dict.fromkeys(rules)),
    )
    return replace(record, signature=signature)
