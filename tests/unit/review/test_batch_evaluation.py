"""Identical entries in many lock files are evaluated once and keep their own line numbers."""

from __future__ import annotations

from datetime import date

import pytest
from builders.audits import LINUX, audit, h1, origin_with, zh
from builders.reviews import entry_text, lock_file
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from lockwarden.core.approvals.model import Approvals
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.policy.model import Policy
from lockwarden.core.review import batch_evaluation as module
from lockwarden.core.review.batch_evaluation import BatchEvaluator
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.other_versions import VersionHashes
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.evaluation import review_provider
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.values.clients import ClientSettings

SETTINGS = ClientSettings()
WANTED = frozenset({LINUX})
MADE = audit(origin_with(LINUX))
OWN = (h1("linux_amd64"), zh("linux_amd64"))


def entry(*hashes: object, before: int = 0, constraints: str = "") -> LockedProvider:
    """Build an entry preceded by `before` other blocks, to shift its line numbers."""
    blocks = [entry_text(zh("x"), address=f"registry.example.test/acme/a{number}") for number in range(before)]
    text = entry_text(*hashes, constraints=constraints)  # type: ignore[arg-type]
    return lock_file(*blocks, text).providers[-1]


def alone(one: LockedProvider, standards: ReviewContext = EMPTY_CONTEXT) -> ProviderReview:
    return review_provider(one, MADE, settings=SETTINGS, platforms=WANTED, context=standards)


@pytest.fixture
def judged(monkeypatch: pytest.MonkeyPatch) -> list[LockedProvider]:
    """Record the entries that are evaluated instead of served from the cache."""
    calls: list[LockedProvider] = []

    def record_call(provider: LockedProvider, *args: object, **kwargs: object) -> ProviderReview:
        calls.append(provider)
        return review_provider(provider, *args, **kwargs)  # type: ignore[arg-type]

    monkeypatch.setattr(module, "review_provider", record_call)
    return calls


@given(st.lists(st.sampled_from([*OWN, zh("planted"), zh("other")]), unique=True), st.integers(0, 3))
def test_what_follows_another_is_what_it_would_be_by_itself(hashes: list[object], before: int) -> None:
    evaluator = BatchEvaluator(SETTINGS)
    first, second = entry(*hashes), entry(*hashes, before=before, constraints="~> 1.0")
    for provider in (first, second):
        assert evaluator.review(provider, MADE, platforms=WANTED, context=EMPTY_CONTEXT) == alone(provider)


def test_the_same_hashes_of_the_same_version_are_judged_once(judged: list[LockedProvider]) -> None:
    evaluator = BatchEvaluator(SETTINGS)
    for before in range(5):
        evaluator.review(entry(*OWN, before=before), MADE, platforms=WANTED, context=EMPTY_CONTEXT)
    assert len(judged) == 1


def test_anything_else_that_counts_is_judged_anew(judged: list[LockedProvider]) -> None:
    evaluator = BatchEvaluator(SETTINGS)
    provider = entry(*OWN)
    contexts = [
        EMPTY_CONTEXT,
        replace(EMPTY_CONTEXT, policy=Policy(path="p", data=b"p")),
        replace(EMPTY_CONTEXT, approvals=Approvals(path="a", data=b"a")),
        replace(EMPTY_CONTEXT, today=date(2026, 1, 1)),
    ]
    for context in contexts:
        evaluator.review(provider, MADE, platforms=WANTED, context=context)
    evaluator.review(entry(*OWN[:1]), MADE, platforms=WANTED, context=EMPTY_CONTEXT)
    evaluator.review(
        replace(provider, version=replace(provider.version, patch=9)), MADE, platforms=WANTED, context=EMPTY_CONTEXT
    )
    evaluator.review(provider, audit(origin_with(LINUX)), platforms=WANTED, context=EMPTY_CONTEXT)
    evaluator.review(provider, MADE, platforms=frozenset(), context=EMPTY_CONTEXT)
    assert len(judged) == 8


def test_with_a_base_each_entry_has_its_own_past(judged: list[LockedProvider]) -> None:
    evaluator = BatchEvaluator(SETTINGS)
    for locked in ((), OWN[:1]):
        side = BaseSide(name="main", commit="1" * 40, lock_file=lock_file(entry_text(*locked)))
        context = replace(EMPTY_CONTEXT, sides=(side,))
        provider = entry(*OWN)
        assert evaluator.review(provider, MADE, platforms=WANTED, context=context) == alone(provider, context)
    assert len(judged) == 4 - 2


def based(one: LockedProvider, **past: object) -> ReviewContext:
    """Build a context whose base has the same entry, then apply `overrides` to the base."""
    text = entry_text(*(hash_.hash for hash_ in one.hashes), constraints=one.constraints)
    side = BaseSide(name="main", commit="1" * 40, lock_file=lock_file(text))
    return replace(EMPTY_CONTEXT, sides=(replace(side, **past),))


@given(st.lists(st.sampled_from([*OWN, zh("planted"), zh("other")]), unique=True), st.integers(0, 3))
def test_what_a_base_has_as_well_is_what_it_would_be_by_itself(hashes: list[object], before: int) -> None:
    evaluator = BatchEvaluator(SETTINGS)
    for provider in (entry(*hashes), entry(*hashes, before=before, constraints="~> 1.0")):
        context = based(provider)
        assert evaluator.review(provider, MADE, platforms=WANTED, context=context) == alone(provider, context)


def test_what_a_base_has_as_well_is_judged_once(judged: list[LockedProvider]) -> None:
    evaluator = BatchEvaluator(SETTINGS)
    for before in range(5):
        provider = entry(*OWN, before=before)
        evaluator.review(provider, MADE, platforms=WANTED, context=based(provider))
    assert len(judged) == 1
    evaluator.review(provider, MADE, platforms=WANTED, context=EMPTY_CONTEXT)
    evaluator.review(provider, MADE, platforms=WANTED, context=based(provider, name="other"))
    assert len(judged) == 3


def test_an_entry_of_whose_past_there_is_something_to_say_is_judged_by_itself(judged: list[LockedProvider]) -> None:
    evaluator = BatchEvaluator(SETTINGS)
    provider = entry(*OWN)
    earlier = VersionHashes.from_entry(provider, "in the history of main")
    contexts = [
        based(provider, lock_file=None),
        based(provider, unreadable="it is damaged"),
        based(provider, moved={provider.address: provider}),
        based(provider, lock_file=lock_file(entry_text(*OWN, version="0.9.0"))),
        based(provider, lock_file=lock_file(entry_text(*OWN, constraints="~> 1.0"))),
        based(provider, lock_file=lock_file(entry_text(OWN[0]))),
        replace(based(provider), history={provider.address: (earlier,)}),
        replace(based(provider), proposed=EMPTY_CONTEXT),
    ]
    for context in contexts:
        assert not context.is_unchanged(provider)
        for _ in range(2):
            assert evaluator.review(provider, MADE, platforms=WANTED, context=context) == alone(provider, context)
    assert len(judged) == 2 * len(contexts)
