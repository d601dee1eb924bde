"""`lockwarden init` proposes a policy for a Terraform-generated lock file."""

import subprocess
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from end_to_end.support.repositories.fix_project import list_codes, list_commands, list_hints
from servers.installed import Lockwarden
from servers.terraform import Workspace

from lockwarden.core.trust.policy.model import POLICY_FILE_NAME, Policy
from lockwarden.core.trust.policy.read import read_policy


def parse_policy_text(text: str) -> Policy:
    return read_policy(text.encode(), path=POLICY_FILE_NAME, folder=Path("/"))


@pytest.fixture
def repository(workspace: Workspace) -> Path:
    """Create a Git repository in the workspace's parent directory and return its root."""
    root = workspace.folder.parent
    subprocess.run(["git", "init", "--quiet", root], check=True, timeout=60)
    return root


def test_policy_is_printed_but_not_written(
    workspace: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders
) -> None:
    before = sorted(workspace.folder.iterdir())
    day = datetime.now(UTC).date()
    result = lockwarden.run("init", folder=workspace.folder, expected=0)
    policy = parse_policy_text(result.out)
    (key,), (required,) = policy.keys, policy.requirements
    assert (key.fingerprint, key.owner) == (three_providers.key.fingerprint, "Three Providers <three@example.test>")
    assert [str(provider) for provider in key.providers] == ["registry.example.test/acme/*"]
    assert required.signed
    assert {str(platform) for platform in required.platforms} == {"linux_amd64"}
    assert required.hosts == {"registry.example.test"}
    assert f"{day}" in result.out or f"{datetime.now(UTC).date()}" in result.out
    assert sorted(workspace.folder.iterdir()) == before
    assert result.err == ""


def test_written_policy_is_at_repository_root_and_passes(
    workspace: Workspace, lockwarden: Lockwarden, repository: Path
) -> None:
    printed = lockwarden.run("init", folder=workspace.folder, expected=0).out
    result = lockwarden.run("init", "--write", folder=workspace.folder, expected=0)
    assert result.out.startswith(f"{repository / POLICY_FILE_NAME}: written")
    assert (repository / POLICY_FILE_NAME).read_text() == printed
    lockwarden.run("check", folder=workspace.folder, expected=0)


@pytest.mark.parametrize("has_unlocked_root", [True, False])
def test_lock_files_are_required_only_if_every_root_has_one(
    workspace: Workspace, lockwarden: Lockwarden, repository: Path, *, has_unlocked_root: bool
) -> None:
    other = repository / "other"
    other.mkdir()
    (other / "main.tf").write_text('provider "aws" {}\n' if has_unlocked_root else 'resource "aws_vpc" "a" {}\n')
    lockwarden.run("init", "--write", folder=workspace.folder, expected=0)
    (required,) = parse_policy_text((repository / POLICY_FILE_NAME).read_text()).requirements
    assert required.lock_file is not has_unlocked_root


def test_policy_is_written_next_to_lock_file_outside_repository(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    lockwarden.run("init", "--write", workspace.lock_file, folder=tmp_path, expected=0)
    assert parse_policy_text((workspace.folder / POLICY_FILE_NAME).read_text()).keys


@pytest.mark.parametrize("location", ["root", "folder"])
def test_existing_policy_is_not_replaced_or_shadowed(
    workspace: Workspace, lockwarden: Lockwarden, repository: Path, location: str
) -> None:
    existing = (repository if location == "root" else workspace.folder) / POLICY_FILE_NAME
    existing.write_text("# ours\n")
    lockwarden.run("init", "--write", folder=workspace.folder, expected=0)
    assert existing.read_text().startswith("# ours\n")
    assert parse_policy_text(existing.read_text()).keys
    assert list(repository.rglob(POLICY_FILE_NAME)) == [existing]
    assert lockwarden.run("init", folder=workspace.folder, expected=0).out.startswith("# ")


def test_symlinked_policy_is_rejected(
    workspace: Workspace, lockwarden: Lockwarden, repository: Path, tmp_path: Path
) -> None:
    (repository / POLICY_FILE_NAME).symlink_to(tmp_path / "nowhere")
    result = lockwarden.run("init", "--write", folder=workspace.folder, expected=2)
    assert "symlink" in result.err
    assert not (tmp_path / "nowhere").exists()


def test_write_requires_lock_files_in_one_repository(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    other = tmp_path / "other"
    other.mkdir()
    (other / workspace.lock_file.name).write_bytes(workspace.lock_file.read_bytes())
    result = lockwarden.run("init", "--write", workspace.folder, other, folder=tmp_path, expected=2)
    assert "not all in one Git repository" in result.err
    assert parse_policy_text(lockwarden.run("init", workspace.folder, other, folder=tmp_path, expected=0).out).keys


def test_offline_proposal_explains_missing_pins(workspace: Workspace, lockwarden: Lockwarden) -> None:
    result = lockwarden.run("init", "--offline", folder=workspace.folder, expected=3)
    assert "# No key is pinned for registry.example.test/acme/one 1.4.0: not queried" in result.out
    assert not parse_policy_text(result.out).keys


def test_missing_lock_file_exits_2(lockwarden: Lockwarden, tmp_path: Path) -> None:
    result = lockwarden.run("init", folder=tmp_path, expected=2)
    assert result.out == ""
    assert "not found" in result.err


def test_invalid_lock_file_does_not_prevent_proposal(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    (tmp_path / "bad.hcl").write_text("provider {")
    result = lockwarden.run("init", workspace.folder, tmp_path / "bad.hcl", folder=tmp_path, expected=2)
    assert "bad.hcl:1: error:" in result.err
    assert parse_policy_text(result.out).keys


def test_named_platforms_are_required_once_they_are_locked(workspace: Workspace, lockwarden: Lockwarden) -> None:
    command = "init", "--platform=darwin_arm64"
    result = lockwarden.run(*command, folder=workspace.folder, expected=0)
    assert not parse_policy_text(result.out).platforms
    (lock,) = list_commands(result.err)
    lockwarden.run(*lock, folder=workspace.folder, expected=0)
    result = lockwarden.run(*command, "--no-cache", folder=workspace.folder, expected=0)
    assert (set(map(str, parse_policy_text(result.out).platforms)), result.err) == ({"darwin_arm64"}, "")


def test_failure_names_a_command_that_explains_it(workspace: Workspace, lockwarden: Lockwarden) -> None:
    workspace.lock_file.write_text(workspace.lock_file.read_text().replace("  ]", f'    "zh:{"f" * 64}",\n  ]', 1))
    (hint,) = list_hints(lockwarden.run("init", "--platform=linux_amd64", folder=workspace.folder, expected=1).err)
    _, *check = hint.split("`")[1].split()
    assert "disowned" in list_codes(lockwarden.run(*check, folder=workspace.folder, expected=1).out)
