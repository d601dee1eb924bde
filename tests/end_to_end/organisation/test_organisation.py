"""Tests for `lockwarden organisation` with real Git repositories and a registry over HTTPS."""

import hashlib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from builders.three_providers import ThreeProviders
from end_to_end.support.repositories.organisations import LOCK, Clones
from end_to_end.support.repositories.pull_requests import PLATFORM_ARGS, lock_text
from servers.https import HttpsServer
from servers.installed import Lockwarden

PLANTED = "zh:" + hashlib.sha256(b"nobody").hexdigest()


@pytest.fixture
def clones(tmp_path: Path, lockwarden: Lockwarden) -> Clones:
    directory = tmp_path / "clones"
    directory.mkdir()
    return Clones(folder=directory, environment=lockwarden.environment)


@pytest.fixture
def texts(three_providers: ThreeProviders) -> Mapping[str, str]:
    """Lock files: all three providers, one of them, one with a planted hash."""
    release, *_ = three_providers.releases
    whole = lock_text(three_providers.releases)
    return {
        "whole": whole,
        "one": lock_text([release]),
        "planted": lock_text([release]).replace("  hashes = [\n", f'  hashes = [\n    "{PLANTED}",\n', 1),
    }


def index_by_label(report: Any) -> dict[str, Any]:
    return {row["label"]: row for row in report["repositories"]}


def test_each_release_is_audited_once_across_repositories(
    clones: Clones, texts: Mapping[str, str], lockwarden: Lockwarden, served: HttpsServer
) -> None:
    clones.make("team-a/infra", {LOCK: texts["whole"], f"envs/prod/{LOCK}": texts["one"]})
    clones.make("team-b/infra", {f"live/{LOCK}": texts["whole"]})
    clones.bare("team-b/mirror.git", "team-b/infra")
    for number in range(6):
        clones.make(f"team-c/app{number}", {LOCK: texts["one"]})
    clones.make("docs", {"README": "nothing is locked here\n"})
    served.journal.clear()
    result = lockwarden.run(
        "organisation", *PLATFORM_ARGS, "--format", "json", "clones", folder=clones.folder.parent, expected=0
    )
    paths = [request.path for request in served.journal.requests]
    assert len([path for path in paths if path.endswith(".zip")]) == 9
    assert len(paths) == len(set(paths)), "no document is asked for twice"
    rows = index_by_label(result.report)
    assert rows.keys() == {
        "team-a/infra",
        "team-b/infra",
        "team-b/mirror.git",
        "docs",
        *(f"team-c/app{number}" for number in range(6)),
    }
    assert rows["docs"]["answer"] == "No lock file"
    assert [file["path"] for file in rows["team-a/infra"]["lock_files"]] == [LOCK, f"envs/prod/{LOCK}"]
    providers = {provider["address"]: provider for provider in result.report["providers"]}
    assert {name.rpartition("/")[2]: provider["repositories"] for name, provider in providers.items()} == {
        "one": 9,
        "two": 3,
        "three": 3,
    }
    (key,) = result.report["keys"]
    assert (len(key["repositories"]), key["lock_files"], len(key["providers"]), key["hashes"]) == (9, 10, 3, 9)


def test_broken_repositories_are_reported_without_stopping_audit(
    clones: Clones, texts: Mapping[str, str], lockwarden: Lockwarden, served: HttpsServer
) -> None:
    clones.make("sound", {LOCK: texts["planted"]})
    clones.make("odd@name", {LOCK: texts["one"]})
    clones.make("broken-file", {LOCK: "provider {\n", f"sub/{LOCK}": texts["one"]})
    damaged = clones.make("damaged", {LOCK: texts["one"]})
    (damaged / ".git" / "HEAD").write_text("nonsense\n")
    empty = clones.folder / "empty"
    empty.mkdir()
    clones.git("init", "--quiet", folder=empty)
    outside = clones.folder.parent / "outside"
    Clones(folder=clones.folder.parent, environment=clones.environment).make("outside", {LOCK: texts["one"]})
    (clones.folder / "link").symlink_to(outside)
    linked = clones.make("linked-file", {"README": "x"})
    (linked / LOCK).symlink_to("/etc/hostname")
    clones.commit("linked-file", {})
    list_file = clones.folder.parent / "repositories.txt"
    list_file.write_text(
        "\ufeff# what we own\r\nsound@refs/heads/main\n\nsound@refs/heads/gone\nnot-cloned\nodd@name@\n",
        encoding="utf-8",
    )
    result = lockwarden.run(
        *("organisation", *PLATFORM_ARGS, "--format", "json", "--report", "markdown:report.md", "--clones", "clones"),
        *("repositories.txt", "clones", "clones/link", "clones/[nd]*"),
        folder=clones.folder.parent,
        expected=2,
    )
    rows = index_by_label(result.report)
    outcomes = {
        label: (row["answer"], [problem["code"] for problem in row["problems"]])
        for label, row in rows.items()
        if row["problems"] or row["exit_code"]
    }
    unreadable = ("Cannot be read", ["repository-unreadable"])
    assert outcomes == {
        "sound@refs/heads/main": ("Findings", []),
        "sound": ("Findings", []),
        "sound@refs/heads/gone": ("Cannot be read", ["revision-unknown"]),
        "not-cloned": ("Cannot be read", ["repository-missing"]),
        "broken-file": ("Not all of it can be read", []),
        "damaged": unreadable,
        "empty": ("Cannot be read", ["revision-unknown"]),
        "link": ("Not looked at", ["repository-is-a-link"]),
        "linked-file": ("Cannot be read", []),
    }
    assert rows["clones/link"]["answer"] == rows["odd@name"]["answer"] == "Nothing to object to"
    (planted,) = (problem for problem in result.report["findings"] if problem["code"] == "disowned")
    assert planted["hash"] == PLANTED
    assert [location["repository"] for location in planted["where"]] == ["sound@refs/heads/main", "sound"]
    assert "not-cloned: error:" in result.err
    assert "/etc/hostname" not in result.out
    assert "`not-cloned`" in (clones.folder.parent / "report.md").read_text()
    assert result.report["exit_code"] == 2


