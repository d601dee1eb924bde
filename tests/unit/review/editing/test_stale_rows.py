"""Detecting hash rows that changed after they were displayed."""

from fakes.lock_files import EDGE, NULL
from fakes.reviews import SUSPECT, apply_choices, audited, edge, not_audited
from msgspec.structs import replace

from lockwarden.core.review.editing.stale_rows import are_rows_unchanged, build_hash_keys, find_hash_row
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.values.hashes import Hash


def test_row_is_unchanged_while_its_verdict_is_unchanged() -> None:
    review, pending = audited(), not_audited()
    missing = HashKey.from_hash(EDGE.address, Hash("zh:gone"))

    assert are_rows_unchanged(review, apply_choices(review, (SUSPECT, Decision.DROP)), [SUSPECT])
    assert are_rows_unchanged(audited(), audited(), [SUSPECT])
    assert are_rows_unchanged(review, pending, [missing])
    assert not are_rows_unchanged(pending, review, [SUSPECT])
    assert not are_rows_unchanged(None, review, [])
    assert not are_rows_unchanged(audited(), replace(review, providers=()), [SUSPECT])


def test_key_matches_only_rows_of_its_provider() -> None:
    review = audited()
    rows = edge(review).rows

    assert [find_hash_row(edge(review), key) for key in build_hash_keys(edge(review), rows)] == list(rows)
    assert find_hash_row(review.get_provider(NULL.address), SUSPECT) is None
    assert find_hash_row(edge(review), HashKey.from_hash(EDGE.address, Hash("zh:gone"))) is None
