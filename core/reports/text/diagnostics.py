"""Turn findings into diagnostics, reporting each cause once however many providers and files it affects."""

from __future__ import annotations

import os
import shlex
from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.reports.model.findings import Finding, LocatedFinding
from lockwarden.core.reports.model.grouping import MAX_LISTED_PATHS, ProviderNames
from lockwarden.core.reports.model.incomplete_sources import collect_causes
from lockwarden.core.reports.model.limits import shorten_source_line
from lockwarden.core.reports.model.pending import collect_failures, identify_reasons, list_unreported_requests
from lockwarden.core.reports.model.report import Location, ReportDiagnostic
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.coverage import collect_findings_with_coverage
from lockwarden.core.review.verdicts.reasons import ReasonKind, Tone
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.core.values.hints import add_fix_arguments

_MAX_EXAMPLES: Final = 3
_ROOT_MESSAGES: Final = {
    ProblemCode.REQUIREMENTS_INCOMPLETE: "some provider requirements were not checked in {} root modules",
    ProblemCode.LOCK_FILE_MISSING: "{} root modules have no committed lock file",
}
"""Findings that are reported once per run, even if their reasons differ."""
_HASH_MESSAGES: Final = {
    ProblemCode.DISOWNED: "not in the signed checksums",
    ProblemCode.UNEXPLAINED: "not confirmed by any trusted registry or mirror",
    ProblemCode.UNCHECKED: "could not be checked",
    ProblemCode.APPROVED: "accepted by an approval",
}


def build_diagnostics(result: RunResult, names: ProviderNames, *, verbose: bool) -> list[ReportDiagnostic]:
    """Return the diagnostics of a run, most severe first."""
    groups: defaultdict[Hashable, list[LocatedFinding]] = defaultdict(list)
    for key, located in _iter_keyed_findings(result, verbose=verbose):
        if verbose or not _is_unrelated_note(located):
            groups[key].append(located)
    builder = _DiagnosticBuilder(result, names, verbose=verbose)
    diagnostics = [*map(builder.build, groups.values()), *_iter_module_diagnostics(result)]
    diagnostics += [
        ReportDiagnostic(severity=Severity.NOTE, code=None, message=skipped.message, from_loading=True)
        for skipped in result.left_out
    ]
    return sorted(diagnostics, key=lambda diagnostic: list(Severity).index(diagnostic.severity))


def _is_unrelated_note(located: LocatedFinding) -> bool:
    """Return whether this is a note on a provider that the change under review leaves alone."""
    review, provider = located.file.review, located.provider
    unchanged = review is not None and review.context.can_compare and provider is not None and not provider.changes
    return unchanged and located.finding.severity is Severity.NOTE


def _omit_rejected_observations(finding: Finding) -> Finding:
    """If a whole source is unusable, drop what it said about this hash, so that its hashes share one diagnostic."""
    unusable = {ReasonKind.SOURCE_FAILED, ReasonKind.SOURCE_NOT_QUERIED, ReasonKind.CHECKSUMS_UNUSABLE}
    if not any(reason.kind in unusable for reason in finding.reasons):
        return finding
    return replace(
        finding, reasons=tuple(reason for reason in finding.reasons if reason.kind is not ReasonKind.OBSERVATION)
    )


