"""Audit a registry's metadata files, version blacklist and signing keys, and re-verify a sample of packages."""

import os
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any, Final

import msgspec

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.extras.backfill.metadata.canonical import find_key_anomalies, is_canonical
from lockwarden.core.extras.backfill.metadata.checks import MetadataChecker, check_metadata_format, check_version_lists
from lockwarden.core.extras.backfill.metadata.cross_checks import CrossFileChecker
from lockwarden.core.extras.backfill.metadata.findings import MetadataFinding
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State
from lockwarden.core.extras.backfill.metadata.model import check_metadata_size, compute_package_key, read_metadata
from lockwarden.core.extras.backfill.metadata.plan import FillCounts, PlannedPackage
from lockwarden.core.extras.backfill.metadata.sampling import CONFIDENCE, Sampler, SampleTarget, compute_error_bound
from lockwarden.core.extras.backfill.metadata.spans import locate_metadata_spans
from lockwarden.core.extras.backfill.metadata_files import MetadataPath, find_metadata_files, read_metadata_bytes
from lockwarden.core.extras.backfill.registry_keys import check_registry_keys
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import MetadataError
from lockwarden.core.values.json_depth import check_json_depth
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count

_BLACKLIST: Final = "versions_blacklist.json"
_MISMATCH_STATES: Final = frozenset({State.CONFLICT, State.CHANGED, State.CORRUPT})


class MetadataAudit:
    """Collects the findings for one registry directory."""

    def __init__(self, directory: Path, *, display_path: str, now: datetime, sampler: Sampler | None = None) -> None:
        """`now` is in UTC. Raises InputError if the directory has no registry metadata."""
        self._directory = directory
        self._display_path = display_path
        self._now = now
        self._files = find_metadata_files(directory)
        self._root = _find_registry_root(directory, self._files)
        self._counts = FillCounts()
        self._sampler = sampler
        self._problems: dict[str, list[Problem]] = {}
        self._summaries: dict[str, str] = {}
        self._registry_problems: list[Problem] = []

    def check(self, verifier: SignatureVerifier | None) -> None:
        """Run the offline checks. Key contents are inspected only if a `verifier` is given."""
        cross_checker = CrossFileChecker()
        blacklist = _read_blacklist(self._root)
        for file in self._files:
            self._check_file(file, cross_checker, blacklist.get(file.provider, ()))
        providers = {metadata_file.provider for metadata_file in self._files if metadata_file.name}
        for path, finding in check_registry_keys(self._root, providers, verifier):
            if path is None:
                self._registry_problems.append(_to_problem(finding, None))
            else:
                self._add_problems(self._format_path(path), "key file", [_to_problem(finding, None)])

    def _check_file(self, file: MetadataPath, cross_checker: CrossFileChecker, blacklisted: Iterable[str]) -> None:
        name = self._format_path(file.path)
        try:
            data = read_metadata_bytes(file.path)
            metadata = read_metadata(data, name)
        except MetadataError as error:
            problem = Problem(
                code=ProblemCode.METADATA_UNREADABLE, severity=Severity.ERROR, message=error.message, hint=error.hint
            )
            self._add_problems(name, "", [problem])
            return
        self._counts.add(metadata)
        rules = MetadataChecker(metadata, namespace=file.namespace, name=file.name, now=self._now)
        canonical = is_canonical(data)
        findings = [
            *check_metadata_format(find_key_anomalies(data), canonical=canonical),
            *rules.check(),
            *check_version_lists(metadata, blacklisted),
            *cross_checker.check(name, metadata),
        ]
        if findings:
            summary = f"{format_count(len(metadata.listed_versions), 'version')}"
            self._add_problems(name, summary, _locate_findings(findings, data, name))
        if self._sampler is not None:
            self._sampler.add(name, file.provider, metadata)

    def _add_problems(self, name: str, summary: str, problems: Sequence[Problem]) -> None:
        self._problems.setdefault(name, []).extend(problems)
        self._summaries.setdefault(name, summary)

    def _format_path(self, path: Path) -> str:
        if not path.is_relative_to(self._directory):
            return path.as_posix()  # a key file outside the audited subdirectory
        relative_path = path.relative_to(self._directory).as_posix()
        return (
            f"{self._display_path.rstrip('/')}/{relative_path}"
            if self._display_path not in {"", "."}
            else relative_path
        )

    def add_sample(self, sample: Sequence[SampleTarget], lines: Mapping[str, JournalLine], seed: str) -> None:
        """Record the results of re-downloading a sample. `lines` is indexed by package key."""
        matches = mismatches = 0
        unchecked: list[str] = []
        for target in sample:
            line = lines.get(compute_package_key(target.url, target.shasum))
            if line is not None and line.state is State.DONE:
                matches += 1
                continue
            label = f"{target.subject.version} {target.subject.platform}"
            if line is not None and line.state in _MISMATCH_STATES:
                mismatches += 1
                finding = MetadataFinding(
                    code=ProblemCode.METADATA_SAMPLE_DIFFERS,
                    severity=Severity.ERROR,
                    message=f"{label}: the downloaded package does not match the metadata ({line.state}): "
                    f"{line.reason}",
                    hint="check whether the publisher replaced the package. If not, the backfill that wrote this "
                    "entry is unreliable, so recompute all h1 hashes and sizes that it wrote",
                )
                self._add_problems(target.path, "sampled", [_to_problem(finding, None)])
            else:
                reason = "not downloaded" if line is None else f"{line.state}: {line.reason}"
                unchecked.append(f"{target.subject.provider} {label}: {reason}")
        self._registry_problems += _report_sample(
            matches, mismatches, unchecked, seed, 0 if self._sampler is None else self._sampler.total
        )

    def build_result(self) -> RunResult:
        """Return the registry summary, followed by each file that has findings."""
        counts = self._counts
        summary = (
            f"{format_count(counts.files, 'metadata file')}, {format_count(counts.versions, 'version')} "
            f"({counts.filled_versions:,} with all h1 hashes and sizes, {counts.partial_versions:,} with only some), "
            f"{format_count(counts.targets, 'package')}"
        )
        files = [FileResult(path=self._display_path or ".", problems=tuple(self._registry_problems), checked=summary)]
        files += (
            FileResult(path=name, problems=tuple(problems), checked=self._summaries[name])
            for name, problems in self._problems.items()
        )
        return RunResult(sources=(), files=tuple(files))


