"""`lockwarden get`: download, verify and unpack an OCI module package."""

import os
from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_with_progress
from lockwarden.cli.shared.interruption import report_written_paths
from lockwarden.cli.shared.output import print_diagnostic, print_styled
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.modules.get import DownloadedModule, get_module, parse_download_source
from lockwarden.core.audit.settings.options import RawOptions
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.exit_codes import ExitCode, get_error_exit_code
from lockwarden.core.values import Client
from lockwarden.core.values.errors import ArchiveError, SourceError


def run_get(source: str, directory: str, raw_options: RawOptions) -> int:
    """Download the module. Return 1 if OpenTofu would reject it too, or 3 if the registry does not respond.

    Raises InputError (also for an unreadable CLI configuration) or SaveError.
    """
    options = load_options(raw_options)
    oci_source = parse_download_source(source)
    runtime = build_command_runtime(replace(options, client=Client.OPENTOFU))  # Only OpenTofu supports OCI modules.
    try:
        module = run_with_progress(partial(get_module, oci_source, directory, options), runtime)
    except (SourceError, ArchiveError) as error:
        print_diagnostic(error.message, hint=error.hint)
        return int(get_error_exit_code(error))
    with report_written_paths([directory]):
        print_styled(join_escaped(_format_module(module, directory)))
    return int(ExitCode.OK)


def _format_module(module: DownloadedModule, directory: str) -> Iterator[str]:
    resolved, package = module.resolved, module.package
    yield str(resolved.source)
    yield f"  manifest {resolved.manifest}"
    yield f"  package  {resolved.digest}, {package.size} bytes, {package.files} file{'s'[: package.files != 1]}"
    if package.h1 is not None:
        yield f"  {package.h1}  (unpacked files)"
    yield f"  credentials: {resolved.credentials}"
    yield f"  unpacked to {directory}"
    if module.subdirectory:
        yield f"  module directory: {os.path.join(directory, module.subdirectory)}"  # noqa: PTH118 - keep the path as typed
    if resolved.source.digest is None:
        yield f"  pinned source: {resolved.pinned}"
