"""Existing bundles stay readable only while `tarfile` writes the same headers as the first release."""

import hashlib

from lockwarden.core.audit.bundles.archive import _encode_member


def test_members_match_the_released_encoding() -> None:
    members = _encode_member("evidence.json", b"") + _encode_member("documents/" + "f" * 64, b"x" * 70_001)
    assert hashlib.sha256(members).hexdigest() == "75b541e4cfc93715dec0314d03ff909443c103cf2801a88c5942efddedcb0843"
