"""Let different entries for one release share what the evidence says about each hash."""

from collections.abc import Hashable

from lockwarden.core.review.model.rows import KnownRows
from lockwarden.core.review.verdicts.evidence import Evidence


class SharedEvidence:
    """Roots often differ only in a constraint or a few hashes, and a write evaluates several drafts of each entry."""

    def __init__(self) -> None:
        self._latest: dict[Hashable, tuple[Evidence, KnownRows]] = {}

    def share(self, evidence: Evidence) -> tuple[Evidence, KnownRows]:
        """Return equal evidence, and the rows that have been built from it so far."""
        audit = evidence.audit
        rules = (*evidence.trusted_keys.values(), *evidence.trusted_mirrors.values())
        slot = audit.address, audit.version, evidence.platforms, rules
        # The slot only keeps the usual variants apart. A row is reused only if all of its evidence is equal.
        if slot not in self._latest or self._latest[slot][0] != evidence:
            self._latest[slot] = evidence, {}
        return self._latest[slot]
