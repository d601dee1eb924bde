"""Parse a policy file.

The policy decides what is trusted, so parsing is strict. Unknown settings, key IDs in place of fingerprints, and
patterns that can never match are errors.
"""

from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.keys.fingerprints import read_fingerprint
from lockwarden.core.terraform.hcl.blocks import BlockReader, BlockSchema, LocatedString, read_blocks
from lockwarden.core.terraform.hcl.diagnostics import BlockDiagnostics, TooManyDiagnostics, quote_name
from lockwarden.core.trust.policy.approval_rules import SETTINGS, ApprovalRules
from lockwarden.core.trust.policy.deny_blocks import DENY_SETTINGS, read_deny_block
from lockwarden.core.trust.policy.ignore_blocks import IGNORE_SETTINGS, read_ignore_block
from lockwarden.core.trust.policy.impossible_patterns import find_impossible_patterns
from lockwarden.core.trust.policy.in_house import report_invalid_declarations
from lockwarden.core.trust.policy.model import (
    MAX_BYTES,
    DenyRule,
    GpgKeyFile,
    IgnoreRule,
    OtherKey,
    Policy,
    PolicyRequirement,
    Rule,
    SavedSources,
    TrustedIdentity,
    TrustedKey,
    TrustedMirror,
)
from lockwarden.core.trust.policy.other_signers import NamedFile, OtherSigners, read_owner
from lockwarden.core.trust.policy.repetitions import report_duplicate_rules
from lockwarden.core.trust.policy.require_settings import REQUIRE_SETTINGS, describe_settings, read_settings
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import InputError, PolicyError
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.urls.mirror_locations import FolderOf, mirror_location, resolve_lexically

SIGNING_KEY: Final = "signing_key"
SIGNING_IDENTITY: Final = "signing_identity"
MIRROR: Final = "mirror"
REQUIRE: Final = "require"
DENY: Final = "deny"
IGNORE: Final = "ignore"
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
    REQUIRE: BlockSchema(label="", settings=("providers", *(setting.name for setting in REQUIRE_SETTINGS))),
    DENY: BlockSchema(label="", settings=DENY_SETTINGS),
    IGNORE: BlockSchema(label="", settings=IGNORE_SETTINGS),
    SOURCES: BlockSchema(
        label="", settings=("providers", "mirrors", "with_origin", "trust_registry_hashes", "in_house")
    ),
    APPROVALS: BlockSchema(label="", settings=SETTINGS),
}
GpgKeyReader = Callable[[bytes], GpgKeyFile]
"""Verifies a GPG public key file. Raises InputError if the file is not usable."""


def read_policy(
    data: bytes,
    *,
    path: str,
    folder: Path,
    named_file: NamedFile | None = None,
    folder_of: FolderOf = resolve_lexically,
    read_gpg_key: GpgKeyReader | None = None,
) -> Policy:
    """Parse a policy. `path` is used in rule locations and error messages.

    Relative mirror directories are resolved against `folder`, and `folder_of` resolves their symlinks.
    `named_file` reads the files that rules reference; without it they are empty and verify no signature.

    Raises PolicyError with all diagnostics. Parsing does not prove that the keys and mirrors exist or are trustworthy.
    """
    diagnostics = BlockDiagnostics()
    reader = _PolicyParser(
        path=path,
        directory=folder,
        parse_mirror=partial(mirror_location, directory=folder, folder_of=folder_of),
        files=named_file,
        read_gpg_key=read_gpg_key,
        diagnostics=diagnostics,
    )
    try:
        for block in read_blocks(data, _KINDS, diagnostics, limit=MAX_BYTES):
            reader.add_block(block)
        others: tuple[OtherKey | TrustedIdentity, ...] = (*reader.others.keys, *reader.others.identities)
        report_duplicate_rules(reader.keys, reader.mirrors, reader.requirements, others, diagnostics)
        report_invalid_declarations(reader.sources, reader.keys, diagnostics)
    except TooManyDiagnostics:
        pass
    if diagnostics.diagnostics:
        raise PolicyError(path=path, diagnostics=diagnostics.sorted_diagnostics)
    policy = Policy(
        path=path,
        data=data,
        keys=tuple(reader.keys),
        other_keys=tuple(reader.others.keys),
        identities=tuple(reader.others.identities),
        mirrors=tuple(reader.mirrors),
        requirements=tuple(reader.requirements),
        denials=tuple(reader.denials),
        ignores=tuple(reader.ignores),
        sources=tuple(reader.sources),
        approvals_from_change=reader.approvals.from_change,
        approvals_signed=reader.approvals.signed,
        allowed_signers=reader.approvals.allowed_signers,
        revoked_signers=reader.approvals.revoked,
    )
    return replace(policy, warnings=(*dict.fromkeys(reader.warnings), *find_impossible_patterns(policy)))


def _report_unread_block(name: str, policy_path: str) -> Problem:
    return Problem(
        code=ProblemCode.KEY_BLOCK_UNREADABLE,
        severity=Severity.WARNING,
        message=f"the key file {quote_name(name)} in {policy_path} has an unreadable block. If that block revokes or "
        "renews the key, it has no effect",
        hint="remove the block, and append it again as ASCII armor in UTF-8, as `gpg --armor --export` prints it",
        subject=name,
    )


