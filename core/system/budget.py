"""Cumulative resource limits for auditing one release.

Per-item limits are not enough, because a server can send many items. Exceeding the budget is treated as a missing
response, so it can only weaken a verdict. Child tasks inherit the release's budget. Work that releases share is charged
to the first one that requests it.
"""

import threading
from collections.abc import Sequence
from contextvars import ContextVar
from typing import Final

from msgspec import Struct

from lockwarden.core.values import Hash, ProblemCode
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.text.amounts import format_count, format_seconds

_HINT: Final = "report this to the registry or mirror administrator. Normal releases are far below this limit"
_MIB: Final = 1024 * 1024


class AuditLimits(Struct, frozen=True, kw_only=True):
    """Limits per release, across all sources. Real releases use less than 1% of most of them."""

    seconds: float = 600.0
    """From the first request to the last response, excluding time lost to other releases' downloads."""
    package_seconds: float = 0.0
    """If set, `seconds` is extended so that each package has this time."""
    gpg_seconds: float = 60.0
    """Total gpg run time. One run takes tens of milliseconds."""
    document_bytes: int = 32 * _MIB
    """Total decoded size of metadata. A large version list is about 1 MiB."""
    hashes: int = 5_000
    """Distinct hashes. A release with 15 platforms has about 50."""
    hash_occurrences: int = 100_000
    """Hashes, counting duplicates."""
    total_hashes: int = 50_000
    """Sum of each release's distinct hashes over the whole audit."""


class TotalUsage:
    """Usage shared by all releases in an audit."""

    def __init__(self) -> None:
        self.hashes = 0


class Budget:
    """Tracks one release's resource usage. Thread-safe except for `charge_hashes`."""

    def __init__(self, limits: AuditLimits, total: TotalUsage | None = None) -> None:
        self._limits = limits
        self._total = total or TotalUsage()
        self._lock = threading.Lock()
        self._document_bytes = 0
        self._hashes: set[Hash] = set()
        self._occurrences = 0
        self._gpg_seconds = 0.0

    def charge_document(self, size: int, *, stage: Stage) -> None:
        """Charge metadata bytes. Raises NoAnswerError once the total exceeds the limit."""
        with self._lock:
            self._document_bytes += size
            exceeded = self._document_bytes > self._limits.document_bytes
        if exceeded:
            raise NoAnswerError(
                f"this release's metadata exceeds the total limit of {self._limits.document_bytes} bytes. "
                "The rest was not read",
                stage=stage,
                code=ProblemCode.DOCUMENTS_TOO_LARGE,
                hint=_HINT,
            )

    def charge_hashes(self, hashes: Sequence[Hash], *, stage: Stage) -> None:
        """Charge a document's hashes. Raises NoAnswerError if they would exceed a limit.

        Rejected hashes are not charged, so a smaller document may still be accepted.
        """
        limits = self._limits
        new = set(hashes) - self._hashes
        if len(self._hashes) + len(new) > limits.hashes:
            reason = f"{limits.hashes} distinct hashes per release"
        elif self._occurrences + len(hashes) > limits.hash_occurrences:
            reason = f"{limits.hash_occurrences} hash entries per release"
        elif self._total.hashes + len(new) > limits.total_hashes:
            reason = f"{limits.total_hashes} hashes per audit"
        else:
            self._hashes |= new
            self._occurrences += len(hashes)
            self._total.hashes += len(new)
            return
        count = format_count(len(hashes), "hash", "hashes")
        raise NoAnswerError(
            f"ignored a server response that lists {count}, because it would exceed the limit of {reason}",
            stage=stage,
            code=ProblemCode.TOO_MANY_HASHES,
            hint=_HINT,
        )

    @property
    def gpg_seconds_left(self) -> float:
        """Zero or negative once the limit is reached."""
        with self._lock:
            return self._limits.gpg_seconds - self._gpg_seconds

    def charge_gpg(self, seconds: float) -> None:
        with self._lock:
            self._gpg_seconds += seconds

    def build_gpg_timeout_error(self) -> NoAnswerError:
        return NoAnswerError(
            f"gpg reached its time limit of {format_seconds(self._limits.gpg_seconds)} for this release. The "
            "remaining keys and signatures were not checked",
            stage=Stage.SIGNATURE,
            code=ProblemCode.GPG_TIME_SPENT,
            hint=_HINT,
        )


_CURRENT: Final[ContextVar[Budget | None]] = ContextVar("budget", default=None)


def start_budget(limits: AuditLimits, total: TotalUsage | None = None) -> None:
    """Start a new budget for the current task and the tasks it creates."""
    _CURRENT.set(Budget(limits, total))


def get_current_budget() -> Budget:
    """Return the current release's budget, or a new one outside an audit."""
    return _CURRENT.get() or Budget(AuditLimits())
