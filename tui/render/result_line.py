"""The result in the header, which is also printed on quitting."""

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.summary import Summary
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.state.overview import Overview


def rate_result(overview: Overview) -> Attention:
    if overview.verdict is None:
        return overview.summary.attention
    return min(overview.summary.attention, overview.verdict.attention)


def list_results(overview: Overview, progress: str = "") -> tuple[str, ...]:
    """Return ways to state the result, longest first. Even the shortest one names a limit of a pass."""
    summary, verdict = overview.summary, overview.verdict
    has_passed = summary.attention in {Attention.WARNING, Attention.PASSED} and not summary.is_pending
    label = summary.label
    counts = _list_counts(summary)

    if verdict is not None and not verdict.is_ready:
        answer = _state_result(verdict.label, verdict.reason)
        if summary.tally:
            return f"{answer} ({summary.tally})", answer, _state_result(verdict.label, counts[-1])
        return answer, verdict.label
    if verdict is not None and not has_passed:
        # The hook does not check what the commit leaves alone, and does not apply new rules yet.
        return tuple(f"{verdict.label}, but check {_state_result(label.lower(), text)}" for text in counts)
    if verdict is not None:
        label = verdict.label
    elif summary.attention is Attention.PASSED and not overview.groups:
        return f"{label}: no providers", label

    results = [_state_result(label, text) for text in counts]
    if progress and summary.attention <= Attention.INCOMPLETE:
        return f"{results[0]} ({progress})", *(f"{result} (still checking)" for result in results)
    if progress:
        return f"{results[0]} ({progress})", *results

    limits = list(summary.caveats)
    if overview.partly_read:
        limits.append("some modules not read")
    if not has_passed or not limits:
        return tuple(results)
    first_limit = limits[0]
    if len(limits) > 1:
        first_limit += f", {len(limits) - 1} more"
    return f"{results[0]} ({_join(*limits)})", *(f"{result} ({first_limit})" for result in results)


def _list_counts(summary: Summary) -> tuple[str, ...]:
    """Even the shortest text counts the most urgent findings and the changes to review."""
    to_review = short_to_review = ""
    if count := summary.changes_to_review:
        to_review, short_to_review = f"{format_count(count, 'change')} to review", f"{count:,} to review"
    most_urgent, _, _ = summary.tally.partition(", ")
    return _join(summary.tally, to_review), _join(summary.tally, short_to_review), _join(most_urgent, short_to_review)


def _join(*parts: str) -> str:
    return ", ".join(filter(None, parts))


def _state_result(label: str, counts: str) -> str:
    if not counts:
        return label
    return f"{label}: {counts}"
