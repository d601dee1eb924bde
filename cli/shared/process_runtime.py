"""Build the runtime of a command and print its configuration warnings."""

from collections.abc import Iterable
from typing import Final

import click
from msgspec.structs import replace

from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core.audit.process_runtime import build_guarded_runtime, prepare_cache
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.values import Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.origins import BY_DEFAULT
from lockwarden.core.workspace.git.untrusted_paths import NO_UNTRUSTED_PATHS, UntrustedPaths

TRANSPORT_META_KEY: Final = "lockwarden.transport"
"""Where `lockwarden demo COMMAND` stores its simulated network in the Click context."""


def build_command_runtime(
    options: AuditOptions,
    paths: Iterable[str] = (),
    *,
    recursive: bool = False,
    compares_commits: bool = True,
    untrusted_programs: UntrustedPaths = NO_UNTRUSTED_PATHS,
) -> Runtime:
    runtime = build_guarded_runtime(
        options, paths, recursive=recursive, compares_commits=compares_commits, untrusted_programs=untrusted_programs
    )
    context = click.get_current_context(silent=True)
    if context is not None and TRANSPORT_META_KEY in context.meta:
        runtime = replace(runtime, transport=context.meta[TRANSPORT_META_KEY])
    for note in runtime.notes:
        print_diagnostic(note, prefix="lockwarden: note: ")
    print_config_diagnostics(
        diagnostic for diagnostic in runtime.diagnostics if diagnostic.severity is not Severity.NOTE
    )
    return prepare_cache(runtime, options, _print_warning)


def print_config_diagnostics(diagnostics: Iterable[Diagnostic]) -> None:
    for diagnostic in diagnostics:
        origin = str(diagnostic.origin)
        if diagnostic.origin is BY_DEFAULT:
            origin = "lockwarden"
        print_diagnostic(diagnostic.message, hint=diagnostic.hint, prefix=f"{origin}: {diagnostic.severity}: ")


def _print_warning(warning: Diagnostic) -> None:
    print_diagnostic(warning.message, hint=warning.hint, prefix="lockwarden: warning: ")
