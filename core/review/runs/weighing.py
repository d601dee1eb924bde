"""Decide which result of a check counts, if it has chosen its own base. Such a base can add findings, but hides none.

A check has up to three results. The `needs_` functions say whether the next one can change the answer.

- `change`: compared with the base, and under the base's rules if those apply.
- `checkout`: the files as they are, under their own rules, but with no source that only those rules name.
- `affected`: like `change`, but only for the roots that the change affects.
"""

from enum import Enum, auto

from msgspec import Struct

from lockwarden.core.review.exit_codes import ExitCode


class ChangeFacts(Struct, frozen=True, kw_only=True):
    """What the weighing needs to know about the comparison with the base."""

    exit_code: ExitCode
    fails_only_what_is_unchanged: bool
    """Whether the base's rules differ from the checkout's, and fail only files that the change leaves alone."""
    may_hide_problems: bool
    """Whether the files may fail without the base, although they pass with it."""


class CheckoutFacts(Struct, frozen=True, kw_only=True):
    passes: bool
    """A provider that only the base declares as in-house passes if it does so under the base's rules."""
    lacks_source: bool = False
    """Whether it fails only entries that a source might confirm which the check must not query."""


class Answer(Enum):
    CHANGE = auto()
    CHECKOUT = auto()
    BOTH_PASS = auto()
    EXCUSED = auto()
    """The change's result, in which each failing root has its result under the checkout's rules instead."""
    UNDECIDED = auto()
    """The change's result, with the advice to check only the roots that it affects."""


def needs_checkout(change: ChangeFacts) -> bool:
    if change.fails_only_what_is_unchanged:
        return True
    return change.exit_code is ExitCode.OK and change.may_hide_problems


def needs_affected(change: ChangeFacts, checkout: CheckoutFacts | None) -> bool:
    may_pass = checkout is not None and (checkout.passes or checkout.lacks_source)
    return change.fails_only_what_is_unchanged and may_pass


def weigh_rules(change: ChangeFacts, checkout: CheckoutFacts | None, affected: ExitCode | None) -> Answer:
    """Return the result that counts. A result is None if it was not needed."""
    # 1. Usually the base's rules are the checkout's, or they fail what the change edits.
    if checkout is None:
        return Answer.CHANGE

    # 2. A change must be able to repair a policy that fails the base. A branch may also be behind a ban.
    if change.fails_only_what_is_unchanged:
        if checkout.passes and affected is ExitCode.OK:
            return Answer.EXCUSED
        # Without that source, an honest repair looks like a planted hash.
        if checkout.lacks_source and affected is ExitCode.OK:
            return Answer.UNDECIDED
        return Answer.CHANGE

    # 3. What passes under the base's rules must also pass under its own, which apply after the merge.
    return Answer.BOTH_PASS if checkout.passes else Answer.CHECKOUT
