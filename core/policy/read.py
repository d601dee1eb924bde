"""Parse a policy file.

The policy decides what is trusted, so parsing is strict. Unknown settings, key IDs in place of fingerprints, and
patterns that can never match are errors.
"""

import codecs
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from pathlib import Path
from typing import Final, TypeVar

from lockwarden.core.hcl.blocks import BlockReader, BlockSchema, LocatedString, read_blocks
from lockwarden.core.hcl.diagnostics import BlockDiagnostics, TooManyDiagnostics, quote_name
from lockwarden.core.policy.approval_rules import SETTINGS, ApprovalRules
from lockwarden.core.policy.model import (
    MAX_BYTES,
    AgeExemption,
    OtherKey,
    Policy,
    PolicyRequirement,
    Rule,
    SavedSources,
    TrustedIdentity,
    TrustedKey,
    TrustedMirror,
)
from lockwarden.core.policy.other_signers import NamedFile, OtherSigners, parse_required_scheme, read_owner
from lockwarden.core.policy.repetitions import report_duplicate_rules
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.domain_names import DomainNameError, normalise_domain_name
from lockwarden.core.values.errors import InputError, PolicyError
from lockwarden.core.values.fingerprints import read_fingerprint
from lockwarden.core.values.hashes import PREFERRED_SCHEMES
from lockwarden.core.values.mirror_locations import FolderOf, mirror_location, resolve_lexically
from lockwarden.core.values.platforms import read_platform
from lockwarden.core.values.provider_patterns import WILDCARD, ProviderPattern
from lockwarden.core.values.signing_keys import KeyValidity

SIGNING_KEY: Final = "signing_key"
SIGNING_IDENTITY: Final = "signing_identity"
MIRROR: Final = "mirror"
REQUIRE: Final = "require"
SOURCES: Final = "sources"
APPROVALS: Final = "approvals"
_KINDS: Final[Mapping[str, BlockSchema]] = {
    SIGNING_KEY: BlockSchema(
        label="the full fingerprint of the key", settings=("scheme", "owner", "public_key", "providers", "not_after")
    ),
    SIGNING_IDENTITY: BlockSchema(
        label="a descriptive name",
        settings=("issuer", "subject", "source_repository", "source_ref", "trusted_root", "providers"),
    ),
    MIRROR: BlockSchema(label="the mirror's URL or directory", settings=("trusted", "providers")),
    REQUIRE: BlockSchema(
        label="",
        settings=(
            "providers",
            "signed",
            "unexpired_keys",
            "signatures",
            "platforms",
            "schemes",
            "hosts",
            "namespaces",
            "lock_file",
            "origin",
            "min_age_days",
            "min_age_exemptions",
        ),
    ),
    SOURCES: BlockSchema(label="", settings=("providers", "mirrors", "with_origin", "trust_registry_hashes")),
    APPROVALS: BlockSchema(label="", settings=SETTINGS),
}
_MAX_AGE_DAYS: Final = 3650
_T = TypeVar("_T")
GpgKeyReader = Callable[[bytes], tuple[KeyValidity, ...]]
"""Verifies a GPG public key file. Raises InputError if the file is not usable."""


def read_policy(
    data: bytes,
    *,
    path: str,
    folder: Path,
    known: Iterable[str] = (),
    named_file: NamedFile | None = None,
    folder_of: FolderOf = resolve_lexically,
    read_gpg_key: GpgKeyReader | None = None,
) -> Policy:
    """Parse a policy. `path` is used in rule locations and error messages.

    Relative mirror directories are resolved against `folder`, and `folder_of` resolves their symlinks. `known`
    fingerprints are used to suggest a replacement for a key ID. `named_file` reads the files that rules reference;
    without it they are empty and verify no signature.

    Raises PolicyError with all diagnostics. Parsing does not prove that the keys and mirrors exist or are trustworthy.
    """
    diagnostics = BlockDiagnostics()
    reader = _PolicyParser(
        path=path,
        parse_mirror=partial(mirror_location, directory=folder, folder_of=folder_of),
        known_fingerprints=frozenset(known),
        files=named_file,
        read_gpg_key=read_gpg_key,
        diagnostics=diagnostics,
    )
    try:
        for block in read_blocks(data.removeprefix(codecs.BOM_UTF8), _KINDS, diagnostics, limit=MAX_BYTES):
            reader.add_block(block)
        others: tuple[OtherKey | TrustedIdentity, ...] = (*reader.others.keys, *reader.others.identities)
        report_duplicate_rules(reader.keys, reader.mirrors, reader.requirements, others, diagnostics)
    except TooManyDiagnostics:
        pass
    if diagnostics.diagnostics:
        raise PolicyError(path=path, diagnostics=diagnostics.sorted_diagnostics)
    return Policy(
        path=path,
        data=data,
        keys=tuple(reader.keys),
        other_keys=tuple(reader.others.keys),
        identities=tuple(reader.others.identities),
        mirrors=tuple(reader.mirrors),
        requirements=tuple(reader.requirements),
        sources=tuple(reader.sources),
        approvals_from_change=reader.approvals.from_change,
        approvals_signed=reader.approvals.signed,
        allowed_signers=reader.approvals.allowed_signers,
        revoked_signers=reader.approvals.revoked,
    )


