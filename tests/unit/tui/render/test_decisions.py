"""One-line summaries of a decision step."""

from __future__ import annotations

from fakes.lock_files import EDGE, MADE_UP, PLANTED, RELAY
from fakes.sessions import audited, review_of

from lockwarden.core.review.decisions import Decision, Decisions, HashKey
from lockwarden.tui.review.decision_actions import describe_decision_step

REVIEW = review_of(audited())
SUSPECT, OTHER = HashKey.from_hash(EDGE.address, PLANTED), HashKey.from_hash(RELAY.address, MADE_UP)
NOTHING = Decisions()


def told(*choices: tuple[HashKey, Decision]) -> str:
    return describe_decision_step(NOTHING, NOTHING.decide(choices), REVIEW)


def test_one_decision_names_its_hash_and_its_provider() -> None:
    assert told((SUSPECT, Decision.DROP)).startswith(f"drop {PLANTED.text[:8]}")
    assert told((SUSPECT, Decision.DROP)).endswith(" of corp/edge")
    assert told((SUSPECT, Decision.UNDECIDED)).endswith(" of corp/edge undecided")


def test_several_are_counted_by_what_was_decided() -> None:
    more = HashKey.from_hash(EDGE.address, EDGE.manifest)

    assert told((SUSPECT, Decision.DROP), (more, Decision.DROP)) == "drop 2 hashes of corp/edge"
    assert told((SUSPECT, Decision.DROP), (OTHER, Decision.KEEP)) == "keep 1 hash, drop 1 hash of 2 providers"


def test_a_provider_that_is_no_longer_locked_is_named_by_its_address_and_nothing_in_it_acts() -> None:
    gone = HashKey("registry.example.test/acme/gone", "zh:\x1b[2J")

    assert told((gone, Decision.DROP)) == "drop zh:<U+001B>[2J of registry.example.test/acme/gone"
