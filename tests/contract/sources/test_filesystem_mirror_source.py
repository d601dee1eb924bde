"""Directory sources: packed and unpacked filesystem mirrors, plugin caches and installed providers."""

import asyncio
import hashlib
import json
import os
import time
from pathlib import Path
from typing import Any

import pytest
from builders.directory_sources import (
    DARWIN,
    DEMO,
    EXAMPLE_H1,
    EXAMPLE_H1_WITH_FOLDER,
    FACTS,
    LINUX,
    PLAIN,
    VERSION,
    WINDOWS,
    MakeSource,
    archive_path,
    cache,
    codes,
    get_package,
    installed,
    measure_unpacked,
    mirror,
    plain_files,
    query_directory,
    snapshot_directory,
    unpacked,
)
from builders.tables import table
from builders.zips import BINARY, Entry, Zip, plain
from servers.golden import RECORDINGS, WORLD

from lockwarden.core.authentication.evidence.events import AuditEvent, LookupStarted, PackageChecked, ignore_event
from lockwarden.core.authentication.evidence.observations import Basis, ComputedLocally
from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    Outcome,
    PackageFacts,
    SourceKind,
    SourceResult,
)
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.local.mirror import FilesystemMirrorSource
from lockwarden.core.sources.local.unpacked import UnpackedProvidersSource
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

RECORDED: dict[str, Any] = json.loads((RECORDINGS / "recorded_opentofu.json").read_bytes())["filesystem"]


@table("host", ["example.test", "registry.opentofu.org"])
@table("layout", ["fs-packed", "fs-unpacked"])
@table("client", list(Client))
def test_predicted_hashes_match_client_recordings(host: str, layout: str, client: Client) -> None:
    address = ProviderAddress.parse(f"{host}/acme/plain")
    result = query_directory(WORLD / layout, address)
    audit = Audit(address=address, version=VERSION, source_answers=(result,))
    settings = ClientSettings(client=client)
    expected = {Hash(text) for text in RECORDED[f"{layout} lock"]["hashes"]}
    if layout == "fs-packed" and client is Client.OPENTOFU:
        # Unlike OpenTofu, Lockwarden also records the zh of an archive that it hashed locally.
        expected.add(Hash(FACTS["linux_amd64"]["zh"]))
    assert set(predict_recorded_hashes(audit, settings=settings, platforms=frozenset({LINUX}))) == expected
    assert audit.summary == RECORDED[f"{layout} lock"]["summary"]


@pytest.mark.parametrize("platform", [LINUX, DARWIN, WINDOWS])
def test_packed_mirror_is_hashed_in_place(platform: Platform) -> None:
    facts = FACTS[str(platform)]
    result = query_directory(WORLD / "fs-packed", PLAIN, platforms=[platform])
    package = get_package(result, platform)
    path = WORLD / "fs-packed/example.test/acme/plain" / f"terraform-provider-plain_1.2.3_{platform}.zip"
    assert package == PackageFacts(
        platform=platform,
        outcome=Outcome.ANSWERED,
        location=str(path),
        size=facts["size"],
        zh=Hash(facts["zh"]),
        h1_archive=Hash(facts["h1_archive"]),
        h1_directory=Hash(facts["h1_directory"]),
        unpacked=measure_unpacked(platform),
    )
    observation = ComputedLocally(
        source="fs-packed",
        platform=platform,
        basis=Basis.ARCHIVE,
        location=str(path),
        package_zh=Hash(facts["zh"]),
    )
    assert result.observations == ((Hash(facts["zh"]), observation), (Hash(facts["h1_archive"]), observation))
    assert result.platforms == frozenset({LINUX, DARWIN, WINDOWS})
    assert result.problems == ()


@pytest.mark.parametrize("make", [mirror, cache, installed])
def test_unpacked_package_has_h1_and_no_zh(make: MakeSource) -> None:
    result = query_directory(WORLD / "fs-unpacked", PLAIN, platforms=[LINUX, DARWIN, WINDOWS], make=make)
    assert result.outcome is Outcome.ANSWERED
    assert result.platforms == frozenset({LINUX, DARWIN, WINDOWS})
    for platform in (LINUX, DARWIN, WINDOWS):
        expected = Hash(FACTS[str(platform)]["h1_directory"])
        path = str(WORLD / "fs-unpacked/example.test/acme/plain/1.2.3" / str(platform))
        assert get_package(result, platform) == PackageFacts(
            platform=platform,
            outcome=Outcome.ANSWERED,
            location=path,
            basis=Basis.DIRECTORY,
            h1_directory=expected,
            unpacked=measure_unpacked(platform),
        )
        observation = ComputedLocally(
            source=result.source.id, platform=platform, basis=Basis.DIRECTORY, location=path, package_zh=None
        )
        assert (expected, observation) in result.observations
    assert len(result.observations) == 3


