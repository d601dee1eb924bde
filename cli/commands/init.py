"""`lockwarden init`: generate a starter policy from the current lock files."""

from collections.abc import Iterable
from datetime import UTC
from pathlib import Path

from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.output import print_load_errors, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.batch import collect_audits
from lockwarden.core.audit.options import RawOptions
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.policy.model import POLICY_FILE_NAME
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.signers.policy_proposal import propose_policy
from lockwarden.core.review.signers.signers_proposal import propose_approval_signers
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.policy_files import find_policy
from lockwarden.core.workspace.lock_files import load_lock_file


def run_init(paths: tuple[str, ...], raw_options: RawOptions, *, write: bool) -> int:
    """Print or write the policy and return the exit code of `check` without a policy.

    Raises InputError if writing would replace or shadow an existing policy, and SaveError if the write fails.
    """
    options = load_options(raw_options, paths)
    runtime = build_command_runtime(options, paths)
    loaded = tuple(load_lock_file(path, runtime.second_reader, client=options.client) for path in paths or (".",))
    print_load_errors(loaded)
    lock_files = [file.lock_file for file in loaded if file.lock_file is not None]
    if not lock_files:
        return int(ExitCode.UNUSABLE_INPUT)
    target = _choose_policy_path(lock_files, create_context_loader(options, runtime)) if write else None
    result = run_audits(loaded, options, runtime)
    audits = collect_audits(*result.reviews)
    proposed = propose_policy(audits.values(), lock_files, today=runtime.now().astimezone(UTC).date())
    proposed = b"\n".join(
        filter(None, (proposed, _propose_signers(lock_files, create_context_loader(options, runtime))))
    )
    if target is None:
        write_stdout(join_escaped(proposed.decode().splitlines()))
    else:
        save_project_file(target, proposed, expected=None)
        write_stdout(join_escaped([f"{target}: written. Review the policy before you commit it."]))
    return int(result.exit_code)


def _propose_signers(lock_files: Iterable[LockFile], finder: ContextFinder) -> bytes:
    """Generate policy blocks for the keys that signed these lock files' approvals, if any."""
    proposals: dict[bytes, bytes] = {}
    for file in lock_files:
        approvals, verdict = finder.load_signed_approvals(file)
        proposals.setdefault(approvals.data, propose_approval_signers(approvals, (verdict,)))
    return b"\n".join(filter(None, proposals.values()))


def _choose_policy_path(lock_files: Iterable[LockFile], finder: ContextFinder) -> Path:
    """Place the policy in the common repository root, or next to the lock file outside a repository."""
    directories: set[Path] = set()
    for file in lock_files:
        lock_file = Path(file.path)
        repository = finder.find_repository(lock_file)
        root = None if repository is None else repository.root
        existing = find_policy(lock_file, root=root, option=None, environ={}, directory=finder.directory)
        if existing is not None:
            raise InputError(
                f"a policy already applies to {file.path}: {existing.path}",
                hint="omit `--write` to print the proposed policy, then copy the parts you need",
            )
        directories.add(lock_file.parent.resolve() if root is None else root)
    if len(directories) > 1:
        raise InputError(
            "cannot choose where to write the policy because the lock files are not all in one Git repository",
            hint="pass lock files from a single repository, or omit `--write`",
        )
    return directories.pop() / POLICY_FILE_NAME
