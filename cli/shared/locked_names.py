"""Find the names of the locked providers quickly, for shell completion and suggestions. Nothing is verified."""

import re
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Final

from lockwarden.core.system.walking import walk_directory

_LOCK_FILE: Final = ".terraform.lock.hcl"
_MAX_DIRECTORIES: Final = 2000
_MAX_BYTES: Final = 200_000
_PROVIDER: Final = rb'(?m)^provider "[a-z0-9.:-]+/([a-z0-9-]+/[a-z0-9-]+)"'
"""A lock file is untrusted, so a name may have only characters that mean nothing to a shell."""


def list_locked_names() -> list[str]:
    """Return `NAMESPACE/TYPE` for each provider that is locked in or below the current directory."""
    names: set[bytes] = set()
    for path in _find_lock_files():
        try:
            with path.open("rb") as file:
                names.update(re.findall(_PROVIDER, file.read(_MAX_BYTES)))
        except OSError:
            continue
    return sorted(name.decode() for name in names)


def _find_lock_files() -> Iterator[Path]:
    for directory, subdirectories, names in islice(walk_directory("."), _MAX_DIRECTORIES):
        subdirectories[:] = [name for name in subdirectories if not name.startswith(".") and name != "node_modules"]
        path = Path(directory, _LOCK_FILE)
        if _LOCK_FILE in names and path.is_file():
            yield path


def is_locked_provider(argument: str) -> bool:
    """Return whether an argument such as `aws` or `hashicorp/aws@6.0.0` names a locked provider."""
    name = re.split("[=@]", argument.lower())[0]
    short_name = "/".join(name.split("/")[-2:])
    return any(f"/{locked}".endswith(f"/{short_name}") for locked in list_locked_names())
