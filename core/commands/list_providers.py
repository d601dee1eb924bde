"""The `list` command, shared by the CLI and the public API. It downloads no provider package."""

import asyncio
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import partial

from msgspec.structs import replace

from lockwarden.core.audit.plan import build_run_result, open_runners, plan_audit
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import EventCallback, ignore_event
from lockwarden.core.commands.fix.targets import load_with_modules
from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.commands.repair_plans.releases import Releases
from lockwarden.core.commands.repair_plans.targets import load_targets
from lockwarden.core.commands.repair_plans.versions.listed_releases import describe_release, query_sources
from lockwarden.core.review.listing.model import (
    ListedRelease,
    ProviderList,
    ProviderUse,
    RequiredAt,
    UnreadableLockFile,
)
from lockwarden.core.review.listing.search import Search
from lockwarden.core.system.shared_reads import SharedReads
from lockwarden.core.terraform.configuration.requirements import ProviderRequirement
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import load_lock_file
from lockwarden.core.workspace.discovery.unlocked_roots import find_unlocked_roots
from lockwarden.core.workspace.layout.roots import RepositoryModel


async def list_providers(
    paths: Sequence[str],
    search: Search,
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback = ignore_event,
    *,
    recursive: bool = False,
) -> ProviderList:
    """List the releases that the lock files at `paths` lock. Unreadable files and failed sources are in the result.

    Raises InputError for an unusable policy, and ToolError if gpg is missing.
    """
    # 1. Read the lock files and their configurations as `fix` does.
    finder = create_checking_loader(options, runtime, fetches_by_default=True, reads=SharedReads())
    checker = finder.configurations
    assert checker is not None  # noqa: S101 - `list` always reads the configuration
    load = partial(load_targets, paths, finder, recursive=recursive, is_selected=lambda _: True)
    targets, failed, skipped = await load_with_modules(
        load, checker, options, replace(runtime, report=report), lambda target: bool(_select_entries(target, search))
    )
    locked = {target.lock_file.path: target for target in targets if target.original is not None}
    unreadable = [UnreadableLockFile(path=file.path, problems=file.problems) for file in failed]
    # A search only notes the roots that have no lock file, unless it has found nothing else.
    if not recursive or not locked:
        unreadable += (_report_missing(target, finder) for target in targets if target.original is None)

    # 2. Fetch the version lists and signatures, and describe each entry.
    groups = plan_audit(((target.lock_file, target.context) for target in locked.values()), options, runtime)
    rows = []
    async with open_runners(groups, options, report) as runners:
        for group, runner in runners:
            releases = Releases(runner, group.sources, group.settings)
            members = [locked[lock_file.path] for lock_file, _ in group.files]
            await query_sources([entry for target in members for entry in _select_entries(target, search)], releases)
            for target in members:
                for entry in _select_entries(target, search):
                    row = await describe_release(entry, target, releases)
                    row = search.mark_pinned(row, target.context.list_pins(entry.address))
                    rows.append(replace(row, uses=tuple(_iter_uses(entry, target, checker.model))))

    # 3. Keep the rows that the search selects, and name the roots that no row covers.
    kept = _merge_rows(filter(search.keeps, rows))
    unlocked_roots = await asyncio.to_thread(_list_unlocked_roots, locked.values(), search, checker.model)
    if recursive:
        unlocked_roots += await asyncio.to_thread(_list_roots_without_lock_file, paths, locked, search, finder)
    addresses = {entry.address for target in locked.values() for entry in target.lock_file.entries}
    return ProviderList(
        exit_code=search.decide_exit_code(kept, has_unreadable_file=bool(unreadable)),
        releases=kept,
        paths=tuple(locked),
        unreadable=tuple(unreadable),
        unlocked_roots=tuple(sorted(set(unlocked_roots))),
        sources=build_run_result(groups, (), options, runtime).sources,
        is_latest_from_mirror=any(row.is_latest_from_mirror for row in rows),
        notices=(*(note.message for note in skipped), *search.describe_unknown_names(addresses)),
    )


def _select_entries(target: FixTarget, search: Search) -> list[LockedProvider]:
    if target.original is None:
        return []
    return [entry for entry in target.lock_file.entries if search.selects_release(entry.address, entry.version)]


def _report_missing(target: FixTarget, finder: ContextFinder) -> UnreadableLockFile:
    missing = load_lock_file(target.lock_file.path, finder.second_reader)
    return UnreadableLockFile(path=missing.path, problems=missing.problems)


def _iter_uses(entry: LockedProvider, target: FixTarget, model: RepositoryModel) -> Iterator[ProviderUse]:
    use = ProviderUse(root=None, lock_file=target.lock_file.path, line=entry.line, required_at=())
    if not target.roots:
        yield use
    for root in target.roots:
        requirements = model.read(root, target.client).group_by_provider(target.client).get(entry.address, [])
        # A declaration says more than the resources that use the provider.
        declared = [requirement for requirement in requirements if not requirement.is_implied]
        places = (_locate(requirement, target) for requirement in declared or requirements[:1])
        yield replace(use, root=target.format_path(root), required_at=tuple(dict.fromkeys(places)))


def _locate(requirement: ProviderRequirement, target: FixTarget) -> RequiredAt:
    constraint = None
    if not requirement.has_unknown_constraint:
        constraint = str(requirement.read_constraints())
    return RequiredAt(
        path=target.format_path(requirement.path),
        line=requirement.line,
        constraint=constraint,
        module=requirement.module,
    )


def _merge_rows(rows: Iterable[ListedRelease]) -> tuple[ListedRelease, ...]:
    """Combine the entries that would print the same row, and sort them by provider, newest version first."""
    groups: defaultdict[ListedRelease, list[ListedRelease]] = defaultdict(list)
    for row in rows:
        groups[replace(row, uses=(), notes=())].append(row)
    merged = []
    for shared, members in groups.items():
        notes = dict.fromkeys(note for row in members for note in row.notes)
        merged.append(replace(shared, notes=tuple(notes), uses=tuple(use for row in members for use in row.uses)))
    merged.sort(key=lambda row: row.version.order_key, reverse=True)
    merged.sort(key=lambda row: (row.provider.namespace, row.provider.type, row.provider.hostname.ascii))
    return tuple(merged)


def _list_unlocked_roots(targets: Iterable[FixTarget], search: Search, model: RepositoryModel) -> list[str]:
    """Return the roots whose lock file lacks a selected provider that they require."""
    unlocked = []
    for target in targets:
        for root in target.roots:
            required = model.read(root, target.client).group_by_provider(target.client).keys() - target.exempt
            if any(search.selects_provider(address) and not target.lock_file.entry(address) for address in required):
                unlocked.append(target.format_path(root))
    return unlocked


def _list_roots_without_lock_file(
    paths: Sequence[str], lock_files: Iterable[str], search: Search, finder: ContextFinder
) -> list[str]:
    unlocked = []
    for root in find_unlocked_roots(paths, lock_files, finder, finder.get_model()):
        addresses = (address for requirement in root.required.requirements for address in requirement.addresses)
        # A part of the configuration that was not read may require any provider.
        if root.required.gaps or any(map(search.selects_provider, addresses)):
            unlocked.append(str(root.file.parent))
    return unlocked
