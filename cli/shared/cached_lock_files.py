"""Tell the user how to keep Terragrunt from undoing a write."""

from collections.abc import Iterable, Mapping
from pathlib import Path

from lockwarden.cli.shared.output import write_stderr, write_stdout
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.workspace.cached_lock_files import advise_on_cached_lock_files


def print_terragrunt_advice(roots: Iterable[Path], environ: Mapping[str, str], *, is_text: bool = True) -> None:
    text = join_escaped(advise_on_cached_lock_files(roots, environ))
    if not text:
        return
    if is_text:
        write_stdout(text)
    else:
        write_stderr(text)  # Programs expect one document on stdout.
