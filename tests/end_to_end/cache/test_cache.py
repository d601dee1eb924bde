"""Package caching across runs, and the `lockwarden cache` command."""

from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from builders.three_providers import ThreeProviders
from servers.https import HttpsServer, make_world_handler
from servers.installed import CommandResult, Lockwarden
from servers.terraform import Workspace

from lockwarden.demo.world import Response

PLATFORMS = ("--platform", "linux_amd64", "--platform", "darwin_arm64")


def check(lockwarden: Lockwarden, workspace: Workspace, *arguments: str) -> CommandResult:
    return lockwarden.run("check", "--format", "json", *PLATFORMS, *arguments, ".", folder=workspace.folder)


def drain_requests(served: HttpsServer) -> Counter[str]:
    requests = Counter(request.url for request in served.journal.requests)
    served.journal.clear()
    return requests


def package_urls(requests: Mapping[str, int]) -> list[str]:
    return [url for url in requests if url.endswith(".zip")]


def cache_dir(lockwarden: Lockwarden) -> Path:
    return Path(lockwarden.environment["XDG_CACHE_HOME"]) / "lockwarden"


def evict(lockwarden: Lockwarden) -> None:
    for path in (cache_dir(lockwarden) / "packages").iterdir():
        path.unlink()


def verdicts(result: CommandResult) -> dict[str, str]:
    return {
        row["hash"]: row["verdict"]
        for lock_file in result.report["lock_files"]
        for provider in lock_file["providers"]
        for row in provider["hashes"]
    }


def local_observations(result: CommandResult) -> list[dict[str, Any]]:
    return [
        observation
        for lock_file in result.report["lock_files"]
        for provider in lock_file["providers"]
        for row in provider["hashes"]
        for observation in row["observations"]
        if observation["kind"] == "computed locally"
    ]


def test_each_url_is_fetched_once_per_run(
    lockwarden: Lockwarden, workspace: Workspace, served: HttpsServer, tmp_path: Path
) -> None:
    copy = tmp_path / "copy"
    copy.mkdir()
    (copy / ".terraform.lock.hcl").write_bytes(workspace.lock_file.read_bytes())
    check(lockwarden, workspace, str(copy))
    requests = drain_requests(served)
    assert len(package_urls(requests)) == 6
    assert set(requests.values()) == {1}


def test_warm_run_has_same_verdicts_without_downloads(
    lockwarden: Lockwarden, workspace: Workspace, served: HttpsServer
) -> None:
    cold = check(lockwarden, workspace)
    first = drain_requests(served)
    warm = check(lockwarden, workspace)
    second = drain_requests(served)
    assert package_urls(first)
    assert package_urls(second) == []
    assert set(second) == set(first) - set(package_urls(first)), "what a source says is asked every time"
    assert (warm.code, verdicts(warm)) == (cold.code, verdicts(cold))
    # The report marks cached results.
    assert {observation["computed_on"] for observation in local_observations(cold)} == {None}
    assert all(observation["computed_on"].endswith("Z") for observation in local_observations(warm))
    assert any(
        "cached" in reason
        for lock_file in warm.report["lock_files"]
        for provider in lock_file["providers"]
        for row in provider["hashes"]
        for reason in row["reasons"]
    )
    # Cached metadata is enough after the packages are evicted.
    evict(lockwarden)
    evicted = check(lockwarden, workspace)
    assert package_urls(drain_requests(served)) == []
    assert verdicts(evicted) == verdicts(cold)


def test_unauthenticated_metadata_is_ignored(lockwarden: Lockwarden, workspace: Workspace, served: HttpsServer) -> None:
    cold = check(lockwarden, workspace)
    key = Path(lockwarden.environment["XDG_STATE_HOME"]) / "lockwarden" / "cache.key"
    assert cache_dir(lockwarden) not in key.parents
    for damage in ("forged facts", "another user's key", "no key"):
        evict(lockwarden)
        match damage:
            case "forged facts":
                for path in (cache_dir(lockwarden) / "facts").iterdir():
                    path.write_bytes(path.read_bytes().replace(b"h1_archive", b"h1_ARCHIVE"))
            case "another user's key":
                key.write_bytes(bytes(32))
            case _:
                key.unlink()
        served.journal.clear()
        rerun = check(lockwarden, workspace)
        assert len(package_urls(drain_requests(served))) == 6, damage
        assert verdicts(rerun) == verdicts(cold), damage


