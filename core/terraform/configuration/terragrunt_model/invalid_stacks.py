"""Tell which units a Terragrunt stack with a syntax error may run. It could replace any of their requirements."""

import os
import re
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from lockwarden.core.terraform.configuration.parsing.files import ConfigurationFiles
from lockwarden.core.terraform.configuration.parsing.names import GENERATED_STACK_DIRECTORY, STACK_FILE
from lockwarden.core.terraform.configuration.parsing.syntax import ParserLimitProblem, UnreadableProblem
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart


class InvalidStack(NamedTuple):
    directory: Path
    error: UnreadPart
    words: frozenset[str]
    """The words in the stack's file and in the invalid file, which may be an included one."""

    def may_run(self, directory: Path) -> bool:
        """Return whether the stack generates the directory, or has every name in the path to it."""
        if directory.is_relative_to(self.directory / GENERATED_STACK_DIRECTORY):
            return True
        names = _split_words(os.path.relpath(directory, self.directory))
        return bool(names) and names <= self.words


def describe_invalid_stack(
    directory: Path, path: Path, problem: UnreadableProblem, files: ConfigurationFiles
) -> InvalidStack:
    words: set[str] = set()
    for file in {path, directory / STACK_FILE}:
        with suppress(UnreadableProblem):
            words |= _split_words((files.read(file) or b"").decode(errors="replace"))
    is_over_limit = isinstance(problem, ParserLimitProblem)
    failure = "exceeds a limit" if is_over_limit else "has a syntax error"
    error = UnreadPart(
        reason=f"a Terragrunt stack that may run this unit {failure} in {path.name}: {problem.message}",
        path=str(path),
        line=problem.line,
        origin=str(path),
        input_path=str(path),
        has_syntax_error=True,
        is_over_limit=is_over_limit,
    )
    return InvalidStack(directory, error, frozenset(words))


def _split_words(text: str) -> set[str]:
    return set(re.findall(r"[\w-]+", text))