def _iter_keyed_findings(result: RunResult, *, verbose: bool) -> Iterator[tuple[Hashable, LocatedFinding]]:
    """Yield each finding with a key that is equal for findings that belong in one diagnostic."""
    for located in collect_findings_with_coverage(result):
        finding, provider = located.finding, located.provider
        if finding.severity is Severity.NOTE and (finding.is_change or finding.code is ProblemCode.PROVIDER_REMOVED):
            continue  # shown in the overview
        if finding.code in _ROOT_MESSAGES:
            yield (finding.code, finding.severity), located
            continue
        if provider is None:
            yield (finding.key, finding.hint, located.file.unreadable), located
            continue
        failures = {problem.cause: problem for problem in collect_failures(provider)}
        if finding.code is ProblemCode.INCOMPLETE and not provider.is_pending:
            for request in list_unreported_requests(provider):
                request_finding = replace(finding, message=request.text, hint=request.hint)
                yield request.key, replace(located, finding=request_finding)
        elif finding.code is ProblemCode.UNCHECKED:
            causes = [reason.cause for reason in finding.reasons]
            if causes and set(causes) <= collect_causes(provider.problems).intersection(failures):
                yield (causes[0], failures[causes[0]].severity), located
            else:
                finding = finding if verbose else _omit_rejected_observations(finding)
                yield identify_reasons(finding.reasons), replace(located, finding=finding)
        elif finding.code in {ProblemCode.MIRROR_ONLY, ProblemCode.ORIGIN_REQUIRED}:
            yield (finding.code, finding.message, finding.hint), located
        elif finding.cause in failures:
            yield (finding.cause, finding.severity), located
        else:
            content = finding.all_reasons or (finding.message, finding.hint)
            yield (provider.address, provider.entry.version, finding.code, finding.severity, content), located


def find_common_directories(files: Sequence[Path]) -> list[str]:
    """Return directories that contain all files. Absolute, relative and `..` paths are grouped separately."""
    groups: defaultdict[Hashable, list[Path]] = defaultdict(list)
    for file in files:
        groups[file.anchor, file.parts.count("..")].append(file.parent)
    return sorted({os.path.commonpath(directories) or "." for directories in groups.values()})


def _format_fix_arguments(group: Sequence[LocatedFinding]) -> str:
    """Return the arguments that select the group's lock files from the current directory."""
    files = [Path(located.file.path) for located in group]
    paths = sorted({str(file.parent if file.name == LOCK_FILE_NAME else file) for file in files})
    options = []
    if len(paths) > _MAX_EXAMPLES:
        options, paths = ["-r"], find_common_directories(files)
    paths = [] if paths == ["."] else [f"./{path}" if path.startswith("-") else path for path in paths]
    return shlex.join([*options, *paths])


def _iter_module_diagnostics(result: RunResult) -> Iterator[ReportDiagnostic]:
    if result.modules is None:
        return
    from lockwarden.core.reports.model.module_findings import collect_module_findings

    for located in collect_module_findings(result.modules):
        finding = located.finding
        source_line = finding.source_line or result.error_lines.get((located.path, finding.line or 0), "")
        yield ReportDiagnostic(
            severity=finding.severity,
            code=finding.code,
            message=f"{located.release}: {finding.message}" if located.name else finding.message,
            locations=(Location(located.path, finding.line, source_line),),
            notes=(f"source: {located.source}",) if located.source and not finding.source_line else (),
            hints=(finding.hint,) if finding.hint else (),
        )


