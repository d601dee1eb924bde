"""Commands do not write through links that an untrusted pull request added."""

import json
import os
import stat
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from end_to_end.support.repositories.pull_requests import PullRequest, lock_text
from servers.https import HttpsServer
from servers.installed import Lockwarden

LOCK = ".terraform.lock.hcl"
VICTIM_CONTENT = "somebody else's\n"


@pytest.fixture
def change(three_providers: ThreeProviders, lockwarden: Lockwarden, served: HttpsServer, tmp_path: Path) -> PullRequest:
    (tmp_path / "victim").write_text(VICTIM_CONTENT)
    (tmp_path / "outside").mkdir()
    repo = PullRequest.on(tmp_path / "repository", lockwarden, {LOCK: lock_text(three_providers.releases)})
    (repo.folder / "lockwarden.sarif").symlink_to("../victim")
    (repo.folder / "reports").symlink_to("../outside")
    repo.commit("links")
    return repo


def test_report_replaces_symlink_hard_link_and_fifo(change: PullRequest, tmp_path: Path) -> None:
    os.link(tmp_path / "victim", change.folder / "named twice")
    os.mkfifo(change.folder / "pipe")
    names = {"sarif": "lockwarden.sarif", "text": "named twice", "junit": "pipe"}
    change.check(*(f"--report={output_format}:{name}" for output_format, name in names.items()), expected=0)
    assert (tmp_path / "victim").read_text() == VICTIM_CONTENT
    assert all(stat.S_ISREG((change.folder / name).lstat().st_mode) for name in names.values())
    assert json.loads((change.folder / "lockwarden.sarif").read_text())["version"] == "2.1.0"


def test_sarif_uses_git_path_for_symlinked_lock_file(change: PullRequest, tmp_path: Path) -> None:
    (change.folder / "infra").mkdir()
    (change.folder / LOCK).rename(change.folder / "infra" / LOCK)
    (change.folder / "inner").symlink_to("infra")
    (tmp_path / "link").symlink_to(change.folder)
    for directory, path in ((change.folder, "inner"), (tmp_path, "link/infra"), (tmp_path, "link/inner")):
        result = change.lockwarden.run("check", "--offline", "--format", "sarif", path, folder=directory, expected=3)
        locations = [location for result in result.report["runs"][0]["results"] for location in result["locations"]]
        uris = {location["physicalLocation"]["artifactLocation"]["uri"] for location in locations}
        assert uris == {f"infra/{LOCK}"}


def test_report_is_not_written_through_symlinked_directory(change: PullRequest, tmp_path: Path) -> None:
    result = change.check("--report=sarif:reports/x.sarif", expected=2)
    assert "reports is a symlink" in result.err
    assert [*(tmp_path / "outside").iterdir()] == []


def test_lock_file_outside_working_tree_is_not_written(
    change: PullRequest, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    target = tmp_path / "outside" / LOCK
    zh = three_providers.releases[0].packages["linux_amd64"].zh
    target.write_text(lock_text(three_providers.releases, without=frozenset({zh})))
    before = target.read_bytes()
    change.lock_file.unlink()
    change.lock_file.symlink_to(target)
    result = change.lockwarden.run("lock", folder=change.folder, expected=2)
    assert "outside the working tree" in result.err
    assert target.read_bytes() == before


def test_cache_in_working_tree_does_not_follow_symlinks(change: PullRequest, tmp_path: Path) -> None:
    outside = tmp_path / "outside"
    outside.chmod(0o755)
    (change.folder / "lockwarden").symlink_to(outside)
    directory = str(change.folder)
    result = change.lockwarden.run("check", folder=change.folder, XDG_CACHE_HOME=directory, XDG_STATE_HOME=directory)
    assert "through a symlink" in result.err
    assert [*outside.iterdir()] == []
    assert stat.S_IMODE(outside.stat().st_mode) == 0o755
