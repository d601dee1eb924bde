"""A mypy plugin that checks the fields of `msgspec.structs.replace`, as mypy does for `dataclasses.replace`."""

from collections.abc import Callable
from functools import partial
from typing import Final

from mypy.nodes import ARG_NAMED_OPT, TypeInfo
from mypy.plugin import FunctionSigContext, MethodSigContext, Plugin
from mypy.plugins.dataclasses import replace_function_sig_callback
from mypy.types import FunctionLike

_REVIEW: Final = "lockwarden.core.review"
_PLANS: Final = "lockwarden.core.commands.repair_plans"
_WRAPPERS: Final = {
    f"{_REVIEW}.model.context.ReviewContext.with_root": f"{_REVIEW}.model.context.RootFacts",
    f"{_REVIEW}.model.context.ReviewContext.with_hints": f"{_REVIEW}.model.context.HintFacts",
    f"{_REVIEW}.review.Review.with_hint_facts": f"{_REVIEW}.model.context.HintFacts",
    f"{_PLANS}.model.FixTarget.with_advice_facts": f"{_REVIEW}.model.constraint_conflicts.RootConstraints",
    "lockwarden.tui.state.review_state.with_options": "lockwarden.tui.state.listing.ListOptions",
}
"""The functions that pass their keyword arguments on to `replace`, each with the struct that it changes."""


class StructPlugin(Plugin):
    def get_function_signature_hook(self, fullname: str) -> Callable[[FunctionSigContext], FunctionLike] | None:
        if fullname == "msgspec.structs.replace":
            return replace_function_sig_callback
        return self.get_method_signature_hook(fullname)

    def get_method_signature_hook(self, fullname: str) -> Callable[..., FunctionLike] | None:
        if fullname in _WRAPPERS:
            return partial(self._expand_keywords, _WRAPPERS[fullname])
        return None

    def _expand_keywords(self, struct_name: str, call: FunctionSigContext | MethodSigContext) -> FunctionLike:
        """Return the wrapper's signature with the struct's fields in place of its last parameter."""
        struct: TypeInfo = self.lookup_fully_qualified(struct_name).node
        names = [field["name"] for field in struct.metadata["dataclass"]["attributes"]]
        signature = call.default_signature
        return signature.copy_modified(
            arg_names=[*signature.arg_names[:-1], *names],
            arg_kinds=[*signature.arg_kinds[:-1], *(ARG_NAMED_OPT for _ in names)],
            arg_types=[*signature.arg_types[:-1], *(struct[name].type for name in names)],
        )


def plugin(_version: str) -> type[Plugin]:
    return StructPlugin
