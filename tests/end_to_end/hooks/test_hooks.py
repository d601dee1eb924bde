"""The hooks at `git commit`, at `git push` and with `--from-ref`."""

import base64
import hashlib
import os
import re
import shlex
import shutil
import subprocess
from dataclasses import replace
from unittest.mock import Mock

import pytest
import yaml
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519
from end_to_end.support.ci.ci_action import ROOT
from end_to_end.support.repositories.fix_project import (
    LOCK_FILE,
    PLANTED_H1,
    Project,
    list_codes,
    render_rule,
    require_widget,
)
from fakes.git_commands import git
from servers.installed import PROGRAM, CommandResult
from servers.terraform import require_terraform

from lockwarden.core.workspace.files.tracked_lock_files import search_for_commit
from lockwarden.core.workspace.git.repository import open_repository

pytestmark = pytest.mark.for_coverage

HOOKS = {hook["id"]: hook for hook in yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())}
CHECK, FIX = "lockwarden", "lockwarden-fix"
BACKEND = 'terraform {\n  backend "local" {}\n}\n'
BUMP = {"app/main.tf": BACKEND + require_widget("1.1.0")}
NEW_ROOT = {"added/main.tf": BACKEND + require_widget()}
REQUIRE_LOCK_FILE = {".lockwarden.hcl": render_rule("require", "lock_file = true")}
COMMENT = "# Edited.\n"
each_hook = pytest.mark.parametrize("hook", [CHECK, FIX])


@pytest.fixture
def repository(project: Project) -> Project:
    shutil.rmtree(project.directory)
    project.write({"app/main.tf": BACKEND + require_widget(), f"app/{LOCK_FILE}": project.render("old")})
    project.commit()
    git(project.directory, "branch", "-M", "main")
    git(project.directory, "tag", "start")
    return project


def stage(project: Project, files: dict[str, str]) -> None:
    project.write(files)
    git(project.directory, "add", "--", *files)


def commit(project: Project, files: dict[str, str]) -> None:
    stage(project, files)
    git(project.directory, "commit", "-m", "Change")


def run_hook(project: Project, hook: str, names: list[str], expected: int, *args: str, **variables) -> CommandResult:
    arguments = shlex.split(HOOKS[hook]["entry"].partition("lockwarden.cli ")[2])
    names = [name for name in names if (project.directory / name).is_file()]
    return project.lockwarden.run(
        *arguments, *args, "--", *names, folder=project.directory, expected=expected, PRE_COMMIT="1", **variables
    )


def run_at_commit(project: Project, hook: str, expected: int, *args: str) -> CommandResult:
    return run_hook(project, hook, git(project.directory, "diff", "--cached", "--name-only").split(), expected, *args)


def run_for_range(project: Project, hook: str, expected: int, target: str = "HEAD") -> CommandResult:
    names = git(project.directory, "diff", "--name-only", f"start...{target}").split()
    return run_hook(project, hook, names, expected, PRE_COMMIT_FROM_REF="start", PRE_COMMIT_TO_REF=target)