class _PolicyParser:
    """Collects the rules of one file."""

    def __init__(
        self,
        *,
        path: str,
        directory: Path,
        parse_mirror: Callable[[str], str],
        files: NamedFile | None,
        read_gpg_key: GpgKeyReader | None,
        diagnostics: BlockDiagnostics,
    ) -> None:
        self._path = path
        self._directory = directory
        self._parse_mirror = parse_mirror
        self._files = files
        self._read_gpg_key = read_gpg_key
        self._diagnostics = diagnostics
        self.warnings: list[Problem] = []
        self.keys: list[TrustedKey] = []
        self.others = OtherSigners(path=path, files=files, diagnostics=diagnostics)
        self.mirrors: list[TrustedMirror] = []
        self.requirements: list[PolicyRequirement] = []
        self.denials: list[DenyRule] = []
        self.ignores: list[IgnoreRule] = []
        self.sources: list[SavedSources] = []
        self.approvals = ApprovalRules(files=files, diagnostics=diagnostics)

    def add_block(self, block: BlockReader) -> None:
        """Add the block's rule if it is valid."""
        error_count = len(self._diagnostics.diagnostics)
        if block.name == APPROVALS:
            self.approvals.take(block)
            return
        if block.name == DENY:
            if denial := read_deny_block(block, self._path):
                self.denials.append(denial)
            return
        if block.name == IGNORE:
            if ignore := read_ignore_block(block, self._path, self._directory):
                self.ignores.append(ignore)
            return
        providers = block.parse_each(block.read_strings("providers", required=True), ProviderPattern.parse)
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
        fingerprints = block.parse_each((label,), read_fingerprint)
        owner = read_owner(block)
        public_key = block.read_string("public_key")
        if block.read_string("not_after") is not None:
            self._diagnostics.add(
                block.get_line("not_after"),
                "`not_after` does not apply to GPG keys, which declare their own expiry",
                hint='remove `not_after`. If this is a cosign key, keep `not_after` and set `scheme = "cosign-key"`',
            )
        if self._has_no_new_errors(error_count):
            rule = Rule(self._path, block.line)
            key = TrustedKey(rule=rule, fingerprint=fingerprints[0], owner=owner, providers=providers)
            self.keys.append(self._add_key_file(key, public_key))

    def _add_key_file(self, key: TrustedKey, public_key: LocatedString | None) -> TrustedKey:
        if public_key is None or self._files is None or self._read_gpg_key is None:
            return key
        try:
            key_file = self._read_gpg_key(self._files(public_key.value))
        except InputError as error:
            self._diagnostics.add(public_key.line, error.message, hint=error.hint)
            return key
        if key_file.is_partly_read:
            self.warnings.append(_report_unread_block(public_key.value, self._path))
        key = key.with_key_file(key_file)
        if not key.validity:
            self._diagnostics.add(
                public_key.line,
                f"{quote_name(public_key.value)} does not contain the key {key.fingerprint}",
                hint=f"create the file with `gpg --armor --export {key.fingerprint}`",
            )
        return key

    def _add_mirror(self, block: BlockReader, providers: tuple[ProviderPattern, ...], error_count: int) -> None:
        label = LocatedString(block.label, block.line)
        locations = block.parse_each((label,), self._parse_mirror)
        trusted = block.read_bool("trusted", required=True)
        if self._has_no_new_errors(error_count):
            self.mirrors.append(
                TrustedMirror(
                    rule=Rule(self._path, block.line), location=locations[0], trusted=bool(trusted), providers=providers
                )
            )

    def _add_sources(self, block: BlockReader, providers: tuple[ProviderPattern, ...], error_count: int) -> None:
        mirrors = block.parse_each(block.read_strings("mirrors"), self._parse_mirror)
        with_origin = block.read_bool("with_origin")
        trusts_registry = block.read_bool("trust_registry_hashes") or False
        in_house = block.read_bool("in_house") or False
        has_effect = bool(mirrors) or with_origin is not None or trusts_registry or in_house
        if self._has_no_new_errors(error_count) and not has_effect:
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
                with_origin=with_origin is True,
                without_origin=with_origin is False,
                trust_registry_hashes=trusts_registry,
                in_house=in_house,
            )
        )

    def _add_requirement(self, block: BlockReader, providers: tuple[ProviderPattern, ...], error_count: int) -> None:
        settings = read_settings(block, self._diagnostics)
        requirement = PolicyRequirement(rule=Rule(self._path, block.line), providers=providers, **settings)
        if self._has_no_new_errors(error_count):
            self._check_exemptions(block, requirement)
        if self._has_no_new_errors(error_count) and not any(describe_settings(requirement)):
            names = ", ".join(f"`{setting.name}`" for setting in REQUIRE_SETTINGS)
            self._diagnostics.add(
                block.line, "this `require` block has no requirements", hint=f"remove the block, or set one of {names}"
            )
        self.requirements.append(requirement)

    def _check_exemptions(self, block: BlockReader, requirement: PolicyRequirement) -> None:
        """Report an exemption that could never apply."""
        for address in sorted({exemption.address for exemption in requirement.min_age_exemptions}, key=str):
            if not requirement.min_age_days or not any(pattern.matches(address) for pattern in requirement.providers):
                self._diagnostics.add(
                    block.get_line("min_age_exemptions"),
                    f"the exemption has no effect, because this block sets no `min_age_days` for {address}",
                    hint="put the exemption in the block that sets `min_age_days` for this provider",
                )

    def _has_no_new_errors(self, error_count: int) -> bool:
        return len(self._diagnostics.diagnostics) == error_count
