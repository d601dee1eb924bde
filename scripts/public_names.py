"""Update the `lockwarden.api` part of docs/public-names.txt: public_names.py

Each line of the list is `MODULE:NAME` or `MODULE:CLASS.MEMBER`, followed by its parameters if it is callable. An
optional parameter ends with `=`. The lines for `lockwarden.core` are frozen, because new names there are internal.
"""

import enum
import importlib
import inspect
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

import msgspec

LIST: Final = Path(__file__).parents[1] / "docs" / "public-names.txt"
API: Final = "lockwarden.api"
_POSITIONAL: Final = (inspect.Parameter.POSITIONAL_ONLY, inspect.Parameter.POSITIONAL_OR_KEYWORD)


def describe(module: str, name: str) -> Iterator[str]:
    """Yield the lines for a name and, if it is one of Lockwarden's classes, for its public members."""
    value = getattr(importlib.import_module(module), name)
    yield f"{module}:{name}{_format_parameters(value)}"
    if not inspect.isclass(value):
        return
    classes = [base for base in value.__mro__ if base.__module__.startswith("lockwarden.")]
    members = {member for base in classes for member in vars(base) if not member.startswith("_")}
    if issubclass(value, enum.Enum):
        members.update(value.__members__)
    for member in sorted(members):
        yield f"{module}:{name}.{member}{_format_parameters(getattr(value, member, None))}"


def describe_api() -> list[str]:
    return [line for name in sorted(importlib.import_module(API).__all__) for line in describe(API, name)]


def find_break(line: str) -> str:
    """Return how the installed code breaks a call that the line promises, or an empty string."""
    path, _, parameters = line.removesuffix(")").partition("(")
    module, _, name = path.partition(":")
    try:
        value: Any = importlib.import_module(module)
        for attribute in name.split("."):
            value = getattr(value, attribute)
    except (ImportError, AttributeError):
        return "the name is missing"
    if "(" not in line:
        return ""
    signature = _get_signature(value)
    if signature is None:
        return "the name is no longer a function or class"
    return _compare_parameters(parameters.split(", ") if parameters else [], signature)


def _compare_parameters(promised: list[str], signature: inspect.Signature) -> str:
    current = signature.parameters
    current_positional = [name for name, parameter in current.items() if parameter.kind in _POSITIONAL]
    is_positional = True
    for index, text in enumerate(promised):
        name = text.strip("*=")
        is_positional = is_positional and not text.startswith("*")
        if text == "*":
            continue
        if name not in current:
            return f"the parameter `{name}` is missing"
        if is_positional and current_positional[index : index + 1] != [name]:
            return f"the parameter `{name}` has moved"
        if text.endswith("=") and current[name].default is inspect.Parameter.empty:
            return f"the parameter `{name}` is now required"
    known = {text.strip("*=") for text in promised}
    for name, parameter in current.items():
        is_variadic = parameter.kind in {parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD}
        if name not in known and parameter.default is parameter.empty and not is_variadic:
            return f"the new parameter `{name}` is required"
    return ""


def _get_signature(value: object) -> inspect.Signature | None:
    """Return the signature of Lockwarden's own callables. Those of Python's enums and builtins vary by version."""
    is_ours = str(getattr(value, "__module__", "")).startswith("lockwarden.")
    if not is_ours or not (inspect.isroutine(value) or inspect.isclass(value)) or isinstance(value, enum.EnumType):
        return None
    if getattr(value, "_is_protocol", False):
        return None
    if inspect.isclass(value) and issubclass(value, msgspec.Struct):
        return _build_struct_signature(value)
    try:
        return inspect.signature(value)
    except ValueError:
        return None


def _build_struct_signature(struct: type[msgspec.Struct]) -> inspect.Signature:
    """`inspect.signature` would evaluate the annotations, some of which are imported only for type checking."""
    fields = struct.__struct_fields__
    defaults = dict(zip(reversed(fields), reversed(struct.__struct_defaults__), strict=False))
    parameters = []
    for name in fields:
        is_positional = name in struct.__match_args__
        kind = inspect.Parameter.POSITIONAL_OR_KEYWORD if is_positional else inspect.Parameter.KEYWORD_ONLY
        is_required = defaults.get(name, msgspec.NODEFAULT) is msgspec.NODEFAULT
        parameters.append(inspect.Parameter(name, kind, default=inspect.Parameter.empty if is_required else None))
    return inspect.Signature(parameters)


def _format_parameters(value: object) -> str:
    signature = _get_signature(value)
    if signature is None:
        return ""
    words: list[str] = []
    for name, parameter in signature.parameters.items():
        if parameter.kind is parameter.KEYWORD_ONLY and not any(word.startswith("*") for word in words):
            words.append("*")
        if parameter.kind is parameter.VAR_POSITIONAL:
            words.append(f"*{name}")
        elif parameter.kind is parameter.VAR_KEYWORD:
            words.append(f"**{name}")
        else:
            words.append(name if parameter.default is parameter.empty else f"{name}=")
    return f"({', '.join(words)})"


def main() -> None:
    """Rewrite the API's lines, unless that would withdraw a promise."""
    lines = LIST.read_text(encoding="utf-8").splitlines()
    if breaks := [f"{line}: {reason}" for line in lines if (reason := find_break(line))]:
        raise SystemExit("\n".join(breaks))
    frozen = [line for line in lines if not line.startswith(f"{API}:")]
    LIST.write_text("".join(f"{line}\n" for line in (*describe_api(), *frozen)), encoding="utf-8")


if __name__ == "__main__":
    main()
