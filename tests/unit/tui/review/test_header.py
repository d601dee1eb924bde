"""What the header says about the change under review."""

import pytest
from fakes.repositories import BASE, OLD, WIDGET, Root, audit_roots, build_view, entry

from lockwarden.tui.review.header import build_headline

UNCHANGED = Root(entry(OLD), before=entry(OLD))
CONFLICT = f"<<<<<<< HEAD\n{entry(OLD)}=======\n{entry(WIDGET)}>>>>>>> {BASE}\n"


@pytest.mark.parametrize(
    ("text", "summary"),
    [(entry(OLD), ", no lock file change"), (entry(WIDGET), " changed"), (CONFLICT, ", merge conflict")],
    ids=["unchanged", "changed", "conflict"],
)
def test_header_never_calls_a_conflict_unchanged(text, summary):
    view = build_view(audit_roots({"dev": UNCHANGED, "prod": Root(text, before=entry(OLD))}))
    headline = build_headline(view.files, view.overview, title="", note="")
    assert headline.short_comparison == summary
    assert headline.comparison == f"{summary} since {BASE}"
