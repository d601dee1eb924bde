"""Recursive `check` and `lock`: lock file discovery, shared requests and drift."""

import json
import subprocess
from pathlib import Path

import pytest
from servers.https import HttpsServer
from servers.installed import Lockwarden
from servers.terraform import Workspace

LOCK_FILE = ".terraform.lock.hcl"
FAKE_ZH = f"zh:{'5' * 64}"


def git(directory: Path, *arguments: str) -> None:
    subprocess.run(["git", "-C", directory, *arguments], check=True, capture_output=True)


@pytest.fixture
def tree(workspace: Workspace, tmp_path: Path) -> Path:
    """Create a repository with several copies of the lock file, one of them ignored by Git."""
    root = tmp_path / "stacks"
    for directory in ("net", "app/blue", "app/green", "app/green/.terraform/modules/x", "scratch"):
        (root / directory).mkdir(parents=True)
        (root / directory / LOCK_FILE).write_bytes(workspace.lock_file.read_bytes())
    git(tmp_path, "init", "-q", str(root))
    (root / ".gitignore").write_text("scratch/\n")
    return root


def replace_in_file(file: Path, old: str, new: str) -> None:
    text = file.read_text()
    assert old in text
    file.write_text(text.replace(old, new))


def test_discovery_skips_ignored_files_and_dot_terraform(tree: Path, lockwarden: Lockwarden) -> None:
    result = lockwarden.run("check", "--recursive", ".", "--offline", "--format", "json", folder=tree, expected=3)
    paths = [file["path"] for file in json.loads(result.out)["lock_files"]]
    assert paths == [f"app/blue/{LOCK_FILE}", f"app/green/{LOCK_FILE}", f"net/{LOCK_FILE}"]


def test_gitignore_does_not_hide_tracked_lock_file(tree: Path, lockwarden: Lockwarden) -> None:
    git(tree, "add", "--force", f"scratch/{LOCK_FILE}")
    result = lockwarden.run("check", "-r", "--offline", "--format", "json", folder=tree, expected=3)
    assert f"scratch/{LOCK_FILE}" in [file["path"] for file in json.loads(result.out)["lock_files"]]


def test_requests_are_shared_between_lock_files(tree: Path, lockwarden: Lockwarden, served: HttpsServer) -> None:
    lockwarden.run("check", "-r", folder=tree, expected=0)
    requests = [(request.host, request.path) for request in served.journal.requests]
    assert len(requests) == len(set(requests))


def test_hash_drift_is_reported_without_failing(tree: Path, lockwarden: Lockwarden, workspace: Workspace) -> None:
    platforms = ("--platform", "linux_amd64", "--platform", "darwin_arm64")
    lockwarden.run("lock", "net", *platforms, folder=tree, expected=0)
    result = lockwarden.run("check", "-r", "--format", "json", folder=tree, expected=0)
    drift = {entry["address"]: entry["forms"] for entry in json.loads(result.out)["drift"]}
    apps, net = drift["registry.example.test/acme/one"]
    assert apps["paths"] == [f"app/blue/{LOCK_FILE}", f"app/green/{LOCK_FILE}"]
    assert net["paths"] == [f"net/{LOCK_FILE}"]
    assert set(net["hashes"]) > set(apps["hashes"])
    assert set(apps["lacking"]) == set(net["hashes"]) - set(apps["hashes"])
    assert net["lacking"] == []
    for output_format in ("text", "markdown"):
        assert "Drift" not in lockwarden.run("check", "-r", "--format", output_format, folder=tree, expected=0).out


def test_recursive_lock_updates_all_but_ignored_files(tree: Path, lockwarden: Lockwarden) -> None:
    ignored = (tree / "scratch" / LOCK_FILE).read_bytes()
    platforms = ("--platform", "linux_amd64", "--platform", "darwin_arm64")
    lockwarden.run("lock", "-r", *platforms, folder=tree, expected=0)
    written = {(tree / directory / LOCK_FILE).read_bytes() for directory in ("net", "app/blue", "app/green")}
    assert len(written) == 1
    assert written != {ignored}
    assert (tree / "scratch" / LOCK_FILE).read_bytes() == ignored


def test_planted_hash_is_reported_despite_invalid_sibling_file(tree: Path, lockwarden: Lockwarden) -> None:
    replace_in_file(tree / "net" / LOCK_FILE, "hashes = [\n", f'hashes = [\n    "{FAKE_ZH}",\n')
    result = lockwarden.run("check", "-r", folder=tree, expected=1)
    assert f"--> net/{LOCK_FILE}:" in result.out
    (tree / "app" / "blue" / LOCK_FILE).write_text("provider {")
    result = lockwarden.run("check", "-r", folder=tree, expected=2)
    assert f"✗ app/blue/{LOCK_FILE}" in result.out
    assert FAKE_ZH in result.out


def test_empty_tree_suggests_init(lockwarden: Lockwarden, tmp_path: Path) -> None:
    (tmp_path / "empty").mkdir()
    result = lockwarden.run("check", "-r", "empty", folder=tmp_path, expected=2)
    assert "no lock file found in empty" in result.err
    assert "init" in result.err


def test_fully_ignored_tree_suggests_git_add(lockwarden: Lockwarden, tree: Path) -> None:
    result = lockwarden.run("lock", "-r", "scratch", folder=tree, expected=2)
    assert "Git ignores every lock file in scratch" in result.err
    assert "git add --force" in result.err
