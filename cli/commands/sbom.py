"""The `cyclonedx` report of `lockwarden check`."""

from functools import partial

from lockwarden.cli.shared.audits import run_with_progress
from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core import __version__
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.packages.inventory import list_skipped_unlocked_roots, read_inventory
from lockwarden.core.reports.cyclonedx import render_cyclonedx
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.values.text.amounts import format_count, summarize_names


def build_sbom(result: RunResult, options: AuditOptions, runtime: Runtime, *, recursive: bool) -> str:
    """Read the verified packages and return the SBOM. Warn about gaps, because they do not affect the exit code."""
    inventory = run_with_progress(partial(read_inventory, result.reviews, options), runtime)
    unread = [f"{release.address.short} {release.version}" for release in inventory if not release.has_all_contents]
    if unread:
        print_diagnostic(
            f"the SBOM lacks Go modules of {format_count(len(unread), 'release')}: {summarize_names(unread, 3)}",
            hint="see the `lockwarden:not-read` and `lockwarden:check` properties in the SBOM for the reasons",
            prefix="lockwarden: warning: ",
        )
    skipped_unlocked = []
    if recursive and options.affected_only:
        skipped_unlocked = list_skipped_unlocked_roots(result, options, runtime)
    return render_cyclonedx(result, inventory, version=__version__, skipped_unlocked=skipped_unlocked)
