"""Rewrite a version constraint so that it allows a version, in the style that its author chose."""

import re
from collections.abc import Iterable
from functools import lru_cache
from typing import Final

from lockwarden.core.values.constraints import Operator, Term, VersionConstraints
from lockwarden.core.values.versions import Version

_VERSION: Final = re.compile(r"(?P<numbers>[0-9]+(?:\.[0-9]+)*)\S*")
_NEVER_EDITED: Final = frozenset({Operator.AT_LEAST, Operator.GREATER, Operator.NOT_EQUAL})
"""These say which releases are known not to work. The others only say which have not been tried."""


def has_editable_term(constraints: VersionConstraints) -> bool:
    return any(term.operator not in _NEVER_EDITED for term in constraints.terms)


def can_be_edited_for(constraints: VersionConstraints, version: Version) -> bool:
    """Return whether only editable terms exclude the version."""
    return all(term.allows(version) for term in constraints.terms if term.operator in _NEVER_EDITED)


@lru_cache(maxsize=4096)  # Every root of a repository has the same few constraints.
def edit_constraint(text: str, version: Version) -> str:
    """Change the numbers of the terms that exclude the version. `text` must be valid.

    The result still excludes the version if a term that is never edited does.
    """
    return ",".join(_edit_term(piece, version) for piece in text.split(","))


def _edit_term(text: str, version: Version) -> str:
    match = _VERSION.search(text)
    if match is None:
        return text  # The space after a trailing comma.
    (term,) = VersionConstraints.parse(text).terms
    if term.allows(version) or term.operator in _NEVER_EDITED:
        return text
    length = len(match["numbers"].split("."))
    return text[: match.start()] + _choose_boundary(term, length, version) + text[match.end() :]


def _choose_boundary(term: Term, length: int, version: Version) -> str:
    # These take the full version, because `1.3` and `<= 1.3` reject 1.3.1.
    if term.operator in {Operator.EQUAL, Operator.AT_MOST}:
        return str(version)

    numbers = [version.major, version.minor, version.patch]
    if term.operator is Operator.LESS:
        # `< 2.0` guards a major version and `< 1.3.0` a minor one, so the new bound moves at the same place.
        old_numbers = (term.boundary.major, term.boundary.minor, term.boundary.patch)
        place = max((index for index, number in enumerate(old_numbers) if number), default=0)
        leading = [*numbers[:place], numbers[place] + 1]
    else:
        # The length of `~>` decides which number may grow. That number starts at 0, unless it is the only one.
        leading = numbers[: max(length - 1, 1)]
    zeros = [0] * (length - len(leading))
    return ".".join(map(str, leading + zeros))


@lru_cache(maxsize=4096)
def is_below(text: str, version: Version) -> bool:
    """Return whether the constraint excludes the version for being too old."""
    terms = VersionConstraints.parse(text).terms
    return any(version < term.boundary and not term.allows(version) for term in terms)


def exceeds_ceiling(terms: Iterable[Term], version: Version) -> bool:
    """Return whether a `<` bound inside a major version excludes the version.

    `< 7.0` only guards against the next major version, but a team writes `< 6.45.0` because 6.45.0 is broken.
    """
    bounds = (term.boundary for term in terms if term.operator is Operator.LESS and not term.allows(version))
    return any(bound.minor or bound.patch for bound in bounds)


def text_allows(text: str, version: Version) -> bool:
    """Ignore the pre-release rule, which applies to all of a provider's constraints together."""
    return all(term.allows(version) for term in VersionConstraints.parse(text).terms)


@lru_cache(maxsize=4096)
def combine_texts(texts: frozenset[str]) -> VersionConstraints:
    return VersionConstraints.from_terms(term for text in texts for term in VersionConstraints.parse(text).terms)
