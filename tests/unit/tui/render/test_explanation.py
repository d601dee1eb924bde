"""The explanation names the key that solves a problem, and never drops a problem for lack of room."""

import pytest
from fakes.lock_files import MADE_UP, PLANTED
from fakes.repositories import OLD, ROTATED, WIDGET, Root, audit_roots, build_view, entry, pin

from lockwarden.tui.render.explanation import Situation, choose_step, render_concerns


def list_concerns(root):
    return build_view(audit_roots({"a": root})).concerns


@pytest.mark.parametrize("hash_", [PLANTED, MADE_UP])
def test_fix_is_offered_only_if_it_will_work(hash_):
    (concern,) = list_concerns(Root(entry(WIDGET, hash_)))

    assert "press f " in choose_step(concern, Situation(can_fix=True))
    assert "press f " not in choose_step(concern, Situation()).lower()
    assert "press space " in choose_step(concern, Situation()).lower()
    assert "Press w " in choose_step(concern, Situation(can_fix=True), is_dropped=True)


def test_key_change_leads_to_the_key_tab_and_then_to_pinning():
    concern, *_ = list_concerns(Root(entry(ROTATED), policy=pin(OLD.key.fingerprint)))

    assert "press K " in choose_step(concern, Situation(can_fix=True))
    assert "press t " in choose_step(concern, Situation(is_in_key_tab=True))


def test_problems_that_do_not_fit_are_still_named():
    concerns = list_concerns(Root(entry(ROTATED, PLANTED, MADE_UP), entry(OLD)))
    lines = render_concerns(concerns, [""] * len(concerns), 200, max_lines=1)

    assert len(concerns) == 3
    assert [line.plain[0] for line in lines] == ["✗", "✗"]
    assert all(concern.phrase in lines[1].plain for concern in concerns[1:])
