"""Choose the versions and the constraint edits of `--edit-constraints`.

Each root first selects the version that it could have if its editable constraints were changed. Roots that share a
constraint then give up versions until one edit suits them all. The gate sees the selected versions like any others.
If it refuses one, `withdraw_refused` takes back the moves and edits that depend on it.
"""

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache, partial
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.fix.candidates import DeniedVersions
from lockwarden.core.fix.constraint_files import ConstraintFiles, ConstraintSite
from lockwarden.core.fix.constraint_users import OtherUsers, Reason, describe_roots, find_other_users, has_upper_bound
from lockwarden.core.fix.groups import find_connected
from lockwarden.core.fix.jobs import FixJob
from lockwarden.core.fix.model import FixIncompleteError, FixRefusedError, FixTarget, Upgrade
from lockwarden.core.fix.previous_entries import find_starting_version
from lockwarden.core.fix.versions import Selection, select_version
from lockwarden.core.reports.model.edits import ConstraintEdit, FileEdit
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.review.constraint_conflicts import EditFacts, find_edit_obstacle
from lockwarden.core.tfconfig.requirements import ProviderRequirement
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.constraint_edits import edit_constraint, is_below
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.levels import Level
from lockwarden.core.workspace.context_finder import ContextFinder

_MAX_ROOTS: Final = 3


class _Move:
    """The upgrade of one provider in one lock file."""

    def __init__(self, job: FixJob, address: ProviderAddress, upgrade: Upgrade) -> None:
        self.job = job
        self.address = address
        self._upgrade = upgrade
        self.requirements = job.target.list_requirements(address)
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
        return self._upgrade.level is not Level.MAJOR and find_starting_version(self.address, self.job.target) is None

    async def select(self) -> None:
        job, allows = self.job, None
        if self.editable:
            allows = partial(self._allows, may_lower=await self._may_lower())
        try:
            selection = await select_version(self.address, job.target, job.releases, self._upgrade, allows)
            job.selections[self.address] = selection
        except FixRefusedError as error:
            job.selections[self.address] = error

    async def _may_lower(self) -> bool:
        """Lowering a constraint could undo a bump that is not locked yet. It takes a named version or a ban."""
        if self._upgrade.version is not None:
            return True
        locked = find_starting_version(self.address, self.job.target)
        denied = DeniedVersions(self.address, self.job.target, self.job.releases)
        return locked is not None and await denied.find(locked) is not None

    def _allows(self, version: Version, *, may_lower: bool) -> bool:
        for text, other in self.companions:
            if version > other and not _text_allows(edit_constraint(text, version), other):
                return False
        if any(not _text_allows(text, version) and not limit.covers(version) for text, limit in self.limits):
            return False
        if not may_lower and any(is_below(site.literal.value, version) for site in self.editable.values()):
            return False
        edits = {site: edit_constraint(site.literal.value, version) for site in self.editable.values()}
        return self.combine_constraints(edits).allows(version)

    def combine_constraints(self, edits: Mapping[ConstraintSite, str]) -> VersionConstraints:
        """Return all constraints on the provider, as they are after the edits."""
        texts: list[str] = []
        for requirement in self.requirements:
            site = self.editable.get(requirement)
            if site is not None and site in edits:
                texts.append(edits[site])
            else:
                texts += requirement.constraints or ()
        return _combine(frozenset(texts))

    def note_obstacle(self, site: ConstraintSite, reason: str, facts: EditFacts | None = None) -> None:
        """Let the report say why the constraint holds this root back."""
        facts = replace(facts or EditFacts(), obstacle=reason)
        noted = {requirement: facts for requirement, own in self.editable.items() if own == site}
        self.job.target = self.job.target.with_edit_facts(noted)


