"""Tell the user how to keep Terragrunt from undoing a write."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from lockwarden.cli.shared.output import write_stderr, write_stdout
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.workspace.cached_lock_files import advise_on_cached_lock_files

_MAX_LENGTH_BELOW_REPORT: Final = 480
"""Six lines of a small terminal."""
_REMINDER: Final = (
    "Terragrunt may restore the old lock files. First run the command that is printed above this report.\n"
)


@contextmanager
def add_terragrunt_advice(roots: Iterable[Path], environ: Mapping[str, str], *, is_text: bool = True) -> Iterator[None]:
    """Add the advice for the written roots to the report that the `with` block prints."""
    text = join_escaped(advise_on_cached_lock_files(roots, environ))
    # The command for many units would push the errors and the result off the screen.
    if is_text and len(text) > _MAX_LENGTH_BELOW_REPORT:
        write_stdout(text + "\n")
        text = _REMINDER
    try:
        yield
    finally:
        if text and is_text:
            write_stdout(text)
        elif text:
            write_stderr(text)  # Programs expect one document on stdout.
