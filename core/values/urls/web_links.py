"""Decides which URLs are safe to display as clickable links."""

import re
from typing import Final

_MAX_LENGTH: Final = 2_000
_LINK: Final = re.compile(
    r"https?://"
    r"(?:[A-Za-z0-9.-]{1,255}|\[[0-9A-Fa-f:.]{2,45}\])"
    r"(?::[0-9]{1,5})?"
    r"(?:[/?#][A-Za-z0-9._~!$&()*+,;=:@%/?#\[\]-]*)?"
)
"""Excludes user information, which can disguise the host.

Also excludes whitespace, quotes, backslashes, angle brackets, control characters and non-ASCII letters, which terminals
may act on or URL parsers may interpret differently.
"""


def web_link(address: str) -> str:
    """Return the URL if it is safe to link verbatim, or an empty string. This does not mean the site is trusted."""
    return address if len(address) <= _MAX_LENGTH and _LINK.fullmatch(address) else ""
