"""The packages that are hashed at a mirror depend only on the lock file."""

import asyncio

import pytest
from builders.audits import ADDRESS, DARWIN, LINUX, MIRROR, ORIGIN, VERSION, WINDOWS, h1, zh
from builders.sources import ScriptedSource

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.scheduling.scheduler import AuditPlan, run_audit
from lockwarden.core.values import Platform

FREEBSD = Platform("freebsd", "amd64")
SEEDS = {LINUX: "linux", DARWIN: "darwin", WINDOWS: "windows", FREEBSD: "freebsd"}
CHECK = PlatformChoice(requested=frozenset({LINUX}), explain=True)
FIX = PlatformChoice(requested=frozenset({LINUX, WINDOWS}), inherited=frozenset({WINDOWS}), explain=True)


def list_hashed(choice: PlatformChoice, *, with_origin: bool, is_warm: bool = False, scheme=zh) -> set[Platform]:
    async def is_cached(archive) -> bool:
        return is_warm and archive == zh("windows")

    claims = {platform: frozenset({scheme(seed)}) for platform, seed in SEEDS.items()}
    origin, mirror = (ScriptedSource(ref, SEEDS, claims=claims) for ref in (ORIGIN, MIRROR))
    plan = AuditPlan(
        releases=(ReleasePlan(address=ADDRESS, version=VERSION, locked=frozenset({h1("linux"), h1("windows")})),),
        sources=(mirror, origin) if with_origin else (mirror,),
        preferred_mirrors=frozenset({MIRROR.id} if with_origin else ()),
        platforms=choice,
        is_cached=is_cached,
    )
    asyncio.run(run_audit(plan, lambda event: None))
    return set(mirror.checked)


@pytest.mark.parametrize("with_origin", [False, True])
@pytest.mark.parametrize(("choice", "is_warm"), [(CHECK, False), (CHECK, True), (FIX, False)])
def test_same_guesses_are_made(choice: PlatformChoice, is_warm: bool, with_origin: bool) -> None:
    assert list_hashed(choice, with_origin=with_origin, is_warm=is_warm) == {LINUX, DARWIN, WINDOWS}


@pytest.mark.parametrize("choice", [CHECK, FIX])
def test_listed_h1_needs_no_guess(choice: PlatformChoice) -> None:
    assert list_hashed(choice, with_origin=True, scheme=h1) == {LINUX, WINDOWS}
