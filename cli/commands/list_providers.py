"""`lockwarden list`: show the locked releases, their roots and signers, and newer versions."""

from collections.abc import Iterable, Sequence

from lockwarden.cli.shared.output import print_diagnostic, print_file_problems, print_styled, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.progress import show_progress
from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core import __version__
from lockwarden.core.audit.settings.options import RawOptions
from lockwarden.core.commands.list_providers import list_providers
from lockwarden.core.reports.json.provider_list import render_provider_list_json
from lockwarden.core.reports.text.provider_list import render_provider_list
from lockwarden.core.review.listing.model import ProviderList
from lockwarden.core.review.listing.search import Search


def run_list(
    paths: tuple[str, ...],
    raw_options: RawOptions,
    *,
    providers: Sequence[str],
    keys: Sequence[str],
    outdated: bool,
    verbose: bool,
    output_format: str,
    recursive: bool,
) -> int:
    """Print the list and return the exit code. Raises InputError for an invalid search, option or policy."""
    search = Search.parse(providers, keys, outdated=outdated)
    options = load_options(raw_options, paths, recursive=recursive)
    runtime = build_command_runtime(options, paths, recursive=recursive)
    with show_progress() as report:
        listing = run_interruptible(list_providers(paths, search, options, runtime, report, recursive=recursive))

    print_file_problems({file.path: file.problems for file in listing.unreadable}, options.repeated)
    for notice in (*listing.notices, *_describe_ambiguous_paths(paths, listing)):
        print_diagnostic(notice, prefix="lockwarden: note: ")
    if output_format == "json":
        write_stdout(render_provider_list_json(listing, version=__version__))
    elif listing.paths:
        shows_roots = verbose or bool(providers or keys)
        print_styled(render_provider_list(listing, search, options.repeated, shows_roots=shows_roots))
    return int(listing.exit_code)


def _describe_ambiguous_paths(paths: Iterable[str], listing: ProviderList) -> list[str]:
    """Someone who types `list aws` next to a directory of that name may expect every root that uses the provider."""
    addresses = {row.provider.type: row.provider for row in listing.releases}
    return [
        f"“{path}” is a directory, so only its lock files are listed. To search for the provider, pass "
        f"{addresses[path].namespace}/{path}"
        for path in paths
        if path in addresses
    ]
