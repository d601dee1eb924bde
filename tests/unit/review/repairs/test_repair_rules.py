"""A bad hash is surplus only if every published package is locked."""

import pytest
from builders.audits import DARWIN, LINUX, MIRROR, audit, h1, make_source_result, origin_with, zh
from builders.conflicts import conflict_markers, make_conflict, review_conflict_sides
from builders.reviews import HEADER, entry, entry_text
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.repairs.outgoing_entries import count_unknown_h1, infer_h1_platforms
from lockwarden.core.review.repairs.repair_rules import find_replaced_platforms
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.values import ClientSettings, ProblemCode, Severity
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.hints import Action, suggests
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem import Problem


@pytest.mark.parametrize(
    ("hashes", "replaced"),
    [
        ((zh("darwin_arm64"), zh("bad"), h1("bad")), set()),
        ((h1("darwin_arm64"), h1("bad")), set()),
        ((h1("darwin_arm64"), zh("bad")), {DARWIN}),
        ((h1("bad"),), {DARWIN}),
        ((Hash("h1:malformed"),), set()),
    ],
)
def test_fix_is_suggested_unless_a_package_may_be_replaced(hashes: tuple[Hash, ...], replaced: set[Platform]) -> None:
    conflict = make_conflict(HEADER + conflict_markers(entry_text(zh("linux_amd64"), *hashes), ""))
    (provider,) = review_conflict_sides(conflict, [audit(origin_with(LINUX, DARWIN))])[0].providers
    assert find_replaced_platforms(provider, provider.entry.hash_set) == replaced
    actions = {getattr(reason.text, "action", None) for row in provider.rows for reason in row.reasons}
    assert (Action.FIX in actions) == (not replaced)


@pytest.mark.parametrize(
    ("hashes", "expected"),
    [((zh("old"), h1("old")), True), ((zh("old"), zh("linux_amd64")), False), ((h1("old"),), False)],
)
def test_fix_is_suggested_if_only_the_version_may_have_been_edited(hashes: tuple[Hash, ...], expected: bool) -> None:
    conflict = make_conflict(HEADER + conflict_markers(entry_text(*hashes), ""))
    (provider,) = review_conflict_sides(conflict, [audit(origin_with(LINUX, DARWIN))])[0].providers
    hints = [reason.text for row in provider.rows for reason in row.reasons if reason.kind is ReasonKind.HINT]
    assert {suggests(hint, Action.FIX) for hint in hints} == {expected}


def test_platforms_are_not_inferred_while_a_zh_is_unchecked() -> None:
    outage = audit(make_source_result(outcome=Outcome.NO_ANSWER, detail="timed out"))
    provider = review_provider(entry(zh("linux_amd64")), outage, settings=ClientSettings(), platforms=frozenset())
    assert infer_h1_platforms(provider) is None


def test_platforms_are_inferred_only_if_nothing_could_show_a_swapped_package() -> None:
    def evaluate(*mirrors):
        audited = audit(origin_with(listed_too=[LINUX]), *mirrors)
        locked = entry(zh("linux_amd64"), h1("linux_amd64"))
        return review_provider(locked, audited, settings=ClientSettings(), platforms=frozenset())

    error = Problem(code=ProblemCode.VERSION_DENIED, severity=Severity.ERROR, message="denied")
    providers = evaluate(), evaluate(make_source_result(MIRROR)), replace(evaluate(), problems=(error,))
    assert list(map(infer_h1_platforms, providers)) == [{LINUX}, None, None]
    assert list(map(count_unknown_h1, providers)) == [0, 1, 1]
