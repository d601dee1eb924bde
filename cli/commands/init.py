"""`lockwarden init`: generate a starter policy from the current lock files."""

import os
from collections import defaultdict
from collections.abc import Collection, Iterable
from datetime import UTC, datetime
from pathlib import Path

from msgspec.structs import replace

from lockwarden.cli.shared.audits import run_audits
from lockwarden.cli.shared.output import print_diagnostic, print_load_errors, write_stdout
from lockwarden.cli.shared.process_runtime import build_command_runtime
from lockwarden.cli.shared.user_settings import load_options
from lockwarden.core.audit.batch import collect_audits
from lockwarden.core.audit.options import AuditOptions, RawOptions
from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.requested_platforms import resolve_platforms
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceKind
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.policy.edit import parse_generated_policy, with_sources
from lockwarden.core.policy.model import POLICY_FILE_NAME, Policy
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.model.suggested_commands import complete_commands
from lockwarden.core.reports.model.summary import summarize_run
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.checks.official_signers import find_unofficial_signers
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.platform_proposal import propose_platforms
from lockwarden.core.review.signers.policy_evidence import summarize_entries
from lockwarden.core.review.signers.policy_proposal import propose_policy
from lockwarden.core.review.signers.signers_proposal import propose_approval_signers
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.values import Platform
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hints import quote_command
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.files.policy_files import FoundPolicy, find_policy
from lockwarden.core.workspace.lock_files import (
    LoadedLockFile,
    load_search_entry,
    search_lock_files,
)


def run_init(paths: tuple[str, ...], raw_options: RawOptions, *, recursive: bool, write: bool) -> int:
    """Print or write the policy and return the exit code of `check` without a policy.

    Raises InputError if writing would replace or shadow an existing policy, and SaveError if the write fails.
    """
    options = load_options(raw_options, paths, recursive=recursive)
    runtime = build_command_runtime(options, paths, recursive=recursive)
    finder = create_context_loader(options, runtime).for_writing(is_recursion_implied=options.is_recursion_implied)
    loaded = _load(paths, finder, recursive=recursive)
    print_load_errors(loaded, options.repeated)
    if not _get_lock_files(loaded):
        return int(ExitCode.UNUSABLE_INPUT)
    target = _choose_policy_path(_get_lock_files(loaded), finder) if write else None
    if target is not None:
        loaded += _load_other_roots(target, loaded, finder)
    lock_files = _get_lock_files(loaded)

    # `--platform` selects what the policy requires. The pins still need every locked hash to be verified.
    result = run_audits(loaded, replace(options, platforms=replace(options.platforms, explain=True)), runtime)
    audits = collect_audits(*result.reviews)
    platforms = _select_platforms(options, audits.values())
    proposed = propose_policy(
        audits.values(), lock_files, today=runtime.now().astimezone(UTC).date(), platforms=platforms
    )
    content = b"\n".join(filter(None, (proposed, _propose_signers(lock_files, finder))))
    if options.with_origin or _installs_from_mirrors(runtime):
        content = _save_origin_check(content, audits.values())
    _warn_about_unofficial_keys(audits.values())
    _warn_about_missing_platforms(audits.values(), lock_files, options)
    _explain_exit_code(result, options)
    if target is None:
        write_stdout(join_escaped(content.decode().splitlines()))
        return int(result.exit_code)
    _require_passing(parse_generated_policy(content), result.reviews, runtime.now())
    save_project_file(target, content, expected=None)
    scope = format_count(len(lock_files), "lock file")
    write_stdout(join_escaped([f"{target}: written for {scope}. Review the policy before you commit it."]))
    return int(result.exit_code)


def _select_platforms(options: AuditOptions, audits: Iterable[Audit]) -> frozenset[Platform]:
    """Return the platforms that the user asked for, or none if the lock files decide."""
    if not options.named_platforms and not options.platforms.all_platforms:
        return frozenset()
    return frozenset(platform for audit in audits for platform in resolve_platforms(options.platforms, audit))


def _explain_exit_code(result: RunResult, options: AuditOptions) -> None:
    """Stdout is for the policy, so there is no report that would give the reason."""
    paths = [file.path for file in result.files if file.review is not None and file.exit_code is not ExitCode.OK]
    if not paths:
        return
    summary, repeated = summarize_run(result), options.repeated
    if not options.platforms.is_automatic:  # `check` must verify the same hashes as this run.
        repeated = replace(repeated, platforms=(*repeated.platforms, "--platform", "auto"))
    hint = "run " + quote_command("check") + " for the details"
    print_diagnostic(
        f"the check of the lock files did not pass: {summary.sentence}",
        hint=complete_commands(hint, paths, repeated),
    )


def _installs_from_mirrors(runtime: Runtime) -> bool:
    configured = runtime.configured
    return configured is not None and all(source.kind is not SourceKind.DIRECT for source in configured.sources)


