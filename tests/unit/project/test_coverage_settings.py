"""Files that need full coverage must not be omitted from tracing."""

import tomllib
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).parents[3]
COVERAGE: Final = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["tool"]["coverage"]
FILES: Final = [path.relative_to(ROOT).as_posix() for path in (ROOT / "core").rglob("*.py")]


def match_files(patterns: list[str]) -> set[str]:
    return {file for file in FILES if any(fnmatchcase(file, pattern) for pattern in patterns)}


def test_coverage_patterns_match_files_and_do_not_overlap() -> None:
    covered, omitted = COVERAGE["report"]["include"], COVERAGE["run"]["omit"]
    assert match_files(covered) & match_files(omitted) == set()
    assert [pattern for pattern in (*covered, *omitted) if not match_files([pattern])] == []
