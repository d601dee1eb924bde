"""Aliases, and corrections for typos and habits from other tools."""

import shlex
from collections.abc import Collection
from typing import Final

import click

ALIASES: Final = {"organization": "organisation"}
_COMMAND_EQUIVALENTS: Final = {
    **dict.fromkeys(("audit", "scan", "validate", "verify"), "check"),
    "approve": ".",
    "review": ".",
    "diff": "check --base HEAD",
    "backfill": "registry backfill",
    "providers": "lock",
    "ls": "list",
    "outdated": "list --outdated",
}
_OPTION_EQUIVALENTS: Final = {
    **{name: ("--format", name) for name in ("json", "sarif", "junit", "markdown", "html")},
    "no-color": ("--color", "never"),
    "net-mirror": ("--source", ""),
    "fs-mirror": ("--source", ""),
}


def suggest_command(name: str, commands: Collection[str], *, top_level: bool = True) -> str:
    """Return the arguments that the user probably meant by `name`, or an empty string."""
    import difflib

    if top_level and name in _COMMAND_EQUIVALENTS:
        return _COMMAND_EQUIVALENTS[name]
    return next(iter(difflib.get_close_matches(name, commands, n=1, cutoff=0.75)), "")


def suggest_option(ctx: click.Context, argument: str) -> str:
    """Return a valid replacement for an unknown option such as `-platform=linux_amd64`, or an empty string."""
    typed, _, value = argument.partition("=")
    if not typed.startswith("-") or _accepts(ctx, ctx.command, typed):
        return ""
    name = typed.lstrip("-")
    flag, choice = _OPTION_EQUIVALENTS.get(name, (f"--{name}", ""))
    replacement = shlex.join(filter(None, (flag, choice or value)))
    if _accepts(ctx, ctx.command, flag, choice):
        return replacement
    root = ctx.find_root().command
    if _accepts(ctx, root, flag):
        return f"lockwarden {flag}"
    is_review = ctx.command.name == "review"
    if is_review and isinstance(root, click.Group) and _accepts(ctx, root.commands["check"], flag, choice):
        return f"lockwarden check {replacement}"
    return ""


def _accepts(ctx: click.Context, command: click.Command, flag: str, choice: str = "") -> bool:
    return any(
        flag in param.opts and (not choice or (isinstance(param.type, click.Choice) and choice in param.type.choices))
        for param in command.get_params(ctx)
    )