def test_unusable_key_is_reported_until_it_is_deleted(
    lockwarden: Lockwarden, workspace: Workspace, served: HttpsServer
) -> None:
    key = Path(lockwarden.environment["XDG_STATE_HOME"]) / "lockwarden" / "cache.key"
    cold = check(lockwarden, workspace)
    key.chmod(0o644)
    served.journal.clear()
    refused = check(lockwarden, workspace)
    assert (refused.code, refused.err.count(str(key))) == (cold.code, 1)
    assert len(package_urls(drain_requests(served))) == 6
    assert str(key) not in check(lockwarden, workspace, "--no-cache").err
    shown = lockwarden.run("cache", folder=workspace.folder, expected=0)
    assert f"{key} (unusable)" in shown.out
    assert "XDG_STATE_HOME" in shown.err

    key.unlink()
    assert str(key) not in check(lockwarden, workspace).err
    served.journal.clear()
    check(lockwarden, workspace)
    assert package_urls(drain_requests(served)) == []


def test_fresh_and_no_cache_download_again(lockwarden: Lockwarden, workspace: Workspace, served: HttpsServer) -> None:
    check(lockwarden, workspace)
    for option in ("--fresh", "--no-cache"):
        served.journal.clear()
        rerun = check(lockwarden, workspace, option)
        assert len(package_urls(drain_requests(served))) == 6, option
        assert {observation["computed_on"] for observation in local_observations(rerun)} == {None}, option


def test_cache_is_bypassed_when_signature_is_invalid(
    lockwarden: Lockwarden, workspace: Workspace, served: HttpsServer, three_providers: ThreeProviders
) -> None:
    check(lockwarden, workspace)
    world = three_providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if path.endswith(".sig"):
            return Response.from_bytes(b"no signature")
        return world.respond(host, path)

    served.serve(respond)
    check(lockwarden, workspace)
    assert len(package_urls(drain_requests(served))) == 6
    served.serve(make_world_handler(world))


class TestCommand:
    def test_shows_usage_and_clears_packages_or_everything(
        self, lockwarden: Lockwarden, workspace: Workspace, served: HttpsServer
    ) -> None:
        empty = lockwarden.run("cache", folder=workspace.folder, expected=0)
        assert empty.out.splitlines()[:3] == [str(cache_dir(lockwarden)), "  packages  none", "  metadata  none"]
        check(lockwarden, workspace)
        lines = lockwarden.run("cache", folder=workspace.folder, expected=0).out.splitlines()
        assert lines[1].startswith("  packages  6 (")
        assert lines[2].startswith("  metadata  6 (")
        assert lines[3].startswith("  releases  3 (")
        assert "cache.key" in lines[5]

        lines = lockwarden.run("cache", "--clear-packages", folder=workspace.folder, expected=0).out.splitlines()
        assert lines[1] == "  packages  none"
        assert lines[2].startswith("  metadata  6 (")
        served.journal.clear()
        check(lockwarden, workspace)
        assert package_urls(drain_requests(served)) == []

        (cache_dir(lockwarden) / "packages" / "mine.txt").write_text("not the store's")
        lines = lockwarden.run("cache", "--clear", folder=workspace.folder, expected=0).out.splitlines()
        assert lines[1:3] == ["  packages  none", "  metadata  none"]
        assert [path.name for path in cache_dir(lockwarden).rglob("*") if path.is_file()] == ["mine.txt"]

    def test_removal_failure_is_reported(self, lockwarden: Lockwarden, workspace: Workspace) -> None:
        stuck = cache_dir(lockwarden) / "facts" / ("0" * 64)
        (stuck / "inside").mkdir(parents=True)
        result = lockwarden.run("cache", "--clear", folder=workspace.folder, expected=2)
        assert "1 file could not be removed" in result.err