class TestRange:
    def test_committed_bump_is_checked_and_repaired(self, repository: Project) -> None:
        commit(repository, BUMP)
        commit(repository, {"README.md": ""})
        assert list_codes(run_for_range(repository, CHECK, 1).out) == ["version-not-allowed"]
        run_for_range(repository, FIX, 0)
        assert repository.read_lock("app") == repository.render("new", constraints="1.1.0")

        # The push still lacks the repair.
        git(repository.directory, "add", ".")
        assert "uncommitted" in run_for_range(repository, CHECK, 2).err
        repository.commit()
        run_for_range(repository, CHECK, 0)

    def test_committed_deletion(self, repository: Project) -> None:
        git(repository.directory, "rm", f"app/{LOCK_FILE}")
        repository.commit()
        assert f"app/{LOCK_FILE}" in run_for_range(repository, CHECK, 1).out

    def test_staged_resource_or_other_root_does_not_block_a_push(self, repository: Project) -> None:
        commit(repository, {"app/outputs.tf": ""})
        stage(repository, {"app/outputs.tf": COMMENT})
        run_for_range(repository, CHECK, 0)
        assert not repository.server.journal.requests
        stage(repository, NEW_ROOT | {f"added/{LOCK_FILE}": repository.render("old")})
        run_for_range(repository, CHECK, 0)

    def test_first_push_has_no_base(self, repository: Project) -> None:
        commit(repository, {f"app/{LOCK_FILE}": repository.render("old", PLANTED_H1)})
        result = run_hook(repository, CHECK, [f"app/{LOCK_FILE}"], 1, PRE_COMMIT_LOCAL_BRANCH="refs/heads/main")
        assert "without a base" in result.err

    @each_hook
    def test_branch_that_is_not_checked_out(self, repository: Project, hook: str) -> None:
        git(repository.directory, "switch", "-c", "topic")
        commit(repository, {"README.md": ""})
        git(repository.directory, "tag", "harmless")
        commit(repository, BUMP)
        git(repository.directory, "switch", "main")
        commit(repository, {"app/outputs.tf": ""})
        run_for_range(repository, hook, 0, "harmless")
        assert "cannot check topic" in run_for_range(repository, hook, 2, "topic").err

    def test_data_file_of_a_branch_that_is_not_checked_out(self, repository: Project) -> None:
        commit(repository, {"app/terragrunt.hcl": 'terraform {\n  source = file("../source.txt")\n}\n'})
        commit(repository, {"source.txt": "../one"})
        git(repository.directory, "tag", "--force", "start")
        git(repository.directory, "switch", "-c", "topic")
        commit(repository, {"source.txt": "../other"})
        git(repository.directory, "switch", "main")
        run_for_range(repository, CHECK, 2, "topic")

    def test_checkout_that_differs_only_in_other_files(self, repository: Project) -> None:
        commit(repository, BUMP)
        commit(repository, {"README.md": ""})
        run_for_range(repository, CHECK, 1, "HEAD~1")

    def test_merge_that_ci_checks_out(self, repository: Project) -> None:
        git(repository.directory, "switch", "-c", "topic")
        commit(repository, BUMP)
        git(repository.directory, "switch", "main")
        commit(repository, {"app/outputs.tf": ""})
        git(repository.directory, "merge", "--no-edit", "topic")
        run_for_range(repository, CHECK, 1, "topic")


class TestInvalidRules:
    @each_hook
    @pytest.mark.parametrize("name", [".lockwarden.hcl", "no-roots/.lockwarden.hcl", ".lockwarden/approvals.hcl"])
    def test_edit_is_rejected_but_does_not_block_later_commits(self, repository: Project, hook: str, name: str) -> None:
        stage(repository, {name: "require {\n"})
        assert name in run_at_commit(repository, hook, 2).err
        repository.commit()
        stage(repository, {"README.md": ""})
        run_at_commit(repository, hook, 0)

    def test_explicit_policy(self, repository: Project) -> None:
        commit(repository, {"ci/policy.hcl": ""})
        stage(repository, {"ci/policy.hcl": "require {\n"})
        run_at_commit(repository, CHECK, 2, "--policy=ci/policy.hcl")

    def test_deleted_key_file(self, repository: Project) -> None:
        key = ed25519.Ed25519PrivateKey.from_private_bytes(bytes(32)).public_key()
        der = key.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
        label = f'signing_key "sha256:{hashlib.sha256(der).hexdigest()}"'
        policy = render_rule(label, 'scheme = "cosign-key"', 'public_key = "acme.pub"').replace("*/*/*", "a.test/b/*")
        pem = f"-----BEGIN PUBLIC KEY-----\n{base64.b64encode(der).decode()}\n-----END PUBLIC KEY-----\n"
        stage(repository, {"other/.lockwarden.hcl": policy, "other/acme.pub": pem})
        run_at_commit(repository, CHECK, 0)
        repository.commit()
        git(repository.directory, "rm", "other/acme.pub")
        assert "acme.pub" in run_at_commit(repository, CHECK, 2).err


