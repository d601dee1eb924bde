"""Declaration of `check`, in its own module so that it can start without loading the other commands."""

import os

import click

from lockwarden.cli.definitions.base import Command
from lockwarden.cli.shared.options import (
    NAMES_FOLLOW,
    audit_options,
    change_options,
    configuration_options,
    evidence_options,
    lock_file_arguments,
    names_follow_option,
    recursive_option,
    report_options,
)


class _Check(Command):
    """Handles `--names-follow`, which marks a run as a pre-commit hook.

    pre-commit passes the user's `args` and the commit's file names as one list, and a commit can add a directory named
    `--source=mirror`. An argument before `--` that could be either is therefore rejected.
    """

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        options = args[: args.index("--")] if "--" in args else args
        ctx.meta[NAMES_FOLLOW] = NAMES_FOLLOW in options
        if NAMES_FOLLOW in options and ("--" not in args or os.path.lexists("--")):
            for argument in options:
                if argument.startswith("-") and os.path.lexists(argument):
                    raise click.UsageError(
                        f'"{argument}" looks like an option but is also a path in the repository. In '
                        '.pre-commit-config.yaml, end the hook arguments with "--", for example args: '
                        "[--offline, --]",
                        ctx,
                    )
        return super().parse_args(ctx, args)


@click.command(cls=_Check)
@lock_file_arguments
@names_follow_option
@recursive_option
@change_options
@configuration_options
@click.option(
    "--changed-only",
    is_flag=True,
    help="Verify only the providers that were added or changed since `--base`.",
)
@audit_options
@evidence_options
@report_options
@click.option("-q", "--quiet", is_flag=True, help="Print only errors, warnings and the result.")
@click.option(
    "-v",
    "--verbose",
    is_flag=True,
    help="Also show each provider's sources and signing keys, and a table of every hash.",
)
@click.option(
    "--explain",
    metavar="ADDRESS",
    help="Explain the result for one provider (hashicorp/aws) or, with `--modules`, one module call (module.network).",
)
@click.option(
    "--modules",
    "with_modules",
    is_flag=True,
    help="Also check that module sources still match the module lock (.lockwarden/modules.hcl).",
)
@click.option(
    "--journal",
    "journals",
    multiple=True,
    metavar="FILE",
    type=click.Path(),
    help="Download log (journal) written by `lockwarden registry backfill`. Used to show whether an unconfirmed "
    "hash belongs to a package that was later replaced. Requires `-v` or `--explain`. Repeatable.",
)
def check(
    paths: tuple[str, ...],
    output_format: str,
    reports: tuple[str, ...],
    quiet: bool,
    verbose: bool,
    explain: str | None,
    recursive: bool,
    with_modules: bool,
    journals: tuple[str, ...],
    **raw_options: object,
) -> int:
    """Verify every locked hash and print a report.

    PATH is a lock file or its directory (default: the current directory). Exits with 0 if the check passed, 1 for
    findings, 2 for invalid input, and 3 if verification was incomplete.
    """
    from lockwarden.cli.commands.check import run_check_command
    from lockwarden.core.audit.options import build_raw_options

    if quiet and (verbose or explain is not None):
        raise click.UsageError("`--quiet` cannot be combined with `--verbose` or `--explain`")
    if raw_options["changed_only"] and explain is not None:
        raise click.UsageError("`--changed-only` cannot be combined with `--explain`")
    if click.get_current_context().meta[NAMES_FOLLOW] and raw_options["base"] == "HEAD":
        from lockwarden.cli.shared.hook_base import select_hook_base

        raw_options["base"] = base = select_hook_base(paths)
        if base is None:
            raw_options["changed_only"] = False  # Every entry of a first commit is new.
    return run_check_command(
        paths,
        build_raw_options(raw_options),
        output_format=output_format,
        reports=reports,
        verbose=verbose,
        quiet=quiet,
        explain=explain,
        recursive=recursive,
        with_modules=with_modules,
        journals=journals,
    )
