"""Detect TUI test scenarios that are defined but never run."""

import ast
from collections.abc import Iterator
from pathlib import Path

TESTS = Path(__file__).parents[2]
FILES = sorted((TESTS / "tui").rglob("test_*.py")) + sorted((TESTS / "snapshots").rglob("test_*.py"))


def find_unused(source: str) -> Iterator[str]:
    """Yield the names of async functions that are never referenced in their scope."""
    tree = ast.parse(source)
    for scope in ast.walk(tree):
        if isinstance(scope, ast.Module | ast.FunctionDef):
            used = {node.id for node in ast.walk(scope) if isinstance(node, ast.Name)}
            yield from (
                child.name for child in scope.body if isinstance(child, ast.AsyncFunctionDef) and child.name not in used
            )


def test_every_scenario_is_used() -> None:
    assert len(FILES) > 30
    assert {
        path.name: unused for path in FILES if (unused := list(find_unused(path.read_text(encoding="utf-8"))))
    } == {}


def test_unused_scenario_is_detected() -> None:
    assert list(find_unused("async def one(d): ...\nasync def two(d): ...\ndef test(): drive(app, one)\n")) == ["two"]
    assert list(find_unused("def test():\n    async def scenario(d): ...\n    drive(app)\n")) == ["scenario"]
