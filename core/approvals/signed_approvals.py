"""Verify the signature on the approvals file against every applicable policy.

The signed content is self-describing: each record has an address, version and hashes. The file's serial number prevents
an older signed file from being replayed.
"""

from __future__ import annotations

from datetime import datetime

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.approvals.model import Approval, Approvals, ApprovalSignature
from lockwarden.core.approvals.signature_verdicts import DocumentVerdict
from lockwarden.core.policy.model import OtherKey, Policy
from lockwarden.core.signing.ssh.allowed_signers import AllowedSigner
from lockwarden.core.signing.ssh.errors import MalformedError, UnsupportedError
from lockwarden.core.signing.ssh.minisign import (
    UNTRUSTED,
    MinisignKey,
    MinisignSignature,
    read_minisign_key,
    read_minisign_signature,
)
from lockwarden.core.signing.ssh.ssh_signature import BEGIN, NAMESPACE, SshSignature, read_ssh_signature
from lockwarden.core.signing.ssh.verification import is_good_minisign, is_good_ssh, touched
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.signature_schemes import EvidenceState, SignatureScheme


class _Trust(Struct, frozen=True, kw_only=True):
    """One rule that lets a key sign approvals."""

    place: str
    signer: str
    owner: str
    providers: tuple[ProviderPattern, ...] | None
    """None means all providers."""

    def speaks_of(self, address: ProviderAddress) -> bool:
        return self.providers is None or any(provider.matches(address) for provider in self.providers)


class _RefusedError(Exception):
    def __init__(self, state: EvidenceState, detail: str, *, signer: str = "") -> None:
        super().__init__(detail)
        self.state, self.detail, self.signer = state, detail, signer


_Read = SshSignature | MinisignSignature


def judge_signature(
    approvals: Approvals, signature: bytes | None, policy: Policy, now: datetime
) -> tuple[Approvals, DocumentVerdict | None]:
    """Verify `signature` and attach it to the records it covers. The verdict is None without a signature.

    A record stays unsigned if the key is not trusted for its provider. The caller must check for replays.
    """
    if signature is None:
        return approvals, None
    parsed: _Read | None = None
    try:
        parsed = _read(signature)
        _look_into(parsed, approvals.data)
        rules = tuple(_trusts(parsed, approvals, layer, now) for layer in policy.each)
        if not approvals.serial:
            reason = "the file has no serial number, so it could be a replay of an older version"
            raise _RefusedError(EvidenceState.SOMETHING_ELSE, reason)
    except MalformedError as error:
        return approvals, _verdict(parsed, EvidenceState.MALFORMED, error.message, approvals)
    except UnsupportedError as error:
        return approvals, _verdict(parsed, EvidenceState.UNSUPPORTED, error.message, approvals)
    except _RefusedError as rejection:
        verdict = _verdict(parsed, rejection.state, rejection.detail, approvals)
        return approvals, replace(verdict, signer=rejection.signer) if rejection.signer else verdict
    owner = next((rule.owner for layer_rules in rules for rule in layer_rules if rule.owner), "")
    verdict = replace(_verdict(parsed, EvidenceState.GOOD, "", approvals), signer=rules[0][0].signer, owner=owner)
    records = tuple(_marked(record, verdict, rules) for record in approvals.records)
    return replace(approvals, records=records), verdict


def _verdict(read: _Read | None, state: EvidenceState, detail: str, approvals: Approvals) -> DocumentVerdict:
    if isinstance(read, SshSignature):
        scheme, signer = SignatureScheme.SSHSIG, read.key.fingerprint
    elif read is not None:
        scheme, signer = SignatureScheme(read.scheme), f"key ID {MinisignKey(read.id, b'').number}"
    else:
        return DocumentVerdict(state=state, detail=detail, serial=approvals.serial)
    return DocumentVerdict(state=state, scheme=scheme, signer=signer, detail=detail, serial=approvals.serial)


def _read(signature: bytes) -> _Read:
    try:
        text = signature.decode()
    except UnicodeDecodeError as error:
        raise MalformedError("the signature is not text") from error
    if text.startswith(BEGIN):
        return read_ssh_signature(text)
    if text.startswith(UNTRUSTED):
        return read_minisign_signature(text)
    raise MalformedError("not an SSH, minisign or signify signature")


def _look_into(read: _Read, document: bytes) -> None:
    """Run the checks that need no policy. Raises _RejectedSignatureError."""
    if not isinstance(read, SshSignature):
        return
    if read.namespace != NAMESPACE:
        reason = f"the signature namespace is “{read.namespace}”, expected “{NAMESPACE}”"
        raise _RefusedError(EvidenceState.SOMETHING_ELSE, reason)
    if not is_good_ssh(read, document):
        raise _RefusedError(EvidenceState.BAD, "the file does not match the signature")
    if not touched(read):
        raise _RefusedError(EvidenceState.UNSUPPORTED, "the security key signed without confirming user presence")


