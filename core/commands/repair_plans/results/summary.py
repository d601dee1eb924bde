"""Describe the changes of a fix. The lines contain untrusted text, which callers must escape."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from typing import Final

from lockwarden.core.commands.repair_plans.model import FixedFile, FixResult, MirrorLag
from lockwarden.core.reports.model.edits import EditKind, Edits, EntryEdit, FileEdit
from lockwarden.core.reports.model.grouping import ProviderNames, abbreviate_providers
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.model.suggested_commands import RepeatedOptions, complete_commands
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode, ProviderAddress, Version
from lockwarden.core.values.text.amounts import format_count, summarize_names

_MAX_EXAMPLES: Final = 3
_MAX_PROVIDERS: Final = 5
_STATE_NOT_READ: Final = (
    "the state was not read. If it still has resources of this provider, `init -lockfile=readonly` will fail. "
    "In that case, restore the entry and run `apply` first"
)


class _Outcome(StrEnum):
    UPGRADED = "upgraded"
    DOWNGRADED = "downgraded"
    REPAIRED = "repaired"
    CREATED = "created"
    HELD = "held by a constraint"
    WAITING = "held by the minimum age"
    UNCHANGED = "unchanged"
    INCOMPLETE = "incomplete"
    NOT_WRITTEN = "not written"
    REVIEW = "need review"


def summarize_edits(result: FixResult, *, is_dry_run: bool, is_limited_to_providers: bool) -> Edits:
    names = abbreviate_providers(result.run)
    remarks = (
        *describe_skipped_versions(result.files, names),
        *_describe_lags(result.files, names, result.run.options),
        *(f"{name}: not upgraded or checked, because of `--exclude`" for name in result.exclusions.names),
    )
    files = (FileEdit(file.result.path, file.before or b"", file.after or b"") for file in result.changed)
    beyond_level = sorted(
        (item for file in result.files for item in file.beyond_level.items()), key=lambda item: item[1]
    )
    return Edits(
        files=tuple(file for file in files if file.before != file.after),
        constraints=tuple(dict.fromkeys(edit for file in result.changed for edit in file.constraint_edits)),
        beyond_level=dict(beyond_level),
        entries=tuple(edit for file in result.changed for edit in _list_entry_edits(file)),
        is_dry_run=is_dry_run,
        created_from_modules=tuple(file.result.path for file in result.files if file.is_created_from_module),
        is_limited_to_providers=is_limited_to_providers,
        holds=tuple(hold for file in result.files for hold in file.holds),
        remarks=remarks,
        outcomes=_count_outcomes(result.files),
        has_outage=result.has_outage,
        exclusions=result.exclusions,
    )


def _list_entry_edits(file: FixedFile) -> Iterator[EntryEdit]:
    review = file.result.review
    assert review is not None  # noqa: S101 - a changed file has been reviewed
    for entry in file.pruned:
        yield EntryEdit(review=review, before=entry, after=None, warnings=(_STATE_NOT_READ,))
    audits = {(audit.address, audit.version): audit for audit in file.other_audits}
    for fix in file.fixes:
        before, old_audit = fix.previous, None
        if before is not None:
            old_audit = audits.get((before.address, before.version))
        # A deleted entry that returns at its committed version is new to the file.
        if fix.before is None and before is not None and before.version == fix.after.version:
            before = None
        details = []
        if fix.replaces:
            details.append(f"replaces {fix.replaces}")
        yield EntryEdit(
            review=review,
            before=before,
            after=fix.after,
            old_audit=old_audit,
            had_edited_version=fix.had_edited_version,
            removed=fix.removed,
            details=tuple(details),
            warnings=fix.warnings,
            coded_warnings=tuple(fix.describe_problems()),
            constraints=tuple(edit for edit in file.constraint_edits if edit.address == fix.after.address),
        )


def _describe_lags(files: Iterable[FixedFile], names: ProviderNames, options: RepeatedOptions) -> Iterator[str]:
    """Say which upgrades a mirror has held back, or may have."""
    uses: defaultdict[MirrorLag, list[tuple[ProviderAddress, str]]] = defaultdict(list)
    for file in files:
        for address, lag in file.lags:
            uses[lag].append((address, file.result.path))
    for lag, group in uses.items():
        providers = summarize_names(dict.fromkeys(names.get(address, address) for address, _ in group), _MAX_PROVIDERS)
        yield f"{providers}: {lag.message}"
        if lag.hint:
            yield f"   = help: {complete_commands(lag.hint, (path for _, path in group), options)}"


def describe_skipped_versions(files: Iterable[FixedFile], names: ProviderNames) -> Iterator[str]:
    """Name the versions that were too new or denied, with the roots that skipped them."""
    paths: defaultdict[tuple[ProviderAddress, tuple[Version, ...], str], list[str]] = defaultdict(list)
    for file in files:
        for address, versions in file.too_new.items():
            paths[address, versions, "younger than the policy's `min_age_days`"].append(file.result.path)
        for address, versions in file.denied.items():
            paths[address, versions, "denied by the policy"].append(file.result.path)
    for (address, versions, reason), roots in paths.items():
        listed = summarize_names(versions, _MAX_EXAMPLES)
        yield f"{names.get(address, address)}: skipped {listed}, {reason} ({_format_roots(roots)})"


def describe_next_steps(files: Sequence[FixedFile], *, has_named_sources: bool) -> Iterator[str]:
    """Name the initialised roots in which other commands fail until `init` runs again."""
    roots_by_command: defaultdict[str, list[str]] = defaultdict(list)
    for file in files:
        for root in file.outdated_roots:
            commands = f"`{root.command} init`"
            if root.has_outdated_module:
                commands = f"`{root.command} get -update` and {commands}"
            roots_by_command[commands].append(root.path)
    for commands, roots in roots_by_command.items():
        place = "" if roots == ["."] else f" in {summarize_names(roots, _MAX_EXAMPLES)}"
        yield f"Run {commands}{place} to install the newly locked providers."
    # Another machine, such as a CI runner, may have a mirror that this CLI configuration does not name.
    codes = {problem.code for file in files for fix in file.fixes for problem in fix.problems}
    if roots_by_command and has_named_sources and ProblemCode.MIRROR_NOT_QUERIED not in codes:
        yield "If you install from a mirror, add the new releases to it first, as `fill-mirror` does."


def _count_outcomes(files: Sequence[FixedFile]) -> str:
    """Count each file once. Return nothing if the number of changed files says as much."""
    counts = Counter(map(_classify_outcome, files))
    if len(files) <= 1 or counts.keys() <= {_Outcome.UPGRADED, _Outcome.UNCHANGED, _Outcome.HELD}:
        return ""
    singular = {_Outcome.REVIEW: "needs review"}
    present = (outcome for outcome in _Outcome if counts[outcome])
    listed = ", ".join(format_count(counts[outcome], singular.get(outcome, outcome), outcome) for outcome in present)
    return f"Of {len(files)} lock files: {listed}"


def _classify_outcome(file: FixedFile) -> _Outcome:
    if any(problem.code is ProblemCode.NOT_WRITTEN for problem in file.result.problems):
        return _Outcome.NOT_WRITTEN
    if file.result.exit_code is ExitCode.INCOMPLETE:
        return _Outcome.INCOMPLETE
    if file.result.exit_code is not ExitCode.OK:
        return _Outcome.REVIEW
    if file.after is None and file.too_new:
        return _Outcome.WAITING
    if file.after is None:
        return _Outcome.HELD if file.holds else _Outcome.UNCHANGED
    if file.before is None:
        return _Outcome.CREATED
    kinds = {edit.kind for edit in _list_entry_edits(file)}
    if EditKind.DOWNGRADED in kinds:
        return _Outcome.DOWNGRADED
    if EditKind.UPGRADED in kinds:
        return _Outcome.UPGRADED
    return _Outcome.REPAIRED


def _format_roots(paths: Sequence[str]) -> str:
    names = summarize_roots(paths, _MAX_EXAMPLES)
    return names if len(paths) <= _MAX_EXAMPLES else f"{len(paths)} roots: {names}"
