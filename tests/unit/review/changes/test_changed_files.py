"""Detecting whether a lock file differs from the base."""

from builders.audits import zh
from builders.review_contexts import make_review_context, side
from builders.run_results import locked, review_entries
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.versions import Version

ENTRY = locked(zh("a"))
OTHER = locked(zh("a"), address=ProviderAddress.parse("registry.example.test/acme/other"))


@table(
    ("before", "changed"),
    [
        (side(ENTRY), False),
        (side(replace(ENTRY, version=Version.parse("1.2.2"))), True),
        (side(ENTRY, OTHER), True),
        (side(), True),
        (replace(side(ENTRY), renamed_from="elsewhere"), True),
        (replace(side(ENTRY), lock_file=None), True),
    ],
    ids=["the same", "a bump", "an entry is gone", "an entry is new", "moved", "a new file"],
)
def test_file_is_changed_if_content_or_path_differs(before: BaseSide, changed: bool) -> None:
    assert review_entries([ENTRY], standards=make_review_context(before)).changed is changed


def test_file_is_unchanged_without_a_base() -> None:
    assert not review_entries([ENTRY]).changed
