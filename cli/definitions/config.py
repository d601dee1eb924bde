"""Declarations of the configuration and help commands."""

import click

from lockwarden.cli.definitions.base import Command
from lockwarden.cli.definitions.review import review_
from lockwarden.cli.definitions.suggestions import ALIASES, suggest_command
from lockwarden.cli.shared.completion import SHELLS, build_completion_script
from lockwarden.cli.shared.completion_values import complete_problem_codes
from lockwarden.cli.shared.options import format_option, host_options


@click.command(cls=Command)
@click.argument("addresses", metavar="[ADDRESS]...", nargs=-1)
@click.option(
    "--ask", is_flag=True, help="Also query each configured OCI mirror and list the OCI repositories it hosts."
)
@click.option(
    "--client",
    type=click.Choice(("opentofu", "tofu", "terraform")),
    help="Tool whose CLI configuration to show. Default: detected from the lock file in the current directory.",
)
@host_options
@format_option
def config(
    addresses: tuple[str, ...],
    output_format: str,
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
    from lockwarden.cli.config.command import run_config

    return run_config(
        addresses,
        output_format=output_format,
        ask=ask,
        insecure_http=insecure_http,
        token_host=token_host,
        client=client,
    )


@click.command(cls=Command)
@click.option("--path", is_flag=True, help="Print the path of your settings file and check the file for errors.")
def settings(path: bool) -> int:
    """Print a template for Lockwarden's settings file.

    Settings control appearance, key bindings, and default sources and platforms. They are never read from the
    repository under review.
    """
    from lockwarden.cli.config.settings import run_settings

    return run_settings(path=path)


@click.command(cls=Command)
@click.argument("shell", type=click.Choice(SHELLS))
@click.pass_context
def completion(ctx: click.Context, shell: str) -> int:
    """Print a shell completion script.

    \b
    bash  eval "$(lockwarden completion bash)" in ~/.bashrc
    zsh   eval "$(lockwarden completion zsh)" in ~/.zshrc, after compinit
    fish  lockwarden completion fish > ~/.config/fish/completions/lockwarden.fish

    The bash script needs bash 4.4 or newer. macOS ships bash 3.2.
    """
    from lockwarden.cli.shared.output import write_stdout

    write_stdout(build_completion_script(shell, ctx.find_root().command))
    return 0


@click.command("help", context_settings={"help_option_names": ["-h", "--help"]}, cls=Command)
@click.argument("names", metavar="[COMMAND]", nargs=-1)
@click.pass_context
def help_(ctx: click.Context, names: tuple[str, ...]) -> int:
    """Show help for a command."""
    from lockwarden.cli.shared.output import write_stdout

    context = ctx.find_root()
    command = context.command
    for name in names:
        commands = dict(command.commands) if isinstance(command, click.Group) else {}
        if context.parent is None:
            commands["review"] = review_
        if ALIASES.get(name, name) not in commands:
            suggestion = suggest_command(name, commands, top_level=context.parent is None)
            hint = f". Did you mean `{context.command_path} {suggestion}`?" if suggestion else ""
            raise click.UsageError(f"unknown command “{name}”{hint}", context)
        command = commands[ALIASES.get(name, name)]
        context = click.Context(command, info_name=name, parent=context)
    write_stdout(f"{command.get_help(context)}\n")
    return 0


@click.command(cls=Command)
@click.argument("code", required=False, shell_complete=complete_problem_codes)
@click.option("--all", "lists_all", is_flag=True, help="List every code, also on a terminal.")
def explain(code: str | None, *, lists_all: bool) -> int:
    """Explain a problem code and how to fix it.

    Reports show the code in brackets, as in `error[disowned]`. Without CODE, lists the common codes on a
    terminal, and all codes in a pipe.
    """
    from lockwarden.cli.commands.explain import run_explain

    return run_explain(code, lists_all=lists_all)
