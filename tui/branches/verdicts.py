"""Turn a branch's review into its verdict in the list."""

from lockwarden.core.reports.model.concerns import ATTENTION_BY_EXIT_CODE, Attention
from lockwarden.core.reports.model.summary import Summary
from lockwarden.tui.render.result_line import list_narrow_results, list_results, rate_result
from lockwarden.tui.state.branch_queue import BranchVerdict, OpenBranch
from lockwarden.tui.state.files import Files, Freshness
from lockwarden.tui.state.overview import Overview


def judge_branch(opened: OpenBranch, files: Files, overview: Overview) -> BranchVerdict:
    """The verdict is the header's, and is never better than the exit code."""
    attention = min(rate_result(overview), ATTENTION_BY_EXIT_CODE[files.exit_code])
    label, text = Summary(attention=attention).label, list_results(overview)[0]
    if attention is Attention.WARNING:
        label = "Warnings"
    elif attention is Attention.PASSED and list_narrow_results(overview):
        label = "Passed*"  # The text names what was not checked.
    is_unfinished = files.progress.running or files.uncompared or files.freshness is not Freshness.CURRENT
    if is_unfinished and rate_result(overview) is not Attention.FAILED:
        attention, label, text = Attention.PENDING, "Unfinished", "The audit has not finished"
    return BranchVerdict(attention=attention, label=label, text=text, commit=opened.branch.commit, base=opened.base)
