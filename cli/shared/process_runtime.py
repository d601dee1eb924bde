"""Build the runtime of a command and print its configuration warnings."""

from __future__ import annotations

from collections.abc import Iterable

from lockwarden.cli.shared.output import complain
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.process_runtime import guarded_runtime, prepare_cache
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.severity import Severity


def process_runtime(options: AuditOptions, paths: Iterable[str] = (), *, recursive: bool = False) -> Runtime:
    """What `guarded_runtime` finds; what it notes, and what is wrong with the CLI configuration, is told on stderr."""
    runtime = guarded_runtime(options, paths, recursive=recursive)
    for words in runtime.notes:
        complain(words, prefix="lockwarden: note: ")
    tell(diagnostic for diagnostic in runtime.diagnostics if diagnostic.severity is not Severity.NOTE)
    return prepare_cache(runtime, options, _print_warning)


def tell(diagnostics: Iterable[Diagnostic]) -> None:
    """Tell on stderr what is wrong with a CLI configuration, each with its place."""
    for diagnostic in diagnostics:
        complain(diagnostic.message, hint=diagnostic.hint, prefix=f"{diagnostic.origin}: {diagnostic.severity}: ")


def _print_warning(warning: Diagnostic) -> None:
    complain(warning.message, hint=warning.hint, prefix="lockwarden: warning: ")
