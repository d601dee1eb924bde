"""Only a hash that a change adds beside older packages gets the note "added"."""

from fakes.repositories import AMD, ARM, OLD, WIDGET, Root, audit_roots, build_view, entry

from lockwarden.core.review.model.decisions import HashKey
from lockwarden.tui.state.hash_lines import build_hash_lines


def list_added(root: Root):
    view = build_view(audit_roots({"a": root}))
    rows = {HashKey.from_hash(WIDGET.address, row.hash): row for row in view.provider.rows}
    return [line.row.hash for line in build_hash_lines(view.review, view.provider, rows, frozenset()) if line.is_added]


def test_added_platform_is_noted():
    assert list_added(Root(entry(WIDGET), entry(WIDGET, h1=[AMD]))) == [WIDGET.h1(ARM)]


def test_upgrade_that_keeps_its_manifest_notes_no_hash():
    assert list_added(Root(entry(WIDGET), entry(OLD, WIDGET.manifest))) == []
