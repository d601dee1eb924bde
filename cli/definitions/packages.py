"""Declarations of the commands that work on provider packages."""

import click

from lockwarden.cli.definitions.base import Command
from lockwarden.cli.shared.options import PATH_TYPE, format_option, release_options


@click.command("hash", cls=Command)
@click.argument("packages", metavar="FILE|DIR...", nargs=-1, required=True, type=PATH_TYPE)
def hash_(packages: tuple[str, ...]) -> int:
    """Compute the zh and h1 hashes of packages.

    FILE is a zip archive. DIR is an unpacked package, which has only an h1 hash.
    """
    from lockwarden.cli.commands.hash import hash_packages

    return hash_packages(packages)


@click.command("package-diff", cls=Command)
@click.argument("before", metavar="OLD")
@click.argument("after", metavar="NEW")
@format_option
@release_options
def package_diff(before: str, after: str, output_format: str, platform: str | None, **raw_options: object) -> int:
    """Compare two packages, file by file.

    Also compares the Go version, commit and modules that each executable declares. Nothing is extracted or run.

    OLD and NEW are each a zip archive, the zh hash of a cached package, or a release such as hashicorp/aws@6.0.0. A
    release is downloaded and verified as in `check`. Exits with 0 if the archives are identical, 1 if they differ, 2
    if a package is missing or does not verify, and 3 if a source could not be queried.
    """
    from lockwarden.cli.commands.package_diff import diff_packages
    from lockwarden.core.audit.settings.options import build_raw_options
    from lockwarden.core.values.platforms import read_platform

    if platform is not None:
        raw_options["platform"] = (str(read_platform(platform)),)
    return diff_packages(before, after, build_raw_options(raw_options), output_format=output_format)


@click.command(cls=Command)
@click.option("--clear", is_flag=True, help="Delete all cached data.")
@click.option("--clear-packages", is_flag=True, help="Delete cached packages but keep their hashes and metadata.")
def cache(clear: bool, clear_packages: bool) -> int:
    """Show or clear the package cache.

    After the cache is cleared, packages are downloaded and hashed again as needed.
    """
    from lockwarden.cli.commands.cache import run_cache

    return run_cache(clear=clear, clear_packages=clear_packages)
