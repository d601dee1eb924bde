"""Hide the token in a URL that a suggested command passes to `--source`."""

from typing import Final

from lockwarden.core.values.urls.mirror_locations import SCHEME
from lockwarden.core.values.urls.tokens import hide_url_tokens

_MAX_ID_LENGTH: Final = 12
"""The digits of an AWS account. A GitLab project has fewer."""


def hide_source_token(word: str) -> str:
    """Any report can be published, for example as a pull request's body. A command with a hidden token is rejected."""
    if not SCHEME.match(word):
        return word
    typed, shown = word.split("/"), hide_url_tokens(word).split("/")
    # A secret that spans several segments leaves fewer of them, and none of its parts is an ID.
    if len(shown) == len(typed):
        for index, segment in enumerate(typed):
            if _is_numeric_id(segment):
                shown[index] = segment
    return "/".join(shown)


def _is_numeric_id(segment: str) -> bool:
    return segment.isdigit() and len(segment) <= _MAX_ID_LENGTH
