"""Commit and edit a repository's roots, and list those that `check --affected-only` selects."""

import shutil

from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import Project, require_widget
from fakes.git_commands import git

BACKEND = 'terraform {\n  backend "local" {}\n}\n'
AUTHOR = ("-c", "user.name=Test", "-c", "user.email=test@example.test")
COMMENT = "# Edited.\n"


def check(project: Project, *options: str, expected: int | None = 0):
    return project.check("-r", "--base", "HEAD", *options, expected=expected)


def list_checked(project: Project, *options: str) -> set[str]:
    report = check(project, "--affected-only", "--format", "json", *options, expected=None).report
    return {file["path"].rpartition("/")[0] for file in report["lock_files"]}


def append(project: Project, name: str, text: str = COMMENT) -> None:
    (project.directory / name).parent.mkdir(parents=True, exist_ok=True)
    with (project.directory / name).open("a") as file:
        file.write(text)


def restore(project: Project) -> None:
    git(project.directory, "reset", "--hard")
    git(project.directory, "clean", "-fdx")


def render_unit(source: str) -> str:
    return f"terraform {{\n  source = {source}\n}}\n"


def start(project: Project, files: dict[str, str], roots: tuple[str, ...] = ("app",)) -> None:
    project.publish("old", "newest")
    shutil.rmtree(project.directory)
    project.write({f"{root}/{LOCK_FILE}": project.render("old") for root in (*roots, "plain")})
    project.write({"plain/main.tf": BACKEND + require_widget(), "README.md": "", **files})
    project.commit()
