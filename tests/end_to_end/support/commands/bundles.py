"""Record and replay a project's signed evidence bundle without the cache, and read the files that a run leaves."""

from pathlib import Path

from end_to_end.support.repositories.fix_project import Project
from servers.installed import CommandResult


def run(project: Project, *arguments: str | Path, expected: int) -> CommandResult:
    return project.lockwarden.run(*arguments, "--no-cache", folder=project.directory, expected=expected)


def record(project: Project, bundle: Path, *arguments: str, expected: int = 0) -> CommandResult:
    options = ("-o", bundle, "--sign-key", bundle.with_name("id"))
    return run(project, "bundle", *options, *arguments, expected=expected)


def replay(project: Project, bundle: Path, *arguments: str, expected: int) -> CommandResult:
    options = ("--evidence", bundle, "--evidence-signers", bundle.with_name("signers"))
    return run(project, "check", *options, *arguments, expected=expected)


def read_files(directory: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}
