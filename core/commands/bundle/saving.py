"""Write a bundle and its signature, so that the two always match."""

from contextlib import suppress
from pathlib import Path
from typing import Final

from lockwarden.core.audit.bundles.authentication import NAMESPACE, SUFFIX
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.system.output_files import write_output_file
from lockwarden.core.values.errors import InputError, SaveError
from lockwarden.core.workspace.files.ssh_signing import sign

_BUNDLE: Final = "the evidence bundle"


def locate_signature(output: str) -> Path:
    return Path(f"{output}{SUFFIX}")


def require_no_signature(output: str) -> None:
    """Raise InputError if an unsigned bundle at `output` would get the signature of an earlier one."""
    if (path := locate_signature(output)).exists():
        raise InputError(
            f"the signature {path} already exists and would not match the new bundle",
            hint="sign the new bundle with `--sign-key`, or delete the old signature",
        )


def save_bundle(output: str, data: bytes, runtime: Runtime, *, sign_key: str | None, on_terminal: bool) -> str | None:
    """Return the signer's fingerprint, or None without `sign_key`. Raises InputError, ToolError or SaveError."""
    if sign_key is None:
        write_output_file(Path(output), data, description=_BUNDLE)
        return None
    text, signed = sign(data, key=sign_key, namespace=NAMESPACE, environ=runtime.environ, on_terminal=on_terminal)
    _write_signed_bundle(Path(output), data, locate_signature(output), text)
    return signed.key.fingerprint


def _write_signed_bundle(path: Path, data: bytes, signature_path: Path, signature: str) -> None:
    """The old signature rejects a new bundle, so the old bundle comes back if the signature cannot be replaced."""
    old = None
    with suppress(OSError):
        if has_content(path):
            old = path.read_bytes()
    write_output_file(path, data, description=_BUNDLE)
    try:
        write_output_file(signature_path, signature.encode("ascii"), description="the bundle signature")
    except SaveError:
        if old is not None:
            write_output_file(path, old, description=_BUNDLE)
        raise


def has_content(path: Path) -> bool:
    """A pipe, or the empty file that `mktemp` creates, has nothing to lose."""
    try:
        return path.is_file() and path.stat().st_size > 0
    except OSError:
        return False  # The write reports this error.
