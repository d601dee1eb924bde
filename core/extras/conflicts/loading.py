"""Load conflicted lock files from disk or the Git index, and save their resolutions.

While a file is unmerged, both sides come from Git's index, because a line-based merge can pair one side's version with
the other's hashes. Entries that the user has already edited by hand come from the file instead.
"""

import os
from collections.abc import Mapping, Sequence
from copy import copy
from functools import partial
from pathlib import Path
from types import MappingProxyType

from msgspec.structs import replace

from lockwarden.core.audit.batch import build_review, collect_audits
from lockwarden.core.audit.release_scope.requested_platforms import add_policy_platforms
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.extras.conflicts.configuration_files import ConflictedConfiguration, Objections, save_edit
from lockwarden.core.extras.conflicts.merge import MergeChoices
from lockwarden.core.extras.conflicts.resolution import Resolution, ResolvedFile, resolve_conflict
from lockwarden.core.review.evaluation.batch import BatchEvaluator, Evaluators
from lockwarden.core.review.gate.content import permit_content
from lockwarden.core.review.model.side_rules import RULES_DISAGREE
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.configuration.requirements import NOTHING_REQUIRED, ConfigurationRequirements
from lockwarden.core.terraform.lockfile.conflict_markers import BrokenMarkersError
from lockwarden.core.terraform.lockfile.conflict_sides import (
    ConflictedLockFile,
    ConflictKind,
    apply_index_stages,
    build_markers_error,
    parse_conflict,
    parse_index_stages,
)
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.terraform.lockfile.names import is_searched_name
from lockwarden.core.terraform.lockfile.read import parse_lock_file
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values import Client, ProblemCode
from lockwarden.core.values.errors import GitError, LockFileError, LockFileInvalidError, ToolError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile
from lockwarden.core.workspace.files.lock_file_reading import locate_lock_file, read_lock_file_bytes
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file
from lockwarden.core.workspace.git.listing import BASE, OURS, THEIRS
from lockwarden.core.workspace.layout.roots import format_path_from
from lockwarden.core.workspace.repositories import Repositories


def find_conflict(
    path: Path, second_reader: SecondReader, *, repositories: Repositories, client: Client | None = None
) -> ConflictedLockFile | None:
    """Return the conflict in a lock file (or a directory's lock file), or None. Blocking.

    Falls back to the unmerged stages in the Git index if the markers are broken or a side does not parse. Raises
    LockFileError and LockFileInvalidError.
    """
    try:
        file = locate_lock_file(path)
    except OSError as error:
        raise LockFileError(f"cannot read {path}: {error.strerror}", path=str(path)) from error
    conflict = _read_conflict(file, second_reader, repositories, client)
    if conflict is not None and _is_other_kind_of_file(conflict):
        raise LockFileError(
            f"cannot resolve the merge conflict in {file}, because it is not a provider lock file",
            path=str(file),
            hint="resolve it in an editor",
        )
    return conflict


def _is_other_kind_of_file(conflict: ConflictedLockFile) -> bool:
    """The module lock and the approvals parse as lock files without entries. A merge would keep only our blocks."""
    has_entries = any(side.lock_file.providers for side in conflict.sides)
    return not has_entries and not is_searched_name(Path(conflict.path).name)


def _read_conflict(
    file: Path, second_reader: SecondReader, repositories: Repositories, client: Client | None
) -> ConflictedLockFile | None:
    data = read_lock_file_bytes(file)
    try:
        conflict = parse_conflict(data, path=str(file), second_reader=second_reader, client=client)
    except (BrokenMarkersError, LockFileInvalidError) as error:
        stages = _read_index_stages(file, repositories)
        if stages is None:
            raise error if isinstance(error, LockFileInvalidError) else build_markers_error(error, str(file)) from error
        conflict = parse_index_stages(
            data, stages[OURS], stages[THEIRS], path=str(file), second_reader=second_reader, client=client
        )
    else:
        if (
            conflict is None
            or conflict.kind is not ConflictKind.MARKERS
            or (stages := _read_index_stages(file, repositories)) is None
        ):
            return conflict
        conflict = apply_index_stages(conflict, stages[OURS], stages[THEIRS], second_reader=second_reader)
    try:
        base = parse_lock_file(
            stages.get(BASE, b""), path=str(file), second_reader=second_reader, client=conflict.client
        )
    except LockFileError:
        return conflict
    return replace(conflict, base=base)


def _read_index_stages(file: Path, repositories: Repositories) -> Mapping[int, bytes] | None:
    """Return the file's stages in the Git index, or None if ours or theirs is unavailable."""
    try:
        repository = repositories.find(file)
        stages = {} if repository is None else repository.read_unmerged_stages(file)
    except GitError, ToolError:
        return None
    return stages if OURS in stages and THEIRS in stages else None


def load_conflict_sides(conflict: ConflictedLockFile, finder: ContextFinder) -> tuple[LoadedLockFile, ...]:
    """Load each side as a lock file to audit. Raises InputError and ToolError from loading the policy."""
    finder = replace(finder, configurations=None)
    loaded = []
    for side in conflict.sides:
        context = finder.load_merge_context(side.lock_file, unfinished=conflict.is_unfinished)
        path = f"{conflict.path} ({side.name})"
        loaded.append(LoadedLockFile(path=path, lock_file=side.lock_file, problems=(), context=context))
    return tuple(loaded)


