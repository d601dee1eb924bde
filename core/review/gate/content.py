"""Turn the gate's decisions on entries into content that can be saved."""

from collections.abc import Hashable, Iterable

from lockwarden.core.review.gate.model import PermittedContent, Ruling
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values.errors import LockFileEditError


def permit_content(
    edited: LockFile, unchanged: Iterable[LockedProvider], rulings: Iterable[Ruling]
) -> PermittedContent:
    """Return the file's bytes. Raises LockFileEditError if it has an entry that is neither unchanged nor permitted."""
    permitted = (ruling.entry for ruling in rulings if ruling.entry is not None)
    allowed = {_identify(entry) for entry in (*unchanged, *permitted)}
    for entry in edited.providers:
        if _identify(entry) not in allowed:
            raise LockFileEditError(
                f"{edited.path} was not written, because the change to {entry.address} was not verified",
                hint="this is a bug in Lockwarden. Please report it",
            )
    return PermittedContent(edited.data)


def _identify(entry: LockedProvider) -> Hashable:
    return entry.address, entry.version, entry.hash_set
