"""A pin's `public_key` verifies a signature although the registry has no key, and `pin` exports that key."""

import os
import re
import shutil
import subprocess
from dataclasses import replace
from functools import partial

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, WINDOWS, make_release
from contract.gpg_signatures.gpg_keyring import open_keyring
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_ZH,
    drop_zh,
    list_codes,
    list_commands,
    render_rule,
)
from end_to_end.support.repositories.keyless import ADDRESS, NEW, OLD, KeylessTeam, break_gpg
from end_to_end.support.repositories.rule_changes import MAIN, POLICY

from lockwarden.core.review.signers.pin_plans import MergeAdvice
from lockwarden.core.values.errors import NoAnswerError, SaveError, Stage, ToolError
from lockwarden.core.workspace.project_store import ProjectStore

pytestmark = pytest.mark.for_coverage

MISSING = "pinned-key-missing"
SIGNED = render_rule("require", "signed = true")


@pytest.fixture
def team(project, tmp_path_factory) -> KeylessTeam:
    return KeylessTeam.start(project, tmp_path_factory.mktemp("downloads"))


@pytest.fixture(scope="module")
def life(widget_releases):
    """One key, its signature on the old release, and its copies."""
    with open_keyring() as keyring:
        key = keyring.make()
        signature = keyring.sign(key.fingerprint, widget_releases[OLD].sums)
        copies = {"valid": keyring.armor(key)}
        keyring.run("--quick-set-expire", key.fingerprint, "2025-04-01", when="20250302T000000")
        copies["expired"] = keyring.armor(key)
        keyring.edit(key, "revkey", "y", "1", "", "y", "save", when="20250310T000000")
        copies["revoked"] = keyring.armor(key)
    return key.fingerprint, signature, copies


def check(team, *arguments, expected):
    report = team.run("check", "--no-base", "--format=json", *arguments, expected=expected).report
    return [file["providers"][0] for file in report["lock_files"]]


def codes(provider):
    return {problem["code"] for problem in provider["problems"]}


def pin(team, *arguments, expected=0):
    options = ("--public-key", str(team.key_path))
    return team.run("pin", "widget", team.key.fingerprint, *options, *arguments, expected=expected)


def use_life(team, life) -> dict[str, str]:
    fingerprint, signature, copies = life
    team.key = replace(team.key, fingerprint=fingerprint)
    team.serve(signature=signature)
    return copies


def test_every_command_accepts_the_signature(team):
    team.write_pin(team.key, team.key.armor, extra=SIGNED)
    team.merge()
    (provider,) = check(team, expected=0)
    assert codes(provider) == set()
    assert provider["summary"] == "signing skipped"
    assert '"key_from_policy": true' in team.run("check", "--format=json", "--no-base").out

    assert team.key.fingerprint in team.run("list", "--format=json").out
    keys = team.run("keys", "--format=json").report
    assert [key["fingerprint"] for key in keys["keys"]] == [team.key.fingerprint]
    assert "No key" not in team.run("keys").out

    team.run("upgrade", "widget", "dev")
    assert '"1.1.0"' in team.project.read_lock("dev")
    team.project.commit()
    report = team.review().out
    assert list_codes(report) == []
    assert "same signer" in report or "the same key" in report


def test_an_unsigned_bundle_proves_the_signed_checksums(team, tmp_path):
    bundle = str(tmp_path / "evidence.tar")
    team.run("bundle", "-o", bundle)
    lock_file = team.project.directory / "dev" / LOCK_FILE
    lock_file.write_text("".join(line for line in lock_file.read_text().splitlines(True) if '"h1:' not in line))
    confirmed = []
    for armor in ("", team.key.armor):
        team.write_pin(team.key, armor)
        (provider,) = check(team, "--evidence", bundle, expected=None)
        confirmed.append({row["verdict"] for row in provider["hashes"] if row["locked"]} == {"confirmed"})
    assert confirmed == [False, True]


