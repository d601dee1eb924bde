"""`check --branch` gives the result of a checkout, and leaves the user's own as it is."""

import os
import signal
import subprocess
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.bot_branches import push_branch, start_team, take_snapshot
from end_to_end.support.repositories.fix_project import PLANTED_H1, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, MAIN, POLICY, render_ban
from fakes.git_commands import git
from servers.https import ConnectionFault, FaultMode

from lockwarden.demo.world import Response

STRANGER = "new, other key"
BOT = "origin/bot"
AS_JSON = ("--format", "json", "--no-cache")
LFS_POINTER = "version https://git-lfs.github.com/spec/v1\noid sha256:" + "0" * 64 + "\nsize 1\n"
READS_YAML = """
locals {
  name     = "widget"
  settings = yamldecode(file("../settings/${local.name}.yaml"))
}
generate "versions" {
  path      = "versions.tf"
  if_exists = "overwrite"
  contents  = <<EOT
terraform {
  required_providers {
    widget = { source = "acme/widget", version = "${local.settings.version}" }
  }
}
EOT
}
"""


@pytest.fixture
def team(project):
    return start_team(project)


def upgrade(team):
    team.lock("dev", "new")


def swap_pin(team):
    team.project.publish("old", STRANGER)
    team.lock("dev", STRANGER)
    team.project.write({POLICY: team.render_pins("old", STRANGER)})


def exclude_version_in_yaml(team):
    (team.project.directory / "dev/main.tf").unlink()
    team.project.write({"dev/terragrunt.hcl": READS_YAML, "settings/widget.yaml": 'version: "9.0.0"\n'})


def find_yaml_in_a_parent(team):
    (team.project.directory / "dev/main.tf").unlink()
    unit = READS_YAML.replace('"../settings/${local.name}.yaml"', 'find_in_parent_folders("env.yaml")')
    team.project.write({"dev/terragrunt.hcl": unit, "env.yaml": 'version: "9.0.0"\n'})


def mistype_module(team):
    call = 'module "a" {\n  source = "../docs/missing"\n}\n'
    team.project.write({"dev/module.tf": call, "docs/guide.md": "text"})


def link_configuration(team):
    (team.project.directory / "dev/main.tf").unlink()
    team.project.write({"shared/versions.txt": require_widget("9.0.0") + BACKEND})
    (team.project.directory / "dev/main.tf").symlink_to("../shared/versions.txt")


CHANGES = {
    "honest upgrade": (upgrade, 0),
    "planted hash": (lambda team: team.lock("dev", "new", PLANTED_H1), 1),
    "swapped pin": (swap_pin, 1),
    "deleted lock file": (lambda team: team.git("rm", f"dev/{LOCK_FILE}"), 1),
    "file with a computed name": (exclude_version_in_yaml, 1),
    "file that is found in a listing": (find_yaml_in_a_parent, 1),
    "module below a directory of other files": (mistype_module, 0),
    "symlink to a file of any name": (link_configuration, 1),
}


@pytest.mark.parametrize(("change", "expected"), CHANGES.values(), ids=CHANGES)
def test_the_result_is_that_of_a_checkout(team, change, expected):
    commit = push_branch(team, "bot", change)
    team.git("switch", "--detach", BOT)
    in_checkout = team.run("check", "--base", "origin/main", *AS_JSON, expected=expected)
    team.git("switch", "main")
    team.project.write({f"dev/{LOCK_FILE}": "unfinished {", POLICY: "unfinished {"})
    before = take_snapshot(team)

    result = team.run("check", "--branch", BOT, "--base", "origin/main", ".", *AS_JSON, expected=in_checkout.code)

    report = result.report
    branch = report.pop("branch")
    assert (branch["name"], branch["commit"], branch["base"]) == (BOT, commit, "origin/main")
    assert summarize(report) == summarize(in_checkout.report)
    assert take_snapshot(team) == before
    assert team.project.lockwarden.leftovers() == []
    assert "lockwarden-branch-" not in result.out + result.err


def summarize(value):
    """Leave out the hints, whose commands differ."""
    if isinstance(value, list):
        return list(map(summarize, value))
    if isinstance(value, dict):
        return {key: summarize(item) for key, item in value.items() if key not in {"hint", "remedy"}}
    return value


