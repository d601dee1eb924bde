"""The header and the reports count an approved hash once, unless they add it to the confirmed hashes of all roots."""

import pytest
from builders.organisations import organisation, repository
from fakes.mirrored_roots import BOTH, beside_origin, render_approval, serve
from fakes.repositories import AMD, ARM, WIDGET, Root, audit_roots, entry
from msgspec.structs import replace

from lockwarden.core.extras.organisation.reports.messages import format_repository_counts
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables
from lockwarden.core.reports.model.summary import summarize_run
from lockwarden.core.reports.text.conclusion import build_conclusion
from lockwarden.tui.render.result_line import list_results
from lockwarden.tui.state.files import iter_reviews
from lockwarden.tui.state.overview import OverviewBuilder


def lock_own_builds(platforms_by_root):
    approvals = render_approval(WIDGET, AMD) + render_approval(WIDGET, ARM)
    roots = {}
    for number, platforms in enumerate(platforms_by_root):
        hashes = (WIDGET.h1(platform, build="own") for platform in platforms)
        roots[f"root{number}"] = Root(entry(WIDGET, *hashes), approvals=approvals)
    return audit_roots(roots, (beside_origin(WIDGET, serve(WIDGET, rebuilt=BOTH)),))


@pytest.mark.parametrize(
    ("platforms_by_root", "text"),
    [
        ([BOTH] * 6, "2 approved hashes in 6 lock files"),
        ([[AMD], [ARM], []], "2 approved hashes in 2 lock files"),
        ([[AMD]], "1 approved hash"),
    ],
)
def test_approved_hash_counts_once_except_in_a_sum(platforms_by_root, text):
    files = lock_own_builds(platforms_by_root)
    assert list_results(OverviewBuilder().build(files))[0].endswith(f"({text})")

    result = organisation(repository("infra", {review.lock_file.path: review for review in iter_reviews(files)}))
    conclusion = build_conclusion(result.run, summarize_run(result.run), result.exit_code).text
    # Beside the number of confirmed hashes, each lock file counts, so that the numbers add up.
    counts = summarize_run(result.run).counts
    assert f"Accepted {counts.total - counts.confirmed} approved" in conclusion
    assert f"{counts.total} hashes confirmed, {counts.total - counts.confirmed} approved" in counts.describe()
    assert "unexplained" not in conclusion

    (row,) = OrganisationTables(result=result).repositories
    assert text in format_repository_counts(row)
    assert row.approved == sum(map(len, platforms_by_root))  # JSON has the sum.


def test_short_header_does_not_count_a_caveat_as_a_hash():
    overview = OverviewBuilder().build(lock_own_builds([BOTH] * 2))
    results = list_results(replace(overview, summary=replace(overview.summary, has_partly_compared_mirror=True)))
    assert results[1].endswith("(2 approved hashes, mirror only partly compared)")
    assert results[-1].endswith("(2 approved hashes, 1 more caveat)")
