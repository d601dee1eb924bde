"""Property tests for signed approvals: tampering is rejected, and malformed input never crashes."""

from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

from builders.document_signing import Minisigner, all_signers
from builders.thorough import with_fewer_examples
from hypothesis import given
from hypothesis import strategies as st

from lockwarden.core.authentication.ssh.allowed_signers import matches_patterns, read_allowed_signers
from lockwarden.core.authentication.ssh.errors import MalformedError, UnsupportedError
from lockwarden.core.authentication.ssh.ssh_signature import read_ssh_blob
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.approvals.signed_approvals import verify_approvals_signature
from lockwarden.core.trust.policy.read import read_policy

TEXT = """document {
  serial = 7
}
approval "registry.example.test/acme/widget" {
  version = "1.2.3"
  hashes  = ["h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="]
  verdict = "unexplained"
  by      = "Ada"
  at      = "2026-05-28T05:00:00Z"
  reason  = "ours"
}
"""
APPROVALS = read_approvals(TEXT.encode(), path="approvals.hcl")
MINISIGNER = Minisigner()
KEYS = [(signer.fingerprint, "sshsig") for signer in all_signers()] + [
    (MINISIGNER.public, "minisign"),
    (MINISIGNER.public, "signify"),
]
POLICY = read_policy(
    "".join(
        f'signing_key "{name}" {{\n  scheme = "{scheme}"\n  providers = ["*/*/*"]\n}}\n'
        for name, scheme in dict.fromkeys(KEYS)
    ).encode(),
    path="policy.hcl",
    folder=Path("/srv"),
)
NOW = datetime(2026, 6, 1, tzinfo=UTC)
SSH = [signer.over(TEXT.encode()).encode() for signer in all_signers()]
OTHERS = [text.encode() for text in (MINISIGNER.over(TEXT.encode()), MINISIGNER.by_signify(TEXT.encode()))]


def is_accepted(signature: bytes) -> bool:
    marked, verdict = verify_approvals_signature(APPROVALS, signature, POLICY, NOW)
    assert verdict is not None
    assert verdict.is_accepted is any(record.signature for record in marked.records)
    return verdict.is_accepted


def test_unmodified_signatures_are_accepted() -> None:
    assert all(map(is_accepted, SSH + OTHERS))


@given(st.data())
def test_modified_ssh_signature_is_rejected(data: st.DataObject) -> None:
    signature = bytearray(data.draw(st.sampled_from(SSH)))
    offset = data.draw(st.integers(0, len(signature) - 1))
    signature[offset] = data.draw(st.integers(0, 255).filter(lambda value: value != signature[offset]))
    assert not is_accepted(bytes(signature))


@given(st.data())
def test_modified_minisign_or_signify_signature_is_rejected(data: st.DataObject) -> None:
    """The first line is skipped because the untrusted comment is not signed."""
    signature = bytearray(data.draw(st.sampled_from(OTHERS)))
    offset = data.draw(st.integers(signature.index(b"\n"), len(signature) - 1))
    signature[offset] = data.draw(st.integers(0, 255).filter(lambda value: value != signature[offset]))
    assert not is_accepted(bytes(signature))


@given(st.data())
def test_modified_document_is_rejected(data: st.DataObject) -> None:
    document = bytearray(TEXT.encode())
    offset = data.draw(st.integers(0, len(document) - 1))
    document[offset] = data.draw(st.integers(0, 255).filter(lambda value: value != document[offset]))
    changed = APPROVALS.__class__(path="p", data=bytes(document), records=APPROVALS.records, serial=7)
    _, verdict = verify_approvals_signature(changed, data.draw(st.sampled_from(SSH + OTHERS)), POLICY, NOW)
    assert verdict is not None
    assert not verdict.is_accepted


@given(st.binary(max_size=400))
def test_random_bytes_are_rejected_without_crashing(data: bytes) -> None:
    assert not is_accepted(data)
    for blob in (data, b"SSHSIG\0\0\0\1" + data):
        with suppress(MalformedError, UnsupportedError):
            read_ssh_blob(blob)


PARTS = ["a", "*", "!a", "namespaces=", '"git"', ",", " ", "\t", "\n", "ssh-ed25519", "AAAA", "#", '"', "\\"]
TOKENS = st.sampled_from(PARTS)


@with_fewer_examples
@given(st.lists(st.one_of(TOKENS, st.text(max_size=4)), max_size=20).map("".join))
def test_allowed_signers_yields_at_most_one_entry_per_line(text: str) -> None:
    parsed = read_allowed_signers(text.encode("utf-8", "surrogatepass").decode("utf-8", "replace").encode(), path="l")
    lines = [*(signer.line for signer in parsed.signers), *(line.line for line in parsed.ignored)]
    assert len(set(lines)) == len(lines) <= text.count("\n") + 1


@given(st.text("ab", max_size=8), st.text("ab?*", max_size=8))
def test_pattern_matches_like_equivalent_regex(text: str, pattern: str) -> None:
    import re

    expression = re.escape(pattern).replace(r"\*", ".*").replace(r"\?", ".")
    assert matches_patterns(text, (pattern,)) is (re.fullmatch(expression, text) is not None)
