"""`package-diff` on releases, the SBOM, and the comparisons that the TUI requests."""

import asyncio
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace

import pytest
from builders.document_signing import ed25519
from builders.go_executables import executable
from builders.reading import SECOND_READER
from builders.sboms import Sbom
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS, WINDOWS, make_key
from end_to_end.support.documentation.doc_examples import build_oci_registry
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, PLANTED_H1, Project, drop_zh, render_rule
from end_to_end.support.tui.live_review import LiveRepository
from fakes.driver import Driver
from servers.https import make_world_handler

from lockwarden.core.audit.batch import audit_files
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.audit.source_selection.source_specs import parse_source_spec
from lockwarden.core.authentication.evidence.events import PackageProgress, ignore_event
from lockwarden.core.commands.mirrors.compare_mirror import MirrorComparer
from lockwarden.core.commands.packages.compare_builds import compare_upgrade_builds
from lockwarden.core.commands.packages.release_arguments import resolve_release
from lockwarden.core.review.contents.verified_packages import UnavailablePackage
from lockwarden.core.review.mirrors.comparison import MirrorStatus, compare_mirror
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.values import Client, Platform
from lockwarden.core.workspace.discovery.lock_files import load_lock_file
from lockwarden.demo.mirrors import MirroredRelease, write_packed, write_unpacked
from lockwarden.demo.packages import zip_package
from lockwarden.demo.releases import Release, sign_release
from lockwarden.demo.transport import WorldTransport
from lockwarden.demo.world import Response, World
from lockwarden.tui.render.package_diff import build_package_diff
from lockwarden.tui.review.builds_screen import BuildsScreen

OLD, NEW = "acme/widget@1.0.0", "acme/widget@1.1.0"
REF = f"{ADDRESS}@1.0.0"
OLD_URLS = [f"pkg:golang/example.test/{LINUX}@v1.0.0", "pkg:golang/example.test/net@v0.1.0", "pkg:golang/stdlib@1.24.3"]
OTHER_FILES = {
    "LICENSE": b"MIT",
    "bin/helper": b"\x7fELF" + bytes(60),
    "empty": b"",
    "run.sh": b"#!/bin/sh\n",
    "terraform-provider-widget_v2": b"of an unknown format",
}


@pytest.fixture(scope="module")
def widget_releases(key_maker) -> dict[str, Release]:
    """Replace the releases of the `project` fixture. Each platform's executable has a module of its own."""
    key = make_key(key_maker, "publisher")

    def publish(version: str, *lines: str, platforms=PLATFORMS, files=()) -> Release:
        packages = {
            platform: zip_package(
                {f"terraform-provider-widget_v{version}": executable(f"dep example.test/{platform} v1.0.0", *lines)}
                | dict(files),
                modified=datetime(2024, 1, 2, tzinfo=UTC),
            )
            for platform in platforms
        }
        release = Release(address=ADDRESS, version=version, packages=packages, offered=(key,))
        return sign_release(release, maker=key_maker, key=key, at=datetime.now(UTC) - timedelta(days=2))

    return {
        "old": publish("1.0.0", "dep example.test/net v0.1.0"),
        "new": publish("1.1.0", "dep example.test/net v0.2.0", "dep example.test/uuid\x1b[2J v1.6.0"),
        "tampered": publish("1.0.0", "dep example.test/net v0.1.0", "dep example.test/miner v1.0.0"),
        "with helpers": publish("1.0.0", files=OTHER_FILES.items()),
        "windows only": publish("1.1.0", platforms=[WINDOWS]),
    }


def write_mirror(project: Project, name: str, write=write_packed) -> Path:
    release, directory = project.releases[name], project.directory.parent / write.__name__
    write(directory, [MirroredRelease(address=ADDRESS, version=release.version, packages=release.packages)])
    return directory


def override_package(project: Project, response: Response) -> None:
    """Make the registry respond differently for the old release's Linux package."""
    old = project.releases["old"]
    sites = project.publish("old", "new").sites.items()
    project.server.serve(
        make_world_handler(World.from_sites([*sites, (old.host, {old.package_path(LINUX): response})]))
    )