def test_source_ref_has_id_kind_and_location(tmp_path: Path) -> None:
    directory = tmp_path / ".terraform" / "providers"
    sources = {make: asyncio.run(_get_source_ref(make, directory)) for make in (mirror, cache, installed)}
    assert sources == {
        mirror: ("providers", SourceKind.FILESYSTEM_MIRROR, str(directory)),
        cache: ("providers", SourceKind.PLUGIN_CACHE, str(directory)),
        installed: (".terraform/providers", SourceKind.INSTALLED, str(directory)),
    }


async def _get_source_ref(make: MakeSource, directory: Path) -> tuple[str, SourceKind, str]:
    async with PackageStore(None, now=time.time) as store:
        ref = make(directory, store).ref
    return ref.id, ref.kind, ref.location


def test_archive_with_directory_entries_has_two_h1_hashes(tmp_path: Path) -> None:
    archive = Zip(entries=[*plain(), Entry(name="docs/", mode=0o040755)]).bytes()
    archive_path(tmp_path).write_bytes(archive)
    result = query_directory(tmp_path)
    package = get_package(result)
    assert package.zh == Hash(f"zh:{hashlib.sha256(archive).hexdigest()}")
    assert (package.h1_archive, package.h1_directory) == (EXAMPLE_H1_WITH_FOLDER, EXAMPLE_H1)
    bases = [
        (hash_, observation.basis)
        for hash_, observation in result.observations
        if isinstance(observation, ComputedLocally)
    ]
    assert bases == [
        (package.zh, Basis.ARCHIVE),
        (EXAMPLE_H1_WITH_FOLDER, Basis.ARCHIVE),
        (EXAMPLE_H1, Basis.DIRECTORY),
    ]
    assert codes(result) == ["two-h1"]
    assert package.client_refusal == ""


def test_unpacked_copy_takes_precedence_with_warning(tmp_path: Path) -> None:
    archive_path(tmp_path).write_bytes(Zip(entries=plain()).bytes())
    directory = unpacked(tmp_path, {BINARY: b"another program\n"})
    result = query_directory(tmp_path)
    assert get_package(result).location == str(directory)
    assert get_package(result).zh is None
    (problem,) = result.problems
    assert (problem.code, problem.severity) == ("several-copies", Severity.WARNING)
    assert "terraform-provider-demo_1.2.3_linux_amd64.zip" in problem.message


def test_directories_differing_only_in_case_are_reported(tmp_path: Path) -> None:
    for name in ("Acme", "acme"):
        directory = tmp_path / "example.test" / name / "demo" / "1.2.3" / "linux_amd64"
        directory.mkdir(parents=True)
        (directory / BINARY).write_bytes(name.encode())
        (directory / BINARY).chmod(0o755)
    result = query_directory(tmp_path)
    assert get_package(result).location == str(tmp_path / "example.test/Acme/demo/1.2.3/linux_amd64")
    assert codes(result) == ["twin-folders", "several-copies"]
    assert "“example.test/Acme/demo”, “example.test/acme/demo”" in result.problems[0].message


def test_skipped_entries_are_reported(tmp_path: Path) -> None:
    unpacked(tmp_path, plain_files())
    for number in range(7):
        (tmp_path / str(DEMO) / f"v{number}" / "linux_amd64").mkdir(parents=True)
    result = query_directory(tmp_path)
    (problem,) = result.problems
    assert (problem.code, problem.severity) == ("entries-passed-over", Severity.NOTE)
    assert "v0/linux_amd64" in problem.message
    assert "and 2 more" in problem.message


def test_missing_provider_and_missing_version_are_distinguished(tmp_path: Path) -> None:
    no_provider = query_directory(tmp_path)
    assert (no_provider.outcome, no_provider.platforms, no_provider.packages) == (Outcome.NOT_THERE, None, ())
    assert "no packages for example.test/acme/demo" in no_provider.detail
    (tmp_path / str(DEMO) / "1.2.4" / "linux_amd64").mkdir(parents=True)
    no_version = query_directory(tmp_path)
    assert no_version.outcome is Outcome.NOT_THERE
    assert "1.2.3" in no_version.detail


def test_missing_platform_is_not_found(tmp_path: Path) -> None:
    unpacked(tmp_path, plain_files())
    result = query_directory(tmp_path, platforms=[LINUX, DARWIN])
    assert (result.outcome, result.platforms) == (Outcome.ANSWERED, frozenset({LINUX}))
    package = get_package(result, DARWIN)
    assert package.outcome is Outcome.NOT_THERE
    assert "available for darwin_arm64" in package.detail


