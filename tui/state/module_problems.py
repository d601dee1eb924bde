"""Show the module calls that the module lock lacks as problems of their roots."""

from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.modules.rules.findings import collect_module_findings
from lockwarden.core.modules.rules.review import ModuleReview
from lockwarden.core.values import Action, Hint, Severity

_HINT: Final = Hint("review the module, then run `lockwarden modules --lock`", Action.OPEN_MODULES)


def iter_module_problems(review: ModuleReview | None) -> Iterator[tuple[Path, Problem]]:
    """Yield each error with the lock file of its root, which need not exist."""
    for listing in () if review is None else review.listings:
        for call in listing.calls:
            errors = (finding for finding in collect_module_findings(call) if finding.severity is Severity.ERROR)
            for error in errors:
                message = f"module.{call.key}: {error.message}"
                problem = Problem(code=error.code, severity=error.severity, message=message, hint=_HINT)
                yield Path(listing.path, LOCK_FILE_NAME), problem
