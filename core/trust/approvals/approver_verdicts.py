"""The `verdict` of an approval, which says what the approver found."""

from enum import Enum, auto
from typing import Final, Self

from msgspec import Struct


class VerdictKind(Enum):
    # The mirror review compares a whole package with the publisher's.
    IDENTICAL = auto()
    REPACKAGED = auto()
    DIFFERENT = auto()
    MIRROR_ONLY = auto()
    # The approval of single hashes records their verdicts, without such a comparison.
    UNCONFIRMED_HASH = auto()
    OTHER_HASH = auto()
    UNKNOWN = auto()


_PACKAGE_WORDS: Final = {
    "identical": VerdictKind.IDENTICAL,
    "repackaged": VerdictKind.REPACKAGED,
    "different": VerdictKind.DIFFERENT,
    "mirroronly": VerdictKind.MIRROR_ONLY,
}
_UNCONFIRMED_WORDS: Final = frozenset({"unexplained", "offered"})
_HASH_WORDS: Final = _UNCONFIRMED_WORDS | {"confirmed", "new", "unchecked", "disowned"}
_SEPARATORS: Final = str.maketrans("", "", " \t-_")


class ApprovalVerdict(Struct, frozen=True):
    text: str
    """As it is written in the file."""
    kind: VerdictKind

    @classmethod
    def parse(cls, text: str) -> Self:
        """Ignore case, spaces, hyphens and underscores. An unknown word is no error, because its record stays valid."""
        normalized = text.casefold().translate(_SEPARATORS)
        if normalized in _PACKAGE_WORDS:
            return cls(text, _PACKAGE_WORDS[normalized])

        # A record of several hashes lists each of their verdicts.
        words = set(normalized.split(","))
        if not words <= _HASH_WORDS:
            return cls(text, VerdictKind.UNKNOWN)
        if words & _UNCONFIRMED_WORDS:
            return cls(text, VerdictKind.UNCONFIRMED_HASH)
        return cls(text, VerdictKind.OTHER_HASH)

    @property
    def is_known(self) -> bool:
        return self.kind is not VerdictKind.UNKNOWN

    @property
    def may_be_own_build(self) -> bool:
        """False if the approver compared a mirror's package with the publisher's, and it had the same files."""
        return self.kind not in {VerdictKind.IDENTICAL, VerdictKind.REPACKAGED}

    @property
    def is_patched_build(self) -> bool:
        """Whether the approver compared a mirror's package with the publisher's, and it had other files."""
        return self.kind is VerdictKind.DIFFERENT

    @property
    def may_be_patched_build(self) -> bool:
        """Also true for a hash that was approved without a comparison. Use it only to warn about a lost patch."""
        return self.kind in {VerdictKind.DIFFERENT, VerdictKind.UNCONFIRMED_HASH}

    @property
    def is_mirror_only(self) -> bool:
        """Whether the approver found that the publisher has no such package."""
        return self.kind is VerdictKind.MIRROR_ONLY

    @property
    def is_of_mirror_archive(self) -> bool:
        """Whether the approver accepted a mirror's package, knowing that it is not the publisher's archive."""
        return self.kind in {VerdictKind.DIFFERENT, VerdictKind.REPACKAGED, VerdictKind.MIRROR_ONLY}
