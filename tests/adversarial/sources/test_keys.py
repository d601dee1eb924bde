"""Tests for revoked, expired, weak and malformed signing keys."""

import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from adversarial.parties import Parties
from adversarial.scene import BOTH, LINUX, MIB, Scene, entry, unsigned
from contract.gpg_signatures.forge import Forge, packet
from contract.gpg_signatures.gpg_keyring import SIGNED, GpgKeyring, Key

from lockwarden.demo.keys import SigningKey
from lockwarden.demo.releases import Release


@pytest.fixture(scope="module")
def workshop(tmp_path_factory: pytest.TempPathFactory) -> Iterator[GpgKeyring]:
    import shutil
    import subprocess
    import tempfile

    home = Path(tempfile.mkdtemp(prefix="lw-a-", dir="/tmp"))
    try:
        yield GpgKeyring(shutil.which("gpg") or "gpg", home)
    finally:
        subprocess.run(["gpgconf", "--homedir", str(home), "--kill", "all"], capture_output=True)
        shutil.rmtree(home, ignore_errors=True)


def make_release(
    name: str, workshop: GpgKeyring, by: Key | str, armor: str, *options: str, when: str = SIGNED
) -> Release:
    """Return a release signed with `by`, for which the registry publishes the key in `armor`."""
    release = unsigned(name)
    fingerprint = by.fingerprint if isinstance(by, Key) else by
    offered = SigningKey(fingerprint=fingerprint, signing_fingerprint=fingerprint, user_id="", armor=armor)
    return replace(release, offered=(offered,), signature=workshop.sign(by, release.sums, *options, when=when))


def test_invalid_keys_report_their_code_and_confirm_nothing(scene: Scene, workshop: GpgKeyring) -> None:
    revoked = workshop.make("Revoked <a@acme.example>")
    releases = [make_release("revoked", workshop, revoked, "")]
    workshop.revoke(revoked, reason=1)
    releases[0] = replace(releases[0], offered=(replace(releases[0].offered[0], armor=workshop.armor(revoked)),))
    late = workshop.make("Late <a@acme.example>", when="20250601T000000")
    releases.append(make_release("early", workshop, late, workshop.armor(late), when="20250701T000000"))
    subkey = workshop.add_subkey(workshop.make("Subkey <a@acme.example>", usage="cert"))
    uncertified = workshop.wrap(workshop.without_cross_certification(workshop.export(subkey)))
    releases.append(make_release("uncertified", workshop, subkey.subkeys[0], uncertified))
    unrelated = workshop.add_subkey(workshop.make("Closed <a@acme.example>", usage="cert"))
    signer = workshop.make("Signer <a@acme.example>")
    releases.append(make_release("stranger", workshop, signer, workshop.armor(unrelated)))
    future = workshop.make("Future <a@acme.example>", when="20390101T000000")
    releases.append(make_release("future", workshop, future, workshop.armor(future), when="20390201T000000"))
    scene.serve(*releases)
    scene.lock(*map(entry, releases))
    result = scene.check(*BOTH, expected=1)
    assert result.codes("revoked") == {"signing-key-revoked"}
    assert result.codes("uncertified") == {"signing-key-undecodable", "signature-unknown-issuer"}
    assert result.codes("stranger") == {"signature-unknown-issuer"}
    assert result.codes("future") == {"signed-outside-validity"}
    for name in ("revoked", "uncertified", "stranger", "future"):
        assert result.confirmed(name) == set()
    assert len(result.confirmed("early")) == 4


def test_expired_key_warns_unless_expiration_is_enforced(scene: Scene, parties: Parties) -> None:
    release = parties.sign(unsigned("widget"), by=parties.expired, days=70)
    scene.serve(release)
    scene.lock(entry(release))
    result = scene.check(*BOTH, expected=0)
    assert result.codes("widget") == {"signing-key-expired"}
    scene.environment["OPENTOFU_ENFORCE_GPG_EXPIRATION"] = "true"
    assert scene.check(*BOTH, expected=1).confirmed("widget") == set()


