"""No product code reads the text of a message or a hint, and only the planner replaces a hint."""

import ast
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
PROSE = {"message", "hint"}
SEARCHES = {"startswith", "endswith", "find", "index", "split", "partition", "replace", "removeprefix", "removesuffix"}
PATTERN_SEARCHES = {"search", "match", "fullmatch", "sub", "findall"}
NEW_STATEMENT = {"code", "message", "sentence", "detail", "reason"}
"""With one of these fields, `replace` makes another finding."""
MAY_SET_HINT = {
    "core/review/hints/planner.py",
    "core/review/coverage/chain.py",  # The rule itself, which completes a verdict before it returns it.
}


@cache
def parse_product() -> dict[str, list[ast.AST]]:
    paths = (path for package in ("core", "cli", "tui") for path in (ROOT / package).rglob("*.py"))
    sources = {path.relative_to(ROOT).as_posix(): path.read_text("utf-8") for path in paths}
    return {name: list(ast.walk(ast.parse(text))) for name, text in sources.items() if any(map(text.count, PROSE))}


def is_prose(node: ast.AST) -> bool:
    is_field = isinstance(node, ast.Attribute) and node.attr in PROSE
    return is_field or (isinstance(node, ast.Name) and node.id == "hint")


def reads_text(node: ast.AST) -> bool:
    if isinstance(node, ast.Compare):
        return isinstance(node.ops[0], ast.In | ast.NotIn) and is_prose(node.comparators[0])
    if not isinstance(node, ast.Call) or not isinstance(node.func, ast.Attribute):
        return False
    if node.func.attr in SEARCHES:
        return any(map(is_prose, (node.func.value, *node.args)))
    return node.func.attr in PATTERN_SEARCHES and any(map(is_prose, node.args))


def replaces_hint(node: ast.AST) -> bool:
    if not isinstance(node, ast.Call) or ast.unparse(node.func) != "replace":
        return False
    fields = {keyword.arg for keyword in node.keywords}
    return "hint" in fields and fields.isdisjoint(NEW_STATEMENT)


def find(is_wrong: Callable[[ast.AST], bool]) -> Iterator[tuple[str, int]]:
    for name, nodes in parse_product().items():
        yield from ((name, node.lineno) for node in filter(is_wrong, nodes))


@pytest.mark.parametrize(
    ("code", "rule"),
    [
        ('"pin" in problem.hint', reads_text),
        ('problem.message.startswith("the key")', reads_text),
        ("line.endswith(finding.message)", reads_text),
        ('re.sub("fix", "lock", hint)', reads_text),
        ('replace(problem, hint="")', replaces_hint),
    ],
)
def test_detection(code: str, rule: Callable[[ast.AST], bool]) -> None:
    assert any(map(rule, ast.walk(ast.parse(code))))


def test_no_code_reads_a_message_or_a_hint() -> None:
    assert list(find(reads_text)) == []


def test_only_the_planner_replaces_a_hint() -> None:
    assert [(name, line) for name, line in find(replaces_hint) if name not in MAY_SET_HINT] == []
