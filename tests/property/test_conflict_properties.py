"""Property tests for parsing and resolving merge conflicts in lock files."""

from contextlib import suppress

from builders.audits import ADDRESS, VERSION, h1, zh
from builders.conflicts import PATH, conflict_markers, make_resolved_file
from builders.reading import SECOND_READER
from builders.reviews import HEADER, entry_text
from builders.strategies import SEEDS, audits, worlds
from builders.thorough import with_fewer_examples
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.extras.conflicts.merge import parse_merge_choices
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.conflict_markers import BrokenMarkersError
from lockwarden.core.terraform.lockfile.conflict_sides import parse_conflict
from lockwarden.core.values.errors import LockFileInvalidError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.versions import Version

LATER = Version.parse("1.3.0")
HASHES = [make(seed) for make in (zh, h1) for seed in (*SEEDS, "of nobody")]
blocks = st.builds(
    lambda hashes, version: entry_text(*hashes, version=version, constraints=""),
    st.sets(st.sampled_from(HASHES), max_size=5),
    st.sampled_from([str(VERSION), str(LATER)]),
)
merge_choices = st.sampled_from(["higher", "lower", "ours", "theirs", "1.2.3", "widget=higher"])
FRAGMENTS = (
    *("<<<<<<< HEAD\n", "||||||| base\n", "=======\n", ">>>>>>> topic\n", "<<<<<<<<< x\n", "=========\n", "<<<<<<<"),
    *("/*\n", "*/\n", "# said\n", "\r\n", "\n", '"', "<<EOT\n", "EOT\n", "}\n", "\ufeff", "\x00"),
    *entry_text(zh("one"), h1("one")).splitlines(keepends=True),
    entry_text(zh("two")),
)


def for_both_versions(audit: Audit) -> tuple[Audit, Audit]:
    first = replace(audit, address=ADDRESS, version=VERSION)
    return first, replace(first, version=LATER)


@with_fewer_examples
@given(st.one_of(audits(), worlds()), blocks, blocks, merge_choices)
def test_union_keeps_only_confirmed_hashes_from_either_side(audit: Audit, ours: str, theirs: str, choice: str) -> None:
    result = make_resolved_file(
        HEADER + conflict_markers(ours, theirs), *for_both_versions(audit), choices=parse_merge_choices([choice])
    )
    for provider in result.resolution.providers:
        original: frozenset[Hash] = frozenset().union(*(candidate.entry.hash_set for candidate in provider.candidates))
        confirmed = {row.hash for row in provider.retained}
        for row in provider.retained:
            entries = [
                candidate.entry for candidate in provider.candidates if candidate.entry.version == provider.version
            ]
            is_shared = sum(row.hash in entry.hash_set for entry in entries) == 2
            assert row.verdict is Verdict.CONFIRMED or (row.verdict is Verdict.UNCHECKED and is_shared)
        assert confirmed <= original
        assert provider.version in {candidate.entry.version for candidate in provider.candidates}
        if provider.entry is not None:
            assert provider.entry.hash_set == confirmed
            assert provider.entry.protects
        assert confirmed | {omitted.row.hash for omitted in provider.omitted} == original


@with_fewer_examples
@given(st.one_of(audits(), worlds()), blocks, blocks, merge_choices)
def test_resolution_is_conflict_free_and_symmetric(audit: Audit, ours: str, theirs: str, choice: str) -> None:
    result = make_resolved_file(
        HEADER + conflict_markers(ours, theirs), *for_both_versions(audit), choices=parse_merge_choices([choice])
    )
    if result.after is None:
        return
    assert parse_conflict(result.after, path=PATH, second_reader=SECOND_READER) is None
    again = make_resolved_file(
        HEADER + conflict_markers(result.after.decode().removeprefix(HEADER), ours), *for_both_versions(audit)
    )
    if choice == "higher" and again.resolution.providers:
        swapped = make_resolved_file(HEADER + conflict_markers(theirs, ours), *for_both_versions(audit))
        assert swapped.after == result.after == again.after


@given(st.lists(st.sampled_from(FRAGMENTS), max_size=25))
def test_random_markers_parse_or_raise_typed_error(fragments: list[str]) -> None:
    with suppress(BrokenMarkersError, LockFileInvalidError):
        conflict = parse_conflict("".join(fragments).encode(), path=PATH, second_reader=SECOND_READER)
        assert conflict is None or len(conflict.sides) > 1
