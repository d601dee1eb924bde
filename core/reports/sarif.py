"""Render SARIF 2.1.0 (OASIS, errata 01).

Most viewers hide notifications, so incomplete checks are also reported as warning results. An approved finding is both
suppressed and lowered to a note, for viewers that ignore suppressions.
"""

from __future__ import annotations

import hashlib
import posixpath
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import PurePosixPath
from typing import Final, TypeAlias
from urllib.parse import quote

from msgspec.structs import replace

from lockwarden.core.approvals.model import Approval
from lockwarden.core.modules.rules.review import placed
from lockwarden.core.reports.catalog.lookup import meaning_of
from lockwarden.core.reports.model.configuration_lines import ConfigurationJson
from lockwarden.core.reports.model.failures import Waiting, findings_once, paths_of
from lockwarden.core.reports.model.findings import Finding, LocatedFinding, findings_of_run, release_of
from lockwarden.core.reports.model.grouping import MOST_NAMED
from lockwarden.core.reports.model.incomplete_sources import OpenRequest, unanswered
from lockwarden.core.reports.model.json_text import Json, json_text
from lockwarden.core.reports.model.limits import first_of, shortened
from lockwarden.core.reports.model.module_findings import LocatedModuleFinding, findings_of_modules, lock_line
from lockwarden.core.reports.model.pending import group_by_key
from lockwarden.core.reports.model.policy_lines import by_standards
from lockwarden.core.reports.model.result import FileResult, RunResult, UsedConfiguration
from lockwarden.core.review.exit_codes import ExitCode, in_words
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.values.printable import reveal
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

Located: TypeAlias = LocatedFinding | LocatedModuleFinding
FINGERPRINT: Final = "lockwarden/v1"
"""Not `primaryLocationLineHash`: consumers compute that from the line's text and warn if it differs."""
MAX_TEXT: Final = 8_000
"""The maximum number of characters in a message."""
_MAX_LINES: Final = 40
_BACKSLASHES: Final = re.compile(r"\\+(?=[\[\]])")


def result_json(told: Located, *, rule_index: int, limit: int = MAX_TEXT) -> Json:
    """Build a result whose first line is self-contained, because some viewers show nothing else."""
    finding = told.finding
    subject = f" in {told.release}" if told.release else ""
    lines = first_of([f"{finding.name}{subject}: {finding.message}", *finding.lines], _MAX_LINES)
    result: Json = {
        "ruleId": finding.code,
        "ruleIndex": rule_index,
        "level": finding.severity.value,
        "message": message_json(*lines, limit=limit),
        "locations": [
            {
                "physicalLocation": {
                    "artifactLocation": {"uri": artifact_uri(told.path)},
                    "region": {"startLine": finding.line or 1},
                }
            }
        ],
        "partialFingerprints": {FINGERPRINT: _fingerprint(told)},
    }
    if finding.approval is not None:
        result["suppressions"] = [_suppression(finding.approval)]
    return result


def message_json(*lines: str, limit: int = MAX_TEXT) -> Json:
    """Build a message with control characters, links and placeholders escaped."""
    text = "\n".join(shortened(reveal(line), MAX_TEXT) for line in lines)
    text = shortened(text, limit).replace("{", "{{").replace("}", "}}")
    # Only `](` forms a link. Double any backslashes before a bracket so that they cannot cancel the escape.
    return {"text": _BACKSLASHES.sub(r"\g<0>\g<0>", text).replace("](", "\\](")}


def artifact_uri(path: str) -> str:
    """Return a `file:` URI for an absolute path, or else a URI that viewers resolve from the repository root."""
    quoted = quote(path.encode("utf-8", "surrogateescape" if _from_system(path) else "surrogatepass"))
    return f"file://{quoted}" if PurePosixPath(path).is_absolute() else quoted


def _from_system(path: str) -> bool:
    """Return whether every lone surrogate encodes a non-UTF-8 file name byte."""
    return all(not "\ud800" <= char <= "\udfff" or "\udc80" <= char <= "\udcff" for char in path)


def merged(told: Sequence[Located]) -> tuple[Located, ...]:
    """Merge findings with the same code, provider and location.

    Viewers identify a result by rule and location, and would silently drop the others.
    """
    groups: dict[tuple[str, str, str, int, str], list[Located]] = {}
    for located in told:
        finding = located.finding
        key = (located.path, located.about, finding.code, finding.line or 1, finding.subject)
        groups.setdefault(key, []).append(located)
    return tuple(_joined(group) for group in groups.values())