@pytest.mark.parametrize("make", [mirror, cache, installed])
def test_missing_directory_is_unreadable_rather_than_empty(make: MakeSource, tmp_path: Path) -> None:
    result = query_directory(tmp_path / "missing", make=make)
    assert (result.outcome, result.platforms, result.packages) == (Outcome.NO_ANSWER, None, ())
    (problem,) = result.problems
    assert problem.code == "folder-unreadable"
    assert problem.hint
    assert str(tmp_path / "missing") in result.detail


@pytest.mark.parametrize("make", [cache, installed])
def test_unpacked_sources_ignore_archives(make: MakeSource, tmp_path: Path) -> None:
    archive_path(tmp_path).write_bytes(Zip(entries=plain()).bytes())
    assert query_directory(tmp_path, make=make).outcome is Outcome.NOT_THERE


def test_installed_symlink_to_plugin_cache_is_followed(tmp_path: Path) -> None:
    directory = unpacked(tmp_path / "cache", plain_files())
    link = tmp_path / "installed" / directory.relative_to(tmp_path / "cache")
    link.parent.mkdir(parents=True)
    link.symlink_to(directory)
    result = query_directory(tmp_path / "installed", make=installed)
    assert get_package(result).h1s == {EXAMPLE_H1}
    assert get_package(result).location == str(link)


def test_package_is_hashed_once(tmp_path: Path) -> None:
    archive_path(tmp_path).write_bytes(Zip(entries=plain()).bytes())
    events: list[AuditEvent] = []

    async def run() -> SourceResult:
        async with PackageStore(None, now=time.time) as store:
            release = await FilesystemMirrorSource(tmp_path, store).open(
                DEMO, VERSION, platforms=(LINUX,), report=events.append
            )
            await asyncio.gather(*(release.check(LINUX) for _ in range(5)))
            archive_path(tmp_path).unlink()
            await release.check(LINUX)
            return release.build_result()

    result = asyncio.run(run())
    assert len(result.packages) == 1
    assert events == [
        LookupStarted(address=DEMO, version=VERSION, source=tmp_path.name),
        PackageChecked(address=DEMO, version=VERSION, source=tmp_path.name, platform=LINUX, outcome="hashed"),
    ]


def test_directory_is_scanned_once_per_provider(tmp_path: Path) -> None:
    unpacked(tmp_path, plain_files())

    async def run() -> list[Outcome]:
        source = UnpackedProvidersSource(tmp_path)
        first = await source.open(DEMO, VERSION, platforms=(), report=ignore_event)
        (tmp_path / str(DEMO) / "9.9.9" / "linux_amd64").mkdir(parents=True)
        later = await source.open(DEMO, Version(9, 9, 9), platforms=(), report=ignore_event)
        other = await source.open(PLAIN, VERSION, platforms=(), report=ignore_event)
        return [release.build_result().outcome for release in (first, later, other)]

    assert asyncio.run(run()) == [Outcome.ANSWERED, Outcome.NOT_THERE, Outcome.NOT_THERE]


def test_progress_events_describe_outcome(tmp_path: Path) -> None:
    unpacked(tmp_path, {"README": b"no program"})
    os.mkfifo(unpacked(tmp_path, plain_files(), DARWIN) / "pipe")
    events: list[AuditEvent] = []
    query_directory(tmp_path, platforms=[LINUX, DARWIN, WINDOWS], report=events.append)
    outcomes = {event.platform: event.outcome for event in events if isinstance(event, PackageChecked)}
    assert outcomes == {LINUX: "refused", DARWIN: "not hashed", WINDOWS: Outcome.NOT_THERE.label}


@pytest.mark.parametrize("make", [mirror, cache, installed])
def test_directory_is_not_modified(make: MakeSource, tmp_path: Path) -> None:
    unpacked(tmp_path, plain_files())
    archive_path(tmp_path, platform=DARWIN).write_bytes(Zip(entries=plain()).bytes())
    before = snapshot_directory(tmp_path)
    query_directory(tmp_path, platforms=[LINUX, DARWIN, WINDOWS], make=make)
    assert snapshot_directory(tmp_path) == before


def test_directory_source_lists_no_hashes(tmp_path: Path) -> None:
    unpacked(tmp_path, plain_files())

    async def inspect_release(directory: Path) -> list[object]:
        release = await UnpackedProvidersSource(directory).open(DEMO, VERSION, platforms=(), report=ignore_event)
        await release.check(LINUX)
        return [dict(release.claimed), release.platforms, len(release.build_result().packages)]

    assert asyncio.run(inspect_release(tmp_path)) == [{}, {LINUX}, 1]
    assert asyncio.run(inspect_release(tmp_path / "missing")) == [{}, None, 0]
