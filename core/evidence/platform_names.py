"""Suggestions for misspelled platform names."""

from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.values import Platform
from lockwarden.core.values.platforms import POPULARITY


def suggest_platform(platform: Platform, audit: Audit | None) -> str:
    """Return a similar platform name, or an empty string if there is none or `platform` is already known.

    This is only a suggestion: a platform may exist although no queried source lists it.
    """
    results = () if audit is None else audit.source_answers
    listed = frozenset[Platform]().union(*(result.platforms or () for result in results))
    if platform in listed or str(platform) in POPULARITY:
        return ""
    from difflib import get_close_matches

    matches = get_close_matches(str(platform).lower(), sorted({*map(str, listed), *POPULARITY}), n=1)
    return "".join(matches)


# Aliases for backward compatibility.
meant_platform = suggest_platform
