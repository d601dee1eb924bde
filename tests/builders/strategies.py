"""Hypothesis strategies for audits with correct, false, rejected and missing results from several sources."""

from typing import Final

from hypothesis import strategies as st

from builders.audits import (
    ADDRESS,
    DARWIN,
    DEFAULT_HOST_ADDRESS,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    non_gpg_signed,
    package,
    reported,
    seen_signature,
    signed,
    trusted,
    zh,
    zh_list,
)
from lockwarden.core.authentication.evidence.dispositions import HashDisposition
from lockwarden.core.authentication.evidence.observations import ListShape, Observation
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, PackageFacts, SourceRef, SourceResult
from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme, Signer
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

PLATFORMS: Final = (LINUX, DARWIN, WINDOWS)
SEEDS: Final = ("one", "two")
platforms = st.sampled_from(PLATFORMS)
hashes = st.sampled_from([make(seed) for make in (zh, h1) for seed in SEEDS] + [Hash("h9:odd")])
refusals = st.sampled_from(["", "", "", "refused"])

dispositions = st.builds(
    HashDisposition,
    signed_by_gpg_key_ids=st.frozensets(st.sampled_from(["A" * 16, "B" * 16])),
    signed_by_fingerprints=st.frozensets(st.sampled_from(["A" * 40, "B" * 40])),
    reported_by_registry=st.booleans(),
    reported_by_trusted_mirror=st.booleans(),
    verified_locally=st.booleans(),
    platforms=st.frozensets(platforms),
    signed_otherwise_by=st.frozensets(
        st.sampled_from([Signer(scheme=SignatureScheme.COSIGN_KEY, fingerprint=f"sha256:{x}") for x in "ab"])
    ),
)


def observations_by(source: SourceRef) -> st.SearchStrategy[Observation]:
    """Generate any observation that this source can produce."""
    archive = st.one_of(st.none(), st.sampled_from([zh(seed) for seed in SEEDS]))
    local = st.builds(lambda p, a, r: computed(p, source=source, package_zh=a, refused=r), platforms, archive, refusals)
    if source is ORIGIN:
        signatures = st.builds(
            lambda p, state, valid, r: signed(p, state=state, valid_when_signed=valid, refused=r),
            st.one_of(st.none(), platforms),
            st.sampled_from(SignatureState),
            st.booleans(),
            refusals,
        )
        reports = st.builds(
            lambda p, shape, r: reported(p, shape=shape, refused=r),
            st.one_of(st.none(), platforms),
            st.sampled_from(ListShape),
            refusals,
        )
        return st.one_of(local, signatures, reports)
    claims = st.builds(listed, st.one_of(st.none(), platforms))
    if source is MIRROR:
        others = st.builds(
            lambda p, state, rule, r: non_gpg_signed(p, refused=r, signature=seen_signature(state=state, rule=rule)),
            platforms,
            st.sampled_from([EvidenceState.GOOD, EvidenceState.GOOD, EvidenceState.BAD]),
            st.sampled_from(["", "the policy"]),
            refusals,
        )
        return st.one_of(local, claims, others, st.builds(lambda p, r: trusted(p, refused=r), platforms, refusals))
    return local


def platform_packages(platform: Platform) -> st.SearchStrategy[PackageFacts]:
    """Generate a package that was hashed, rejected, missing or unavailable."""
    one_zh, one_h1 = (st.sampled_from([make(seed) for seed in SEEDS]) for make in (zh, h1))
    hashed = st.builds(
        lambda z, h, promised, refusal: package(
            platform, zh=z, h1=h, promised=[z] if promised else [], client_refusal=refusal
        ),
        one_zh,
        one_h1,
        st.booleans(),
        refusals,
    )
    return st.one_of(
        hashed, st.sampled_from([package(platform, outcome=outcome) for outcome in Outcome if outcome != "answered"])
    )


