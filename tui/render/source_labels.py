"""Short source names for titles and table cells."""

from lockwarden.core.authentication.evidence.source_answers import DIRECT


def format_source_label(source_id: str) -> str:
    """Return the source's ID, or "origin" for the configuration keyword `direct`."""
    return "origin" if source_id == DIRECT else source_id
