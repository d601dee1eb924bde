"""Tests for suspicious lock file changes: removed hashes, new signers, downgrades and lookalike names."""

from dataclasses import replace

import pytest
from adversarial.committed import BASE, Commit, message
from adversarial.key_pins import pin
from adversarial.parties import Parties
from adversarial.scene import BOTH, Scene, entry, packages, unsigned
from builders.three_providers import HOST


def approve(scene: Scene, parties: Parties, address: str, text: str) -> None:
    """Write an approval for one hash of version 1.0.0 of a provider."""
    directory = scene.folder / ".lockwarden"
    directory.mkdir()
    lines = [
        f'approval "{address}" {{',
        '  version   = "1.0.0"',
        f'  hashes    = ["{text}"]',
        '  verdict   = "unexplained"',
        f'  signed_by = ["{parties.author.fingerprint}"]',
        '  by        = "Ada <ada@example.test>"',
        '  at        = "2026-03-01T05:00:00Z"',
        '  reason    = "built by ourselves"',
        "}",
    ]
    (directory / "approvals.hcl").write_text("\n".join([*lines, ""]))


def test_pinned_key_detects_registry_takeover(scene: Scene, parties: Parties) -> None:
    compromised = parties.sign(
        replace(unsigned("widget"), packages=packages("widget", build="hostile")), by=parties.intruder
    )
    scene.serve(compromised)
    scene.lock(entry(compromised))
    assert len(scene.check(*BOTH, expected=0).confirmed("widget")) == 4  # undetectable without a pin
    pin(scene, parties.author.fingerprint)
    result = scene.check_main(*BOTH, expected=1)
    assert set(result.verdicts("widget").values()) == {"unexplained"}
    assert parties.intruder.fingerprint in message(result, "widget", "key-changed")
    assert parties.author.fingerprint in message(result, "widget", "key-changed")


def test_signer_change_between_versions_is_reported(scene: Scene, parties: Parties, commit: Commit) -> None:
    before = parties.release("widget", version="0.9.0")
    after = parties.sign(unsigned("widget"), by=parties.intruder)
    scene.serve(before, after)
    scene.lock(entry(before))
    commit()
    scene.lock(entry(after))
    result = scene.check(*BASE, expected=1)
    detail = message(result, "widget", "change-new-signer")
    assert parties.author.fingerprint in detail
    assert parties.intruder.fingerprint in detail


def test_upgrade_to_release_without_keys_fails(scene: Scene, parties: Parties, commit: Commit) -> None:
    host = "registry.opentofu.org"
    before = parties.release("widget", version="0.9.0", host=host)
    after = parties.sign(unsigned("widget", host=host), offered=False)
    scene.serve(before, after)
    scene.lock(entry(before))
    commit()
    scene.lock(entry(after))
    result = scene.check(*BASE, expected=1)
    assert {"change-protection-removed", "signing-skipped"} <= result.codes("widget")


def test_removing_all_hashes_fails(scene: Scene, parties: Parties, commit: Commit) -> None:
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release))
    commit()
    text = scene.lock_file.read_text()
    scene.lock_file.write_text(text[: text.index("  hashes")] + "}\n")
    result = scene.check_main(*BASE, expected=1)
    assert "any package" in message(result, "widget", "change-protection-removed")


def test_removing_all_h1_hashes_fails(scene: Scene, parties: Parties, commit: Commit) -> None:
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release))
    commit()
    scene.lock(entry(release, *(package.zh for package in release.packages.values())))
    result = scene.check(*BASE, expected=1)
    assert "unpacked mirror" in message(result, "widget", "change-protection-removed")


def test_hash_swap_without_version_change_fails(scene: Scene, parties: Parties, commit: Commit) -> None:
    release = parties.release("widget")
    hostile = packages("widget", build="hostile")["linux_amd64"].h1
    zh = [package.zh for package in release.packages.values()]
    scene.serve(release)
    scene.lock(entry(release, *zh, release.packages["linux_amd64"].h1))
    commit()
    scene.lock(entry(release, *zh, hostile))
    result = scene.check(*BASE, expected=1)
    assert hostile in message(result, "widget", "change-hashes-swapped")
    assert result.verdicts("widget")[hostile] == "unexplained"


