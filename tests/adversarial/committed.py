"""Helpers for tests that use HEAD as the base revision."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from adversarial.scene import BOTH, Answered

Commit = Callable[[], None]
"""The type of the `commit` fixture."""
BASE: Final = ("--base", "HEAD", *BOTH)


def message(done: Answered, name: str, code: str) -> str:
    """Return the message of a provider's problem with this code."""
    problems = {problem["code"]: str(problem["message"]) for problem in done.provider(name)["problems"]}
    assert code in problems, done.told
    return problems[code]
