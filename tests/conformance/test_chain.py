"""Compare verdicts for multiple installation methods with the recorded client runs."""

import os
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta

import pytest
from builders.memoizing_verifier import MemoizingVerifier
from builders.tables import table
from conformance.chain_runs import ADDRESS, RUNS, ChainRun, ChainWorld

from lockwarden.core.authentication.gpg.verify import SignatureVerifier, find_gpg
from lockwarden.core.review.coverage.chain import ChainVerdict
from lockwarden.core.review.coverage.outcomes import Installability
from lockwarden.core.values.clients import Client
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.packages import build_provider_package
from lockwarden.demo.releases import Release, sign_release

BUILT = datetime(2026, 3, 4, 5, 6, tzinfo=UTC)


@pytest.fixture(scope="module")
def world(key_maker: KeyMaker) -> ChainWorld:
    now = datetime.now(UTC)
    key = key_maker.make("Chain <chain@example.test>", created=now - timedelta(days=30))
    releases = []
    for version in ("1.2.2", "1.2.3"):
        packages = {
            platform: build_provider_package("widget", version, platform, size=300, modified=BUILT)
            for platform in ("linux_amd64", "darwin_arm64")
        }
        release = Release(address=str(ADDRESS), version=version, packages=packages, offered=(key,))
        releases.append(sign_release(release, maker=key_maker, key=key, at=now - timedelta(days=2)))
    verifier = SignatureVerifier(find_gpg(os.environ), clock=lambda: datetime.now(UTC))
    return ChainWorld(releases, MemoizingVerifier(verifier))


@pytest.fixture(scope="module")
def verdicts(world: ChainWorld, tmp_path_factory: pytest.TempPathFactory) -> Mapping[ChainRun, ChainVerdict]:
    """Verdicts for the recorded runs under OpenTofu's rules."""
    return world.verdicts(RUNS, Client.OPENTOFU, tmp_path_factory.mktemp("chains"))


@table("run", RUNS, ids=str)
def test_chain_verdict_matches_clients(verdicts: Mapping[ChainRun, ChainVerdict], run: ChainRun) -> None:
    verdict = verdicts[run]
    for client in Client:
        succeeded, source = run.recorded(client)
        if verdict.installability is Installability.OPEN:
            # A method that does not list the version may still have a package for it.
            assert "does not list version 1.2." in verdict.reason
            assert verdict.source == (source or verdict.source) or verdict.source == "direct"
        else:
            assert (verdict.installability, verdict.source if succeeded else "") == (
                (Installability.WORKS, source) if succeeded else (Installability.FAILS, "")
            ), verdict


def test_recording_is_complete() -> None:
    assert len(RUNS) == 302
    assert sum(len(run.methods) > 1 for run in RUNS) == 238
