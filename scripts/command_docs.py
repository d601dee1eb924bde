"""Collect the commands and options for the man page and the reference."""

from collections import Counter
from collections.abc import Iterator

import click

from lockwarden.cli.definitions.review import review_
from lockwarden.cli.main import lockwarden

HelpRecord = tuple[str, str]


def walk_commands(group: click.Group = lockwarden, prefix: str = "lockwarden") -> Iterator[tuple[str, click.Command]]:
    """Yield each command with its full name, in the order of `--help`."""
    if group is lockwarden:
        yield prefix, review_
    for name, command in group.commands.items():
        yield f"{prefix} {name}", command
        if isinstance(command, click.Group):
            yield from walk_commands(command, f"{prefix} {name}")


def format_usage(command: click.Command) -> str:
    # Click caches a command's help option, with the names of the first context that asks for it.
    context = click.Context(command, help_option_names=lockwarden.context_settings["help_option_names"])
    return " ".join(command.collect_usage_pieces(context))


def list_shared_options() -> list[HelpRecord]:
    """Return the options that several commands have in common. Of same-named variants, the most used is shared."""
    counts = Counter(record for _, command in walk_commands() for record in _list_options(command))
    return sorted({get_flag(record): record for record, count in reversed(counts.most_common()) if count > 1}.values())


def split_options(command: click.Command) -> tuple[list[HelpRecord], list[str]]:
    """Return a command's own options and the flags of its shared ones."""
    records, shared = _list_options(command), list_shared_options()
    own = [record for record in records if record not in shared]
    return own, [get_flag(record) for record in records if record in shared]


def _list_options(command: click.Command) -> list[HelpRecord]:
    params = [*command.params, *(lockwarden.params if command is review_ else ())]
    records = (param.get_help_record(click.Context(command)) for param in params if isinstance(param, click.Option))
    return [record for record in records if record]


def get_flag(record: HelpRecord) -> str:
    return next(token for token in record[0].split() if token.startswith("--"))
