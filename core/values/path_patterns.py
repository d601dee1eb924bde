"""Patterns for paths below a directory, such as `sandbox/**` or `envs/*/eu`."""

from collections.abc import Sequence
from fnmatch import fnmatchcase
from typing import Final, Self

from msgspec import Struct

from lockwarden.core.values.errors import InputError

_ANY_DIRECTORIES: Final = "**"
_MAX_LENGTH: Final = 1000
_FORMAT_HINT: Final = "use a path relative to the policy's directory, such as `envs/dev` or `sandbox/**`"


class PathPattern(Struct, frozen=True):
    """As in `.gitignore`, a pattern that matches a directory also matches everything in it."""

    parts: tuple[str, ...]

    @classmethod
    def parse(cls, text: str) -> Self:
        """Raises InputError."""
        if len(text) > _MAX_LENGTH:
            raise InputError(f"the path is longer than the limit of {_MAX_LENGTH} characters", hint=_FORMAT_HINT)
        parts = tuple(part for part in text.split("/") if part not in ("", "."))
        if text.startswith("/") or ".." in parts or not parts:
            raise InputError(f"the path “{text}” is not below the policy's directory", hint=_FORMAT_HINT)
        # These would match nothing, without any sign of the mistake.
        if text.startswith("!"):
            raise InputError(f"the path “{text}” is negated, which is not supported", hint="list the paths to include")
        if "\\" in text:
            raise InputError(f"the path “{text}” contains a backslash", hint="separate directories with `/`")
        if "{" in text:
            raise InputError(f"the path “{text}” contains braces, which are not supported", hint="list each path")
        return cls(parts)

    def matches(self, names: Sequence[str]) -> bool:
        """Return whether the pattern matches the path with these components, or one of its parents."""
        matched = {0}  # How many components the parts so far can match.
        for part in self.parts:
            if not matched:
                break
            if part == _ANY_DIRECTORIES:
                matched = set(range(min(matched), len(names) + 1))
            else:
                matched = {count + 1 for count in matched if count < len(names) and fnmatchcase(names[count], part)}
        return bool(matched)

    def __str__(self) -> str:
        return "/".join(self.parts)
