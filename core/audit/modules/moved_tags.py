"""Before a tag is pinned without a module lock entry, compare it with the installed copies of its package."""

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.modules.compare import compare_copies, read_installed_commit
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.comparison import CopyComparison, CopyState
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import identify_module_source
from lockwarden.core.review.modules.model.resolution import Resolved
from lockwarden.core.review.modules.rules.pin_plan import explain_differing_copy, needs_copy_comparison


async def find_moved_tags(
    calls: Sequence[ListedCall], listings: Sequence[ModuleListing], options: AuditOptions, runtime: Runtime
) -> dict[tuple[str, str], str]:
    """Return why each source among `calls` must not be pinned, by its entry key.

    One copy decides for every call of the same tag, because another root may have no copy.
    """
    doubtful = {listed.entry_key for listed in calls if needs_copy_comparison(listed)}
    copies: dict[tuple[str, ...], list[tuple[ListedCall, ModuleListing]]] = defaultdict(list)
    for listing in listings:
        for listed in listing.calls:
            if listed.installed is InstalledState.INSTALLED:
                copies[identify_module_source(*listed.entry_key)].append((listed, listing))

    tags = list(dict.fromkeys(identify_module_source(*key) for key in doubtful))
    reasons = {tag: await _compare_tag(copies[tag], options, runtime) for tag in tags}
    return {key: reason for key in doubtful if (reason := reasons[identify_module_source(*key)])}


async def _compare_tag(
    copies: Sequence[tuple[ListedCall, ModuleListing]], options: AuditOptions, runtime: Runtime
) -> str:
    # 1. A Git checkout names its commit. That needs no download, and a local edit does not look like a moved tag.
    roots_with_commit = set()
    for listed, listing in copies:
        commit = await asyncio.to_thread(read_installed_commit, Path(listed.package), runtime.environ)
        if not commit or not isinstance(listed.resolution, Resolved):
            continue
        if commit != listed.resolution.revision:
            return explain_differing_copy(CopyComparison(state=CopyState.OTHER_REVISION), listed.directory)
        roots_with_commit.add(listing.path)

    # 2. Other copies, such as an OCI package, have only their files. The client's second copy of a checkout has no
    #    `.git` either, but was made from the first.
    others = [replace(listing, calls=(listed,)) for listed, listing in copies if listing.path not in roots_with_commit]
    if not others:
        return ""
    for listing in await compare_copies(others, options, runtime):
        (listed,) = listing.calls
        assert listed.comparison is not None  # noqa: S101 - the module is installed
        if reason := explain_differing_copy(listed.comparison, listed.directory):
            return reason
    return ""