def test_the_rules_come_from_the_tip_of_the_base_and_not_from_a_job(team):
    push_branch(team, "bot", upgrade)
    team.git("update-ref", "refs/remotes/origin/decoy", MAIN)
    team.merge({POLICY: team.render_pins("old") + render_ban(team.project.releases["new"].version)})

    job = {"CI": "true", "GITHUB_BASE_REF": "decoy"}
    result = team.project.lockwarden.run("check", "--branch", BOT, folder=team.project.directory, expected=1, **job)

    assert "version-denied" in list_codes(result.out)


def test_head_as_the_base_means_the_users_commit(team):
    push_branch(team, "bot", swap_pin)
    assert "key-changed" in list_codes(team.run("check", "--branch", BOT, "--base", "HEAD", expected=1).out)


def test_paths_keep_their_meaning_in_a_subdirectory(team, tmp_path):
    commit = push_branch(team, "bot", upgrade)
    (tmp_path / "strict.hcl").write_text(render_ban(team.project.releases["new"].version))
    dev = team.project.directory / "dev"
    policy = os.path.relpath(tmp_path / "strict.hcl", dev)

    arguments = ("check", "--branch", BOT, "--policy", policy, "--report", "markdown:report.md", str(dev))
    result = team.project.lockwarden.run(*arguments, folder=dev, expected=1)

    assert f"--> {LOCK_FILE}:" in result.out
    assert commit[:8] in (dev / "report.md").read_text()


def test_a_hint_checks_the_branch_out_before_it_writes(team):
    push_branch(team, "bot", lambda team: team.project.write({"dev/main.tf": require_widget("> 1.0.0") + BACKEND}))
    team.git("remote", "add", "origin", "https://git.example.test/infra.git")

    assert (
        "`git switch --no-overwrite-ignore bot && lockwarden fix dev`"
        in team.run("check", "--branch", BOT, expected=1).out
    )
    team.git("switch", "bot")
    team.run("fix", "dev")


@pytest.mark.parametrize("where", ["option", "variable"])
def test_the_users_own_checkout_is_not_trusted_either(team, where):
    push_branch(team, "bot", upgrade)
    team.project.write({"mirror/README": "", "own.tfrc": ""})
    arguments, variables = ("--source", "mirror"), {}
    if where == "variable":
        arguments, variables = (), {"TF_CLI_CONFIG_FILE": str(team.project.directory / "own.tfrc")}

    run = team.project.lockwarden.run
    result = run("check", "--branch", BOT, *arguments, folder=team.project.directory, expected=2, **variables)

    assert "cannot trust" in result.err


def test_no_filter_acts_on_the_branch(team):
    def hide_hash(team):
        team.lock("dev", "new", PLANTED_H1)
        team.project.write({".gitattributes": "*.hcl filter=hide export-ignore\n"})

    push_branch(team, "bot", hide_hash)
    marker = team.project.directory.parent / "filtered"
    team.git("config", "filter.hide.smudge", f"touch {marker}")

    assert "unexplained" in list_codes(team.run("check", "--branch", BOT, expected=1).out)
    assert not marker.exists()


def test_an_unusable_revision_is_an_error_with_a_hint(team):
    push_branch(team, "bot", upgrade)
    team.git("update-ref", "refs/remotes/origin/merged", MAIN)
    team.git("tag", "twice", BOT)
    team.git("branch", "twice", "main")
    team.git("branch", "orphan", team.git("commit-tree", "-m", "Start", f"{BOT}^{{tree}}").strip())
    cases = [("missing",), ("",), ("twice",), ("origin/merged",), ("orphan",), (BOT, "--base", BOT), (BOT, "--no-base")]

    for arguments in cases:
        result = team.run("check", "--branch", *arguments, expected=2)
        assert (result.out, "hint: " in result.err) == ("", True), arguments
    assert f"`--branch {BOT}`" in team.run("check", "--branch", "bot", expected=2).err
    assert team.project.lockwarden.leftovers() == []


def add_submodule(team):
    upgrade(team)
    (team.project.directory / "vendor").mkdir()
    team.git("update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},vendor")


def put_yaml_in_lfs(team):
    exclude_version_in_yaml(team)
    team.project.write({"settings/widget.yaml": LFS_POINTER})


@pytest.mark.parametrize(
    "change", [add_submodule, put_yaml_in_lfs, lambda team: team.project.write({"dev/main.tf": LFS_POINTER})]
)
def test_a_part_that_the_clone_lacks_never_passes(team, change):
    push_branch(team, "bot", change)
    result = team.run("check", "--branch", BOT, expected=3)
    assert list_codes(result.out) == ["branch-unreadable"]
    assert "lockwarden check --base origin/main`" in result.out


