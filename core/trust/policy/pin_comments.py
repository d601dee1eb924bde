"""The comment above a `signing_key` block that says why the key was pinned.

It is a comment, and not a setting, so that every release can read the policy. Anyone who can edit the policy can write
one, so its author and reason are claims, and no verdict depends on them.
"""

from collections.abc import Iterator
from datetime import date
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.hcl.syntax import decode_config_text
from lockwarden.core.trust.policy.model import Policy, TrustedKey
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.text.printable import escape_controls

_MAX_LINES: Final = 4
_COMMENT: Final = LazyPattern(
    r"(?m)^# Key: +(?P<fingerprint>[0-9A-F]+)\n"
    r"# Reason: +(?P<reason>\S.*)\n"
    r"(?:# Author: +(?P<author>\S.*)\n)?"
    r"# Date: +(?P<date>\d{4}-\d\d-\d\d)\Z"
)


class PinComment(Struct, frozen=True, kw_only=True):
    """A comment that was read is untrusted text."""

    fingerprint: str
    reason: str
    author: str
    """Empty if Git had no identity."""
    pinned_on: date

    @property
    def line_count(self) -> int:
        return _MAX_LINES if self.author else _MAX_LINES - 1


def format_pin_comment(comment: PinComment) -> str:
    """Return the comment's lines, each with its newline. The reason must not be blank."""
    fields = {
        "Key:": comment.fingerprint,
        "Reason:": comment.reason,
        "Author:": comment.author,
        "Date:": comment.pinned_on.isoformat(),
    }
    return "".join(f"# {label:<7} {_to_one_line(text)}\n" for label, text in fields.items() if text.strip())


def _to_one_line(text: str) -> str:
    """Only a line break ends a `#` comment. A control character could hide the next line from a reviewer."""
    return escape_controls(" ".join(text.split()))


def read_pin_comment(data: bytes, key: TrustedKey) -> PinComment | None:
    """Return the comment directly above the key's block in `data`, the content of the policy that has the block."""
    above = decode_config_text(data).split("\n")[: key.rule.line - 1]
    match = _COMMENT.search("\n".join(line.strip() for line in above[-_MAX_LINES:]))
    # A block whose fingerprint was replaced by hand must not inherit the reason for the old key.
    if match is None or match["fingerprint"] != key.fingerprint:
        return None
    try:
        pinned_on = date.fromisoformat(match["date"])
    except ValueError:
        return None
    return PinComment(
        fingerprint=key.fingerprint, reason=match["reason"], author=match["author"] or "", pinned_on=pinned_on
    )


def iter_pin_comments(policy: Policy) -> Iterator[PinComment]:
    """Yield the comments of the pins in one policy file."""
    return filter(None, (read_pin_comment(policy.data, key) for key in policy.keys))
