"""The steps of `bundle`: run an audit, and save its evidence unless that would lose a better bundle."""

from collections.abc import Callable, Sequence
from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core import __version__
from lockwarden.core.audit.batch import collect_audits
from lockwarden.core.audit.bundle_recording import build_evidence_bundle, create_recorder
from lockwarden.core.audit.plan import plan_audit
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.configured_sources import is_served
from lockwarden.core.commands.bundle.gaps import check_gaps, find_gaps, list_audits
from lockwarden.core.commands.bundle.saving import has_content, require_no_signature, save_bundle
from lockwarden.core.commands.check.check_run import StepRunner
from lockwarden.core.commands.steps import Stopped, Warn, run_audit
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.sources.cache.hashed_packages import HashedPackages
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.workspace.discovery.lock_files import LoadedFiles, LoadedLockFile, load_lock_files


class SavedBundle(Struct, frozen=True, kw_only=True):
    data: bytes
    signer: str | None
    """The fingerprint of the key that signed the bundle."""
    result: RunResult
    is_complete: bool
    has_outages: bool
    fails_at_origin: bool
    """Whether a registry that the bundle does not record shows findings."""

    @property
    def exit_code(self) -> ExitCode:
        """Findings do not fail the command, because the offline check reports them."""
        return ExitCode.INCOMPLETE if self.has_outages else ExitCode.OK


def create_bundle(
    paths: tuple[str, ...],
    options: AuditOptions,
    runtime: Runtime,
    *,
    output: str,
    sign_key: str | None,
    recursive: bool,
    on_terminal: bool,
    on_loaded: Callable[[LoadedFiles], None],
    warn: Warn,
    run_step: StepRunner,
) -> SavedBundle | Stopped:
    """Raises InputError for unreadable input, an unusable key or an oversized bundle, and ToolError or SaveError."""
    if sign_key is None:
        require_no_signature(output)
    runtime = runtime.with_hashed_packages(HashedPackages())  # A second audit must not download them again.
    runtime = replace(runtime, recorder=(recorder := create_recorder(options, runtime, Path.cwd())))

    # 1. Read each lock file with its policy, approvals and base revision.
    loaded = load_lock_files(
        paths, create_checking_loader(options, runtime), recursive=recursive, client=options.client
    )
    on_loaded(loaded)
    readable = [file for file in loaded.files if file.lock_file is not None]
    if not readable:
        return Stopped(ExitCode.UNUSABLE_INPUT)
    has_unreadable = any(file.lock_file is None and has_content(Path(file.path)) for file in loaded.files)
    if has_unreadable and has_content(Path(output)):
        return Stopped(
            ExitCode.UNUSABLE_INPUT,
            f"{output} was not replaced, because the new bundle would lack the releases of an unreadable lock file",
            hint="repair that lock file, or name only the other roots",
        )

    # 2. Query the sources, and record their responses.
    result = run_audit(loaded.files, options, runtime, run_step)
    if unrecorded := _list_unrecorded_origins(result):
        return Stopped(
            ExitCode.INCOMPLETE,
            f"{output} was not written. This change sets `with_origin` for {summarize_names(unrecorded, 3)}, but the "
            "base's policy applies, so the bundle would be useless after the merge",
            hint="add `--with-origin`, or merge the policy first",
        )

    # 3. Compare what is missing with the existing bundle.
    gaps = find_gaps(result, output, options, runtime, run_step)
    for request in (*gaps.outages, *gaps.lasting_failures):
        warn(f"could not record {request.message}", request.hint)
    if stopped := check_gaps(gaps, output):
        return stopped
    fails_at_origin = _fails_at_implied_origin(result, readable, options, runtime, run_step)

    # 4. Sign and write the bundle.
    data = build_evidence_bundle(recorder, readable, options.platforms, runtime, tool=__version__)
    signer = save_bundle(output, data, runtime, sign_key=sign_key, on_terminal=on_terminal)
    has_gaps = has_unreadable or bool(gaps.outages or gaps.incomplete)
    return SavedBundle(
        data=data,
        signer=signer,
        result=result,
        is_complete=not has_gaps and result.exit_code is not ExitCode.INCOMPLETE,
        has_outages=bool(gaps.outages),
        fails_at_origin=fails_at_origin,
    )


def _fails_at_implied_origin(
    recorded: RunResult, files: Sequence[LoadedLockFile], options: AuditOptions, runtime: Runtime, run_step: StepRunner
) -> bool:
    """`check` also compares a mirror's public providers with their registry, which a bundle records only if asked."""
    if recorded.exit_code is ExitCode.FINDINGS:
        return False
    live = replace(runtime, recorder=None)
    groups = plan_audit(((file.lock_file, file.context) for file in files if file.lock_file), options, live)
    implied = [spec for group in groups for spec in group.sources if spec.is_implied]
    only_mirrored = {audit.address for audit in list_audits(recorded) if audit.origin is None}
    if not any(is_served(spec, address) for spec in implied for address in only_mirrored):
        return False
    return run_audit(files, options, live, run_step).exit_code is ExitCode.FINDINGS


def _list_unrecorded_origins(result: RunResult) -> list[str]:
    """Return the providers whose registry was not queried, although the change's own policy will require it."""
    names = set()
    for review in result.reviews:
        policy = review.context.proposed_policy
        if policy is None:
            continue
        for (address, _), audit in collect_audits(review).items():
            is_in_house = audit.is_in_house or policy.find_in_house_rule(address) is not None
            if policy.adds_origin(address) and audit.origin is None and not is_in_house:
                names.add(f"{address.namespace}/{address.type}")
    return sorted(names)
