"""Declaration of `upgrade`."""

import re
from typing import Final

import click
from click.core import ParameterSource

from lockwarden.cli.definitions.base import Command, is_path_argument
from lockwarden.cli.shared.completion_values import complete_providers
from lockwarden.cli.shared.options import (
    audit_options,
    dry_run_option,
    edit_report_options,
    policy_option,
    quiet_option,
    recursive_option,
    version_change_options,
)

_VERSION: Final = re.compile(r"v?\d+(\.\d+([.+-].*)?)?")


class _Upgrade(Command):
    """Separates the providers from the paths, before the paths decide whether to search subdirectories."""

    def invoke(self, ctx: click.Context) -> object:
        from lockwarden.core.values.errors import UnknownProviderError

        arguments = list(ctx.params["paths"])
        providers = []
        # A repository can have a directory that is named after a provider, such as `aws`.
        if arguments and not ctx.params["upgrade_all"]:
            providers.append(arguments.pop(0))
        providers += (argument for argument in arguments if not is_path_argument(argument))
        ctx.params.update(providers=tuple(providers), paths=tuple(filter(is_path_argument, arguments)))
        if not ctx.params["upgrade_all"]:
            _warn_about_ambiguous_paths(ctx.params["paths"])
        try:
            return super().invoke(ctx)
        except UnknownProviderError as error:
            _explain_misplaced_argument(error.name, providers, error.choices)
            raise


def _explain_misplaced_argument(name: str, providers: list[str], choices: str) -> None:
    """Raise InputError with the form that works, if the argument that names no provider is a path or a version."""
    from lockwarden.core.values.errors import InputError
    from lockwarden.core.values.text.shell_words import quote_word

    if is_path_argument(name):
        hint = f"name a provider first, as in `lockwarden upgrade PROVIDER {quote_word(name)}`"
        # `--all` would upgrade more than the provider that the user has named.
        if providers == [name]:
            hint += ", or add `--all`"
        if choices:
            hint += f". The providers in use include {choices}"
        raise InputError(f"cannot upgrade “{name}”: this is a path, not a provider", hint=hint)
    if _VERSION.fullmatch(name):
        provider = "PROVIDER"
        if name in providers[1:]:
            provider = providers[providers.index(name, 1) - 1]
        raise InputError(
            f"cannot upgrade “{name}”: this is a version, not a provider",
            hint=f"join the provider and the version with `=`, as in `{quote_word(f'{provider}={name}')}`",
        )


def _warn_about_ambiguous_paths(paths: tuple[str, ...]) -> None:
    from lockwarden.cli.shared.locked_names import list_locked_names
    from lockwarden.cli.shared.output import print_diagnostic

    bare_paths = [path for path in paths if not path.startswith((".", "/")) and path.count("/") <= 1]
    if not bare_paths:
        return
    for name in list_locked_names():
        for path in bare_paths:
            if f"/{name}".endswith(f"/{path}"):
                print_diagnostic(
                    f"“{path}” was taken for a directory, although the provider {name} is locked",
                    hint=f"to upgrade that provider, name it first. For the directory, write ./{path}",
                    prefix="lockwarden: warning: ",
                )


@click.command(cls=_Upgrade)
@click.argument("paths", metavar="PROVIDER[=VERSION]... [PATH]...", nargs=-1, shell_complete=complete_providers)
@click.option("--all", "upgrade_all", is_flag=True, help="Upgrade every provider, like `init -upgrade`.")
@click.option(
    "--exclude",
    metavar="PROVIDER",
    multiple=True,
    shell_complete=complete_providers,
    help="Leave this provider out of `--all`. Repeatable.",
)
@click.option(
    "--level",
    type=click.Choice(["patch", "minor", "major"]),
    default="major",
    help="The largest step from each root's locked version. By default, there is no limit.",
)
@click.option(
    "--edit-constraints", is_flag=True, help="Also edit the version constraints that exclude the new version."
)
@recursive_option
@version_change_options
@dry_run_option
@edit_report_options
@quiet_option
@click.option("-v", "--verbose", is_flag=True, help="Also show the diff and every hash.")
@policy_option
@audit_options
def upgrade(
    paths: tuple[str, ...],
    providers: tuple[str, ...],
    upgrade_all: bool,
    exclude: tuple[str, ...],
    level: str,
    edit_constraints: bool,
    recursive: bool,
    drop_platforms: tuple[str, ...],
    dry_run: bool,
    output_format: str,
    reports: tuple[str, ...],
    quiet: bool,
    verbose: bool,
    **raw_options: object,
) -> int:
    """Upgrade providers in the roots that use them.

    Locks the newest version that each root's constraints allow, or VERSION. Other providers are neither changed nor
    checked. After the first PROVIDER, an argument that exists on disk is a PATH, which limits the roots.

    With `--edit-constraints`, pinned roots move too. Roots that share an edited constraint move together or not at all.
    `--all` with `--level patch` or `minor` keeps a bound such as `< 6.45.0`.

    A root keeps its version, with exit code 1, if `fix` would refuse the new one, for example because its signing key
    changed or the policy denies it.
    """
    from lockwarden.cli.commands.fix import Output, run_fix
    from lockwarden.core.audit.settings.options import build_raw_options

    context = click.get_current_context()
    if not providers and not upgrade_all:
        raise click.UsageError("name a provider, as in `lockwarden upgrade hashicorp/aws`, or add `--all`", context)
    return run_fix(
        paths,
        build_raw_options(raw_options),
        Output(output_format=output_format, reports=reports, quiet=quiet, verbose=verbose),
        recursive=recursive,
        dry_run=dry_run,
        upgrade=providers,
        upgrade_all=upgrade_all,
        exclude=exclude,
        only_upgrades=True,
        level=level,
        edits_constraints=edit_constraints,
        drop_platforms=drop_platforms,
        requires_modules=context.get_parameter_source("fetch_modules") is not ParameterSource.DEFAULT,
    )
