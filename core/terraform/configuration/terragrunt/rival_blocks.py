"""Find the `generate` blocks that compete for one file. Terragrunt runs a unit's blocks in random order."""

import os
from collections.abc import Collection, Iterable, Iterator, Sequence

from msgspec.structs import replace

from lockwarden.core.terraform.configuration.evaluation.expressions import TRUNCATED
from lockwarden.core.terraform.configuration.parsing.files import parse_configuration
from lockwarden.core.terraform.configuration.parsing.names import is_configuration
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile, UnreadableProblem
from lockwarden.core.terraform.configuration.requirements import build_module
from lockwarden.core.terraform.configuration.terragrunt_model.unit import GeneratedFile
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart


def iter_contested_files(generated: Iterable[GeneratedFile], copied_names: Collection[str]) -> Iterator[UnreadPart]:
    """Yield a part for each file whose providers or modules depend on the order of the blocks."""
    by_name: dict[str, list[GeneratedFile]] = {}
    for file in generated:
        by_name.setdefault(os.path.normpath(file.name or ""), []).append(file)

    for name, files in by_name.items():
        rivals = _list_possible_winners(files, is_copied=name in copied_names)
        if len(rivals) > 1 and is_configuration(name) and not _have_same_needs(rivals, name):
            reason = f"several `generate` blocks write {name}, and Terragrunt picks one at random"
            # An edit to any of the blocks can change what `init` sees.
            yield replace(rivals[-1].describe_unread(reason), origin="\n".join(file.trace() for file in rivals))


def _list_possible_winners(files: Sequence[GeneratedFile], *, is_copied: bool) -> Sequence[GeneratedFile]:
    # Terragrunt writes the file of `remote_state` after all blocks.
    if files[-1].is_backend:
        return files[-1:]
    # A block with `if_exists = "skip"` loses to one that overwrites, and to a file that is already there.
    overwriting = [file for file in files if file.overwrites]
    if overwriting or is_copied:
        return overwriting
    return files


def _have_same_needs(files: Iterable[GeneratedFile], name: str) -> bool:
    try:
        first, *others = (_read_needs(file, name) for file in files)
    except UnreadableProblem:
        return False
    return all(needs == first for needs in others)


def _read_needs(file: GeneratedFile, name: str) -> object:
    """Return a value that is equal for files that need the same providers and modules. Raises UnreadableProblem."""
    if file.contents is None or file.contents.endswith(TRUNCATED):
        raise UnreadableProblem("the contents are known only at run time")
    module = build_module([SourceFile(body=parse_configuration(file.contents.encode(errors="replace"), name))])
    providers = {(item.addresses, item.constraints) for item in module.requirements}
    calls = {(call.source, call.version) for call in module.children}
    return providers, calls, set(module.own_gaps)
