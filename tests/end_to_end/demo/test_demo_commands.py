"""`lockwarden demo COMMAND` runs the real commands, and stays away from the user's files."""

import json
import re
import shlex
from pathlib import Path

import pytest
from servers.installed import Lockwarden


def list_hinted_commands(output: str) -> set[str]:
    return set(re.findall(r"`lockwarden ([^`]+)`", output))


def test_fix_does_not_persist_or_use_the_users_files(lockwarden: Lockwarden, tmp_path: Path) -> None:
    home = tmp_path / "own"
    (home / "lockwarden").mkdir(parents=True)
    for name in (".terraformrc", ".terraform.lock.hcl", "policy.hcl", "lockwarden/settings.toml"):
        (home / name).write_text("invalid {")
    variables = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_CACHE_HOME", "XDG_STATE_HOME", "GIT_DIR"), str(home))
    variables["LOCKWARDEN_POLICY"] = str(home / "policy.hcl")
    before = {path: path.stat().st_mtime_ns for path in home.rglob("*")}

    lockwarden.run("demo", "fix", "envs/dev", folder=home, expected=0, **variables)
    result = lockwarden.run("demo", "check", "envs/dev", "--format=json", folder=home, expected=1, **variables)

    (file,) = json.loads(result.out)["lock_files"]
    assert [row["verdict"] for row in file["providers"][0]["hashes"]].count("unexplained") == 1
    assert result.err.count("sample data") == 1
    assert {path: path.stat().st_mtime_ns for path in home.rglob("*")} == before
    assert list(lockwarden.temporary.iterdir()) == []


def test_key_id_from_one_run_works_in_the_next(lockwarden: Lockwarden, tmp_path: Path) -> None:
    keys = lockwarden.run("demo", "keys", "envs/dev", folder=tmp_path, expected=0)
    (key_id,) = re.findall(r"ID ([0-9A-F]{16})", keys.out)
    listing = lockwarden.run("demo", "list", "--key", key_id, folder=tmp_path, expected=0)
    assert "acme/widget" in listing.out
    assert "example/relay" not in listing.out


@pytest.mark.parametrize(
    "arguments",
    [
        "fix {outside}",
        "list envs/../..",
        "why h1:f0Kv {outside}",
        "keys --policy {outside}",
        "keys --policy ..",
        "check --report json:{outside}",
        "check --attestations {outside}",
        "check --source {outside}",
        "check --source plugin-cache:{outside}",
    ],
)
def test_outside_paths_are_rejected(arguments: str, lockwarden: Lockwarden, tmp_path: Path) -> None:
    outside = tmp_path / "own"
    result = lockwarden.run("demo", *arguments.format(outside=outside).split(), folder=tmp_path, expected=2)
    assert "outside the demo" in result.err
    assert not outside.exists()


@pytest.mark.parametrize("arguments", ["fix acme/widget", "check --base HEAD", "list", "--all check infra"])
def test_hinted_commands_work_when_pasted(arguments: str, lockwarden: Lockwarden, tmp_path: Path) -> None:
    result = lockwarden.run("demo", *arguments.split(), folder=tmp_path)
    # `fill-mirror` has a placeholder for the user's own directory.
    commands = {command for command in list_hinted_commands(result.out + result.err) if " DIR " not in command}
    assert commands
    for command in commands:
        assert command.startswith("demo ")
        if command.startswith("demo --all pin "):
            continue  # With `--all`, each command generates new keys.
        pasted = lockwarden.run(*shlex.split(command), folder=tmp_path)
        assert pasted.code in {0, 1}, pasted.err


@pytest.mark.parametrize("options", [(), ("--source", "direct")])
def test_hint_to_review_a_root_opens_the_demo(options: tuple[str, ...], lockwarden: Lockwarden, tmp_path: Path) -> None:
    result = lockwarden.run("demo", "fix", *options, "network", folder=tmp_path, expected=1)
    assert {command for command in list_hinted_commands(result.out) if not command.startswith("demo pin ")} == {"demo"}


def test_missing_gpg_is_an_error(lockwarden: Lockwarden, tmp_path: Path) -> None:
    assert "gpg" in lockwarden.run("demo", "check", folder=tmp_path, expected=2, PATH=str(tmp_path)).err
