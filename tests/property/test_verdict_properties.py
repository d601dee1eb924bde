"""Property tests for verdicts: more evidence never worsens a verdict, and a failed request never confirms a hash."""

from builders.audits import LINUX, reported
from builders.strategies import PLATFORMS, audits, dispositions, hashes, observations_by, worlds
from builders.thorough import with_fewer_examples
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.dispositions import EMPTY_DISPOSITION, HashDisposition, merge_observations
from lockwarden.core.authentication.evidence.observations import ComputedLocally, ListShape
from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import H1, Hash

_WORST_TO_BEST = (Verdict.DISOWNED, Verdict.UNEXPLAINED, Verdict.UNCHECKED, Verdict.CONFIRMED)
_SETTINGS = st.sampled_from(
    [ClientSettings(), ClientSettings(enforce_validation=True), ClientSettings(client=Client.TERRAFORM)]
)
_PLATFORM_SETS = st.frozensets(st.sampled_from(PLATFORMS))


def locked_verdict(hash_: Hash, audit: Audit, platforms: frozenset[object]) -> Verdict:
    return evaluate_locked_hash(hash_, Evidence(audit, platforms)).verdict  # type: ignore[arg-type]


def unlocked_verdict(hash_: Hash, audit: Audit, client: ClientSettings, platforms: frozenset[object]) -> Verdict:
    reasons = predict_recorded_hashes(audit, settings=client, platforms=platforms)  # type: ignore[arg-type]
    evidence = Evidence(audit, platforms)  # type: ignore[arg-type]
    return evaluate_unlocked_hash(hash_, evidence, recorded=reasons.get(hash_, "")).verdict


@given(dispositions, dispositions, dispositions)
def test_merging_is_commutative_associative_and_idempotent(
    one: HashDisposition, two: HashDisposition, three: HashDisposition
) -> None:
    assert one.merge(two) == two.merge(one)
    assert one.merge(two).merge(three) == one.merge(two.merge(three))
    assert one.merge(one) == one
    assert one.merge(EMPTY_DISPOSITION) == one


@with_fewer_examples
@given(audits())
def test_merging_observations_is_order_independent(audit: Audit) -> None:
    for observations in audit.observations.values():
        assert merge_observations(observations) == merge_observations(reversed(observations))


@with_fewer_examples
@given(st.data(), audits(), hashes)
def test_extra_observation_never_worsens_verdict(data: st.DataObject, audit: Audit, hash_: Hash) -> None:
    answered = [index for index, result in enumerate(audit.source_answers) if result.outcome is Outcome.ANSWERED]
    if not answered:
        return
    index = data.draw(st.sampled_from(answered))
    result = audit.source_answers[index]
    extra = data.draw(observations_by(result.source))
    source_answers = list(audit.source_answers)
    source_answers[index] = replace(result, observations=(*result.observations, (hash_, extra)))
    before = locked_verdict(hash_, audit, frozenset({LINUX}))
    after = locked_verdict(hash_, replace(audit, source_answers=tuple(source_answers)), frozenset({LINUX}))
    assert _WORST_TO_BEST.index(after) >= _WORST_TO_BEST.index(before)


@with_fewer_examples
@given(st.data(), worlds(), hashes, _SETTINGS, _PLATFORM_SETS)
def test_unreachable_source_never_makes_hash_confirmed_or_new(
    data: st.DataObject, audit: Audit, hash_: Hash, client: ClientSettings, platforms: frozenset[object]
) -> None:
    index = data.draw(st.integers(0, len(audit.source_answers) - 1))
    unreachable = replace(
        audit.source_answers[index],
        outcome=Outcome.NO_ANSWER,
        detail="silent",
        observations=(),
        packages=(),
        platforms=None,
        lists=(),
    )
    degraded = replace(
        audit, source_answers=(*audit.source_answers[:index], unreachable, *audit.source_answers[index + 1 :])
    )
    if locked_verdict(hash_, degraded, platforms) is Verdict.CONFIRMED:
        assert locked_verdict(hash_, audit, platforms) is Verdict.CONFIRMED
    if unlocked_verdict(hash_, degraded, client, platforms) is Verdict.NEW:
        assert unlocked_verdict(hash_, audit, client, platforms) is Verdict.NEW


@with_fewer_examples
@given(st.data(), worlds(), hashes, _SETTINGS, _PLATFORM_SETS)
def test_failed_download_never_makes_hash_confirmed_or_new(
    data: st.DataObject, audit: Audit, hash_: Hash, client: ClientSettings, platforms: frozenset[object]
) -> None:
    index = data.draw(st.integers(0, len(audit.source_answers) - 1))
    platform = data.draw(st.sampled_from(PLATFORMS))
    result = audit.source_answers[index]
    if result.outcome is not Outcome.ANSWERED:
        return
    failed = replace(
        result,
        observations=tuple(
            (observed_hash, observation)
            for observed_hash, observation in result.observations
            if not (isinstance(observation, ComputedLocally) and observation.platform == platform)
        ),
        packages=tuple(
            replace(
                package, outcome=Outcome.NO_ANSWER, zh=None, h1_archive=None, h1_directory=None, promised=frozenset()
            )
            if package.platform == platform
            else package
            for package in result.packages
        ),
    )
    degraded = replace(
        audit, source_answers=(*audit.source_answers[:index], failed, *audit.source_answers[index + 1 :])
    )
    if locked_verdict(hash_, degraded, platforms) is Verdict.CONFIRMED:
        assert locked_verdict(hash_, audit, platforms) is Verdict.CONFIRMED
    if unlocked_verdict(hash_, degraded, client, platforms) is Verdict.NEW:
        assert unlocked_verdict(hash_, audit, client, platforms) is Verdict.NEW


@with_fewer_examples
@given(st.data(), worlds(), hashes, _SETTINGS, _PLATFORM_SETS)
def test_unsigned_origin_claim_never_confirms_hash_or_makes_zh_new(
    data: st.DataObject, audit: Audit, hash_: Hash, client: ClientSettings, platforms: frozenset[object]
) -> None:
    """This holds whether or not the origin's checksums are signed."""
    if audit.origin is None or audit.origin.outcome is not Outcome.ANSWERED:
        return
    shape = data.draw(st.sampled_from([ListShape.PACKAGES, ListShape.HASHES_BY_ZH, ListShape.HASHES]))
    claim = reported(data.draw(st.sampled_from((None, *PLATFORMS))), shape=shape)
    origin = replace(audit.origin, observations=(*audit.origin.observations, (hash_, claim)))
    source_answers = tuple(origin if result is audit.origin else result for result in audit.source_answers)
    extended = replace(audit, source_answers=source_answers)
    assert locked_verdict(hash_, extended, platforms) is locked_verdict(hash_, audit, platforms)
    if hash_.scheme != H1 and unlocked_verdict(hash_, extended, client, platforms) is Verdict.NEW:
        assert unlocked_verdict(hash_, audit, client, platforms) is Verdict.NEW
