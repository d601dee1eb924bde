"""Audit a registry's metadata files, version blacklist and signing keys, and re-verify a sample of packages."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any, Final

import msgspec

from lockwarden.core.backfill.metadata_files import FoundMetadataFile, metadata_files, read_file
from lockwarden.core.backfill.registry_keys import key_findings
from lockwarden.core.registry_metadata.canonical import is_canonical, odd_keys
from lockwarden.core.registry_metadata.checks import MetadataFile, form_findings, listed_findings
from lockwarden.core.registry_metadata.cross_checks import AcrossFiles
from lockwarden.core.registry_metadata.findings import MetadataFinding
from lockwarden.core.registry_metadata.journal_lines import JournalLine, State
from lockwarden.core.registry_metadata.model import package_key, read_metadata
from lockwarden.core.registry_metadata.plan import Counts, PlannedPackage
from lockwarden.core.registry_metadata.sampling import CONFIDENCE, Sampled, Sampler, most_wrong
from lockwarden.core.registry_metadata.spans import spans_of
from lockwarden.core.reports.model.result import FileProblem, FileResult, RunResult
from lockwarden.core.signatures.verify import SignatureVerifier
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.errors import MetadataError
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

_BLACKLIST: Final = "versions_blacklist.json"
_DIFFERS: Final = frozenset({State.CONFLICT, State.CHANGED, State.CORRUPT})


class MetadataAudit:
    """Collects the findings for one registry directory."""

    def __init__(self, folder: Path, *, shown: str, now: datetime, sampler: Sampler | None = None) -> None:
        """`now` is in UTC. Raises InputError if the directory has no registry metadata."""
        self._folder = folder
        self._shown = shown
        self._now = now
        self._files = metadata_files(folder)
        self._root = _root(folder, self._files)
        self._counts = Counts()
        self._sampler = sampler
        self._problems: dict[str, list[FileProblem]] = {}
        self._checked: dict[str, str] = {}
        self._own: list[FileProblem] = []

    def check(self, verifier: SignatureVerifier | None) -> None:
        """Run the offline checks. Key contents are inspected only if a `verifier` is given."""
        cross_checker = AcrossFiles()
        blacklist = _blacklist(self._root)
        for file in self._files:
            self._check(file, cross_checker, blacklist.get(file.provider, ()))
        providers = {metadata_file.provider for metadata_file in self._files if metadata_file.name}
        for path, finding in key_findings(self._root, providers, verifier):
            if path is None:
                self._own.append(_problem(finding, None))
            else:
                self._add(self._name(path), "key file", [_problem(finding, None)])

    def _check(self, file: FoundMetadataFile, across: AcrossFiles, blacklisted: Iterable[str]) -> None:
        name = self._name(file.path)
        try:
            data = read_file(file.path)
            metadata = read_metadata(data, name)
        except MetadataError as error:
            problem = FileProblem(
                code=ProblemCode.METADATA_UNREADABLE, severity=Severity.ERROR, message=error.message, hint=error.hint
            )
            self._add(name, "", [problem])
            return
        self._counts.add(metadata)
        rules = MetadataFile(metadata, namespace=file.namespace, name=file.name, now=self._now)
        canonical = is_canonical(data)
        findings = [
            *form_findings(odd_keys(data), canonical=canonical),
            *rules.findings(),
            *listed_findings(metadata, blacklisted),
            *across.findings(name, metadata),
        ]
        if findings:
            summary = f"{counted(len(metadata.listed), 'version')}"
            self._add(name, summary, _placed(findings, data, name))
        if self._sampler is not None:
            self._sampler.add(name, file.provider, metadata)

    def _add(self, name: str, checked: str, problems: Sequence[FileProblem]) -> None:
        self._problems.setdefault(name, []).extend(problems)
        self._checked.setdefault(name, checked)

    def _name(self, path: Path) -> str:
        if not path.is_relative_to(self._folder):
            return path.as_posix()  # a key file outside the audited subdirectory
        relative_path = path.relative_to(self._folder).as_posix()
        return f"{self._shown.rstrip('/')}/{relative_path}" if self._shown not in {"", "."} else relative_path

    def add_sample(self, sample: Sequence[Sampled], lines: Mapping[str, JournalLine], seed: str) -> None:
        """Record the results of re-downloading a sample. `lines` is indexed by package key."""
        matches = mismatches = 0
        unchecked: list[str] = []
        for target in sample:
            line = lines.get(package_key(target.url, target.shasum))
            if line is not None and line.state is State.DONE:
                matches += 1
                continue
            label = f"{target.subject.version} {target.subject.platform}"
            if line is not None and line.state in _DIFFERS:
                mismatches += 1
                finding = MetadataFinding(
                    code=ProblemCode.METADATA_SAMPLE_DIFFERS,
                    severity=Severity.ERROR,
                    message=f"{label}: the downloaded package does not match the metadata ({line.state}): "
                    f"{line.reason}",
                    hint="recompute all values written by the same backfill run",
                )
                self._add(target.path, "sampled", [_problem(finding, None)])
            else:
                reason = "not downloaded" if line is None else f"{line.state}: {line.reason}"
                unchecked.append(f"{target.subject.provider} {label}: {reason}")
        self._own += _of_sample(
            matches, mismatches, unchecked, seed, 0 if self._sampler is None else self._sampler.total
        )

    def result(self) -> RunResult:
        """Return the registry summary, followed by each file that has findings."""
        counts = self._counts
        summary = (
            f"{counted(counts.files, 'metadata file')}, {counted(counts.versions, 'version')} "
            f"({counts.filled_versions:,} complete, {counts.partial_versions:,} partial), "
            f"{counted(counts.targets, 'target')}"
        )
        files = [FileResult(path=self._shown or ".", problems=tuple(self._own), checked=summary)]
        files += (
            FileResult(path=name, problems=tuple(problems), checked=self._checked[name])
            for name, problems in self._problems.items()
        )
        return RunResult(sources=(), files=tuple(files))


def packages_of(sample: Iterable[Sampled]) -> tuple[PlannedPackage, ...]:
    return tuple(
        PlannedPackage(
            key=package_key(target.url, target.shasum),
            url=target.url,
            shasum=target.shasum,
            subjects=(target.subject,),
            claims=((target.h1, target.size),),
            estimate=target.size,
        )
        for target in sample
    )


def _of_sample(agreeing: int, differing: int, open_: Sequence[str], seed: str, total: int) -> Iterator[FileProblem]:
    checked = agreeing + differing
    if checked:
        error_bound = most_wrong(differing, checked)
        yield FileProblem(
            code=ProblemCode.METADATA_SAMPLED,
            severity=Severity.NOTE,
            message=f"{agreeing:,} of {counted(checked, 'sampled package')} matched the metadata (drawn from "
            f"{total:,} with seed {seed}). With {CONFIDENCE:.0%} confidence, at most {error_bound:.2%} of all "
            "entries are wrong",
        )
    if not checked and not open_:
        yield FileProblem(
            code=ProblemCode.METADATA_SAMPLE_OPEN,
            severity=Severity.WARNING,
            message="nothing to sample: no package in the readable metadata has a checksum, an h1 hash and a size",
            hint="run `lockwarden registry backfill` to add the missing values",
        )
    if open_:
        more = f"; and {len(open_) - 1:,} more" if len(open_) > 1 else ""
        yield FileProblem(
            code=ProblemCode.METADATA_SAMPLE_OPEN,
            severity=Severity.WARNING,
            message=f"{counted(len(open_), 'sampled package')} could not be checked: {open_[0]}{more}",
            hint=f"retry with `--seed {seed}` when the servers are available",
        )


def _placed(findings: Sequence[MetadataFinding], data: bytes, name: str) -> list[FileProblem]:
    """Convert findings to problems, with line numbers if the file is unambiguous."""
    try:
        spans = spans_of(data, name)
    except MetadataError as error:
        format_finding = MetadataFinding(
            code=ProblemCode.METADATA_FORM, severity=Severity.ERROR, message=error.message, hint=error.hint
        )
        return [_problem(finding, None) for finding in (format_finding, *findings)]
    problems = []
    for finding in findings:
        line = None
        if finding.version is not None:
            version = spans[finding.version]
            line = version.line if finding.target is None else version.targets[finding.target].line
        problems.append(_problem(finding, line))
    return problems


def _problem(finding: MetadataFinding, line: int | None) -> FileProblem:
    return FileProblem(
        code=finding.code, severity=finding.severity, message=finding.message, hint=finding.hint, line=line
    )


def _root(folder: Path, files: Iterable[FoundMetadataFile]) -> Path:
    """Find the registry root, which may be above or below `directory`."""
    first = next((file.path for file in files if file.name), folder)
    for parent in first.parents:
        if parent.name.lower() == "providers":
            return parent.parent
    return folder


def _blacklist(root: Path) -> Mapping[str, list[str]]:
    """Return blacklisted versions by provider. The file is optional. Raises MetadataError if it is invalid."""
    path = root / _BLACKLIST
    versions: defaultdict[str, list[str]] = defaultdict(list)
    if not os.path.lexists(path):
        return versions
    try:
        document: Any = msgspec.json.decode(read_file(path))
        for entry in document.get("providers") or ():
            versions[f"{entry['namespace']}/{entry['name']}".lower()].append(str(entry["version"]))
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError, AttributeError, KeyError, TypeError) as error:
        raise MetadataError(f"invalid version blacklist {path}: {error}") from error
    return versions