def test_outdated_key_copy_warns_until_the_policy_supplies_the_renewed_key(scene: Scene, workshop: GpgKeyring) -> None:
    key = workshop.make("Renewed <a@acme.example>", expires="2025-02-01")
    outdated = workshop.armor(key)
    workshop.run("--quick-set-expire", key.fingerprint, "never", when="20250115T000000")
    releases = [make_release(name, workshop, key, outdated) for name in ("widget", "gadget")]
    scene.serve(*releases)
    scene.lock(*map(entry, releases))
    result = scene.check(*BOTH, expected=0)
    assert result.codes("gadget") == {"signing-key-expired"}
    assert len(result.confirmed("gadget")) == 4
    (run,) = json.loads(scene.check(*BOTH, expected=0, form="sarif").out)["runs"]
    assert [finding["ruleId"] for finding in run["results"]] == ["signing-key-expired"]
    assert "<skipped" not in scene.check(*BOTH, expected=0, form="junit").out

    policy, key_file = scene.lock_file.with_name(".lockwarden.hcl"), scene.lock_file.with_name("key.asc")
    require = 'require {\n  providers = ["*/*/*"]\n  unexpired_keys = true\n}\n'
    policy.write_text(require)
    assert scene.check(*BOTH, expected=1).confirmed("gadget") == set()

    pin = f'signing_key "{key.fingerprint}" {{\n  providers = ["*/*/*"]\n  public_key = "key.asc"\n}}\n'
    policy.write_text(require + pin)
    key_file.write_text(workshop.armor(key))
    assert scene.check(*BOTH, expected=0).codes("gadget") == set()

    key_file.write_text("not a key")
    scene.check_main(*BOTH, expected=2, form="text")


def test_sha1_signature_warns(scene: Scene, workshop: GpgKeyring) -> None:
    key = workshop.make("Weak <a@acme.example>")
    release = make_release("widget", workshop, key, workshop.armor(key), "--digest-algo", "SHA1")
    scene.serve(release)
    scene.lock(entry(release))
    result = scene.check(*BOTH, expected=0)
    (problem,) = result.provider("widget")["problems"]
    assert (problem["code"], problem["severity"]) == ("signature-weak-digest", "warning")
    assert "sha1" in problem["message"]


def test_key_bombs_are_rejected_within_resource_limits(scene: Scene, workshop: GpgKeyring, parties: Parties) -> None:
    packets = workshop.export(workshop.make("Bomb <a@acme.example>"))
    bombs = {
        "packets": [workshop.wrap(packets + b"\xca\x00" * 300_000)],
        "size": [workshop.wrap(packets + b"\xfc\xff\x00\x20\x00\x00" + bytes(2 * MIB))],
        "keys": [parties.intruder.armor] * 3_000,
    }
    releases = {
        name: replace(parties.release(name), offered=tuple(replace(parties.intruder, armor=text) for text in offered))
        for name, offered in bombs.items()
    }
    scene.serve(*releases.values())
    scene.lock(*map(entry, releases.values()))
    result = scene.check_measured(*LINUX, expected=1)
    for name in bombs:
        assert result.confirmed(name) == set()
    assert result.codes("packets") == {"signing-key-undecodable", "signature-unknown-issuer"}
    assert result.codes("size") == {"too-large"}
    assert "signature-unknown-issuer" in result.codes("keys")


def test_key_packet_with_trailing_data_fails_only_its_provider(
    scene: Scene, workshop: GpgKeyring, parties: Parties
) -> None:
    forge, honest = Forge(), parties.release("gadget")
    release = unsigned("widget")
    key_packet = packet(6, forge.body)
    padded = packet(6, forge.body + b"x") + forge.block(b"Acme <a@acme.example>")[len(key_packet) :]
    offered = replace(parties.intruder, armor=workshop.wrap(padded))
    release = replace(release, offered=(offered,), signature=forge.signature(release.sums))
    scene.serve(release, honest)
    scene.lock(entry(release), entry(honest))
    result = scene.check_main(*LINUX, expected=1)
    assert result.codes("widget") == {"signing-key-undecodable", "signature-unknown-issuer"}
    assert result.confirmed("widget") == set()
    assert len(result.confirmed("gadget")) >= 3