class _PolicyParser:
    """Collects the rules of one file."""

    def __init__(
        self,
        *,
        path: str,
        parse_mirror: Callable[[str], str],
        known_fingerprints: frozenset[str],
        files: NamedFile | None,
        read_gpg_key: GpgKeyReader | None,
        diagnostics: BlockDiagnostics,
    ) -> None:
        self._path = path
        self._parse_mirror = parse_mirror
        self._known_fingerprints = known_fingerprints
        self._files = files
        self._read_gpg_key = read_gpg_key
        self._diagnostics = diagnostics
        self.keys: list[TrustedKey] = []
        self.others = OtherSigners(path=path, files=files, diagnostics=diagnostics)
        self.mirrors: list[TrustedMirror] = []
        self.requirements: list[PolicyRequirement] = []
        self.sources: list[SavedSources] = []
        self.approvals = ApprovalRules(files=files, diagnostics=diagnostics)

    def add_block(self, block: BlockReader) -> None:
        """Add the block's rule if it is valid."""
        error_count = len(self._diagnostics.diagnostics)
        if block.name == APPROVALS:
            self.approvals.take(block)
            return
        providers = self._parse_values(block.read_strings("providers", required=True), ProviderPattern.parse)
        if block.name == SIGNING_IDENTITY:
            self.others.take_identity(block, providers, error_count)
        elif (
            block.name == SIGNING_KEY and (scheme := block.read_string("scheme")) is not None and scheme.value != "gpg"
        ):
            self.others.take_key(block, scheme, providers, error_count)
        elif block.name == SIGNING_KEY:
            self._add_key(block, providers, error_count)
        elif block.name == SOURCES:
            self._add_sources(block, providers, error_count)
        elif block.name == MIRROR:
            self._add_mirror(block, providers, error_count)
        else:
            self._add_requirement(block, providers, error_count)

    def _add_key(self, block: BlockReader, providers: tuple[ProviderPattern, ...], error_count: int) -> None:
        label = LocatedString(block.label, block.line)
        fingerprints = self._parse_values((label,), lambda text: read_fingerprint(text, known=self._known_fingerprints))
        owner = read_owner(block)
        public_key = block.read_string("public_key")
        if block.read_string("not_after") is not None:
            self._diagnostics.add(
                block.get_line("not_after"),
                "`not_after` does not apply to GPG keys, which declare their own expiry",
                hint='remove `not_after`. If this is a cosign key, keep `not_after` and set `scheme = "cosign-key"`',
            )
        if self._has_no_new_errors(error_count):
            self.keys.append(
                TrustedKey(
                    rule=Rule(self._path, block.line),
                    fingerprint=fingerprints[0],
                    owner=owner,
                    providers=providers,
                    validity=self._read_validity(public_key, fingerprints[0]),
                )
            )

    def _read_validity(self, public_key: LocatedString | None, fingerprint: str) -> tuple[KeyValidity, ...]:
        if public_key is None or self._files is None or self._read_gpg_key is None:
            return ()
        try:
            parts = self._read_gpg_key(self._files(public_key.value))
        except InputError as error:
            self._diagnostics.add(public_key.line, error.message, hint=error.hint)
            return ()
        validity = tuple(part for part in parts if part.primary == fingerprint)
        if not validity:
            self._diagnostics.add(
                public_key.line,
                f"{quote_name(public_key.value)} does not contain the key {fingerprint}",
                hint=f"create the file with `gpg --armor --export {fingerprint}`",
            )
        return validity

    def _add_mirror(self, block: BlockReader, providers: tuple[ProviderPattern, ...], error_count: int) -> None:
        label = LocatedString(block.label, block.line)
        locations = self._parse_values((label,), self._parse_mirror)
        trusted = block.read_bool("trusted", required=True)
        if self._has_no_new_errors(error_count):
            self.mirrors.append(
                TrustedMirror(
                    rule=Rule(self._path, block.line), location=locations[0], trusted=bool(trusted), providers=providers
                )
            )

    def _add_sources(self, block: BlockReader, providers: tuple[ProviderPattern, ...], error_count: int) -> None:
        mirrors = self._parse_values(block.read_strings("mirrors"), self._parse_mirror)
        with_origin = block.read_bool("with_origin") or False
        trusts_registry = block.read_bool("trust_registry_hashes") or False
        if self._has_no_new_errors(error_count) and not (mirrors or with_origin or trusts_registry):
            self._diagnostics.add(
                block.line,
                "this `sources` block has no effect: it adds neither a mirror nor the origin registry",
                hint="set `mirrors`, `with_origin = true` or `trust_registry_hashes = true`, or remove the block",
            )
        self.sources.append(
            SavedSources(
                rule=Rule(self._path, block.line),
                providers=providers,
                mirrors=mirrors,
                with_origin=with_origin,
                trust_registry_hashes=trusts_registry,
            )
        )

    def _add_requirement(self, block: BlockReader, providers: tuple[ProviderPattern, ...], error_count: int) -> None:
        requirement = PolicyRequirement(
            rule=Rule(self._path, block.line),
            providers=providers,
            signed=block.read_bool("signed") or False,
            origin=block.read_bool("origin") or False,
            lock_file=block.read_bool("lock_file") or False,
            unexpired_keys=block.read_bool("unexpired_keys") or False,
            platforms=frozenset(self._parse_values(block.read_strings("platforms"), read_platform)),
            schemes=frozenset(self._parse_values(block.read_strings("schemes"), _parse_hash_scheme)),
            signatures=frozenset(self._parse_values(block.read_strings("signatures"), parse_required_scheme)),
            hosts=self._parse_allowlist(block.read_strings("hosts"), _parse_host),
            namespaces=self._parse_allowlist(block.read_strings("namespaces"), _parse_namespace),
            min_age_days=self._read_min_age(block),
            min_age_exemptions=frozenset(
                self._parse_values(block.read_strings("min_age_exemptions"), _parse_exemption)
            ),
        )
        if self._has_no_new_errors(error_count):
            self._check_exemptions(block, requirement)
        requires = requirement.signed or requirement.platforms or requirement.schemes or requirement.signatures
        limits = requirement.hosts is not None or requirement.namespaces is not None or requirement.min_age_days
        if self._has_no_new_errors(error_count) and not (
            requires or limits or requirement.unexpired_keys or requirement.lock_file or requirement.origin
        ):
            self._diagnostics.add(
                block.line,
                "this `require` block has no requirements",
                hint="set `signed = true`, `signatures`, `platforms`, `schemes`, `hosts` or `namespaces`, or "
                "remove the block",
            )
        self.requirements.append(requirement)

    def _read_min_age(self, block: BlockReader) -> int:
        days = block.read_integer("min_age_days") or 0
        if days > _MAX_AGE_DAYS:
            self._diagnostics.add(
                block.get_line("min_age_days"),
                f"`min_age_days` must be at most {_MAX_AGE_DAYS}",
                hint="give the age in days, such as 7",
            )
        return days

    def _check_exemptions(self, block: BlockReader, requirement: PolicyRequirement) -> None:
        """Report an exemption that could never apply."""
        for address in sorted({exemption.address for exemption in requirement.min_age_exemptions}, key=str):
            if not requirement.min_age_days or not any(pattern.matches(address) for pattern in requirement.providers):
                self._diagnostics.add(
                    block.get_line("min_age_exemptions"),
                    f"the exemption has no effect, because this block sets no `min_age_days` for {address}",
                    hint="put the exemption in the block that sets `min_age_days` for this provider",
                )

    def _parse_allowlist(
        self, texts: tuple[LocatedString, ...] | None, read: Callable[[str], str]
    ) -> frozenset[str] | None:
        return None if texts is None else frozenset(self._parse_values(texts, read))

    def _parse_values(self, texts: tuple[LocatedString, ...] | None, read: Callable[[str], _T]) -> tuple[_T, ...]:
        """Parse each value, recording a diagnostic for invalid ones."""
        values: list[_T] = []
        for text in texts or ():
            try:
                values.append(read(text.value))
            except InputError as error:
                self._diagnostics.add(text.line, error.message, hint=error.hint)
        return tuple(values)

    def _has_no_new_errors(self, error_count: int) -> bool:
        return len(self._diagnostics.diagnostics) == error_count


