"""Validates lock file blocks, with the same error summaries and line numbers as Terraform and OpenTofu."""

from contextlib import suppress
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.lockfile.entries import read_constraints, read_hashes, read_version
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.terraform.lockfile.summaries import LockFileDiagnostics, LockFileSummary, TooManyErrors
from lockwarden.core.terraform.lockfile.syntax import AttributeNode, BlockNode, BodyNode
from lockwarden.core.values import Action, Client, Hint, ProviderAddress, Version
from lockwarden.core.values.errors import InvalidAddressError
from lockwarden.core.values.hints import quote_command

RESOLVE: Final = Hint(
    "run " + quote_command("resolve", "--write") + " to check both sides of the merge and keep the confirmed hashes",
    Action.RESOLVE_CONFLICT,
)
"""The hint for merge conflicts and duplicate provider blocks."""
_PROVIDER_ARGUMENTS: Final = ("version", "constraints", "hashes")
_MISSING_LABELS: Final = {
    "provider": LockFileSummary.MISSING_SOURCE_ADDR_FOR_PROVIDER,
    "module": LockFileSummary.MISSING_PATH_FOR_MODULE,
}
_EXTRANEOUS_LABELS: Final = {
    "provider": LockFileSummary.EXTRANEOUS_LABEL_FOR_PROVIDER,
    "module": LockFileSummary.EXTRANEOUS_LABEL_FOR_MODULE,
}
_TWICE: Final = 2
_MAX_LISTED_LINES: Final = 8
_ADDRESS: Final = LockFileSummary.INVALID_PROVIDER_SOURCE_ADDRESS


class CheckedBlocks(Struct, frozen=True):
    """The locked providers in file order. Incomplete if any errors were reported."""

    first: tuple[LockedProvider, ...]
    repeated: tuple[LockedProvider, ...]
    """Duplicate blocks, which Terraform and OpenTofu reject."""


def validate_providers(body: BodyNode, diagnostics: LockFileDiagnostics, *, client: Client) -> CheckedBlocks:
    """Extract the providers, adding a diagnostic for anything that `client` rejects."""
    checker = _Checker(diagnostics, client)
    with suppress(TooManyErrors):
        checker.check(body)
    return CheckedBlocks(tuple(checker.providers), tuple(checker.repeated))


