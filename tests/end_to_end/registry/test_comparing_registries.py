"""Tests for `lockwarden compare-registries` with rebuilt packages, missing platforms and missing providers."""

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from end_to_end.support.repositories.merges import AMD, ARM, HEADER, LOCK, WINDOWS, block, build_registry
from servers.https import HttpsServer, make_world_handler
from servers.installed import Lockwarden

from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.packages import build_provider_package
from lockwarden.demo.releases import Release, sign_release

OTHER_HOST = "modules.example.test"


@pytest.fixture
def other_releases(three_providers: ThreeProviders, key_maker: KeyMaker) -> tuple[Release, ...]:
    """Two releases on a second host: one identical, and one rebuilt without the Windows package."""
    release, two, _ = three_providers.releases
    at, built = datetime.now(UTC), datetime(2026, 7, 1, tzinfo=UTC)
    rebuilt = {
        platform: build_provider_package(two.name, two.version, platform, size=30_000, modified=built)
        for platform in (AMD, ARM)
    }
    releases = (
        replace(release, address=f"{OTHER_HOST}/acme/one"),
        replace(two, address=f"{OTHER_HOST}/acme/two", packages=rebuilt),
    )
    return tuple(sign_release(release, maker=key_maker, key=three_providers.key, at=at) for release in releases)


def test_reports_matches_and_differences_between_registries(
    three_providers: ThreeProviders,
    other_releases: tuple[Release, ...],
    https_server: HttpsServer,
    lockwarden: Lockwarden,
    tmp_path: Path,
) -> None:
    release, two, three = three_providers.releases
    https_server.serve(make_world_handler(build_registry((*three_providers.releases, *other_releases))))
    args = ("compare-registries", "--host", OTHER_HOST, "--platform", AMD)

    (tmp_path / LOCK).write_text(HEADER + block(release, AMD))
    result = lockwarden.run(*args, folder=tmp_path, expected=0)
    assert result.out.splitlines() == [
        f"{LOCK}: the registries match",
        f"  registry.example.test/acme/one 1.4.0: registry.example.test and {OTHER_HOST}",
        "    ✓ both registries list the same 3 platforms",
        f"    ✓ the same signers at both registries: {three_providers.key.fingerprint}",
        "    ✓ 3 packages, identical",
        "    ✓ 4 locked hashes valid at both registries",
        "",
        "Passed: 1 provider compared.",
    ]

    (tmp_path / LOCK).write_text(HEADER + block(release, AMD) + block(three, AMD) + block(two, AMD))
    report = lockwarden.run(*args, "--format", "json", folder=tmp_path, expected=1).report
    (file,) = report["lock_files"]
    same, missing, rebuilt = file["comparisons"]
    assert (same["exit_code"], missing["there"], missing["second"]["outcome"]) == (0, "other", "not there")
    assert (rebuilt["platforms"], rebuilt["signers"]) == ("other", "same")
    assert {row["platform"]: row["standing"] for row in rebuilt["packages"]} == {
        AMD: "same content in another archive",
        ARM: "another archive, whose content was not compared",
        WINDOWS: "only at the first",
    }
    standings = {row["hash"]: row["standing"] for row in rebuilt["hashes"]}
    assert standings[two.packages[AMD].h1] == "same"
    assert standings[two.packages[AMD].zh] == "other"

    page = lockwarden.run(*args, "--format", "markdown", folder=tmp_path, expected=1).out
    rebuilt_item = page.partition("- `registry.example.test/acme/two 1.4.0`")[2]
    for line in ("✗ different platforms", "✓ the same signers", "✗ 1 package"):
        assert line in rebuilt_item
    lockwarden.run("compare-registries", folder=tmp_path, expected=3)
    lockwarden.run(*args, "--offline", folder=tmp_path, expected=3)
    invalid = lockwarden.run(
        "compare-registries", "--host", OTHER_HOST, "--host", OTHER_HOST, folder=tmp_path, expected=2
    )
    assert "with itself" in invalid.err
