"""Evaluate the locals and variables in `source` and `version`, as Terraform and OpenTofu do during `init`."""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple, Protocol, TypeAlias

from lockwarden.core.tfconfig.expressions import evaluate_string, list_references
from lockwarden.core.tfconfig.syntax import Attribute, Body, Text
from lockwarden.core.values import Client


class Constant(NamedTuple):
    value: str
    variables: frozenset[str] = frozenset()
    """The root module variables that the value depends on. `-var` and `-var-file` can change them."""


InputReader: TypeAlias = Callable[[str, Constant | None], Constant | None]
"""Returns a variable's value, given its name and default. None means unknown."""


class ParsedFile(Protocol):
    @property
    def body(self) -> Body: ...
    @property
    def override(self) -> bool: ...
    @property
    def test(self) -> bool: ...


class ConstantScope:
    """The locals and variables of one module instance. Functions and operators are not evaluated."""

    def __init__(self, files: Sequence[ParsedFile], client: Client, read_input: InputReader | None) -> None:
        """All variables are unknown if `read_input` is None."""
        self._client, self._read_input = client, read_input
        self._locals: dict[str, Attribute] = {}
        self._variables: dict[str, dict[str, Attribute]] = {}
        self._values: dict[str, Constant | None] = {}
        for file in sorted((file for file in files if not file.test), key=lambda file: file.override):
            if file.override and (file.body.get_values("locals") or file.body.get_values("variable")):
                self._locals, self._variables = {}, {}  # JSON declarations are not read, and may replace any value.
                break
            for block in file.body.get_blocks("locals", "variable"):
                target = (
                    self._locals if block.type == "locals" else self._variables.setdefault("".join(block.labels), {})
                )
                target.update((attribute.name, attribute) for attribute in block.body.attributes)

    def bind_arguments(self, arguments: Mapping[str, Attribute]) -> InputReader:
        """Return the inputs of a module that is called from this scope."""
        return lambda name, default: self.evaluate(arguments[name]) if name in arguments else default

    def evaluate(self, attribute: Attribute | None) -> Constant | None:
        if attribute is None:
            return None
        if isinstance(attribute.value, Text):
            return Constant(attribute.value.value)
        variables: set[str] = set()

        def resolve(name: str, arguments: Sequence[str] | None) -> str | None:
            if name not in self._values:
                self._values[name] = None  # Ends a reference cycle.
                self._values[name] = self._look_up(name)
            constant = self._values[name]
            if constant is None or arguments is not None:
                return None
            variables.update(constant.variables)
            return constant.value

        value = evaluate_string(attribute.expression, resolve)
        return None if value is None else Constant(value, frozenset(variables))

    def describe(self, *attributes: Attribute | None) -> str:
        """Return text that changes when these attributes, or the definitions that they refer to, are edited."""
        pending = list(attributes)
        seen: set[tuple[str, str]] = set()
        expressions = []
        while pending:
            attribute = pending.pop()
            if attribute is None:
                continue
            expressions.append(attribute.expression.strip())
            for reference in list_references(attribute.expression):
                kind, name, *_ = reference.split(".")
                if (kind, name) in seen:
                    continue
                seen.add((kind, name))
                if kind == "local":
                    pending.append(self._locals.get(name))
                else:
                    pending.append(self._variables.get(name, {}).get("default"))
        return "\n".join(expressions)

    def _look_up(self, reference: str) -> Constant | None:
        kind, _, name = reference.partition(".")
        if kind == "local":
            return self.evaluate(self._locals.get(name))
        settings = self._variables.get(name)
        if kind != "var" or settings is None or self._read_input is None or self._is_true(settings.get("sensitive")):
            return None
        if self._client is Client.TERRAFORM and not self._is_true(settings.get("const")):
            return None
        return self._read_input(name, self.evaluate(settings.get("default")))

    def _is_true(self, attribute: Attribute | None) -> bool:
        return self.evaluate(attribute) == Constant("true")
