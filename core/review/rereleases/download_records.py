"""What a backfill recorded when it downloaded a package."""

from datetime import datetime
from enum import StrEnum

from msgspec import Struct

from lockwarden.core.values import Hash


class DownloadOutcome(StrEnum):
    """What a request for the package returned."""

    MATCH = "the package"
    MISMATCH = "other bytes"
    MISSING = "nothing"


class DownloadRecord(Struct, frozen=True, kw_only=True, order=True):
    """One download attempt by a backfill."""

    on: datetime
    url: str
    """URL without query and user information."""
    outcome: DownloadOutcome
    actual_zh: Hash | None = None
    """The `zh` of a mismatching download, if known."""
    same_version: bool = False
    """Whether the registry metadata listed the package for the version under review."""
