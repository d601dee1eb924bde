"""Helpers for tests that use HEAD as the base revision."""

from collections.abc import Callable
from typing import Final

from adversarial.scene import BOTH, SceneResult

Commit = Callable[[], None]
"""The type of the `commit` fixture."""
BASE: Final = ("--base", "HEAD", *BOTH)


def message(result: SceneResult, name: str, code: str) -> str:
    """Return the message of a provider's problem with this code."""
    problems = {problem["code"]: str(problem["message"]) for problem in result.provider(name)["problems"]}
    assert code in problems, result.debug_output
    return problems[code]
