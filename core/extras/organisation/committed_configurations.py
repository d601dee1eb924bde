"""Apply the configuration checks of `check --recursive` to a commit."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.extras.organisation.committed_context import RepositoryContextLoader
from lockwarden.core.extras.organisation.committed_tree import (
    MAX_CONFIGURATION_BYTES,
    MAX_CONFIGURATION_READS,
    ConfigurationsTooLargeError,
)
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.values import Client, ProblemCode, Severity
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.configuration_checks import ConfigurationChecker
from lockwarden.core.workspace.discovery.unlocked_roots import iter_unlocked_roots, report_unlocked_root
from lockwarden.core.workspace.layout.roots import RepositoryModel

_TOP = Path()


class CommittedConfigurations:
    """The configuration checks of one repository. All paths are relative to its top directory.

    If the configurations cannot be read, the checks stop and `problems` says why. Hashes are still verified.
    """

    def __init__(self, model: RepositoryModel | None) -> None:
        """`model` is None with `--no-config`."""
        self.problems: list[Problem] = []
        self._checker = None
        if model is not None:
            # The `dev_overrides` of this machine say nothing about the machines that run the repository.
            self._checker = ConfigurationChecker(model, lambda: (), can_fetch=False)
            with self._stop_on_failure():
                model.list_directories(_TOP)  # Search the whole repository, as `check --recursive` does.

    def find_client(self, lock_file: LockFile) -> Client | None:
        """Return the client that the roots imply, as `check` chooses it. With None, the file's header decides."""
        if self._checker is None:
            return None
        model = self._checker.model
        with self._stop_on_failure():
            if declared := model.find_declared_client(Path(lock_file.path)):
                return declared
            if model.fits_only_opentofu(lock_file):
                return Client.OPENTOFU
        return None

    def add_problems(self, lock_file: LockFile, context: ReviewContext) -> ReviewContext:
        """Return the context with the differences between the lock file and its roots' configurations."""
        with self._stop_on_failure():
            if self._checker is not None:
                context = context.with_root(backend_host=self._checker.model.find_backend_host(lock_file))
                context = self._checker.add_problems(lock_file, context)
                return self._checker.note_missing_configuration(lock_file, context)
        return context

    def check_unlocked_roots(
        self, lock_paths: Iterable[str], contexts: RepositoryContextLoader
    ) -> tuple[FileResult, ...]:
        """Report each root that uses none of the lock files."""
        if self._checker is None:
            return ()
        results = []
        with self._stop_on_failure():
            # Git ignores no committed file.
            found = iter_unlocked_roots([_TOP], map(Path, lock_paths), self._checker.model, lambda _: {})
            for root in (root for root in found if root.is_always_checked):
                context = contexts.load(str(root.file.with_name(LOCK_FILE_NAME)))
                result = report_unlocked_root(root, context.policy, self._checker.model)
                if root.is_shared and not result.problems:
                    continue
                # A policy that cannot be read may require the lock file.
                unreadable = (item for item in context.problems if item.code is ProblemCode.BASE_STANDARDS_UNREADABLE)
                results.append(replace(result, problems=(*result.problems, *unreadable)))
        return tuple(results)

    @contextmanager
    def _stop_on_failure(self) -> Iterator[None]:
        try:
            yield
        except ConfigurationsTooLargeError:
            self._stop(
                ProblemCode.REPOSITORY_TOO_LARGE,
                f"they exceed the limit of {MAX_CONFIGURATION_READS} files or {MAX_CONFIGURATION_BYTES} bytes",
                "run `lockwarden check --recursive` in a checkout of this repository, or pass `--no-config`",
            )
        except GitError as error:
            self._stop(ProblemCode.REPOSITORY_UNREADABLE, error.message, error.hint)

    def _stop(self, code: ProblemCode, reason: str, hint: str) -> None:
        self._checker = None
        message = f"not all configurations were checked: {reason}"
        self.problems.append(Problem(code=code, severity=Severity.ERROR, message=message, hint=hint))
