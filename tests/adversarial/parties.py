"""Signing keys of the provider's author and of an impersonator."""

from dataclasses import dataclass, replace
from functools import cache

from adversarial.scene import days_ago, unsigned

from lockwarden.demo.keys import KeyMaker, SigningKey, SigningPart
from lockwarden.demo.releases import Release, sign_release

USER_ID = "Acme Releases <releases@acme.example>"


@dataclass(frozen=True, slots=True, kw_only=True)
class Parties:
    """The test signing keys. All except `subkey` have the same user ID."""

    maker: KeyMaker
    author: SigningKey
    """The provider's author."""
    intruder: SigningKey
    """An attacker who uses the author's user ID."""
    expired: SigningKey
    """The author's former key."""
    subkey: SigningKey
    """A certify-only primary key with a signing subkey."""

    def sign(self, release: Release, *, by: SigningKey | None = None, days: float = 2, offered: bool = True) -> Release:
        """Sign a release and, if `offered`, publish the signer's key in the registry."""
        key = by or self.author
        return sign_release(
            replace(release, offered=(key,) if offered else release.offered),
            maker=self.maker,
            key=key,
            at=days_ago(days),
        )

    def release(self, name: str, **kwargs: str) -> Release:
        """Return a release signed by the author, cached for the test run."""
        return _signed(self, name, **kwargs)

    @classmethod
    def make(cls, maker: KeyMaker) -> Parties:
        return cls(
            maker=maker,
            author=maker.make(USER_ID, created=days_ago(90)),
            intruder=maker.make(USER_ID, created=days_ago(80)),
            expired=maker.make(USER_ID, created=days_ago(900), expires=days_ago(60)),
            subkey=maker.make("Acme Offline <offline@acme.example>", created=days_ago(90), use=SigningPart.SUBKEY),
        )


@cache
def _signed(parties: Parties, name: str, **kwargs: str) -> Release:
    return parties.sign(unsigned(name, **kwargs))