class _DiagnosticBuilder:
    def __init__(self, result: RunResult, names: ProviderNames, *, verbose: bool) -> None:
        self._names = names
        self._verbose = verbose
        self._lines = {file.path: file.review.lock_file.data.split(b"\n") for file in result.files if file.review}

    def build(self, group: Sequence[LocatedFinding]) -> ReportDiagnostic:
        """Merge a group of problems, of hashes, or of one failure and the hashes that it left unchecked."""
        file_order = {path: index for index, path in enumerate(dict.fromkeys(located.path for located in group))}
        ordered = sorted(group, key=lambda located: (file_order[located.path], located.finding.line or 0))
        hashes = [located for located in ordered if located.finding.all_reasons]
        problems = [located for located in ordered if not located.finding.all_reasons]
        members = problems or hashes
        first, finding = members[0], members[0].finding
        limit = None if self._verbose else MAX_LISTED_PATHS if finding.severity is Severity.ERROR else _MAX_EXAMPLES
        hash_count = format_count(len(hashes), "hash", "hashes")
        if finding.code in _ROOT_MESSAGES and len(group) > 1:
            message = _ROOT_MESSAGES[finding.code].format(len(group))
            limit = limit and (MAX_LISTED_PATHS if finding.code is ProblemCode.LOCK_FILE_MISSING else limit)
            notes = [located.finding.message for located in members[:limit]]
        elif problems:
            message = finding.message
            notes = [f"{hash_count} left unchecked"] if hashes else []
        else:
            message = f"{hash_count} {_HASH_MESSAGES[ProblemCode.APPROVED if finding.approval else finding.code]}"
            notes = [*self._name_ambiguous_hashes(hashes[:limit]), *self._explain_verdict(finding, len(hashes))]

        providers = (located.provider for located in group if located.provider is not None)
        releases = [
            *dict.fromkeys(f"{self._names[provider.address]} {provider.entry.version}" for provider in providers)
        ]
        if len(releases) > 1:
            notes.append(f"affects {len(releases)} providers: {summarize_names(releases, limit)}")
        elif releases and first.release not in message:
            message = f"{releases[0]}: {message}"

        locations = [*dict.fromkeys(map(self._locate, members))]
        if omitted := len(locations) - len(locations[:limit]):
            files = format_count(len({location.path for location in locations}), "file")
            notes.append(f"occurs at {len(locations)} locations in {files} (`-v` shows {omitted} more)")
        hints = (finding.hint,) if finding.hint else self._iter_hash_hints(hashes[0]) if hashes else ()
        return ReportDiagnostic(
            severity=finding.severity,
            code=finding.code,
            message=message,
            locations=tuple(_drop_repeated_source(locations[:limit], finding.severity)),
            notes=tuple(dict.fromkeys(notes)),
            hints=tuple(add_fix_arguments(hint, _format_fix_arguments(group)) for hint in hints),
            from_loading=first.file.unreadable,
        )

    def _locate(self, located: LocatedFinding) -> Location:
        line, source = located.finding.line, located.finding.source_line
        if line is not None and not source:
            source = b"".join(self._lines.get(located.path, [])[line - 1 : line]).decode("utf-8", "surrogateescape")
        return Location(located.path, line, shorten_source_line(source))

    def _name_ambiguous_hashes(self, hashes: Sequence[LocatedFinding]) -> Iterator[str]:
        """Name the hashes that their source line does not identify, as in a one-line list."""
        for located in hashes:
            if self._locate(located).source_line.strip(' ",') != located.finding.subject:
                yield f"hash: {located.finding.subject}"

    def _explain_verdict(self, finding: Finding, hash_count: int) -> Iterator[str]:
        # Unchecked hashes are grouped by their deciding reasons, so the other reasons may differ between them.
        mixed = finding.code is ProblemCode.UNCHECKED and hash_count > 1
        for reason in finding.reasons if mixed else finding.all_reasons:
            if reason.tone is not Tone.ADVICE:
                yield reason.text
                yield from reason.evidence if self._verbose else ()

    def _iter_hash_hints(self, located: LocatedFinding) -> Iterator[str]:
        if located.finding.approval is None:
            yield from (reason.text for reason in located.finding.all_reasons if reason.tone is Tone.ADVICE)
        if located.finding.severity is Severity.ERROR and located.provider is not None:
            path = f"./{located.path}" if located.path.startswith("-") else located.path
            arguments = [self._names[located.provider.address], *([] if path == LOCK_FILE_NAME else [path])]
            yield f"for the evidence, run `lockwarden check --explain {shlex.join(arguments)}`"


def _drop_repeated_source(locations: Sequence[Location], severity: Severity) -> Iterator[Location]:
    """Show each distinct source line of an error, and only the first of a warning or note."""
    seen: set[str] = set()
    for location in locations:
        repeated = location.source_line in seen if severity is Severity.ERROR else bool(seen)
        seen.add(location.source_line)
        yield replace(location, source_line="") if repeated else location