def resolve_lock_file(
    conflict: ConflictedLockFile,
    reviews: Sequence[Review],
    choices: MergeChoices,
    options: AuditOptions,
    finder: ContextFinder,
    evaluators: Evaluators = BatchEvaluator,
    objections: Objections = MappingProxyType({}),
) -> ResolvedFile:
    """Resolve an audited conflict using the user's version choices, with the version constraints that are in conflict.

    Pass the results to `settle_shared_files` before a write.
    Raises InputError if no side locks a chosen version, and LockFileEditError if the result cannot be rendered.
    """
    resolve = partial(_resolve_entries, conflict, reviews, choices, options, evaluators)
    if finder.configurations is None:
        return resolve(finder)
    configuration = ConflictedConfiguration(conflict, finder)
    if not configuration.read(objections):
        return replace(resolve(finder), editor_conflicts=tuple(configuration.left))

    # 1. Select the versions as if the constraints in conflict did not exist.
    deciding = configuration.read_without_lines()
    selection = resolve_conflict(conflict, reviews, choices, required=deciding, evaluators=evaluators)

    # 2. Take each winner's line.
    edits, new_objections = configuration.plan_edits(selection)
    if new_objections:
        objections = {**objections, **new_objections}
        return resolve_lock_file(conflict, reviews, choices, options, finder, evaluators, objections)

    # 3. Record and check the constraints as they will be written.
    contents = {Path(os.path.realpath(edit.path)): edit.after for edit in edits}
    resolved = resolve(read_configurations_again(finder, contents), deciding)
    written = () if resolved.after is None else tuple(edits)
    return replace(resolved, edits=written, editor_conflicts=tuple(configuration.left))


def read_configurations_again(finder: ContextFinder, contents: Mapping[Path, bytes]) -> ContextFinder:
    """Return a finder that has read no configuration yet, and that finds `contents` at those real paths."""
    if finder.configurations is None:
        return finder
    checker = copy(finder.configurations)
    checker.model = checker.model.with_contents(contents)
    return replace(finder, configurations=checker, model=checker.model)


def _resolve_entries(
    conflict: ConflictedLockFile,
    reviews: Sequence[Review],
    choices: MergeChoices,
    options: AuditOptions,
    evaluators: Evaluators,
    finder: ContextFinder,
    deciding: ConfigurationRequirements | None = None,
) -> ResolvedFile:
    second_reader, checker = finder.second_reader, finder.configurations
    required = checker.model.read_for_lock_file(Path(conflict.path), conflict.client) if checker else NOTHING_REQUIRED
    # A Stack's header does not name `terraform init`, and OpenTofu's addresses would match none of its constraints.
    if required.is_terraform_stack:
        conflict = replace(conflict, client=Client.TERRAFORM)
    format_path = partial(format_path_from, Path(conflict.path).parent)
    result = resolve_conflict(
        conflict, reviews, choices, required=required, deciding=deciding, format_path=format_path, evaluators=evaluators
    )
    if result.unresolved:
        return ResolvedFile(resolution=result, after=None, review=None)
    data = result.render_lock_file(second_reader)
    after = parse_lock_file(data, path=conflict.path, second_reader=second_reader, client=conflict.client)
    content = permit_content(after, result.unchanged, (provider.ruling for provider in result.providers))
    review = _review_result(after, result, options, finder, evaluators)
    return ResolvedFile(resolution=result, after=content, review=review)


def _review_result(
    after: LockFile, resolution: Resolution, options: AuditOptions, finder: ContextFinder, evaluators: Evaluators
) -> Review:
    """Review each entry under the rules that the commit hook applies to it, and add the gate's warnings."""
    ours = resolution.reviews[0]
    context = ours.context
    if finder.configurations is not None:
        context = finder.configurations.add_problems(finder.apply_client_rules(after), context)
        # The merge is still in progress, so the user resolves the conflicts in the other files next.
        problems = (problem for problem in context.problems if problem.code is not ProblemCode.CONFIGURATION_CONFLICT)
        context = replace(context, problems=tuple(problems))
    audits, choice = collect_audits(*resolution.reviews), add_policy_platforms(options.platforms, [context])
    review = build_review(after, audits, ours.settings, choice, context, shared_evaluator=evaluators(ours.settings))

    # `build_review` has added `RULES_DISAGREE` again if it applies to the resolved entry.
    warnings = {
        provider.address: [problem for problem in provider.problems if problem != RULES_DISAGREE]
        for provider in resolution.providers
    }
    providers = tuple(
        replace(provider, problems=(*warnings.get(provider.address, ()), *provider.problems))
        for provider in review.providers
    )
    return replace(review, providers=providers)


def save_resolved(resolved_file: ResolvedFile) -> None:
    """Write the resolved file, unless it changed on disk since it was read. Raises the errors of `save`."""
    if resolved_file.after is not None:
        # If the lock file then cannot be written, the next `resolve` finishes the job.
        for edit in resolved_file.edits:
            save_edit(edit)
        save_lock_file(Path(resolved_file.path), resolved_file.after, expected=resolved_file.resolution.conflict.data)
