"""Propose policy rules for non-GPG signers and for signers of approvals.

The rules are commented out, because the keys' owners are not verified.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme, Signer
from lockwarden.core.terraform.hcl.writing import NamedValue, format_hcl_block
from lockwarden.core.trust.approvals.model import Approvals, DocumentVerdict
from lockwarden.core.trust.policy.read import SIGNING_IDENTITY, SIGNING_KEY
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.text.printable import escape_controls

_KEY_INSTRUCTIONS = (
    "A release claims to be signed by this key. The signature has not been verified.\n"
    "To trust the key, get it from its owner (not from the registry).\n"
    "Then save it at the `public_key` path below and uncomment the block."
).splitlines()
_IDENTITY_INSTRUCTIONS = (
    "A release claims to be signed by this Sigstore identity. The signature has not been verified.\n"
    "To trust the identity, confirm `issuer` and `subject` with the publisher.\n"
    "Then save your Sigstore trusted root at the `trusted_root` path below and uncomment the block."
).splitlines()
_INTRODUCTION = (
    "{path} is signed by an SSH key{name}. The signature is ignored until your policy lists the key.",
    "To trust the key, confirm its fingerprint directly with its owner, then uncomment the block below.",
    "Once the key is trusted, approvals signed with it apply even if the change under review adds them.",
)
_STATES = frozenset({EvidenceState.NO_KNOWN_KEY, EvidenceState.GOOD, EvidenceState.IDENTITY_MISMATCH})


def propose_other_signers(audits: Iterable[Audit]) -> Iterator[tuple[str, ...]]:
    """Yield comment lines for each observed signer. They grant no trust."""
    by_signer: defaultdict[Signer, dict[ProviderAddress, None]] = defaultdict(dict)
    unidentified: dict[ProviderAddress, None] = {}
    for audit in audits:
        for result in audit.source_answers:
            for signature in result.other_signatures:
                if signature.state not in _STATES:
                    continue
                if signature.signer.name:
                    by_signer[signature.signer][audit.address] = None
                elif signature.scheme is SignatureScheme.COSIGN_KEY:
                    unidentified[audit.address] = None
    for signer, addresses in sorted(by_signer.items()):
        yield _render_signer_block(signer, tuple(sorted({str(address) for address in addresses})))
    for address in unidentified:
        yield (f"{address} has a cosign signature that does not identify its key. Ask the signer for the public key.",)


def _render_signer_block(signer: Signer, providers: tuple[str, ...]) -> tuple[str, ...]:
    settings: list[NamedValue]
    if signer.fingerprint:
        settings = [
            ("scheme", str(signer.scheme)),
            ("public_key", f"keys/{signer.fingerprint.partition(':')[2][:16]}.pub"),
            ("providers", providers),
        ]
        return (*_KEY_INSTRUCTIONS, *format_hcl_block(SIGNING_KEY, signer.fingerprint, settings).splitlines())
    settings = [("issuer", signer.issuer), ("subject", signer.subject)]
    settings += [("source_repository", signer.source_repository)] if signer.source_repository else []
    settings += [("source_ref", signer.source_ref)] if signer.source_ref else []
    settings += [("trusted_root", "trusted-root.json"), ("providers", providers)]
    label = signer.subject.rpartition("/")[2][:64] or "release"
    return (*_IDENTITY_INSTRUCTIONS, *format_hcl_block(SIGNING_IDENTITY, label, settings).splitlines())


def propose_approval_signers(approvals: Approvals, verdicts: Iterable[DocumentVerdict | None]) -> bytes:
    """Return a commented-out rule for each unlisted SSH key that signed the approvals.

    Bad signatures, and schemes that do not embed the key, produce no rule.
    """
    parts: list[str] = []
    for signer in dict.fromkeys(
        verdict.signer for verdict in verdicts if verdict is not None and _is_unlisted_ssh_key(verdict)
    ):
        name = f", under the name {approvals.signer}" if approvals.signer else ""
        settings: list[NamedValue] = [("scheme", str(SignatureScheme.SSHSIG))]
        settings += [("owner", escape_controls(approvals.signer))] if approvals.signer else []
        addresses = {record.address.sort_key: str(record.address) for record in approvals.records}
        settings.append(("providers", tuple(addresses[key] for key in sorted(addresses)) or ("*/*/*",)))
        introduction = [line.format(path=approvals.path, name=name) for line in _INTRODUCTION]
        block = format_hcl_block(SIGNING_KEY, signer, settings).splitlines()
        parts.append("".join(f"# {escape_controls(line)}".rstrip() + "\n" for line in (*introduction, "", *block)))
    return "\n".join(parts).encode("utf-8", "replace")


def _is_unlisted_ssh_key(verdict: DocumentVerdict) -> bool:
    return verdict.scheme is SignatureScheme.SSHSIG and verdict.state is EvidenceState.NO_KNOWN_KEY
