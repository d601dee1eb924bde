"""Choose the versions and the constraint edits of `--edit-constraints`.

Each root first selects the version that it could have if its editable constraints were changed. Roots that share a
constraint then give up versions until one edit suits them all. The gate sees the selected versions like any others.
If it refuses one, `withdraw_refused` takes back the moves and edits that depend on it.
"""

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.constraints.files import ConstraintFiles, ConstraintSite
from lockwarden.core.commands.repair_plans.constraints.groups import find_connected
from lockwarden.core.commands.repair_plans.constraints.module_locks import Follower
from lockwarden.core.commands.repair_plans.constraints.moves import Move
from lockwarden.core.commands.repair_plans.constraints.users import (
    OtherUsers,
    PassiveReader,
    Reason,
    describe_roots,
    find_other_users,
    has_upper_bound,
)
from lockwarden.core.commands.repair_plans.jobs import FixJob
from lockwarden.core.commands.repair_plans.model import FixIncompleteError, FixRefusedError, FixTarget, Upgrade
from lockwarden.core.commands.repair_plans.versions.selection import Selection
from lockwarden.core.reports.model.edits import ConstraintEdit, FileEdit
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.review.model.constraint_conflicts import EditFacts, find_edit_obstacle
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.constraint_edits import edit_constraint, text_allows
from lockwarden.core.workspace.context_finder import ContextFinder

_MAX_ROOTS: Final = 3
type _Member = Move | Follower
"""An entry that is written together with an edit."""


