"""Parse the policy's non-GPG keys and signing identities."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, TypeVar

from lockwarden.core.hcl.blocks import BlockReader, PlacedText
from lockwarden.core.hcl.diagnostics import BlockDiagnostics, shown_name
from lockwarden.core.policy.model import OtherKey, Rule, TrustedIdentity
from lockwarden.core.signing.cosign.keys import load_key
from lockwarden.core.signing.ssh.minisign import read_minisign_key
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.public_keys import fingerprint_of, read_key_name, read_time, spki_of
from lockwarden.core.values.signature_schemes import (
    DOCUMENT_SCHEMES,
    KEY_SCHEMES,
    MINISIGN_SCHEMES,
    SUPPORTED_SCHEMES,
    SignatureScheme,
)

NamedFile = Callable[[str], bytes]
"""Reads a file that a rule references. Raises InputError if it is missing or unreadable."""
LONGEST_OWNER: Final = 256
_LONGEST_IDENTITY: Final = 2_048
_T = TypeVar("_T")


class OtherSigners:
    """Collects the non-GPG signer rules of one policy file."""

    def __init__(self, *, path: str, files: NamedFile | None, diagnostics: BlockDiagnostics) -> None:
        self._path = path
        self._files = files
        self._diagnostics = diagnostics
        self.keys: list[OtherKey] = []
        self.identities: list[TrustedIdentity] = []

    def take_key(
        self, block: BlockReader, scheme: PlacedText, providers: tuple[ProviderPattern, ...], before: int
    ) -> None:
        """Add a non-GPG `signing_key` block if it is valid. `before` is the error count before the block."""
        parsed_scheme = self._read(scheme, _key_scheme)
        owner = owner_of(block)
        until = block.text("not_after")
        not_after = None if until is None else self._read(until, read_time)
        if parsed_scheme is None:
            return
        fingerprint = self._read(PlacedText(block.label, block.line), lambda text: _key_name(text, parsed_scheme))
        public_key = self._public_key(block, parsed_scheme, fingerprint)
        if fingerprint is not None and len(self._diagnostics.diagnostics) == before:
            self.keys.append(
                OtherKey(
                    rule=Rule(self._path, block.line),
                    scheme=parsed_scheme,
                    fingerprint=fingerprint,
                    owner=owner,
                    providers=providers,
                    public_key=public_key,
                    not_after=not_after,
                )
            )

    def _public_key(self, block: BlockReader, scheme: SignatureScheme, fingerprint: str | None) -> bytes:
        """Load the `public_key` file, if the scheme needs one, and check it against the block's fingerprint."""
        setting = block.text("public_key", required=scheme is SignatureScheme.COSIGN_KEY)
        if setting is not None and scheme in DOCUMENT_SCHEMES:
            reason = (
                "the signature contains the key" if scheme is SignatureScheme.SSHSIG else "the block label is the key"
            )
            self._diagnostics.add(
                setting.line, f"`public_key` does not apply to {scheme} keys: {reason}", hint="remove the setting"
            )
            return b""
        data = None if setting is None else self._named_file(setting)
        if setting is None or not data:
            return b""
        actual = self._read(PlacedText(setting.value, setting.line), lambda name: _fingerprint_in(name, data))
        if actual is not None and fingerprint is not None and actual != fingerprint:
            self._diagnostics.add(
                setting.line,
                f"fingerprint mismatch: the key in {shown_name(setting.value)} is {actual}, not the one in the "
                "block label",
                hint="check which key is correct, then fix the label or `public_key`",
            )
        return data

    def take_identity(self, block: BlockReader, providers: tuple[ProviderPattern, ...], before: int) -> None:
        """Add a `signing_identity` block if it is valid. `before` is the error count before the block."""
        issuer = self._exact(block, "issuer", required=True)
        subject = self._exact(block, "subject", required=True)
        repository = self._exact(block, "source_repository")
        ref = self._exact(block, "source_ref")
        root = block.text("trusted_root", required=True)
        data = None if root is None else self._named_file(root)
        if len(self._diagnostics.diagnostics) == before:
            self.identities.append(
                TrustedIdentity(
                    rule=Rule(self._path, block.line),
                    name=block.label,
                    issuer=issuer,
                    subject=subject,
                    source_repository=repository,
                    source_ref=ref,
                    providers=providers,
                    trusted_root=data or b"",
                )
            )

    def _exact(self, block: BlockReader, name: str, *, required: bool = False) -> str:
        text = block.text(name, required=required)
        return "" if text is None else self._read(text, lambda value: _exact(name, value)) or ""

    def _named_file(self, named: PlacedText) -> bytes | None:
        files = self._files
        return b"" if files is None else self._read(named, files)

    def _read(self, text: PlacedText, read: Callable[[str], _T]) -> _T | None:
        """Return the parsed value, or record a diagnostic and return None."""
        try:
            return read(text.value)
        except InputError as error:
            self._diagnostics.add(text.line, error.message, hint=error.hint)
            return None


def owner_of(block: BlockReader) -> str:
    owner = block.text("owner")
    if owner is not None and len(owner.value) > LONGEST_OWNER:
        block.diagnostics.add(owner.line, f"`owner` must be at most {LONGEST_OWNER} characters")
    return "" if owner is None else owner.value


def required_scheme(text: str) -> SignatureScheme:
    """Parse an element of `signatures`. Raises InputError."""
    return _scheme(text, SUPPORTED_SCHEMES, "cannot require the signature scheme {}")


def _key_name(text: str, scheme: SignatureScheme) -> str:
    """Parse a fingerprint, or the full key for schemes whose key IDs can be forged."""
    if scheme not in MINISIGN_SCHEMES:
        return read_key_name(text, scheme)
    try:
        read_minisign_key(text)
    except InputError as error:
        raise InputError(
            f"{shown_name(text)} is not a valid {scheme} key: {error.message}",
            hint="use the second line of the public key file",
        ) from error
    return text


def _key_scheme(text: str) -> SignatureScheme:
    if text == SignatureScheme.SIGSTORE:
        raise InputError("sigstore does not use long-lived keys", hint="use a `signing_identity` block instead")
    return _scheme(text, KEY_SCHEMES | {SignatureScheme.GPG}, "cannot use the key scheme {}")


def _scheme(text: str, known: frozenset[SignatureScheme], refusal: str) -> SignatureScheme:
    if text in known:
        return SignatureScheme(text)
    suffix = ", which is not supported yet" if text in set(SignatureScheme) else ""
    raise InputError(refusal.format(shown_name(text)) + suffix, hint=f"use one of: {', '.join(sorted(known))}")


def _fingerprint_in(name: str, data: bytes) -> str:
    try:
        spki = spki_of(data)
        load_key(spki)
    except InputError as error:
        raise InputError(f"cannot use {shown_name(name)}: {error.message}", hint=error.hint) from error
    return fingerprint_of(spki)


def _exact(name: str, text: str) -> str:
    if len(text) > _LONGEST_IDENTITY:
        raise InputError(f"`{name}` must be at most {_LONGEST_IDENTITY} characters")
    if "*" in text or text.startswith("^") or text.endswith("$"):
        raise InputError(
            f"`{name}` must be an exact value, but {shown_name(text)} looks like a pattern",
            hint="copy the value from the certificate. `{version}` is the only supported placeholder",
        )
    return text
