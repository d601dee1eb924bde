"""Keep what the sources have answered when the TUI reads a root again, as it does after each write."""

from msgspec.structs import replace

from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing


def keep_resolutions(listing: ModuleListing, previous: ModuleListing) -> ModuleListing:
    """Give each unchanged call its earlier resolution, and the calls that were found in its downloaded package."""
    earlier = {_identify(listed): listed for listed in previous.calls}
    calls = []
    downloaded: list[str] = []
    for listed in listing.calls:
        old = earlier.get(_identify(listed), listed)
        kept = replace(listed, resolution=old.resolution)
        # If `init` has run since, the listing has the nested calls already.
        if listed.installed is InstalledState.NOT_INSTALLED:
            kept = replace(kept, is_downloaded=old.is_downloaded, download_failure=old.download_failure)
        if kept.is_downloaded or kept.download_failure:
            downloaded.append(f"{listed.key}.")
        calls.append(kept)
    parents = tuple(downloaded)
    calls += (listed for listed in previous.calls if listed.is_in_download and listed.key.startswith(parents))
    return replace(listing, calls=tuple(calls))


def keep_verified_entries(listing: ModuleListing, previous: ModuleListing) -> ModuleListing:
    """A new entry keeps the result of its comparison with upstream, unless it has changed since."""
    earlier = {_identify(listed): listed for listed in previous.calls}
    calls = []
    for listed in listing.calls:
        old = earlier.get(_identify(listed), listed)
        if old.new_entry == listed.new_entry:
            calls.append(replace(listed, locked_files=old.locked_files))
        else:
            calls.append(listed)
    return replace(listing, calls=tuple(calls))


def forget_downloads(listing: ModuleListing) -> ModuleListing:
    """Return the calls as they are on disk, for another query."""
    on_disk = (listed for listed in listing.calls if not listed.is_in_download)
    return replace(
        listing, calls=tuple(replace(listed, is_downloaded=False, download_failure="") for listed in on_disk)
    )


def _identify(listed: ListedCall) -> tuple[str, ...]:
    return listed.key, listed.call.file, *listed.entry_key
