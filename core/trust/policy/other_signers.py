"""Parse the policy's non-GPG keys and signing identities."""

from collections.abc import Callable
from typing import Final

from lockwarden.core.authentication.cosign.keys import load_key
from lockwarden.core.authentication.keys.public_keys import (
    compute_spki_fingerprint,
    decode_pem_public_key,
    read_key_name,
    read_time,
)
from lockwarden.core.authentication.keys.schemes import (
    DOCUMENT_SCHEMES,
    KEY_SCHEMES,
    MINISIGN_SCHEMES,
    SUPPORTED_SCHEMES,
    SignatureScheme,
)
from lockwarden.core.authentication.ssh.minisign import read_minisign_key
from lockwarden.core.terraform.hcl.blocks import BlockReader, LocatedString
from lockwarden.core.terraform.hcl.diagnostics import BlockDiagnostics, quote_name
from lockwarden.core.trust.policy.model import OtherKey, Rule, TrustedIdentity
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.text.encoding import convert_to_utf8

NamedFile = Callable[[str], bytes]
"""Reads a file that a rule references. Raises InputError if it is missing or unreadable."""
MAX_OWNER_LENGTH: Final = 256
_MAX_IDENTITY_LENGTH: Final = 2_048


class OtherSigners:
    """Collects the non-GPG signer rules of one policy file."""

    def __init__(self, *, path: str, files: NamedFile | None, diagnostics: BlockDiagnostics) -> None:
        self._path = path
        self._files = files
        self._diagnostics = diagnostics
        self.keys: list[OtherKey] = []
        self.identities: list[TrustedIdentity] = []

    def take_key(
        self, block: BlockReader, scheme: LocatedString, providers: tuple[ProviderPattern, ...], before: int
    ) -> None:
        """Add a non-GPG `signing_key` block if it is valid. `before` is the error count before the block."""
        parsed_scheme = self._parse_value(scheme, _parse_key_scheme)
        owner = read_owner(block)
        until = block.read_string("not_after")
        not_after = None if until is None else self._parse_value(until, read_time)
        if parsed_scheme is None:
            return
        fingerprint = self._parse_value(
            LocatedString(block.label, block.line), lambda text: _parse_key_label(text, parsed_scheme)
        )
        public_key = self._load_public_key(block, parsed_scheme, fingerprint)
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

    def _load_public_key(self, block: BlockReader, scheme: SignatureScheme, fingerprint: str | None) -> bytes:
        """Load the `public_key` file, if the scheme needs one, and check it against the block's fingerprint."""
        setting = block.read_string("public_key", required=scheme is SignatureScheme.COSIGN_KEY)
        if setting is not None and scheme in DOCUMENT_SCHEMES:
            reason = (
                "an SSH signature already contains its public key"
                if scheme is SignatureScheme.SSHSIG
                else "the block label already holds the public key"
            )
            self._diagnostics.add(
                setting.line,
                f"`public_key` does not apply to {scheme} keys: {reason}",
                hint="remove `public_key` from this block",
            )
            return b""
        data = None if setting is None else self._load_file(setting)
        if setting is None or not data:
            return b""
        actual = self._parse_value(
            LocatedString(setting.value, setting.line), lambda name: _compute_fingerprint(name, data)
        )
        if actual is not None and fingerprint is not None and actual != fingerprint:
            self._diagnostics.add(
                setting.line,
                f"fingerprint mismatch: the key in {quote_name(setting.value)} is {actual}, not the one in the "
                "block label",
                hint="check which key you meant to trust, then correct `public_key` or the fingerprint in the "
                "`signing_key` label",
            )
        return data

    def take_identity(self, block: BlockReader, providers: tuple[ProviderPattern, ...], before: int) -> None:
        """Add a `signing_identity` block if it is valid. `before` is the error count before the block."""
        issuer = self._read_literal(block, "issuer", required=True)
        subject = self._read_literal(block, "subject", required=True)
        repository = self._read_literal(block, "source_repository")
        ref = self._read_literal(block, "source_ref")
        root = block.read_string("trusted_root", required=True)
        data = None if root is None else self._load_file(root)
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
                    trusted_root=convert_to_utf8(data or b""),
                )
            )

    def _read_literal(self, block: BlockReader, name: str, *, required: bool = False) -> str:
        text = block.read_string(name, required=required)
        return "" if text is None else self._parse_value(text, lambda value: _validate_literal(name, value)) or ""

    def _load_file(self, setting: LocatedString) -> bytes | None:
        files = self._files
        return b"" if files is None else self._parse_value(setting, files)

    def _parse_value[T](self, text: LocatedString, read: Callable[[str], T]) -> T | None:
        """Return the parsed value, or record a diagnostic and return None."""
        try:
            return read(text.value)
        except InputError as error:
            self._diagnostics.add(text.line, error.message, hint=error.hint)
            return None


def read_owner(block: BlockReader) -> str:
    owner = block.read_string("owner")
    if owner is not None and len(owner.value) > MAX_OWNER_LENGTH:
        block.diagnostics.add(owner.line, f"`owner` must be at most {MAX_OWNER_LENGTH} characters")
    return "" if owner is None else owner.value


def parse_required_scheme(text: str) -> SignatureScheme:
    """Parse an element of `signatures`. Raises InputError."""
    return _parse_scheme(text, SUPPORTED_SCHEMES, "signatures")


def _parse_key_label(text: str, scheme: SignatureScheme) -> str:
    """Parse a fingerprint, or the full key for schemes whose key IDs can be forged."""
    if scheme not in MINISIGN_SCHEMES:
        return read_key_name(text, scheme)
    try:
        read_minisign_key(text)
    except InputError as error:
        raise InputError(
            f"{quote_name(text)} is not a valid {scheme} key: {error.message}",
            hint="use the second line of the public key file as the label of the `signing_key` block",
        ) from error
    return text


def _parse_key_scheme(text: str) -> SignatureScheme:
    if text == SignatureScheme.SIGSTORE:
        raise InputError(
            "a `signing_key` block cannot use sigstore, which is keyless", hint="use a `signing_identity` block instead"
        )
    return _parse_scheme(text, KEY_SCHEMES | {SignatureScheme.GPG}, "scheme")


def _parse_scheme(text: str, supported: frozenset[SignatureScheme], argument: str) -> SignatureScheme:
    if text in supported:
        return SignatureScheme(text)
    message = f"`{argument}` does not accept {quote_name(text)}"
    if text in set(SignatureScheme):
        message += ". That signature scheme is not supported yet"
    raise InputError(message, hint=f"use one of: {', '.join(sorted(supported))}")


def _compute_fingerprint(name: str, data: bytes) -> str:
    try:
        spki = decode_pem_public_key(data)
        load_key(spki)
    except InputError as error:
        raise InputError(f"cannot use {quote_name(name)}: {error.message}", hint=error.hint) from error
    return compute_spki_fingerprint(spki)


def _validate_literal(name: str, text: str) -> str:
    if len(text) > _MAX_IDENTITY_LENGTH:
        raise InputError(f"`{name}` must be at most {_MAX_IDENTITY_LENGTH} characters")
    if "*" in text or text.startswith("^") or text.endswith("$"):
        raise InputError(
            f"`{name}` must be an exact value, but {quote_name(text)} looks like a pattern",
            hint="copy the exact value from the signing certificate. `{version}` is the only supported placeholder",
        )
    return text
