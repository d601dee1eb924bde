"""`lockwarden check --branch`: run the ordinary check in a private repository, and report in the user's terms."""

import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from pathlib import Path
from typing import Any, TextIO, cast

from lockwarden.cli.commands.check import render_report
from lockwarden.cli.shared.branch_checkout import open_branch
from lockwarden.cli.shared.exit_handling import run_and_report
from lockwarden.cli.shared.options import CHECK_REPORTS, SBOM_FORMAT
from lockwarden.cli.shared.output import print_diagnostic, print_styled, write_stdout
from lockwarden.cli.shared.report_files import parse_report_option
from lockwarden.core.commands.branch_review.checkout import BranchCheckout, UnreadableBranchError
from lockwarden.core.commands.branch_review.relocation import Relocation
from lockwarden.core.commands.branch_review.selection import open_own_repository
from lockwarden.core.reports.model.editing_commands import prefix_edits
from lockwarden.core.system.environment import get_environ

type RunCheck = Callable[[dict[str, Any], BranchCheckout], int]
"""Runs the command with other parameters, and returns its exit code."""


def check_branch(name: str, params: Mapping[str, Any], run_check: RunCheck) -> int:
    """`params` are the command's. Raises InputError if the branch or its base is unusable."""
    own = open_own_repository(params["paths"], get_environ())
    try:
        with open_branch(own, name, params["base"]) as checkout:
            relocation = Relocation(checkout, Path.cwd())
            moved = relocation.move_options(params)
            # Errors are reported in here, because they name paths too.
            with relocation.enter(), _respell_output(checkout, params.get("output_format", "text")):
                return run_and_report(lambda: _run(run_check, moved, checkout))
    except UnreadableBranchError as error:
        return _report_unreadable(error, params)


def _run(run_check: RunCheck, params: dict[str, Any], checkout: BranchCheckout) -> int:
    try:
        with checkout.explain_failures():
            return run_check(params, checkout)
    except UnreadableBranchError as error:
        return _report_unreadable(error, params)


def _report_unreadable(error: UnreadableBranchError, params: Mapping[str, Any]) -> int:
    """Write every report that was asked for, so that no earlier one is taken for this run's."""
    result = error.to_result()
    output_format = params.get("output_format", "text")
    if output_format == SBOM_FORMAT:
        print_diagnostic(error.message, hint=error.hint)
    elif output_format == "text":
        print_styled(render_report(result, output_format, verbose=False))
    else:
        write_stdout(render_report(result, output_format, verbose=False))
    for file in (parse_report_option(report, CHECK_REPORTS) for report in params.get("reports", ())):
        if file.output_format != SBOM_FORMAT:
            file.write(render_report(result, file.output_format, verbose=False))
    return int(result.exit_code)


@contextmanager
def _respell_output(checkout: BranchCheckout, output_format: str) -> Iterator[None]:
    def respell_prose(text: str) -> str:
        """The other formats have escapes, so their renderers complete the commands."""
        return prefix_edits(checkout.respell(text), checkout.branch.switch_command)

    def wrap(stream: TextIO | None, respell: Callable[[str], str]) -> TextIO | None:
        if stream is None:  # The process was started with the stream closed.
            return None
        return cast("TextIO", _RespellingStream(stream, respell))

    respell_report = respell_prose if output_format == "text" else checkout.respell
    with redirect_stdout(wrap(sys.stdout, respell_report)), redirect_stderr(wrap(sys.stderr, respell_prose)):
        yield


class _RespellingStream:
    def __init__(self, stream: TextIO, respell: Callable[[str], str]) -> None:
        self._stream, self._respell = stream, respell

    def write(self, text: str) -> int:
        self._stream.write(self._respell(text))
        return len(text)

    def __getattr__(self, name: str) -> object:
        return getattr(self._stream, name)
