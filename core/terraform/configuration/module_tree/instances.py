"""Evaluate the `source` and `version` of a module's calls and providers with the inputs of one instance."""

from collections.abc import Callable, Sequence
from functools import cached_property
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.terraform.configuration.blocks.calls import ChildModule, evaluate_call, extract_calls
from lockwarden.core.terraform.configuration.evaluation.constants import Constant, ConstantScope, Inputs
from lockwarden.core.terraform.configuration.inputs.downloads import find_package
from lockwarden.core.terraform.configuration.module_tree.module_files import ModuleDirectory, ModuleReader, add_gaps
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile
from lockwarden.core.terraform.configuration.requirements import Module, build_module


class ModuleInstance:
    """A module as one caller sees it.

    Modules are parsed as outlines, which lack variables and arguments. The rest is parsed only if it is needed.
    """

    def __init__(self, directory: ModuleDirectory, module: Module, reader: ModuleReader, inputs: Inputs | None) -> None:
        """All variables are unknown if `inputs` is None."""
        self.directory = directory
        self.module = module
        self._reader = reader
        self._inputs = inputs

    def list_calls(self) -> tuple[ChildModule, ...]:
        has_computed_call = any(child.is_computed for child in self.module.children)
        if not has_computed_call or not self._files:
            return self.module.children
        return tuple(evaluate_call(call, self._scope) for call in self._full_calls)

    def evaluate_requirements(self) -> Module:
        """Return the module with the provider requirements of this instance."""
        if not self.module.unread_declarations or not self._files:
            return self.module
        module = build_module(self._files, self._reader.client, self._inputs)
        module = add_gaps(module, self.directory.gaps)
        return replace(module, unread_parts=self.module.unread_parts, conflicts=self.module.conflicts)

    def locate_variable(self, name: str) -> tuple[str, int] | None:
        """Return the file and line that declare a variable, unless they are in a download."""
        for file in self._files:
            for block in file.body.get_blocks("variable"):
                if block.labels == (name,) and find_package(Path(file.path)) is None:
                    return file.path, file.line_offset + block.line
        return None

    def bind_arguments(self, child: ChildModule) -> Inputs:
        """Return the inputs of a module that this one calls."""

        def load() -> Inputs | None:
            for call in self._full_calls:
                if call.name == child.name and call.line == child.line and not call.is_test:
                    return self._scope.bind_arguments(call.arguments)
            return None

        return _DeferredInputs(load)

    @cached_property
    def _files(self) -> Sequence[SourceFile]:
        return self._reader.parse_in_full(self.directory)

    @cached_property
    def _full_calls(self) -> tuple[ChildModule, ...]:
        return extract_calls(self._files)

    @cached_property
    def _scope(self) -> ConstantScope:
        return ConstantScope(self._files, self._reader.client, self._inputs)


class _DeferredInputs:
    def __init__(self, load: Callable[[], Inputs | None]) -> None:
        self._load = load

    @cached_property
    def _inputs(self) -> Inputs | None:
        return self._load()

    def read(self, name: str, default: Constant | None) -> Constant | None:
        return None if self._inputs is None else self._inputs.read(name, default)

    def describe(self, name: str) -> str:
        return "" if self._inputs is None else self._inputs.describe(name)
