"""Declarations of the module commands."""

import click

from lockwarden.cli.definitions.base import Command
from lockwarden.cli.shared.options import PATH_TYPE, format_option, host_options


@click.command(cls=Command)
@click.argument("paths", metavar="[DIR|module.NAME]...", nargs=-1, type=PATH_TYPE)
@click.option(
    "-r", "--recursive", is_flag=True, help="Include root modules in subdirectories, except those ignored by Git."
)
@click.option("--resolve", is_flag=True, help="Resolve OCI, Git and URL sources to their current digest or commit.")
@click.option("--lock", is_flag=True, help="Record module sources that are not locked yet in .lockwarden/modules.hcl.")
@click.option("--compare", is_flag=True, help="Compare installed modules with their upstream packages.")
@click.option("--diff", is_flag=True, help="Show which files changed in modules that no longer match the module lock.")
@click.option(
    "--pin", is_flag=True, help="Preview edits that pin each module's `source` to its current digest or commit."
)
@click.option("--write", is_flag=True, help="With `--pin`, write the pinned sources to the configuration files.")
@click.option("--base", metavar="REV", help="Read the module lock (.lockwarden/modules.hcl) from this Git revision.")
@host_options
@format_option
def modules(
    paths: tuple[str, ...],
    output_format: str,
    recursive: bool,
    resolve: bool,
    lock: bool,
    compare: bool,
    diff: bool,
    pin: bool,
    write: bool,
    **raw_options: object,
) -> int:
    """List, lock and pin module sources.

    DIR is a root module. Its module calls are compared with the module lock (.lockwarden/modules.hcl), if there is one.
    Only `--resolve`, `--lock`, `--compare`, `--diff` and `--pin` use the network, and module code is never run. `--pin`
    applies to all modules unless you name some, such as `module.network`.
    """
    from lockwarden.cli.modules.command import run_modules
    from lockwarden.cli.modules.pin import pin_modules
    from lockwarden.core.audit.settings.options import build_raw_options
    from lockwarden.core.commands.check.defaults import check_named_base

    options = build_raw_options(raw_options)
    check_named_base(options.base, paths)
    if pin or write:
        others = lock or compare or diff
        return pin_modules(
            paths,
            options,
            output_format=output_format,
            has_other_actions=others,
            pin=pin,
            write=write,
            recursive=recursive,
        )
    return run_modules(
        paths,
        options,
        output_format=output_format,
        resolve=resolve,
        lock=lock,
        compare=compare,
        diff=diff,
        recursive=recursive,
    )


@click.command(cls=Command)
@click.argument("source", metavar="SOURCE")
@click.argument("directory", metavar="DIR", type=PATH_TYPE)
@click.option("--no-cache", is_flag=True, help="Do not read or write the package cache.")
@host_options
def get(source: str, directory: str, **raw_options: object) -> int:
    """Download a module package from an OCI registry.

    Verifies the package's digests and unpacks it into DIR, which must be empty or not exist. No files are unpacked
    outside DIR or left behind after an error. Exits with 1 if the package is missing or OpenTofu would reject it, and 3
    if the registry did not respond.
    """
    from lockwarden.cli.modules.get import run_get
    from lockwarden.core.audit.settings.options import build_raw_options

    return run_get(source, directory, build_raw_options(raw_options))
