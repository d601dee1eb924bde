"""Describe the changes of a fix. The lines contain untrusted text, which callers must escape."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from typing import Final

from lockwarden.core.fix.model import EntryFix, FixedFile, Hold, MirrorLag
from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.model.suggested_commands import NO_OPTIONS, RepeatedOptions, complete_commands
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode, ProviderAddress, Version
from lockwarden.core.values.amounts import format_count, summarize_names

_MAX_EXAMPLES: Final = 3
_MAX_HOLDS: Final = 5
_PRUNED: Final = "removed, because the configuration does not require it"
_STATE_NOT_READ: Final = (
    "the state was not read. If it still has resources of this provider, `init -lockfile=readonly` will fail. "
    "In that case, restore the entry and run `apply` first"
)


class _Outcome(StrEnum):
    UPGRADED = "upgraded"
    REPAIRED = "repaired"
    CREATED = "created"
    HELD = "held by a constraint"
    WAITING = "held by the minimum age"
    UNCHANGED = "unchanged"
    INCOMPLETE = "incomplete"
    NOT_WRITTEN = "not written"
    REVIEW = "need review"


def describe_fixes(file: FixedFile, options: RepeatedOptions = NO_OPTIONS) -> Iterator[str]:
    if _is_only_reformatted(file):
        yield "reformatted the lock file; no versions or hashes changed"
    for entry in file.pruned:
        yield f"{entry.address}: {_PRUNED}"
        yield f"  warning: {_STATE_NOT_READ}"
    for fix in file.fixes:
        yield f"{fix.after.address}: {', '.join(_list_changes(fix))}"
        yield from (f"  removed {hash_} ({reason})" for hash_, reason in fix.removed.items())
        yield from (f"  warning: {complete_commands(note, [file.result.path], options)}" for note in fix.notes)


def summarize_fixes(files: Iterable[FixedFile], names: ProviderNames) -> Iterator[str]:
    """Describe each distinct change once, with the roots that it applies to."""
    paths: defaultdict[str, list[str]] = defaultdict(list)
    old_versions: defaultdict[str, set[Version]] = defaultdict(set)
    for file in files:
        if _is_only_reformatted(file):
            paths["reformatted"].append(file.result.path)
        for entry in file.pruned:
            paths[f"{entry.address}: {_PRUNED}"].append(file.result.path)
        for fix in file.fixes:
            name = names[fix.after.address]
            if fix.previous is not None and _is_upgrade(fix) and not fix.replaces:
                change = f"{name}: upgraded to {fix.after.version}{_mark_major(fix)}"
                old_versions[change].add(fix.previous.version)
            else:
                change = f"{name}: {', '.join(_list_changes(fix))}"
            removals = (f"{name}: removed {hash_} ({reason})" for hash_, reason in fix.removed.items())
            for line in (change, *removals):
                paths[line].append(file.result.path)
    for line in paths:
        old = f" from {summarize_names(sorted(old_versions[line]), _MAX_EXAMPLES)}" if line in old_versions else ""
        yield f"{line}{old} ({_format_roots(paths[line])})"


def summarize_warnings(files: Iterable[FixedFile], names: ProviderNames, options: RepeatedOptions) -> Iterator[str]:
    """Give each distinct warning once, with the roots that it applies to."""
    paths: defaultdict[str, list[str]] = defaultdict(list)
    for file in files:
        warnings = [f"{entry.address}: {_STATE_NOT_READ}" for entry in file.pruned]
        warnings += (f"{names[fix.after.address]}: " + note for fix in file.fixes for note in fix.notes)
        for warning in warnings:
            paths[warning].append(file.result.path)
    for warning, lock_files in paths.items():
        yield f"warning: {complete_commands(warning, lock_files, options)} ({_format_roots(lock_files)})"


def describe_lags(files: Iterable[FixedFile], names: ProviderNames, options: RepeatedOptions) -> Iterator[str]:
    """Say which upgrades a mirror has held back, or may have."""
    uses: defaultdict[MirrorLag, list[tuple[ProviderAddress, str]]] = defaultdict(list)
    for file in files:
        for address, lag in file.lags:
            uses[lag].append((address, file.result.path))
    for lag, group in uses.items():
        providers = summarize_names(dict.fromkeys(names.get(address, address) for address, _ in group), _MAX_HOLDS)
        yield f"{providers}: {lag.message}"
        if lag.hint:
            yield f"   = help: {complete_commands(lag.hint, (path for _, path in group), options)}"


def describe_holds(files: Iterable[FixedFile], names: ProviderNames, *, verbose: bool = False) -> Iterator[str]:
    """Point to the constraints that held an upgrade back, those that hold the most roots first."""
    holds: defaultdict[tuple[ProviderAddress, str, Version], list[Hold]] = defaultdict(list)
    for hold in (hold for file in files for hold in file.holds):
        holds[hold.address, hold.constraint, hold.newest].append(hold)
    ranked = sorted(holds.values(), key=len, reverse=True)
    listed = ranked if verbose else ranked[:_MAX_HOLDS]
    for group in listed:
        hold = group[0]
        locations = summarize_names(dict.fromkeys(item.location for item in group), None if verbose else 2)
        yield (
            f"{names[hold.address]}: `{hold.constraint}` holds {format_count(len(group), 'root')} below {hold.newest} "
            f"({locations})"
        )
    if omitted := len(ranked) - len(listed):
        yield f"{format_count(omitted, 'more constraint')} (`-v` lists them)"


def describe_skipped_versions(files: Iterable[FixedFile], names: ProviderNames) -> Iterator[str]:
    """Name the versions that were too new, with the roots that skipped them."""
    paths: defaultdict[tuple[ProviderAddress, tuple[Version, ...]], list[str]] = defaultdict(list)
    for file in files:
        for skipped in file.too_new.items():
            paths[skipped].append(file.result.path)
    for (address, versions), roots in paths.items():
        listed = summarize_names(versions, _MAX_EXAMPLES)
        yield f"{names[address]}: skipped {listed}, younger than the policy's `min_age_days` ({_format_roots(roots)})"


def describe_next_steps(files: Iterable[FixedFile], *, has_named_sources: bool = False) -> Iterator[str]:
    """Name the initialised roots in which other commands fail until `init` runs again."""
    roots_by_command: defaultdict[str, list[str]] = defaultdict(list)
    for file in files:
        for root in file.outdated_roots:
            roots_by_command[root.command].append(root.path)
    for command, roots in roots_by_command.items():
        place = "" if roots == ["."] else f" in {summarize_names(roots, _MAX_EXAMPLES)}"
        yield f"Run `{command} init`{place} to install the newly locked providers."
    # `--source` bypasses the CLI configuration, whose mirror may lack the new releases.
    if roots_by_command and has_named_sources:
        yield "If you install from a mirror, add the new releases to it first, as `fill-mirror` does."


def count_outcomes(files: Iterable[FixedFile]) -> str:
    """Return text such as "19 upgraded, 23 held by a constraint, 2 need review". Each file is counted once."""
    counts = Counter(map(_classify_outcome, files))
    singular = {_Outcome.REVIEW: "needs review"}
    return ", ".join(
        format_count(counts[outcome], singular.get(outcome, outcome), outcome)
        for outcome in _Outcome
        if counts[outcome]
    )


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
    if any(map(_is_upgrade, file.fixes)):
        return _Outcome.UPGRADED
    return _Outcome.REPAIRED


def _is_only_reformatted(file: FixedFile) -> bool:
    return file.after is not None and not file.fixes and not file.pruned


def _is_upgrade(fix: EntryFix) -> bool:
    return fix.previous is not None and fix.previous.version < fix.after.version


def _mark_major(fix: EntryFix) -> str:
    if fix.is_major:
        return " (major)"
    return ""


def _format_roots(paths: Sequence[str]) -> str:
    names = summarize_roots(paths, _MAX_EXAMPLES)
    return names if len(paths) <= _MAX_EXAMPLES else f"{len(paths)} roots: {names}"


def _list_changes(fix: EntryFix) -> Iterator[str]:
    before, after = fix.before, fix.after
    if fix.previous is not None and fix.previous.version != after.version:
        verb = "upgraded" if _is_upgrade(fix) else "downgraded"
        yield f"{verb} {fix.previous.version} → {after.version}{_mark_major(fix)}"
    elif before is None:
        yield f"added at {after.version}"
    else:
        if added := after.hash_set - before.hash_set:
            yield f"{format_count(len(added), 'hash', 'hashes')} added"
        if fix.removed:
            yield f"{format_count(len(fix.removed), 'hash', 'hashes')} removed"
        if before.constraints != after.constraints:
            yield "constraints updated"
    if fix.replaces and before is None:
        yield f"replacing {fix.replaces}"
