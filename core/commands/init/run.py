"""The steps of `init`: propose a starter policy from the current lock files, or extend the existing one."""

from collections.abc import Callable, Iterable, Sequence
from datetime import UTC
from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.audit.process_runtime import create_context_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.check.check_run import StepRunner
from lockwarden.core.commands.init.existing_policy import extend_policy
from lockwarden.core.commands.init.omissions import warn_about_unofficial_keys
from lockwarden.core.commands.init.roots import (
    add_rules,
    choose_policy,
    find_policy_to_extend,
    get_lock_files,
    load_governed_roots,
    load_other_roots,
    load_without_policy,
)
from lockwarden.core.commands.init.starter_policy import build_starter_policy, list_chosen_audits, require_passing
from lockwarden.core.commands.steps import Stopped, Warn, run_audit
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes
from lockwarden.core.review.outages.failed_requests import FailedRequest, classify_failed_requests
from lockwarden.core.review.signers.policy_evidence import EntrySigners
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.terraform.hcl.writing import append_hcl_block
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile
from lockwarden.core.workspace.files.rule_files import RuleFile


class StarterPolicy(Struct, frozen=True, kw_only=True):
    result: RunResult
    """The check of the lock files without a policy."""
    content: bytes
    entries: Sequence[EntrySigners]
    """The entries that the policy is based on."""
    path: Path | None
    """Where the policy was written, or None if it is only a proposal."""

    @property
    def written(self) -> list[Path]:
        return [] if self.path is None else [self.path]


class ExtendedPolicy(Struct, frozen=True, kw_only=True):
    result: RunResult
    """The check of the lock files under the old policy."""
    path: Path
    before: Policy
    after: Policy

    @property
    def written(self) -> list[Path]:
        return [] if self.after.data == self.before.data else [self.path]


def init_policy(
    paths: tuple[str, ...],
    options: AuditOptions,
    runtime: Runtime,
    *,
    recursive: bool,
    write: bool,
    on_loaded: Callable[[Sequence[LoadedLockFile]], None],
    warn: Warn,
    run_step: StepRunner,
) -> StarterPolicy | ExtendedPolicy | Stopped:
    """In an outage, nothing is written, because the policy would lack pins and the next run would not replace it.

    Raises InputError if writing would shadow an existing policy, and SaveError if the write fails.
    """
    # 1. Read the lock files, and choose the policy. It must suit every root that it will govern.
    finder = create_context_loader(options, runtime).for_writing(is_recursion_implied=options.is_recursion_implied)
    loaded = load_without_policy(paths, finder, recursive=recursive)
    on_loaded(loaded)
    lock_files = get_lock_files(loaded)
    if not lock_files:
        return Stopped(ExitCode.UNUSABLE_INPUT)
    if write and (governing := find_policy_to_extend(lock_files, finder)):
        return _extend(governing, loaded, finder, options, runtime, warn, run_step)
    target, existing = None, Policy()
    if write:
        target, existing = choose_policy(lock_files, finder)
        loaded += load_other_roots(target, loaded, finder)
    loaded = [add_rules(file, existing, finder, runtime.now().astimezone(UTC)) for file in loaded]

    # 2. Verify every locked hash, against the sources that `check` would query.
    result = _drop_pins(_audit_all_hashes(loaded, options, runtime, run_step))
    failures = classify_failed_requests(list_chosen_audits(result.reviews))
    if target is not None and failures.outages:
        return _stop_for_outages(failures.outages, result, warn)
    for request in failures.lasting:
        hint = "if this failure is temporary, discard the policy and try again later"
        warn(f"could not check {request.message}", hint)

    # 3. Propose the rules, and write them unless they would fail an entry.
    content, entries = build_starter_policy(result.reviews, options, runtime, finder, warn)
    if target is not None:
        require_passing(parse_generated_policy(content), result.reviews)
        save_project_file(target, append_hcl_block(existing.data, content.decode()), expected=existing.data or None)
    return StarterPolicy(result=result, content=content, entries=entries, path=target)


def _extend(
    found: RuleFile,
    named: Sequence[LoadedLockFile],
    finder: ContextFinder,
    options: AuditOptions,
    runtime: Runtime,
    warn: Warn,
    run_step: StepRunner,
) -> ExtendedPolicy | Stopped:
    governed = load_governed_roots(found, named, finder)
    unreadable = (file for file in named if file.lock_file is None)
    result = _audit_all_hashes([*governed, *unreadable], options, runtime, run_step)
    audits = list_chosen_audits(result.reviews)
    if outages := classify_failed_requests(audits).outages:
        return _stop_for_outages(outages, result, warn)

    before = governed[0].context.policy
    after = extend_policy(before, result.reviews, options, runtime, warn)
    if after.data != found.data:
        save_project_file(found.path, after.data, expected=found.data)
    warn_about_unofficial_keys((audit for audit in audits if not after.keys_for(audit.address)), warn)
    return ExtendedPolicy(result=result, path=found.path, before=before, after=after)


def _audit_all_hashes(
    loaded: Sequence[LoadedLockFile], options: AuditOptions, runtime: Runtime, run_step: StepRunner
) -> RunResult:
    """`--platform` selects what the policy requires. The pins still need every locked hash to be verified."""
    audited = replace(options, platforms=replace(options.platforms, explain=True))
    return run_audit(loaded, audited, runtime, run_step)


def _drop_pins(result: RunResult) -> RunResult:
    """The current pins have shown which providers are public. The proposal replaces them, so they give no verdict."""
    files = []
    for file in result.files:
        review = file.review
        if review is not None and review.context.policy.keys:
            review = review.with_context(review.context.with_policy(replace(review.context.policy, keys=())))
        files.append(replace(file, review=review))
    return replace(result, files=tuple(files))


def _stop_for_outages(outages: Iterable[FailedRequest], result: RunResult, warn: Warn) -> Stopped:
    for request in outages:
        warn(f"could not check {request.message}", request.hint)
    return Stopped(
        combine_exit_codes([result.exit_code, ExitCode.INCOMPLETE]),
        "the policy was not written, because it could lack keys and platforms that these requests would have shown",
        hint="run the command again when the sources are available. If a failure is permanent, omit `--write` "
        "to print the policy, and save it yourself",
    )
