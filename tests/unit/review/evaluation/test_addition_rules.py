"""Restricted hashes are never suggested, approved in bulk or merged."""

import pytest
from builders.audits import (
    DARWIN,
    FOLDER,
    LINUX,
    MIRROR,
    WINDOWS,
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    origin_with,
    package,
    trusted,
    zh,
)
from builders.conflicts import conflict_markers, make_conflict, make_resolution, review_conflict_sides
from builders.policies import TODAY, approval, key, mirror, policy, requirement
from builders.review_contexts import build_context
from builders.reviews import HEADER, entry_text, review
from fakes.other_roots import without_other_roots
from msgspec.structs import replace
from msgspec.structs import replace as replace_fields

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceRef, SourceResult
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.extras.conflicts.merge import MergeChoices
from lockwarden.core.extras.conflicts.resolution import resolve_conflict
from lockwarden.core.review.editing.bulk_decisions import decide_next
from lockwarden.core.review.editing.propagation import compute_step, propagate_step
from lockwarden.core.review.editing.write_warnings import build_provider_matrix
from lockwarden.core.review.hints.planner import plan_cells
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.review import Review
from lockwarden.core.trust.approvals.model import Approvals
from lockwarden.core.trust.policy.model import Policy, combine_policies
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.hints import Action, Hint, quote_command, suggests

SIGNED = policy(requirement(signed=True))


def serve(linux: str, darwin: str = "mac", source: SourceRef = MIRROR) -> SourceResult:
    """Return a mirror whose packages have the hashes `h1(seed)` and `zh(seed)`."""
    seeds = {LINUX: linux, DARWIN: darwin}
    observations = [
        (scheme(seed), computed(platform, source=source, package_zh=zh(seed)))
        for platform, seed in seeds.items()
        for scheme in (h1, zh)
    ]
    packages = [package(platform, zh=zh(seed), h1=h1(seed)) for platform, seed in seeds.items()]
    return make_source_result(source, *observations, platforms=seeds, packages=packages)


def list_suggested(result: Review) -> set[Hash]:
    return {row.hash for row, _ in result.providers[0].suggested}


def list_codes(result: Review) -> set[str]:
    return {problem.code for problem in result.providers[0].problems}


def list_unlocked(result: Review) -> list[HashKey]:
    provider = result.providers[0]
    return [HashKey.from_hash(provider.address, row.hash) for row in provider.rows if not row.locked]


@pytest.mark.parametrize(
    ("locked", "sources"),
    [
        pytest.param([h1("old")], [serve("swapped")], id="no package matches"),
        pytest.param([h1("old"), h1("mac")], [serve("swapped")], id="one platform swapped"),
        pytest.param([zh("old"), zh("mac")], [serve("swapped")], id="locked by zh"),
        pytest.param(
            [h1("old")], [make_source_result(outcome=Outcome.NOT_THERE), serve("swapped")], id="not at the origin"
        ),
        pytest.param(
            [h1("old"), zh("old"), h1("mac")], [serve("old", source=FOLDER), serve("swapped")], id="second mirror"
        ),
    ],
)
def test_swapped_package_needs_consent(locked: list[Hash], sources: list[SourceResult]) -> None:
    result = review(locked, audit(*sources))
    assert not list_suggested(result)
    assert [row.hash for row in result.providers[0].rows if row.needs_consent] == [h1("swapped")]
    assert "hashes-withheld" in list_codes(result)


@pytest.mark.parametrize(
    "locked",
    [[], [h1("mac")], [zh("new"), zh("windows")], [h1("mac"), zh("original archive")]],
    ids=["first use", "new platform", "matching zh", "repacked archives"],
)
def test_honest_mirror_is_suggested(locked: list[Hash]) -> None:
    result = review(locked, audit(serve("new")))
    assert list_suggested(result) == {h1("new")}
    assert "hashes-withheld" not in list_codes(result)


def test_trusted_mirror_needs_no_consent() -> None:
    source = serve("new")
    by_policy = review(
        [h1("old")], audit(source), standards=build_context(policy=policy(mirror(), requirement(signed=True)))
    )
    source = replace(source, observations=(*source.observations, (h1("new"), trusted(LINUX))))
    assert list_suggested(by_policy) == list_suggested(review([h1("old")], audit(source))) == {h1("new")}


def test_approved_hash_is_suggested() -> None:
    context = build_context(policy=SIGNED, approvals=Approvals(records=(approval(h1("new")),)), today=TODAY)
    assert list_suggested(review([h1("old")], audit(serve("new")), standards=context)) == {h1("new")}


