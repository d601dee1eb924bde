"""The `--report FORMAT:FILE` option."""

from collections.abc import Collection, Iterable, Iterator
from pathlib import Path

from msgspec import Struct

from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core.reports.model.limits import MAX_JSON_SIZE
from lockwarden.core.system.output_files import write_output_file
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.amounts import format_count


class ReportFile(Struct, frozen=True):
    """A report to write in addition to the one on stdout."""

    output_format: str
    path: Path

    def write(self, report: str | Iterator[str]) -> None:
        """Write the report, or its pieces. Raises SaveError."""
        pieces = [report] if isinstance(report, str) else report
        data = (piece.encode("utf-8", "backslashreplace") for piece in pieces)
        write_output_file(self.path, data, description=f"the {self.output_format} report")


def parse_report_option(text: str, formats: Collection[str]) -> ReportFile:
    """Parse `FORMAT:FILE`. Raises InputError."""
    output_format, colon, name = text.partition(":")
    if not colon or not name or "\0" in name or output_format not in formats:
        raise InputError(
            f"--report: expected FORMAT:FILE, got “{text}”",
            hint=f"the formats are {_join_names(formats)}. For example, use `--report {_build_example(formats)}`",
        )
    return ReportFile(output_format, Path(name))


def _build_example(formats: Collection[str]) -> str:
    output_format = next(name for name in ("sarif", "html", "json") if name in formats)
    return f"{output_format}:report.{output_format}"


def _join_names(names: Iterable[str]) -> str:
    *others, last = names
    return f"{', '.join(others)} and {last}"


def warn_truncated(omitted: int) -> None:
    """Warn on stderr that a JSON report is incomplete."""
    print_diagnostic(
        f"the JSON report is incomplete: {format_count(omitted, 'item was', 'items were')} omitted to fit "
        f"the {MAX_JSON_SIZE // 1_000_000} MB limit. Omitted items still affect the exit code",
        hint="check fewer paths per run to get complete reports",
        prefix="lockwarden: warning: ",
    )
