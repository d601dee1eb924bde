"""Render JUnit XML (the Ant dialect), with a suite per lock file and a test case per provider.

A case fails on errors and is skipped if verification was only incomplete. Many consumers read only the first failure of
a case, so one failure lists all errors, most severe first.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final
from xml.etree import ElementTree as ET

from msgspec import Struct

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.modules.rules.review import ModuleReview
from lockwarden.core.reports.model.configuration_lines import describe_configuration
from lockwarden.core.reports.model.failures import FindingsOnce, findings_once
from lockwarden.core.reports.model.findings import Finding, findings_of_run
from lockwarden.core.reports.model.headline import headline
from lockwarden.core.reports.model.limits import first_of, shortened
from lockwarden.core.reports.model.module_findings import (
    LocatedModuleFinding,
    findings_of_listing,
    findings_of_lock,
    listing_headline,
    lock_line,
)
from lockwarden.core.reports.model.module_lines import call_name
from lockwarden.core.reports.model.policy_lines import standards_line
from lockwarden.core.reports.model.result import FileResult, RunResult, UsedConfiguration
from lockwarden.core.review.status import Answer
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.printable import inert, reveal
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

_ByProvider = dict[ProviderAddress, list[Finding]]

MODULES_CASE: Final = "the configuration and the module lock"
FILE_CASE: Final = "the lock file itself"
CHECKED_CASE: Final = "the file itself"
"""The case name for other inputs, such as registry metadata."""
_MAX_MESSAGE: Final = 2_000
_MAX_LINE: Final = 8_000
_MAX_LINES: Final = 2_000
_MAX_SIZE: Final = 6_000_000
"""The total number of characters. Each may take six bytes once escaped."""
_FEWEST: Final = 500


class _Case(Struct, frozen=True, kw_only=True):
    name: str
    findings: Sequence[Finding]
    broken: bool = False
    """An unreadable lock file is a JUnit error rather than a failure."""

    @property
    def loud(self) -> Sequence[Finding]:
        return [finding for finding in self.findings if finding.severity is Severity.ERROR]

    @property
    def open(self) -> Sequence[Finding]:
        return [finding for finding in self.findings if finding.is_open]


def junit_report(result: RunResult) -> str:
    """Render the report as ASCII XML. Other characters and CI log commands become character references."""
    root = ET.Element("testsuites", {"name": "lockwarden"})
    case_count = sum(1 + len(file.review.providers) for file in result.files if file.review is not None)
    max_length = max(_FEWEST, _MAX_SIZE // max(1, case_count))
    grouped = findings_once(findings_of_run(result), result.files)
    for file in result.files:
        _suite(root, file, grouped, result.configuration, max_length)
    if result.modules is not None:
        _module_suites(root, result.modules)
    if result.left_out:
        properties = ET.SubElement(root, "properties")
        for skipped in result.left_out:
            ET.SubElement(properties, "property", {"name": "left out", "value": reveal(skipped.message)})
    _count(root, root.iter("testcase"))
    ET.indent(root)
    text = ET.tostring(root, encoding="us-ascii", xml_declaration=True).decode("ascii")
    return f"{inert(text, spell=_reference)}\n"


def _reference(char: str) -> str:
    return f"&#{ord(char)};"


def _suite(root: ET.Element, file: FileResult, told: FindingsOnce, used: UsedConfiguration | None, room: int) -> None:
    suite = ET.SubElement(root, "testsuite", {"name": reveal(file.path)})
    if used is not None:
        properties = ET.SubElement(suite, "properties")
        value = reveal(describe_configuration(used))
        ET.SubElement(properties, "property", {"name": "configuration", "value": value})
    for case in _cases(file, told):
        _write(
            ET.SubElement(suite, "testcase", {"classname": reveal(file.path), "name": reveal(case.name)}), case, room
        )
    _count(suite, suite.iter("testcase"))
    if file.review is None and file.checked:
        ET.SubElement(suite, "system-out").text = reveal(headline(file))
    if file.review is not None:
        policy = f"checked with: {standards_line(file.review.standards)}"
        ET.SubElement(suite, "system-out").text = f"{reveal(headline(file))}\n{reveal(policy)}"


def _module_suites(root: ET.Element, review: ModuleReview) -> None:
    """Add a suite per module lock file and per configuration, with a case per module call."""
    locks = [(lock.path, headed(findings_of_lock(lock))) for lock in review.locks]
    suites = [(f"module lock {path}", path, cases, "") for path, cases in locks if cases]
    for listing in review.listings:
        passing: dict[str, list[Finding]] = {call_name(call): [] for call in listing.calls}
        cases = passing | headed(findings_of_listing(listing))
        suites.append((f"modules of {listing.path}", listing.path, cases, listing_headline(listing)))
    max_length = max(_FEWEST, _MAX_SIZE // max(1, sum(len(cases) for _, _, cases, _ in suites)))
    for name, classname, cases, summary in suites:
        suite = ET.SubElement(root, "testsuite", {"name": reveal(name)})
        for case, findings in cases.items():
            attributes = {"classname": reveal(classname), "name": reveal(f"module {case}" if case else MODULES_CASE)}
            _write(ET.SubElement(suite, "testcase", attributes), _Case(name=case, findings=findings), max_length)
        _count(suite, suite.iter("testcase"))
        lock_lines = [f"checked with: module lock {lock_line(lock)}" for lock in review.locks]
        ET.SubElement(suite, "system-out").text = "\n".join(map(reveal, [*([summary] if summary else []), *lock_lines]))


def headed(told: Iterable[LocatedModuleFinding]) -> dict[str, list[Finding]]:
    """Group findings by module call name. Findings without a call use the empty name."""
    groups: dict[str, list[Finding]] = {}
    for located in told:
        groups.setdefault(located.name, []).append(located.finding)
    return groups


def _count(element: ET.Element, found: Iterable[ET.Element]) -> None:
    cases = list(found)
    element.set("tests", str(len(cases)))
    for attribute, tag in (("failures", "failure"), ("errors", "error"), ("skipped", "skipped")):
        element.set(attribute, str(sum(case.find(tag) is not None for case in cases)))
    # Nothing is timed, but some consumers require the attribute.
    element.set("time", "0")


def _cases(file: FileResult, told: FindingsOnce) -> Iterator[_Case]:
    """Yield a case per provider, most severe first, then one for any file-level findings."""
    file_findings, by_provider = _grouped(file, told)
    if file.review is None:
        yield _Case(name=CHECKED_CASE if file.checked else FILE_CASE, findings=file_findings, broken=not file.checked)
        return
    versions = {provider.address: provider.entry.version for provider in file.review.providers}
    passing: _ByProvider = {address: [] for address in versions if address not in by_provider}
    for address, findings in (by_provider | passing).items():
        yield _Case(name=f"{address} {versions[address]}", findings=findings)
    if file_findings or not file.review.providers:
        yield _Case(name=FILE_CASE, findings=file_findings)


def _grouped(file: FileResult, told: FindingsOnce) -> tuple[list[Finding], _ByProvider]:
    """Return the file-level findings and the findings of each provider."""
    file_findings: list[Finding] = []
    by_provider: _ByProvider = {}
    for located in (candidate for candidate in told.told if candidate.file.path == file.path):
        group = file_findings if located.provider is None else by_provider.setdefault(located.provider.address, [])
        group.append(located.finding)
    for provider in () if file.review is None else file.review.providers:
        for problem in told.waiting.get((file.path, str(provider.address)), ()):
            by_provider.setdefault(provider.address, []).append(_pointer(problem))
    return file_findings, by_provider


def _pointer(problem: Problem) -> Finding:
    """Build a finding that points to a shared failure reported in another case."""
    source = f" from {problem.source}" if problem.source else ""
    message = f"no result{source}. See the test case “{FILE_CASE}” of the first affected file"
    return Finding(code=ProblemCode.INCOMPLETE, severity=Severity.WARNING, message=message)


def _write(element: ET.Element, case: _Case, room: int) -> None:
    element.set("time", "0")
    errors, unchecked = case.loud, case.open
    if case.broken:
        _outcome(element, "error", case.findings, room, otherwise=Answer.UNREADABLE)
    elif errors:
        _outcome(element, "failure", errors, room)
    elif unchecked:
        _outcome(element, "skipped", unchecked, room, typed=False)
    notices = (finding for finding in case.findings if finding.severity is not Severity.ERROR and not finding.is_open)
    rest = [] if case.broken else [*notices, *(unchecked if errors else ())]
    if rest:
        ET.SubElement(element, "system-out").text = _text(rest, room)


def _outcome(
    element: ET.Element,
    tag: str,
    findings: Sequence[Finding],
    room: int,
    *,
    typed: bool = True,
    otherwise: str = "",
) -> None:
    first = findings[0] if findings else None
    more = f" (and {len(findings) - 1} more)" if len(findings) > 1 else ""
    message = otherwise if first is None else f"{first.name}: {first.message}"
    child = ET.SubElement(element, tag, {"message": f"{shortened(reveal(message), _MAX_MESSAGE)}{more}"})
    if typed:
        child.set("type", reveal(first.code) if first is not None else tag)
    child.text = _text(findings, room)


def _text(findings: Iterable[Finding], room: int) -> str:
    lines = [line for finding in findings for line in _told(finding)]
    text = "\n".join(shortened(reveal(line), _MAX_LINE) for line in first_of(lines, _MAX_LINES))
    return shortened(text, room)


def _told(finding: Finding) -> Iterator[str]:
    location = "" if finding.line is None else f" (line {finding.line})"
    yield f"{finding.severity}: {finding.name}: {finding.message}{location}"
    yield from (f"  {line}" for line in finding.lines)
