"""Judge the entries whose source a check must not query: a new mirror, or the registry for an in-house name.

In each function, `change` is the result under the target's rules, and `checkout` the one under the checkout's own.
"""

from collections.abc import Callable, Iterator
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceResult
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.checks.denials import DENIAL_CODES
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.urls.mirror_locations import comparable_location

_REJECTIONS: Final = frozenset({*DENIAL_CODES, ProblemCode.KEY_CHANGED, ProblemCode.PINNED_KEY_MISSING})


def skip_entries_of_new_mirrors(checkout: RunResult, change: RunResult) -> RunResult:
    """Let a change add a missing mirror, or replace one that is down. The comparison of the rules warns about it."""
    # A mirror that was not queried cannot excuse a hash that the target's sources reject.
    refuted = {file.path for file in change.files if file.exit_code not in {ExitCode.OK, ExitCode.INCOMPLETE}}

    def skip(own: Review, at_target: Review) -> Review:
        if own.lock_file.path in refuted:
            return own
        return own.skip({item.address for item in own.providers if _awaits_new_mirror(item, at_target.context)})

    return _update_reviews(checkout, change, skip)


def adopt_withheld_names(checkout: RunResult, change: RunResult) -> RunResult:
    """Let a change remove an in-house declaration, or be behind one. Such an entry counts if the target passes it."""
    at_target = {file.path: file.review.providers for file in change.files if file.review is not None}
    failing = {file.path for file in change.files if file.exit_code is not ExitCode.OK}

    def iter_providers(path: str, own: Review) -> Iterator[ProviderReview]:
        passed = {item.address: item for item in at_target.get(path, ()) if item.exit_code is ExitCode.OK}
        for provider in own.providers:
            if not _is_withheld(provider):
                yield provider
            elif provider.address in passed or path in failing:
                yield passed.get(provider.address, provider)
            # Otherwise `--changed-only` or `--affected-only` has left the entry out.

    def adopt(file: FileResult) -> FileResult:
        if file.review is None:
            return file
        return replace(file, review=replace(file.review, providers=tuple(iter_providers(file.path, file.review))))

    return replace(checkout, files=tuple(map(adopt, checkout.files)))


def may_pass_with_all_sources(checkout: RunResult, change: RunResult) -> bool:
    """Return whether the checkout fails only entries that such a source might confirm. This only chooses a hint."""

    def skip(own: Review, at_target: Review) -> Review:
        return own.skip({item.address for item in own.providers if _is_undecided(item, at_target.context)})

    return _update_reviews(checkout, change, skip).exit_code is ExitCode.OK


def _update_reviews(checkout: RunResult, change: RunResult, update: Callable[[Review, Review], Review]) -> RunResult:
    at_target = {file.path: file.review for file in change.files}

    def update_file(file: FileResult) -> FileResult:
        other = at_target.get(file.path)
        if file.review is None or other is None:
            return file
        return replace(file, review=update(file.review, other))

    return replace(checkout, files=tuple(map(update_file, checkout.files)))


def _awaits_new_mirror(provider: ProviderReview, at_target: ReviewContext) -> bool:
    if provider.exit_code is not ExitCode.INCOMPLETE or provider.audit is None:
        return False
    # The change answers for an entry that it edits.
    if at_target.change.has_changed(provider.entry):
        return False
    # No mirror can say who signed a release. A new in-house declaration must not hide a denied key or a broken pin.
    hides_pin = provider.audit.is_in_house and bool(at_target.policy.keys_for(provider.address))
    if hides_pin or _has_problem(provider, ProblemCode.DENIED_KEY_UNCHECKED):
        return False

    answers = provider.audit.source_answers
    old, new = _list_mirrors(provider.address, at_target)
    failed = {comparable_location(answer.source.location) for answer in answers if _fails(answer)}
    adds_mirror = bool(new - old)
    # Otherwise the entry is incomplete for a reason that another mirror does not cure, such as an unknown release date.
    lacks_source = bool(failed) or not any(answer.outcome is Outcome.ANSWERED for answer in answers)
    # The outage of a source that stays, such as the registry, could hide a bad hash.
    drops_each_failed_source = failed <= old - new
    return adds_mirror and lacks_source and drops_each_failed_source


def _is_undecided(provider: ProviderReview, at_target: ReviewContext) -> bool:
    is_rejected = any(item.code in _REJECTIONS and item.severity is Severity.ERROR for item in provider.problems)
    if is_rejected or _has_problem(provider, ProblemCode.DENIED_KEY_UNCHECKED):
        return False
    old, new = _list_mirrors(provider.address, at_target)
    return bool(new - old) or _is_withheld(provider)


def _list_mirrors(address: ProviderAddress, at_target: ReviewContext) -> tuple[set[str], set[str]]:
    """Return those of the target's policy and those of the checkout's."""
    old, new = at_target.policy, at_target.rules.editable_policy
    return (
        set(map(comparable_location, old.list_saved_mirrors(address))),
        set(map(comparable_location, new.list_saved_mirrors(address))),
    )


def _is_withheld(provider: ProviderReview) -> bool:
    return provider.exit_code is ExitCode.INCOMPLETE and _has_problem(provider, ProblemCode.NAME_WITHHELD)


def _has_problem(provider: ProviderReview, code: ProblemCode) -> bool:
    return any(problem.code is code for problem in provider.problems)


def _fails(answer: SourceResult) -> bool:
    return _is_missed(answer) or any(map(_is_missed, answer.packages))


def _is_missed(part: SourceResult | PackageFacts) -> bool:
    """A request that `--offline` or a time limit has prevented has a cause. One that was not needed has none."""
    return part.outcome is Outcome.NO_ANSWER or (part.outcome is Outcome.NOT_ASKED and part.cause is not None)