class ConstraintPlan:
    """Call `select_versions`, then the gate, then `withdraw_refused` and `apply`."""

    def __init__(self, finder: ContextFinder) -> None:
        self._finder = finder
        self._model = finder.get_model()
        self._files = ConstraintFiles(finder)
        self._moves: list[Move] = []
        self._readers: dict[ConstraintSite, list[Move]] = {}
        """The constraints that may still be edited."""
        self._others: dict[ConstraintSite, OtherUsers] = {}
        self._edits: dict[ConstraintSite, str] = {}
        self._module_jobs: dict[Path, FixJob] = {}
        """The selected lock files of called modules, by directory."""
        self._followers: dict[tuple[Path, ProviderAddress], Follower] = {}

    async def select_versions(self, jobs: Sequence[FixJob], upgrades: Mapping[ProviderAddress, Upgrade]) -> None:
        """Fill in the jobs' selections for the upgrades that may edit constraints."""
        # 1. Find the constraints that limit each upgrade, and the roots that share them.
        self._collect_moves(jobs, upgrades)

        # 2. Give up those that cannot be edited safely for any version.
        self._rule_out_uneditable()
        self._rule_out_shared_with_other_roots()

        # 3. Let the roots select, until one edit of each constraint suits all its readers.
        #    Each round rules out a version or an edit for good, so the loop ends.
        pending = self._moves
        while pending:
            for move in pending:
                await move.select()
            pending = self._plan_edits() or self._protect_passive_readers()

        # 4. The lock files record the constraints as they will be.
        for move in self._moves:
            selection = move.job.selections[move.address]
            # The entry of a Terraform Stack usually has no `constraints`, and gets none.
            if isinstance(selection, Selection) and move.editable and selection.constraints:
                constraints = move.combine_constraints(self._edits)
                if move.job.target.requirements.is_terraform_stack:
                    constraints = constraints.lift_ceilings(selection.version)  # It may be past an edited one too.
                move.job.selections[move.address] = selection._replace(constraints=str(constraints))

        # 5. A called module's own lock file moves too, if an edit excludes its version.
        for site in self._edits:
            self._add_followers(site)

    # Step 1

    def _collect_moves(self, jobs: Sequence[FixJob], upgrades: Mapping[ProviderAddress, Upgrade]) -> None:
        for job in jobs:
            directory = self._model.files.resolve(Path(job.target.lock_file.path).parent)
            is_module = set(job.target.roots) <= {directory} and self._model.is_called(directory)
            if is_module:
                self._module_jobs[directory] = job
            for address in job.target.addresses:
                upgrade = upgrades.get(address, Upgrade())
                follows_callers = job.target.follows_callers(address)
                if upgrade.edits_constraints and job.target.original is not None and not follows_callers:
                    self._moves.append(Move(job, address, upgrade))
        for move in self._moves:
            for requirement in move.requirements:
                if has_upper_bound(requirement) and not find_edit_obstacle(requirement):
                    move.editable[requirement] = self._files.locate(requirement)
            for site in dict.fromkeys(move.editable.values()):
                self._readers.setdefault(site, []).append(move)

    # Step 2

    def _rule_out_uneditable(self) -> None:
        for site, readers in list(self._readers.items()):
            if obstacle := self._files.find_obstacle(site, readers[0].job.target.roots[0]):
                self._rule_out(site, obstacle)
            # The unread part may repeat the pin.
            elif partly_read := [move for move in readers if move.is_partly_read]:
                self._rule_out(site, _blame("partly read", partly_read, readers))
            elif unlocked := [move for move in readers if move.lacks_starting_version]:
                self._rule_out(site, _blame("without a locked version", unlocked, readers))
            # The pipeline probably selects another module with `-var`, whose constraints were not read.
            elif overridden := [move for move in readers if move.doubts_default(site)]:
                self._rule_out(site, _blame("ahead of a variable's default", overridden, readers))

    def _rule_out_shared_with_other_roots(self) -> None:
        roots = {
            site: {root for move in readers for root in move.job.target.roots}
            for site, readers in self._readers.items()
        }
        self._others = find_other_users(roots, self._files, self._finder)
        for site, users in self._others.items():
            if users.roots:
                format_path = self._readers[site][0].job.target.format_path
                self._rule_out(site, describe_roots(users.roots, format_path), users.summarize(format_path))

    def _rule_out(self, site: ConstraintSite, reason: str, facts: EditFacts | None = None) -> list[Move]:
        """Treat the constraint as fixed, and return the moves that read it."""
        readers = self._readers.pop(site)
        for move in readers:
            move.note_obstacle(site, reason, facts)
            move.editable = {requirement: own for requirement, own in move.editable.items() if own != site}
        return readers

    # Step 3

    def _plan_edits(self) -> list[Move]:
        """Plan the edits for the current selections, and return the moves that must select again."""
        self._edits.clear()
        return list(dict.fromkeys(move for site in list(self._readers) for move in self._reconcile(site)))

    def _reconcile(self, site: ConstraintSite) -> list[Move]:
        """Record the edit that suits all readers, or else return the moves that must select again."""
        text, readers = site.literal.value, self._readers[site]
        versions = {move: move.version for move in readers if move.version is not None}
        excluded = [version for move, version in versions.items() if not move.accepts(site, text, version)]
        if not excluded:
            return []

        # 3a. A root without a version keeps its lock file, which the edit would break.
        if refused := [move for move in readers if move not in versions]:
            return self._rule_out(site, _blame("refused", refused, readers))

        # 3b. An example must still find a version within its own constraints.
        if limited := self._limit_to_examples(site, max(excluded)):
            return limited

        # 3c. Usually one edit suits them all. The lock file's header does not show which client the team runs.
        edited = edit_constraint(text, max(excluded))
        if shared := [move for move in readers if move.breaks_other_client(site, edited)]:
            return self._rule_out(site, _blame("locked for both Terraform and OpenTofu", shared, readers))
        if all(move.accepts(site, edited, version) for move, version in versions.items()):
            self._edits[site] = edited
            return []

        # 3d. Otherwise the roots that are ahead must come closer to the lowest version.
        lowest = min(versions.values())
        behind = [move for move, version in versions.items() if version == lowest]
        reason = _blame(f"limited to {lowest}", behind, readers)
        limitable = self._list_limitable_readers(site)
        ahead = [move for move in limitable if versions[move] > lowest and (text, lowest) not in move.companions]
        for move in ahead:
            move.companions.add((text, lowest))
            move.note_obstacle(site, reason)
        return ahead or self._rule_out(site, reason)

    def _limit_to_examples(self, site: ConstraintSite, version: Version) -> list[Move]:
        """Return the moves that must select again, because an example excludes the version."""
        examples = self._others.get(site, OtherUsers()).examples
        limits = {path: limit for path, limit in examples.items() if not limit.covers(version)}
        if not limits:
            return []
        readers = self._readers[site]
        reason = describe_roots(dict.fromkeys(limits, Reason.NO_LOCK_FILE), readers[0].job.target.format_path)
        added = {(site.literal.value, limit) for limit in limits.values()}
        limited = [move for move in self._list_limitable_readers(site) if not added <= move.limits]
        for move in limited:
            move.limits |= added
            move.note_obstacle(site, reason)
        return limited or self._rule_out(site, reason)

    def _list_limitable_readers(self, site: ConstraintSite) -> list[Move]:
        """A Stack that is past the ceiling must not be downgraded to suit the other readers."""
        return [move for move in self._readers[site] if not move.has_passed_ceiling(site)]

    def _protect_passive_readers(self) -> list[Move]:
        """Give up the edits that would break an example or a module, and return the moves that must select again."""
        pending = []
        for site in self._edits:
            if reasons := dict(self._iter_broken_readers(site)):
                format_path = self._readers[site][0].job.target.format_path
                facts = replace(self._others[site], roots=reasons).summarize(format_path)
                pending += self._rule_out(site, describe_roots(reasons, format_path), facts)
        return list(dict.fromkeys(pending))

    def _iter_broken_readers(self, site: ConstraintSite) -> Iterator[tuple[Path, Reason]]:
        for directory, reader in self._others.get(site, OtherUsers()).passive.items():
            constraints = reader.combine_constraints(self._edits)
            if reader.entry is not None and constraints.allows(reader.entry.version):
                continue
            # 3e. It may read two shared constraints, whose roots have not agreed on a version.
            if not any(map(constraints.allows, self._list_versions(reader))):
                yield directory, Reason.OTHER_CONSTRAINT
            # 3f. A lock file that the user did not select is never written.
            elif reader.entry is not None:
                job = self._module_jobs.get(directory)
                if job is None or not job.target.selects(reader.entry.address):
                    yield directory, Reason.NOT_SELECTED

    def _list_versions(self, reader: PassiveReader) -> set[Version]:
        """Return the selections of the roots with which the reader shares an editable constraint."""
        moves = (move for site in reader.sites.values() for move in self._readers.get(site, ()))
        return {move.version for move in moves if move.version is not None}

    # Step 5

    def _add_followers(self, site: ConstraintSite) -> None:
        for directory, reader in self._others.get(site, OtherUsers()).passive.items():
            entry = reader.entry
            if entry is not None and not text_allows(self._edits[site], entry.version):
                follower = Follower(self._module_jobs[directory], entry, reader)
                follower.select(self._list_versions(reader), self._edits)
                self._followers[directory, entry.address] = follower

    # After the gate

    def _list_members(self, site: ConstraintSite) -> list[_Member]:
        followers = (follower for follower in self._followers.values() if site in follower.editable.values())
        return [*self._readers[site], *followers]

    def withdraw_refused(self) -> None:
        """Take back the edits of each root that was refused, and the moves of the roots that share one of them."""
        for group in find_connected(map(self._list_members, self._edits)):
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
        members: list[_Member] = [*self._moves, *self._followers.values()]
        for move in members:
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


def _name_roots(moves: Iterable[_Member]) -> str:
    return summarize_roots((move.job.target.lock_file.path for move in moves), _MAX_ROOTS)


def _blame(reason: str, culprits: Sequence[Move], readers: Sequence[Move]) -> str:
    """Without names, the report can fold the roots that only hold themselves back."""
    if len(culprits) == len(readers):
        return f"in a root that is {reason}"
    return f"shared with a root that is {reason}: {_name_roots(culprits)}"


def _build_group_error(refusals: Mapping[_Member, FixRefusedError]) -> FixRefusedError:
    names = _name_roots(refusals)
    message = f"the root shares a version constraint with {names}, which could not be upgraded"
    hint = f"resolve the finding in {names}, then try again"
    if all(isinstance(error, FixIncompleteError) for error in refusals.values()):
        return FixIncompleteError(message, hint=hint)
    return FixRefusedError(message, hint=hint)
