"""`lockwarden bundle`: run an audit and save its evidence to a file."""

import hashlib
from pathlib import Path

from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.output import is_interactive, print_load_errors, print_skipped_paths, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core import __version__
from lockwarden.core.audit.evidence_recording import build_evidence_bundle, create_recorder
from lockwarden.core.audit.options import RawOptions
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.bundles.authentication import NAMESPACE, SUFFIX
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.exit_codes import describe_exit_code
from lockwarden.core.signatures.ssh_signing import sign
from lockwarden.core.system.output_files import write_output_file
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.lock_files import load_lock_files


def run_bundle(
    paths: tuple[str, ...],
    raw_options: RawOptions,
    *,
    output: str,
    sign_key: str | None = None,
    recursive: bool = False,
) -> int:
    """Return 0 once the bundle is written, regardless of the audit result.

    Raises InputError for unreadable input, an unusable key or an oversized bundle, and ToolError or SaveError.
    """
    signature_path = Path(f"{output}{SUFFIX}")
    if sign_key is None and signature_path.exists():
        raise InputError(
            f"the signature {signature_path} already exists and would not match the new bundle",
            hint="sign the new bundle with `--sign-key`, or delete the old signature",
        )
    options = load_options(raw_options, paths, recursive=recursive)
    runtime = build_command_runtime(options, paths, recursive=recursive)
    runtime = replace(runtime, recorder=(recorder := create_recorder(options, runtime, Path.cwd())))
    loaded = load_lock_files(paths, create_context_loader(options, runtime), recursive=recursive, client=options.client)
    print_load_errors(loaded.files)
    print_skipped_paths(loaded.skipped)
    readable = [file for file in loaded.files if file.lock_file is not None]
    if not readable:
        raise InputError("cannot create the bundle: no lock file could be read", hint="pass the path of a lock file")
    result = run_audits(loaded.files, options, runtime)
    data = build_evidence_bundle(recorder, readable, options.platforms, runtime, tool=__version__)
    if sign_key is not None:
        text, signed = sign(
            data, key=sign_key, namespace=NAMESPACE, environ=runtime.environ, on_terminal=is_interactive()
        )
    write_output_file(Path(output), data, description="the evidence bundle")
    if sign_key is not None:
        write_output_file(signature_path, text.encode("ascii"), description="the bundle signature")
    releases = {
        (provider.address, provider.entry.version) for review in result.reviews for provider in review.providers
    }
    summary = f"{format_count(len(releases), 'release')} for {format_count(len(readable), 'lock file')}"
    lines = [
        (
            f"{output}: saved the evidence needed to check {summary} offline, bundle sha256 "
            f"{hashlib.sha256(data).hexdigest()}"
        )
    ]
    lines.append(f"audit result: exit code {int(result.exit_code)}, {describe_exit_code(result.exit_code)}")
    if sign_key is None:
        lines.append(f"the bundle is not signed. To sign it, run: ssh-keygen -Y sign -n {NAMESPACE} -f KEY {output}")
    else:
        lines.append(f"{signature_path}: signed by {signed.key.fingerprint}")
    write_stdout(join_escaped(lines))
    return 0
