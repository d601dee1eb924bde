"""One key expires, is renewed, gets a new subkey and is revoked. Every view must say the same at each step."""

import json
import os
from dataclasses import dataclass, replace
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX
from contract.gpg_signatures.gpg_keyring import open_keyring
from end_to_end.support.repositories.fix_project import PLANTED_H1, list_codes, render_rule
from fakes.driver import drive

from lockwarden.core.values import Hash
from lockwarden.demo.keys import SigningKey
from lockwarden.tui.app import LockwardenApp

NEWER_GPG = Path(__file__).parents[3] / "build/gnupg/conda/bin/gpg"
EXPIRED, REVOKED = "signing-key-expired", "signing-key-revoked"
VALID_NOW = {"valid": "✓ yes", "expired": "! no, expired", "revoked": "✗ no, revoked"}


@dataclass(frozen=True)
class Step:
    served: str
    """The registry's copy of the key."""
    appended: str
    """What the team has appended to the first copy in `public_key`."""
    signer: str
    error: str
    """What `check` reports with `unexpired_keys`."""
    key: str
    signature: str
    """The states of the primary key and of the signature, in `keys` and on the Key tab."""
    listed: str
    """The state in `list`, which takes only revocations from the policy."""


STEPS = {
    "valid": Step("first", "", "old", "", "valid", "good", "good"),
    "expired": Step("expired", "", "old", EXPIRED, "expired", "expired key", "expired key"),
    "primary key renewed": Step("expired", "renewed", "old", "", "valid", "good", "expired key"),
    "subkey itself expired": Step("expired", "renewed", "short", EXPIRED, "valid", "expired key", "expired key"),
    "new subkey": Step("extended", "renewed", "new", "", "valid", "good", "good"),
    "old subkey revoked": Step("extended", "retired", "old", REVOKED, "valid", "revoked key", "revoked key"),
    "new subkey still valid": Step("extended", "retired", "new", "", "valid", "good", "good"),
    "revoked": Step("extended", "certificate", "new", REVOKED, "revoked", "revoked key", "revoked key"),
    "revoked at the registry": Step("revoked", "", "new", REVOKED, "revoked", "revoked key", "revoked key"),
}


@dataclass(frozen=True)
class History:
    fingerprint: str
    copies: dict[str, str]
    signatures: dict[str, bytes]


@pytest.fixture(scope="module")
def history(widget_releases):
    sums = widget_releases["old"].sums
    with open_keyring() as keyring:
        key = keyring.add_subkey(keyring.add_subkey(keyring.make(usage="cert")), expires="2025-04-01")
        signatures = {"old": keyring.sign(key.subkeys[0], sums), "short": keyring.sign(key.subkeys[1], sums)}
        copies = {"": "", "first": keyring.armor(key)}

        keyring.run("--quick-set-expire", key.fingerprint, "2025-04-01", when="20250302T000000")
        copies["expired"] = keyring.armor(key)
        keyring.run("--quick-set-expire", key.fingerprint, "2090-01-01", when="20250501T000000")
        copies["renewed"] = keyring.armor(key)

        key = keyring.add_subkey(key, when="20250601T000000")
        signatures["new"] = keyring.sign(key.subkeys[2], sums, when="20250602T000000")
        copies["extended"] = keyring.armor(key)
        keyring.edit(key, "key 1", "revkey", "y", "1", "", "y", "save", when="20250701T000000")
        copies["retired"] = keyring.armor(key)

        certificate = keyring.home / "openpgp-revocs.d" / f"{key.fingerprint}.rev"
        copies["certificate"] = certificate.read_text()
        keyring.revoke(key, reason=1, when="20250801T000000")
        copies["revoked"] = keyring.armor(key)
    return History(key.fingerprint, copies, signatures)


def take_step(project, history, step):
    name = history.fingerprint
    offered = SigningKey(fingerprint=name, signing_fingerprint=name, user_id="", armor=history.copies[step.served])
    signature = history.signatures[step.signer]
    project.releases["old"] = replace(project.releases["old"], offered=(offered,), signature=signature)
    policy = render_rule(f'signing_key "{name}"', 'public_key = "key.asc"')
    policy += render_rule("require", "unexpired_keys = true")
    project.write({".lockwarden.hcl": policy, "key.asc": history.copies["first"] + history.copies[step.appended]})
    return project.publish("old")


