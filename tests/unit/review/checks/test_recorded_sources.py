"""Detecting added hashes that `init` would not record from the first installation method."""

import pytest
from builders.audits import (
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    package,
    zh,
)
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.review.checks.recorded_sources import ExtraHashes, find_extra_hashes
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash

ZH, H1 = zh("linux_amd64"), h1("linux_amd64")
FROM_MIRROR = make_source_result(
    MIRROR,
    (ZH, computed(LINUX, source=MIRROR, package_zh=ZH)),
    (H1, computed(LINUX, source=MIRROR, package_zh=ZH)),
    platforms=[LINUX],
    packages=[package(LINUX, zh=ZH, h1=H1)],
)
FROM_ORIGIN = origin_with(LINUX)


def make_chain(*results: SourceResult) -> Audit:
    return replace(audit(*results), chain=tuple(result.source.id for result in results))


def find_extra(audit_result: Audit, *added: Hash) -> ExtraHashes | None:
    settings = ClientSettings(client=Client.TERRAFORM)
    return find_extra_hashes(audit_result, added, settings=settings, platforms=frozenset({LINUX}))


def test_zh_is_extra_if_mirror_comes_first() -> None:
    assert find_extra(make_chain(FROM_MIRROR, FROM_ORIGIN), ZH, H1) == ExtraHashes(method=MIRROR.id, hashes=(ZH,))


def test_no_extra_hashes_if_origin_comes_first() -> None:
    assert find_extra(make_chain(FROM_ORIGIN, FROM_MIRROR), ZH, H1) is None


@pytest.mark.parametrize("outcome", [Outcome.NO_ANSWER, Outcome.NOT_THERE])
def test_no_extra_hashes_if_first_method_fails(outcome: Outcome) -> None:
    unavailable = make_source_result(ORIGIN, outcome=outcome, detail="as it is", platforms=None)
    assert find_extra(make_chain(unavailable, FROM_MIRROR), ZH, H1) is None
    assert find_extra(make_chain(unavailable), H1) is None


def test_no_extra_hashes_if_first_method_lacks_platform() -> None:
    observations = FROM_MIRROR.observations
    assert (
        find_extra(make_chain(make_source_result(MIRROR, *observations, platforms=[DARWIN]), FROM_ORIGIN), ZH, H1)
        is None
    )
    missing = package(LINUX, outcome=Outcome.NOT_THERE)
    assert (
        find_extra(
            make_chain(make_source_result(MIRROR, *observations, platforms=[LINUX], packages=[missing]), FROM_ORIGIN),
            ZH,
            H1,
        )
        is None
    )
    assert (
        find_extra(make_chain(make_source_result(MIRROR, *observations, platforms=None), FROM_ORIGIN), ZH, H1)
        is not None
    )


def test_explicit_sources_are_not_a_chain() -> None:
    assert find_extra(audit(FROM_MIRROR, FROM_ORIGIN), ZH, H1) is None
