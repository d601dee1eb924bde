"""Register the commands and dispatch the command line.

Each command imports its implementation when it runs, which keeps `--help`, `--version` and shell completion fast.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

import click

from lockwarden.cli.definitions import audit as auditing_commands
from lockwarden.cli.definitions import check as check_command
from lockwarden.cli.definitions import config as about_commands
from lockwarden.cli.definitions import modules as module_commands
from lockwarden.cli.definitions import packages as package_commands
from lockwarden.cli.definitions import registry as registry_commands
from lockwarden.cli.definitions import review as reviewing_commands
from lockwarden.cli.definitions import write as writing_commands
from lockwarden.cli.shared.exit_handling import run_command
from lockwarden.cli.shared.options import color_option
from lockwarden.cli.shared.process_tuning import collect_rarely, do_without_absent_modules
from lockwarden.core import __version__

if TYPE_CHECKING:
    from click.shell_completion import CompletionItem

EXAMPLES = (
    ("lockwarden", "review the lock file of this folder"),
    ("lockwarden -r infra", "all lock files below a folder, from a list"),
    ("lockwarden --base origin/main", "what this branch changes"),
    ("lockwarden --source direct --source https://mirror.example.com/", "a mirror beside the origin registries"),
    ("lockwarden check --base origin/main", "the same audit without a screen, for CI"),
    ("lockwarden demo", "try it on a built-in provider world"),
)
_EPILOG = (
    "Exit codes: 0 nothing to object to, 1 findings, 2 wrong usage or unreadable input, 3 something could not be "
    "verified and nothing worse was found."
)


class _PathOrCommand(click.Group):
    """Runs the default review command when the first argument is not a command name."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if not args and not ctx.resilient_parsing:
            args = ["."]
        return super().parse_args(ctx, args)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        first = args[0]
        if first in self.commands:
            return super().resolve_command(ctx, args)
        late = next((word for word in args[1:] if word in self.commands), "") if first.startswith("-") else ""
        if late:
            raise click.UsageError(f"options stand after the command: lockwarden {late} {first}", ctx)
        if not ctx.resilient_parsing and (meant := about_commands.probably_meant(first, self.commands)):
            raise click.UsageError(f"there is neither a command nor a path “{first}”; did you mean {meant}?", ctx)
        return "", reviewing_commands.review_, args

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """The examples, the commands, and the options of the review, which stands for itself."""
        with formatter.section("Examples"):
            formatter.write_dl(EXAMPLES)
        self.format_commands(ctx, formatter)
        own = [parameter for parameter in self.get_params(ctx) if "--version" in parameter.opts]
        options = [
            each
            for each in (*reviewing_commands.review_.params, *own, self.get_help_option(ctx))
            if isinstance(each, click.Option)
        ]
        told = [option.get_help_record(ctx) for option in options]
        with formatter.section("Options of the review"):
            formatter.write_dl([each for each in told if each is not None])

    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[CompletionItem]:
        from click.shell_completion import CompletionItem

        # Bash discards the candidates that precede a file item, so files must come first.
        return [CompletionItem(incomplete, type="file"), *super().shell_complete(ctx, incomplete)]


@click.group(
    cls=_PathOrCommand,
    context_settings={"help_option_names": ["-h", "--help"], "ignore_unknown_options": True},
    epilog=_EPILOG,
    subcommand_metavar="[PATH... | COMMAND [ARGS]...]",
)
@click.version_option(__version__, "-V", "--version", prog_name="lockwarden")
def lockwarden() -> None:
    """Verify the hashes in Terraform and OpenTofu dependency lock files.

    Without a command, opens the TUI. PATH is a lock file or its directory (default: the current directory).
    """


for _command in (
    about_commands.completion,
    about_commands.config,
    about_commands.help_,
    about_commands.settings,
    auditing_commands.bundle,
    auditing_commands.compare_registries,
    auditing_commands.keys,
    auditing_commands.organisation,
    check_command.check,
    module_commands.get,
    module_commands.modules,
    package_commands.cache,
    package_commands.hash_,
    package_commands.package_diff,
    registry_commands.registry,
    reviewing_commands.demo,
    reviewing_commands.serve,
    writing_commands.approve_sign,
    writing_commands.init,
    writing_commands.lock,
    writing_commands.resolve,
):
    lockwarden.add_command(_command)
color_option(lockwarden.commands.values())


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line (default: `sys.argv`) and return the exit code."""
    if arguments is None:
        collect_rarely()
        do_without_absent_modules()
    return run_command(lambda: lockwarden.main(arguments, prog_name="lockwarden", standalone_mode=False))
