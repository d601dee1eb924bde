"""Hints for a requirement in a remote module.

An edit of the copy in `.terraform/modules` would pass `check` on this machine only. Git would show no change, and a
fresh `init` would still fail. So these hints point at the module call.
"""

from collections.abc import Callable, Iterable
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.configuration.requirements import ProviderRequirement
from lockwarden.core.values.text.amounts import summarize_names

_MAX_CALLS: Final = 5


class ModuleCall(Struct, frozen=True):
    """The call in the checkout that leads to a remote module's requirement."""

    place: str
    """Such as `network/main.tf:3`."""
    sets_constraint: bool
    """Whether an input of the module sets the constraint."""


def locate_call(requirement: ProviderRequirement, format_path: Callable[[str], str]) -> ModuleCall | None:
    """Return None unless the requirement is in a remote module."""
    if not requirement.is_remote:
        return None
    return ModuleCall(f"{format_path(requirement.call_path)}:{requirement.call_line}", requirement.uses_variable)


def suggest_module_change(calls: Iterable[ModuleCall | None]) -> str:
    """Return the sentences that follow a hint to edit requirements, or an empty string if none is remote."""
    remote = [call for call in dict.fromkeys(calls) if call is not None]
    hint = ""
    if places := summarize_names([call.place for call in remote if not call.sets_constraint], _MAX_CALLS):
        hint += f". To change what a remote module requires, choose another version of the module at {places}"
    if places := summarize_names([call.place for call in remote if call.sets_constraint], _MAX_CALLS):
        hint += f". To change a constraint that a module's input sets, edit the module call at {places}"
    return hint


def suggest_other_module_version(requirements: Iterable[ProviderRequirement], format_path: Callable[[str], str]) -> str:
    """Like `suggest_module_change`, for a provider's `source`."""
    calls = filter(None, (locate_call(requirement, format_path) for requirement in requirements))
    return suggest_module_change(ModuleCall(call.place, sets_constraint=False) for call in calls)
