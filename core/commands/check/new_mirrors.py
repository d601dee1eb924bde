"""Let a change add a missing mirror, or replace one that is down, although its check must not query the new one.

The entries that need that mirror are reported as skipped. The comparison of the rules names their roots in a warning.
"""

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceResult
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.values.urls.mirror_locations import comparable_location


def skip_entries_of_new_mirrors(checkout: RunResult, change: RunResult) -> RunResult:
    """`change` is the result under the target's rules, and `checkout` the one under the checkout's own."""
    # A mirror that was not queried cannot excuse a hash that the target's sources reject.
    unrefuted = {
        file.path: file.review.context
        for file in change.files
        if file.review is not None and file.exit_code in {ExitCode.OK, ExitCode.INCOMPLETE}
    }

    def skip(file: FileResult) -> FileResult:
        if file.review is None or (context := unrefuted.get(file.path)) is None:
            return file
        addresses = {provider.address for provider in file.review.providers if _awaits_new_mirror(provider, context)}
        return replace(file, review=file.review.skip(addresses))

    return replace(checkout, files=tuple(map(skip, checkout.files)))


def _awaits_new_mirror(provider: ProviderReview, at_target: ReviewContext) -> bool:
    if provider.exit_code is not ExitCode.INCOMPLETE or provider.audit is None:
        return False
    old = set(map(comparable_location, at_target.policy.list_saved_mirrors(provider.address)))
    new = set(map(comparable_location, at_target.rules.editable_policy.list_saved_mirrors(provider.address)))
    failed = {comparable_location(answer.source.location) for answer in provider.audit.source_answers if _fails(answer)}

    adds_mirror = bool(new - old)
    # The outage of a source that stays, such as the registry, could hide a bad hash.
    drops_each_failed_source = failed <= old - new
    return adds_mirror and drops_each_failed_source


def _fails(answer: SourceResult) -> bool:
    return _is_missed(answer) or any(map(_is_missed, answer.packages))


def _is_missed(part: SourceResult | PackageFacts) -> bool:
    """A request that `--offline` or a time limit has prevented has a cause. One that was not needed has none."""
    return part.outcome is Outcome.NO_ANSWER or (part.outcome is Outcome.NOT_ASKED and part.cause is not None)
