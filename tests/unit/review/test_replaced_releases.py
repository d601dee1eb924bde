"""Which lock files show that a release was republished."""

import pytest
from fakes.repositories import OLD, WIDGET, Root, audit_roots, entry

from lockwarden.core.review.replaced_releases import find_replaced_releases
from lockwarden.tui.state.files import iter_reviews

WITHOUT_HASHES = f'provider "{WIDGET.address}" {{\n  version = "{WIDGET.version}"\n}}\n'
OTHER_PACKAGES = entry(OLD).replace(str(OLD.version), str(WIDGET.version))


@pytest.mark.parametrize(
    ("root", "is_replaced"),
    [
        (Root(entry(WIDGET)), False),
        (Root(OTHER_PACKAGES), True),
        (Root(WITHOUT_HASHES), False),
        (Root(WITHOUT_HASHES, before=OTHER_PACKAGES), True),
        (Root(WITHOUT_HASHES, before=entry(WIDGET)), False),
        (Root(WITHOUT_HASHES, before=entry(OLD)), False),
    ],
)
def test_committed_entry_stands_for_one_without_hashes(root: Root, is_replaced: bool) -> None:
    replaced = find_replaced_releases(iter_reviews(audit_roots({"a": root})))
    assert ((WIDGET.address, WIDGET.version) in replaced) is is_replaced
