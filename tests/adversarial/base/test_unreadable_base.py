"""Tests for reviews with unreadable base lock files or invalid configuration."""

from dataclasses import replace

import pytest
from adversarial.committed import BASE, Commit
from adversarial.parties import Parties
from adversarial.scene import Scene, entry, packages, unsigned

from lockwarden.demo.lockfile import render_demo_lock_file

_LFS = f"version https://git-lfs.github.com/spec/v1\noid sha256:{64 * 'a'}\nsize 1\n"
BROKEN = ["provider {\n", "<<<<<<< HEAD\n", _LFS]
REQUIRED = 'terraform {\n  required_providers {\n    widget = { source = "acme/widget" }\n  }\n}\n'


@pytest.mark.parametrize("broken", BROKEN)
def test_unreadable_base_lock_file_gets_a_full_audit(
    scene: Scene, parties: Parties, commit: Commit, broken: str
) -> None:
    release = parties.release("widget")
    scene.serve(release)
    sibling = scene.folder / "beside" / ".terraform.lock.hcl"
    sibling.parent.mkdir()
    sibling.write_text(broken)
    scene.lock(entry(release))
    commit()
    sibling.write_text(render_demo_lock_file([entry(release)]))
    repaired = scene.run("check", ".", "beside", *BASE, "--format", "json")
    assert repaired.code == 0, repaired.debug_output
    assert [problem["code"] for problem in repaired.report["lock_files"][1]["problems"]] == [
        "base-unreadable",
        "requirements-incomplete",
    ]
    (before,) = repaired.report["lock_files"][1]["base"]["sides"]
    assert (before["present"], bool(before["unreadable"])) == (True, True)
    for report_format in ("text", "markdown", "explain"):
        args = ("--explain", "widget") if report_format == "explain" else ("--format", report_format)
        output = scene.run("check", "beside", *BASE, *args).out.replace("`", "")
        assert ("not compared" if report_format == "explain" else "[base-unreadable]") in output, report_format
        assert not any(claim in output for claim in ("no lock file", "(new)", "nothing changed", "unchanged")), output
    planted = packages("widget", build="theirs")["linux_amd64"].h1
    scene.lock(entry(release, *(text for package in release.packages.values() for text in package.hashes), planted))
    assert scene.run("check", ".", "beside", *BASE, "--format", "json").code == 1
    scene.lock(entry(release))
    sibling.write_text(broken)
    assert scene.run("check", ".", "beside", *BASE, "--format", "json").code == 2


@pytest.mark.parametrize("broken", BROKEN)
@pytest.mark.parametrize(("configuration", "expected"), [(REQUIRED, 3), ("", 0)])
def test_deleting_unreadable_file_is_incomplete_if_required(
    scene: Scene, parties: Parties, commit: Commit, broken: str, configuration: str, expected: int
) -> None:
    release = parties.release("widget")
    scene.serve(release)
    sibling = scene.folder / "beside" / ".terraform.lock.hcl"
    sibling.parent.mkdir()
    sibling.write_text(broken)
    (sibling.parent / "main.tf").write_text(configuration)
    scene.lock(entry(release))
    commit()
    sibling.unlink()
    result = scene.run("check", "-r", *BASE, "--format", "json")
    assert result.code == expected, result.debug_output
    (deleted,) = (file for file in result.report["lock_files"] if file["path"].startswith("beside"))
    codes = [problem["code"] for problem in deleted["problems"]]
    assert codes == ["lock-file-gone", "base-unreadable", *(["requirement-open"] if expected else [])]
    assert deleted["base"]["sides"][0]["present"]
    for args in ((), ("--format", "markdown")):
        output = scene.run("check", "-r", *BASE, *args).out
        assert "[base-unreadable]" in output
        assert "no lock file" not in output


