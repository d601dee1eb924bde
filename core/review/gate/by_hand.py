"""The way past the gate for a person's own decision. An import contract limits it to the TUI."""

from lockwarden.core.review.gate.model import PermittedContent


def permit_by_hand(data: bytes) -> PermittedContent:
    """Call this for content whose preview the user has confirmed.

    Each hash that it adds must have passed the gate, have been chosen on its own, or be restored by an undo.
    """
    return PermittedContent(data)
