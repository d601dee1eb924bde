"""Prepare and save the configuration edits that pin module sources."""

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from msgspec import Struct

from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.pins import PinnedFile, pin_file_sources
from lockwarden.core.review.modules.rules.pin_plan import NOTHING_TO_PIN, find_pin_blocker, get_pinned_source
from lockwarden.core.system.project_files import read_project_file, save_project_file
from lockwarden.core.system.symlinks import find_symlinked_parent
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationLimits
from lockwarden.core.values import Action, Hint
from lockwarden.core.values.errors import FileChangedError, InputError, LockwardenError, OwnFileError, SaveError

_ADDRESS_PREFIX = "module."


class PinPlan(Struct, frozen=True, kw_only=True):
    """The pending file edits, and the calls skipped with their reasons."""

    files: tuple[PinnedFile, ...]
    skipped: tuple[tuple[ListedCall, str], ...]


def is_module_address(text: str) -> bool:
    return text.startswith(_ADDRESS_PREFIX)


def select_module_calls(listings: Iterable[ModuleListing], addresses: Sequence[str]) -> tuple[ListedCall, ...]:
    """Select calls by address, such as `module.network.module.subnets`, or all pinnable calls by default.

    Raises InputError for an unknown address.
    """
    calls = [call for listing in listings for call in listing.calls]
    if not addresses:
        return tuple(call for call in calls if call.classification.pinning not in NOTHING_TO_PIN and call.is_editable)
    keys = [_parse_address(address) for address in addresses]
    available_keys = {call.key for call in calls}
    for address, key in zip(addresses, keys, strict=True):
        if key not in available_keys:
            raise InputError(
                f"module call “{address[:200]}” not found",
                hint=Hint("run `lockwarden modules` to list the module calls", Action.LIST_MODULES),
            )
    return tuple(call for call in calls if call.key in keys)


def _parse_address(address: str) -> str:
    return address.removeprefix(_ADDRESS_PREFIX).replace(f".{_ADDRESS_PREFIX}", ".")


def pin_calls(calls: Iterable[ListedCall], moved_tags: Mapping[tuple[str, str], str]) -> PinPlan:
    """Prepare the edits that pin `calls`, skipping files that cannot be read or edited. Blocks.

    `moved_tags` is the result of `find_moved_tags`.
    """
    files: dict[str, list[tuple[ListedCall, str]]] = {}
    skipped: list[tuple[ListedCall, str]] = []
    for listed in calls:
        if reason := find_pin_blocker(listed) or moved_tags.get(listed.entry_key):
            skipped.append((listed, reason))
        else:
            files.setdefault(listed.call.file, []).append((listed, get_pinned_source(listed)))
    pinned: list[PinnedFile] = []
    for file, pins in files.items():
        try:
            pinned.append(pin_file_sources(_read(Path(file), pins[0][0].call.path), pins))
        except LockwardenError as error:
            skipped += [(listed, error.message) for listed, _ in pins]
    return PinPlan(files=tuple(pinned), skipped=tuple(skipped))


def _read(path: Path, display_path: str) -> bytes:
    """Read a file. Raises SaveError or OwnFileError for a symlink, and FileChangedError if it is missing."""
    if (link := find_symlinked_parent(path)) is not None:
        raise SaveError(f"refusing to write through symlink {link}", hint="pass the symlink's target instead")
    data = read_project_file(path, name=display_path, limit=ConfigurationLimits().file_bytes, error=OwnFileError)
    if data is None:
        raise FileChangedError(f"{display_path} no longer exists", hint="reload the module list, then pin again")
    return data


def save_pins(pinned: PinnedFile) -> None:
    """Write a pinned file. Blocks. Raises FileChangedError if it changed after it was read, or SaveError."""
    save_project_file(Path(pinned.file), pinned.after, expected=pinned.before)