class TestNewRoot:
    def test_needs_no_lock_file_by_default(self, repository: Project) -> None:
        stage(repository, NEW_ROOT)
        assert run_at_commit(repository, CHECK, 0).out == ""

    def test_required_lock_file_must_be_staged(self, repository: Project) -> None:
        commit(repository, REQUIRE_LOCK_FILE)
        stage(repository, NEW_ROOT)
        assert list_codes(run_at_commit(repository, CHECK, 1).out) == ["lock-file-missing"]
        run_at_commit(repository, CHECK, 0, "app")

        for hook in (FIX, FIX, CHECK):
            assert f"git add -- added/{LOCK_FILE}" in run_at_commit(repository, hook, 1).out
        git(repository.directory, "add", "--", f"added/{LOCK_FILE}")
        for hook in (FIX, CHECK):
            run_at_commit(repository, hook, 0)

    @each_hook
    def test_root_that_is_not_part_of_the_change(self, repository: Project, hook: str) -> None:
        commit(repository, REQUIRE_LOCK_FILE)
        repository.write(NEW_ROOT)
        stage(repository, {"README.md": ""})
        run_at_commit(repository, hook, 0)
        assert not (repository.directory / "added" / LOCK_FILE).exists()

    def test_pushed_root_whose_lock_file_is_only_staged(self, repository: Project) -> None:
        commit(repository, NEW_ROOT)
        stage(repository, {f"added/{LOCK_FILE}": repository.render("old")})
        assert "uncommitted" in run_for_range(repository, CHECK, 2).err

    @each_hook
    def test_ignored_lock_file(self, repository: Project, hook: str) -> None:
        commit(repository, REQUIRE_LOCK_FILE | {".gitignore": f"added/{LOCK_FILE}\n"})
        stage(repository, NEW_ROOT)
        assert list_codes(run_at_commit(repository, hook, 1).out) == ["lock-file-missing"]
        assert not (repository.directory / "added" / LOCK_FILE).exists()
        repository.commit()
        stage(repository, {"app/outputs.tf": ""})
        run_at_commit(repository, hook, 0)


def write_draft(project: Project) -> None:
    """Write an untracked root whose lock file needs a repair."""
    project.write({"draft/main.tf": BUMP["app/main.tf"], f"draft/{LOCK_FILE}": project.render("old")})


class TestFixWritesAFile:
    def test_new_file_stops_the_commit_until_it_is_staged(self, repository: Project) -> None:
        stage(repository, NEW_ROOT | BUMP)
        run_at_commit(repository, FIX, 0, "--dry-run")
        message = run_at_commit(repository, FIX, 1).err
        for root in ("added", "app"):
            assert f"{root}/{LOCK_FILE}" in message
            git(repository.directory, "add", "--", f"{root}/{LOCK_FILE}")
        run_at_commit(repository, FIX, 0)

    def test_tracked_file_is_left_to_pre_commit(self, repository: Project) -> None:
        stage(repository, BUMP)
        run_at_commit(repository, FIX, 0)
        assert '"1.1.0"' in repository.read_lock("app")

    @pytest.mark.parametrize(("ignored", "version", "expected"), [("", "1.1.0", 1), ("added/.terra*", "1.0.0", 0)])
    def test_untracked_file(self, repository: Project, ignored: str, version: str, expected: int) -> None:
        commit(repository, {".gitignore": ignored})
        stage(repository, {"added/main.tf": BUMP["app/main.tf"]})
        repository.write({f"added/{LOCK_FILE}": repository.render("old")})
        run_at_commit(repository, FIX, expected)
        assert f'"{version}"' in repository.read_lock("added")

    @pytest.mark.parametrize("variables", [{"PRE_COMMIT": "1"}, {}], ids=["pre-commit", "plain"])
    def test_repaired_draft_does_not_stop_another_commit(self, repository: Project, variables: dict[str, str]) -> None:
        write_draft(repository)
        stage(repository, {"README.md": ""})
        repository.lockwarden.run("fix", "--names-follow", "--", folder=repository.directory, expected=0, **variables)
        assert '"1.1.0"' in repository.read_lock("draft")

    @pytest.mark.parametrize("committed", ["draft", "draft/main.tf"])
    def test_root_that_only_the_base_lacks_is_no_draft(self, repository: Project, committed: str) -> None:
        write_draft(repository)
        git(repository.directory, "add", committed)
        git(repository.directory, "commit", "-m", "Add a root")
        stage(repository, {"README.md": ""})
        hook = ("fix", "--names-follow", "--base", "start", "--")
        message = repository.lockwarden.run(*hook, folder=repository.directory, expected=1).err
        assert f"staged: draft/{LOCK_FILE}\n" in message

    def test_draft_is_not_among_the_files_to_stage(self, repository: Project) -> None:
        write_draft(repository)
        stage(repository, NEW_ROOT)
        assert f"staged: added/{LOCK_FILE}\n" in run_at_commit(repository, FIX, 1).err
        assert '"1.1.0"' in repository.read_lock("draft")

    def test_staged_root_that_links_to_the_lock_file_of_a_draft(self, repository: Project) -> None:
        write_draft(repository)
        stage(repository, {"added/main.tf": BUMP["app/main.tf"]})
        (repository.directory / "added" / LOCK_FILE).symlink_to(f"../draft/{LOCK_FILE}")
        assert f"staged: draft/{LOCK_FILE}\n" in run_at_commit(repository, FIX, 1).err

    def test_plain_hook_names_the_target_of_a_symlink(self, repository: Project) -> None:
        link = repository.directory / "app" / LOCK_FILE
        link.rename(repository.directory / "shared.hcl")
        link.symlink_to("../shared.hcl")
        repository.commit()
        stage(repository, BUMP)
        hook = ("fix", "--names-follow", "--")
        message = repository.lockwarden.run(*hook, folder=repository.directory, expected=1).err
        assert "staged: shared.hcl" in message
        git(repository.directory, "add", "shared.hcl")
        repository.lockwarden.run(*hook, folder=repository.directory, expected=0)


