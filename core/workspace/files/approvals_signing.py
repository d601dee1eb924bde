"""Increment the approvals file's serial number and write a detached signature."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.approvals.model import APPROVALS_FILE, MAX_BYTES, SIGNATURE_FILES, Approvals
from lockwarden.core.approvals.read import read_approvals
from lockwarden.core.approvals.serial import with_serial
from lockwarden.core.git.identity import identity, ssh_signing_key
from lockwarden.core.git.repository import Repository, find_repository
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.signatures.ssh_signing import sign
from lockwarden.core.signing.ssh.ssh_signature import NAMESPACE, SshSignature
from lockwarden.core.system.project_files import read_own_file
from lockwarden.core.values.errors import ApprovalsError, GitError, InputError, UnknownRevisionError
from lockwarden.core.workspace.files.approvals_files import (
    MAX_SIGNATURE,
    approvals_path,
    read_approvals_file,
    save_approvals,
    save_signature,
)

_MOST: Final = 1_000_000_000
"""Normal signing never reaches this. Higher numbers require `--serial`."""


class ToSign(Struct, frozen=True, kw_only=True):
    """The current approvals file and the updated contents to sign."""

    path: Path
    before: Approvals
    signature_before: bytes | None
    """The existing SSH signature, which will be replaced."""
    data: bytes
    """The same approvals with the new serial number."""
    serial: int
    signer: str
    """The signer recorded in the file. May be empty."""


class Signed(Struct, frozen=True, kw_only=True):
    """The saved files and the parsed signature."""

    approvals: Path
    signature: Path
    read: SshSignature


def approvals_to_sign(path: str, *, serial: int, signer: str, environ: Mapping[str, str]) -> ToSign:
    """Prepare the approvals for a lock file or directory, with a serial number of at least `serial`.

    `signer` defaults to the previous signer, then the Git email address. Raises InputError if the file is missing or
    unreadable, OwnFileEditError if the serial number cannot be updated, GitError or ToolError.
    """
    target = Path(path)
    lock_file = target / LOCK_FILE_NAME if target.is_dir() else target
    repository = find_repository(lock_file, environ)
    root = None if repository is None else repository.root
    approvals_file = approvals_path(lock_file, root=root)
    before = read_approvals_file(lock_file, root=root)
    if not before.path:
        raise InputError(
            f"nothing to sign: {approvals_file} does not exist",
            hint="record an approval in the TUI first (the default key is R)",
        )
    next_serial = max(before.serial, _committed_serial(repository)) + 1
    number = max(next_serial, serial)
    if number > _MOST and serial < number:
        raise InputError(
            f"{approvals_file} or its committed version has the unusually high serial number {next_serial - 1}, "
            "which may be an attempt to block future signatures",
            hint=f"restore the last signed serial number, or confirm with `--serial {number}`",
        )
    name = signer or before.signer or _mail(identity(approvals_file.parent.parent, environ))
    signature = approvals_file.with_name(Path(SIGNATURE_FILES[0]).name)
    other_signature = approvals_file.with_name(Path(SIGNATURE_FILES[1]).name)
    if other_signature.exists():
        raise InputError(
            f"a signature in another format already exists: {other_signature}",
            hint="remove it, or sign with the tool that created it",
        )
    return ToSign(
        path=approvals_file,
        before=before,
        signature_before=read_own_file(signature, name=str(signature), limit=MAX_SIGNATURE, error=ApprovalsError),
        data=with_serial(before, number, name),
        serial=number,
        signer=name,
    )


def sign_approvals(to_sign: ToSign, *, key: str, environ: Mapping[str, str], on_terminal: bool) -> Signed:
    """Sign and save the approvals. An empty `key` selects Git's signing key.

    A failure between the two writes leaves a signature that does not verify. Raises InputError, ToolError,
    FileChangedError or SaveError.
    """
    signing_key = key or ssh_signing_key(to_sign.path.parent.parent, environ)
    text, ssh_signature = sign(
        to_sign.data, key=signing_key, namespace=NAMESPACE, environ=environ, on_terminal=on_terminal
    )
    save_approvals(to_sign.path, to_sign.data, before=to_sign.before)
    signature = save_signature(to_sign.path, text, before=to_sign.signature_before)
    return Signed(approvals=to_sign.path, signature=signature, read=ssh_signature)


def _committed_serial(repository: Repository | None) -> int:
    """Return the serial number at HEAD, so that a reverted file does not reuse a number."""
    if repository is None:
        return 0
    try:
        data = repository.plain_file(repository.commit_at("HEAD"), APPROVALS_FILE)
        return 0 if data is None or len(data) > MAX_BYTES else read_approvals(data, path=APPROVALS_FILE).serial
    except (ApprovalsError, UnknownRevisionError, GitError):
        return 0


def _mail(who: str) -> str:
    return who.rpartition("<")[2].removesuffix(">")
