"""Walk a root module and the modules that it calls.

A visitor says where each call leads, and collects what it needs. `reading.py` collects the provider requirements, and
`core/review/modules/model/reading.py` the calls themselves.

Two other traversals have their own rules. `core/workspace/layout/call_scan.py` estimates the directories that a root
reads, and `core/audit/modules/nested.py` follows the calls inside downloaded packages.
"""

from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto
from functools import cache, partial
from pathlib import Path
from typing import Protocol

from lockwarden.core.terraform.configuration.blocks.calls import ChildModule
from lockwarden.core.terraform.configuration.inputs.downloads import find_package
from lockwarden.core.terraform.configuration.module_tree.instances import ModuleInstance
from lockwarden.core.terraform.configuration.module_tree.module_files import ModuleDirectory, ModuleReader


@dataclass(frozen=True, slots=True)
class Destination[Tag]:
    """The directory that a call leads to."""

    directory: Path
    package: Path
    """The directory that it and its local modules must stay in."""
    tag: Tag
    """The visitor's own data about the calls that led here."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Visit[Tag]:
    """One instance of a module."""

    instance: ModuleInstance
    calls: tuple[ChildModule, ...]
    package: Path
    tag: Tag
    prefix: str = ""
    """The start of its children's keys in `modules.json`. Empty for the root."""
    ancestors: tuple[Path, ...] = ()
    """The directories of the modules that lead to this one, starting with the root."""

    @property
    def directory(self) -> Path:
        return self.instance.directory.path


class Refusal(Enum):
    """Why the walk did not enter a module."""

    OUTSIDE_PACKAGE = auto()
    MISSING = auto()
    CYCLE = auto()


class ModuleVisitor[Tag](Protocol):
    def locate(self, visit: Visit[Tag], call: ChildModule, /) -> Destination[Tag] | None:
        """Return where a call leads, or None if its module is not available."""

    def refuse(self, visit: Visit[Tag], call: ChildModule, destination: Destination[Tag], refusal: Refusal, /) -> None:
        """Take note of a located module that cannot be entered."""

    def finish(self, visit: Visit[Tag], located: set[ChildModule], /) -> None:
        """Take note of a module, after its calls were located and before their modules are visited."""


def walk_modules[Tag](root: Visit[Tag], reader: ModuleReader, visitor: ModuleVisitor[Tag]) -> str:
    """Visit the modules depth first. Return the limit that stopped the walk, or an empty string."""
    limits = reader.limits
    directories: set[Path] = set()
    # Many call paths can lead to one directory, and their number doubles with each module that is called twice.
    open_directory = cache(partial(_open_directory, reader))
    call_count = 0
    pending = [root]
    while pending:
        visit = pending.pop()
        located = set()
        children = []
        exceeded = ""
        for call in visit.calls:
            call_count += 1
            if call_count > limits.calls:
                exceeded = f"{limits.calls} module calls"
                break
            destination = visitor.locate(visit, call)
            if destination is None:
                continue
            located.add(call)
            directories.add(destination.directory)
            if len(directories) >= limits.modules:
                exceeded = f"{limits.modules} modules"
                break
            child = _enter(visit, call, destination, reader, open_directory)
            if isinstance(child, Refusal):
                visitor.refuse(visit, call, destination, child)
            else:
                children.append(child)
        visitor.finish(visit, located)
        if exceeded:
            return f"the configuration exceeds the limit of {exceeded}"
        pending += reversed(children)
    return ""


def _open_directory(reader: ModuleReader, directory: Path, package: Path) -> ModuleDirectory | None:
    """Return None if the directory is outside the package."""
    # A downloaded module must not make us read the user's files. The clients reject such a call too.
    is_in_same_download = find_package(directory) == find_package(package)
    if not is_in_same_download or not directory.is_relative_to(package):
        return None
    return reader.read_child(directory)


def _enter[Tag](
    visit: Visit[Tag],
    call: ChildModule,
    destination: Destination[Tag],
    reader: ModuleReader,
    open_directory: Callable[[Path, Path], ModuleDirectory | None],
) -> Visit[Tag] | Refusal:
    directory = open_directory(destination.directory, destination.package)
    if directory is None:
        return Refusal.OUTSIDE_PACKAGE
    if directory.module is None:
        return Refusal.MISSING
    ancestors = (*visit.ancestors, visit.directory)
    if directory.path in ancestors:
        return Refusal.CYCLE

    instance = ModuleInstance(directory, directory.module, reader, visit.instance.bind_arguments(call))
    return Visit(
        instance=instance,
        calls=instance.list_calls(),
        package=destination.package,
        tag=destination.tag,
        prefix=f"{visit.prefix}{call.key}.",
        ancestors=ancestors,
    )
