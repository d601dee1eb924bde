"""Evaluate a module's calls with the inputs of one instance, since `source` and `version` can depend on them."""

from collections.abc import Callable, Sequence
from functools import cached_property

from lockwarden.core.tfconfig.constants import Constant, ConstantScope, Inputs
from lockwarden.core.tfconfig.requirements import ChildModule, Module, SourceFile, find_call_arguments, list_children
from lockwarden.core.values import Client


class ModuleInstance:
    """A module as one caller sees it.

    Modules are parsed as outlines, which lack variables and arguments. `parse_in_full` is called only if needed.
    """

    def __init__(
        self, module: Module, parse_in_full: Callable[[], Sequence[SourceFile]], client: Client, inputs: Inputs
    ) -> None:
        self.module = module
        self._parse_in_full = parse_in_full
        self._client = client
        self._inputs = inputs

    def list_children(self) -> tuple[ChildModule, ...]:
        has_computed_call = any(child.is_computed for child in self.module.children)
        if not has_computed_call or not self._files:
            return self.module.children
        return list_children(self._files, self._scope)

    def bind_arguments(self, child: ChildModule) -> Inputs:
        """Return the inputs of a module that this one calls."""

        def load() -> Inputs | None:
            arguments = find_call_arguments(self._files, child.name)
            return None if arguments is None else self._scope.bind_arguments(arguments)

        return _DeferredInputs(load)

    @cached_property
    def _files(self) -> Sequence[SourceFile]:
        return self._parse_in_full()

    @cached_property
    def _scope(self) -> ConstantScope:
        return ConstantScope(self._files, self._client, self._inputs)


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
