"""Declarations of the commands that open the TUI."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from lockwarden.cli.definitions.base import Command
from lockwarden.cli.definitions.branch import BranchCommand, branch_option
from lockwarden.cli.demo_commands.names import DEMO_COMMANDS
from lockwarden.cli.shared.options import (
    PATH_TYPE,
    add_color_option,
    add_theme_option,
    audit_options,
    change_options,
    configuration_options,
    evidence_options,
    lock_file_arguments,
    recursive_option,
)

if TYPE_CHECKING:
    from lockwarden.core.commands.branch_review.checkout import BranchCheckout


class _Review(BranchCommand):
    """The default command, invoked as `lockwarden [PATH]...`."""

    def format_usage(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        program = ctx.parent.command_path if ctx.parent is not None else ctx.command_path
        formatter.write_usage(program, " ".join(self.collect_usage_pieces(ctx)))


@click.command("review", cls=_Review, add_help_option=True)
@lock_file_arguments
@recursive_option
@branch_option
@change_options
@configuration_options
@audit_options
@evidence_options
@click.option(
    "--journal",
    "journals",
    multiple=True,
    metavar="FILE",
    type=PATH_TYPE,
    help="Journal file written by `lockwarden registry backfill`. Used to detect locked hashes of packages that "
    "were later republished. Repeatable.",
)
@click.option("--read-only", is_flag=True, help="Open the TUI with saving disabled.")
@click.option("--in-browser", is_flag=True, hidden=True)
def review_(
    paths: tuple[str, ...],
    recursive: bool,
    journals: tuple[str, ...],
    read_only: bool,
    in_browser: bool,
    branch: BranchCheckout | None,
    **raw_options: object,
) -> int:
    """Review lock files in the TUI, or print a report if there is no terminal."""
    from lockwarden.cli.interactive.review import run_review
    from lockwarden.core.audit.settings.options import build_raw_options

    options = build_raw_options(raw_options)
    return run_review(
        paths,
        options,
        recursive=recursive,
        journals=journals,
        read_only=read_only,
        in_browser=in_browser,
        branch=branch,
    )


@click.command(context_settings={"ignore_unknown_options": True}, cls=Command)
@click.argument("arguments", nargs=-1, type=click.UNPROCESSED, metavar="[REVIEW OPTIONS] [PATH]...")
@click.option("--port", type=click.IntRange(0, 65535), default=0, help="Port to listen on. Default: any free port.")
@click.option("--write", is_flag=True, help="Allow saving changes from the browser. Default: read-only.")
@click.option("--demo", "use_demo", is_flag=True, help="Show the demo's sample providers instead of your lock files.")
def serve(arguments: tuple[str, ...], port: int, write: bool, use_demo: bool) -> int:
    """Open the TUI in a local browser.

    Listens on 127.0.0.1 only and prints a single-use link. Read-only unless you pass `--write`. Requires optional
    dependencies: run `pip install '.[serve]'` in your Lockwarden checkout.
    """
    from lockwarden.cli.interactive.serve import DEMO, run_serve

    if use_demo and (arguments or write):
        raise click.UsageError("`--demo` can only be combined with `--port`")
    if use_demo:
        return run_serve(DEMO, port=port, write=True)
    review_.make_context("lockwarden", list(arguments))  # Report usage errors here, not in the browser.
    return run_serve(arguments, port=port, write=write)


@click.command(cls=Command, context_settings={"allow_interspersed_args": False})
@click.argument("command", required=False, type=click.Choice(DEMO_COMMANDS), metavar="[COMMAND]")
@click.argument("arguments", nargs=-1, type=click.UNPROCESSED, metavar="[ARGS]...")
@click.option("--in-browser", is_flag=True, hidden=True)
@click.option(
    "-v", "--verbose", is_flag=True, help="Print the full report, with every hash, instead of opening the TUI."
)
@click.option(
    "--all", "all_scenarios", is_flag=True, help="Use every sample finding instead of the three-step tutorial."
)
def demo(command: str | None, arguments: tuple[str, ...], in_browser: bool, verbose: bool, all_scenarios: bool) -> int:
    """Try Lockwarden offline on sample providers.

    Opens a temporary repository with three findings to solve: a bad upgrade, a new signing key and a mirror's
    package. Without a terminal, prints a summary of every sample finding.

    COMMAND is `check`, `list`, `keys`, `why`, `pin`, `fix`, `lock` or `upgrade`, followed by its usual options. It runs
    on a fresh copy of that repository, so nothing persists. Your own files, cache and configuration are not used.
    """
    if command is not None:
        if verbose:
            raise click.UsageError("options must follow the command, as in `lockwarden demo check -v`")
        from lockwarden.cli.demo_commands.run import run_demo_command

        return run_demo_command(command, arguments, all_scenarios=all_scenarios)

    from lockwarden.cli.interactive.demo import run_demo

    return run_demo(in_browser=in_browser, verbose=verbose, all_scenarios=all_scenarios)


add_theme_option((review_, demo))
add_color_option((review_,))
