"""Keep a demo command away from the user's files, which it would judge or rewrite with sample data."""

import os
from collections.abc import Iterator, Sequence
from pathlib import Path

import click

from lockwarden.core.audit.source_selection.source_specs import LOCAL_PREFIXES
from lockwarden.core.values.errors import InputError


def reject_outside_paths(ctx: click.Context, repository: Path, roots: Sequence[str]) -> None:
    """Raise InputError if an argument or an option names a path outside the demo's repository."""
    for path in _list_paths(ctx):
        if not Path(os.path.realpath(repository / path)).is_relative_to(repository):
            raise InputError(
                f"“{path}” is outside the demo's repository",
                hint=f"to use your own files, run the command without `demo`. The demo has {', '.join(roots)}",
            )


def _list_paths(ctx: click.Context) -> Iterator[str]:
    """Yield every value that can be a path. A provider or a URL passes as a relative path."""
    for parameter in ctx.command.params:
        values = ctx.params.get(parameter.name or "") or ()
        if isinstance(values, str):
            values = (values,)
        if parameter.name == "reports":
            yield from (report.partition(":")[2] for report in values)
        elif parameter.name == "source":
            yield from map(_remove_source_prefix, values)
        elif parameter.name == "paths" or parameter.metavar == "FILE":
            yield from values


def _remove_source_prefix(source: str) -> str:
    for prefix in LOCAL_PREFIXES:
        if source.startswith(prefix):
            return source.removeprefix(prefix)
    return source