class TestOrderOfRoots:
    ROOTS = tuple(f"root{number}" for number in range(8))

    @pytest.fixture
    def lock_files(self, repository: Project) -> list[str]:
        paths = [f"{root}/{LOCK_FILE}" for root in self.ROOTS]
        repository.write({f"{root}/main.tf": BACKEND + require_widget() for root in self.ROOTS})
        repository.write(dict.fromkeys(paths, repository.render("old")))
        repository.commit()
        return paths

    def test_search_lists_the_tracked_files_in_order(self, repository: Project, lock_files: list[str]) -> None:
        tree = search_for_commit(repository.directory, lambda path: open_repository(path, environ=os.environ), ())
        assert [os.fsdecode(path) for path in tree.selected] == [f"app/{LOCK_FILE}", *lock_files]

    @each_hook
    def test_report_is_sorted(self, repository: Project, lock_files: list[str], hook: str) -> None:
        stage(repository, {f"{root}/main.tf": BUMP["app/main.tf"] for root in self.ROOTS})
        stage(repository, dict.fromkeys(lock_files[4:], COMMENT + repository.render("old")))
        names = git(repository.directory, "diff", "--cached", "--name-only").split()
        result = run_hook(repository, hook, names[::-1], int(hook == CHECK), "--format=json")
        assert list(dict.fromkeys(re.findall(r"root\d", result.out))) == list(self.ROOTS)


class TestFixWithoutNetwork:
    def test_comment(self, repository: Project) -> None:
        commit(repository, NEW_ROOT)
        stage(repository, {"app/outputs.tf": COMMENT, "added/outputs.tf": COMMENT})
        run_at_commit(repository, FIX, 0)
        assert not repository.server.journal.requests

    def test_policy_file_that_the_base_lacks(self, repository: Project) -> None:
        stage(repository, BUMP | {"policy.hcl": ""})
        run_at_commit(repository, FIX, 0, "--policy=policy.hcl")
        assert repository.read_lock("app") == repository.render("new", constraints="1.1.0")

    def test_changed_only_compares_with_the_base(self, repository: Project) -> None:
        commit(repository, {f"app/{LOCK_FILE}": repository.render("old", PLANTED_H1)})
        repository.run("fix", "-r", "--changed-only", "--platform=auto", "--base=start")
        assert PLANTED_H1 not in repository.read_lock("app")

    def test_all_files_still_creates_lock_files(self, repository: Project) -> None:
        commit(repository, NEW_ROOT)
        run_hook(repository, FIX, list(NEW_ROOT), 1)
        assert (repository.directory / "added" / LOCK_FILE).exists()

    def test_deleted_lock_file_is_created_again(self, repository: Project) -> None:
        git(repository.directory, "rm", f"app/{LOCK_FILE}")
        run_at_commit(repository, FIX, 1)
        assert (repository.directory / "app" / LOCK_FILE).exists()

    def test_changed_only_skips_a_comment_unless_asked_for_more(self, repository: Project) -> None:
        repository.write({"app/outputs.tf": COMMENT})
        assert "skipped 1 root" in repository.run("fix", "-r", "--changed-only").err
        assert not repository.server.journal.requests
        repository.run("fix", "-r", "--changed-only", "--upgrade-all")
        assert '"1.1.0"' in repository.read_lock("app")

    @pytest.mark.parametrize(
        "files",
        [
            BUMP,
            {
                ".lockwarden.hcl": render_rule(
                    "require", 'platforms = ["linux_amd64", "darwin_arm64", "windows_amd64"]', 'schemes = ["h1"]'
                )
            },
        ],
    )
    def test_changed_only_repairs_what_the_check_reports(self, repository: Project, files: dict[str, str]) -> None:
        commit(repository, files)
        repository.write({"app/outputs.tf": COMMENT})
        repository.check("-r", "--affected-only", "--base=HEAD", expected=1)
        repository.run("fix", "-r", "--changed-only", "--platform=auto")
        repository.check("-r", "--affected-only", "--base=HEAD")


