"""Choose hash table columns that fit without scrolling or truncating a verdict."""

from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.review.verdicts.rules import Verdict

PADDING: Final = 2
"""Cells around the content of each column."""


class ColumnName(StrEnum):
    VERDICT = "Verdict"
    CHANGE = "Change"
    PLATFORM = "Platform"
    HASH = "Hash"
    SIGNED_BY = "Signed by"
    REGISTRY = "Registry"
    LOCAL = "Local"
    DECISION = "Decision"


class Column(Struct, frozen=True):
    """A column and its content width in cells."""

    name: ColumnName
    width: int

    @property
    def header(self) -> str:
        return self.name.value if self.width >= len(self.name) else _SHORT_HEADERS[self.name]


_SHORT_HEADERS: Final = {
    ColumnName.CHANGE: "Chg",
    ColumnName.SIGNED_BY: "Signer",
    ColumnName.REGISTRY: "Reg",
    ColumnName.LOCAL: "Loc",
}
_VERDICT: Final = Column(ColumnName.VERDICT, 2 + max(len(verdict) for verdict in Verdict))
_CHANGE: Final = Column(ColumnName.CHANGE, 3)
_PLATFORM: Final = Column(ColumnName.PLATFORM, 13)
_KEY_ID: Final = Column(ColumnName.SIGNED_BY, 16)
_SHORT_KEY_ID: Final = Column(ColumnName.SIGNED_BY, 9)
_SHORTEST_KEY_ID: Final = Column(ColumnName.SIGNED_BY, 8)
_FLAGS: Final = (Column(ColumnName.REGISTRY, 3), Column(ColumnName.LOCAL, 3))
_DECISION: Final = Column(ColumnName.DECISION, 9)
_MAX_HASH_WIDTH: Final = 67

_LAYOUTS: Final = (
    (_VERDICT, _PLATFORM, Column(ColumnName.HASH, 14), _KEY_ID, *_FLAGS, _DECISION),
    (_VERDICT, _PLATFORM, Column(ColumnName.HASH, 10), _SHORT_KEY_ID, *_FLAGS, _DECISION),
    (_VERDICT, _PLATFORM, Column(ColumnName.HASH, 8), _SHORTEST_KEY_ID, *_FLAGS, _DECISION),
    (_VERDICT, _PLATFORM, Column(ColumnName.HASH, 8), *_FLAGS, _DECISION),
    (_VERDICT, _PLATFORM, Column(ColumnName.HASH, 10), _DECISION),
    (_VERDICT, Column(ColumnName.HASH, 10), _DECISION),
    (_VERDICT, Column(ColumnName.HASH, 6)),
)
"""Layouts from widest to narrowest. The detail screen shows any omitted columns."""


_OPTIONAL: Final = {
    ColumnName.PLATFORM: "platform",
    ColumnName.SIGNED_BY: "signed-by",
    ColumnName.REGISTRY: "registry",
    ColumnName.LOCAL: "local",
}
"""The columns that users can hide, with their names in the settings file."""


def choose_hash_columns(
    width: int, *, compared: bool = False, enabled: tuple[str, ...] = tuple(_OPTIONAL.values())
) -> tuple[Column, ...]:
    """Return the columns that fit in `width`, giving spare room to the hash and then the platform.

    `compared` adds the change column. Optional columns are included only if they are `enabled`.
    """
    for full_layout in _LAYOUTS:
        columns = tuple(column for column in full_layout if _OPTIONAL.get(column.name, "") in ("", *enabled))
        layout = (columns[0], _CHANGE, *columns[1:]) if compared and len(columns) > 2 else columns
        spare = width - sum(column.width + PADDING for column in layout)
        spelled = tuple(Column(column.name, max(column.width, len(column.name))) for column in layout)
        if (rest := width - sum(column.width + PADDING for column in spelled)) >= 0:
            layout, spare = spelled, rest
        if spare >= 0:
            return tuple(_widen_column(column, spare) for column in layout)
    return (_VERDICT,)


def _widen_column(column: Column, spare: int) -> Column:
    hash_share = min(spare, _MAX_HASH_WIDTH - 14)
    if column.name is ColumnName.HASH:
        return Column(column.name, column.width + hash_share)
    if column.name is ColumnName.PLATFORM:
        return Column(column.name, column.width + spare - hash_share)
    return column
