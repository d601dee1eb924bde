"""Declaration of `list`."""

import click

from lockwarden.cli.definitions.base import Command, is_path_argument
from lockwarden.cli.shared.completion_values import complete_providers
from lockwarden.cli.shared.options import client_option, format_option, policy_option, recursive_option, source_options


class _List(Command):
    """Separates the providers from the paths, before the paths decide whether to search subdirectories."""

    def invoke(self, ctx: click.Context) -> object:
        arguments = ctx.params["paths"]
        ctx.params["paths"] = tuple(argument for argument in arguments if is_path_argument(argument))
        ctx.params["providers"] = tuple(argument for argument in arguments if not is_path_argument(argument))
        return super().invoke(ctx)


@click.command("list", cls=_List)
@click.argument("paths", metavar="[PROVIDER[@VERSION] | PATH]...", nargs=-1, shell_complete=complete_providers)
@recursive_option
@click.option(
    "--key",
    "keys",
    multiple=True,
    metavar="FINGERPRINT",
    help="List the releases that this key or its subkeys signed, and those whose signer is unknown. A 16-digit key ID "
    "works too. Repeatable.",
)
@click.option("--outdated", is_flag=True, help="List only the releases that have a newer version.")
@click.option("-v", "--verbose", is_flag=True, help="Name the roots of every release.")
@click.option(
    "--fetch-modules/--no-fetch-modules",
    default=True,
    help="Download the remote modules that are not installed, to read their version constraints. Default: on.",
)
@policy_option
@source_options
@client_option
@format_option
def list_(
    paths: tuple[str, ...],
    providers: tuple[str, ...],
    keys: tuple[str, ...],
    outdated: bool,
    verbose: bool,
    output_format: str,
    recursive: bool,
    **raw_options: object,
) -> int:
    """List locked providers, signers and newer versions.

    Verifies each release's signature, but downloads no provider package and does not check the locked hashes. "Allowed"
    is the version that `upgrade` would choose.

    With PROVIDER or `--key`, also names each root and the line that requires the provider. VERSION can be partial, as
    in aws@5. An argument that exists on disk is a PATH.

    Exits with 1 if `init` would reject a signature, and 3 if a source failed or `--key` could not rule out a release.
    A denied release or an empty list does not change the exit code.
    """
    from lockwarden.cli.commands.list_providers import run_list
    from lockwarden.core.audit.settings.options import build_raw_options

    return run_list(
        paths,
        build_raw_options(raw_options),
        providers=providers,
        keys=keys,
        outdated=outdated,
        verbose=verbose,
        output_format=output_format,
        recursive=recursive,
    )