@pytest.mark.parametrize(
    "fault", ["other signer", "other key in the file", "bad", "other release", "planted", "denied"]
)
def test_every_other_rule_applies(team, fault):
    team.write_pin(team.key, team.key.armor)
    new, expected = team.project.releases[NEW], MISSING
    if fault == "other signer":
        team.write_pin(team.stranger, team.stranger.armor)
    elif fault == "other key in the file":
        team.write_pin(team.stranger, team.stranger.armor + team.key.armor)
    elif fault == "bad":
        team.serve(signature=new.signature)
        expected = "signature-bad"
    elif fault == "other release":
        old = team.project.releases[OLD]
        world = team.world

        def respond(host, path, headers):
            return world.respond(
                host, new.sums_path + path.removeprefix(old.sums_path) if old.sums_path in path else path
            )

        team.project.server.serve(respond)
        expected = "sums-of-another-release"
    elif fault == "planted":
        team.project.write(
            {f"dev/{LOCK_FILE}": team.project.read_lock("dev").replace('"zh:', f'"{PLANTED_ZH}",\n"zh:', 1)}
        )
        expected = None
    else:
        denial = f'deny {{\nsigning_key = "{team.key.fingerprint}"\nreason = "Leaked"\n}}\n'
        team.write_pin(team.key, team.key.armor, extra=denial)
        expected = "key-denied"
    (provider,) = check(team, expected=1)
    assert expected is None or expected in codes(provider)


@pytest.mark.parametrize(
    ("copies", "rule", "code", "expected"),
    [
        (["expired"], "", "signing-key-expired", 0),
        (["expired"], render_rule("require", "unexpired_keys = true"), "signing-key-expired", 1),
        (["revoked"], "", "signing-key-revoked", 1),
        (["valid", "revoked"], "", "signing-key-revoked", 1),
    ],
)
def test_expiry_and_revocation_apply(team, life, copies, rule, code, expected):
    armors = use_life(team, life)
    team.write_pin(team.key, "".join(map(armors.get, copies)), extra=rule)
    (provider,) = check(team, expected=expected)
    assert code in codes(provider)


@pytest.mark.parametrize("roots", [("a", "b", "c"), ("c", "b", "a")])
def test_no_other_policy_gets_the_result(team, roots):
    for root in roots:
        team.lock(root, OLD)
    team.write_pin(team.key, team.key.armor, directory="a")
    team.write_pin(team.key, directory="b")
    found = dict(zip(roots, map(codes, check(team, *roots, expected=1)), strict=True))
    assert sorted(map(sorted, found.values())) == [[], [MISSING, "signing-skipped"], ["signing-skipped"]]

    # The cache would otherwise say that the signer has gone.
    team.run("lock", "c")


@pytest.mark.parametrize("case", ["no key", "another key", "enforced", "terraform"])
@pytest.mark.needs("tofu", "terraform")
def test_init_is_predicted_from_the_registry_alone(team, widget_releases, case):
    client, variables = "tofu", {}
    team.write_pin(team.key, team.key.armor)
    if case == "another key":
        team.serve(offered=(team.stranger,))
    elif case == "enforced":
        variables = {"OPENTOFU_ENFORCE_GPG_VALIDATION": "true"}
    elif case == "terraform":
        client = "terraform"
        team.project.releases[OLD] = replace(widget_releases["old"], offered=())
        team.serve()
        team.project.write({POLICY: team.policy.replace("opentofu.org", "terraform.io")})
        team.project.write({f"dev/{LOCK_FILE}": team.project.render(OLD)})

    root = team.project.directory / "dev"
    predicted = team.project.lockwarden.run("check", "--no-base", folder=root, **variables)
    environment = {**team.project.lockwarden.environment, "PATH": os.environ["PATH"], **variables}
    command = [shutil.which(client), "init", "-backend=false", "-no-color"]
    judged = subprocess.run(command, cwd=root, env=environment, capture_output=True, text=True, check=False)
    assert predicted.code == judged.returncode == (case != "no key"), predicted.out + judged.stderr
    assert "signing skipped" in judged.stdout.lower() or "sign" in (judged.stderr or judged.stdout).lower()


def test_the_hint_adds_the_file_to_a_pin_and_a_job_waits_for_the_merge(team):
    team.write_pin(team.key)
    team.merge()
    team.git("checkout", "-b", "bot")
    team.lock("dev", NEW)
    team.project.commit()
    (command,) = list_commands(team.review(expected=1).out, "pin")
    output = team.run(*(str(team.key_path) if word == "FILE" else word for word in command)).out
    assert MergeAdvice.FIRST.value in output
    assert team.policy.count("signing_key") == 1
    team.project.commit()
    assert MISSING in list_codes(team.review(expected=1).out)

    team.git("checkout", "--detach", "HEAD~2")
    team.git("checkout", "bot", "--", POLICY, ".lockwarden")
    team.project.commit()
    team.review()
    team.git("update-ref", MAIN, "HEAD")
    team.git("rebase", "HEAD", "bot")
    team.review()
    assert "Merge the policy" not in pin(team).out


