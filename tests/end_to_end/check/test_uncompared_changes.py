"""A pass without a base says that it did not compare the uncommitted changes to lock files."""

import re
import subprocess

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import PLANTED_H1, Project, list_codes, require_widget
from fakes.git_commands import git, prepare_repository


@pytest.fixture
def committed(project: Project) -> Project:
    """The top of the repository and `prod` are roots that lock acme/widget 1.0.0."""
    project.write({"prod/main.tf": require_widget(), f"prod/{LOCK_FILE}": project.render("old")})
    project.commit()
    return project


def count_uncompared(project: Project, *arguments: str, expected: int = 0) -> int:
    last_line = project.check(*arguments, expected=expected).out.splitlines()[-1]
    match = re.search(r"(\d+) lock files? [^.]*`--base HEAD`\)\.$", last_line)
    return int(match[1]) if match else 0


def test_named_option_finds_the_new_signer(committed: Project) -> None:
    committed.publish("old", "new, other key")
    committed.write({LOCK_FILE: committed.render("new, other key")})
    assert count_uncompared(committed) == count_uncompared(committed, "--quiet", LOCK_FILE) == 1
    assert "change-new-signer" in list_codes(committed.check("--base", "HEAD").out)
    assert count_uncompared(committed, "--base", "HEAD") == 0


def test_added_edited_and_deleted_files_count(committed: Project) -> None:
    assert count_uncompared(committed, "-r") == 0
    committed.write({LOCK_FILE: committed.render("new")})
    assert count_uncompared(committed, "-r") == 1
    committed.write({"dev/main.tf": require_widget(), f"dev/{LOCK_FILE}": committed.render("old")})
    assert count_uncompared(committed, "-r") == 2
    (committed.directory / "prod" / LOCK_FILE).unlink()
    assert count_uncompared(committed, "-r") == 3
    assert count_uncompared(committed, "-r", "dev") == count_uncompared(committed, "dev") == 1
    assert count_uncompared(committed, "-r", "dev", ".") == 3


def test_unchanged_content_does_not_count(committed: Project) -> None:
    (committed.directory / "linked").mkdir()
    (committed.directory / "linked" / LOCK_FILE).symlink_to(f"../prod/{LOCK_FILE}")
    committed.write({"copy.hcl": committed.render("old")})
    committed.commit()
    committed.lock_file.write_bytes(committed.lock_file.read_bytes().replace(b"\n", b"\r\n"))
    assert count_uncompared(committed, "-r") == count_uncompared(committed, "linked", "copy.hcl") == 0


def test_sparse_checkout_deletes_nothing(committed: Project) -> None:
    git(committed.directory, "sparse-checkout", "set", "dev")
    assert not (committed.directory / "prod").exists()
    assert count_uncompared(committed, "-r") == 0


def test_nested_repository_is_not_compared_with_the_outer_head(committed: Project) -> None:
    committed.write({f"inner/{LOCK_FILE}": committed.render("old")})
    prepare_repository(committed.directory / "inner")
    git(committed.directory / "inner", "add", ".")
    git(committed.directory / "inner", "commit", "-m", "Add")
    assert count_uncompared(committed, ".", "inner") == 0


def test_there_may_be_no_commit(project: Project) -> None:
    assert count_uncompared(project) == 0
    prepare_repository(project.directory)
    assert count_uncompared(project) == 0


def test_only_the_text_report_of_a_pass_says_so(committed: Project) -> None:
    committed.write({LOCK_FILE: committed.render("new")})
    for arguments in (["--format=json"], ["--format=markdown"], ["--names-follow", "-v", "--", LOCK_FILE]):
        assert "--base HEAD" not in committed.check(*arguments).out
    committed.write({LOCK_FILE: committed.render("new", PLANTED_H1)})
    assert count_uncompared(committed, expected=1) == 0


def test_it_costs_one_git_process_and_runs_no_filter(committed: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    marker = committed.directory.parent / "filtered"
    committed.write({".gitattributes": "* filter=touch\n", LOCK_FILE: committed.render("new")})
    git(committed.directory, "config", "filter.touch.clean", f"touch '{marker}'; cat")
    (committed.directory / "prod" / LOCK_FILE).unlink()
    started: list[list[str]] = []

    class RecordedProcess(subprocess.Popen):
        def __init__(self, command: list[str], **options) -> None:
            if command[0].endswith("/git"):
                started.append(command)
            super().__init__(command, **options)

    monkeypatch.setattr(subprocess, "Popen", RecordedProcess)
    committed.check("-r", "--format=json")
    usual = len(started)
    assert count_uncompared(committed, "-r") == 2
    assert len(started) - usual == usual + 1
    assert not marker.exists()