def _joined(group: Sequence[Located]) -> Located:
    first, *others = group
    lines = [*first.finding.lines]
    for located in others:
        lines += [located.finding.message, *located.finding.lines]
    return replace(first, finding=replace(first.finding, lines=tuple(dict.fromkeys(lines))))


def _fingerprint(told: Located) -> str:
    """Hash the provider, code and subject, so that the fingerprint survives line moves."""
    parts = f"{told.about}\0{told.finding.code}\0{told.finding.subject}"
    return hashlib.sha256(parts.encode("utf-8", "surrogatepass")).hexdigest()


def _suppression(approval: Approval) -> Json:
    until = f", until {approval.ends}"
    signed = "" if approval.signature is None else f"; signed by {approval.signature.who}"
    text = f"approved by {approval.by} on {approval.at:%Y-%m-%d}{until}: {approval.reason} ({approval}){signed}"
    return {"kind": "external", "status": "accepted", "justification": shortened(reveal(text), MAX_TEXT)}


SCHEMA: Final = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json"
MAX_RESULTS: Final = 5000
"""GitHub displays 5,000 results per run and rejects more than 25,000."""
MAX_NOTIFICATIONS: Final = 1000
MAX_SIZE: Final = 6_000_000
"""The total number of message characters. Each may take six bytes once escaped."""


