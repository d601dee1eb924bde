"""Provenance of audit results replayed from an evidence bundle."""

from datetime import datetime, timedelta

from msgspec import Struct

_HOUR = timedelta(hours=1)
_DAY = timedelta(days=1)


class RecordedEvidence(Struct, frozen=True, kw_only=True):
    """An evidence bundle's metadata and trust status at the time of use."""

    digest: str
    """SHA-256 of the file, in hexadecimal digits."""
    made: datetime
    """The creation time that the bundle claims."""
    age: timedelta
    """Negative if the bundle is dated in the future."""
    tool: str
    """The Lockwarden version that the bundle claims."""
    signer: str = ""
    """The trusted signer's name, or empty if there is none."""
    fingerprint: str = ""
    """Fingerprint of the signing key, trusted or not."""
    doubt: str = ""
    """Why the bundle is not trusted. Empty if it is."""
    live_sources: tuple[str, ...] = ()
    """IDs of the mirrors that were queried during this run. Their results are not from the bundle."""
    superseded_sources: frozenset[str] = frozenset()
    """IDs of the recorded mirrors that a live mirror of the same name replaces."""
    is_too_old: bool = False
    """Whether the bundle, signed or not, is older than `--evidence-max-age`."""

    @property
    def vouched(self) -> bool:
        """Whether a trusted key signed the bundle."""
        return bool(self.signer) and not self.doubt

    @property
    def when(self) -> str:
        """The creation time and age, for display."""
        return f"{self.made:%Y-%m-%d %H:%M} UTC, {format_age(self.age)}"

    @property
    def maker(self) -> str:
        """The creator, for display."""
        return self.signer if self.vouched else "an unverified author"


def format_age(age: timedelta) -> str:
    """Format an age, rounding down."""
    if age < -timedelta(minutes=5):
        return "ahead of this machine's clock"
    if age < _HOUR:
        return "less than an hour ago"
    if age < 2 * _DAY:
        hours = age // _HOUR
        return f"{hours} {'hour' if hours == 1 else 'hours'} ago"
    return f"{age // _DAY} days ago"