def plan_sample_downloads(sample: Iterable[SampleTarget]) -> tuple[PlannedPackage, ...]:
    return tuple(
        PlannedPackage(
            key=compute_package_key(target.url, target.shasum),
            url=target.url,
            shasum=target.shasum,
            subjects=(target.subject,),
            claims=((target.h1, target.size),),
            estimate=target.size,
        )
        for target in sample
    )


def _report_sample(matches: int, mismatches: int, unchecked: Sequence[str], seed: str, total: int) -> Iterator[Problem]:
    checked = matches + mismatches
    if checked:
        error_bound = compute_error_bound(mismatches, checked)
        yield Problem(
            code=ProblemCode.METADATA_SAMPLED,
            severity=Severity.NOTE,
            message=f"{matches:,} of {format_count(checked, 'sampled package')} matched the metadata (drawn from "
            f"{total:,} with seed {seed}). With {CONFIDENCE:.0%} confidence, at most {error_bound:.2%} of all "
            "entries are wrong",
        )
    if not checked and not unchecked:
        yield Problem(
            code=ProblemCode.METADATA_SAMPLE_OPEN,
            severity=Severity.WARNING,
            message="no packages could be sampled, because no readable metadata file lists a package with `shasum`, "
            "`h1` and `size`",
            hint="run `lockwarden registry backfill` to add the missing h1 hashes and sizes",
        )
    if unchecked:
        more = f"; and {len(unchecked) - 1:,} more" if len(unchecked) > 1 else ""
        yield Problem(
            code=ProblemCode.METADATA_SAMPLE_OPEN,
            severity=Severity.WARNING,
            message=f"{format_count(len(unchecked), 'sampled package')} could not be checked: {unchecked[0]}{more}",
            hint=f"when the download servers are reachable, rerun with `--seed {seed}` to check the same sample",
        )


def _locate_findings(findings: Sequence[MetadataFinding], data: bytes, name: str) -> list[Problem]:
    """Convert findings to problems, with line numbers if the file is unambiguous."""
    try:
        spans = locate_metadata_spans(data, name)
    except MetadataError as error:
        format_finding = MetadataFinding(
            code=ProblemCode.METADATA_FORM, severity=Severity.ERROR, message=error.message, hint=error.hint
        )
        return [_to_problem(finding, None) for finding in (format_finding, *findings)]
    problems = []
    for finding in findings:
        line = None
        if finding.version is not None:
            version = spans[finding.version]
            line = version.line if finding.target is None else version.targets[finding.target].line
        problems.append(_to_problem(finding, line))
    return problems


def _to_problem(finding: MetadataFinding, line: int | None) -> Problem:
    return Problem(code=finding.code, severity=finding.severity, message=finding.message, hint=finding.hint, line=line)


def _find_registry_root(directory: Path, files: Iterable[MetadataPath]) -> Path:
    """Find the registry root, which may be above or below `directory`."""
    first = next((file.path for file in files if file.name), directory)
    for parent in first.parents:
        if parent.name.lower() == "providers":
            return parent.parent
    return directory


def _read_blacklist(root: Path) -> Mapping[str, list[str]]:
    """Return blacklisted versions by provider. The file is optional. Raises MetadataError if it is invalid."""
    path = root / _BLACKLIST
    versions: defaultdict[str, list[str]] = defaultdict(list)
    if not os.path.lexists(path):
        return versions
    try:
        data = read_metadata_bytes(path)
        check_metadata_size(data, str(path))
        check_json_depth(data)
        document: Any = msgspec.json.decode(data)
        for entry in document.get("providers") or ():
            versions[f"{entry['namespace']}/{entry['name']}".lower()].append(str(entry["version"]))
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError, AttributeError, KeyError, TypeError) as error:
        raise MetadataError(f"invalid version blacklist {path}: {error}") from error
    return versions