def _parse_exemption(text: str) -> AgeExemption:
    name, has_version, version = text.partition("=")
    # An exemption that covered future releases would turn the rule off unnoticed. So would one for the wrong registry.
    if not has_version or WILDCARD in name or name.count("/") != 2:
        raise InputError(
            f"{quote_name(text)} does not name exactly one release",
            hint='use HOST/NAMESPACE/TYPE=VERSION, such as "registry.terraform.io/hashicorp/aws=6.48.0"',
        )
    return AgeExemption(ProviderAddress.parse(name.strip()), Version.parse(version.strip()))


def _parse_hash_scheme(text: str) -> str:
    if text not in PREFERRED_SCHEMES:
        bare = text.rstrip(":").lower()
        hint = f"did you mean {bare}?" if bare in PREFERRED_SCHEMES else "use h1 or zh"
        raise InputError(f"unsupported hash scheme {quote_name(text)}", hint=hint)
    return text


def _parse_host(text: str) -> str:
    if text == "*":
        raise InputError("“*” is not a valid hostname", hint="omit `hosts` to allow all hosts")
    return Hostname.parse(text).ascii


def _parse_namespace(text: str) -> str:
    try:
        name = normalise_domain_name(text, allow_underscores=True)[1]
    except DomainNameError as error:
        raise InputError(f"{quote_name(text)} is not a valid namespace: {error}", hint=_NAMESPACE_HINT) from error
    if any(forbidden in variant for forbidden in (".", "--") for variant in (text, name)):
        raise InputError(
            f"{quote_name(text)} is not a valid namespace: dots and consecutive dashes are not allowed",
            hint=_NAMESPACE_HINT,
        )
    return name


_NAMESPACE_HINT: Final = "use a name such as hashicorp, without a hostname or wildcard"
