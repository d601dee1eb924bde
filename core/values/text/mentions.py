"""The only code that looks into the text of a message. It decides wording, and never a result or a remedy."""

import re


def mentions(text: str, name: str) -> bool:
    """Return whether the text already has the name, so that a report need not repeat it."""
    return re.search(rf"(?<![\w.-]){re.escape(name)}(?!\.?[\w/-])", text) is not None


def repeats_message(note: str, message: str) -> bool:
    """Return whether a note is only the message after a prefix, so that a report need not print both."""
    return note.endswith(message)


def replace_subject(text: str, name: str, replacement: str) -> str:
    """Replace the name if the text starts with it, for a place that already shows the name."""
    if text.startswith(f"{name} "):
        return replacement + text.removeprefix(name)
    return text
