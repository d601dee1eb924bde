"""Hypothesis strategies for policies, and for audits that depend on trusted keys and mirrors.

The origin's packages always match its checksums, because the real source rejects any that do not.
"""

from typing import Final

from hypothesis import strategies as st
from msgspec.structs import replace

from builders.audits import (
    ADDRESS,
    DEFAULT_HOST_ADDRESS,
    FINGERPRINT,
    FOLDER,
    MIRROR,
    ORIGIN,
    SUMS,
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    package,
    reported,
    signed,
    trusted,
    zh,
    zh_list,
)
from builders.policies import DARWIN_SUMS, STRANGER, key, mirror, policy
from builders.strategies import SEEDS, platforms
from lockwarden.core.authentication.evidence.observations import ListShape, Observation, SignedBy
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceRef, SourceResult
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.trust.policy.model import Policy, TrustedKey, TrustedMirror
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

ABSENT: Final = "https://absent.example.test/"
"""Location of a mirror that is never among the sources."""
_SIGNERS: Final = (FINGERPRINT, STRANGER)
_PATTERNS: Final = ("*/*/*", "registry.example.test/acme/*", "registry.example.test/other/*")
_LOCATIONS: Final = (MIRROR.location, FOLDER.location, ABSENT)
_SEEDS: Final = st.sampled_from(SEEDS)

# Built once, because parsing patterns is slow.
keys: st.SearchStrategy[TrustedKey] = st.sampled_from(
    [key(signer, providers=pattern, line=line) for line in (1, 9) for pattern in _PATTERNS for signer in _SIGNERS]
)
mirrors: st.SearchStrategy[TrustedMirror] = st.sampled_from(
    [
        mirror(location, trusted=trusted_, providers=pattern, line=line)
        for line, trusted_ in ((20, True), (30, True), (40, False))
        for pattern in _PATTERNS
        for location in _LOCATIONS
    ]
)
mirror_policies: st.SearchStrategy[Policy] = st.lists(mirrors, max_size=3).map(lambda rules: policy(*rules))
policies: st.SearchStrategy[Policy] = st.builds(
    lambda pinned, trusting: policy(*pinned, *trusting), st.lists(keys, max_size=2), st.lists(mirrors, max_size=2)
)


@st.composite
def signed_worlds(draw: st.DrawFn) -> Audit:
    """Draw a realistic audit with one or two checksums files, each signed by up to two keys."""
    sources = draw(st.sampled_from([(ORIGIN,), (ORIGIN, MIRROR), (ORIGIN, MIRROR, FOLDER), (MIRROR, FOLDER)]))
    address = draw(st.sampled_from([ADDRESS, DEFAULT_HOST_ADDRESS]))
    return audit(*(draw(_origins() if source is ORIGIN else _mirrors(source)) for source in sources), address=address)


@st.composite
def _origins(draw: st.DrawFn) -> SourceResult:
    if draw(st.integers(0, 5)) == 0:
        outcome = draw(st.sampled_from([Outcome.NO_ANSWER, Outcome.NOT_THERE]))
        return make_source_result(ORIGIN, outcome=outcome, detail="as drawn", platforms=None)
    release = draw(st.dictionaries(platforms, _SEEDS, min_size=1))
    documents = {target: draw(st.sampled_from([SUMS, DARWIN_SUMS])) for target in release}
    signers = {
        sums: draw(st.lists(st.sampled_from(_SIGNERS), unique=True)) for sums in dict.fromkeys(documents.values())
    }
    state = draw(st.sampled_from([SignatureState.GOOD] * 3 + [SignatureState.EXPIRED_KEY, SignatureState.REVOKED]))
    observations: list[tuple[Hash, Observation]] = []
    packages = []
    for platform, seed in release.items():
        document = documents[platform]
        observations += [
            (zh(seed), signed(platform, fingerprint=signer, document=document, state=state))
            for signer in signers[document]
        ]
        observations.append((zh(seed), reported(platform, document=document)))
        if draw(st.booleans()):
            observations.append((h1(draw(_SEEDS)), reported(platform, shape=ListShape.PACKAGES)))
        if draw(st.booleans()):
            observations += _computed_hashes(ORIGIN, platform, seed)
            packages.append(package(platform, zh=zh(seed), h1=h1(seed), promised=[zh(seed)]))
    authenticated = all(signers.values()) and state is not SignatureState.REVOKED
    listing = zh_list(
        *map(zh, release.values()),
        complete=draw(st.booleans()),
        authenticated=authenticated,
        documents=tuple(signers),
        signers=[signer for group in signers.values() for signer in group],
    )
    return make_source_result(ORIGIN, *observations, packages=packages, platforms=release, lists=[listing])


@st.composite
def _mirrors(draw: st.DrawFn, source: SourceRef) -> SourceResult:
    if draw(st.integers(0, 5)) == 0:
        outcome = draw(st.sampled_from([Outcome.NO_ANSWER, Outcome.NOT_THERE]))
        return make_source_result(source, outcome=outcome, detail="as drawn", platforms=None)
    release = draw(st.dictionaries(platforms, _SEEDS, min_size=1))
    observations: list[tuple[Hash, Observation]] = []
    packages = []
    for platform, seed in release.items():
        if source is MIRROR and draw(st.booleans()):
            claim: Observation = draw(st.one_of(st.just(listed(platform)), st.just(trusted(platform))))
            observations.append((draw(st.sampled_from([zh(seed), h1(seed), zh("two")])), claim))
        if draw(st.booleans()):
            promised = [zh(seed)] if draw(st.booleans()) else []
            observations += _computed_hashes(source, platform, seed)
            packages.append(package(platform, zh=zh(seed), h1=h1(seed), promised=promised))
    return make_source_result(source, *observations, packages=packages, platforms=release)


def _computed_hashes(source: SourceRef, platform: Platform, seed: str) -> list[tuple[Hash, Observation]]:
    observation = computed(platform, source=source, package_zh=zh(seed))
    return [(zh(seed), observation), (h1(seed), observation)]


@st.composite
def with_extra_observation(draw: st.DrawFn, result: SourceResult) -> SourceResult:
    """Add one observation that the result's source could produce."""
    hash_ = draw(st.sampled_from([make(seed) for make in (zh, h1) for seed in (*SEEDS, "three")]))
    platform = draw(platforms)
    if not result.source.is_origin:
        archive = draw(st.one_of(st.none(), _SEEDS.map(zh)))
        claims: list[Observation] = [listed(platform), trusted(platform)] if result.source is MIRROR else []
        local: list[Observation] = [computed(platform, source=result.source, package_zh=archive)]
        extra = draw(st.sampled_from([*local, *claims]))
        return replace(result, observations=(*result.observations, (hash_, extra)))
    signed_hashes = [
        (zh_, observation)
        for zh_, observation in result.observations
        if isinstance(observation, SignedBy) and observation.platform
    ]
    choices: list[Observation] = [
        reported(platform, shape=ListShape.PACKAGES),
        signed(platform, fingerprint=draw(st.sampled_from(_SIGNERS))),
        *(
            computed(observation.platform, package_zh=zh_)
            for zh_, observation in signed_hashes
            if observation.platform is not None
        ),
    ]
    return replace(result, observations=(*result.observations, (hash_, draw(st.sampled_from(choices)))))
