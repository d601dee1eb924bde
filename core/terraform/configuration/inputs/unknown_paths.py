"""Describe a path that a configuration computes at run time, by the parts of it that are known.

We cannot read the file or module at such a path. But a change that edits a path which fits the description must not
pass as if the root were unaffected. `core/workspace/layout/unknown_inputs.py` looks for such an edit.
"""

import os
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.configuration.blocks.calls import ChildModule
from lockwarden.core.terraform.configuration.evaluation.expressions import (
    UNKNOWN_TEXT,
    Evaluated,
    LazyObject,
    evaluate_expression,
    to_partial_string,
)
from lockwarden.core.values.text.late_patterns import LazyPattern

FILE_FUNCTIONS: Final = (
    "file",
    "filebase64",
    "fileexists",
    "read_terragrunt_config",
    "read_tfvars_file",
    "sops_decrypt_file",
    "templatefile",
)
"""The functions whose first argument is a path that they read, whether or not we evaluate them."""
FILE_CALL: Final = LazyPattern(rf'\b(?:{"|".join(FILE_FUNCTIONS)})\s*+\(\s*+(?:(?P<string>"[^"\n]*+")\s*+[,)])?')
"""A call of such a function. The group is set if its first argument is one simple string or template."""


class PathPattern(Struct, frozen=True, kw_only=True):
    """Absolute paths with a known start and end. By default, any file."""

    start: str = ""
    end: str = ""
    is_exact: bool = False
    """Whether `start` is the whole path, as for one branch of a conditional."""
    is_module: bool = False
    """Whether the path names a module's directory instead of a file."""

    def matches(self, path: str) -> bool:
        if self.is_exact:
            return path == self.start
        return path.startswith(self.start) and path.endswith(self.end)

    def may_lead_into(self, directory: str) -> bool:
        """Return whether the directory, or any path below it, can match."""
        if f"{self.start}/".startswith(f"{directory}/"):
            return True
        return not self.is_exact and directory.startswith(self.start)


class UnknownPath(Struct, frozen=True, kw_only=True):
    pattern: PathPattern
    path: str
    """The file whose expression computes the path."""
    line: int
    is_for_inputs: bool = False
    """Whether only a unit's `inputs` depend on the path."""


def may_be_local(source: str) -> bool:
    """Return whether a module source with placeholders can name a directory."""
    return source.startswith((".", "/", UNKNOWN_TEXT))


def iter_call_patterns(call: ChildModule, callers: Sequence[Path]) -> Iterator[PathPattern]:
    """Yield the directories and files that the computed `source` or `version` of a `module` block may depend on.

    `callers` are the directories of the modules that lead to the block, from the root to the block's own.
    """
    root, own = callers[0], callers[-1]
    sources = set(call.possible_sources)
    if UNKNOWN_TEXT in call.source:  # Terragrunt generates the block.
        sources.add(call.source)
    for source in filter(may_be_local, sources):
        yield build_pattern(source, own, call.definitions, is_module=True)

    # OpenTofu evaluates functions during `init`, but we do not. The value may be an argument from any of the callers.
    for match in FILE_CALL.finditer(call.definitions):
        for module in callers:
            path = evaluate_expression(match["string"] or "", partial(_resolve_path_name, root, module))
            yield build_pattern(to_partial_string(path), root, call.definitions)


def _resolve_path_name(root: Path, module: Path, name: str, _arguments: Sequence[Evaluated] | None) -> Evaluated:
    if name != "path":
        return None
    return LazyObject({"module": str(module), "root": str(root), "cwd": str(root)}.get)


def build_pattern(
    text: str,
    directory: Path,
    definitions: str,
    *,
    is_module: bool = False,
    locate: Callable[[Path], Path] = Path,
) -> PathPattern:
    """Describe a path that is relative to `directory`, and has `UNKNOWN_TEXT` in place of each unknown part.

    `definitions` are the expressions that it is computed from. `locate` maps a generated copy to its original.
    """
    if is_module:
        text = text.partition("?")[0]  # Terragrunt ignores the query of a local source.
    head, placeholder, _ = text.partition(UNKNOWN_TEXT)
    known = Path(os.path.normpath(directory / head))
    if not placeholder:
        return PathPattern(start=str(locate(known)), is_exact=True, is_module=is_module)
    end = _normalize_end(text.rpartition(UNKNOWN_TEXT)[2])

    # In `modules/${…}`, the unknown part chooses among the modules. It can lead anywhere if it only follows the way to
    # the configuration itself, as in `${get_terragrunt_dir()}/${…}`, or if it may be computed from a `..`.
    starts_at_ancestor = directory.is_relative_to(known)
    may_go_up = definitions.count("..") > text.count("..")
    if starts_at_ancestor or may_go_up:
        return PathPattern(end=end, is_module=is_module)

    start = str(locate(known))
    if head.endswith("/"):
        start += "/"
    return PathPattern(start=start, end=end, is_module=is_module)


def _normalize_end(tail: str) -> str:
    """Return what a normalised path must end with, if `tail` follows its last unknown part."""
    rest_of_name, *names = tail.split("/")
    end = rest_of_name.rstrip(".")
    for name in names:
        if name == "..":
            end = ""
        elif name not in ("", "."):
            end += f"/{name}"
    return end
