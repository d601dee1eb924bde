"""Rules for which module calls can be pinned to an immutable source."""

from __future__ import annotations

from lockwarden.core.modules.model.listing import ListedCall
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.values.hints import Action, Hint

NOTHING_TO_PIN = frozenset({Pinning.LOCAL, Pinning.IMMUTABLE})
"""These calls are already fully pinned."""


def pinned_source(listed: ListedCall) -> str:
    """Return the immutable source to write, or an empty string if `find_pin_blocker` gives a reason."""
    return listed.resolution.pinned if isinstance(listed.resolution, Resolved) and not why_not_pinned(listed) else ""


def why_not_pinned(listed: ListedCall) -> str:
    """Return why a call cannot be pinned, or an empty string.

    A source that moved after it was locked is never pinned, because the new revision has not been accepted.
    """
    classification, resolution = listed.classified, listed.resolution
    if classification.pinning is Pinning.LOCAL:
        return "it is part of the package that calls it"
    if classification.pinning is Pinning.IMMUTABLE:
        return "its source cannot mean anything else as it is"
    if classification.pinning in {Pinning.UNKNOWN, Pinning.REFUSED}:
        return classification.reason
    if not listed.own:
        return "it stands in an installed module, which the client would replace"
    if resolution is None:
        return Hint("nobody asked what its source means today", Action.QUERY_MODULES)
    if isinstance(resolution, Unresolved):
        return f"what its source means today is not known: {resolution.reason}"
    entry = None if listed.held_against is None else listed.held_against.entry
    if entry is not None and entry.revision and entry.revision != resolution.revision:
        return "its source means something else than what was accepted; look at that first"
    if not resolution.pinned and classification.kind == "registry":
        return "the version of a registry is only a name; call what it leads to to pin it"
    if not resolution.pinned:
        return "its source cannot be written so that it means this and nothing else"
    if listed.call.span is None:
        return "its source is no plain text"
    return ""
