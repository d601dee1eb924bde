"""Name a mirror's differing packages that do not fail the check, because their platforms are not in use."""

from collections.abc import Iterable, Iterator
from typing import Final

from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.values.amounts import summarize_names

_MAX_NAMES: Final = 3


def describe_unused_mismatches(audits: Iterable[Audit]) -> Iterator[str]:
    """Yield one sentence, or none."""
    packages = set()
    for audit in audits:
        release = f"{audit.address.namespace}/{audit.address.type} {audit.version}"
        for result in audit.source_answers:
            if result.unused_mismatches:
                platforms = summarize_names(sorted(map(str, result.unused_mismatches)), _MAX_NAMES)
                packages.add(f"{release} on {result.describe_source(audit.address)} ({platforms})")
    if packages:
        names = summarize_names(sorted(packages), _MAX_NAMES)
        yield f"Packages for platforms without a locked h1 differ from the origin registry's: {names}"
