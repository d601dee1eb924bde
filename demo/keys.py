"""Generate signing keys with gpg in a temporary home directory."""

import contextlib
import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from pathlib import Path
from types import TracebackType
from typing import Final, Self

from lockwarden.core.system.install_hints import suggest_install
from lockwarden.core.values.errors import ToolError

_TIMEOUT: Final = 60.0
_NEVER: Final = "never"
_MAX_TEMP_PATH_LENGTH: Final = 60
"""Socket paths are limited to about 100 characters, and the home and socket names use 40."""


class SigningPart(StrEnum):
    """Whether the primary key or a subkey signs."""

    PRIMARY = "the primary key signs"
    SUBKEY = "a subkey signs instead of the primary key"


@dataclass(frozen=True, slots=True, kw_only=True)
class SigningKey:
    """The public part of a generated key."""

    fingerprint: str
    """The primary key's fingerprint, upper case."""
    signing_fingerprint: str
    """The fingerprint of the signing subkey, or of the primary key if it signs."""
    user_id: str
    armor: str

    @property
    def key_id(self) -> str:
        """The 16-digit ID of the primary key, as printed by `init`."""
        return self.fingerprint[-16:]


class KeyMaker:
    """Generates keys and signatures. Closing it stops gpg-agent and deletes the private keys.

    The home directory is temporary because the agent's socket path must be short.
    """

    def __init__(self) -> None:
        self._home = Path(tempfile.mkdtemp(prefix="lw-keys-", dir=_choose_temp_directory()))

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def make(
        self,
        user_id: str,
        *,
        created: datetime,
        algorithm: str = "ed25519",
        expires: datetime | None = None,
        use: SigningPart = SigningPart.PRIMARY,
        subkey_algorithm: str = "ed25519",
    ) -> SigningKey:
        """Generate a key. Algorithms use gpg's names (`ed25519`, `rsa3072`). Raises ToolError."""
        until = _NEVER if expires is None else f"seconds={int((expires - created).total_seconds())}"
        usage = "cert" if use is SigningPart.SUBKEY else "cert,sign"
        status = self._run_gpg(["--quick-generate-key", user_id, algorithm, usage, until], at=created, frozen=True)
        fingerprint = _parse_created_fingerprint(status)
        signing = fingerprint
        if use is SigningPart.SUBKEY:
            self._run_gpg(["--quick-add-key", fingerprint, subkey_algorithm, "sign", until], at=created, frozen=True)
            signing = self._list_fingerprints(fingerprint)[-1]
        return SigningKey(
            fingerprint=fingerprint,
            signing_fingerprint=signing,
            user_id=user_id,
            armor=self._run_gpg(["--armor", "--export", fingerprint]).decode("ascii"),
        )

    def sign(self, key: SigningKey, document: bytes, *, at: datetime, options: Sequence[str] = ()) -> bytes:
        """Return a detached binary signature dated `at`."""
        signer = ["--local-user", f"{key.signing_fingerprint}!"]
        return self._run_gpg([*options, *signer, "--detach-sign", "--output", "-"], at=at, frozen=True, stdin=document)

    def run(self, arguments: Sequence[str], *, at: datetime | None = None, stdin: bytes = b"") -> bytes:
        """Run an arbitrary gpg command on this keyring and return its output. Used by tests."""
        return self._run_gpg(arguments, at=at, stdin=stdin)

    def close(self) -> None:
        """Stop the agent and delete the home with all private keys."""
        for arguments in (["--kill", "all"], ["--remove-socketdir"]):
            with contextlib.suppress(
                OSError, subprocess.TimeoutExpired
            ):  # The agent also exits once its home is deleted.
                command = ["gpgconf", "--homedir", str(self._home), *arguments]
                subprocess.run(command, check=False, capture_output=True, timeout=_TIMEOUT)
        shutil.rmtree(self._home, ignore_errors=True)

    def _list_fingerprints(self, fingerprint: str) -> list[str]:
        listing = self._run_gpg(["--with-colons", "--list-keys", fingerprint]).decode("utf-8", "replace")
        return [line.split(":")[9] for line in listing.splitlines() if line.startswith("fpr:")]

    def _run_gpg(
        self, arguments: Sequence[str], *, at: datetime | None = None, frozen: bool = False, stdin: bytes = b""
    ) -> bytes:
        command = ["gpg", "--homedir", str(self._home), "--no-options", "--batch", "--yes", "--no-tty", "--quiet"]
        command += ["--status-fd", "1"] if "--quick-generate-key" in arguments else []
        command += ["--passphrase", "", "--pinentry-mode", "loopback", "--no-auto-check-trustdb"]
        command += ["--trust-model", "always", "--no-permission-warning"]
        if at is not None:
            # gpg needs a running clock to order a key's self-signatures. "!" freezes it for a new key or a detached
            # signature. Otherwise the clock can reach the next second, and the next command sees a date in the future.
            command += ["--faked-system-time", f"{int(at.timestamp())}{'!' if frozen else ''}"]
        try:
            process = subprocess.run(
                [*command, *arguments], input=stdin, capture_output=True, timeout=_TIMEOUT, check=False
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            raise ToolError(
                "cannot run gpg to generate the demo's signing keys",
                hint=suggest_install("GnuPG 2.2 or newer", "gnupg"),
            ) from error
        if process.returncode != 0:
            stderr = process.stderr.decode("utf-8", "replace").strip()
            raise ToolError(
                f"gpg failed to generate the demo's keys: {stderr}", hint="check that `gpg --version` works"
            )
        return process.stdout


def _choose_temp_directory() -> str:
    """Return the system temporary directory, or /tmp if that path is too long for a socket."""
    default = tempfile.gettempdir()
    return default if len(default) <= _MAX_TEMP_PATH_LENGTH else "/tmp"  # noqa: S108 - mkdtemp is private


def _parse_created_fingerprint(status: bytes) -> str:
    for line in status.decode("ascii", "replace").splitlines():
        fields = line.split()
        if fields[:2] == ["[GNUPG:]", "KEY_CREATED"]:
            return fields[3]
    raise ToolError(
        "cannot set up the demo: gpg did not report the fingerprint of the key it generated",
        hint="check that `gpg --version` works",
    )
