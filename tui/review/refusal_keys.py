"""Find the subjects of the keys that the refusals of a fix name.

A screen can list several refusals. A key is bound only if they all mean the same by it.
"""

from collections import defaultdict
from collections.abc import Iterator
from functools import partial

from lockwarden.core.commands.repair_plans.model import FixResult
from lockwarden.core.reports.model.findings import iter_file_level_findings
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.hints import Remedy, find_remedy
from lockwarden.tui.render.hints import list_hint_keys
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.hint_keys import HintKeysScreen, get_binding


def find_only_remedy[Kind: Remedy](result: FixResult, kind: type[Kind]) -> tuple[Kind, tuple[str, ...]] | None:
    """Return the refusals' remedy of this kind with its lock files, or None unless there is exactly one."""
    paths: defaultdict[Kind, dict[str, None]] = defaultdict(dict)
    for path, hint in _iter_hints(result):
        if (remedy := find_remedy(hint, kind)) is not None:
            paths[remedy][path] = None
    if len(paths) != 1:
        return None
    remedy, lock_files = paths.popitem()
    return remedy, tuple(lock_files)


def offer_review_keys(screen: HintKeysScreen[bool], review: BaseScreen, result: FixResult) -> None:
    """Bind the named keys that need no subject, because they act on the whole review."""
    named = {key for _, hint in _iter_hints(result) for key in list_hint_keys(hint)}
    for key in ("base", "fetch modules", "rerun", "sources", "with origin"):
        action = get_binding(key).action
        if key in named and not review.explain_disabled(action):
            screen.offer_key(key, partial(review.perform, action))


def _iter_hints(result: FixResult) -> Iterator[tuple[str, str]]:
    """Yield the lock file and the hint of each refusal."""
    for file in result.run.files:
        for finding in iter_file_level_findings(file):
            if finding.code in {ProblemCode.FIX_REFUSED, ProblemCode.FIX_INCOMPLETE}:
                yield file.path, finding.hint
