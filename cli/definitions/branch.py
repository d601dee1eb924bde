"""The `--branch` option of `check` and the TUI."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import click

from lockwarden.cli.definitions.base import Command
from lockwarden.cli.shared.options import NAMES_FOLLOW

if TYPE_CHECKING:
    from lockwarden.core.commands.branch_review.checkout import BranchCheckout

branch_option = click.option(
    "--branch",
    metavar="REV",
    help="Review the merge of this branch or commit into `--base`, or into the long-lived branch that it left. Without "
    "a path, only what the merge affects is checked. Nothing is checked out, fetched or written.",
)


class BranchCommand(Command):
    """With `--branch`, runs in a private repository. The command's function then receives its `BranchCheckout`."""

    def invoke(self, ctx: click.Context) -> object:
        if ctx.params["branch"] is None:
            return super().invoke(ctx)
        if ctx.params.get("no_base"):
            raise click.UsageError("`--branch` cannot be combined with `--no-base`", ctx)
        if ctx.meta.get(NAMES_FOLLOW):
            raise click.UsageError("`--branch` is not for a Git hook", ctx)
        from lockwarden.cli.commands.check_branch import check_branch

        invoke = super().invoke

        def run(params: dict[str, Any], checkout: BranchCheckout) -> int:
            ctx.params = {**params, "branch": checkout}
            return int(invoke(ctx))  # type: ignore[call-overload,no-any-return]

        return check_branch(ctx.params["branch"], ctx.params, run)