def test_under_real_pre_commit(repository: Project, tmp_path) -> None:
    pre_commit = require_terraform("pre-commit")
    search_path = os.pathsep.join((str(PROGRAM.parent), os.environ["PATH"]))
    environment = {**repository.lockwarden.environment, "PATH": search_path}

    def run(expected: int, *command: str) -> str:
        result = subprocess.run(command, cwd=repository.directory, env=environment, capture_output=True, text=True)
        assert result.returncode == expected, result.stdout + result.stderr
        return result.stdout + result.stderr

    def install(*hooks: str) -> None:
        local = [HOOKS[hook] | {"language": "system"} for hook in hooks]
        config.write_text(yaml.safe_dump({"repos": [{"repo": "local", "hooks": local}]}))

    config = tmp_path / "hooks.yaml"
    install(CHECK, "lockwarden-modules")
    run(0, pre_commit, "install", "-c", str(config), "-t", "pre-commit", "-t", "pre-push")
    git(tmp_path, "init", "--bare", "remote.git")
    git(repository.directory, "remote", "add", "origin", str(tmp_path / "remote.git"))
    run(0, "git", "push", "origin", "main")

    stage(repository, BUMP)
    assert "version-not-allowed" in run(1, "git", "commit", "-m", "Bump")
    run(0, "git", "commit", "--no-verify", "-m", "Bump")
    for destination in ("main", "main:new-branch"):
        assert "version-not-allowed" in run(1, "git", "push", "origin", destination)
    from_ref = (pre_commit, "run", "-c", str(config), "--from-ref", "origin/main", "--to-ref", "HEAD")
    assert "version-not-allowed" in run(1, *from_ref)

    install(FIX, CHECK)
    run(1, "git", "push", "origin", "main")
    assert repository.read_lock("app") == repository.render("new", constraints="1.1.0")
    run(0, "git", "commit", "--all", "-m", "Lock")
    run(0, *from_ref)
    run(0, "git", "push", "origin", "main")


class TestToolDirectories:
    @each_hook
    def test_untracked_ones_are_not_listed(self, repository: Project, hook: str, monkeypatch) -> None:
        commit(repository, {".gitignore": "node_modules\n.terraform\n"})
        repository.write({"web/node_modules/unlisted/index.js": "", "app/.terraform/modules/unlisted/main.tf": ""})
        stage(repository, {"README.md": COMMENT})
        scandir = Mock(wraps=os.scandir)
        monkeypatch.setattr(os, "scandir", scandir)
        run_at_commit(repository, hook, 0)
        listed = {str(call.args[0]).rpartition("/")[2] for call in scandir.call_args_list}
        assert "web" in listed
        assert "unlisted" not in listed

    def test_tracked_root_is_checked(self, repository: Project) -> None:
        root = "node_modules/vendored"
        commit(repository, {f"{root}/main.tf": require_widget(), f"{root}/{LOCK_FILE}": repository.render("old")})
        stage(repository, {f"{root}/main.tf": require_widget("1.1.0")})
        assert list_codes(run_at_commit(repository, CHECK, 1).out) == ["version-not-allowed"]

    def test_lock_file_that_a_submodule_tracks_is_not_reported_as_deleted(self, repository: Project) -> None:
        submodule = replace(repository, directory=repository.directory / "shared")
        submodule.write({f"node_modules/vendored/{LOCK_FILE}": repository.render("old")})
        submodule.commit()
        repository.commit()
        stage(repository, {"README.md": COMMENT})
        assert not run_at_commit(repository, CHECK, 0).out
        assert not repository.list_downloads()