class ConstraintPlan:
    """Call `select_versions`, then the gate, then `withdraw_refused` and `apply`."""

    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder
        self._model = finder.get_model()
        self._files = ConstraintFiles(finder)
        self._moves: list[_Move] = []
        self._readers: dict[ConstraintSite, list[_Move]] = {}
        """The constraints that may still be edited."""
        self._others: dict[ConstraintSite, OtherUsers] = {}
        self._edits: dict[ConstraintSite, str] = {}

    async def select_versions(self, jobs: Sequence[FixJob], upgrades: Mapping[ProviderAddress, Upgrade]) -> None:
        """Fill in the jobs' selections for the upgrades that may edit constraints."""
        self._collect_moves(jobs, upgrades)
        self._rule_out_uneditable()

        # Each round rules out a version or an edit for good, so the loop ends.
        pending = self._moves
        while pending:
            for move in pending:
                await move.select()
            self._edits.clear()
            pending = list(dict.fromkeys(move for site in list(self._readers) for move in self._reconcile(site)))

        for move in self._moves:
            selection = move.job.selections[move.address]
            if isinstance(selection, Selection) and move.editable:
                constraints = str(move.combine_constraints(self._edits))
                warnings = (*selection.warnings, *dict.fromkeys(self._warn_about_module_lock_files(move)))
                move.job.selections[move.address] = selection._replace(constraints=constraints, warnings=warnings)

    def _warn_about_module_lock_files(self, move: _Move) -> Iterator[str]:
        for site in (site for site in move.editable.values() if site in self._edits):
            for path, lock_file in sorted(self._others.get(site, OtherUsers()).module_lock_files.items()):
                entry = lock_file.entry(move.address)
                if entry is not None and not _text_allows(self._edits[site], entry.version):
                    yield (
                        f"{move.job.target.format_path(path)} still locks {entry.version}, which the edited constraint "
                        "excludes. If you run `init` in that module, run `fix` there first"
                    )

    def _collect_moves(self, jobs: Sequence[FixJob], upgrades: Mapping[ProviderAddress, Upgrade]) -> None:
        for job in jobs:
            for address in job.target.addresses:
                upgrade = upgrades.get(address, Upgrade())
                if upgrade.edits_constraints and job.target.original is not None:
                    self._moves.append(_Move(job, address, upgrade))
        for move in self._moves:
            for requirement in move.requirements:
                if has_upper_bound(requirement) and not find_edit_obstacle(requirement):
                    move.editable[requirement] = self._files.locate(requirement)
            for site in dict.fromkeys(move.editable.values()):
                self._readers.setdefault(site, []).append(move)

    def _rule_out_uneditable(self) -> None:
        for site, readers in list(self._readers.items()):
            if obstacle := self._files.find_obstacle(site, readers[0].job.target.roots[0]):
                self._rule_out(site, obstacle)
            # The unread part may repeat the pin.
            elif partly_read := [move for move in readers if move.is_partly_read]:
                self._rule_out(site, _blame("partly read", partly_read, readers))
            elif unlocked := [move for move in readers if move.lacks_starting_version]:
                self._rule_out(site, _blame("without a locked version", unlocked, readers))

        roots = {
            site: {root for move in readers for root in move.job.target.roots}
            for site, readers in self._readers.items()
        }
        self._others = find_other_users(roots, self._files, self._finder)
        for site, users in self._others.items():
            if users.roots:
                format_path = self._readers[site][0].job.target.format_path
                self._rule_out(site, describe_roots(users.roots, format_path), users.summarize(format_path))

    def _rule_out(self, site: ConstraintSite, reason: str, facts: EditFacts | None = None) -> list[_Move]:
        """Treat the constraint as fixed, and return the moves that read it."""
        readers = self._readers.pop(site)
        for move in readers:
            move.note_obstacle(site, reason, facts)
            move.editable = {requirement: own for requirement, own in move.editable.items() if own != site}
        return readers

    def _reconcile(self, site: ConstraintSite) -> list[_Move]:
        """Record the edit that suits all readers, or else return the moves that must select again."""
        text, readers = site.literal.value, self._readers[site]
        versions = {move: move.version for move in readers if move.version is not None}
        excluded = [version for version in set(versions.values()) if not _text_allows(text, version)]
        if not excluded:
            return []

        # 1. A root without a version keeps its lock file, which the edit would break.
        if refused := [move for move in readers if move not in versions]:
            return self._rule_out(site, _blame("refused", refused, readers))

        # 2. An example must still find a version within its own constraints.
        if limited := self._limit_to_examples(site, max(excluded)):
            return limited

        # 3. Usually one edit suits them all.
        edited = edit_constraint(text, max(excluded))
        if all(_text_allows(edited, version) for version in versions.values()):
            self._edits[site] = edited
            return []

        # 4. Otherwise the roots that are ahead must come closer to the lowest version.
        lowest = min(versions.values())
        behind = [move for move, version in versions.items() if version == lowest]
        reason = _blame(f"limited to {lowest}", behind, readers)
        ahead = [
            move for move, version in versions.items() if version > lowest and (text, lowest) not in move.companions
        ]
        for move in ahead:
            move.companions.add((text, lowest))
            move.note_obstacle(site, reason)
        return ahead or self._rule_out(site, reason)

    def _limit_to_examples(self, site: ConstraintSite, version: Version) -> list[_Move]:
        """Return the moves that must select again, because an example excludes the version."""
        examples = self._others.get(site, OtherUsers()).examples
        limits = {path: limit for path, limit in examples.items() if not limit.covers(version)}
        if not limits:
            return []
        readers = self._readers[site]
        reason = describe_roots(dict.fromkeys(limits, Reason.NO_LOCK_FILE), readers[0].job.target.format_path)
        added = {(site.literal.value, limit) for limit in limits.values()}
        limited = [move for move in readers if not added <= move.limits]
        for move in limited:
            move.limits |= added
            move.note_obstacle(site, reason)
        return limited or self._rule_out(site, reason)

    def withdraw_refused(self) -> None:
        """Take back the edits of each root that was refused, and the moves of the roots that share one of them."""
        for group in find_connected(self._readers[site] for site in self._edits):
            refusals = {move: error for move in group if (error := move.job.find_refusal(move.address))}
            if not refusals:
                continue
            error = _build_group_error(refusals)
            for move in group:
                for site in move.editable.values():
                    self._edits.pop(site, None)
                if move not in refusals:
                    move.job.fixes = [fix for fix in move.job.fixes if fix.after.address != move.address]
                    move.job.problems.append(error.to_problem(move.address))

    def apply(self) -> None:
        """Give each job its edits, and let the final check see the configurations as they will be."""
        contents = self._files.apply(self._edits.items())
        file_edits: dict[Path, FileEdit] = {}
        for move in self._moves:
            target, replacements = move.job.target, {}
            for requirement, site in move.editable.items():
                if site not in self._edits:
                    continue
                if site.path not in file_edits:
                    name = _name_file(site.path, target)
                    file_edits[site.path] = FileEdit(name, self._files.contents[site.path], contents[site.path])
                edit = ConstraintEdit(
                    address=move.address,
                    file=file_edits[site.path],
                    line=requirement.version_line,
                    before=site.literal.value,
                    after=self._edits[site],
                )
                move.job.constraint_edits.append(edit)
                replacements[requirement] = replace(requirement, constraints=frozenset({edit.after}))
            for root in target.roots:
                self._model.assume_requirements(root, target.client, replacements)


