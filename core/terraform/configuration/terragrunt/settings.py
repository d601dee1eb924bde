"""Find the Terragrunt settings that Lockwarden does not know. A newer release may use them to select other files."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from lockwarden.core.terraform.configuration.parsing.syntax import Block, Body
from lockwarden.core.terraform.configuration.terragrunt.scope import Scope

_SOURCE_SETTINGS: Final = {"source", "mutable", "update_source_with_cas"}
_COMPONENT_SETTINGS: Final = {
    "autoinclude",
    "enabled",
    "expansion",
    "no_dot_terragrunt_stack",
    "no_validation",
    "path",
    "values",
}
_TERRAFORM_SETTINGS: Final = {
    "after_hook",
    "before_hook",
    "copy_terraform_lock_file",
    "error_hook",
    "exclude_from_copy",
    "extra_arguments",
    "include_in_copy",
    "no_dot_terragrunt_cache",
    "version",
}
_KNOWN_SETTINGS: Final = {
    "unit": _SOURCE_SETTINGS | _COMPONENT_SETTINGS,
    "stack": _SOURCE_SETTINGS | _COMPONENT_SETTINGS,
    "terraform": _SOURCE_SETTINGS | _TERRAFORM_SETTINGS,
}
"""The attributes and blocks of Terragrunt 1.3, without its experiments, by the type of the block that has them."""


class UnknownSetting(NamedTuple):
    """A setting that leaves a unit partly read: an unknown one, or `enabled = false`."""

    name: str
    parent_type: str
    line: int
    scope: Scope
    body: Body
    """Holds only this attribute or block."""

    @property
    def disables_unit(self) -> bool:
        """A computed `enabled` does not, because the lock file must work wherever it is true."""
        return self.name == "enabled" and self.scope.evaluate_string(self.body, self.name) == "false"

    @property
    def reason(self) -> str:
        if self.disables_unit:
            return f"a Terragrunt `{self.parent_type}` block has `enabled = false`"
        return f"Lockwarden does not know `{self.name}` in a Terragrunt `{self.parent_type}` block"


def iter_unknown_settings(scope: Scope, parent: Block) -> Iterator[UnknownSetting]:
    known = _KNOWN_SETTINGS[parent.type]
    for attribute in parent.body.attributes:
        setting = UnknownSetting(attribute.name, parent.type, attribute.line, scope, Body(attributes=(attribute,)))
        if attribute.name not in known or setting.disables_unit:
            yield setting
    for block in parent.body.blocks:
        if block.type not in known:
            yield UnknownSetting(block.type, parent.type, block.line, scope, Body(blocks=(block,)))
