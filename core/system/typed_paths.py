"""Read the paths that a user has typed or dropped into a text field, where no shell expands them."""

import glob
import os
import shlex
from pathlib import Path

from lockwarden.core.system.environment import expand_home
from lockwarden.core.values.errors import InputError


def split_typed_paths(text: str) -> list[Path]:
    """Return at least one path for a text that is not blank. A path need not exist. Raises InputError."""
    # One path needs no quotes, even if it has spaces.
    if os.path.lexists(whole := expand_home(text.strip())):
        return [Path(whole)]
    try:
        words = [expand_home(word) for word in shlex.split(text)]
    except ValueError as error:
        raise InputError(f"cannot read the paths: {str(error).lower()}", hint="quote them as in a shell") from error
    return [Path(name) for word in words for name in _expand_pattern(word)]


def _expand_pattern(word: str) -> list[str]:
    if os.path.lexists(word):
        return [word]
    return sorted(glob.glob(word)) or [word]  # noqa: PTH207 - the pattern may be absolute