@pytest.mark.parametrize(("source", "expected"), [("../shared/network", 3), ("../modules/network", 0)])
def test_a_submodule_blocks_the_review_only_if_the_check_reads_it(team, tmp_path, source, expected):
    shared = tmp_path / "shared"
    (shared / "network").mkdir(parents=True)
    (shared / "network/main.tf").write_text(require_widget("9.0.0"))
    for arguments in (("init",), ("add", "."), ("commit", "-m", "Start")):
        git(shared, "-c", "user.name=Ada", "-c", "user.email=ada@example.test", *arguments)
    team.git("-c", "protocol.file.allow=always", "submodule", "add", str(shared), "shared")
    team.merge({"dev/module.tf": f'module "a" {{\n  source = "{source}"\n}}\n', "modules/network/main.tf": ""})
    push_branch(team, "bot", upgrade)

    result = team.run("check", "--branch", BOT, expected=expected)

    assert ("branch-unreadable" in list_codes(result.out)) == bool(expected)


def test_a_file_that_no_check_reads_may_be_in_lfs(team):
    push_branch(team, "bot", lambda team: (upgrade(team), team.project.write({"dev/diagram.png": LFS_POINTER})))
    team.run("check", "--branch", BOT)


def test_a_partial_clone_fetches_nothing_until_the_hint_is_followed(team, tmp_path):
    push_branch(team, "bot", upgrade, keeps_local=True)
    team.git("config", "uploadpack.allowFilter", "true")
    git(tmp_path, "clone", "--filter=blob:none", team.project.directory.as_uri(), "partial")
    clone, run = tmp_path / "partial", team.project.lockwarden.run
    packs = set((clone / ".git/objects/pack").iterdir())

    result = run("check", "--branch", BOT, folder=clone, expected=3)

    assert set((clone / ".git/objects/pack").iterdir()) == packs
    assert "`git fetch --refetch --no-filter`" in result.out
    git(clone, "fetch", "--refetch", "--no-filter")
    run("check", "--branch", BOT, folder=clone, expected=0)


def test_a_shallow_clone_lends_its_boundary(team, tmp_path):
    team.merge({"README.md": "second commit"})
    push_branch(team, "bot", swap_pin, keeps_local=True)
    git(tmp_path, "clone", "--depth=1", team.project.directory.as_uri(), "shallow")
    git(tmp_path / "shallow", "fetch", "origin", f"bot:refs/remotes/{BOT}")

    result = team.project.lockwarden.run("check", "--branch", BOT, folder=tmp_path / "shallow", expected=1)

    assert "key-changed" in list_codes(result.out)


def make_tree(team, *lines: str) -> str:
    listing = "".join(f"{line}\n" for line in lines)
    options = {"cwd": team.project.directory, "text": True, "capture_output": True, "check": True}
    return subprocess.run(["git", "mktree"], input=listing, **options).stdout.strip()


@pytest.mark.parametrize("name", ["link", "..", ".git"])
def test_a_crafted_tree_writes_nothing_outside(team, tmp_path, name):
    outside = tmp_path / "outside"
    outside.mkdir()
    (tmp_path / "target").write_text(str(outside))
    link = team.git("hash-object", "-w", str(tmp_path / "target")).strip()
    directory = team.git("rev-parse", "main:dev").strip()
    tree = make_tree(team, f"120000 blob {link}\tlink", f"040000 tree {directory}\t{name}")
    commit = team.git("commit-tree", "-p", "main", "-m", "Crafted", tree).strip()

    team.run("check", "--branch", commit, expected=3)

    assert list(outside.iterdir()) == []
    assert team.project.lockwarden.leftovers() == []


def test_a_signal_leaves_nothing_behind(team):
    push_branch(team, "bot", upgrade)
    project, seen = team.project, []

    def interrupt(host, path, headers):
        seen.extend(Path(project.lockwarden.temporary).glob("lockwarden-branch-*"))
        process.send_signal(signal.SIGTERM)
        raise ConnectionFault(FaultMode.STALL, response=Response(body=b"{}"), after=0)

    project.server.serve(interrupt)
    process = project.lockwarden.start("check", "--branch", BOT, folder=project.directory)
    process.communicate(timeout=60)

    assert (process.returncode, bool(seen)) == (128 + signal.SIGTERM, True)
    assert project.lockwarden.leftovers() == []