@pytest.mark.parametrize("base", ["no rules", "signed"])
def test_the_advice_on_merging_is_true(team, base):
    if base == "signed":
        team.merge({POLICY: SIGNED})
    team.lock("dev", NEW)
    advice = MergeAdvice.FIRST if base == "signed" else MergeAdvice.WITH_CHANGE
    assert advice.value in pin(team, "--reason", "By phone").out
    assert "# Reason: By phone\n" in team.policy
    team.project.commit()
    team.review(expected=int(base == "signed"))
    check(team, expected=0)


def test_only_the_named_public_key_is_exported(team, key_maker):
    team.key_path.write_bytes(key_maker.run(["--export", team.stranger.fingerprint, team.key.fingerprint]))
    pin(team)
    listing = key_maker.run(["--with-colons", "--show-keys"], stdin=team.export_path.read_bytes()).decode()
    assert team.key.fingerprint in listing
    assert team.stranger.fingerprint not in listing
    assert team.export_path.read_text().startswith("-----BEGIN PGP PUBLIC KEY BLOCK-----")

    before = team.policy, team.export_path.read_text()
    pin(team)
    assert (team.policy, team.export_path.read_text()) == before


@pytest.mark.parametrize(
    "fault", ["other key", "secret", "binary secret", "no key", "damaged", "missing", "not the signer", "symlink"]
)
def test_a_wrong_file_writes_nothing(team, key_maker, tmp_path_factory, fault):
    secret = ["--pinentry-mode=loopback", "--passphrase=", "--export-secret-keys", team.key.fingerprint]
    outside = tmp_path_factory.mktemp("outside")
    if fault in {"other key", "not the signer"}:
        team.key_path.write_text(team.stranger.armor)
        team.key = team.stranger if fault == "not the signer" else team.key
    elif fault == "secret":
        team.key_path.write_bytes(team.key.armor.encode() + key_maker.run(["--armor", *secret]))
    elif fault == "binary secret":
        team.key_path.write_bytes(key_maker.run(["--export", team.key.fingerprint]) + key_maker.run(secret))
    elif fault == "no key":
        team.key_path.write_text("<html>")
    elif fault == "damaged":
        team.key_path.write_text(team.key.armor + team.key.armor.replace("\n\n", "\n\n!"))
    elif fault == "missing":
        team.key_path.unlink()
    else:
        (team.project.directory / ".lockwarden").symlink_to(outside)
        team.project.commit()
    pin(team, expected=2)
    assert team.git("status", "--porcelain") == ""
    assert not list(outside.iterdir())


@pytest.mark.parametrize("place", ["exported file", "the pin's own file"])
def test_an_older_copy_does_not_undo_a_revocation(team, life, place):
    copies = use_life(team, life)
    team.serve(offered=(replace(team.stranger, fingerprint=team.key.fingerprint, armor=copies["valid"]),))
    team.write_pin(team.key, copies["revoked"])
    if place == "exported file":
        team.export_path.parent.mkdir(parents=True)
        (team.project.directory / "key.asc").rename(team.export_path)
        team.write_pin(team.key)
    team.key_path.write_text(copies["valid"])
    pin(team)
    assert team.export_path.name in team.policy
    assert "signing-key-revoked" in codes(check(team, expected=1)[0])

    team.serve(offered=())
    assert "revoked" in pin(team, expected=2).err


def test_without_the_file_pin_asks_for_it(team):
    error = team.run("pin", "widget", team.key.fingerprint, expected=2).err
    assert "--public-key" in error
    assert "signed none" not in error
    team.run("pin", "widget", team.key.fingerprint, "--reason", " ", expected=2)


def test_a_failed_policy_write_leaves_no_key_file(team, monkeypatch):
    def fail(*_, **__):
        raise SaveError("the disk is full")

    monkeypatch.setattr(ProjectStore, "save_policy", fail)
    pin(team, expected=2)
    assert not team.export_path.exists()


def test_no_key_file_is_suggested_if_init_needs_the_registrys_key(team):
    team.write_pin(team.key)
    run = partial(team.project.lockwarden.run, folder=team.project.directory, OPENTOFU_ENFORCE_GPG_VALIDATION="true")
    report = run("check", "--no-base", "-v", expected=1).out
    assert "signing-key-missing" in list_codes(report)
    assert not list_commands(report, "pin")
    run("pin", "widget", team.key.fingerprint, "--public-key", team.key_path, expected=2)


