"""The detail pane shows the hashes before the facts, and the entry's diff where all of it fits."""

import pytest
from fakes.lock_files import PLANTED
from fakes.mirrored_roots import beside_origin, serve
from fakes.repositories import (
    AMD,
    OLD,
    OTHERS,
    WIDGET,
    Root,
    audit_roots,
    build_view,
    entry,
    finish_audit,
    open_roots,
    select_provider,
)
from msgspec.structs import replace

from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.tui.render.explanation import Situation
from lockwarden.tui.review.pane_content import lay_out_pane
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.review_state import Pane


def lay_out(root: Root, height: int = 36) -> tuple[str, str]:
    view = select_provider(build_view(audit_roots({"a": root})), WIDGET.address)
    above, diff = lay_out_pane(view, Situation(), 86, height)
    return "\n".join(line.plain for line in above), "\n".join(line.plain for line in diff)


def test_diff_has_every_changed_line_or_is_not_shown():
    upgrade = Root(entry(WIDGET, PLANTED), entry(OLD))
    diffs = [lay_out(upgrade, height)[1] for height in range(10, 36)]

    assert not diffs[0]
    shown = list(filter(None, diffs))
    assert all(text in diff for diff in shown for text in ('"1.1.0"', '"1.2.0"', PLANTED.text))
    assert "provider" not in shown[0]
    assert "provider" in shown[-1]


def test_diff_is_only_that_of_the_selected_entry():
    bad = entry(WIDGET, PLANTED)
    assert not lay_out(Root(entry(OTHERS[0]) + bad, bad))[1]
    assert "acme/widget" in lay_out(Root(entry(OTHERS[0]), entry(OTHERS[0]) + bad))[1]


def test_upgrade_is_left_to_the_list_but_a_downgrade_is_stated():
    assert "→" not in lay_out(Root(entry(WIDGET), entry(OLD)), 11)[0]
    assert "1.2.0 → 1.1.0" in lay_out(Root(entry(OLD), entry(WIDGET)))[0]


def test_running_audit_is_not_shown_as_a_stopped_one():
    running = open_roots({"a": Root(entry(WIDGET))})
    for files, mark in ((running, "…"), (finish_audit(running, (), Phase.CANCELLED), "?")):
        first, *_ = lay_out_pane(build_view(files), Situation(), 76, 11).explanation
        assert first.plain.startswith(mark)


def test_roots_that_are_not_named_are_counted():
    view = build_view(audit_roots(dict.fromkeys("abcdef", Root(entry(WIDGET), entry(OLD)))))
    lines = lay_out_pane(view, Situation(), 86, 36).explanation
    assert any("b, c, d and 2 more" in line.plain for line in lines)


@pytest.mark.parametrize("locked", [(), (WIDGET.h1(AMD, build="own"),)])
def test_mismatch_is_stated_once_with_its_key(locked):
    audits = (beside_origin(WIDGET, serve(WIDGET, rebuilt=[AMD])),)
    view = build_view(audit_roots({"a": Root(entry(WIDGET, *locked))}, audits))
    assert len(view.concerns) > 1
    for height in (11, 36):
        lines = [line.plain for line in lay_out_pane(view, Situation(), 300, height).explanation]
        (problem,) = (line for line in lines if line.startswith(("✗", "▲")))
        assert "Press C" in problem
        assert "administrator" not in problem
        assert lines[lines.index(problem) + 1].startswith("Caution")


@pytest.mark.parametrize("height", [9, 11, 14, 36])
@pytest.mark.parametrize("pane", [Pane.LIST, Pane.DETAIL])
def test_commit_of_a_failing_hash_is_shown_once_at_any_height(height, pane):
    view = select_provider(build_view(audit_roots({"a": Root(entry(WIDGET, PLANTED))})), WIDGET.address)
    commit = HashCommit(id="1" * 40, authored=None, author="Eve", subject="Update the lock file")
    review = replace(view.review, hash_commits={(WIDGET.address, PLANTED): commit})
    view = replace(view, session=replace(view.session, review=review), state=replace(view.state, pane=pane))
    lines = [line.plain for line in lay_out_pane(view, Situation(), 76, height).explanation]
    assert sum("111111111111" in line for line in lines) == 1
    assert len(lines) <= height - 3
