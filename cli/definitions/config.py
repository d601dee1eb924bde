"""Declarations of the configuration and help commands."""

from __future__ import annotations

from collections.abc import Collection

import click

from lockwarden.cli.shared.completion import SHELLS, script
from lockwarden.cli.shared.options import format_option, host_options


@click.command()
@click.argument("addresses", metavar="[ADDRESS]...", nargs=-1)
@click.option("--ask", is_flag=True, help="Query OCI mirrors for their lists of repositories.")
@click.option(
    "--client",
    type=click.Choice(("opentofu", "terraform")),
    help="Client whose configuration to show. Default: the one named in the current directory's lock file.",
)
@host_options
@format_option
def config(
    addresses: tuple[str, ...],
    form: str,
    ask: bool,
    insecure_http: tuple[str, ...],
    token_host: tuple[str, ...],
    client: str | None,
) -> int:
    """Show the Terraform or OpenTofu CLI configuration.

    Lists each setting with its file and line, and the installation methods that match each provider. ADDRESS is a
    provider address (default: the providers in the current directory's lock file). Secrets are redacted. Only `--ask`
    uses the network.
    """
    from lockwarden.cli.config.command import config

    return config(addresses, form=form, ask=ask, insecure_http=insecure_http, token_host=token_host, client=client)


@click.command()
@click.option("--path", is_flag=True, help="Print the path of your settings file and validate it.")
def settings(path: bool) -> int:
    """Print a template for Lockwarden's settings file.

    Settings control appearance, key bindings, and default sources and platforms. They are never read from the
    repository under review.
    """
    from lockwarden.cli.config.settings import settings

    return settings(path=path)


@click.command()
@click.argument("shell", type=click.Choice(SHELLS))
@click.pass_context
def completion(ctx: click.Context, shell: str) -> int:
    """Print a shell completion script.

    \b
    bash  eval "$(lockwarden completion bash)" in ~/.bashrc
    zsh   eval "$(lockwarden completion zsh)" in ~/.zshrc, after compinit
    fish  lockwarden completion fish > ~/.config/fish/completions/lockwarden.fish
    """
    from lockwarden.cli.shared.output import out

    out(script(shell, ctx.find_root().command))
    return 0


@click.command("help", context_settings={"help_option_names": ["-h", "--help"]})
@click.argument("words", metavar="[COMMAND]", nargs=-1)
@click.pass_context
def help_(ctx: click.Context, words: tuple[str, ...]) -> int:
    """Show help for a command."""
    from lockwarden.cli.shared.output import out

    context = ctx.find_root()
    command = context.command
    if not words:
        out(f"{command.get_help(context)}\n")
        return 0
    for place, word in enumerate(words):
        known = command.commands if isinstance(command, click.Group) else {}
        if word not in known:
            meant = probably_meant(word, known)
            more = f"; there are {', '.join(sorted(known))}" if known else ""
            more = f"; did you mean {meant}?" if meant else more
            raise click.UsageError(f"there is no command “{' '.join(words[: place + 1])}”{more}", ctx)
        command = known[word]
        context = click.Context(command, info_name=word, parent=context)
    out(f"{command.get_help(context)}\n")
    return 0


def probably_meant(word: str, commands: Collection[str]) -> str:
    """The command that a word was probably meant to be; empty when it may well be a path."""
    import difflib
    import os

    if os.path.lexists(word):
        return ""
    return next(iter(difflib.get_close_matches(word, commands, n=1, cutoff=0.75)), "")
