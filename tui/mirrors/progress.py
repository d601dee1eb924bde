"""Count what a comparison with a mirror has downloaded so far."""

from dataclasses import dataclass, field

from lockwarden.core.authentication.evidence.events import AuditEvent, PackageChecked, ProviderAudited
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.text.amounts import format_count


@dataclass(slots=True)
class ComparisonProgress:
    releases: int
    """The number of releases to compare."""
    has_every_release: bool = False
    """Whether only the platforms that were not audited remain."""
    _done: set[tuple[ProviderAddress, Version]] = field(default_factory=set)
    _packages: int = 0

    def record_event(self, event: AuditEvent) -> None:
        if isinstance(event, PackageChecked):
            self._packages += 1
        # The origin registries are queried first. A release is done only once the mirror has responded too.
        elif isinstance(event, ProviderAudited) and event.audit.source_answers and event.audit.origin is None:
            self._done.add((event.audit.address, event.audit.version))

    def describe(self) -> str:
        releases = f"{len(self._done):,} of {format_count(self.releases, 'release')} done"
        if self.has_every_release:
            return f"every release is listed. Other platforms (esc stops): {releases}"
        return f"downloading the mirror's packages: {releases}, {format_count(self._packages, 'package')} read"
