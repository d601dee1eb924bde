"""Use the files of `terragrunt stack generate` for what a stack computes at run time."""

from msgspec.structs import replace

from lockwarden.core.terraform.configuration.inputs.downloads import UnreadCause
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements


def has_computed_part(required: ConfigurationRequirements) -> bool:
    has_computed_call = any(unread.cause is UnreadCause.COMPUTED for unread in required.unread_calls)
    has_template = any(part.is_template for part in required.unread_parts)
    return has_computed_call or has_template or any(item.has_unknown_constraint for item in required.requirements)


def complete_from_generated(
    from_stack: ConfigurationRequirements, generated: ConfigurationRequirements
) -> ConfigurationRequirements:
    """The generated files may be outdated, so the root stays partly read, and what the stack shows wins."""
    known = {item for item in from_stack.requirements if item.is_certain and not item.has_unknown_constraint}
    constrained = {(item.module_key, item.addresses) for item in known if item.constraints}
    added = {item for item in generated.requirements if (item.module_key, item.addresses) not in constrained}
    replaced = {(item.module_key, item.addresses) for item in added}
    kept = {item for item in from_stack.requirements if (item.module_key, item.addresses) not in replaced}
    return replace(
        from_stack,
        requirements=frozenset(kept | added),
        directories=from_stack.directories | generated.directories,
        gaps=(*from_stack.gaps, "the files from `terragrunt stack generate` were read, but may be outdated"),
    )
