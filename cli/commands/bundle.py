"""`lockwarden bundle`: run an audit and save its evidence to a file."""

from __future__ import annotations

import hashlib
from pathlib import Path

from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.output import complain_of, on_terminal, out, tell_left_out
from lockwarden.cli.shared.process_runtime import process_runtime
from lockwarden.cli.shared.user_settings import options_here
from lockwarden.core import __version__
from lockwarden.core.audit.evidence_recording import made_bundle, recorder_for
from lockwarden.core.audit.options import GivenOptions
from lockwarden.core.audit.process_runtime import finder_for
from lockwarden.core.bundles.authentication import NAMESPACE, SUFFIX
from lockwarden.core.reports.text.report import shown
from lockwarden.core.review.exit_codes import in_words
from lockwarden.core.signatures.ssh_signing import sign
from lockwarden.core.system.output_files import write_named_file
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.lock_files import load_all


def bundle(
    paths: tuple[str, ...],
    given: GivenOptions,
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
            f"{signature_path} already exists and would not match the new bundle",
            hint="sign the new bundle with `--sign-key`, or delete the old signature",
        )
    options = options_here(given, paths, recursive=recursive)
    runtime = process_runtime(options, paths, recursive=recursive)
    runtime = replace(runtime, recorder=(recorder := recorder_for(options, runtime, Path.cwd())))
    loaded = load_all(
        paths, finder_for(options, runtime), base=options.base, recursive=recursive, client=options.client
    )
    complain_of(loaded.files)
    tell_left_out(loaded.left_out)
    readable = [file for file in loaded.files if file.lock_file is not None]
    if not readable:
        raise InputError("no readable lock file to bundle", hint="pass the path of a lock file")
    result = run_audits(loaded.files, options, runtime)
    data = made_bundle(recorder, readable, options.platforms, runtime, tool=__version__)
    if sign_key is not None:
        text, signed = sign(data, key=sign_key, namespace=NAMESPACE, environ=runtime.environ, on_terminal=on_terminal())
    write_named_file(Path(output), data, what="the evidence")
    if sign_key is not None:
        write_named_file(signature_path, text.encode("ascii"), what="the bundle signature")
    releases = {
        (provider.address, provider.entry.version) for review in result.reviews for provider in review.providers
    }
    summary = f"{counted(len(releases), 'release')} for {counted(len(readable), 'lock file')}"
    lines = [f"{output}: evidence of {summary}, sha256 {hashlib.sha256(data).hexdigest()}"]
    lines.append(f"audit result: exit code {int(result.exit_code)}, {in_words(result.exit_code)}")
    if sign_key is None:
        lines.append(f"the bundle is not signed. To sign it, run: ssh-keygen -Y sign -n {NAMESPACE} -f KEY {output}")
    else:
        lines.append(f"{signature_path}: signed by {signed.key.fingerprint}")
    out(shown(lines))
    return 0
