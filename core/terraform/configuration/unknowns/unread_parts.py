"""Describe a part of a configuration that could not be read, so that a change to it can still be noticed."""

from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.terraform.configuration.parsing.syntax import ParserLimitProblem, UnreadableProblem


class UnreadPart(Struct, frozen=True, kw_only=True):
    """Anything unread except a call to a remote module, which is an `UnreadCall`."""

    reason: str
    path: str = ""
    line: int = 0
    origin: str = ""
    """Identifies the part in any revision, and includes the expressions and files that it is computed from.

    Empty if nothing is known to be missing. May contain secrets.
    """
    input_path: str = ""
    """The file or directory that could not be read. Only Git can tell whether it changed."""
    cause: str = ""
    """The error of reading that path, without its name."""
    is_missing: bool = False
    """Whether that path is a module's directory without files, as in a submodule that is not checked out."""
    is_absent: bool = False
    """Whether no submodule or download explains the missing directory, so that the `source` is probably mistyped."""
    is_template: bool = False
    """Whether the part is a `generate` block that we cannot evaluate. Many units often share one."""
    hides_requirements: bool = False
    """Whether that block writes `required_providers` with a `version`, in a part that was not read."""
    has_syntax_error: bool = False
    """Whether the parser stopped within the file. With `is_over_limit`, the file may be valid."""
    is_over_limit: bool = False
    """Whether the part is beyond a limit on modules or calls, or on a file's tokens or nesting."""
    is_computed_version: bool = False
    """Whether the part is only the `version` of one known provider."""
    variable: str = ""
    """The name of the root's variable, if the part is the value that is assigned to it."""

    @property
    def may_hide_constraints(self) -> bool:
        return self.has_syntax_error or self.hides_requirements or self.is_absent

    @property
    def is_only_a_value(self) -> bool:
        return self.is_computed_version or bool(self.variable)


def describe_unread_path(path: Path, reason: str, *, cause: str = "", line: int = 0) -> UnreadPart:
    name = str(path)
    return UnreadPart(reason=reason, path=name, line=line, origin=name, input_path=name, cause=cause or reason)


def add_parse_failure(part: UnreadPart, problem: UnreadableProblem) -> UnreadPart:
    """Record whether a syntax error or a limit of the parser is the reason why the part was not read."""
    return replace(part, has_syntax_error=bool(problem.line), is_over_limit=isinstance(problem, ParserLimitProblem))
