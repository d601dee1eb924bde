"""Add the roots to the commands of module findings.

`modules --lock` locks every module of its roots. Without a path, that includes the unreviewed modules of other roots.
"""

from collections import defaultdict
from collections.abc import Callable, Hashable, Sequence
from functools import cache
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.reports.model.module_findings import LocatedModuleFinding
from lockwarden.core.reports.model.module_lines import suggest_locking_together
from lockwarden.core.reports.model.reason_lines import HintLine, format_hint_line
from lockwarden.core.reports.model.suggested_commands import RepeatedOptions, complete_commands, needs_search
from lockwarden.core.values.hints import Command, find_remedy


def complete_module_findings(
    findings: Sequence[LocatedModuleFinding], options: RepeatedOptions
) -> list[LocatedModuleFinding]:
    """Give each finding its own command, followed by one for all roots with that problem if there are more."""
    sources = _list_sources_to_lock(findings)
    by_problem = _group_lock_files(findings, lambda _: None)
    by_call = _group_lock_files(findings, lambda located: (located.path, located.finding.line))
    by_sources = _group_lock_files(findings, lambda located: sources.get(located.root))

    @cache  # Hundreds of roots can share one command.
    def complete(
        hint: str, same_problem: frozenset[str], same_call: frozenset[str], same_sources: frozenset[str]
    ) -> list[str]:
        # Without a base, one short command covers all the reported modules.
        if not options.spares_other_roots:
            return [complete_commands(hint, same_problem, options)]

        # An S3 module is locked from an installed copy, which may be in another root. So also name the roots
        # that have exactly the same sources to lock, unless that needs `-r`. A shared call keeps its own roots.
        selected = same_call
        if len(same_call) == 1 and not needs_search(hint, same_sources, options):
            selected = same_sources

        hints = [complete_commands(hint, selected, options)]
        if selected != same_problem:
            hints.append(complete_commands(suggest_locking_together(len(same_problem)), same_problem, options))
        return hints

    completed = []
    for located, *groups in zip(findings, by_problem, by_call, by_sources, strict=True):
        if find_remedy(located.finding.hint, Command):
            completed.append(_set_hints(located, complete(located.finding.hint, *groups)))
        else:
            completed.append(located)
    return completed


def _list_sources_to_lock(findings: Sequence[LocatedModuleFinding]) -> dict[str, frozenset[str]]:
    sources: defaultdict[str, set[str]] = defaultdict(set)
    for located in findings:
        if find_remedy(located.finding.hint, Command):
            sources[located.root].add(located.source)
    return {root: frozenset(own) for root, own in sources.items()}


def _group_lock_files(
    findings: Sequence[LocatedModuleFinding], identify: Callable[[LocatedModuleFinding], Hashable]
) -> list[frozenset[str]]:
    """For each finding, return the lock files of all findings with the same code, command and key."""
    keys = [
        (located.finding.code, find_remedy(located.finding.hint, Command), identify(located)) for located in findings
    ]
    lock_files: defaultdict[Hashable, set[str]] = defaultdict(set)
    for key, located in zip(keys, findings, strict=True):
        lock_files[key].add(str(Path(located.root, LOCK_FILE_NAME)))
    groups = {key: frozenset(files) for key, files in lock_files.items()}
    return [groups[key] for key in keys]


def _set_hints(located: LocatedModuleFinding, hints: Sequence[str]) -> LocatedModuleFinding:
    details = (line for line in located.finding.lines if not isinstance(line, HintLine))
    return replace(located, finding=replace(located.finding, lines=(*details, *map(format_hint_line, hints))))
