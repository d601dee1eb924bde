"""Complete the commands in hints, so that they work when they are pasted where the user ran Lockwarden."""

import os
import re
from collections import defaultdict
from collections.abc import Hashable, Iterable, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.shell_words import quote_word

_COMMAND: Final = re.compile(
    r"`lockwarden(?: (?P<name>bundle|check|compare-registries|fill-mirror|fix|keys|lock|resolve)"
    r"(?P<arguments> [^`]*)?)?`"
)
_NAMED_VERSION: Final = re.compile(r"--upgrade \S+=")
_MAX_PATHS: Final = 3
"""With more paths, a command searches their common directory."""


class RepeatedOptions(Struct, frozen=True, kw_only=True):
    """The command-line arguments of a run that a suggested command needs in order to see the same problem."""

    sources: tuple[str, ...] = ()
    """They select the client, the policy and the sources."""
    platforms: tuple[str, ...] = ()
    comparison: tuple[str, ...] = ()
    """They select the base revision and the evidence bundle. Only `check` and the TUI accept them."""
    names_every_path: bool = False
    """Whether a command must not search the common directory of many lock files."""


NO_OPTIONS: Final = RepeatedOptions()


def has_command(hint: str) -> bool:
    return _COMMAND.search(hint) is not None


def complete_commands(hint: str, lock_files: Iterable[str], options: RepeatedOptions = NO_OPTIONS) -> str:
    """Add the options and the paths of `lock_files` to each command in the hint."""
    if not has_command(hint):
        return hint
    files = [Path(path) for path in lock_files]

    def complete(match: re.Match[str]) -> str:
        arguments = match["arguments"] or ""
        # A bundle is made on another machine, with its own sources and output file.
        if match["name"] == "bundle" and not arguments:
            return match[0]
        added = list(options.sources)
        # `fill-mirror` reads from the origin registry. This run's source is usually the mirror to be filled.
        if match["name"] == "fill-mirror" or "--source" in arguments:
            added = _remove_source_selection(added)
        if "--accept-unmatched-mirror" in arguments:  # The origin registry would overrule the mirror.
            added = [word for word in added if word != "--with-origin"]
        if match["name"] == "compare-registries":  # It takes no client, policy or source.
            added = []
        names_platforms = "--platform" in arguments
        if match["name"] != "keys" and not names_platforms:
            added += options.platforms
        if match["name"] in {None, "check"}:
            added += options.comparison
        # A named version would also be locked in the other roots under a common directory, even as a downgrade.
        paths = _select_paths(files, lists_all=options.names_every_path or _NAMED_VERSION.search(arguments) is not None)
        command = match[0].strip("`")
        return f"`{' '.join([command, *map(quote_word, [*added, *paths])])}`"

    return _COMMAND.sub(complete, hint)


def _remove_source_selection(options: Sequence[str]) -> list[str]:
    """Return the options without those that would override a command's own choice of sources."""
    kept = []
    words = iter(options)
    for word in words:
        if word == "--source":
            next(words)
        elif word not in {"--with-origin", "--offline"}:
            kept.append(word)
    return kept


def _select_paths(files: Sequence[Path], *, lists_all: bool) -> list[str]:
    """Return the arguments that select the lock files from the current directory."""
    paths = sorted({str(file.parent if file.name == LOCK_FILE_NAME else file) for file in files})
    options = []
    if len(paths) > _MAX_PATHS and not lists_all:
        options, paths = ["-r"], find_common_directories(files)
    if paths == ["."]:
        return options
    return [*options, *(f"./{path}" if path.startswith("-") else path for path in paths)]


def find_common_directories(files: Sequence[Path]) -> list[str]:
    """Return directories that contain all files. Absolute, relative and `..` paths are grouped separately."""
    groups: defaultdict[Hashable, list[Path]] = defaultdict(list)
    for file in files:
        groups[file.anchor, file.parts.count("..")].append(file.parent)
    return sorted({os.path.commonpath(directories) or "." for directories in groups.values()})
