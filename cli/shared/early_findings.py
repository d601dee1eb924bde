"""Print findings on stderr, one line each, before the report of `check` is ready."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Final

from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core.commands.check.partial_check import PartialCheck, ProblemGroup
from lockwarden.core.reports.model.findings import LocatedFinding
from lockwarden.core.values.problem_faults import RELEASE_MISMATCH
from lockwarden.core.values.text.amounts import format_count

_MAX_LINES: Final = 20
"""One cause, such as a wrong key, can fail hundreds of releases."""


class EarlyFindings:
    """Implements `CheckObserver`."""

    def __init__(self, *, has_cache: bool) -> None:
        self._has_cache = has_cache
        self._check: PartialCheck | None = None
        self._error_count = 0
        self._mismatches: set[tuple[str, str]] = set()

    def start(self, check: PartialCheck) -> None:
        self._check = check

    def show_errors(self, errors: Sequence[ProblemGroup]) -> None:
        for error in errors:
            if self._repeats_mismatch(error[0]):
                continue
            self._error_count += 1
            if self._error_count <= _MAX_LINES:
                _print_problem(error)
            elif self._error_count == _MAX_LINES + 1:
                print_diagnostic("there are more errors. The report will list them all", prefix="lockwarden: ")

    def _repeats_mismatch(self, located: LocatedFinding) -> bool:
        """A stale registry has the same error for each platform, which would use up the lines."""
        if located.finding.code not in RELEASE_MISMATCH.causes:
            return False
        key = located.release, located.finding.code
        is_repeated = key in self._mismatches
        self._mismatches.add(key)
        return is_repeated

    @contextmanager
    def report_interruption(self) -> Iterator[None]:
        """If a signal ends the block, print the findings so far and say that they are incomplete."""
        try:
            yield
        except SystemExit:
            # After SIGHUP, the terminal is gone. That must not change the exit code.
            with suppress(OSError):
                self._print_interruption()
            raise

    def _print_interruption(self) -> None:
        problems: Sequence[ProblemGroup] = ()
        if self._check is not None:
            problems = self._check.list_problems()
        if problems:
            print_diagnostic("findings so far:", prefix="lockwarden: ")
        for problem in problems[:_MAX_LINES]:
            _print_problem(problem)
        if omitted := problems[_MAX_LINES:]:
            print_diagnostic(f"{format_count(len(omitted), 'more finding')} not shown", prefix="lockwarden: ")

        hint = "run the command again"
        if self._has_cache:
            hint += ". Finished downloads are kept in the cache"
        print_diagnostic(
            "interrupted. The check is incomplete, and no report was written", hint=hint, prefix="lockwarden: "
        )


def _print_problem(findings: ProblemGroup) -> None:
    first = findings[0]
    location = first.path
    if first.finding.line:
        location += f":{first.finding.line}"

    message = _summarize(first)
    if first.release:
        message = f"{first.release}: {message}"
    if other_files := {located.path for located in findings} - {first.path}:
        message += f" (also in {format_count(len(other_files), 'other file')})"
    print_diagnostic(f"{message} [{first.finding.code}]", prefix=f"{location}: {first.finding.severity}: ")


def _summarize(located: LocatedFinding) -> str:
    """Return the message. For bad hashes, return the report's short phrase instead of a digest."""
    from lockwarden.core.reports.model.hash_concerns import describe_bad_hashes

    if located.provider is not None:
        for concern in describe_bad_hashes(located.provider, ()):
            if any(hash_.text == located.finding.subject for hash_ in concern.hashes):
                return concern.phrase
    return located.finding.message