def test_downgrade_within_constraints_is_reported(scene: Scene, parties: Parties, commit: Commit) -> None:
    newer, older = parties.release("widget", version="1.4.0"), parties.release("widget", version="1.3.9")
    scene.serve(newer, older)
    scene.lock(entry(newer, constraints="~> 1.3"))
    commit()
    scene.lock(entry(older, constraints="~> 1.3"))
    result = scene.check(*BASE, expected=0)
    assert "from 1.4.0 at HEAD to 1.3.9" in message(result, "widget", "change-version-down")


def test_withdrawn_version_fails(scene: Scene, parties: Parties) -> None:
    release, locked = parties.release("widget"), parties.release("widget", version="0.9.0")
    scene.serve(release)
    scene.lock(entry(locked))
    result = scene.check(*BOTH, expected=1)
    assert result.codes("widget") == {"version-withdrawn"}


@pytest.mark.parametrize(("known", "near"), [("acme", "acrne"), ("hashicorp", "hashic0rp"), ("hello", "he1lo")])
def test_lookalike_provider_name_is_reported(
    scene: Scene, parties: Parties, commit: Commit, known: str, near: str
) -> None:
    original = parties.sign(replace(unsigned("widget"), address=f"{HOST}/{known}/widget"))
    other = parties.sign(replace(unsigned("widget"), address=f"{HOST}/{near}/widget"), by=parties.intruder)
    scene.serve(original, other)
    scene.lock(entry(original))
    commit()
    scene.lock(entry(other))
    required = f'terraform {{\n  required_providers {{\n    widget = {{ source = "{other.address}" }}\n  }}\n}}\n'
    (scene.folder / "main.tf").write_text(required)
    result = scene.check(*BASE, expected=0)
    assert f"{near} " in message(result, "widget", "change-near-name")


def test_approval_applies_only_to_its_hash(scene: Scene, parties: Parties, commit: Commit) -> None:
    release = parties.release("widget")
    approved, other = (packages("widget", build=build)["linux_amd64"].h1 for build in ("ours", "theirs"))
    zh = [package.zh for package in release.packages.values()]
    scene.serve(release)
    scene.lock(entry(release, *zh, approved))
    approve(scene, parties, release.address, approved)
    commit()
    scene.check(*BASE, expected=0)
    scene.lock(entry(release, *zh, other))
    result = scene.check(*BASE, expected=1)
    assert result.verdicts("widget")[other] == "unexplained"
    scene.lock(entry(release, *zh, approved, other))
    assert scene.check(*BASE, expected=1).verdicts("widget")[other] == "unexplained"


def test_confirmed_upgrade_without_zh_hashes_passes(scene: Scene, parties: Parties, commit: Commit) -> None:
    old, new = parties.release("widget"), parties.release("widget", version="1.1.0")
    scene.serve(old, new)
    scene.lock(entry(old))
    commit()
    scene.lock(entry(new, *(package.h1 for package in new.packages.values())))
    result = scene.check(*BASE, expected=0)
    assert "last zh hash" in message(result, "widget", "change-protection-removed")
    scene.lock(entry(old, *(package.h1 for package in old.packages.values())))
    assert "last zh hash" in message(scene.check(*BASE, expected=1), "widget", "change-protection-removed")


def test_switching_default_registry_is_one_change(scene: Scene, parties: Parties, commit: Commit) -> None:
    old, new = (unsigned("widget", host=f"registry.{name}") for name in ("terraform.io", "opentofu.org"))
    scene.lock(entry(old))
    commit()
    scene.lock(entry(new))
    result = scene.check(*BASE, "--offline", expected=3)
    (provider,) = result.report["lock_files"][0]["providers"]
    assert [change["kind"] for change in provider["changes"]] == ["registry moved"]
    assert result.report["lock_files"][0]["base"]["removed"] == []
