"""Git failures never cause the policy to be skipped silently."""

from __future__ import annotations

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
    Forge,
    approving,
    is_superuser,
    pinning,
    problems_of,
)
from adversarial.parties import Parties
from adversarial.scene import Scene, unsigned

from lockwarden.core.values.errors import GitError, ToolError


@pytest.fixture
def pinned(scene: Scene, parties: Parties) -> Forge:
    """A repository whose root policy pins a different key from the one that signs the provider in `infra`."""
    forge = Forge.of(scene, parties)
    compromised = parties.sign(unsigned("widget"), by=parties.intruder)
    scene.serve(compromised)
    forge.commit({f"infra/{LOCK}": forge.lock(release=compromised), POLICY: pinning(parties.author.fingerprint)})
    return forge


def test_without_git_on_the_path_a_repository_is_an_error(pinned: Forge) -> None:
    pinned.scene.environment["PATH"] = str(pinned.folder)
    for base in ("", "HEAD"):
        with pytest.raises(ToolError, match="git is not installed") as caught:
            pinned.check(base=base, path="infra")
        assert "install Git" in caught.value.hint
    result = pinned.ended(path="infra")
    assert (result.code, "git is not installed" in result.err) == (2, True)


def test_a_broken_configuration_of_git_is_an_error_with_its_line(pinned: Forge) -> None:
    with (pinned.folder / ".git" / "config").open("a") as file:
        file.write("[broken\n")
    for base in ("", "HEAD"):
        with pytest.raises(GitError, match="bad config line") as caught:
            pinned.check(base=base, path="infra")
        assert "git -C" in caught.value.hint
    result = pinned.ended(path="infra")
    assert (result.code, "bad config line" in result.err) == (2, True)


@pytest.mark.skipif(not is_superuser(), reason="only root can give files away, so another owner was NOT tested")
def test_a_checkout_of_another_user_is_an_error_with_the_command_that_allows_it(pinned: Forge) -> None:
    for path in (pinned.folder, pinned.folder / ".git"):
        os.chown(path, 12345, 12345)
    with pytest.raises(GitError, match="another user") as caught:
        pinned.check(base="", path="infra")
    assert "git config --global --add safe.directory" in caught.value.hint
    assert pinned.ended(base="", path="infra").code == 2


def test_an_empty_git_folder_below_does_not_cut_the_search_short(pinned: Forge) -> None:
    assert pinned.check(base="", path="infra").code == 1
    (pinned.folder / "infra" / ".git").mkdir()
    for base in ("", "HEAD"):
        with pytest.raises(GitError, match="working tree"):
            pinned.check(base=base, path="infra")


def test_an_export_without_git_is_judged_by_the_policy_above(pinned: Forge) -> None:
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
def test_in_an_export_a_policy_of_another_user_does_not_count_and_the_run_says_so(pinned: Forge) -> None:
    shutil.rmtree(pinned.folder / ".git")
    os.chown(pinned.folder / POLICY, 12345, 12345)
    result = pinned.check(base="", path="infra")
    assert result.code == 3
    problem = problems_of(result)["policy-of-another-user"]
    assert str(pinned.folder / POLICY) in problem["message"]
    assert "[policy-of-another-user]" in pinned.check(base="", path="infra", form="text").out


def test_every_report_names_what_counted_and_what_did_not(scene: Scene, parties: Parties) -> None:
    forge = Forge.of(scene, parties)
    forge.commit({LOCK: forge.lock()})
    for report_format in ("text", "markdown", "sarif", "junit"):
        assert "no policy" in forge.check(form=report_format).out
    assert forge.check().report["lock_files"][0]["standards"] == {"policies": [], "approvals": []}
    forge.commit({POLICY: pinning(parties.author.fingerprint), APPROVALS: approving()})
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
    texts = (pinning(parties.author.fingerprint), FROM_CHANGE)
    digests = [hashlib.sha256(text.encode()).hexdigest() for text in texts]
    assert [file["digest"] for file in files["policies"]] == digests
    forge.on_main({POLICY: pinning(parties.author.fingerprint) + "# more\n"})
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
