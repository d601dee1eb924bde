"""Word the list's rows about remote modules that were not read."""

from collections.abc import Iterable

from msgspec.structs import replace

from lockwarden.core.reports.model.concerns import Concern, convert_problem
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.hints import Action, suggests
from lockwarden.core.values.problem import Problem


def describe_unread_modules(review: Review) -> Concern | None:
    for problem in review.context.problems:
        if problem.code is ProblemCode.REQUIREMENTS_INCOMPLETE and problem.severity is Severity.NOTE:
            note = convert_problem(problem)
            if suggests(problem.hint, Action.FETCH_MODULES):
                phrase = "modules not downloaded, so their constraints are unchecked"
                return replace(note, phrase=phrase, subject=Action.FETCH_MODULES.name)
            return replace(note, phrase="some provider requirements could not be read")
    return None


def name_unread_modules(concerns: Iterable[Concern], problems: Iterable[Problem]) -> list[Concern]:
    """Add the module or its host to each phrase. The rows of different modules would otherwise look alike."""
    unread = (problem for problem in problems if problem.code is ProblemCode.MODULE_NOT_READ)
    subjects = {convert_problem(problem).keys: problem.subject for problem in unread}
    named = []
    for concern in concerns:
        phrase = concern.phrase
        if subject := subjects.get(concern.keys):
            phrase += f": {_shorten_source(subject)}"
        named.append(replace(concern, phrase=phrase))
    return named


def _shorten_source(source: str) -> str:
    """The end of a URL tells the modules apart. The detail pane has all of it."""
    _, is_url, location = source.partition("://")
    if not is_url:
        return source
    return location.partition("/")[2] or location