def _save_origin_check(content: bytes, audits: Collection[Audit]) -> bytes:
    """The pins need the origin registry's signatures, so later checks must query it as this run did."""
    answered = [audit for audit in audits if audit.origin is not None and audit.origin.outcome is Outcome.ANSWERED]
    if not answered:
        return content
    names = ["*/*/*"]
    if len(answered) < len(audits):  # The others have no registry that a check could query.
        names = sorted({str(audit.address) for audit in answered})
    return with_sources(parse_generated_policy(content), [], map(ProviderPattern.parse, names), with_origin=True)


def _warn_about_unofficial_keys(audits: Iterable[Audit]) -> None:
    """Warn once for each key, because a proxy signs every provider with the same one."""
    providers: defaultdict[str, set[str]] = defaultdict(set)
    for audit in audits:
        for fingerprint in find_unofficial_signers(audit):
            providers[fingerprint].add(str(audit.address))
    for fingerprint, addresses in providers.items():
        names = sorted(addresses)
        quoted = ", ".join(f'"{name}"' for name in names)
        print_diagnostic(
            f"no key is pinned for {summarize_names(names, 3)}, because the signer {fingerprint} is not the "
            "publisher's official key",
            hint="if the publisher's website lists this fingerprint, or your own proxy signs with it, "
            f'add `signing_key "{fingerprint}" {{ providers = [{quoted}] }}` to the policy',
            prefix="lockwarden: warning: ",
        )


def _warn_about_missing_platforms(
    audits: Collection[Audit], lock_files: Collection[LockFile], options: AuditOptions
) -> None:
    proposal = propose_platforms(summarize_entries(audits, lock_files), _select_platforms(options, audits))
    required = set(proposal.common).union(*(requirement.platforms for requirement in proposal.partial))
    if missing := sorted(set(map(str, options.named_platforms)) - required):
        hint = "run " + quote_command("lock") + ", then add each platform to `platforms` in the policy"
        print_diagnostic(
            f"the policy does not require {', '.join(missing)}, for which some providers lack a confirmed hash",
            hint=complete_commands(hint, [file.path for file in lock_files], options.repeated),
            prefix="lockwarden: warning: ",
        )
    for requirement in proposal.partial:
        print_diagnostic(
            f"a `require` block of the policy leaves out {requirement.describe()}",
            hint="when you add a provider, make sure that the block's `providers` list matches it",
            prefix="lockwarden: warning: ",
        )


def _load(paths: Iterable[str], finder: ContextFinder, *, recursive: bool) -> list[LoadedLockFile]:
    """Load the lock files without their policy."""
    search = search_lock_files(paths, finder, None, recursive=recursive)
    return [load_search_entry(entry, finder.second_reader, client=finder.client) for entry in search.present]


def _get_lock_files(loaded: Iterable[LoadedLockFile]) -> list[LockFile]:
    return [file.lock_file for file in loaded if file.lock_file is not None]


def _load_other_roots(target: Path, named: Iterable[LoadedLockFile], finder: ContextFinder) -> list[LoadedLockFile]:
    """Load the other lock files that a policy at `target` would apply to, because they must satisfy it too."""
    known = {Path(file.path).absolute().parent.resolve() for file in named}
    return [
        file
        for file in _load([os.path.relpath(target.parent)], finder, recursive=True)
        if file.lock_file is not None
        and Path(file.path).parent.resolve() not in known
        and _find_policy(file.lock_file, finder) is None
    ]


def _require_passing(policy: Policy, reviews: Iterable[Review], now: datetime) -> None:
    """Raise InputError if the policy would fail an entry that passes without it."""
    for review in reviews:
        governed = review.with_context(replace(review.context.with_policy(policy), now=now, today=now.date()))
        for before, after in zip(review.providers, governed.providers, strict=True):
            if after.has_failed and not before.has_failed:
                raise InputError(
                    f"the proposed policy was not written, because it would fail {before.address} in "
                    f"{review.lock_file.path}",
                    hint="omit `--write` to print the proposed policy, then copy the parts you need",
                )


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
        if (existing := _find_policy(file, finder)) is not None:
            raise InputError(
                f"a policy already applies to {file.path}: {existing.path}",
                hint="omit `--write` to print the proposed policy, then copy the parts you need",
            )
        directories.add(_find_top(file, finder) or Path(file.path).parent.resolve())
    if len(directories) > 1:
        raise InputError(
            "cannot choose where to write the policy because the lock files are not all in one Git repository",
            hint="pass lock files from a single repository, or omit `--write`",
        )
    return directories.pop() / POLICY_FILE_NAME


def _find_top(lock_file: LockFile, finder: ContextFinder) -> Path | None:
    repository = finder.find_repository(Path(lock_file.path))
    return None if repository is None else repository.root


def _find_policy(lock_file: LockFile, finder: ContextFinder) -> FoundPolicy | None:
    top = _find_top(lock_file, finder)
    return find_policy(Path(lock_file.path), root=top, option=None, environ={}, directory=finder.directory)
