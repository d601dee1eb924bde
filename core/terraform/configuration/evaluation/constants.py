"""Evaluate the locals and variables in `source` and `version`, as Terraform and OpenTofu do during `init`."""

from collections.abc import Mapping, Sequence
from functools import partial
from typing import NamedTuple, Protocol

from lockwarden.core.terraform.configuration.evaluation.expressions import (
    CONDITION,
    MAX_STORED_LENGTH,
    Evaluated,
    Guess,
    LazyObject,
    evaluate_expression,
    list_outcomes,
    list_references,
    memoize,
    to_partial_string,
    to_string,
)
from lockwarden.core.terraform.configuration.parsing.syntax import Attribute, SourceFile, Text
from lockwarden.core.values import Client


class Constant(NamedTuple):
    value: str
    variables: frozenset[str] = frozenset()
    """The root module variables that the value depends on. `-var` and `-var-file` can change them."""
    members: LazyObject | None = None
    """Set instead of `value` for an object, such as a map of versions."""


class Inputs(Protocol):
    """The values that a module instance receives for its variables."""

    def read(self, name: str, default: Constant | None) -> Constant | None:
        """Return a variable's value, or None if it is unknown."""

    def describe(self, name: str) -> str:
        """Return text that changes when the variable's assignment is edited, even if its value is unknown."""


class ConstantScope:
    """The locals and variables of one module instance. Functions are not evaluated."""

    def __init__(self, files: Sequence[SourceFile], client: Client, inputs: Inputs | None) -> None:
        """All variables are unknown if `inputs` is None."""
        self._client, self._inputs = client, inputs
        self._locals: dict[str, Attribute] = {}
        self._variables: dict[str, dict[str, Attribute]] = {}
        self._values: dict[str, Constant | None] = {}
        self._stored_length = 0
        for file in sorted((file for file in files if not file.test), key=lambda file: file.override):
            if file.override and (file.body.get_values("locals") or file.body.get_values("variable")):
                self._locals, self._variables = {}, {}  # JSON declarations are not read, and may replace any value.
                break
            for block in file.body.get_blocks("locals", "variable"):
                target = (
                    self._locals if block.type == "locals" else self._variables.setdefault("".join(block.labels), {})
                )
                target.update((attribute.name, attribute) for attribute in block.body.attributes)

    def bind_arguments(self, arguments: Mapping[str, Attribute]) -> Inputs:
        """Return the inputs of a module that is called from this scope."""
        return _Arguments(self, arguments)

    def evaluate(self, attribute: Attribute | None) -> Constant | None:
        """Return an attribute's value, if it is a known string."""
        constant = self.evaluate_any(attribute)
        if constant is None or constant.members is not None:
            return None
        return constant

    def evaluate_any(self, attribute: Attribute | None) -> Constant | None:
        """Return an attribute's value, if it is a known string or an object."""
        if attribute is None:
            return None
        if isinstance(attribute.value, Text):
            return Constant(attribute.value.value)
        variables: set[str] = set()

        def get_value(kind: str, name: str) -> Evaluated:
            reference = f"{kind}.{name}"
            if reference not in self._values and self._stored_length <= MAX_STORED_LENGTH:
                self._values[reference] = None  # Ends a reference cycle.
                found = self._values[reference] = self._look_up(reference)
                self._stored_length += len(found.value) if found else 0
            constant = self._values.get(reference)
            if constant is None:
                return None
            variables.update(constant.variables)
            return constant.members or constant.value

        def resolve(name: str, arguments: Sequence[Evaluated] | None) -> LazyObject | None:
            return LazyObject(partial(get_value, name)) if arguments is None else None

        value = evaluate_expression(attribute.expression, resolve)
        if isinstance(value, LazyObject) and value.names is not None:
            # Members are evaluated later, so the object depends on every variable that it mentions.
            for reference in list_references(attribute.expression):
                evaluate_expression(reference, resolve)
            return Constant("", frozenset(variables), self._limit_members(value))
        text = to_string(value)
        return None if text is None else Constant(text, frozenset(variables))

    def _limit_members(self, members: LazyObject) -> LazyObject:
        """Count an object's strings towards the limit on the text that this scope retains."""

        def get_member(name: str) -> Evaluated:
            if self._stored_length > MAX_STORED_LENGTH:
                return None
            value = members.get(name)
            if isinstance(value, LazyObject):
                return self._limit_members(value)
            self._stored_length += len(to_partial_string(value))
            return value

        return LazyObject(get_member, members.names)

    def list_possible_values(self, attribute: Attribute) -> frozenset[str]:
        """Return the value for each result of the unknown conditions, with `UNKNOWN_TEXT` for the unknown parts."""
        return frozenset(list_outcomes(partial(self._evaluate_partly, attribute)))

    def _evaluate_partly(self, attribute: Attribute, guess: Guess) -> str:
        def get_local(name: str) -> Evaluated:
            if name not in self._locals:
                return None
            return evaluate_expression(self._locals[name].expression, resolve)

        def get_variable(name: str) -> Evaluated:
            constant = self._look_up(f"var.{name}")
            if constant is None:
                return None
            return constant.members or constant.value

        scopes = {"local": memoize(get_local), "var": memoize(get_variable)}

        def resolve(name: str, arguments: Sequence[Evaluated] | None) -> Evaluated:
            if name == CONDITION:
                return guess()
            if arguments is None:
                return scopes.get(name)
            return None

        return to_partial_string(evaluate_expression(attribute.expression, resolve))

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
                    expressions.append("" if self._inputs is None else self._inputs.describe(name))
        return "\n".join(expressions)

    def uses_variable(self, attribute: Attribute) -> bool:
        """Return whether an attribute refers to a variable, directly or through locals."""
        pending = list_references(attribute.expression)
        seen = set()
        while pending:
            kind, name, *_ = pending.pop().split(".")
            if kind == "var":
                return True
            if name in self._locals and name not in seen:
                seen.add(name)
                pending += list_references(self._locals[name].expression)
        return False

    def _look_up(self, reference: str) -> Constant | None:
        kind, _, name = reference.partition(".")
        if kind == "local":
            return self.evaluate_any(self._locals.get(name))
        settings = self._variables.get(name)
        if kind != "var" or settings is None or self._inputs is None or self._is_true(settings.get("sensitive")):
            return None
        if self._client is Client.TERRAFORM and not self._is_true(settings.get("const")):
            return None
        return self._inputs.read(name, self.evaluate_any(settings.get("default")))

    def _is_true(self, attribute: Attribute | None) -> bool:
        return self.evaluate(attribute) == Constant("true")


class _Arguments(NamedTuple):
    """Implements `Inputs` for the arguments of a `module` block."""

    caller: ConstantScope
    arguments: Mapping[str, Attribute]

    def read(self, name: str, default: Constant | None) -> Constant | None:
        return self.caller.evaluate_any(self.arguments[name]) if name in self.arguments else default

    def describe(self, name: str) -> str:
        return self.caller.describe(self.arguments.get(name))
