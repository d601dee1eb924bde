"""Verdicts of `lockwarden check` on Terraform-generated lock files, before and after tampering."""

import base64
import hashlib
from collections.abc import Mapping

import pytest
from builders.three_providers import MIRROR, PLATFORMS, ThreeProviders, another_package
from end_to_end.support.mirrors.discovered_config import MakeLockFile
from servers.https import ConnectionFault, FaultMode, HttpsServer, Respond, make_world_handler
from servers.installed import Lockwarden
from servers.terraform import Workspace

from lockwarden.demo.world import Response, World

PLATFORM_ARGS = tuple(argument for platform in PLATFORMS for argument in ("--platform", platform))
FAKE_ZH = "zh:" + hashlib.sha256(b"nobody").hexdigest()
FAKE_H1 = "h1:" + base64.b64encode(hashlib.sha256(b"nobody").digest()).decode()


@pytest.fixture
def fully_locked(workspace: Workspace, cached_lock_file: MakeLockFile) -> Workspace:
    """Return the workspace, locked by Terraform for all three platforms."""

    def run_lock() -> bytes:
        workspace.run("providers", "lock", *(f"-platform={platform}" for platform in PLATFORMS))
        return workspace.lock_file.read_bytes()

    workspace.lock_file.write_bytes(cached_lock_file("all", run_lock))
    return workspace


def replace_in_lock_file(workspace: Workspace, old: str, new: str) -> None:
    text = workspace.lock_file.read_text()
    assert old in text
    workspace.lock_file.write_text(text.replace(old, new, 1))


def test_clean_file_passes_with_one_download_per_package(
    fully_locked: Workspace, lockwarden: Lockwarden, served: HttpsServer
) -> None:
    served.journal.clear()
    result = lockwarden.run("check", "--format", "json", folder=fully_locked.folder, expected=0)
    for name in ("one", "two", "three"):
        assert set(result.verdicts(name).values()) == {"confirmed"}
    fetched = [request.path for request in served.journal.requests if request.path.endswith(".zip")]
    assert len(fetched) == len(set(fetched)) == 9
    assert result.report["exit_code"] == 0
    result = lockwarden.run("check", folder=fully_locked.folder, expected=0)
    assert result.out.splitlines()[-1] == "Passed: 18 hashes confirmed against registry.example.test (no policy)."
    assert result.err == ""


def test_replaced_zh_is_disowned(
    fully_locked: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders
) -> None:
    release = three_providers.releases[0]
    replace_in_lock_file(fully_locked, release.packages["darwin_arm64"].zh, FAKE_ZH)
    result = lockwarden.run("check", *PLATFORM_ARGS, "--format", "json", folder=fully_locked.folder, expected=1)
    verdicts = result.verdicts("one")
    assert verdicts[FAKE_ZH] == "disowned"
    assert verdicts[release.packages["darwin_arm64"].zh] == "new"
    assert set(result.verdicts("two").values()) == {"confirmed"}


def test_h1_is_unchecked_unless_its_platform_is_selected(
    fully_locked: Workspace, lockwarden: Lockwarden, three_providers: ThreeProviders
) -> None:
    h1 = three_providers.releases[0].packages["windows_amd64"].h1
    two_platforms = ("--platform", "linux_amd64", "--platform", "darwin_arm64")
    result = lockwarden.run("check", *two_platforms, "--format", "json", folder=fully_locked.folder, expected=3)
    assert result.verdicts("one")[h1] == "unchecked"
    result = lockwarden.run("check", *PLATFORM_ARGS, "--format", "json", folder=fully_locked.folder, expected=0)
    assert result.verdicts("one")[h1] == "confirmed"


def test_fake_h1_is_unexplained_after_checking_all_platforms(fully_locked: Workspace, lockwarden: Lockwarden) -> None:
    replace_in_lock_file(fully_locked, "  hashes = [\n", f'  hashes = [\n    "{FAKE_H1}",\n')
    for options in (PLATFORM_ARGS, ("--platform", "all"), ()):
        result = lockwarden.run("check", *options, "--format", "json", folder=fully_locked.folder, expected=1)
        assert result.verdicts("one" if FAKE_H1 in str(result.verdicts("one")) else "three")[FAKE_H1] == "unexplained"


