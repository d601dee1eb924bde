"""Types and lookups for the table of intentional differences from Terraform and OpenTofu."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import StrEnum

from conformance.recordings import Run

from lockwarden.core.values.clients import Client


class Area(StrEnum):
    """A group of recorded runs."""

    REGISTRY = "registry"
    NETWORK_MIRROR = "network mirror"
    FILESYSTEM = "filesystem mirror"
    RELOCK = "relock"
    FAULTS = "faults"


class Aspect(StrEnum):
    """The part of a run that is compared. Each has its own notation for differences."""

    HASHES = "hashes"
    """The resulting lock file hashes: `more: …; fewer: …` or `in another order`."""
    REFUSAL = "refusal"
    """Whether the client installs the package: `refused` or `installed`."""
    SUMMARY = "summary"
    """The provider's authentication summary, if the client printed one."""
    KEYS = "keys"
    """The signing key IDs, if the client succeeded."""
    REQUESTS = "requests"
    """The number of requests for the faulty resource."""
    TOKENS = "tokens"
    """The servers that received a bearer token. The faulty server is named localhost."""
    VERDICTS = "verdicts"
    """Verdicts that disagree with the client, after checking every platform.

    If the client succeeded, its locked hashes that are not confirmed. If it failed, the correct hashes that are.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """An intentional difference from the clients in one aspect of some runs."""

    area: Area
    cases: tuple[str, ...]
    aspect: Aspect
    expected: str
    """Lockwarden's exact result, in the aspect's notation."""
    reason: str
    clients: tuple[Client, ...] = tuple(Client)
    names: tuple[str, ...] = ()
    """The run names. Empty means all runs of `cases`."""

    def covers(self, run: Run) -> bool:
        """Return whether this entry applies to the run."""
        name_matches = not self.names or run.name in self.names
        return run.client in self.clients and run.case in self.cases and name_matches


def expected(area: Area, run: Run, table: Iterable[Difference]) -> Mapping[Aspect, str]:
    """Return the expected differences for a run. Raises ValueError if two entries cover the same aspect."""
    diffs: dict[Aspect, str] = {}
    for difference in table:
        if difference.area is area and difference.covers(run):
            if difference.aspect in diffs:
                raise ValueError(f"the table says two things of {run}: {difference.aspect}")
            diffs[difference.aspect] = difference.expected
    return diffs


def dead_entries(area: Area, runs: Iterable[Run], table: Iterable[Difference]) -> list[str]:
    """List the cases, clients and names in the table that match no recorded run."""
    recorded = tuple(runs)
    dead = []
    for difference in (entry for entry in table if entry.area is area):
        covered = [run for run in recorded if difference.covers(run)]
        dead += [f"{difference.aspect}: {case}" for case in difference.cases if case not in {r.case for r in covered}]
        dead += [
            f"{difference.aspect}: {client}"
            for client in difference.clients
            if client not in {r.client for r in covered}
        ]
        dead += [f"{difference.aspect}: {name}" for name in difference.names if name not in {r.name for r in covered}]
    return dead
