"""Render GitHub Actions annotations, as one `::error` or `::warning` workflow command per line.

The escaping follows `ActionCommand.cs` in actions/runner, and the limits follow its `ExecutionContext.cs`.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.reports.ci.annotations import Annotation, build_annotations
from lockwarden.core.reports.ci.selection import put_repetitions_last
from lockwarden.core.reports.model.limits import truncate_lines, truncate_text
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.core.values.text.printable import escape_log_line

MAX_ANNOTATIONS: Final = 10
"""The runner keeps this many errors of a step, and this many warnings. It drops the others without notice."""
MAX_MESSAGE_LENGTH: Final = 4096
"""The runner cuts a message after this many UTF-16 code units."""
_MAX_LINE_LENGTH: Final = 900
"""The first line and the first hint fit in a message, even if every character takes two code units."""
_MAX_LINES: Final = 40
_MAX_LEADING_HINTS: Final = 5
_MAX_CODES: Final = 20
_MESSAGE_ESCAPES: Final = str.maketrans({"%": "%25", "\r": "%0D", "\n": "%0A"})
_PROPERTY_ESCAPES: Final = _MESSAGE_ESCAPES | str.maketrans({":": "%3A", ",": "%2C"})


def render_annotations(result: RunResult) -> str:
    """Render the errors and then the warnings. The result's paths must be relative to the repository."""
    annotations = build_annotations(result)
    commands: list[str] = []
    for severity in (Severity.ERROR, Severity.WARNING):
        selected = [annotation for annotation in annotations if annotation.severity is severity]
        commands += map(_format_command, _limit(selected))
    return "".join(f"{command}\n" for command in commands)


def _limit(annotations: Sequence[Annotation]) -> Sequence[Annotation]:
    """If the annotations of one severity do not fit, let the last one count the rest."""
    if len(annotations) <= MAX_ANNOTATIONS:
        return annotations
    # Ten findings with one code must not hide the only finding with another code, such as the cause of an outage.
    ordered = put_repetitions_last(annotations, lambda annotation: annotation.code)
    # The findings of the change still come first, even if they repeat a code.
    ordered.sort(key=lambda annotation: annotation.relevance)
    shown, omitted = ordered[: MAX_ANNOTATIONS - 1], ordered[MAX_ANNOTATIONS - 1 :]
    first = omitted[0]
    codes = summarize_names(dict.fromkeys(annotation.code for annotation in omitted), _MAX_CODES)
    count = Annotation(
        severity=first.severity,
        code=ProblemCode.MORE_RESULTS,
        location=first.location,
        message=f"{format_count(len(omitted), f'more {first.severity}')} did not fit in the annotations: {codes}",
        hints=("read the job summary or the text report for all results",),
    )
    return (*shown, count)


def _format_command(annotation: Annotation) -> str:
    location = annotation.location
    # The runner restores a line break in a property. It has no escape for other control characters or for `##[`.
    file = escape_log_line(f"file={location.path.translate(_PROPERTY_ESCAPES)}")
    properties = f"{file},line={location.line or 1},title=Lockwarden ({annotation.code})"
    return f"::{annotation.severity} {properties}::{_format_message(annotation).translate(_MESSAGE_ESCAPES)}"


def _format_message(annotation: Annotation) -> str:
    """Drop lines from the end until the message fits. The runner also copies the decoded lines to the log."""
    lines = [escape_log_line(line) for line in _iter_lines(annotation)]
    lines = [truncate_text(line, _MAX_LINE_LENGTH) for line in lines]
    count = _MAX_LINES
    while _measure(message := "\n".join(truncate_lines(lines, count))) > MAX_MESSAGE_LENGTH:
        count -= 1
    return message


def _iter_lines(annotation: Annotation) -> Iterator[str]:
    # The log shows no title, so the message repeats the code. No line starts with untrusted text.
    yield f"{annotation.code}: {annotation.message}"
    # Each root can have its own hint. Those must not push out the notes, which give the reason and count the roots.
    hints = [f"help: {hint}" for hint in annotation.hints]
    yield from hints[:_MAX_LEADING_HINTS]
    yield from (f"note: {note}" for note in annotation.notes)
    yield from hints[_MAX_LEADING_HINTS:]


def _measure(text: str) -> int:
    return len(text.encode("utf-16-le")) // 2
