"""Declarations of the commands that work on local provider packages."""

import click

from lockwarden.cli.definitions.base import Command
from lockwarden.cli.shared.options import format_option


@click.command("hash", cls=Command)
@click.argument("packages", metavar="FILE|DIR...", nargs=-1, required=True, type=click.Path())
def hash_(packages: tuple[str, ...]) -> int:
    """Compute the zh and h1 hashes of packages.

    FILE is a zip archive. DIR is an unpacked package, which has only an h1 hash.
    """
    from lockwarden.cli.commands.hash import hash_packages

    return hash_packages(packages)


@click.command("package-diff", cls=Command)
@click.argument("before", metavar="FILE|zh:HASH")
@click.argument("after", metavar="FILE|zh:HASH")
@format_option
def package_diff(before: str, after: str, output_format: str) -> int:
    """Compare two packages, file by file.

    Each argument is a zip archive or the zh hash of a cached package. Nothing is downloaded or extracted. Exits with 0
    if the archives are identical and 1 if they differ.
    """
    from lockwarden.cli.commands.package_diff import diff_packages

    return diff_packages(before, after, output_format=output_format)


@click.command(cls=Command)
@click.option("--clear", is_flag=True, help="Delete all cached data.")
@click.option("--clear-packages", is_flag=True, help="Delete cached packages but keep their hashes and metadata.")
def cache(clear: bool, clear_packages: bool) -> int:
    """Show or clear the package cache.

    After the cache is cleared, packages are downloaded and hashed again as needed.
    """
    from lockwarden.cli.commands.cache import run_cache

    return run_cache(clear=clear, clear_packages=clear_packages)
