"""Increment the approvals file's serial number and write a detached signature."""

from collections.abc import Mapping
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.ssh.ssh_signature import NAMESPACE, SshSignature
from lockwarden.core.system.project_files import read_project_file
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, MAX_BYTES, SIGNATURE_FILES, Approvals
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.approvals.serial import set_serial
from lockwarden.core.values.errors import ApprovalsError, GitError, InputError, UnknownRevisionError
from lockwarden.core.workspace.files.approvals_files import (
    MAX_SIGNATURE_BYTES,
    load_local_approvals,
    locate_approvals,
    save_approvals,
    save_signature,
)
from lockwarden.core.workspace.files.ssh_signing import sign
from lockwarden.core.workspace.git.identity import read_git_identity, read_ssh_signing_key
from lockwarden.core.workspace.git.repository import Repository, find_repository

_MAX_AUTOMATIC_SERIAL: Final = 1_000_000_000
"""Normal signing never reaches this. Higher numbers require `--serial`."""


class SigningRequest(Struct, frozen=True, kw_only=True):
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


class SigningResult(Struct, frozen=True, kw_only=True):
    """The saved files and the parsed signature."""

    approvals: Path
    signature: Path
    ssh_signature: SshSignature


def prepare_signing(path: str, *, serial: int, signer: str, environ: Mapping[str, str]) -> SigningRequest:
    """Prepare the approvals for a lock file or directory, with a serial number of at least `serial`.

    `signer` defaults to the previous signer, then the Git email address. Raises InputError if the file is missing or
    unreadable, OwnFileEditError if the serial number cannot be updated, GitError or ToolError.
    """
    target = Path(path)
    lock_file = target / LOCK_FILE_NAME if target.is_dir() else target
    repository = find_repository(lock_file, environ)
    root = None if repository is None else repository.root
    approvals_file = locate_approvals(lock_file, root=root)
    before = load_local_approvals(lock_file, root=root).approvals
    if not before.path:
        raise InputError(
            f"nothing to sign: {approvals_file} does not exist",
            hint="approve a hash first: run `lockwarden`, select the hash and press R (the default shortcut)",
        )
    next_serial = max(before.serial, _read_committed_serial(repository)) + 1
    number = max(next_serial, serial)
    if number > _MAX_AUTOMATIC_SERIAL and serial < number:
        raise InputError(
            f"{approvals_file} or its committed version has the unusually high serial number "
            f"{next_serial - 1}. Each signature needs a higher number, so someone may be trying to use up "
            "the remaining numbers",
            hint="reset `serial` in the approvals file to its value when the file was last signed, or sign "
            f"anyway with `--serial {number}`",
        )
    name = signer or before.signer or _extract_email(read_git_identity(approvals_file.parent.parent, environ))
    signature = approvals_file.with_name(Path(SIGNATURE_FILES[0]).name)
    other_signature = approvals_file.with_name(Path(SIGNATURE_FILES[1]).name)
    if other_signature.exists():
        raise InputError(
            "cannot add an SSH signature, because the approvals file already has a minisign signature: "
            f"{other_signature}",
            hint=f"delete {other_signature.name}, or sign with minisign instead",
        )
    return SigningRequest(
        path=approvals_file,
        before=before,
        signature_before=read_project_file(
            signature, name=str(signature), limit=MAX_SIGNATURE_BYTES, error=ApprovalsError
        ),
        data=set_serial(before, number, name),
        serial=number,
        signer=name,
    )


def sign_approvals(
    request: SigningRequest, *, key: str, environ: Mapping[str, str], on_terminal: bool
) -> SigningResult:
    """Sign and save the approvals. An empty `key` selects Git's signing key.

    A failure between the two writes leaves a signature that does not verify. Raises InputError, ToolError,
    FileChangedError or SaveError.
    """
    signing_key = key or read_ssh_signing_key(request.path.parent.parent, environ)
    text, ssh_signature = sign(
        request.data, key=signing_key, namespace=NAMESPACE, environ=environ, on_terminal=on_terminal
    )
    save_approvals(request.path, request.data, before=request.before)
    signature = save_signature(request.path, text, before=request.signature_before)
    return SigningResult(approvals=request.path, signature=signature, ssh_signature=ssh_signature)


def _read_committed_serial(repository: Repository | None) -> int:
    """Return the serial number at HEAD, so that a reverted file does not reuse a number."""
    if repository is None:
        return 0
    try:
        data = repository.read_regular_file(repository.resolve_commit("HEAD"), APPROVALS_FILE)
        return 0 if data is None or len(data) > MAX_BYTES else read_approvals(data, path=APPROVALS_FILE).serial
    except ApprovalsError, UnknownRevisionError, GitError:
        return 0


def _extract_email(author: str) -> str:
    return author.rpartition("<")[2].removesuffix(">")
