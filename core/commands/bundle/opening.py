"""Open and authenticate an evidence bundle for an offline audit."""

import os
import stat
from datetime import timedelta
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.audit.bundle_replay import OpenedEvidence
from lockwarden.core.audit.bundles.archive import MAX_SIZE, read_bundle
from lockwarden.core.audit.bundles.authentication import SUFFIX, authenticate_bundle, check_bundle_age, exceeds_max_age
from lockwarden.core.audit.bundles.replay import Replayer
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.authentication.evidence.recorded import RecordedEvidence
from lockwarden.core.authentication.ssh.allowed_signers import MAX_BYTES, AllowedSigners, read_allowed_signers
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.errors import InputError

SIGNERS_OPTION: Final = "--evidence-signers"
SIGNERS_VARIABLE: Final = "LOCKWARDEN_EVIDENCE_SIGNERS"
_MAX_SIGNATURE: Final = 64 * 1024
_MAX_DAYS: Final = 36_500
"""100 years. The cap prevents date overflow."""


class EvidenceTrust(Struct, frozen=True, kw_only=True):
    """Requirements for trusting an evidence bundle."""

    signers: str | None = None
    """Path of an allowed signers file, or None to use the environment variable."""
    max_age: timedelta | None = None
    """Older bundles are treated as unauthenticated, and cannot pass. None means no limit."""


def parse_max_age(days: int | None) -> timedelta | None:
    """Validate `--evidence-max-age`. Raises InputError."""
    if days is None:
        return None
    if not 1 <= days <= _MAX_DAYS:
        raise InputError(
            f"--evidence-max-age: expected 1 to {_MAX_DAYS} days, got {days}",
            hint="omit `--evidence-max-age` to accept bundles of any age",
        )
    return timedelta(days=days)


def open_evidence(path: str, runtime: Runtime, trust: EvidenceTrust, *, directory: Path) -> OpenedEvidence:
    """Read a bundle and check its signature.

    Raises InputError for an invalid bundle, a mismatched signature or an unusable allowed signers file. Success does
    not mean that the bundle is authenticated: check `recorded`.
    """
    data = _read_file(path, MAX_SIZE)
    if data is None:
        raise InputError(f"evidence bundle not found: {path}", hint="specify a file that `lockwarden bundle` created")
    signature, now = _read_file(f"{path}{SUFFIX}", _MAX_SIGNATURE), runtime.now()
    authentication = authenticate_bundle(
        data, signature, _load_allowed_signers(trust.signers, runtime, directory), name=path, now=now
    )
    replayer = Replayer(read_bundle(data, path), path)
    authentication = check_bundle_age(authentication, replayer.created_at, now, max_age=trust.max_age)
    recorded = RecordedEvidence(
        digest=replayer.digest,
        made=replayer.created_at,
        age=now - replayer.created_at,
        tool=replayer.tool,
        signer=authentication.signer,
        fingerprint=authentication.fingerprint,
        doubt=authentication.untrusted_reason,
        is_too_old=exceeds_max_age(replayer.created_at, now, trust.max_age),
    )
    return OpenedEvidence(name=path, replayer=replayer, recorded=recorded)


def open_unauthenticated_evidence(path: str, runtime: Runtime) -> OpenedEvidence:
    """Read a bundle and ignore its signature. Raises InputError."""
    replayer = Replayer(read_bundle(_read_file(path, MAX_SIZE) or b"", path), path)
    made = replayer.created_at
    recorded = RecordedEvidence(digest=replayer.digest, made=made, age=runtime.now() - made, tool=replayer.tool)
    return OpenedEvidence(name=path, replayer=replayer, recorded=recorded)


def _load_allowed_signers(option: str | None, runtime: Runtime, directory: Path) -> AllowedSigners | None:
    for path, chosen_by in ((option, SIGNERS_OPTION), (runtime.environ.get(SIGNERS_VARIABLE), SIGNERS_VARIABLE)):
        if path is None:
            continue
        if path and runtime.untrusted.locate(path, directory) is not None:
            raise InputError(
                f"cannot trust {path} (from {chosen_by}): the change under review could add its own key to this file",
                hint="with `--base`, use an allowed signers file outside the working tree",
            )
        data = _read_file(path, MAX_BYTES)
        if data is None:
            raise InputError(
                f"{chosen_by}: file not found: “{path}”", hint="specify the path of an SSH allowed signers file"
            )
        return read_allowed_signers(data, path=path)
    return None


def _read_file(path: str, limit: int) -> bytes | None:
    """Read up to `limit + 1` bytes, or return None if the file is missing. Raises InputError."""
    try:
        with os.fdopen(open_to_read(Path(path), follow=True), "rb") as stream:
            if not stat.S_ISREG(os.fstat(stream.fileno()).st_mode):
                raise InputError(
                    f"cannot read {path}: not a regular file", hint="specify a file, not a directory, pipe or device"
                )
            return stream.read(limit + 1)
    except FileNotFoundError:
        return None
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else "invalid path"
        raise InputError(f"cannot read {path}: {reason}", hint="check the path and the file's permissions") from error