def assert_check(project, step):
    provider = project.check("--format=json", expected=int(bool(step.error))).provider("widget")
    codes = {problem["code"] for problem in provider["problems"]}
    verdicts = {row["verdict"] for row in provider["hashes"] if row["locked"]}
    if step.error:
        assert (codes, verdicts) == ({step.error, "pinned-key-missing"}, {"unchecked"})
    else:
        assert (codes, verdicts) == (set(), {"confirmed"})


@pytest.mark.parametrize("gpg", ["system", pytest.param("newer", marks=pytest.mark.needs(NEWER_GPG))])
@pytest.mark.parametrize("step", STEPS.values(), ids=STEPS)
def test_every_view_follows_the_key(project, history, step, gpg):
    if gpg == "newer":
        environment = project.lockwarden.environment
        environment["PATH"] = f"{NEWER_GPG.parent}{os.pathsep}{environment['PATH']}"
    world = take_step(project, history, step)
    is_revoked = step.error == REVOKED
    assert_check(project, step)

    # These two commands fail only if `init` would, which does not read the policy.
    options = {"folder": project.directory, "expected": int(step.served == "revoked")}
    keys = project.lockwarden.run("keys", **options).out
    assert f"{step.key} now" in keys
    assert f": {step.signature}," in keys
    assert ("signing time" in keys) is not is_revoked
    assert not (is_revoked and "none of them locked" in keys)

    (release,) = json.loads(project.lockwarden.run("list", "--format=json", **options).out)["releases"]
    (signer,) = release["signers"]
    assert (signer["state"], signer["accepted"]) == (step.listed, not is_revoked)

    async def read_key_and_hash(d):
        assert "n/a" in d.prose  # The registry lists no `h1`, whatever the state of its key.
        await d.select_hash(d.listed[0], Hash.parse(project.releases["old"].packages[LINUX].zh))
        await d.press("enter")
        assert f"gpg: {step.signature}" in d.prose
        assert ("valid when signed" in d.prose) is not is_revoked
        await d.press("escape", "K")
        assert f"valid now {VALID_NOW[step.key]}" in d.detail
        assert f"1.0.0: {step.signature}" in d.detail
        assert ("signing time" in d.detail) is not is_revoked

    drive(LockwardenApp(project.build_setup(world)), read_key_and_hash, size=(140, 60))


@pytest.mark.parametrize("name", ["expired", "revoked"])
def test_rejected_key_does_not_look_like_a_replaced_release(project, history, name):
    take_step(project, history, STEPS[name])
    # This downloads only one of the two locked platforms.
    output = project.run("check", expected=1).out
    assert set(list_codes(output)) - {"pinned-key-missing"} == {STEPS[name].error}
    assert "left unchecked" in output.partition(f"[{STEPS[name].error}]")[2]
    assert "replaced" not in project.assert_unchanged()

    project.lock_file.write_text(project.render("old", PLANTED_H1))
    verdicts = project.check("--format=json", expected=1).verdicts("widget")
    assert [hash_ for hash_, verdict in verdicts.items() if verdict == "unexplained"] == [PLANTED_H1]


def test_json_names_the_primary_key_that_signed_the_archive_of_an_h1(project, history):
    take_step(project, history, STEPS["valid"])
    project.lock_file.write_text(project.render("old", PLANTED_H1))
    rows = project.check("--format=json", expected=1).provider("widget")["hashes"]
    signers = {row["hash"]: (row["signed_by_gpg_key_ids"], row["archive_signed_by_gpg_key_ids"]) for row in rows}
    package, key_ids = project.releases["old"].packages[LINUX], [history.fingerprint[-16:]]
    assert signers[package.h1] == ([], key_ids)
    assert signers[package.zh] == (key_ids, [])
    assert signers[PLANTED_H1] == ([], [])


@pytest.mark.parametrize(
    ("name", "locked", "is_shown"),
    [("revoked", "linux replaced", True), ("revoked", "old", False), ("revoked at the registry", "old", False)],
)
def test_revocation_does_not_hide_a_package_that_matches_no_hash(project, history, name, locked, is_shown):
    take_step(project, history, STEPS[name])
    project.lock_file.write_text(project.render(locked))
    codes = set(list_codes(project.run("check", expected=1).out))
    assert ("install-fails" in codes) is is_shown
    assert codes - {"install-fails"} == {REVOKED}
