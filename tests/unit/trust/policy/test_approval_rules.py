"""The policy's `approvals` block and its allowed signers file."""

from pathlib import Path

import pytest
from builders.document_signing import NAMESPACE, Minisigner, ed25519
from builders.tables import table

from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.trust.policy.model import Policy, combine_policies
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.errors import InputError, PolicyError

ADA = ed25519()
ALLOWED_SIGNERS = f'ada@example.test namespaces="{NAMESPACE}" {ADA.public}\nnobody\n'
MINISIGN = Minisigner().public


def read_named_file(name: str) -> bytes:
    if name != "keys/allowed":
        raise InputError(f"there is no file “{name}”", hint="commit it")
    return ALLOWED_SIGNERS.encode()


def read(text: str) -> Policy:
    return read_policy(text.encode(), path="policy.hcl", folder=Path("/srv"), named_file=read_named_file)


def format_errors(text: str) -> str:
    with pytest.raises(PolicyError) as caught:
        read(text)
    return "\n".join(
        f"{diagnostic.line}: {diagnostic.message} ({diagnostic.hint})" for diagnostic in caught.value.diagnostics
    )


def test_approvals_block_is_parsed() -> None:
    policy = read(
        f'approvals {{\n  from_change = false\n  signed = true\n  allowed_signers = "keys/allowed"\n'
        f'  revoked = ["{ADA.fingerprint}", "{MINISIGN}"]\n}}\n'
    )
    assert (policy.approvals_from_change, policy.approvals_signed) == (False, True)
    assert policy.revoked_signers == {ADA.fingerprint, MINISIGN}
    assert [signer.line for signer in policy.allowed_signers.signers] == [1]
    assert [line.line for line in policy.allowed_signers.ignored] == [2]
    assert policy.allowed_signers.path == "keys/allowed"


def test_defaults_require_no_signature_and_allow_no_signers() -> None:
    policy = read("# nothing\n")
    assert not policy.approvals_signed
    assert (policy.allowed_signers.signers, policy.revoked_signers) == ((), frozenset())


def test_allowed_signers_is_empty_without_file_reader() -> None:
    text = b'approvals {\n  allowed_signers = "keys/allowed"\n}\n'
    assert read_policy(text, path="p", folder=Path("/srv")).allowed_signers.signers == ()


@pytest.mark.parametrize("scheme", ["minisign", "signify"])
def test_minisign_and_signify_use_public_key_as_fingerprint(scheme: str) -> None:
    (key,) = read(f'signing_key "{MINISIGN}" {{\n  scheme = "{scheme}"\n  providers = ["*/*/*"]\n}}\n').other_keys
    assert (key.scheme, key.fingerprint) == (SignatureScheme(scheme), MINISIGN)


@table(
    ("text", "reason"),
    [
        (
            'approvals {\n  allowed_signers = "/etc/allowed"\n}\n',
            "2: “/etc/allowed” is outside",
        ),
        ('approvals {\n  allowed_signers = "keys/../../allowed"\n}\n', "outside"),
        ('approvals {\n  allowed_signers = "keys\\\\allowed"\n}\n', "outside"),
        ('approvals {\n  allowed_signers = "keys/none"\n}\n', "2: there is no file “keys/none” (commit it)"),
        ('approvals {\n  revoked = ["SHA256:abc"]\n}\n', "not a valid key"),
        ('approvals {\n  revoked = ["RWQ"]\n}\n', "not a valid key"),
        ('approvals {\n  signed = "yes"\n}\n', "not a string"),
        ("approvals {\n  signed = true\n}\napprovals {\n  signed = true\n}\n", "4: duplicate"),
        ('signing_key "RWQ" {\n  scheme = "minisign"\n  providers = ["*/*/*"]\n}\n', "second line"),
        (
            f'signing_key "{MINISIGN}" {{\n  scheme = "minisign"\n  public_key = "a"\n  providers = ["*/*/*"]\n}}\n',
            "3: `public_key`",
        ),
        (
            f'signing_key "{ADA.fingerprint[:-1]}h" {{\n  scheme = "sshsig"\n  providers = ["*/*/*"]\n}}\n',
            "invalid sshsig fingerprint",
        ),
    ],
)
def test_invalid_rule_is_rejected(text: str, reason: str) -> None:
    assert reason in format_errors(text)


def test_policies_with_different_approval_rules_both_apply() -> None:
    plain, revoking = (
        read("approvals {\n  from_change = true\n}\n"),
        read(f'approvals {{\n  revoked = ["{MINISIGN}"]\n}}\n'),
    )
    assert len(combine_policies([plain, revoking]).layers) == 2
    assert len(combine_policies([plain, plain]).layers) == 1


def test_from_change_requires_every_policy_to_allow_it() -> None:
    allowing, other = Policy(path="a", approvals_from_change=True), Policy(path="b")
    assert combine_policies([allowing, allowing]).lets_changes_approve
    assert not combine_policies([allowing, other]).lets_changes_approve
    assert not combine_policies([other, allowing]).lets_changes_approve
