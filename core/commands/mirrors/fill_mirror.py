"""The steps of `fill-mirror`: audit the lock files, and copy their verified packages to a mirror directory.

The packages of a locked release that are already in the directory are verified, whatever their platform. A damaged one
is replaced if a locked hash covers it.

Like `check`, the command reports a required provider that has no entry and, in a search, each root without a lock file.
A locked version that the configuration forbids is only a warning.
"""

import asyncio
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.batch import audit_files, plan_releases
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runner import build_store_settings
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.configured_sources import ORIGINS
from lockwarden.core.authentication.evidence.events import EventCallback, ignore_event
from lockwarden.core.commands.mirrors.mirror_filler import MirrorFiller
from lockwarden.core.reports.filled_mirror import FilledMirror
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.mirrors.platforms import MirrorPlatforms
from lockwarden.core.review.mirrors.roots import select_configuration_problems
from lockwarden.core.review.review import Review
from lockwarden.core.sources.cache.retained_packages import RetainingStore
from lockwarden.core.sources.local.writing import lock_mirror
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedFiles, load_lock_files
from lockwarden.core.workspace.discovery.unlocked_roots import check_unlocked_roots


async def fill_mirror(
    paths: Sequence[str],
    output: str,
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback = ignore_event,
    *,
    recursive: bool = False,
    dry_run: bool = False,
    on_loaded: Callable[[LoadedFiles], None] = lambda _: None,
) -> FilledMirror:
    """Copy the locked packages that pass the audit to `output`. One failure does not stop the other packages.

    Raises InputError if the directory or a policy is unusable, and ToolError if a required program is missing.
    """
    base = Path(output)
    if not output or "\0" in output or base.is_file():
        raise InputError(f"cannot use “{output}” as a mirror directory", hint="choose a new or existing directory")

    # 1. Read the lock files. A platform that `--platform` names is reported if its package is not copied.
    finder = replace(create_checking_loader(options, runtime), required_platforms=None)
    loaded = await asyncio.to_thread(
        load_lock_files, paths, finder, recursive=recursive, client=options.client, defer_comparison=True
    )
    on_loaded(loaded)

    platforms = _choose_platforms(options)
    options = _adapt_options(options)
    cache_dir, key, limits = build_store_settings(options, runtime)
    store = RetainingStore(
        cache_dir, key=key, limits=limits, now=lambda: runtime.now().timestamp(), fresh=options.fresh
    )
    with nullcontext() if dry_run else lock_mirror(base):
        async with store:
            mirrors = _list_other_mirrors(runtime, base)
            filler = MirrorFiller(base, store, platforms, report, dry_run=dry_run, configured_mirrors=mirrors)

            # 2. Hash what the mirror already has. The store then offers these files in place of downloads.
            readable = ((file.lock_file, file.context) for file in loaded.files if file.lock_file)
            await filler.inspect(plan_releases(readable))

            # 3. Audit the lock files as `check` does. The store keeps every download.
            runtime = replace(runtime, package_store=store)
            run = await audit_files(loaded.files, options, runtime, report, filler.list_further_platforms)

            # 4. Copy the packages that passed, index them, and verify the others that the mirror has.
            run = replace(run, files=await filler.fill(run.files), left_out=loaded.skipped)

    # 5. Look for providers that no lock file has. This comes last, because it is no reason to skip a package.
    run = await asyncio.to_thread(_compare_with_roots, run, paths, finder, recursive=recursive)
    used = [review for review in run.reviews if not _is_leftover(review, finder)]
    return FilledMirror(
        run=run,
        output=output,
        dry_run=dry_run,
        packages=filler.packages,
        platforms=filler.check_platforms(used),
        partly_read=tuple(review.lock_file.path for review in used if _is_partly_read(review, finder)),
    )


def _choose_platforms(options: AuditOptions) -> MirrorPlatforms:
    """`--platform` turns off the platforms that Lockwarden would add by itself, unless it includes `auto`."""
    platforms = MirrorPlatforms(named=options.named_platforms, all_platforms=options.platforms.all_platforms)
    if options.platforms.is_automatic:
        return replace(platforms, this_machine=current_platform())
    return platforms


def _list_other_mirrors(runtime: Runtime, output: Path) -> list[str]:
    """Return the CLI configuration's mirrors, except the directory that is being filled."""
    specs = runtime.configured.sources if runtime.configured else ()
    locations = (spec.location for spec in specs if spec.kind.traits.is_mirror)
    return [location for location in locations if location != str(output.resolve())]


def _adapt_options(options: AuditOptions) -> AuditOptions:
    """Default to the origin registry, and do not require the lock files to cover this machine's platform."""
    platforms = PlatformChoice(
        requested=options.named_platforms, explain=True, all_platforms=options.platforms.all_platforms
    )
    # The CLI configuration and the user's settings usually name the very mirror that is being filled.
    settings = options.settings
    if settings is not None and settings.sources:
        return replace(options, platforms=platforms, sources=(ORIGINS,), settings=replace(settings, sources=False))
    return replace(options, platforms=platforms, sources=options.sources or (ORIGINS,))


def _compare_with_roots(run: RunResult, paths: Sequence[str], finder: ContextFinder, *, recursive: bool) -> RunResult:
    run = replace(run, files=tuple(_compare_with_configuration(file, finder) for file in run.files))
    if not recursive:
        return run
    lock_files = (file.path for file in run.files)
    return replace(run, unlocked_roots=check_unlocked_roots(paths, lock_files, finder))


def _compare_with_configuration(file: FileResult, finder: ContextFinder) -> FileResult:
    if file.review is None:
        return file
    context = file.review.context
    compared = finder.compare_with_configuration(file.review.lock_file, replace(context, problems=()))
    context = replace(context, problems=(*context.problems, *select_configuration_problems(compared.problems)))
    return replace(file, review=replace(file.review, context=context))


def _is_leftover(review: Review, finder: ContextFinder) -> bool:
    """No root installs from a lock file that was left in a called module."""
    return finder.model is not None and finder.model.find_use(Path(review.lock_file.path)).caller is not None


def _is_partly_read(review: Review, finder: ContextFinder) -> bool:
    model, lock_file = finder.model, review.lock_file
    if model is None:
        return False
    return bool(model.read_for_lock_file(Path(lock_file.path), model.get_client(lock_file)).gaps)
