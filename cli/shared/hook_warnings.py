"""Print a hook's warnings about the roots that it skips."""

from lockwarden.cli.shared.output import write_stderr
from lockwarden.core.reports.model.result import RunResult


def print_hook_warnings(result: RunResult) -> None:
    from lockwarden.core.reports.text.report import render_hook_report  # Slow to import, and rarely needed.

    write_stderr(render_hook_report(result))  # Programs expect one document on stdout.
