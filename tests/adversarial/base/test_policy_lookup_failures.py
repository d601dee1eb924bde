"""Git failures never cause the policy to be skipped silently."""

import hashlib
import json
import os
import shutil
from pathlib import Path

import pytest
from adversarial.changes import (
    APPROVALS,
    FROM_CHANGE,
    LOCK,
    POLICY,
    ReviewRepo,
    approval_block,
    file_problems,
    is_superuser,
    pin_policy,
)
from adversarial.parties import Parties
from adversarial.scene import Scene, unsigned

from lockwarden.core.values.errors import GitError, ToolError


@pytest.fixture
def pinned(scene: Scene, parties: Parties) -> ReviewRepo:
    """A repository whose root policy pins a different key from the one that signs the provider in `infra`."""
    forge = ReviewRepo.of(scene, parties)
    compromised = parties.sign(unsigned("widget"), by=parties.intruder)
    scene.serve(compromised)
    forge.commit({f"infra/{LOCK}": forge.lock(release=compromised), POLICY: pin_policy(parties.author.fingerprint)})
    return forge


def test_missing_git_is_an_error_in_a_repository(pinned: ReviewRepo) -> None:
    pinned.scene.environment["PATH"] = str(pinned.folder)
    for base in ("", "HEAD"):
        with pytest.raises(ToolError, match="git is not installed") as caught:
            pinned.check(base=base, path="infra")
        assert "install Git" in caught.value.hint
    result = pinned.check_main(path="infra")
    assert (result.code, "git is not installed" in result.err) == (2, True)


def test_invalid_git_config_is_an_error(pinned: ReviewRepo) -> None:
    with (pinned.folder / ".git" / "config").open("a") as file:
        file.write("[broken\n")
    for base in ("", "HEAD"):
        with pytest.raises(GitError, match="bad config line") as caught:
            pinned.check(base=base, path="infra")
        assert "git -C" in caught.value.hint
    result = pinned.check_main(path="infra")
    assert (result.code, "bad config line" in result.err) == (2, True)


@pytest.mark.skipif(not is_superuser(), reason="only root can give files away, so another owner was NOT tested")
def test_repository_of_other_user_suggests_safe_directory(pinned: ReviewRepo) -> None:
    for path in (pinned.folder, pinned.folder / ".git"):
        os.chown(path, 12345, 12345)
    with pytest.raises(GitError, match="another user") as caught:
        pinned.check(base="", path="infra")
    assert "git config --global --add safe.directory" in caught.value.hint
    assert pinned.check_main(base="", path="infra").code == 2


def test_empty_nested_git_directory_is_an_error(pinned: ReviewRepo) -> None:
    assert pinned.check(base="", path="infra").code == 1
    (pinned.folder / "infra" / ".git").mkdir()
    for base in ("", "HEAD"):
        with pytest.raises(GitError, match="working tree"):
            pinned.check(base=base, path="infra")


def test_parent_policy_applies_outside_a_repository(pinned: ReviewRepo) -> None:
    shutil.rmtree(pinned.folder / ".git")
    result = pinned.check(base="", path="infra")
    assert result.code == 1
    assert "key-changed" in result.codes("widget")
    (policy,) = result.report["lock_files"][0]["standards"]["policies"]
    assert (policy["path"], policy["revision"]) == (str(pinned.folder / POLICY), "working tree")
    pinned.scene.environment["PATH"] = "/nowhere"
    with pytest.raises(ToolError, match="gpg"):
        pinned.check(base="", path="infra")  # reaches signature verification without needing Git


@pytest.mark.skipif(not is_superuser(), reason="only root can give files away, so another owner was NOT tested")
def test_policy_owned_by_other_user_is_skipped_and_reported(pinned: ReviewRepo) -> None:
    shutil.rmtree(pinned.folder / ".git")
    os.chown(pinned.folder / POLICY, 12345, 12345)
    result = pinned.check(base="", path="infra")
    assert result.code == 3
    problem = file_problems(result)["policy-of-another-user"]
    assert str(pinned.folder / POLICY) in problem["message"]
    assert "[policy-of-another-user]" in pinned.check(base="", path="infra", form="text").out


def test_reports_list_applied_and_proposed_policies(scene: Scene, parties: Parties) -> None:
    forge = ReviewRepo.of(scene, parties)
    forge.commit({LOCK: forge.lock()})
    for report_format in ("text", "markdown", "sarif", "junit"):
        assert "no policy" in forge.check(form=report_format).out
    assert forge.check().report["lock_files"][0]["standards"] == {"policies": [], "approvals": []}
    forge.commit({POLICY: pin_policy(parties.author.fingerprint), APPROVALS: approval_block()})
    forge.branch()
    forge.commit({POLICY: FROM_CHANGE})
    forge.on_main({APPROVALS: "# none\n"})
    tip, merge_base = forge.git("rev-parse", "main"), forge.git("rev-parse", "main~1")
    files = forge.check().report["lock_files"][0]["standards"]
    # If the merge base and the tip have the same file, the report names the tip.
    assert [(file["path"], file["revision"], file["proposed"]) for file in files["policies"]] == [
        (POLICY, tip, False),
        (POLICY, "working tree", True),
    ]
    assert [(file["path"], file["revision"], file["name"]) for file in files["approvals"]] == [(APPROVALS, tip, "main")]
    texts = (pin_policy(parties.author.fingerprint), FROM_CHANGE)
    digests = [hashlib.sha256(text.encode()).hexdigest() for text in texts]
    assert [file["digest"] for file in files["policies"]] == digests
    forge.on_main({POLICY: pin_policy(parties.author.fingerprint) + "# more\n"})
    files = forge.check().report["lock_files"][0]["standards"]
    assert [file["revision"] for file in files["policies"]][1:] == [merge_base, "working tree"]
    assert [policy["name"] for policy in files["policies"]] == ["main", "where this branch left main", ""]
    assert "the merge base with main" in forge.check(form="text").out
    outside = Path(forge.folder.parent, "own.hcl")
    outside.write_text("# nothing\n")
    (used,) = forge.check("--policy", outside).report["lock_files"][0]["standards"]["policies"]
    assert (used["path"], used["revision"]) == (str(outside), "outside")
    keys = json.loads(scene.run("keys", "--format", "json").out)
    assert keys["lock_files"][0]["standards"]["policies"][0]["path"] == POLICY
