"""Tests that cluster runs match local runs and keep their progress when the scheduler is lost."""

import time
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest
from builders.registry_metadata import Registry, load_comparable_journal, target
from builders.three_providers import ThreeProviders
from end_to_end.support.registries.registry_runs import RegistryRun
from end_to_end.support.repositories.organisations import LOCK, Clones
from end_to_end.support.repositories.pull_requests import PLATFORM_ARGS, lock_text
from servers.cluster import Cluster, running_cluster
from servers.https import HttpsServer, make_world_handler
from servers.installed import Lockwarden
from servers.socket_bypass import use_real_connections

from lockwarden.demo.world import Response

FORMATS = ("text", "json", "markdown")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with running_cluster(tmp_path_factory.mktemp("cluster")) as running:
        yield running


def build_registry() -> Registry:
    return Registry(
        [target(name, platform=platform) for name in ("one", "two") for platform in ("linux_amd64", "darwin_arm64")]
    )


def count_lines(journal: Path) -> int:
    return journal.read_bytes().count(b"\n") if journal.exists() else 0


def test_organisation_reports_are_identical_on_cluster(
    cluster: Cluster, three_providers: ThreeProviders, lockwarden: Lockwarden, served: HttpsServer, tmp_path: Path
) -> None:
    clones = Clones(folder=tmp_path / "clones", environment=lockwarden.environment)
    clones.folder.mkdir()
    text = lock_text(three_providers.releases)
    planted = text.replace("  hashes = [\n", f'  hashes = [\n    "zh:{"0" * 64}",\n', 1)
    clones.make("a", {LOCK: text, f"sub/{LOCK}": planted})
    clones.make("b", {LOCK: '# This file is maintained automatically by "tofu init".\n' + text})
    world = three_providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if path.endswith("_one_1.4.0_linux_amd64.zip") or "provider-one_1.4.0_linux_amd64.zip" in path:
            return Response(status=410)
        response = world.respond(host, path)
        return (
            Response(body=response.body + b"\n")
            if "provider-two_" in path and path.endswith("darwin_arm64.zip")
            else response
        )

    served.serve(respond)

    def run_audit(*args: str) -> tuple[list[str], list[str]]:
        served.journal.clear()
        reports = [arg for fmt in FORMATS for arg in ("--report", f"{fmt}:{fmt}")]
        lockwarden.run(
            "organisation", "clones", *PLATFORM_ARGS, "--no-cache", *reports, *args, folder=tmp_path, expected=1
        )
        return [(tmp_path / fmt).read_text() for fmt in FORMATS], sorted(
            request.path for request in served.journal.requests if request.path.endswith(".zip")
        )

    local, local_downloads = run_audit()
    remote, remote_downloads = run_audit("--scheduler", cluster.address)
    assert remote == local
    assert remote_downloads == local_downloads
    assert "410" in local[0]
    assert lockwarden.leftovers() == []


def test_cluster_backfill_matches_local_and_resumes_after_scheduler_loss(
    backfilled: RegistryRun, cluster: Cluster, tmp_path: Path
) -> None:
    backfilled.serve(build_registry())
    backfilled.backfill("--step", "run", "--journal", "here.jsonl", expected=0)
    backfilled.backfill("--step", "run", "--journal", "there.jsonl", "--scheduler", cluster.address, expected=0)
    local, remote = (load_comparable_journal(backfilled.folder / f"{name}.jsonl") for name in ("here", "there"))
    assert remote == local
    assert len(local) == 4
    # Stop the scheduler after two packages. The next run keeps those and completes the rest.
    (tmp_path / "dying").mkdir()
    # Use real sockets so that a blocked response does not block the client.
    with use_real_connections(), running_cluster(tmp_path / "dying", workers=1) as doomed_cluster:
        paths: list[str] = []

        def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
            paths.append(path)
            if len(paths) == 3:
                while count_lines(backfilled.journal) < 2:  # results arrive through the scheduler
                    time.sleep(0.01)
                doomed_cluster.end()
            return build_registry().respond(host, path, headers)

        backfilled.server.serve(respond)
        result = backfilled.backfill("--host-requests", "1", "--scheduler", doomed_cluster.address, expected=2)
    assert "hint: progress was saved" in result.err
    saved = backfilled.journal.read_bytes()
    assert saved.count(b"\n") == 2
    backfilled.server.serve(build_registry().respond)
    requests_before = backfilled.request_count
    backfilled.backfill(expected=0)
    assert backfilled.request_count == requests_before + 2
    assert backfilled.journal.read_bytes().startswith(saved)
    assert load_comparable_journal(backfilled.journal) == local


def test_organisation_reports_an_unreachable_or_lost_scheduler(
    refusing_address: str, lockwarden: Lockwarden, three_providers: ThreeProviders, served: HttpsServer, tmp_path: Path
) -> None:
    clones = Clones(folder=tmp_path / "clones", environment=lockwarden.environment)
    clones.folder.mkdir()
    clones.make("a", {LOCK: lock_text(three_providers.releases)})
    args = ("organisation", "clones", *PLATFORM_ARGS)
    result = lockwarden.run(*args, "--scheduler", f"tcp://{refusing_address}", folder=tmp_path, expected=2)
    assert f"scheduler at tcp://{refusing_address}" in result.err
    result = lockwarden.run(*args, "--scheduler", "x", "--workers", "2", folder=tmp_path, expected=2)
    assert "cannot be combined" in result.err
    with running_cluster(tmp_path, workers=1) as doomed_cluster:
        world = make_world_handler(three_providers.world())

        def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
            if path.endswith(".zip"):
                doomed_cluster.end()
            return world(host, path, headers)

        served.serve(respond)
        result = lockwarden.run(*args, "--scheduler", doomed_cluster.address, folder=tmp_path, expected=2)
    assert "hint: progress was saved" in result.err
    assert result.out == ""