def sarif_report(result: RunResult, *, version: str) -> str:
    """Render an ASCII SARIF log with one run."""
    module_findings = () if result.modules is None else findings_of_modules(result.modules)
    lock_findings: Sequence[Located] = findings_once(findings_of_run(result), result.files).told
    findings = _bounded(
        merged(_loudest_first((*lock_findings, *module_findings)) if module_findings else lock_findings)
    )
    rules = _rules(findings)
    max_length = min(MAX_TEXT, MAX_SIZE // max(1, len(findings)))
    rule_indexes = {rule["id"]: index for index, rule in enumerate(rules)}
    run: Json = {
        "tool": {"driver": {"name": "Lockwarden", "version": version, "rules": rules}},
        "invocations": [_invocation(result)],
        "results": [
            result_json(located, rule_index=rule_indexes[located.finding.code], limit=max_length)
            for located in findings
        ],
        "properties": {"standards": _standards(result)},
    }
    return json_text({"$schema": SCHEMA, "version": "2.1.0", "runs": [run]})


def _loudest_first(told: Iterable[Located]) -> Sequence[Located]:
    return sorted(told, key=lambda located: list(Severity).index(located.finding.severity))


def rooted(
    result: RunResult, root: str, directory: str, without_links: Callable[[str], str] = posixpath.normpath
) -> RunResult:
    """Make paths relative to the repository root, as SARIF viewers expect. Paths outside it are unchanged.

    Input paths are relative to `directory`. Both `root` and `directory` must be absolute and free of symlinks.
    """

    def relativize(path: str) -> str:
        absolute = posixpath.join(directory, path)
        candidates = (without_links(absolute), posixpath.normpath(absolute))
        inside = (
            posixpath.relpath(candidate, root)
            for candidate in candidates
            if posixpath.commonpath((root, candidate)) == root
        )
        return next(inside, path)

    files = tuple(replace(file, path=relativize(file.path)) for file in result.files)
    modules = None if result.modules is None else placed(result.modules, relativize)
    return replace(result, files=files, modules=modules)


def _standards(result: RunResult) -> list[Json]:
    locks = () if result.modules is None else result.modules.locks
    return [
        *(
            {"text": reveal(line), "uris": [artifact_uri(path) for path in paths]}
            for line, paths in by_standards(result).items()
        ),
        *({"text": reveal(f"module lock {lock_line(lock)}"), "uris": [artifact_uri(lock.path)]} for lock in locks),
    ]


def _bounded(told: Sequence[Located]) -> Sequence[Located]:
    """Keep the most severe findings, and replace the rest with one notice at their highest severity."""
    if len(told) <= MAX_RESULTS:
        return told
    included, omitted = told[: MAX_RESULTS - 1], told[MAX_RESULTS - 1 :]
    notice = Finding(
        code=ProblemCode.MORE_RESULTS,
        severity=omitted[0].finding.severity,
        message=f"{len(omitted)} more results omitted (highest severity: {omitted[0].finding.severity})",
        lines=("→ run `lockwarden check --format json` for all results",),
    )
    return (*included, LocatedModuleFinding(path=omitted[0].path, finding=notice))


def _rules(told: Iterable[Located]) -> list[Json]:
    """Build a rule for each reported code, at the highest severity of its results."""
    severities: dict[ProblemCode, Severity] = {}
    for located in told:
        code, severity = located.finding.code, located.finding.severity
        severities[code] = min(severities.get(code, severity), severity, key=list(Severity).index)
    return [_rule(code, severities[code]) for code in sorted(severities)]


def _rule(code: ProblemCode, severity: Severity) -> Json:
    description = meaning_of(code)
    return {
        "id": code,
        "shortDescription": message_json(f"{description.name[:1].upper()}{description.name[1:]}"),
        "fullDescription": message_json(description.help),
        "help": message_json(description.help),
        "defaultConfiguration": {"level": severity.value},
        "properties": {"tags": ["security", "supply-chain"]},
    }


def _invocation(result: RunResult) -> Json:
    """Describe the run. It is successful if every check completed, regardless of the findings."""
    files = result.files
    codes = [file.exit_code for file in files]
    module_findings = () if result.modules is None else findings_of_modules(result.modules)
    unreadable = any(code is ExitCode.UNUSABLE_INPUT for code in (*codes, result.exit_code))
    incomplete = (
        any(provider.incomplete for provider in _providers(files))
        or any(code is ExitCode.INCOMPLETE for code in codes)
        or any(located.finding.is_open for located in module_findings)
    )
    return {
        "executionSuccessful": not (unreadable or incomplete),
        "exitCode": int(result.exit_code),
        "exitCodeDescription": in_words(result.exit_code),
        "toolExecutionNotifications": [
            *_notifications(files),
            *({"level": "note", "message": message_json(skipped.message)} for skipped in result.left_out),
            *({"level": "note", "message": message_json(notice)} for notice in _not_looked_into(result)),
        ],
        **({} if result.configuration is None else {"properties": _properties(result.configuration)}),
    }


def _not_looked_into(result: RunResult) -> Iterator[str]:
    for listing in () if result.modules is None else result.modules.listings:
        if listing.not_installed:
            yield f"modules of {listing.path}: {listing.not_installed} not installed (nested calls not checked)"


def _properties(used: UsedConfiguration) -> Json:
    return {"configuration": ConfigurationJson.of(used)}


def _providers(files: Iterable[FileResult]) -> Iterator[ProviderReview]:
    for file in files:
        if file.review is not None:
            yield from file.review.providers


def _notifications(files: Iterable[FileResult]) -> list[Json]:
    notifications = [*_of_files(files)]
    included = notifications[:MAX_NOTIFICATIONS]
    if more := len(notifications) - len(included):
        included.append({"level": "warning", "message": message_json(f"{more} more notifications omitted")})
    return included


def _of_files(files: Iterable[FileResult]) -> Iterator[Json]:
    """Report unreadable files and open requests. A request shared by several providers is reported once."""
    requests: list[tuple[OpenRequest, Waiting]] = []
    for file in files:
        if file.unreadable:
            text = f"{file.path} cannot be read: {'; '.join(problem.message for problem in file.problems)}"
            yield _notification("error", text, [file.path])
            continue
        for provider in () if file.review is None else file.review.providers:
            if provider.waiting:
                yield _notification("warning", f"{release_of(provider)}: the audit has not finished", [file.path])
            requests += [(request, (file, provider)) for request in unanswered(provider, told=())]
    for request, affected in group_by_key(requests, lambda request: request.key).items():
        releases = tuple(dict.fromkeys(release_of(provider) for _, provider in affected))
        alone = len(releases) == 1
        text = f"{releases[0]}: {request.text}" if alone else f"{request.text}; for {', '.join(releases)}"
        yield _notification("warning", text, paths_of(affected)[:MOST_NAMED])


def _notification(level: str, text: str, paths: Iterable[str]) -> Json:
    locations = [{"physicalLocation": {"artifactLocation": {"uri": artifact_uri(path)}}} for path in paths]
    return {"level": level, "message": message_json(text), "locations": locations}
