"""Recursive `check` and `lock`: lock file discovery, shared requests and drift."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest
from servers.https import HttpsServer
from servers.installed import Lockwarden
from servers.terraform import Workspace

NAME = ".terraform.lock.hcl"
MADE_UP = f"zh:{'5' * 64}"


def git(folder: Path, *words: str) -> None:
    subprocess.run(["git", "-C", folder, *words], check=True, capture_output=True)


@pytest.fixture
def tree(workspace: Workspace, tmp_path: Path) -> Path:
    """Create a repository with several copies of the lock file, one of them ignored by Git."""
    root = tmp_path / "stacks"
    for directory in ("net", "app/blue", "app/green", "app/green/.terraform/modules/x", "scratch"):
        (root / directory).mkdir(parents=True)
        (root / directory / NAME).write_bytes(workspace.lock_file.read_bytes())
    git(tmp_path, "init", "-q", str(root))
    (root / ".gitignore").write_text("scratch/\n")
    return root


def swap(file: Path, old: str, new: str) -> None:
    text = file.read_text()
    assert old in text
    file.write_text(text.replace(old, new))


def test_a_tree_is_its_lock_files_without_what_is_fetched_or_ignored(tree: Path, lockwarden: Lockwarden) -> None:
    result = lockwarden.run("check", "--recursive", ".", "--offline", "--format", "json", folder=tree, expected=3)
    paths = [file["path"] for file in json.loads(result.out)["lock_files"]]
    assert paths == [f"app/blue/{NAME}", f"app/green/{NAME}", f"net/{NAME}"]


def test_a_tracked_lock_file_cannot_be_hidden_by_ignoring_it(tree: Path, lockwarden: Lockwarden) -> None:
    git(tree, "add", "--force", f"scratch/{NAME}")
    result = lockwarden.run("check", "-r", "--offline", "--format", "json", folder=tree, expected=3)
    assert f"scratch/{NAME}" in [file["path"] for file in json.loads(result.out)["lock_files"]]


def test_each_release_is_asked_for_once_however_many_files_hold_it(
    tree: Path, lockwarden: Lockwarden, served: HttpsServer
) -> None:
    lockwarden.run("check", "-r", folder=tree, expected=0)
    requests = [(request.host, request.path) for request in served.journal.requests]
    assert len(requests) == len(set(requests))


def test_the_same_version_with_other_hashes_is_drift_in_every_report_and_objects_to_nothing(
    tree: Path, lockwarden: Lockwarden, workspace: Workspace
) -> None:
    platforms = ("--platform", "linux_amd64", "--platform", "darwin_arm64")
    lockwarden.run("lock", "net", *platforms, folder=tree, expected=0)
    result = lockwarden.run("check", "-r", "--format", "json", folder=tree, expected=0)
    drift = {entry["address"]: entry["forms"] for entry in json.loads(result.out)["drift"]}
    apps, net = drift["registry.example.test/acme/one"]
    assert apps["paths"] == [f"app/blue/{NAME}", f"app/green/{NAME}"]
    assert net["paths"] == [f"net/{NAME}"]
    assert set(net["hashes"]) > set(apps["hashes"])
    assert set(apps["lacking"]) == set(net["hashes"]) - set(apps["hashes"])
    assert net["lacking"] == []
    text = lockwarden.run("check", "-r", folder=tree, expected=0).out
    count, missing = len(apps["hashes"]), len(apps["lacking"])
    assert (
        f"1.4.0 with {count} hashes, missing {missing} of the hashes in other lock files: "
        f"app/blue/{NAME}, app/green/{NAME}" in text
    )
    markdown = lockwarden.run("check", "-r", "--format", "markdown", folder=tree, expected=0).out
    assert "Drift between lock files" in markdown


def test_lock_writes_every_file_of_the_tree_and_leaves_the_others_alone(tree: Path, lockwarden: Lockwarden) -> None:
    ignored = (tree / "scratch" / NAME).read_bytes()
    platforms = ("--platform", "linux_amd64", "--platform", "darwin_arm64")
    lockwarden.run("lock", "-r", *platforms, folder=tree, expected=0)
    written = {(tree / directory / NAME).read_bytes() for directory in ("net", "app/blue", "app/green")}
    assert len(written) == 1
    assert written != {ignored}
    assert (tree / "scratch" / NAME).read_bytes() == ignored


def test_one_planted_hash_fails_the_run_and_one_broken_file_stops_no_other(tree: Path, lockwarden: Lockwarden) -> None:
    swap(tree / "net" / NAME, "hashes = [\n", f'hashes = [\n    "{MADE_UP}",\n')
    result = lockwarden.run("check", "-r", folder=tree, expected=1)
    assert f"✗ net/{NAME}" in result.out
    (tree / "app" / "blue" / NAME).write_text("provider {")
    result = lockwarden.run("check", "-r", folder=tree, expected=2)
    assert f"✗ app/blue/{NAME}" in result.out
    assert MADE_UP in result.out


def test_a_tree_without_a_lock_file_says_so_with_a_hint(lockwarden: Lockwarden, tmp_path: Path) -> None:
    (tmp_path / "empty").mkdir()
    result = lockwarden.run("check", "-r", "empty", folder=tmp_path, expected=2)
    assert "no lock file found in empty" in result.err
    assert "init" in result.err


def test_a_tree_of_which_git_ignores_every_lock_file_says_that(lockwarden: Lockwarden, tree: Path) -> None:
    result = lockwarden.run("lock", "-r", "scratch", folder=tree, expected=2)
    assert "Git ignores every lock file in scratch" in result.err
    assert "git add --force" in result.err