class TestPackageDiff:
    def test_two_releases_download_one_package_each(self, project: Project) -> None:
        report = project.run("package-diff", OLD, NEW, "--format=json", expected=1).report
        modules = report["declared_builds"]["modules"]
        assert [item["path"] for item in modules["added"]] == ["example.test/uuid\x1b[2J"]
        assert [item["after"]["version"] for item in modules["updated"]] == ["v0.2.0"]
        assert report["before"]["zh"] == project.releases["old"].packages[LINUX].zh
        assert len(project.list_downloads()) == 2

        text = project.run("package-diff", OLD, NEW, expected=1).out
        assert "example.test/uuid<U+001B>[2J v1.6.0" in text
        assert project.releases["old"].offered[0].fingerprint in text
        assert len(project.list_downloads()) == 2

    def test_release_is_compared_with_a_file_or_a_cached_package(self, project: Project) -> None:
        (project.directory / "copy@1.0.0").write_bytes(project.releases["tampered"].packages[LINUX].archive)
        for old in OLD, project.releases["old"].packages[LINUX].zh:
            assert "example.test/miner" in project.run("package-diff", old, "copy@1.0.0", expected=1).out
        project.run("package-diff", OLD, "widget@v1.0.0", expected=0)

    def test_platform_is_one_that_both_releases_have(self, project: Project) -> None:
        project.publish("old", "windows only")
        result = project.lockwarden.run("package-diff", OLD, NEW, folder=project.directory, expected=1)
        assert WINDOWS in result.out
        assert LINUX in project.run("package-diff", OLD, NEW, expected=2).err

    def test_unverified_package_is_not_shown(self, project: Project) -> None:
        override_package(project, Response.from_bytes(project.releases["tampered"].packages[LINUX].archive))
        assert project.run("package-diff", OLD, NEW, expected=2).out == ""

    def test_policy_of_the_root_applies_from_the_top_of_the_repository(self, project: Project) -> None:
        project.write({"envs/dev/" + LOCK_FILE: project.lock_file.read_text()})
        project.write({"apps/" + LOCK_FILE: project.lock_file.read_text().replace("widget", "gadget")})
        project.lock_file.unlink()
        project.commit()
        project.run("package-diff", OLD, NEW, expected=1)
        project.write({"envs/dev/.lockwarden.hcl": render_rule(f'signing_key "{"A" * 40}"')})
        assert project.run("package-diff", OLD, NEW, expected=2).out == ""

    def test_mirror_package_is_not_called_signed(self, project: Project) -> None:
        project.publish("old", "new", mirrored=["tampered", "new"])
        text = project.run("package-diff", OLD, NEW, "--source", MIRROR_URL, expected=1).out
        assert "signed by" not in text
        project.run("package-diff", OLD, NEW, "--source", write_mirror(project, "old", write_unpacked), expected=2)

    def test_registry_without_a_lock_file_follows_the_client(self, project: Project) -> None:
        project.lock_file.unlink()
        project.run("package-diff", OLD, NEW, "--client=terraform", expected=1)
        project.run("package-diff", f"{ADDRESS}@1.0.0", f"{ADDRESS}@1.1.0", expected=1)
        assert "registry.opentofu.org" in project.run("package-diff", OLD, NEW, "--offline", expected=3).err

    def test_name_that_two_registries_lock_needs_a_choice(self, project: Project) -> None:
        other = project.lock_file.read_text().replace("registry.terraform.io", "registry.opentofu.org")
        project.lock_file.write_text(project.lock_file.read_text() + other[other.index("\nprovider") :])
        project.run("package-diff", OLD, NEW, expected=2)
        project.run("package-diff", OLD, NEW, "--client=terraform", expected=1)

    @pytest.mark.parametrize("name", ["acme/widget@9.0.0", "acme/widget@latest", "a/b/c/d@1.0.0", "@", "gone@1.zip"])
    def test_bad_argument_has_a_hint(self, project: Project, name: str) -> None:
        assert "hint:" in project.run("package-diff", OLD, name, expected=2).err


