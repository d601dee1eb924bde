"""The explanation never drops a problem for lack of room."""

from fakes.lock_files import MADE_UP, PLANTED
from fakes.repositories import OLD, ROTATED, Root, audit_roots, build_view, entry

from lockwarden.tui.render.explanation import render_concerns


def list_concerns(root):
    return build_view(audit_roots({"a": root})).concerns


def test_problems_that_do_not_fit_are_still_named():
    concerns = list_concerns(Root(entry(ROTATED, PLANTED, MADE_UP), entry(OLD)))
    lines = render_concerns(concerns, [""] * len(concerns), 200, max_lines=1)

    assert len(concerns) == 3
    assert [line.plain[0] for line in lines] == ["✗", "✗"]
    assert all(concern.phrase in lines[1].plain for concern in concerns[1:])
