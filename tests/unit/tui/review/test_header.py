"""What the header says about the change under review."""

import pytest
from fakes.repositories import BASE, OLD, WIDGET, Root, audit_roots, build_view, entry

from lockwarden.tui.review.header import build_headline

UNCHANGED = Root(entry(OLD), before=entry(OLD))
CONFLICT = f"<<<<<<< HEAD\n{entry(OLD)}=======\n{entry(WIDGET)}>>>>>>> {BASE}\n"


@pytest.mark.parametrize(
    ("texts", "comparison"),
    [
        ([entry(OLD)], f", no lock file change since {BASE}"),
        ([entry(WIDGET)], f" changed since {BASE}"),
        ([CONFLICT], ", merge conflict"),
        ([CONFLICT, entry(WIDGET)], f" changed since {BASE}"),
    ],
    ids=["unchanged", "changed", "conflict", "conflict beside a change"],
)
def test_header_never_calls_a_conflict_unchanged(texts, comparison):
    roots = {f"root{number}": Root(text, before=entry(OLD)) for number, text in enumerate(texts)}
    view = build_view(audit_roots({"dev": UNCHANGED, **roots}))
    headline = build_headline(view.files, view.overview, title="", note="")
    assert headline.comparison == comparison
    assert headline.short_comparison == comparison.removesuffix(f" since {BASE}")