def test_registry_outage_leaves_hashes_unchecked(
    fully_locked: Workspace, lockwarden: Lockwarden, served: HttpsServer
) -> None:
    def down(host: str, path: str, headers: Mapping[str, str]) -> Response:
        raise ConnectionFault(FaultMode.CLOSE)

    served.serve(down)
    result = lockwarden.run("check", "--format", "json", folder=fully_locked.folder, expected=3)
    for name in ("one", "two", "three"):
        assert set(result.verdicts(name).values()) == {"unchecked"}
    text = lockwarden.run("check", folder=fully_locked.folder, expected=3).out
    assert text.splitlines()[-1].startswith("Incomplete: 1 warning. 0 of 18 hashes confirmed")


def _serve_mirror_only(world: World, response: Response) -> Respond:
    """Serve the mirror normally and return `response` for every other host."""
    return lambda host, path, headers: world.respond(host, path) if host.startswith("mirror.") else response


def test_bad_registry_response_is_reported_and_mirror_is_still_queried(
    fully_locked: Workspace, lockwarden: Lockwarden, served: HttpsServer, three_providers: ThreeProviders
) -> None:
    world = three_providers.world()
    responses = {
        "500": Response.from_status(500, text="oops"),
        "html": Response(headers=(("Content-Type", "text/html"),), body=b"<html>log in</html>"),
        "truncated": Response(
            headers=(("Content-Type", "application/json"), ("Content-Length", "9000")), body=b'{"versions'
        ),
    }
    arguments = ("--source", "direct", "--source", MIRROR, *PLATFORM_ARGS[:2], "--format", "json")
    for kind, response in responses.items():
        served.serve(_serve_mirror_only(world, response))
        result = lockwarden.run("check", *arguments, folder=fully_locked.folder, expected=3)
        provider = result.provider("one")
        assert [problem["source"] for problem in provider["problems"]] == ["direct"], kind
        assert {finding["source"]: finding["outcome"] for finding in provider["findings"]} == {
            "direct": "no answer",
            "mirror.example.test": "answered",
        }, kind
        assert "confirmed" not in result.verdicts("one").values(), kind


def test_offline_sends_no_requests_and_leaves_hashes_unchecked(
    fully_locked: Workspace, lockwarden: Lockwarden, served: HttpsServer
) -> None:
    served.journal.clear()
    result = lockwarden.run("check", "--offline", "--format", "json", folder=fully_locked.folder, expected=3)
    assert served.journal.requests == ()
    assert set(result.verdicts("one").values()) == {"unchecked"}


def test_mirror_package_mismatch_fails_check_and_lock(
    fully_locked: Workspace, lockwarden: Lockwarden, served: HttpsServer, three_providers: ThreeProviders
) -> None:
    release = three_providers.releases[0]
    other = another_package(release, "linux_amd64")
    served.serve(make_world_handler(three_providers.world(at_mirror={release.address: {"linux_amd64": other}})))
    arguments = ("--source", "direct", "--source", MIRROR, "--platform", "linux_amd64", "--format", "json")
    result = lockwarden.run("check", *arguments, folder=fully_locked.folder, expected=1)
    verdicts = result.verdicts("one")
    original = release.packages["linux_amd64"]
    assert (verdicts[original.zh], verdicts[original.h1]) == ("confirmed", "confirmed")
    assert (verdicts[other.zh], verdicts[other.h1]) == ("offered", "offered")
    assert "other-bytes" in {problem["code"] for problem in result.provider("one")["problems"]}
    rows = {row["hash"]: row for row in result.provider("one")["hashes"]}
    for text in other.hashes:
        assert rows[text]["signed_by_fingerprints"] == []
        assert {observation["source"] for observation in rows[text]["observations"]} == {"mirror.example.test"}
    locked = fully_locked.lock_file.read_bytes()
    lockwarden.run("lock", *arguments[:-2], folder=fully_locked.folder, expected=1)
    assert fully_locked.lock_file.read_bytes() == locked


def test_multiple_files_share_downloads_and_use_worst_exit_code(
    fully_locked: Workspace, lockwarden: Lockwarden, served: HttpsServer
) -> None:
    other = fully_locked.folder.parent / "second"
    other.mkdir()
    (other / ".terraform.lock.hcl").write_bytes(fully_locked.lock_file.read_bytes())
    replace_in_lock_file(fully_locked, "zh:", FAKE_ZH + '",\n    "zh:')
    served.journal.clear()
    result = lockwarden.run("check", fully_locked.folder, other, other / "none", folder=other, expected=2)
    assert "2 roots  a hash is not in the signed checksums (in " in result.out
    assert "[lock-file-unreadable]" in result.out
    assert result.out.count("error[disowned]") == 1
    paths = [request.path for request in served.journal.requests if request.path.endswith(".zip")]
    assert len(paths) == len(set(paths))
