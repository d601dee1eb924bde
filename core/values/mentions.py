"""The only code that looks into the text of a message. It decides wording, and never a result or a remedy."""

import re


def mentions(text: str, name: str) -> bool:
    """Return whether the text already has the name, so that a report need not repeat it."""
    return re.search(rf"(?<![\w.-]){re.escape(name)}(?!\.?[\w/-])", text) is not None
