"""Select the version that one root could have if its editable constraints were changed."""

from collections.abc import Mapping
from functools import partial

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.constraints.files import ConstraintSite
from lockwarden.core.commands.repair_plans.jobs import FixJob
from lockwarden.core.commands.repair_plans.model import FixRefusedError, Upgrade
from lockwarden.core.commands.repair_plans.versions.candidates import DeniedVersions
from lockwarden.core.commands.repair_plans.versions.missing_versions import build_ceiling_error
from lockwarden.core.commands.repair_plans.versions.previous_entries import find_equivalent_entry, find_starting_version
from lockwarden.core.commands.repair_plans.versions.selection import Selection, collect_terms, select_version
from lockwarden.core.review.model.constraint_conflicts import EditFacts
from lockwarden.core.terraform.configuration.requirements import ProviderRequirement
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.candidate_versions import list_candidates
from lockwarden.core.values.constraint_edits import (
    combine_texts,
    edit_constraint,
    exceeds_ceiling,
    is_below,
    text_allows,
)
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.levels import Level


class Move:
    """The upgrade of one provider in one lock file."""

    def __init__(self, job: FixJob, address: ProviderAddress, upgrade: Upgrade) -> None:
        self.job = job
        self.address = address
        self._upgrade = upgrade
        self.requirements = job.target.list_requirements(address)
        self._locked = find_starting_version(address, job.target)
        self._terms = collect_terms(self.requirements, self._locked)
        self.editable: dict[ProviderRequirement, ConstraintSite] = {}
        self.companions: set[tuple[str, Version]] = set()
        """Shared constraints, each with another root's version that it must allow after the edit."""
        self.limits: set[tuple[str, VersionConstraints]] = set()
        """Shared constraints, each with an example's own constraints, which an edit must not leave."""

    @property
    def version(self) -> Version | None:
        selection = self.job.selections[self.address]
        if isinstance(selection, Selection):
            return selection.version
        return None

    @property
    def is_partly_read(self) -> bool:
        return not self.job.target.knows_all_constraints(self.address)

    @property
    def lacks_starting_version(self) -> bool:
        """Whether `--level` has nothing to measure the step from."""
        return self._upgrade.level is not Level.MAJOR and self._locked is None

    def doubts_default(self, site: ConstraintSite) -> bool:
        """Return whether a variable's default leads to the constraint, although a newer version is locked."""
        locked, text = self._locked, site.literal.value
        if locked is None or self._upgrade.version is not None:
            return False
        uses_default = any(item.default_variables for item, own in self.editable.items() if own == site)
        return uses_default and not text_allows(text, locked) and not is_below(text, locked)

    def has_passed_ceiling(self, site: ConstraintSite) -> bool:
        """Return whether the root is a Stack that locks a newer version than this constraint of a component allows."""
        return any(item.has_passed_ceiling(self._locked) for item, own in self.editable.items() if own == site)

    def accepts(self, site: ConstraintSite, text: str, version: Version) -> bool:
        """Return whether the root can lock the version if the constraint has this text."""
        # A Stack that ignores the ceiling needs no edit to it, but must still meet the minimum.
        if self.has_passed_ceiling(site):
            return not is_below(text, version)
        return text_allows(text, version)

    def breaks_other_client(self, site: ConstraintSite, text: str) -> bool:
        """Return whether the new text excludes a working entry for the other client, which this run does not move."""
        target = self.job.target
        other = find_equivalent_entry(self.address, target)
        # If this client has no entry yet, the other one is being replaced.
        if other is None or target.lock_file.entry(self.address) is None or other in target.pruned:
            return False
        # A `source` with a host is the same provider for both clients.
        is_shared = any(item.has_implicit_host for item, own in self.editable.items() if own == site)
        works_now = self.combine_constraints({}).allows(other.version)
        return is_shared and works_now and not text_allows(text, other.version)

    async def select(self) -> None:
        job, allows = self.job, None
        if self.editable:
            allows = partial(self._allows, may_lower=await self._may_lower())
        try:
            selection = await select_version(self.address, job.target, job.releases, self._upgrade, allows)
            await self._refuse_downgrade_below_ceiling(selection.version)
            job.selections[self.address] = selection
        except FixRefusedError as error:
            job.selections[self.address] = error

    async def _refuse_downgrade_below_ceiling(self, selected: Version) -> None:
        """If a ban leaves only a downgrade or a release beyond the ceiling, a person must choose between them."""
        locked = self._locked
        if not self._upgrade.keeps_ceilings or locked is None or selected >= locked:
            return
        if not self.combine_constraints({}).allows(locked):
            return  # The team has lowered a constraint, and so wants the downgrade.
        available = await self.job.releases.list_versions(self.address)
        candidates = list_candidates(available, locked, level=self._upgrade.level)
        if any(exceeds_ceiling(self._terms, version) for version in candidates):
            raise build_ceiling_error(self.address, locked, selected, self._upgrade.level)

    async def _may_lower(self) -> bool:
        """Lowering a constraint could undo a bump that is not locked yet. It takes a named version or a ban."""
        if self._upgrade.version is not None:
            return True
        denied = DeniedVersions(self.address, self.job.target, self.job.releases)
        return self._locked is not None and await denied.find(self._locked) is not None

    def _allows(self, version: Version, *, may_lower: bool) -> bool:
        # 1. An unattended upgrade must not lock the release that a ceiling avoids.
        if self._upgrade.keeps_ceilings and exceeds_ceiling(self._terms, version):
            return False
        # 2. The edit of a shared constraint must suit the other roots, and the examples.
        for text, other in self.companions:
            if version > other and not text_allows(edit_constraint(text, version), other):
                return False
        if any(not text_allows(text, version) and not limit.covers(version) for text, limit in self.limits):
            return False
        # 3. A constraint is lowered only for a reason.
        if not may_lower and any(is_below(site.literal.value, version) for site in self.editable.values()):
            return False
        # 4. The terms that cannot be edited still apply.
        edits = {site: edit_constraint(site.literal.value, version) for site in self.editable.values()}
        return self.combine_constraints(edits).allows(version)

    def combine_constraints(self, edits: Mapping[ConstraintSite, str]) -> VersionConstraints:
        """Return all constraints on the provider, as they are after the edits."""
        texts: list[str] = []
        for requirement in self.requirements:
            site = self.editable.get(requirement)
            if site is not None and site in edits:
                texts.append(edits[site])
            elif requirement.has_passed_ceiling(self._locked):
                texts.append(str(requirement.read_constraints(self._locked)))
            else:
                texts += requirement.constraints or ()
        return combine_texts(frozenset(texts))

    def note_obstacle(self, site: ConstraintSite, reason: str, facts: EditFacts | None = None) -> None:
        """Let the report say why the constraint holds this root back."""
        facts = replace(facts or EditFacts(), obstacle=reason)
        noted = {requirement: facts for requirement, own in self.editable.items() if own == site}
        self.job.target = self.job.target.with_edit_facts(noted)
