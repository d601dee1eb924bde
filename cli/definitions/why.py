"""Declaration of `why`."""

import click

from lockwarden.cli.definitions.base import Command
from lockwarden.cli.shared.options import (
    audit_options,
    change_options,
    evidence_options,
    format_option,
    lock_file_arguments,
)


@click.command(cls=Command)
@click.argument("text", metavar="HASH")
@lock_file_arguments
@change_options
@click.option("--no-base", is_flag=True, help="Check only the lock files as they are, under their own policy.")
@audit_options
@evidence_options
@format_option
@click.option("-v", "--verbose", is_flag=True, help="Also show the full evidence for the release.")
def why(text: str, paths: tuple[str, ...], verbose: bool, output_format: str, **raw_options: object) -> int:
    """Show why a hash is in a lock file.

    HASH is a whole hash, or a unique start of one. Each PATH is searched recursively (default: the whole repository).
    Checks the hash's release, and names its commit and its signing key or approval.

    Exits as `check` does for that release. Exits with 1 if no root locks the hash, or with 3 if an unreadable lock file
    may have it, and with 2 if HASH is ambiguous.
    """
    from lockwarden.cli.commands.why import run_why
    from lockwarden.core.audit.settings.options import build_raw_options

    return run_why(text, paths, build_raw_options(raw_options), verbose=verbose, output_format=output_format)
