"""The command class for the commands that pre-commit runs."""

import os

import click

from lockwarden.cli.definitions.base import Command
from lockwarden.cli.shared.options import NAMES_FOLLOW


class HookCommand(Command):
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

    def invoke(self, ctx: click.Context) -> object:
        from lockwarden.core.workspace.git.sharing import share_git_results

        with share_git_results():
            return super().invoke(ctx)

    def implies_recursion(self, ctx: click.Context) -> bool:
        # A hook works only on what the commit affects.
        return not ctx.meta[NAMES_FOLLOW] and super().implies_recursion(ctx)


def is_hook_run() -> bool:
    return bool(click.get_current_context().meta[NAMES_FOLLOW])


def is_run_by_git() -> bool:
    """Return whether Git is committing, merging or pushing on a developer's machine.

    CI systems often run a team's hooks with `pre-commit run`, and not all of them set `CI`.
    """
    from lockwarden.core.system.environment import get_environ

    environ = get_environ()
    is_commit_or_merge = bool(environ.get("GIT_INDEX_FILE"))
    is_push = bool(environ.get("PRE_COMMIT_REMOTE_NAME"))
    return (is_commit_or_merge or is_push) and not environ.get("CI")
