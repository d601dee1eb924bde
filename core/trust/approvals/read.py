"""Parse the approvals file.

An approval suppresses a finding, so parsing is strict: unknown settings and records that could never be valid are
errors. Signing metadata goes in a single `document` block::

    document {
      serial = 7
      signer = "ada@example.test"
    }

    approval "registry.example.test/acme/widget" {
      version   = "1.2.3"
      hashes    = ["h1:…"]
      verdict   = "unexplained"
      signed_by = ["0123456789ABCDEF0123456789ABCDEF01234567"]
      by        = "Ada <ada@example.test>"
      at        = "2026-11-28T05:00:00Z"
      reason    = "built by ourselves"
      until     = "2027-01-31"
      platform  = "linux_amd64"
    }
"""

import re
from collections.abc import Callable, Iterable, Mapping
from datetime import UTC, datetime
from functools import lru_cache
from typing import Final

from lockwarden.core.authentication.keys.fingerprints import read_fingerprint
from lockwarden.core.terraform.hcl.blocks import BlockReader, BlockSchema, LocatedString, read_blocks
from lockwarden.core.terraform.hcl.dates import parse_last_day
from lockwarden.core.terraform.hcl.diagnostics import BlockDiagnostics, TooManyDiagnostics, quote_name
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.trust.approvals.model import MAX_BYTES, MAX_CACHED_VERSIONS, Approval, Approvals
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.errors import ApprovalsError, InputError
from lockwarden.core.values.platforms import read_platform

APPROVAL: Final = "approval"
DOCUMENT: Final = "document"
MAX_SIGNER_LENGTH: Final = 256

_KINDS: Final[Mapping[str, BlockSchema]] = {
    APPROVAL: BlockSchema(
        label="the provider address",
        settings=("version", "hashes", "verdict", "signed_by", "by", "at", "reason", "until", "platform"),
    ),
    DOCUMENT: BlockSchema(label="", settings=("serial", "signer")),
}
_TIME: Final = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(?:Z|[+-][0-9]{2}:[0-9]{2})")
_LEADING_SERIAL: Final = re.compile(rb"(?>(?:(?:#|//)[^\r\n]*)?\r?\n)*+document \{\r?\n +serial += ([0-9]{1,10})\r?\n")
"""How `approve-sign` starts a file. A second `serial` or `document` would make the file invalid."""


@lru_cache(maxsize=MAX_CACHED_VERSIONS)
def read_approvals(data: bytes, *, path: str) -> Approvals:
    """Parse an approvals file. `path` is used in records and error messages.

    Raises ApprovalsError with all diagnostics. Parsing does not authenticate the records: anyone who can edit the file
    can claim any name.
    """
    diagnostics = BlockDiagnostics()
    records: list[Approval] = []
    documents: list[BlockReader] = []
    serial, signer = 0, ""
    try:
        for block in read_blocks(data, _KINDS, diagnostics, limit=MAX_BYTES):
            if block.name == DOCUMENT:
                serial, signer = _parse_document_block(block, documents)
                documents.append(block)
                continue
            record = _ApprovalParser(block, path).parse()
            records += [] if record is None else [record]
    except TooManyDiagnostics:
        pass
    if diagnostics.diagnostics:
        raise ApprovalsError(path=path, diagnostics=diagnostics.sorted_diagnostics)
    return Approvals(path=path, data=data, records=tuple(records), serial=serial, signer=signer)


def peek_serial(data: bytes) -> int | None:
    """Return the serial that the file has if it is valid, or None if only parsing the file can tell."""
    start = _LEADING_SERIAL.match(data)
    if start is None:
        return None
    return int(start[1])


def _parse_document_block(block: BlockReader, earlier_blocks: list[BlockReader]) -> tuple[int, str]:
    if earlier_blocks:
        block.diagnostics.add(
            block.line,
            f"duplicate `document` block (first defined on line {earlier_blocks[0].line})",
            hint="remove the duplicate `document` block",
        )
    serial, signer = block.read_integer("serial", required=True), block.read_string("signer")
    if signer is not None and (len(signer.value) > MAX_SIGNER_LENGTH or not signer.value.isprintable()):
        block.diagnostics.add(signer.line, f"`signer` must be at most {MAX_SIGNER_LENGTH} printable characters")
    return serial or 0, signer.value if signer else ""


class _ApprovalParser:
    def __init__(self, block: BlockReader, path: str) -> None:
        self._block = block
        self._path = path

    def parse(self) -> Approval | None:
        """Return the approval, or None if the block is invalid."""
        block = self._block
        address = self._parse_value(LocatedString(block.label, block.line), _parse_address)
        version = self._parse_value(block.read_string("version", required=True), Version.parse)
        hashes = self._parse_values(block.read_strings("hashes", required=True), _parse_hash)
        verdict = block.read_string("verdict", required=True)
        signers = self._parse_values(block.read_strings("signed_by"), read_fingerprint)
        by = block.read_string("by", required=True)
        at = self._parse_value(block.read_string("at", required=True), _parse_timestamp)
        reason = block.read_string("reason", required=True)
        until = self._parse_value(block.read_string("until"), parse_last_day)
        platform = self._parse_value(block.read_string("platform"), read_platform)
        if at is not None and until is not None and until < at.date():
            block.diagnostics.add(
                block.get_line("until"),
                f"the approval expires on {until}, before it was created",
                hint="set `until` to a later date, or remove the approval",
            )
        if address is None or version is None or verdict is None or by is None or at is None or reason is None:
            return None
        return Approval(
            path=self._path,
            line=block.line,
            address=address,
            version=version,
            hashes=frozenset(hashes),
            verdict=ApprovalVerdict.parse(verdict.value),
            signers=signers,
            by=by.value,
            at=at,
            reason=reason.value,
            until=until,
            platform=platform,
        )

    def _parse_value[T](self, text: LocatedString | None, read: Callable[[str], T]) -> T | None:
        values = self._parse_values(() if text is None else (text,), read)
        return values[0] if values else None

    def _parse_values[T](self, texts: Iterable[LocatedString] | None, read: Callable[[str], T]) -> tuple[T, ...]:
        values: list[T] = []
        for text in texts or ():
            try:
                values.append(read(text.value))
            except InputError as error:
                self._block.diagnostics.add(text.line, error.message, hint=error.hint)
        return tuple(values)


def _parse_address(text: str) -> ProviderAddress:
    address = ProviderAddress.parse(text)
    if text.count("/") < 2:
        raise InputError(
            f"{quote_name(text)} has no registry hostname", hint=f"use the full provider address, for example {address}"
        )
    return address


def _parse_hash(text: str) -> Hash:
    hash_ = Hash.parse(text)
    if hash_.flaw:
        raise InputError(hash_.flaw, hint="copy the full hash from the lock file")
    return hash_


def _parse_timestamp(text: str) -> datetime:
    try:
        if _TIME.fullmatch(text):
            return datetime.fromisoformat(text).astimezone(UTC)
    except ValueError, OverflowError:
        pass
    raise InputError(
        f"{quote_name(text)} is not a valid timestamp", hint="use RFC 3339 format, for example 2026-11-28T05:00:00Z"
    )
