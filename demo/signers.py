"""Sign demo releases with gpg, or replay signatures saved by an earlier run.

Private keys are never saved, so a replay cannot sign new documents.
"""

import base64
import binascii
import hashlib
import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Any, Final, Protocol

from lockwarden.demo.keys import KeyMaker, SigningKey, SigningPart


class Role(StrEnum):
    """The demo's signing keys."""

    RELEASES = "releases"
    """The first publisher's current key."""
    RETIRED = "retired"
    """The first publisher's expired key."""
    OFFLINE = "offline"
    """A certify-only primary key with a signing subkey."""
    BUILDS = "builds"
    """A second publisher's key, which has an expiry date."""
    ROTATED = "rotated"
    """The key that replaces the second publisher's. Only the story's `FixedNotary` has it."""
    UNPUBLISHED = "unpublished"
    """A key that no registry publishes."""


class Notary(Protocol):
    """Provides the public key and signatures of each role."""

    def key(self, role: Role) -> SigningKey: ...

    def sign(self, role: Role, document: bytes, *, days_ago: int) -> bytes:
        """Return a detached signature, backdated by `days_ago`."""


@dataclass(frozen=True, slots=True)
class Record:
    """Saved public keys and signatures."""

    keys: Mapping[Role, SigningKey]
    signatures: Mapping[str, bytes]

    def key(self, role: Role) -> SigningKey:
        return self.keys[role]

    def sign(self, role: Role, document: bytes, *, days_ago: int) -> bytes:
        """Return the saved signature. Raises KeyError if there is none."""
        return self.signatures[_build_signature_id(role, document, days_ago)]

    def to_json(self) -> str:
        keys = {role.value: asdict(key) for role, key in self.keys.items()}
        signatures = {label: base64.b64encode(raw).decode() for label, raw in self.signatures.items()}
        return json.dumps({"keys": keys, "signatures": signatures}, indent=1, sort_keys=True) + "\n"

    @classmethod
    def from_json(cls, text: str) -> Record:
        """Parse the output of `to_json`. Raises ValueError for invalid input."""
        try:
            document: dict[str, Any] = json.loads(text)
            keys = {Role(role): SigningKey(**fields) for role, fields in document["keys"].items()}
            signatures = {label: base64.b64decode(raw, validate=True) for label, raw in document["signatures"].items()}
        except (KeyError, TypeError, AttributeError, binascii.Error) as error:
            raise ValueError("invalid demo signature file") from error
        return cls(keys, signatures)


@dataclass(slots=True)
class GpgNotary:
    """Signs with newly generated gpg keys and records the signatures."""

    maker: KeyMaker
    now: datetime
    _keys: dict[Role, SigningKey] = field(default_factory=dict)
    _signatures: dict[str, bytes] = field(default_factory=dict)

    def key(self, role: Role) -> SigningKey:
        """Return the role's key, generating it on first use."""
        if role not in self._keys:
            self._keys[role] = self._make(_KEY_SPECS[role])
        return self._keys[role]

    def sign(self, role: Role, document: bytes, *, days_ago: int) -> bytes:
        """Sign the document with gpg's clock set back by `days_ago`."""
        signature = self.maker.sign(self.key(role), document, at=self._backdate(days_ago))
        self._signatures[_build_signature_id(role, document, days_ago)] = signature
        return signature

    @property
    def record(self) -> Record:
        """The keys and signatures generated so far."""
        return Record(dict(self._keys), dict(self._signatures))

    def _make(self, spec: _KeySpec) -> SigningKey:
        return self.maker.make(
            spec.user_id,
            algorithm=spec.algorithm,
            created=self._backdate(spec.created_days_ago),
            expires=None if spec.expires_in_days is None else self._backdate(-spec.expires_in_days),
            use=spec.use,
        )

    def _backdate(self, days: int) -> datetime:
        return self.now - timedelta(days=days)


@dataclass(frozen=True, slots=True, kw_only=True)
class _KeySpec:
    user_id: str
    created_days_ago: int
    algorithm: str = "ed25519"
    expires_in_days: int | None = None
    """Negative for a key that has already expired."""
    use: SigningPart = SigningPart.PRIMARY


_KEY_SPECS: Final[Mapping[Role, _KeySpec]] = {
    Role.RELEASES: _KeySpec(user_id="Acme Releases <releases@acme.example>", created_days_ago=700),
    Role.RETIRED: _KeySpec(
        user_id="Acme Releases, first key <releases@acme.example>", created_days_ago=1500, expires_in_days=-60
    ),
    Role.OFFLINE: _KeySpec(
        user_id="Example Engineering <engineering@example.test>",
        created_days_ago=1200,
        algorithm="nistp384",  # Generating an RSA key takes about 1.5 s.
        use=SigningPart.SUBKEY,
    ),
    Role.BUILDS: _KeySpec(user_id="Example Builds <builds@example.test>", created_days_ago=400, expires_in_days=330),
    Role.UNPUBLISHED: _KeySpec(user_id="A Hobbyist <hobbyist@acme.example>", created_days_ago=300),
}


def _build_signature_id(role: Role, document: bytes, days_ago: int) -> str:
    return f"{role.value} {days_ago} {hashlib.sha256(document).hexdigest()}"