def _name_file(path: Path, target: FixTarget) -> str:
    """The name is also used to write the file, so it must not lead through a symlink as the lock file's may."""
    if os.path.isabs(target.lock_file.path):  # noqa: PTH117 - no Path is needed
        return str(path)
    return os.path.relpath(path)


@lru_cache(maxsize=4096)
def _combine(texts: frozenset[str]) -> VersionConstraints:
    return VersionConstraints.from_terms(term for text in texts for term in VersionConstraints.parse(text).terms)


def _text_allows(text: str, version: Version) -> bool:
    return all(term.allows(version) for term in VersionConstraints.parse(text).terms)


def _name_roots(moves: Iterable[_Move]) -> str:
    return summarize_roots((move.job.target.lock_file.path for move in moves), _MAX_ROOTS)


def _blame(reason: str, culprits: Sequence[_Move], readers: Sequence[_Move]) -> str:
    """Without names, the report can fold the roots that only hold themselves back."""
    if len(culprits) == len(readers):
        return f"in a root that is {reason}"
    return f"shared with a root that is {reason}: {_name_roots(culprits)}"


def _build_group_error(refusals: Mapping[_Move, FixRefusedError]) -> FixRefusedError:
    names = _name_roots(refusals)
    message = f"the root shares a version constraint with {names}, which could not be upgraded"
    hint = f"resolve the problem in {names}, then try again"
    if all(isinstance(error, FixIncompleteError) for error in refusals.values()):
        return FixIncompleteError(message, hint=hint)
    return FixRefusedError(message, hint=hint)
