"""The state of one lock file during a fix."""

from msgspec import Struct, field

from lockwarden.core.audit.release_scope.registry_trust import decide_registry_trust
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, RegistryTrust
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.commands.repair_plans.entries.planning import (
    find_committed_entry,
    find_deleted_entry,
    find_root_builds,
)
from lockwarden.core.commands.repair_plans.model import EntryFix, EntryPlan, FixRefusedError, FixTarget, MirrorLag
from lockwarden.core.commands.repair_plans.releases import AuditRequest, Releases
from lockwarden.core.commands.repair_plans.versions.selection import Selection
from lockwarden.core.reports.model.edits import ConstraintEdit, Hold
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.problem import Problem


class FixJob(Struct, kw_only=True):
    """The progress of one lock file."""

    target: FixTarget
    platforms: PlatformChoice
    releases: Releases
    selections: dict[ProviderAddress, Selection | FixRefusedError] = field(default_factory=dict)
    plans: list[EntryPlan] = field(default_factory=list)
    fixes: list[EntryFix] = field(default_factory=list)
    holds: list[Hold] = field(default_factory=list)
    lags: dict[ProviderAddress, MirrorLag] = field(default_factory=dict)
    too_new: dict[ProviderAddress, tuple[Version, ...]] = field(default_factory=dict)
    denied: dict[ProviderAddress, tuple[Version, ...]] = field(default_factory=dict)
    beyond_level: dict[ProviderAddress, Version] = field(default_factory=dict)
    constraint_edits: list[ConstraintEdit] = field(default_factory=list)
    refusals: list[tuple[LockedProvider, FixRefusedError]] = field(default_factory=list)
    """Each with the entry whose release it is about. They become `problems` once their hints are complete."""
    problems: list[Problem] = field(default_factory=list)

    def decide_trust(self, address: ProviderAddress) -> RegistryTrust:
        return decide_registry_trust(address, self.platforms, self.target.context)

    def request(self, entry: LockedProvider, choice: PlatformChoice | None = None) -> AuditRequest:
        """Request an audit as `check` would run it, unless `choice` has other platforms."""
        context, trust = self.target.context, self.decide_trust(entry.address)
        needs_date = context.needs_release_date(entry)
        installed, approved = context.root.installed_providers, find_root_builds(entry, self.target)
        return AuditRequest(entry, choice or self.platforms, trust, needs_date, installed, approved)

    def list_other_audits(self) -> tuple[Audit, ...]:
        entries = (*list_known_entries(self), *(entry for entry, _ in self.refusals))
        return tuple(filter(None, (self.releases.audits.get((entry.address, entry.version)) for entry in entries)))

    def find_refusal(self, address: ProviderAddress) -> FixRefusedError | None:
        return next((error for entry, error in self.refusals if entry.address == address), None)

    def keeps_version(self, entry: LockedProvider) -> bool:
        """Return whether the entry's own version was selected. It was not if the selection failed."""
        selection = self.selections.get(entry.address)
        return isinstance(selection, Selection) and selection.version == entry.version

    def is_outgoing(self, entry: LockedProvider) -> bool:
        """Return whether another version was selected for the entry's provider."""
        selection = self.selections.get(entry.address)
        return isinstance(selection, Selection) and selection.version != entry.version


def list_known_entries(job: FixJob) -> list[LockedProvider]:
    """Return the file's entries, and the committed ones that were deleted or have more platforms."""
    target = job.target
    committed = (
        find_committed_entry(address, target) or find_deleted_entry(address, target) for address in target.addresses
    )
    return [*target.entries, *filter(None, committed)]
