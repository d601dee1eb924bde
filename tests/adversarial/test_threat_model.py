"""The scenario index lists only tests that exist."""

import re
from pathlib import Path

TESTS = Path(__file__).parents[1]
DOCUMENT = TESTS / "adversarial" / "README.md"


def test_every_listed_test_exists() -> None:
    listed = re.findall(r"`(?:(\w+): )?(test_\w+)`", DOCUMENT.read_text(encoding="utf-8"))
    assert len(listed) > 50
    sources = {
        directory: "".join(path.read_text(encoding="utf-8") for path in (TESTS / directory).rglob("test_*.py"))
        for directory in {directory or "adversarial" for directory, _ in listed}
    }
    defined = {directory: set(re.findall(r"def (test_\w+)\(", text)) for directory, text in sources.items()}
    assert [name for directory, name in listed if name not in defined[directory or "adversarial"]] == []


def test_scenario_ids_are_unique() -> None:
    ids = re.findall(r"^\| ([A-Z]\d+) \|", DOCUMENT.read_text(encoding="utf-8"), re.MULTILINE)
    assert len(ids) == len(set(ids)) >= 44