class _Checker:
    """Validates blocks and tracks duplicate providers."""

    def __init__(self, diagnostics: LockFileDiagnostics, client: Client) -> None:
        self._diagnostics = diagnostics
        self._error = diagnostics.error
        self._client = client
        self._blocks: tuple[BlockNode, ...] = ()
        self._block_counts: dict[ProviderAddress, int] = {}
        self.providers: list[LockedProvider] = []
        self.repeated: list[LockedProvider] = []

    def check(self, body: BodyNode) -> None:
        modules_seen = False
        self._blocks = body.blocks
        for item in body.items:
            if isinstance(item, AttributeNode):
                self._reject_argument(item)
            elif self._is_well_formed(item):
                if item.type == "provider":
                    self._check_provider(item)
                elif not modules_seen:
                    modules_seen = True
                    self._warn_about_module(item)

    def _is_well_formed(self, block: BlockNode) -> bool:
        """Check that a block has a known type and exactly one label."""
        if block.type not in _MISSING_LABELS:
            self._reject_block(block)
        elif not block.labels:
            self._error(
                block.open,
                _MISSING_LABELS[block.type],
                f"a `{block.type}` block requires a label",
                hint='add the quoted address, for example `provider "registry.opentofu.org/hashicorp/aws" {`',
            )
        elif len(block.labels) > 1:
            self._error(
                block.labels[1].start,
                _EXTRANEOUS_LABELS[block.type],
                f"a `{block.type}` block takes only one label",
                hint="remove all block labels after the first",
            )
        else:
            return True
        return False

    def _warn_about_module(self, block: BlockNode) -> None:
        self._diagnostics.warning(
            block.start,
            LockFileSummary.DEPENDENCY_LOCKS_FOR_MODULES_ARE_NOT_YET_SUPPORTED,
            "Terraform and OpenTofu do not support `module` blocks in lock files. Lockwarden leaves them unchanged",
        )

    def _check_provider(self, block: BlockNode) -> None:
        address = self._parse_address(block)
        if address is None:
            return
        line = self._diagnostics.lines.get_line(block.start)
        provider = self._read_provider(block, address, line)
        count = self._block_counts[address] = self._block_counts.get(address, 0) + 1
        (self.providers if count == 1 else self.repeated).append(provider)
        if count == _TWICE:
            self._report_duplicate(address, block)

    def _report_duplicate(self, address: ProviderAddress, second: BlockNode) -> None:
        """Report all blocks of a provider once, at the second block. Terraform reports each duplicate separately."""
        provider_blocks = (block for block in self._blocks if block.type == "provider")
        offsets = (node.start for node in provider_blocks if [label.value for label in node.labels] == [str(address)])
        lines = [str(self._diagnostics.lines.get_line(offset)) for offset in offsets]
        times = "twice" if len(lines) == _TWICE else f"{len(lines)} times"
        last = lines[-1] if len(lines) <= _MAX_LISTED_LINES else f"{len(lines) - _MAX_LISTED_LINES + 1} more"
        self._error(
            second.start,
            LockFileSummary.DUPLICATE_PROVIDER_LOCK,
            f"{address} is locked {times}, at lines {', '.join(lines[:-1][: _MAX_LISTED_LINES - 1])} and {last}",
            hint=RESOLVE,
        )

    def _parse_address(self, block: BlockNode) -> ProviderAddress | None:
        label = block.labels[0]
        try:
            address = ProviderAddress.parse(label.value, default_registry=self._client.default_registry)
        except InvalidAddressError as error:
            self._error(label.start, _ADDRESS, error.message, hint=error.hint)
            return None
        if self._is_builtin(address):
            message = f"{address} is a built-in provider, which cannot be locked"
            self._error(label.start, _ADDRESS, message, hint="remove this `provider` block from the lock file")
        elif address.legacy:
            message = f"{address} is a legacy provider address (its namespace is “-”), which cannot be locked"
            self._error(label.start, _ADDRESS, message, hint="remove this `provider` block from the lock file")
        elif str(address) != label.value:
            message = f"“{label.value}” is not a fully qualified, normalised provider address"
            self._error(
                label.start,
                LockFileSummary.NON_NORMALIZED_PROVIDER_SOURCE_ADDRESS,
                message,
                hint=f'change the address to "{address}"',
            )
        else:
            return address
        return None

    def _is_builtin(self, address: ProviderAddress) -> bool:
        """Check for a built-in provider. Terraform recognises these only under terraform.io."""
        return address.builtin and (self._client is Client.OPENTOFU or address.hostname.ascii == "terraform.io")

    def _read_provider(self, block: BlockNode, address: ProviderAddress, line: int) -> LockedProvider:
        # The first of duplicate arguments wins. The parser has already reported the duplicate.
        values = {attribute.name: attribute.value for attribute in reversed(block.body.attributes)}
        for attribute in block.body.attributes:
            if attribute.name not in _PROVIDER_ARGUMENTS:
                self._reject_argument(attribute)
        for inner in block.body.blocks:
            self._reject_block(inner)
        if "version" not in values and block.complete:
            message = f"the provider block for {address} has no `version`"
            self._error(
                block.open,
                LockFileSummary.MISSING_REQUIRED_ARGUMENT,
                message,
                hint="add a `version` argument to the `provider` block",
            )
        version, constraints, hashes = (values.get(name) for name in _PROVIDER_ARGUMENTS)
        diagnostics = self._diagnostics
        return LockedProvider(
            address=address,
            version=read_version(address, version, diagnostics) if version else Version(0, 0, 0),
            constraints=read_constraints(address, constraints, diagnostics) if constraints else "",
            hashes=read_hashes(hashes, diagnostics) if hashes else (),
            line=line,
        )

    def _reject_argument(self, attribute: AttributeNode) -> None:
        message = f"an argument named “{attribute.name}” is not expected here"
        self._error(
            attribute.start,
            LockFileSummary.UNSUPPORTED_ARGUMENT,
            message,
            hint="remove this argument from the lock file",
        )

    def _reject_block(self, block: BlockNode) -> None:
        message = f"a block of type “{block.type}” is not expected here"
        self._error(
            block.start, LockFileSummary.UNSUPPORTED_BLOCK_TYPE, message, hint="remove this block from the lock file"
        )
