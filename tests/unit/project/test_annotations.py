"""Annotations can be read at run time. Textual reads those of every message handler and action."""

from pathlib import Path

ROOT = Path(__file__).parents[3]
SOURCE_DIRECTORIES = ("cli", "core", "demo", "tui", "src/lockwarden/api")


def test_module_with_imports_for_type_checkers_keeps_its_annotations_as_text() -> None:
    """Otherwise `inspect.signature` evaluates a name that was never imported, and raises NameError."""
    paths = [path for directory in SOURCE_DIRECTORIES for path in (ROOT / directory).rglob("*.py")]
    texts = {str(path.relative_to(ROOT)): path.read_text(encoding="utf-8") for path in paths}
    with_unimported_names = [name for name, text in texts.items() if "if TYPE_CHECKING:" in text]

    assert "tui/app.py" in with_unimported_names
    assert [name for name in with_unimported_names if "from __future__ import annotations" not in texts[name]] == []
