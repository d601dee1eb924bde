"""Keep a called module's own lock file working when a constraint that the module reads is edited.

This applies if no root uses the file, or if the module has tests but is only partly read. Its callers obey all of the
module's constraints, so it can take their version.
"""

from collections.abc import Iterable, Mapping

from lockwarden.core.commands.repair_plans.constraints.files import ConstraintSite
from lockwarden.core.commands.repair_plans.constraints.users import PassiveReader
from lockwarden.core.commands.repair_plans.jobs import FixJob
from lockwarden.core.commands.repair_plans.versions.selection import Selection
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Version
from lockwarden.core.values.constraints import VersionConstraints


class Follower:
    """The entry of a module's lock file that moves with its callers."""

    def __init__(self, job: FixJob, entry: LockedProvider, module: PassiveReader) -> None:
        self.job = job
        self.address = entry.address
        self._entry = entry
        self._module = module
        self.editable = module.sites

    def select(self, versions: Iterable[Version], edits: Mapping[ConstraintSite, str]) -> None:
        """Take the newest of the roots' versions that suits the module. There must be one."""
        constraints = self._module.combine_constraints(edits)
        version = max(filter(constraints.allows, versions))
        # The recorded terms stand for the remote modules that only the callers have installed.
        if self._module.is_partly_read:
            recorded = VersionConstraints.parse(self._entry.constraints).terms
            kept = (term for term in recorded if term.allows(version))
            constraints = VersionConstraints.from_terms((*constraints.terms, *kept))
        self.job.selections[self.address] = Selection(version, str(constraints))