def test_empty_audit_and_invalid_arguments_exit_with_2(clones: Clones, lockwarden: Lockwarden, tmp_path: Path) -> None:
    clones.make("docs", {"README": "nothing\n"})
    result = lockwarden.run("organisation", "--offline", "clones", folder=tmp_path, expected=2)
    assert result.out.splitlines()[-1].startswith("No lock file was found: 1 repository, 0 lock files"), result.out
    (tmp_path / "empty.txt").write_text("# nothing\n")
    (tmp_path / "bytes.txt").write_bytes(b"caf\xe9")
    (tmp_path / LOCK).write_text("")
    for args, message in (
        (("empty.txt",), "empty.txt is empty"),
        (("bytes.txt",), "is not UTF-8"),
        ((LOCK,), "is a lock file"),
        (("nowhere/*",), "“nowhere/*”"),
        (("clones", "--policy", "absent.hcl"), "absent.hcl"),
        (("clones", "--policy", "clones/docs/README"), "inside an audited repository"),
        (("clones", "--report", "sarif:x"), "text, json, markdown and html"),
    ):
        failure = lockwarden.run("organisation", "--offline", *args, folder=tmp_path, expected=2)
        assert message in failure.err
        assert "hint:" in failure.err


POLICY = 'require {\n  providers = ["*/*/*"]\n  namespaces = ["nobody"]\n}\n'
APPROVAL = """\
approve "{address}" {{
  version = "1.4.0"
  hashes  = ["{hash}"]
  by      = "Ada Example <ada@example.test>"
  at      = "2026-01-02T03:04:05Z"
  until   = "2099-01-01"
  reason  = "a test"
}}
"""


def test_default_branch_and_organisation_policies_both_apply(
    clones: Clones, texts: Mapping[str, str], lockwarden: Lockwarden, served: HttpsServer, tmp_path: Path
) -> None:
    clones.make("strict", {LOCK: texts["one"], ".lockwarden.hcl": POLICY})
    clones.git("checkout", "--quiet", "-b", "softer", folder=clones.folder / "strict")
    clones.commit("strict", {".lockwarden.hcl": "# asks for nothing\n"})
    clones.git("checkout", "--quiet", "main", folder=clones.folder / "strict")
    clones.make("broken", {LOCK: texts["one"], ".lockwarden.hcl": "require {\n"})
    clones.make("plain", {LOCK: texts["one"]})
    (tmp_path / "own.txt").write_text("strict\nstrict@refs/heads/softer\nbroken\nplain\n")
    args = ("organisation", *PLATFORM_ARGS, "--format", "json", "--clones", "clones", "own.txt")
    rows = index_by_label(lockwarden.run(*args, folder=tmp_path, expected=1).report)
    assert {label: row["exit_code"] for label, row in rows.items()} == {
        "strict": 1,
        "strict@refs/heads/softer": 1,
        "broken": 3,
        "plain": 0,
    }
    (policy,) = rows["strict@refs/heads/softer"]["lock_files"][0]["policies"]
    assert (policy["path"], policy["name"]) == (".lockwarden.hcl", "HEAD")
    assert [row["code"] for row in rows["broken"]["lock_files"][0]["problems"]] == [
        "base-standards-unreadable",
        "requirements-incomplete",
    ]
    # --standards-at selects the revision that the policy is read from.
    softer = ("--standards-at", "refs/heads/softer")
    rows = index_by_label(lockwarden.run(*args, *softer, folder=tmp_path, expected=2).report)
    assert (rows["strict"]["exit_code"], rows["plain"]["answer"]) == (0, "Cannot be read")
    (tmp_path / "organisation.hcl").write_text(POLICY)
    report = lockwarden.run(*args, "--policy", "organisation.hcl", folder=tmp_path, expected=1).report
    assert {row["exit_code"] for row in report["repositories"]} == {1}
    (finding,) = (
        row for row in report["findings"] if row["code"] == "namespace-not-allowed" and len(row["where"]) == 4
    )
    assert "organisation.hcl line 1" in finding["message"]
    assert [row["revision"] for row in report["policies"]] == ["outside"]