def test_renamed_unreadable_lock_file_is_not_compared(scene: Scene, parties: Parties, commit: Commit) -> None:
    release = parties.release("widget")
    scene.serve(release)
    before, after = (scene.folder / name / ".terraform.lock.hcl" for name in ("before", "after"))
    before.parent.mkdir()
    before.write_text(render_demo_lock_file([entry(release)]).replace("  version", "  version = 1\n  version"))
    scene.lock(entry(release))
    commit()
    before.parent.rename(after.parent)
    after.write_text(render_demo_lock_file([entry(release)]))
    result = scene.run("check", "-r", *BASE, "--format", "json")
    assert result.code == 0, result.debug_output
    files = {file["path"]: file for file in result.report["lock_files"]}
    assert "before/.terraform.lock.hcl" not in files
    problem, note = files["after/.terraform.lock.hcl"]["problems"]
    assert note["code"] == "requirements-incomplete"
    assert problem["code"] == "base-unreadable"
    assert "before/.terraform.lock.hcl at HEAD" in problem["message"]
    explained = scene.run("check", "after", *BASE, "--explain", "acme/widget").out
    assert "not compared" in explained
    assert "not locked at HEAD" not in explained
    assert "nothing changed" not in explained


def test_external_symlink_in_base_does_not_fail_review(scene: Scene, parties: Parties, commit: Commit) -> None:
    release = parties.release("widget")
    scene.serve(release)
    sibling = scene.folder / "beside" / ".terraform.lock.hcl"
    sibling.parent.mkdir()
    sibling.symlink_to("/nowhere/.terraform.lock.hcl")
    scene.lock(entry(release))
    commit()
    sibling.unlink()
    sibling.write_text(render_demo_lock_file([entry(release)]))
    result = scene.run("check", ".", "beside", *BASE, "--format", "json")
    assert result.code == 0, result.debug_output
    problem, note = result.report["lock_files"][1]["problems"]
    assert note["code"] == "requirements-incomplete"
    assert (problem["code"], "outside the repository" in problem["message"]) == ("base-unreadable", True)


def test_explain_accepts_short_names_and_sarif_uses_root_paths(scene: Scene, parties: Parties, commit: Commit) -> None:
    widget, gauge, twin = parties.release("widget"), parties.release("gauge"), unsigned("gauge", host="example.test")
    scene.serve(widget, gauge)
    scene.lock(entry(widget), entry(gauge), entry(twin))
    commit()
    for name in ("widget", "acme/widget", widget.address):
        result = scene.run("check", "--offline", "--explain", name, "--format", "json")
        assert (result.report["address"], result.report["exit_code"]) == (widget.address, 3)
        assert result.report["tool"]["version"]
        assert any("widget" in line for file in result.report["lock_files"] for line in file["lines"])
    ambiguous = scene.check_main("--offline", "--explain", "gauge", expected=2)
    assert gauge.address in ambiguous.err
    assert twin.address in ambiguous.err
    assert scene.check("--offline", expected=3).report["tool"] == result.report["tool"]
    subdir = scene.folder / "infra"
    subdir.mkdir()
    scene.lock_file.rename(subdir / scene.lock_file.name)
    inside, outside = replace(scene, folder=subdir), replace(scene, folder=scene.folder.parent)
    for runner, path in ((inside, "."), (outside, str(subdir))):
        run = runner.run("check", "--offline", "--format", "sarif", path).report["runs"][0]
        uris = {
            location["physicalLocation"]["artifactLocation"]["uri"]
            for finding in run["results"]
            for location in finding["locations"]
        }
        assert uris == {"infra/.terraform.lock.hcl"}


@pytest.mark.parametrize("broken", ["policy", "CLI configuration"])
def test_all_commands_report_invalid_config_identically(scene: Scene, parties: Parties, broken: str) -> None:
    scene.lock(entry(parties.release("widget")))
    file = scene.folder / (".lockwarden.hcl" if broken == "policy" else "broken.tfrc")
    file.write_text("nonsense {\n")
    extra = {} if broken == "policy" else {"TF_CLI_CONFIG_FILE": str(file)}
    commands = (["check", "--offline"], ["lock", "--offline"], ["keys", "--offline"], ["--offline"])
    errors = set()
    for command in (*commands, *([] if broken == "policy" else [["config"], ["init", "--offline"]])):
        result = scene.run_main(*command, **extra)
        assert result.code == 2, (command, result.err)
        errors.add(result.err)
    (stderr,) = errors
    assert f"{file.name}:1: error: " in stderr
