"""Load lock files together with their roots' remote modules, so that `fix` and `list` see the same constraints."""

import asyncio
from collections.abc import Callable, Sequence
from typing import TypeAlias

from msgspec.structs import replace

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.fix.model import FixTarget
from lockwarden.core.reports.model.result import FileResult, SkippedPaths
from lockwarden.core.tfconfig.downloads import UnreadCause
from lockwarden.core.workspace.configuration_checks import ConfigurationChecker

LoadedTargets: TypeAlias = tuple[list[FixTarget], list[FileResult], tuple[SkippedPaths, ...]]


async def load_with_modules(
    load: Callable[[], LoadedTargets],
    checker: ConfigurationChecker,
    options: AuditOptions,
    runtime: Runtime,
    needs_modules: Callable[[FixTarget], bool] = lambda _: True,
) -> LoadedTargets:
    """Call `load`, and call it again after downloading the modules that it could not read."""
    targets, unreadable, skipped = await asyncio.to_thread(load)
    if not options.fetch_modules:
        return [replace(target, skips_modules=True) for target in targets], unreadable, skipped
    if options.offline:
        return targets, unreadable, skipped

    # The lock file of a downloaded Terragrunt source can select the other client, which takes a second round.
    fetched = None
    while _has_pending_downloads(selected := list(filter(needs_modules, targets))):
        from lockwarden.core.module_audit.downloads import download_modules

        roots = [(root, target.client) for target in selected for root in target.roots]
        fetched = await download_modules(checker.model, roots, options, runtime, fetched)
        targets, unreadable, skipped = await asyncio.to_thread(load)
    targets = [replace(target, has_failed_download=_has_failed_download(target, checker)) for target in targets]
    return targets, unreadable, skipped


def _has_pending_downloads(targets: Sequence[FixTarget]) -> bool:
    return any(not unread.failure for target in targets for unread in target.requirements.unread_calls)


def _has_failed_download(target: FixTarget, checker: ConfigurationChecker) -> bool:
    """A changed call that cannot be downloaded at all, such as one to an S3 bucket, counts as a failed download."""
    unread_calls = target.requirements.unread_calls
    if any(unread.cause is UnreadCause.DOWNLOAD_FAILED for unread in unread_calls):
        return True
    return bool(unread_calls) and any(checker.find_unread_changes(root, target.client).calls for root in target.roots)