@pytest.mark.parametrize("locked", [[], [h1("old")]])
@pytest.mark.parametrize(
    "rules",
    [
        SIGNED,
        combine_policies([policy(), SIGNED]),
        policy(key()),
        policy(requirement(hosts=["other.example"])),
        policy(requirement(namespaces=["other"])),
        policy(replace(requirement(), signatures=frozenset({SignatureScheme.COSIGN_KEY}))),
    ],
)
def test_policy_violation_is_never_added_in_bulk(rules: Policy, locked: list[Hash]) -> None:
    result = review(locked, audit(serve("new")), standards=build_context(policy=rules))
    keys = list_unlocked(result)
    assert not list_suggested(result)
    assert not any(row.needs_consent for row in result.providers[0].rows)
    assert not decide_next(without_other_roots(result), result.providers[0], keys, keys[0]).decisions


def test_signed_hashes_meet_the_policy() -> None:
    rules = policy(key(), replace(requirement(signed=True), signatures=frozenset({SignatureScheme.GPG})))
    result = review([], audit(origin_with(LINUX)), standards=build_context(policy=rules))
    assert list_suggested(result) == {h1("linux_amd64"), zh("linux_amd64")}


def test_already_locked_package_gets_no_warning() -> None:
    result = review([zh("new")], audit(serve("new")), standards=build_context(policy=SIGNED))
    assert list_codes(result) == {"not-signed", "mirror-only"}


def test_swapped_hash_is_added_only_individually() -> None:
    result = review([h1("old")], audit(serve("swapped")))
    keys = list_unlocked(result)
    assert not decide_next(without_other_roots(result), result.providers[0], keys, keys[0]).decisions
    assert decide_next(without_other_roots(result), result.providers[0], (), keys[0]).decisions == (
        (keys[0], Decision.ADD),
    )


def test_decision_does_not_spread_to_a_file_whose_policy_forbids_it() -> None:
    result = review([h1("old")], audit(serve("swapped")))
    step = compute_step(result, result.with_decisions(Decisions().decide([(list_unlocked(result)[0], Decision.ADD)])))
    assert propagate_step(step, result) is not None
    assert propagate_step(step, result.with_context(build_context(policy=SIGNED))) is None


def test_resolve_does_not_prefer_the_swapped_side() -> None:
    merged = make_resolution(
        HEADER + conflict_markers(entry_text(h1("old")), entry_text(h1("swapped"))), audit(serve("swapped"))
    )
    assert (merged.entries, merged.compute_exit_code(None)) == ((), 1)


@pytest.mark.parametrize(("rules", "kept", "code"), [(policy(), {h1("linux"), h1("mac")}, 0), (SIGNED, {h1("mac")}, 1)])
def test_resolve_merges_only_what_the_policy_allows(rules: Policy, kept: set[Hash], code: int) -> None:
    conflict = make_conflict(HEADER + conflict_markers(entry_text(h1("mac")), entry_text(h1("linux"), h1("mac"))))
    sides = [
        side.with_context(build_context(policy=rules))
        for side in review_conflict_sides(conflict, [audit(serve("linux"))])
    ]
    merged = resolve_conflict(conflict, sides, MergeChoices())
    assert (merged.entries[0].hash_set, merged.compute_exit_code(None)) == (kept, code)


def test_locked_platform_that_was_not_checked_causes_no_warning() -> None:
    source = serve("new")
    source = replace(source, observations=(*source.observations, (h1("windows"), listed(WINDOWS))))
    result = review([h1("windows")], audit(source))
    assert not list_codes(result)
    assert not list_suggested(result)


def test_lock_is_recommended_only_for_unrestricted_platforms() -> None:
    result = review([h1("old")], audit(serve("swapped")))
    provider = result.providers[0]
    cell = build_provider_matrix(result, provider, provider.entry).cells[LINUX, MIRROR.id]

    def plan(platform: object) -> str:
        offer = Hint(quote_command("lock", platforms=[platform]), Action.LOCK_PLATFORM)
        return plan_cells([replace_fields(cell, hint=offer)], provider, EMPTY_CONTEXT)[0].hint

    assert not suggests(plan(LINUX), Action.LOCK_PLATFORM)
    assert suggests(plan(WINDOWS), Action.LOCK_PLATFORM)


def test_coverage_does_not_recommend_a_forbidden_platform() -> None:
    result = review([h1("mac")], audit(serve("new")), standards=build_context(policy=SIGNED))
    provider = result.providers[0]
    matrix = build_provider_matrix(result, provider, provider.entry)
    assert matrix is not None
    (warning,) = (problem for problem in provider.problems if problem.code == "hashes-withheld")
    assert matrix.cells[LINUX, MIRROR.id].hint == warning.hint
