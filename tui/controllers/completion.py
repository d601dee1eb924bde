"""Take the audited files through the steps that `check` takes after its audit. This needs no screen."""

from collections.abc import Callable

from msgspec.structs import replace

from lockwarden.tui.render.run_result import build_run_result
from lockwarden.tui.state.advice import adopt_advice, adopt_possible_roots
from lockwarden.tui.state.files import Files, iter_reviews
from lockwarden.tui.state.ports import LoadResult, ReviewSetup
from lockwarden.tui.state.rule_review import with_rule_outcomes, with_weighed_result


async def complete_review(
    audited: Files, loaded: LoadResult, setup: ReviewSetup, *, compares_rules: bool = True
) -> Callable[[Files], Files]:
    """Return the transition that adds the results to the latest state. Raises LockwardenError and OSError.

    Comparing the rules can take as long as the audit. To show the other results first, call this without it, and
    then again with it.
    """
    session, reviews = audited.session, list(iter_reviews(audited))
    rules = loaded.rules_to_compare if compares_rules else None
    result = await loaded.complete(reviews, rules, session.sources, session.platforms)

    def adopt(files: Files) -> Files:
        files = adopt_advice(files, reviews, result.reviews)
        is_same_load = files.selection is audited.selection
        if not is_same_load:
            return files
        files = adopt_possible_roots(files, result.unlocked_roots)
        return files if result.rules is None else with_rule_outcomes(files, result.rules)

    if result.rules is None or loaded.weigh_change is None:
        return adopt
    # As in `check`, a branch's conflict has no part in the weighing.
    change = build_run_result(adopt(audited), replace(setup, branch=None))
    weighed = await loaded.weigh_change(change, session.sources, session.platforms)
    return lambda files: with_weighed_result(adopt(files), weighed)
