"""Detecting added hashes that `init` would not record from the first installation method."""

from __future__ import annotations

import pytest
from builders.audits import DARWIN, LINUX, MIRROR, ORIGIN, answer, audit, computed, h1, origin_with, package, zh
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.review.recorded_sources import ExtraHashes, find_extra_hashes
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash

ZH, H1 = zh("linux_amd64"), h1("linux_amd64")
FIRST = answer(
    MIRROR,
    (ZH, computed(LINUX, source=MIRROR, package_zh=ZH)),
    (H1, computed(LINUX, source=MIRROR, package_zh=ZH)),
    platforms=[LINUX],
    packages=[package(LINUX, zh=ZH, h1=H1)],
)
BEHIND = origin_with(LINUX)


def chain(*answers: SourceResult) -> Audit:
    return replace(audit(*answers), chain=tuple(result.source.id for result in answers))


def beyond(known: Audit, *added: Hash) -> ExtraHashes | None:
    settings = ClientSettings(client=Client.TERRAFORM)
    return find_extra_hashes(known, added, settings=settings, platforms=frozenset({LINUX}))


def test_a_mirror_in_front_is_recorded_by_its_h1_and_the_signed_list_behind_it_is_not() -> None:
    assert beyond(chain(FIRST, BEHIND), ZH, H1) == ExtraHashes(method=MIRROR.id, hashes=(ZH,))


def test_the_order_of_the_methods_decides() -> None:
    assert beyond(chain(BEHIND, FIRST), ZH, H1) is None


@pytest.mark.parametrize("outcome", [Outcome.NO_ANSWER, Outcome.NOT_THERE])
def test_where_the_first_method_does_not_serve_nothing_is_said_of_what_init_does(outcome: Outcome) -> None:
    unavailable = answer(ORIGIN, outcome=outcome, detail="as it is", platforms=None)
    assert beyond(chain(unavailable, FIRST), ZH, H1) is None
    assert beyond(chain(unavailable), H1) is None


def test_where_the_first_method_lacks_the_platform_init_takes_another_and_nothing_is_said() -> None:
    observations = FIRST.observations
    assert beyond(chain(answer(MIRROR, *observations, platforms=[DARWIN]), BEHIND), ZH, H1) is None
    missing = package(LINUX, outcome=Outcome.NOT_THERE)
    assert beyond(chain(answer(MIRROR, *observations, platforms=[LINUX], packages=[missing]), BEHIND), ZH, H1) is None
    assert beyond(chain(answer(MIRROR, *observations, platforms=None), BEHIND), ZH, H1) is not None


def test_sources_that_were_named_one_by_one_are_no_chain() -> None:
    assert beyond(audit(FIRST, BEHIND), ZH, H1) is None
