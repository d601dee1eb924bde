"""One-line summaries of a decision step."""

from fakes.lock_files import EDGE, MADE_UP, PLANTED, RELAY
from fakes.sessions import audited, require_review

from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey
from lockwarden.tui.review.decision_actions import describe_decision_step

REVIEW = require_review(audited())
SUSPECT, OTHER = HashKey.from_hash(EDGE.address, PLANTED), HashKey.from_hash(RELAY.address, MADE_UP)
NO_DECISIONS = Decisions()


def describe(*choices: tuple[HashKey, Decision]) -> str:
    return describe_decision_step(NO_DECISIONS, NO_DECISIONS.decide(choices), REVIEW)


def test_single_decision_names_hash_and_provider() -> None:
    assert describe((SUSPECT, Decision.DROP)).startswith(f"drop {PLANTED.text[:8]}")
    assert describe((SUSPECT, Decision.DROP)).endswith(" of corp/edge")
    assert describe((SUSPECT, Decision.UNDECIDED)).endswith(" of corp/edge as it is")


def test_multiple_decisions_are_counted_by_kind() -> None:
    more = HashKey.from_hash(EDGE.address, EDGE.manifest)

    assert describe((SUSPECT, Decision.DROP), (more, Decision.DROP)) == "drop 2 hashes of corp/edge"
    assert describe((SUSPECT, Decision.DROP), (OTHER, Decision.KEEP)) == "keep 1 hash, drop 1 hash of 2 providers"


def test_removed_provider_uses_full_address_and_escapes_hash() -> None:
    gone = HashKey("registry.example.test/acme/gone", "zh:\x1b[2J")

    assert describe((gone, Decision.DROP)) == "drop zh:<U+001B>[2J of registry.example.test/acme/gone"
