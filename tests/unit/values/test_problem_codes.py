"""Every problem code is declared in the enum, used and documented."""

import ast
from collections.abc import Iterator
from functools import cache
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from typing import Final

import pytest

from lockwarden.core.authentication.archives.oddities import OddityCode
from lockwarden.core.reports.catalog.lookup import describe_problem_code, get_help_path
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.terraform.lockfile.summaries import LockFileSummary
from lockwarden.core.values.archive_faults import ArchiveFault, image_code, package_code
from lockwarden.core.values.code_meanings import Exit, Fix, Group, Ignore
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

ROOT: Final = Path(__file__).parents[3]
Nodes = tuple[ast.AST, ...]
CATALOG: Final = ROOT / "core" / "reports" / "catalog"
OTHER_CODE_CALLS: Final = frozenset(
    {"GitError", "OutsideRepositoryError", "UnknownRevisionError", "RegistryError", "_build_error"}
)
"""Callables whose `code` argument is not a problem code."""

IMAGE_PATHS: Final = (
    "core/sources/oci",
    "core/authentication/archives/tar.py",
    "core/authentication/archives/compression.py",
)
"""Modules that read image layers."""


def iter_modules(needle: str, *locations: str) -> Iterator[tuple[Path, Nodes]]:
    """Yield the modules that contain `needle`, except those in the problem catalog."""
    for location in locations:
        root = ROOT / location
        for path in [root] if root.is_file() else sorted(root.rglob("*.py")):
            if not path.is_relative_to(CATALOG) and needle in (text := read_source(path)):
                yield path, parse_nodes(text)


@cache
def read_source(path: Path) -> str:
    return path.read_text(encoding="utf-8")


@cache
def parse_nodes(text: str) -> Nodes:
    """Return a module's attribute, call and tuple nodes."""
    return tuple(node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.Attribute | ast.Call | ast.Tuple))


def members(enum: str, *locations: str) -> set[str]:
    """Return the names of the enum members used in the given files or directories."""
    return {
        node.attr
        for _, nodes in iter_modules(enum, *locations)
        for node in nodes
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id == enum
    }


def derived_codes() -> set[ProblemCode]:
    """Return the codes that are derived from other enums."""
    return {
        *(summary.code for summary in LockFileSummary),
        *(kind.code for kind in ChangeKind),
        *(ProblemCode(f"archive-{code}") for code in OddityCode if code is not OddityCode.NO_EXECUTABLE),
        *(package_code(ArchiveFault[name]) for name in members("ArchiveFault", "core/sources/cache")),
        *(image_code(ArchiveFault[name]) for name in members("ArchiveFault", *IMAGE_PATHS)),
    }


def test_every_code_is_used() -> None:
    used = {ProblemCode[name] for name in members("ProblemCode", "core", "cli", "tui")} | derived_codes()
    assert sorted(set(ProblemCode) - used) == []


@pytest.mark.parametrize(("prefix", "locations"), [("package", ("core/sources/cache",)), ("image", IMAGE_PATHS)])
def test_every_reachable_fault_has_own_code(prefix: str, locations: tuple[str, ...]) -> None:
    get_code = {"package": package_code, "image": image_code}[prefix]
    faults = {ArchiveFault[name] for name in members("ArchiveFault", *locations)}
    assert {fault: get_code(fault).value for fault in faults} == {fault: f"{prefix}-{fault}" for fault in faults}


def test_unreachable_fault_maps_to_package_failed() -> None:
    assert package_code(ArchiveFault.BROKEN_TAR) is image_code(ArchiveFault.NOT_ZIP) is ProblemCode.PACKAGE_FAILED


def test_every_archive_fault_is_used() -> None:
    assert members("ArchiveFault", "core", "cli") == set(ArchiveFault.__members__)


def test_every_lock_file_summary_is_used_with_unique_code() -> None:
    assert members("LockFileSummary", "core/terraform/lockfile") == set(LockFileSummary.__members__)
    assert len({summary.code for summary in LockFileSummary}) == len(LockFileSummary)
    assert LockFileSummary.MISSING_SOURCE_ADDR_FOR_PROVIDER.code.value == "missing-source-addr-for-provider"


def collect_severities() -> dict[ProblemCode, set[Severity]]:
    """Return the severities paired with each code in calls and 4-tuples in the source."""
    by_code: dict[ProblemCode, set[Severity]] = {}
    for _, nodes in iter_modules("ProblemCode", "core", "cli"):
        for node in nodes:
            pair: list[ast.expr] = []
            if isinstance(node, ast.Call):
                pair = [
                    keyword.value for name in ("code", "severity") for keyword in node.keywords if keyword.arg == name
                ]
            elif isinstance(node, ast.Tuple) and len(node.elts) == 4:
                pair = node.elts[:2]
            if len(pair) < 2:
                continue
            code, severity = (expr.attr if isinstance(expr, ast.Attribute) else "" for expr in pair)
            if code in ProblemCode.__members__ and severity in Severity.__members__:
                by_code.setdefault(ProblemCode[code], set()).add(Severity[severity])
    return by_code


def test_catalog_severity_matches_source() -> None:
    by_code = collect_severities()
    assert len(by_code) > 80
    for code, used in by_code.items():
        description = describe_problem_code(code)
        assert description.severity in used or description.severity_note, code
        assert used == {description.severity} or description.severity_note, code


def test_no_code_is_written_as_a_string() -> None:
    literals = {
        f"{path.relative_to(ROOT)}:{keyword.value.lineno}"
        for path, nodes in iter_modules("code=", "core", "cli", "tui")
        for call in nodes
        if isinstance(call, ast.Call) and _name(call) not in OTHER_CODE_CALLS
        for keyword in call.keywords
        if keyword.arg == "code"
        and isinstance(keyword.value, ast.Constant | ast.JoinedStr)
        and ast.unparse(keyword.value) != "None"
    }
    assert literals == set()


def test_generated_page_is_up_to_date() -> None:
    spec = spec_from_file_location("problem_codes_page", ROOT / "scripts" / "problem_codes.py")
    assert spec is not None
    assert spec.loader is not None
    script = module_from_spec(spec)
    spec.loader.exec_module(script)
    paths = (ROOT / "docs/problem-codes.md", *ROOT.glob("docs/problems/*"))
    pages = {str(path.relative_to(ROOT / "docs")): path.read_text(encoding="utf-8") for path in paths}
    assert pages == script.pages(), "run make problem-codes"
    for code in ProblemCode:
        page, _, anchor = get_help_path(code).partition("#")
        assert f"## `{anchor}`" in pages[page]


def _name(call: ast.Call) -> str:
    return call.func.id if isinstance(call.func, ast.Name) else getattr(call.func, "attr", "")


@pytest.mark.parametrize("meaning", [(), (Exit.NORMAL, Fix.REVIEW), (Exit.NORMAL, Ignore.ALLOWED, Group.DENIAL)])
def test_code_cannot_be_declared_without_its_decisions(meaning) -> None:
    with pytest.raises(TypeError, match="must declare"):
        ProblemCode.__new_member__(ProblemCode, "new-code", *meaning)


def test_reason_for_an_incomplete_result_cannot_be_ignored() -> None:
    assert [code for code in ProblemCode if code.is_incomplete and code.can_be_ignored] == []
