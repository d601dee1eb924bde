"""Load lock files together with their roots' remote modules, so that `fix` and `list` see the same constraints."""

import asyncio
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.repair_plans.model import FixTarget
from lockwarden.core.commands.repair_plans.results.installed_modules import check_installed_modules
from lockwarden.core.reports.model.result import FileResult, SkippedPaths
from lockwarden.core.terraform.configuration.inputs.downloads import DownloadedModules, UnreadCause
from lockwarden.core.workspace.configuration_checks import ConfigurationChecker

type LoadedTargets = tuple[list[FixTarget], list[FileResult], tuple[SkippedPaths, ...]]


async def load_with_modules(
    load: Callable[[], LoadedTargets],
    checker: ConfigurationChecker,
    options: AuditOptions,
    runtime: Runtime,
    needs_modules: Callable[[FixTarget], bool] = lambda _: True,
) -> LoadedTargets:
    """Call `load`, and call it again after downloading the modules that are missing or may be outdated."""
    downloads = checker.model.downloads
    may_fetch = options.modules.fetches_all and not options.offline
    downloads.replace_floating = may_fetch
    targets, unreadable, skipped = await asyncio.to_thread(load)
    installed = {target.lock_file.path: target.requirements for target in targets}

    # The lock file of a downloaded Terragrunt source can select the other client, which takes a second round.
    fetched = None
    while may_fetch and _has_pending_downloads(selected := list(filter(needs_modules, targets)), downloads):
        from lockwarden.core.audit.modules.downloads import download_modules

        roots = [(root, target.client) for target in selected for root in target.roots]
        fetched = await download_modules(checker.model, roots, options, runtime, fetched)
        targets, unreadable, skipped = await asyncio.to_thread(load)

    def add_module_facts(target: FixTarget) -> FixTarget:
        before = installed.get(target.lock_file.path, target.requirements)
        return replace(
            target,
            skips_modules=not options.modules.fetches_all,
            has_failed_download=may_fetch and _has_failed_download(target, checker),
            module_warnings=tuple(dict.fromkeys(check_installed_modules(before, target, downloads))),
        )

    return list(map(add_module_facts, targets)), unreadable, skipped


def _has_pending_downloads(targets: Sequence[FixTarget], downloads: DownloadedModules) -> bool:
    return any(target.requirements.list_pending_calls(downloads) for target in targets)


def _has_failed_download(target: FixTarget, checker: ConfigurationChecker) -> bool:
    """A changed call that cannot be downloaded at all, such as one to an S3 bucket, counts as a failed download."""
    if not target.requirements.unread_calls:
        return False
    # A tested module may share its caller's lock file, but not the modules that the caller has installed.
    callers = [root for root in target.roots if not checker.model.is_called(root)]
    roots = callers or target.roots
    unread_calls = (unread for root in roots for unread in checker.model.read(root, target.client).unread_calls)
    if any(unread.cause is UnreadCause.DOWNLOAD_FAILED for unread in unread_calls):
        return True
    return any(checker.find_unread_changes(root, target.client).calls for root in roots)
