"""Shorten provider names and long lists of paths."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.clients import DEFAULT_REGISTRIES

ProviderNames = Mapping[ProviderAddress, str]

MAX_LISTED_PATHS: Final = 40
"""Paths listed per finding. The JSON report lists all."""


def truncate_paths(paths: Sequence[str]) -> tuple[str, ...]:
    """Return the first paths, followed by the number omitted."""
    if len(paths) <= MAX_LISTED_PATHS:
        return tuple(paths)
    return (*paths[:MAX_LISTED_PATHS], f"and {len(paths) - MAX_LISTED_PATHS} more")


def abbreviate_providers(result: RunResult) -> ProviderNames:
    """Omit a default registry's host, unless the run or its base has the same provider on another host."""
    lock_files = [review.lock_file for review in result.reviews]
    lock_files += [side.lock_file for review in result.reviews for side in review.context.sides if side.lock_file]
    return abbreviate_addresses({entry.address for lock_file in lock_files for entry in lock_file.entries})


def abbreviate_addresses(addresses: Iterable[ProviderAddress]) -> ProviderNames:
    """Omit a default registry's host from each address that is unambiguous without it."""
    short_names = {address: f"{address.namespace}/{address.type}" for address in addresses}
    uses = Counter(short_names.values())
    return {
        address: name if uses[name] == 1 and address.hostname.display in DEFAULT_REGISTRIES else str(address)
        for address, name in short_names.items()
    }
