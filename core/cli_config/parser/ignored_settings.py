"""CLI configuration settings that have no effect."""

from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.values.origins import Origin

UNKNOWN_SETTING_REASON: Final = "not recognized by Terraform or OpenTofu"


class IgnoredKind(StrEnum):
    SETTING = "setting"
    ARGUMENT = "argument"
    VARIABLE = "environment variable"


class IgnoredSetting(Struct, frozen=True, kw_only=True):
    """A setting that the clients silently ignore, such as one with a misspelled name."""

    kind: IgnoredKind
    name: str
    """The full path, such as `provider_installation.direct.url`."""
    origin: Origin
    reason: str = UNKNOWN_SETTING_REASON