@st.composite
def source_results(draw: st.DrawFn, source: SourceRef) -> SourceResult:
    """Draw an arbitrary source result. A source that failed has no observations."""
    outcome = draw(st.sampled_from([Outcome.ANSWERED] * 4 + [Outcome.NOT_THERE, Outcome.NO_ANSWER]))
    if outcome is not Outcome.ANSWERED:
        return make_source_result(source, outcome=outcome, detail="as drawn", platforms=None)
    observations = draw(st.lists(st.tuples(hashes, observations_by(source)), max_size=6))
    lists = []
    if source is ORIGIN and draw(st.booleans()):
        checksums = draw(st.frozensets(st.sampled_from([zh(seed) for seed in SEEDS])))
        lists = [zh_list(*checksums, complete=draw(st.booleans()), authenticated=draw(st.booleans()))]
    packages = [draw(platform_packages(platform)) for platform in draw(st.lists(platforms, unique=True))]
    published = draw(st.one_of(st.none(), st.frozensets(platforms)))
    return make_source_result(source, *observations, packages=packages, platforms=published, lists=lists)


@st.composite
def audits(draw: st.DrawFn) -> Audit:
    """An audit against one to three sources, with or without the origin among them."""
    sources = draw(st.lists(st.sampled_from([ORIGIN, MIRROR, FOLDER]), unique=True, min_size=1))
    address = draw(st.sampled_from([ADDRESS, DEFAULT_HOST_ADDRESS]))
    return audit(*(draw(source_results(source)) for source in sources), address=address)


@st.composite
def worlds(draw: st.DrawFn) -> Audit:
    """Draw a realistic audit, with mirrors that may or may not match the origin."""
    sources = draw(st.sampled_from([(ORIGIN, MIRROR), (ORIGIN, MIRROR, FOLDER), (ORIGIN,), (MIRROR,)]))
    address = draw(st.sampled_from([ADDRESS, DEFAULT_HOST_ADDRESS]))
    return audit(*(draw(_origins() if source is ORIGIN else _mirrors(source)) for source in sources), address=address)


def _computed_hashes(source: SourceRef, platform: Platform, seed: str) -> list[tuple[Hash, Observation]]:
    observation = computed(platform, source=source, package_zh=zh(seed))
    return [(zh(seed), observation), (h1(seed), observation)]


@st.composite
def _origins(draw: st.DrawFn) -> SourceResult:
    seeds = draw(st.dictionaries(platforms, st.sampled_from(SEEDS), min_size=1))
    authenticated = draw(st.booleans())
    observations: list[tuple[Hash, Observation]] = []
    packages = []
    for platform, seed in seeds.items():
        observations.append((zh(seed), signed(platform) if authenticated else reported(platform)))
        if draw(st.booleans()):
            claim = draw(st.sampled_from(SEEDS))
            observations.append((h1(claim), reported(platform, shape=ListShape.PACKAGES)))
        if draw(st.booleans()):
            observations.extend(_computed_hashes(ORIGIN, platform, seed))
            packages.append(package(platform, zh=zh(seed), h1=h1(seed), promised=[zh(seed)]))
    listing = zh_list(*map(zh, seeds.values()), complete=draw(st.booleans()), authenticated=authenticated)
    return make_source_result(ORIGIN, *observations, packages=packages, platforms=seeds, lists=[listing])


@st.composite
def _mirrors(draw: st.DrawFn, source: SourceRef) -> SourceResult:
    seeds = draw(st.dictionaries(platforms, st.sampled_from(SEEDS), min_size=1))
    observations: list[tuple[Hash, Observation]] = [
        pair for platform, seed in seeds.items() for pair in _computed_hashes(source, platform, seed)
    ]
    if draw(st.booleans()):
        signature = seen_signature(rule=draw(st.sampled_from(["", "the policy"])))
        signed_packages = draw(st.lists(st.tuples(platforms, st.sampled_from(SEEDS)), max_size=3))
        observations += [
            (zh(seed), non_gpg_signed(target, source=source, signature=signature)) for target, seed in signed_packages
        ]
    packages = [package(platform, zh=zh(seed), h1=h1(seed)) for platform, seed in seeds.items()]
    return make_source_result(source, *observations, packages=packages, platforms=seeds)
