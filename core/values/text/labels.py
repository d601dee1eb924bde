"""Base class for enums that are both serialised and displayed."""

from enum import StrEnum
from typing import Self


class LabelledEnum(StrEnum):
    """An enum whose members are declared as `NAME = value, label`.

    The value, which `str()` returns, appears in JSON reports and stored files and must not change. The label is
    display text and can be reworded.
    """

    label: str

    def __new__(cls, value: str, label: str = "") -> Self:
        """Create a member. The label defaults to the value."""
        member = str.__new__(cls, value)
        member._value_ = value
        member.label = label or value
        return member