def _trusts(read: _Read, approvals: Approvals, policy: Policy, now: datetime) -> tuple[_Trust, ...]:
    """Return the policy's rules that accept the signature. Raises _RejectedSignatureError if there are none."""
    if isinstance(read, SshSignature):
        return _ssh_trusts(read, approvals.signer, policy, now)
    return _minisign_trusts(read, approvals.data, policy, now)


def _ssh_trusts(read: SshSignature, signer: str, policy: Policy, now: datetime) -> tuple[_Trust, ...]:
    fingerprint = read.key.fingerprint
    if fingerprint in policy.revoked_signers:
        raise _RefusedError(EvidenceState.KEY_REVOKED, f"the key is revoked in {policy.path}")
    keys = [key for key in policy.other_keys if key.scheme is SignatureScheme.SSHSIG and key.fingerprint == fingerprint]
    accepted: list[_Trust] = []
    rejections: list[_RefusedError] = []
    for key in keys:
        _sort(_in_time(key, now), _trust_of(key), accepted, rejections)
    for line in policy.allowed_signers.of(read.key):
        location = f"{policy.allowed_signers.path} line {line.line}"
        rule = _Trust(place=location, signer=fingerprint, owner=signer, providers=None)
        _sort(_allowed(line, location, signer, now), rule, accepted, rejections)
    return _at_least_one(accepted, rejections, policy)


def _minisign_trusts(read: MinisignSignature, document: bytes, policy: Policy, now: datetime) -> tuple[_Trust, ...]:
    keys = [key for key in policy.other_keys if key.scheme == read.scheme]
    candidates = [key for key in keys if read_minisign_key(key.fingerprint).id == read.id]
    verified = [key for key in candidates if is_good_minisign(read, document, read_minisign_key(key.fingerprint))]
    if candidates and not verified:
        raise _RefusedError(
            EvidenceState.BAD, f"verification failed with the key that has the same ID ({candidates[0].rule})"
        )
    if revoked := [key for key in verified if key.fingerprint in policy.revoked_signers]:
        raise _RefusedError(
            EvidenceState.KEY_REVOKED, f"the key is revoked in {policy.path}", signer=revoked[0].fingerprint
        )
    accepted: list[_Trust] = []
    rejections: list[_RefusedError] = []
    for key in verified:
        _sort(_in_time(key, now), _trust_of(key), accepted, rejections)
    return _at_least_one(accepted, rejections, policy)


def _sort(refusal: _RefusedError | None, trust: _Trust, found: list[_Trust], refusals: list[_RefusedError]) -> None:
    if refusal is None:
        found.append(trust)
    else:
        refusals.append(refusal)


def _trust_of(key: OtherKey) -> _Trust:
    return _Trust(place=str(key.rule), signer=key.fingerprint, owner=key.owner, providers=key.providers)


def _at_least_one(found: list[_Trust], refusals: list[_RefusedError], policy: Policy) -> tuple[_Trust, ...]:
    if found:
        return tuple(found)
    if refusals:
        raise refusals[0]
    raise _RefusedError(EvidenceState.NO_KNOWN_KEY, f"the key is not listed in {policy.path or 'any policy'}")


def _in_time(key: OtherKey, now: datetime) -> _RefusedError | None:
    if key.not_after is None or now <= key.not_after:
        return None
    return _RefusedError(EvidenceState.KEY_EXPIRED, f"the key expired on {key.not_after:%Y-%m-%d} ({key.rule})")


def _allowed(line: AllowedSigner, place: str, signer: str, now: datetime) -> _RefusedError | None:
    """Return the reason an allowed signers line rejects the signature, or None if it accepts it."""
    if not line.serves(NAMESPACE):
        reason = f'{place} lists the key without `namespaces="{NAMESPACE}"`'
        return _RefusedError(EvidenceState.NO_KNOWN_KEY, reason)
    if not signer or not line.names(signer):
        principal = f"“{signer}”" if signer else "an approvals file without a `signer`"
        return _RefusedError(EvidenceState.NO_KNOWN_KEY, f"{place} lists the key, but not for {principal}")
    if line.begins_later(now):
        return _RefusedError(
            EvidenceState.KEY_NOT_YET_VALID, f"the key is not valid before {line.valid_after:%Y-%m-%d} ({place})"
        )
    if line.has_ended(now):
        return _RefusedError(EvidenceState.KEY_EXPIRED, f"the key expired on {line.valid_before:%Y-%m-%d} ({place})")
    return None


def _marked(record: Approval, verdict: DocumentVerdict, trusts: tuple[tuple[_Trust, ...], ...]) -> Approval:
    """Attach the signature if every policy trusts the key for the record's provider."""
    matches = [next((rule for rule in layer_rules if rule.speaks_of(record.address)), None) for layer_rules in trusts]
    rules = [rule.place for rule in matches if rule is not None]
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