def test_a_denied_key_is_not_pinned(team):
    team.merge({POLICY: f'deny {{\nsigning_key = "{team.key.fingerprint}"\nproviders = ["acme/*"]\nreason = "x"\n}}\n'})
    pin(team, expected=2)
    assert team.git("status", "--porcelain") == ""


def test_the_other_writers_keep_the_pin_and_lock_the_signed_hashes(team):
    team.project.write({POLICY: SIGNED})
    pin(team)
    locked = team.project.read_lock("dev")
    team.project.write({f"dev/{LOCK_FILE}": drop_zh(locked)})
    team.run("lock", "--platform", LINUX, "dev")
    assert team.project.read_lock("dev") == locked

    team.run("init", "--write", expected=None)
    assert team.policy.count("signing_key") == 1
    check(team, expected=0)


def test_a_mirror_needs_the_registrys_signature_too(team):
    team.project.publish(OLD, mirrored=[OLD])
    team.write_pin(team.key, team.key.armor, extra=render_rule("sources", "with_origin = false"))
    check(team, "--source", MIRROR_URL, expected=3)
    team.write_pin(team.key, team.key.armor)
    check(team, "--source", MIRROR_URL, "--with-origin", expected=0)


@pytest.mark.parametrize(
    "error", [ToolError("the disk is full"), NoAnswerError("gpg timed out", stage=Stage.SIGNATURE)], ids=str
)
def test_a_gpg_failure_leaves_the_check_incomplete(team, monkeypatch, error):
    team.write_pin(team.key, team.key.armor)
    roots = [f"prod/{number}" for number in range(4)]
    for root in roots:
        team.lock(root, OLD)
    with monkeypatch.context() as patch:
        attempts = break_gpg(patch, error)
        for provider in check(team, expected=3):
            assert codes(provider) == {"signature-not-checked"}
            assert {row["verdict"] for row in provider["hashes"]} == {"unchecked"}
    # An attempt can take a minute, so the roots and the rules must share the failure.
    assert 0 < len(attempts) < len(roots)
    check(team, expected=0)


def test_after_a_gpg_failure_no_command_passes_or_writes(team, monkeypatch):
    team.write_pin(team.key, team.key.armor)
    team.merge()
    team.project.publish(OLD, NEW, mirrored=[OLD])
    break_gpg(monkeypatch, ToolError("the disk is full"))
    for command in (
        ("check", "--no-base", "--source", MIRROR_URL, "--with-origin"),
        ("upgrade", "widget", "dev"),
        ("lock", "--platform", WINDOWS, "dev"),
        ("fix", "dev"),
        ("keys",),
        ("pin", "widget", team.key.fingerprint, "--public-key", str(team.key_path)),
    ):
        result = team.run(*command, expected=3)
        assert "the disk is full" in result.out + result.err, command
    assert team.git("status", "--porcelain") == ""


@pytest.mark.parametrize(("fault", "expected"), [("none", 0), ("other signer", 1), ("gpg fails", 3)])
def test_resolve_verifies_the_version_that_it_takes(team, key_maker, monkeypatch, fault, expected):
    team.write_pin(team.key, team.key.armor, extra=SIGNED)
    team.merge()
    team.git("switch", "--create", "bot")
    team.lock("dev", NEW)
    team.project.commit()
    upgraded = team.project.read_lock("dev")
    team.git("switch", "--create", "topic", MAIN)
    team.project.write({f"dev/{LOCK_FILE}": re.sub(r'.*"h1:.*\n', "", team.project.read_lock("dev"), count=1)})
    team.project.commit()
    with pytest.raises(subprocess.CalledProcessError):
        team.git("merge", "bot")
    conflict = team.project.read_lock("dev")

    if fault == "other signer":
        signed_again = make_release(key_maker, team.stranger, ADDRESS, "1.1.0")
        team.project.releases[NEW] = replace(team.project.releases[NEW], signature=signed_again.signature)
        team.serve()
    elif fault == "gpg fails":
        break_gpg(monkeypatch, ToolError("the disk is full"))
    output = team.run("resolve", "--write", "dev", expected=expected).out
    assert team.project.read_lock("dev") == (conflict if expected else upgraded)
    if not expected:
        assert list_codes(output) == []
