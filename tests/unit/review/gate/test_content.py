"""A writer cannot forget the gate."""

import re
from pathlib import Path

import pytest
from builders.audits import DARWIN, LINUX, audit, h1, origin_with, zh
from builders.reviews import entry, entry_text, lock_file, review
from fakes.other_roots import without_other_roots
from msgspec.structs import replace

from lockwarden.core.review.editing.bulk_decisions import decide_next
from lockwarden.core.review.gate.content import permit_content
from lockwarden.core.review.gate.decision import decide_write, propose_additions
from lockwarden.core.review.gate.model import Addition
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.model.restrictions import Restriction, RestrictionKind
from lockwarden.core.review.replacements.model import ReleaseEvidence
from lockwarden.core.values.errors import LockFileEditError

ROOT = Path(__file__).parents[4]
LOCKED = (zh("linux_amd64"), zh("replaced"))

NO_EVIDENCE = ReleaseEvidence(records=(), cached=())


def test_content_may_have_only_what_the_gate_has_accepted() -> None:
    old = review(LOCKED, audit(origin_with(LINUX, DARWIN)))
    ruling = decide_write(propose_additions(old.providers[0], old.context, NO_EVIDENCE))
    accepted = lock_file(entry_text(*LOCKED, h1("linux_amd64")))
    assert permit_content(accepted, old.lock_file.providers, [ruling]) == accepted.data

    with_replacement = lock_file(entry_text(*LOCKED, h1("linux_amd64"), zh("darwin_arm64")))
    for edited, rulings in ((accepted, []), (with_replacement, [ruling])):
        with pytest.raises(LockFileEditError):
            permit_content(edited, old.lock_file.providers, rulings)


def test_range_skips_a_possible_replacement() -> None:
    old = review(LOCKED, audit(origin_with(LINUX, DARWIN)))
    (provider,) = old.providers
    harmless, doubtful = (HashKey.from_hash(provider.address, item) for item in (h1("linux_amd64"), zh("darwin_arm64")))
    assert decide_next(without_other_roots(old), provider, [harmless, doubtful], doubtful).decisions == (
        (harmless, Decision.ADD),
    )
    assert decide_next(without_other_roots(old), provider, [], doubtful).decisions == ((doubtful, Decision.ADD),)


def test_only_the_gate_permits_a_write() -> None:
    paths = (
        path for package in ("cli", "core", "tui", "src/lockwarden/api") for path in (ROOT / package).rglob("*.py")
    )
    permit = re.compile(r"\bPermittedContent\(|\bRuling\(\s*entry=")
    assert {path.relative_to(ROOT).as_posix() for path in paths if permit.search(path.read_text("utf-8"))} == {
        "core/review/gate/by_hand.py",
        "core/review/gate/content.py",
        "core/review/gate/decision.py",
        "core/workspace/files/lock_file_saving.py",  # Undoes a permitted write.
    }


def test_restricted_hash_is_withheld_even_if_a_writer_proposes_it() -> None:
    old = review([zh("linux_amd64")], audit(origin_with(LINUX)))
    (provider,) = old.providers
    rows = tuple(replace(row, restriction=Restriction(RestrictionKind.POLICY, "forbidden")) for row in provider.rows)
    proposed = entry(zh("linux_amd64"), h1("linux_amd64"))
    ruling = decide_write(
        Addition(entry=proposed, rules=old.context, evidence=NO_EVIDENCE, current=replace(provider, rows=rows))
    )
    assert ruling.entry.hash_set == {zh("linux_amd64")}
