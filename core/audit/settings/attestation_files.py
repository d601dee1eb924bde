"""Read `--attestations` files. An attestation proves nothing until a policy rule verifies it."""

from collections.abc import Iterable
from pathlib import Path
from typing import Final

from lockwarden.core.authentication.cosign.attestations import MAX_BUNDLES, AttestationBundle, parse_attestation_bundles
from lockwarden.core.authentication.cosign.strict_json import EvidenceError
from lockwarden.core.system.project_files import read_project_file
from lockwarden.core.values.errors import InputError, OwnFileError

MAX_BYTES: Final = 16 * 1024 * 1024
"""Size limit per file."""
_OPTION: Final = "--attestations"


def read_attestations(names: Iterable[str], *, directory: Path) -> tuple[AttestationBundle, ...]:
    """Return the Sigstore bundles in the files, in order. Raises InputError if a file is unreadable or has none."""
    bundles: list[AttestationBundle] = []
    for name in names:
        try:
            data = read_project_file(
                directory / name, name=name, limit=MAX_BYTES, error=OwnFileError, follow_links=True
            )
        except OwnFileError as error:
            raise InputError(f"{_OPTION}: {error.message}", hint=error.hint) from error
        if data is None:
            raise InputError(f"{_OPTION}: file not found: {name}", hint="specify the path of a Sigstore bundle file")
        if len(data) > MAX_BYTES:
            raise InputError(f"{_OPTION}: {name} is larger than the limit of {MAX_BYTES} bytes")
        try:
            bundles += parse_attestation_bundles(data, name)
        except EvidenceError as error:
            raise InputError(
                f"{_OPTION}: {name} {error}", hint="specify a file that contains Sigstore bundles"
            ) from error
    if len(bundles) > MAX_BUNDLES:
        raise InputError(f"{_OPTION}: too many Sigstore bundles ({len(bundles)}); the limit is {MAX_BUNDLES}")
    return tuple(bundles)
