"""Read the output of a command."""

import posixpath
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import Any

DIAGNOSTIC = re.compile(r"^(?:error|warning)\[([\w-]+)\].*(?:\n.+)*", re.MULTILINE)
_FOLDED_CODE = re.compile(r"\s\[([a-z]+(?:-[a-z]+)+)\]$", re.MULTILINE)
"""Ends the note of a warning that is printed as a part of another."""


@dataclass(frozen=True)
class Alert:
    """An error or a warning about one root."""

    code: str
    root: str
    text: str
    """Includes the provider's address, if the alert belongs to an entry."""
    entry: str = ""
    """The address of that entry."""
    is_error: bool = False

    def names(self, address: str) -> bool:
        namespace, name = address.split("/")[1:]
        return any(spelling in self.text for spelling in (f"{namespace}/{name}", f"{namespace}/*", "*/*"))


@dataclass(frozen=True)
class Run:
    arguments: tuple[str, ...]
    code: int
    text: str
    alerts: tuple[Alert, ...] = ()
    """From the JSON report, which only the judge reads."""
    verified: frozenset[tuple[str, str]] = frozenset()
    """The root and the address of each entry that the JSON report does not skip."""
    is_plain: bool = False
    """Whether a job ran `check` without options, which skips no entry."""

    @property
    def codes(self) -> set[str]:
        """The codes of the printed errors and warnings."""
        return set(DIAGNOSTIC.findall(self.text))

    def warns(self, codes: Collection[str], root: str, address: str = "") -> bool:
        """Return whether a printed error or warning with one of the codes names the root, and the provider if given."""
        return any(not address or alert.names(address) for alert in self.list_printed(codes, root))

    def list_printed(self, codes: Collection[str], root: str) -> list[Alert]:
        printed = {*self.codes, *_FOLDED_CODE.findall(self.text)}.intersection(codes)
        return [alert for alert in self.alerts if alert.code in printed and alert.root == root]


def read_verified(report: Any) -> Iterator[tuple[str, str]]:
    for file in report["lock_files"]:
        for provider in file["providers"]:
            yield _find_root(file["path"]), provider["address"]


def read_alerts(report: Any) -> Iterator[Alert]:
    for file in report["lock_files"]:
        yield from _read_problems(file["problems"], file["path"])
        for provider in file["providers"]:
            yield from _read_entry_alerts(provider, file["path"])
    for problem in report.get("unlocked_roots", ()):
        yield from _read_problems([problem], problem["path"])
    if rules := report.get("rules"):
        yield from _read_rule_alerts(rules)


def _read_entry_alerts(provider: Any, path: str) -> Iterator[Alert]:
    root, address = _find_root(path), provider["address"]
    yield from _read_problems(provider["problems"], path, address)

    # The JSON report has no problems for these.
    if any(row["outcome"] in {"refused", "not there"} for row in provider["coverage"]):
        yield Alert("install-fails", root, address, entry=address)
    verdicts = {row["verdict"] for row in provider["hashes"] if row["locked"] and not row["approval"]}
    for verdict in sorted(verdicts & {"disowned", "unexplained", "unchecked"}):
        yield Alert(verdict, root, address, entry=address, is_error=verdict != "unchecked")


def _read_problems(problems: list[Any], path: str, address: str = "") -> Iterator[Alert]:
    for problem in problems:
        if problem["severity"] != "note":
            text = f"{address} {_read_text(problem)}"
            yield Alert(problem["code"], _find_root(path), text, address, is_error=problem["severity"] == "error")


def _read_rule_alerts(rules: Any) -> Iterator[Alert]:
    """A problem of the rules is about several roots. Each governed root has its own reasons."""
    for problem in rules["problems"]:
        if problem["severity"] == "note":
            continue
        if problem["code"] in {"denial-not-applied", "denial-unchecked"}:
            for root in re.findall(r"[\w./]+", problem["details"][0].removeprefix("in ")):
                yield Alert(problem["code"], root, problem["message"])
            continue
        for outcome in rules["roots"]:
            text = " ".join(outcome["reasons"])
            if problem["code"] == "policy-weakened":
                text = _read_text(problem)
            if text:
                yield Alert(problem["code"], _find_root(outcome["path"]), text)


def _read_text(problem: Any) -> str:
    return " ".join([problem["message"], *problem.get("details", ())])


def _find_root(path: str) -> str:
    return posixpath.dirname(path) or "."
