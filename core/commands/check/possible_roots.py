"""Apply the bans to changed directories that may be roots, although they look like modules.

Nothing calls such a directory, and it has no lock file, no backend and perhaps a name such as `envs/test`. Most are
modules, so they get a warning only if `init` would really select a denied release there.
"""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.plan import open_runners, plan_audit
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.loading.state import LoadedState
from lockwarden.core.commands.repair_plans.model import FixIncompleteError
from lockwarden.core.commands.repair_plans.releases import AuditRequest, Releases
from lockwarden.core.reports.model.result import NO_LOCK_FILE, FileResult
from lockwarden.core.review.checks.denials import DENIAL_CODES, check_denied_release, check_denied_signers
from lockwarden.core.review.checks.unlocked_denials import (
    list_deniable_requirements,
    report_denied_selection,
    report_unknown_selection,
)
from lockwarden.core.review.model.constraint_conflicts import RootConstraints
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockedProvider, LockFile
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.unlocked_roots import find_possible_roots


class PossibleRoot(Struct, frozen=True, kw_only=True):
    file: Path
    """One of its configuration files."""
    missing: LockFile
    context: ReviewContext
    requirements: dict[ProviderAddress, VersionConstraints]
    """Those for which a ban covers an allowed version."""


def load_possible_roots(state: LoadedState, finder: ContextFinder) -> list[PossibleRoot]:
    """Return the directories that the change edits and that a ban may concern. Uses no network."""
    if state.affected is None or finder.model is None:
        return []
    model, affected, roots = finder.model, state.affected, []

    def is_included(directory: Path) -> bool:
        return state.selection.includes is None or state.selection.includes(directory)

    def is_edited(directory: Path) -> bool:
        with suppress(GitError):  # A path that Git cannot compare has an error of its own.
            return is_included(directory) and affected.edits_root(directory)
        return False

    for root in find_possible_roots(state.selection.paths, state.list_lock_paths(), finder, is_edited):
        directory = model.files.resolve(root.file.parent)
        client = model.choose_client(directory)
        path = str(root.file.with_name(LOCK_FILE_NAME))
        missing = LockFile(path=path, data=b"", providers=(), warnings=(), client=client)
        context = replace(finder, configurations=None).load_context(missing)
        constraints = RootConstraints(
            required=model.read(directory, client), client=client, directory=root.file.parent, real_directory=directory
        )
        if requirements := list_deniable_requirements(constraints, context.policy):
            roots.append(PossibleRoot(file=root.file, missing=missing, context=context, requirements=requirements))
    return roots


async def check_possible_roots(
    roots: Sequence[PossibleRoot], options: AuditOptions, runtime: Runtime
) -> list[FileResult]:
    """Read version lists and signatures, but no package."""
    groups = plan_audit(((root.missing, root.context) for root in roots), options, runtime)
    by_path = {root.missing.path: root for root in roots}
    results = []
    async with open_runners(groups, options, runtime.report) as runners:
        for group, runner in runners:
            releases = Releases(runner, group.sources, group.settings)
            for root in (by_path[missing.path] for missing, _ in group.files):
                found = [await _check_selection(address, root, releases) for address in root.requirements]
                problems = [root.context.ignores.mark(item, item.unlocked_providers) for item in filter(None, found)]
                if problems:
                    results.append(FileResult(path=str(root.file), problems=tuple(problems), checked=NO_LOCK_FILE))
    return results


async def _check_selection(address: ProviderAddress, root: PossibleRoot, releases: Releases) -> Problem | None:
    policy = root.context.policy
    try:
        newest_first = await releases.list_versions(address)
    except FixIncompleteError as error:
        return report_unknown_selection(address, error.message)
    version = next(filter(root.requirements[address].allows, newest_first), None)
    if version is None:
        return None

    denials = list(check_denied_release(address, version, policy))
    if not denials and policy.denies_signers_of(address, version):
        release = LockedProvider(address=address, version=version, constraints="", hashes=(), line=0)
        await releases.audit([AuditRequest.for_cached(release)])
        denials += check_denied_signers(releases.get_audit(release), policy)
    if not denials:
        return None
    if denials[0].code not in DENIAL_CODES:
        return report_unknown_selection(address, denials[0].message)
    return report_denied_selection(address, version, denials[0])
