"""The reports whose viewers resolve paths from the top of the repository: SARIF, GitHub and GitLab."""

import os
from collections.abc import Iterator
from pathlib import Path

from lockwarden.core import MANUAL_URL, __version__
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.sarif import relativize_paths, render_sarif
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.workspace.git.paths import find_git_root


def render_repository_report(result: RunResult, output_format: str) -> str:
    if output_format == "sarif":
        return render_sarif(_relativize(result), version=__version__, manual_url=MANUAL_URL)
    from lockwarden.core.reports.ci.rule_files import locate_in_rule_files

    result = _relativize(locate_in_rule_files(result, _find_repository))
    if output_format == "github":
        from lockwarden.core.reports.ci.github import render_annotations

        return render_annotations(result)
    from lockwarden.core.reports.ci.gitlab import render_code_quality

    return render_code_quality(result)


def _relativize(result: RunResult) -> RunResult:
    # When run outside a repository, use the repository that contains the checked files.
    for path in (LOCK_FILE_NAME, *_iter_checked_paths(result)):
        if repository := _find_repository(path):
            return relativize_paths(result, repository, os.path.realpath(Path.cwd()), _resolve_parent)
    return result


def _iter_checked_paths(result: RunResult) -> Iterator[str]:
    """A run may have no lock file, for example if the change edits only the policy."""
    yield from (file.path for file in (*result.files, *result.unlocked_roots, *result.rule_files))
    if result.modules is not None:
        yield from (listing.path for listing in result.modules.listings)
        yield from (lock.path for lock in result.modules.locks)


def _find_repository(path: str) -> str | None:
    root = find_git_root(Path.cwd() / path)
    if root is None:
        return None
    return os.path.realpath(root)


def _resolve_parent(path: str) -> str:
    """Resolve symlinks in the parent directories only, because Git tracks a final symlink as a file."""
    directory, name = os.path.split(path)
    return str(Path(os.path.realpath(directory), name)) if name.strip(".") else os.path.realpath(path)