def read_sbom(project: Project, *arguments: str | Path, expected: int = 0) -> Sbom:
    return Sbom(project.check("--format=cyclonedx", *arguments, expected=expected).out)


@pytest.fixture
def on_linux(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("platform.system", lambda: "Linux")
    monkeypatch.setattr("platform.machine", lambda: "x86_64")


@pytest.mark.usefixtures("on_linux")
class TestSbom:
    def test_release_has_its_hashes_signer_roots_and_modules(self, project: Project) -> None:
        project.write({f"envs/dev/{LOCK_FILE}": project.lock_file.read_text()})
        sbom, old = read_sbom(project, "-r", "--no-config"), project.releases["old"]
        digests = {item["content"] for item in sbom.components[REF]["hashes"]}
        assert digests == {package.digest for package in old.packages.values()}
        assert sbom.list_properties(REF, f"hash:{DARWIN}") == [old.packages[DARWIN].h1, old.packages[DARWIN].zh]
        assert sbom.list_properties(REF, "signer") == [old.offered[0].fingerprint]
        assert sbom.list_properties(REF, "root") == [".", "envs/dev"]
        assert sbom.list_properties(REF, "check") == ["passed"]
        assert sbom.list_properties(REF, f"read:{LINUX}") == [old.packages[LINUX].h1]
        assert sbom.list_package_urls(REF) == OLD_URLS
        assert len(project.list_downloads()) == len(set(project.list_downloads()))

    def test_result_is_the_same_with_any_cache(self, project: Project) -> None:
        cold = project.check("--format=cyclonedx").out
        assert f"pkg:golang/example.test/{WINDOWS}@v1.0.0" in read_sbom(project, "--platform=all").components
        for options in [], ["--no-cache"], ["--fresh"]:
            assert project.check("--format=cyclonedx", *options).out == cold
        project.lockwarden.run("cache", "--clear-packages", folder=project.directory, expected=0)
        project.check("--report=cyclonedx:sbom.json")
        assert (project.directory / "sbom.json").read_text() == cold

    def test_every_kind_of_mirror_can_be_read(self, project: Project) -> None:
        project.publish("old", mirrored=["old"], mirror_lists_hashes=False)
        project.lock_file.write_text(drop_zh(project.render("old")))
        for source in MIRROR_URL, write_mirror(project, "old"), write_mirror(project, "old", write_unpacked):
            sbom = read_sbom(project, "--source", source)
            assert (sbom.list_package_urls(REF), sbom.list_properties(REF, "signer")) == (OLD_URLS, [])

    def test_any_readable_copy_spares_the_download(self, project: Project) -> None:
        project.check()
        project.lockwarden.run("cache", "--clear-packages", folder=project.directory, expected=0)
        project.server.journal.clear()
        sbom = read_sbom(project, "--source", write_mirror(project, "old", write_unpacked), "--source=direct")
        assert (sbom.list_package_urls(REF), project.list_downloads()) == (OLD_URLS, [])

    def test_oci_mirror_can_be_read(self, project: Project) -> None:
        project.publish(sites=[("oci.example.test", build_oci_registry(project.releases["old"]))])
        project.lock_file.write_text(project.render("old", platforms=PLATFORMS))
        source = "--source=oci://oci.example.test/providers/{namespace}/{type}"
        for options in [], ["--no-cache"]:
            assert (
                read_sbom(project, source, "--client=opentofu", "--no-config", *options).list_package_urls(REF)
                == OLD_URLS
            )

    def test_package_that_does_not_verify_is_marked_and_not_read(self, project: Project) -> None:
        override_package(project, Response.from_bytes(project.releases["tampered"].packages[LINUX].archive))
        sbom = read_sbom(project, expected=1)
        assert (sbom.list_properties(REF, "check"), sbom.list_properties(REF, "contents")) == (["failed"], ["unknown"])
        assert list(sbom.components) == [REF]

    def test_planted_hash_fails_the_release_and_is_left_out(self, project: Project) -> None:
        project.lock_file.write_text(project.render("old", PLANTED_H1))
        text = project.check("--format=cyclonedx", expected=1).out
        assert PLANTED_H1 not in text
        assert (Sbom(text).list_properties(REF, "check"), Sbom(text).list_package_urls(REF)) == (["failed"], OLD_URLS)

    @pytest.mark.parametrize("is_swapped", [False, True])
    def test_unreadable_contents_do_not_change_the_exit_code(self, project: Project, is_swapped: bool) -> None:
        project.check()
        project.lockwarden.run("cache", "--clear-packages", folder=project.directory, expected=0)
        swapped = Response.from_bytes(project.releases["tampered"].packages[LINUX].archive)
        override_package(project, swapped if is_swapped else Response.from_status(404))
        result = project.check("--format=cyclonedx", expected=0)
        assert Sbom(result.out).list_properties(REF, "contents") == ["unknown"]
        assert "warning" in result.err

    def test_skipped_release_is_listed_without_claims(self, project: Project) -> None:
        project.commit()
        sbom = read_sbom(project, "--base=HEAD", "--changed-only")
        assert (sbom.list_properties(REF, "check"), sbom.components[REF]["hashes"]) == (["skipped"], [])
        assert project.list_downloads() == []

    def test_roots_that_affected_only_leaves_out_are_marked(self, project: Project) -> None:
        def read_gaps() -> tuple[list, list[str]]:
            document = read_sbom(project, "-r", "--base=HEAD", "--affected-only").document
            gaps = [gap for gap in document["compositions"] if "dependencies" not in gap]
            return gaps, [item["name"] for item in document["metadata"]["properties"][2:]]

        incomplete = [{"aggregate": "incomplete"}]
        project.commit()
        assert read_gaps() == (incomplete, ["lockwarden:skipped-roots"])
        project.require(">= 0.1")
        assert read_gaps() == ([], [])
        project.write({"unlocked/main.tf": 'provider "aws" {}\n'})
        project.commit()
        project.require(">= 0.2")
        assert read_gaps() == (incomplete, ["lockwarden:unlocked-root"])

    def test_other_executables_are_named(self, project: Project) -> None:
        project.publish("with helpers")
        project.lock_file.write_text(drop_zh(project.render("with helpers")))
        for source in "direct", write_mirror(project, "with helpers", write_unpacked):
            sbom = read_sbom(project, "--source", source)
            (reason,) = sbom.list_properties(REF, f"not-read:{LINUX}")
            assert [name for name in OTHER_FILES if name in reason] == [
                "bin/helper",
                "run.sh",
                "terraform-provider-widget_v2",
            ]

    def test_evidence_bundle_needs_a_mirror_for_the_contents(self, project: Project) -> None:
        project.publish("old", mirrored=["old"])
        project.run("bundle", "--platform=auto", "-o", "evidence.tar")
        signature = ed25519().over((project.directory / "evidence.tar").read_bytes(), namespace="evidence@lockwarden")
        project.write({"evidence.tar.sig": signature})
        signers = project.directory.parent / "signers"
        signers.write_text(f'alice@example.test namespaces="evidence@lockwarden" {ed25519().public}\n')
        evidence = "--evidence=evidence.tar", f"--evidence-signers={signers}"
        assert read_sbom(project, *evidence).list_properties(REF, "contents") == ["unknown"]
        for source in MIRROR_URL, write_mirror(project, "old"):
            assert read_sbom(project, *evidence, "--source", source).list_package_urls(REF) == OLD_URLS

    def test_format_is_refused_where_it_has_no_meaning(self, project: Project) -> None:
        project.check("--format=cyclonedx", "--explain=acme/widget", expected=2)
        project.lockwarden.run("registry", "audit", ".", "--format=cyclonedx", folder=project.directory, expected=2)


@pytest.mark.parametrize(
    ("name", "option", "client"),
    [
        (ADDRESS, None, Client.TERRAFORM),
        (ADDRESS, Client.OPENTOFU, Client.OPENTOFU),
        ("acme/widget", None, Client.OPENTOFU),
    ],
)
def test_client_of_an_unlocked_release_follows_its_registry(name: str, option, client: Client) -> None:
    finder = SimpleNamespace(load_context=lambda _: EMPTY_CONTEXT)
    assert resolve_release(f"{name}@1.0.0", [], finder, option).lock_file.client is client


class Session:
    """The options, runtime and review that the TUI would have."""

    def __init__(self, project: Project, world: World, **flags) -> None:
        self.project = project
        self.options = parse_audit_options(RawOptions(**flags), directory=Path(), current=Platform.parse(LINUX))
        self.runtime = Runtime(
            environ=project.lockwarden.environment,
            now=lambda: datetime.now(UTC),
            cache_dir=project.directory.parent / "cache",
            transport=WorldTransport(world),
        )
        loaded = load_lock_file(str(project.lock_file), SECOND_READER)
        [self.review] = asyncio.run(audit_files([loaded], self.options, self.runtime, ignore_event)).reviews

    def compare_upgrade(self, old_lock_file: str):
        """Return the comparison with the release in an earlier lock file, and the versions that were downloaded."""
        self.project.write({"old.hcl": old_lock_file})
        [old] = load_lock_file(str(self.project.directory / "old.hcl"), SECOND_READER).lock_file.providers
        new, events = self.review.providers[0].entry, []
        result = asyncio.run(
            compare_upgrade_builds(old, new, self.options, self.runtime, events.append, review=self.review)
        )
        return result, {str(event.version) for event in events if isinstance(event, PackageProgress)}


@pytest.mark.parametrize("source", ["direct", MIRROR_URL])
def test_upgrade_downloads_only_the_old_package(project: Project, source: str) -> None:
    project.lock_file.write_text(project.render("new"))
    session = Session(project, project.publish("old", "new", mirrored=["old", "new"]), source=(source,))
    result, downloaded = session.compare_upgrade(project.render("old"))
    assert (str(result.platform), len(result.comparison.modules.added), downloaded) == (LINUX, 1, {"1.0.0"})


def test_upgrade_prefers_a_named_platform_to_this_machine(project: Project) -> None:
    project.lock_file.write_text(project.render("new"))
    session = Session(project, project.publish("old", "new"), platform=("auto", DARWIN))
    assert str(session.compare_upgrade(project.render("old"))[0].platform) == DARWIN


def test_upgrade_needs_the_package_that_was_locked(project: Project) -> None:
    project.lock_file.write_text(project.render("new"))
    result, _ = Session(project, project.publish("tampered", "new")).compare_upgrade(project.render("old"))
    assert isinstance(result, UnavailablePackage)
    assert "1.0.0" in result.reason


@pytest.mark.parametrize("write", [None, write_packed, write_unpacked])
def test_diff_of_a_different_mirror_package_compares_the_builds(project: Project, write) -> None:
    session = Session(project, project.publish("old", mirrored=["tampered"]))
    location = MIRROR_URL if write is None else str(write_mirror(project, "tampered", write))
    mirror = parse_source_spec(location, directory=Path(), insecure_hosts=frozenset())
    comparer = MirrorComparer(session.options, session.runtime)
    platforms = PlatformChoice(requested=frozenset({Platform.parse(LINUX)}))
    [review] = asyncio.run(comparer.audit([session.review], mirror, platforms, ignore_event))
    [package] = [item for item in compare_mirror(review) if item.status is MirrorStatus.DIFFERENT]
    diff = asyncio.run(comparer.diff(review, mirror, package, ignore_event))
    assert [module.path for module in diff.builds.modules.added] == ["example.test/miner"]
    assert any("example.test/miner" in line.text for line in build_package_diff(diff))


def test_tui_compares_the_builds_of_an_upgrade_on_request(project: Project) -> None:
    repository = LiveRepository.create(project, "old", "new")
    repository.lock("billing", "new")

    async def scenario(d: Driver) -> None:
        assert "network is still on 1.0.0" in d.detail
        assert "zh:" in d.text, "the hash table is on the first screen"
        await d.press("p")
        await d.until_shown("1 module added", "example.test/net")
        assert d.text.rindex("example.test/uuid") < d.text.index("example.test/net")

        await d.press("escape")
        await d.select(d.provider.address, Path("network", LOCK_FILE))
        await d.press("p")
        assert not d.shows(BuildsScreen)

    repository.open(scenario, size=(80, 24))
