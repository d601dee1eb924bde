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
    runtime = guarded_runtime(options, paths, recursive=recursive)
    for note in runtime.notes:
        complain(note, prefix="lockwarden: note: ")
    tell(diagnostic for diagnostic in runtime.diagnostics if diagnostic.severity is not Severity.NOTE)
    return prepare_cache(runtime, options, _print_warning)


def tell(diagnostics: Iterable[Diagnostic]) -> None:
    for diagnostic in diagnostics:
        complain(diagnostic.message, hint=diagnostic.hint, prefix=f"{diagnostic.origin}: {diagnostic.severity}: ")


def _print_warning(warning: Diagnostic) -> None:
    complain(warning.message, hint=warning.hint, prefix="lockwarden: warning: ")
