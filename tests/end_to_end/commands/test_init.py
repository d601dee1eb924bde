"""`lockwarden init` proposes a policy for a Terraform-generated lock file."""

from __future__ import annotations

import subprocess
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from servers.installed import Lockwarden
from servers.terraform import Workspace

from lockwarden.core.policy.model import POLICY_FILE_NAME, Policy
from lockwarden.core.policy.read import read_policy


def policy_of(text: str) -> Policy:
    return read_policy(text.encode(), path=POLICY_FILE_NAME, folder=Path("/"))


@pytest.fixture
def repository(workspace: Workspace) -> Path:
    """Create a Git repository in the workspace's parent directory and return its root."""
    root = workspace.folder.parent
    subprocess.run(["git", "init", "--quiet", root], check=True, timeout=60)
    return root


def test_the_proposal_is_printed_and_nothing_is_written(
    workspace: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders
) -> None:
    before = sorted(workspace.folder.iterdir())
    day = datetime.now(UTC).date()
    result = lockwarden.run("init", folder=workspace.folder, expected=0)
    policy = policy_of(result.out)
    (key,), (required,) = policy.keys, policy.requirements
    assert (key.fingerprint, key.owner) == (three_providers.key.fingerprint, "Three Providers <three@example.test>")
    assert [str(provider) for provider in key.providers] == ["registry.example.test/acme/*"]
    assert required.signed
    assert {str(platform) for platform in required.platforms} == {"linux_amd64"}
    assert required.hosts == {"registry.example.test"}
    assert f"{day}" in result.out or f"{datetime.now(UTC).date()}" in result.out
    assert sorted(workspace.folder.iterdir()) == before
    assert result.err == ""


def test_it_is_written_to_the_root_of_the_repository_and_the_lock_file_passes_under_it(
    workspace: Workspace, lockwarden: Lockwarden, repository: Path
) -> None:
    printed = lockwarden.run("init", folder=workspace.folder, expected=0).out
    result = lockwarden.run("init", "--write", folder=workspace.folder, expected=0)
    assert result.out.startswith(f"{repository / POLICY_FILE_NAME}: written")
    assert (repository / POLICY_FILE_NAME).read_text() == printed
    lockwarden.run("check", folder=workspace.folder, expected=0)


def test_outside_of_a_repository_it_is_written_beside_the_lock_file(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    lockwarden.run("init", "--write", workspace.lock_file, folder=tmp_path, expected=0)
    assert policy_of((workspace.folder / POLICY_FILE_NAME).read_text()).keys


@pytest.mark.parametrize("location", ["root", "folder"])
def test_a_policy_that_is_there_is_never_replaced_or_hidden(
    workspace: Workspace, lockwarden: Lockwarden, repository: Path, location: str
) -> None:
    existing = (repository if location == "root" else workspace.folder) / POLICY_FILE_NAME
    existing.write_text("# ours\n")
    result = lockwarden.run("init", "--write", folder=workspace.folder, expected=2)
    assert f"already applies to .terraform.lock.hcl: {existing}" in result.err
    assert "--write" in result.err
    assert existing.read_text() == "# ours\n"
    assert lockwarden.run("init", folder=workspace.folder, expected=0).out.startswith("# ")


def test_a_link_in_the_place_of_the_policy_is_not_written_through(
    workspace: Workspace, lockwarden: Lockwarden, repository: Path, tmp_path: Path
) -> None:
    (repository / POLICY_FILE_NAME).symlink_to(tmp_path / "nowhere")
    result = lockwarden.run("init", "--write", folder=workspace.folder, expected=2)
    assert "symlink" in result.err
    assert not (tmp_path / "nowhere").exists()


def test_lock_files_that_no_single_policy_could_count_for_are_refused(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    other = tmp_path / "other"
    other.mkdir()
    (other / workspace.lock_file.name).write_bytes(workspace.lock_file.read_bytes())
    result = lockwarden.run("init", "--write", workspace.folder, other, folder=tmp_path, expected=2)
    assert "not all in one Git repository" in result.err
    assert policy_of(lockwarden.run("init", workspace.folder, other, folder=tmp_path, expected=0).out).keys


def test_a_registry_that_was_not_asked_is_told_in_the_proposal(workspace: Workspace, lockwarden: Lockwarden) -> None:
    result = lockwarden.run("init", "--offline", folder=workspace.folder, expected=3)
    assert "# No key is pinned for registry.example.test/acme/one 1.4.0: not queried" in result.out
    assert not policy_of(result.out).keys


def test_without_a_lock_file_there_is_nothing_to_propose(lockwarden: Lockwarden, tmp_path: Path) -> None:
    result = lockwarden.run("init", folder=tmp_path, expected=2)
    assert result.out == ""
    assert "not found" in result.err


def test_a_lock_file_that_cannot_be_read_is_told_beside_the_proposal_for_the_others(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    (tmp_path / "bad.hcl").write_text("provider {")
    result = lockwarden.run("init", workspace.folder, tmp_path / "bad.hcl", folder=tmp_path, expected=2)
    assert "bad.hcl:1: error:" in result.err
    assert policy_of(result.out).keys
