"""Entries share their coverage only if nothing that it depends on differs."""

from builders.audits import LINUX, audit, h1, origin_with
from builders.coverage import ACCEPTED, REFUSED
from builders.run_results import locked
from msgspec.structs import replace

from lockwarden.core.review.coverage.cells import compute_coverage
from lockwarden.core.values import Client, ClientSettings, Platform, ProviderAddress

ENTRY = locked(h1(str(LINUX)))


def compute(shared, entry=ENTRY, client=Client.OPENTOFU, platforms=(LINUX,)):
    return compute_coverage(entry, shared, settings=ClientSettings(client=client), platforms=platforms)


def test_same_entry_on_another_line_is_computed_once() -> None:
    shared = audit(origin_with(LINUX))
    assert compute(shared) is compute(shared, locked(*ENTRY.hash_set, line=40))


def test_other_hashes_get_their_own_outcome() -> None:
    shared = audit(origin_with(LINUX))
    assert [cell.outcome for cell in compute(shared)] == [ACCEPTED]
    assert [cell.outcome for cell in compute(shared, locked(h1("other")))] == [REFUSED]


def test_nothing_is_shared_if_another_input_differs() -> None:
    shared = audit(origin_with(LINUX))
    first = compute(shared)
    migrated = replace(ENTRY, read_as=ProviderAddress.parse("registry.opentofu.org/acme/other"))
    assert compute(shared, migrated) != first
    assert compute(shared, platforms=[Platform("darwin", "arm64")]) != first
    assert compute(shared, client=Client.TERRAFORM) is not first
    assert compute(replace(shared, source_answers=())) == ()
