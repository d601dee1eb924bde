"""Export a publisher's key to the file that a pin's `public_key` names."""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.authentication.gpg.appended import (
    extract_key,
    has_damaged_armor,
    has_secret_key,
    list_fingerprints,
)
from lockwarden.core.system.atomic_writing import describe_os_error
from lockwarden.core.system.project_files import read_project_file, save_project_file
from lockwarden.core.trust.policy.model import KeyExport, Policy, name_key_file
from lockwarden.core.values.errors import InputError, PolicyError, SaveError
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.workspace.files.policy_keys import read_gpg_key
from lockwarden.core.workspace.files.rule_files import MAX_NAMED_BYTES

_MAX_NAMED_KEYS: Final = 3
_EXPORT_HINT: Final = "get the publisher's public key, or export it with `gpg --armor --export FINGERPRINT`"


def read_public_keys(path: Path) -> dict[str, bytes]:
    """Split an armored or binary file that the user has named into armored keys, by fingerprint. Raises InputError."""
    data = _read(path, follow_links=True)
    if data is None:
        raise InputError(f"cannot read {path}: there is no such file", hint=_EXPORT_HINT)
    if has_secret_key(data):
        raise InputError(f"{path} contains a secret key, which must never be committed", hint=_EXPORT_HINT)
    fingerprints = list_fingerprints(data)
    if not fingerprints:
        raise InputError(f"{path} contains no GPG public key", hint=_EXPORT_HINT)
    # The part that cannot be read may be the key's revocation.
    if has_damaged_armor(data):
        raise InputError(f"{path} has a damaged block", hint=_EXPORT_HINT)
    return {fingerprint: "".join(extract_key(data, fingerprint)).encode() for fingerprint in fingerprints}


def prepare_key_export(
    keys: Mapping[str, bytes], fingerprint: str, policy: Policy, policy_path: Path, environ: Mapping[str, str]
) -> KeyExport:
    """Take one key from `read_public_keys`. Nothing is written. Raises InputError or ToolError."""
    if fingerprint not in keys:
        others = summarize_names(keys, _MAX_NAMED_KEYS)
        raise InputError(
            f"the key file does not contain the primary key {fingerprint}, but {others}",
            hint="confirm the fingerprint and the key file with the publisher",
        )

    # An older copy of the key must not undo a revocation or a renewal, so the file only grows.
    path = policy_path.parent / name_key_file(fingerprint)
    _reject_symlinks(path)
    before = _read(path, follow_links=False)
    after = before or b""
    in_use = (pin.verifier.data for pin in policy.keys if pin.fingerprint == fingerprint and pin.verifier is not None)
    for copy in (copy for data in (*in_use, keys[fingerprint]) for copy in extract_key(data, fingerprint)):
        if copy not in extract_key(after, fingerprint):
            after += (b"\n" if after else b"") + copy.encode()

    key_file = read_gpg_key(after, environ=environ, directory=policy_path.parent)
    has_key = any(part.primary == fingerprint for part in key_file.validity)
    if not has_key or key_file.is_partly_read or len(after) > MAX_NAMED_BYTES:
        raise InputError(
            f"cannot export key {fingerprint} to {path}, because the result would be damaged or too large",
            hint="inspect both key files with `gpg --show-keys`",
        )
    return KeyExport(fingerprint=fingerprint, path=path, before=before, after=after, key_file=key_file)


def save_key_export(export: KeyExport) -> None:
    """Raises FileChangedError if the file has changed since it was read, or SaveError."""
    _reject_symlinks(export.path)
    try:
        export.path.parent.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise SaveError(
            f"cannot create the directory {export.path.parent}: {describe_os_error(error)}",
            hint="make sure that the parent directory is writable and has no file of the same name",
        ) from error
    save_project_file(export.path, export.after, expected=export.before)


def _read(path: Path, *, follow_links: bool) -> bytes | None:
    data = read_project_file(path, name=str(path), limit=MAX_NAMED_BYTES, error=PolicyError, follow_links=follow_links)
    if data is not None and len(data) > MAX_NAMED_BYTES:
        raise InputError(f"{path} is larger than the limit of {MAX_NAMED_BYTES} bytes", hint=_EXPORT_HINT)
    return data


def _reject_symlinks(path: Path) -> None:
    """A pull request could point either directory outside the repository."""
    for directory in path.parents[:2]:
        if os.path.islink(directory):  # noqa: PTH114 - pathlib may raise
            raise InputError(f"refusing to use the symlink {directory}", hint="replace the symlink with a directory")
