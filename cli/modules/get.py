"""`lockwarden get`: download, verify and unpack an OCI module package."""

from __future__ import annotations

import os
from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_watched
from lockwarden.cli.shared.output import complain, show
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.user_settings import options_here
from lockwarden.core.audit.options import GivenOptions
from lockwarden.core.module_audit.get import GotModule, get_module, gettable
from lockwarden.core.reports.text.report import shown
from lockwarden.core.review.exit_codes import ExitCode, code_of_failure
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import ArchiveError, SourceError


def get(source: str, folder: str, given: GivenOptions) -> int:
    """Download the module. Return 1 if OpenTofu would reject it too, or 3 if the registry does not respond.

    Raises InputError (also for an unreadable CLI configuration) or SaveError.
    """
    options = options_here(given)
    oci_source = gettable(source)
    runtime = process_runtime(replace(options, client=Client.OPENTOFU))  # Only OpenTofu supports OCI modules.
    try:
        module = run_watched(partial(get_module, oci_source, folder, options), runtime)
    except (SourceError, ArchiveError) as error:
        complain(error.message, hint=error.hint)
        return int(code_of_failure(error))
    show(shown(_lines(module, folder)))
    return int(ExitCode.NOTHING_TO_OBJECT)


def _lines(got: GotModule, folder: str) -> Iterator[str]:
    resolved, package = got.resolved, got.package
    yield str(resolved.source)
    yield f"  manifest {resolved.manifest}"
    yield f"  package  {resolved.digest}, {package.size} bytes, {package.files} file{'s'[: package.files != 1]}"
    if package.h1 is not None:
        yield f"  {package.h1}  (unpacked files)"
    yield f"  credentials: {resolved.credentials}"
    yield f"  unpacked to {folder}"
    if got.subdirectory:
        yield f"  module directory: {os.path.join(folder, got.subdirectory)}"  # noqa: PTH118 - keep the path as typed
    if resolved.source.digest is None:
        yield f"  pinned source: {resolved.pinned}"
