"""Tracks which file or environment variable each setting came from."""

from enum import StrEnum
from typing import Final, assert_never

from msgspec import Struct


class OriginKind(StrEnum):
    FILE = "file"
    ENVIRONMENT = "environment variable"
    DEFAULT = "default"


class Origin(Struct, frozen=True, order=True):
    """The source of a setting: a file and line, an environment variable, or the default."""

    kind: OriginKind
    name: str = ""
    """The path of the file as it was opened, or the name of the variable."""
    line: int = 0
    """1-based. 0 for a whole file and for other origins."""

    @classmethod
    def of_file(cls, path: str, line: int = 0) -> Origin:
        return cls(OriginKind.FILE, path, line)

    @classmethod
    def of_variable(cls, name: str) -> Origin:
        return cls(OriginKind.ENVIRONMENT, name)

    def __str__(self) -> str:
        match self.kind:
            case OriginKind.FILE:
                return f"{self.name}:{self.line}" if self.line else self.name
            case OriginKind.ENVIRONMENT:
                return f"the environment variable {self.name}"
            case OriginKind.DEFAULT:
                return "the default"
            case _:
                assert_never(self.kind)


BY_DEFAULT: Final = Origin(OriginKind.DEFAULT)


class UsedFile(Struct, frozen=True, kw_only=True):
    """An input file and its digest, so that a result can be reproduced."""

    path: str
    digest: str
    """In the format `sha256:HEX`."""
    revision: str = ""
    """The full ID of the commit it was read from. Empty for the working tree."""
