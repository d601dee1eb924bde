"""Which branch already has the pin that this one lacks."""

from pathlib import Path

from builders.review_contexts import build_context
from fakes.repositories import WIDGET, pin

from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.hints.newer_pins import name_branch_with_pin
from lockwarden.core.trust.policy.read import read_policy

OLD, NEW, STRANGER = "A" * 40, "B" * 40, "C" * 40
WITH_OLD, WITH_BOTH = (read_policy(text, path="policy", folder=Path("/")) for text in (pin(OLD), pin(OLD) + pin(NEW)))


def test_target_with_the_pin_is_named() -> None:
    plain = build_context(policy=WITH_OLD)
    behind = plain.with_hints(target_policies=(("origin/stable", WITH_OLD), ("refs/remotes/origin/main", WITH_BOTH)))
    assert name_branch_with_pin([plain, behind], WIDGET.address, NEW) == "main"
    assert name_branch_with_pin([plain, behind], WIDGET.address, STRANGER) == ""


def test_base_is_named_only_if_it_has_the_pin_and_a_newer_policy() -> None:
    current = build_context(policy=WITH_BOTH, sides=(BaseSide(name="origin/main", commit="0" * 40, lock_file=None),))
    behind = current.with_hints(base_has_newer_policy=True)
    assert name_branch_with_pin([behind], WIDGET.address, NEW) == "main"
    assert name_branch_with_pin([behind], WIDGET.address, STRANGER) == ""
    assert name_branch_with_pin([current], WIDGET.address, NEW) == ""
