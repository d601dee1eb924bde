"""Which registry documents are fetched, how often, and how missing or inconsistent ones are handled."""

import asyncio

import pytest
from builders.registry_runs import DARWIN, LINUX, Registry
from contract.sources.registry.conftest import ADDRESS, VERSION, Publisher
from contract.sources.registry.result_helpers import (
    ALL_PLATFORMS,
    PLANTED,
    get_verdict,
    get_zh,
    index_problems,
    list_requested_files,
)
from servers.golden import GoldenWorld
from servers.https import make_world_handler
from servers.memory_transport import MemoryTransport

from lockwarden.core.authentication.evidence.events import LookupStarted, PackageChecked, PackageProgress, ignore_event
from lockwarden.core.authentication.evidence.observations import SignedBy
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version
from lockwarden.demo.releases import HashesShape
from lockwarden.demo.world import Response


@pytest.fixture
def registry() -> Registry:
    """Serve the registry in process, since these tests do not depend on the transport."""
    return Registry(server=MemoryTransport(GoldenWorld().respond))


class TestRequestCounts:
    def test_each_document_is_fetched_once_for_all_platforms(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish()
        result = registry.query(ADDRESS, platforms=ALL_PLATFORMS)
        assert [package.outcome for package in result.packages] == [Outcome.ANSWERED] * 3
        assert list_requested_files(registry) == sorted(
            [
                "terraform.json",
                "versions",
                *("amd64", "arm64", "amd64"),
                "SHA256SUMS",
                "SHA256SUMS.sig",
                *(publisher.file_name(str(platform)) for platform in ALL_PLATFORMS),
            ]
        )
        assert registry.verifications == 1

    def test_opening_a_release_downloads_no_package(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish()
        result = registry.query(ADDRESS, check=False)
        assert list_requested_files(registry) == ["SHA256SUMS", "SHA256SUMS.sig", "amd64", "terraform.json", "versions"]
        assert result.packages == ()
        assert result.platforms == frozenset(ALL_PLATFORMS)
        assert len(result.lists[0].hashes) == 3
        assert result.lists[0].complete
        assert result.lists[0].authenticated

    def test_release_opens_without_platforms(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish()
        result = registry.query(ADDRESS, platforms=())
        assert result.lists[0].complete
        assert list_requested_files(registry) == ["SHA256SUMS", "SHA256SUMS.sig", "amd64", "terraform.json", "versions"]

    def test_presigned_checksum_urls_share_one_verification(self, registry: Registry, publisher: Publisher) -> None:
        release = publisher.release()
        responses = {}
        for number, platform in enumerate(release.packages):
            document = release.metadata(platform)
            document["shasums_url"] += f"?token=secret{number}"
            responses[release.metadata_path(platform)] = Response.from_json(document)
        publisher.publish(release, responses=responses)
        result = registry.query(ADDRESS, platforms=ALL_PLATFORMS)
        assert registry.verifications == 1
        assert len(result.signatures) == 1
        assert len(result.lists[0].documents) == 1
        assert "secret" not in repr(result)
        assert len([observation for observation in result.observations if isinstance(observation[1], SignedBy)]) == 3

    def test_package_is_downloaded_once_per_registry(self, registry: Registry, publisher: Publisher) -> None:
        mirrored = "mirrored.example.test/acme/widget"
        registry.serve(make_world_handler(publisher.world(publisher.release(), publisher.release(address=mirrored))))

        async def scenario() -> list[SourceResult]:
            results = []
            async with registry.open_source() as source:
                for address in (ADDRESS, ADDRESS, mirrored):
                    release = await source.open(
                        ProviderAddress.parse(address), Version.parse(VERSION), platforms=(LINUX,), report=ignore_event
                    )
                    await release.check(LINUX)
                    results.append(release.build_result())
                    assert release.platforms == frozenset(ALL_PLATFORMS)
                    assert release.claimed[LINUX] == {get_zh(publisher.packages["linux_amd64"])}
            return results

        first, again, second = asyncio.run(scenario())
        assert first.packages[0].hashes == again.packages[0].hashes == second.packages[0].hashes
        assert second.packages[0].location.startswith("https://mirrored.example.test/")
        assert len([path for path in list_requested_files(registry) if path.endswith(".zip")]) == 2

    def test_progress_events_are_reported(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish()
        registry.query(ADDRESS, platforms=(LINUX, DARWIN))
        kinds = [type(event) for event in registry.events]
        assert kinds[0] is LookupStarted
        checked = [event for event in registry.events if isinstance(event, PackageChecked)]
        assert {event.platform for event in checked} == {LINUX, DARWIN}
        assert {event.outcome for event in checked} == {"hashed"}
        progress = [event for event in registry.events if isinstance(event, PackageProgress)]
        assert max(event.received for event in progress) == len(publisher.packages["linux_amd64"].archive)


class TestPerPlatformChecksumFiles:
    def publish(self, publisher: Publisher, *, bad: str = "") -> None:
        release = publisher.release()
        responses = {}
        for platform in release.packages:
            document = release.metadata(platform)
            document["shasums_url"] = release.file_path(f"{platform}_SHA256SUMS")
            document["shasums_signature_url"] = release.file_path(f"{platform}_SHA256SUMS.sig")
            sums = publisher.line(platform)
            signature = publisher.sign(b"another document" if platform == bad else sums)
            responses[release.metadata_path(platform)] = Response.from_json(document)
            responses[document["shasums_url"]] = Response.from_bytes(sums)
            responses[document["shasums_signature_url"]] = Response.from_bytes(signature)
        publisher.publish(release, responses=responses)

    def test_all_checksum_files_are_combined_without_extra_downloads(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        self.publish(publisher)
        result = registry.query(ADDRESS)
        (checksums,) = result.lists
        assert checksums.complete
        assert checksums.authenticated
        assert len(checksums.documents) == 3
        assert checksums.hashes == {get_zh(package) for package in publisher.packages.values()}
        assert [package.platform for package in result.packages] == [LINUX]
        assert len([path for path in list_requested_files(registry) if path.endswith(".zip")]) == 1
        assert len([path for path in list_requested_files(registry) if path.endswith("SHA256SUMS")]) == 3
        assert registry.verifications == 3
        assert get_verdict(registry, PLANTED) is Verdict.DISOWNED
        assert get_verdict(registry, get_zh(publisher.packages["windows_amd64"])) is Verdict.CONFIRMED

    def test_one_bad_signature_makes_checksums_incomplete(self, registry: Registry, publisher: Publisher) -> None:
        self.publish(publisher, bad="darwin_arm64")
        result = registry.query(ADDRESS, platforms=ALL_PLATFORMS)
        (checksums,) = result.lists
        assert not checksums.complete
        assert checksums.authenticated
        assert len(checksums.documents) == 2
        assert index_problems(result)["signature-bad"].severity is Severity.ERROR
        assert get_verdict(registry, PLANTED) is Verdict.UNCHECKED
        assert get_verdict(registry, get_zh(publisher.packages["darwin_arm64"])) is Verdict.UNCHECKED
        refused = {str(p.platform) for p in result.packages if p.client_refusal}
        assert refused == {"darwin_arm64"}


class TestPlatforms:
    def test_listed_platform_without_package_warns(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish(publisher.release(also_announced=("plan9_amd64",)))
        plan9 = Platform("plan9", "amd64")
        result = registry.query(ADDRESS, platforms=(LINUX, plan9))
        package = result.package(plan9)
        assert package is not None
        assert package.outcome is Outcome.NOT_THERE
        assert index_problems(result)["platform-missing"].severity is Severity.WARNING
        assert result.lists[0].complete
        assert plan9 in (result.platforms or ())

    def test_unlisted_platform_is_absent_without_warning(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish()
        plan9 = Platform("plan9", "amd64")
        result = registry.query(ADDRESS, platforms=(plan9,))
        assert [package.outcome for package in result.packages] == [Outcome.NOT_THERE]
        assert not result.problems
        assert result.lists[0].complete
        assert result.outcome is Outcome.ANSWERED

    @pytest.mark.parametrize("platforms", [(LINUX,), ()])
    def test_platforms_fall_back_to_signed_checksums(
        self, registry: Registry, publisher: Publisher, platforms: tuple[Platform, ...]
    ) -> None:
        release = publisher.release()
        bare = Response.from_json({"versions": [{"version": VERSION}]})
        publisher.publish(release, responses={release.versions_path: bare})
        result = registry.query(ADDRESS, platforms=platforms)
        assert result.platforms == frozenset(ALL_PLATFORMS)
        assert result.lists[0].complete
        assert get_verdict(registry, PLANTED) is Verdict.DISOWNED

    def test_single_platform_checksum_file_leaves_platforms_unknown(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        release = publisher.release()
        bare = Response.from_json({"versions": [{"version": VERSION}]})
        sums = publisher.line("linux_amd64")
        documents = {
            release.versions_path: bare,
            release.sums_path: Response.from_bytes(sums),
            release.signature_path: Response.from_bytes(publisher.sign(sums)),
        }
        publisher.publish(release, responses=documents)
        assert registry.query(ADDRESS).platforms is None
        assert get_verdict(registry, PLANTED) is Verdict.UNCHECKED

    def test_platforms_fall_back_to_packages_object(self, registry: Registry, publisher: Publisher) -> None:
        release = publisher.release(extra_hashes=HashesShape.PACKAGES)
        bare = Response.from_json({"versions": [{"version": VERSION}]})
        publisher.publish(release, responses={release.versions_path: bare})
        result = registry.query(ADDRESS)
        assert result.platforms == frozenset(ALL_PLATFORMS)
        assert result.lists[0].complete

    def test_metadata_failure_affects_only_its_platform(self, registry: Registry, publisher: Publisher) -> None:
        release = publisher.release()
        publisher.publish(release, responses={release.metadata_path("linux_amd64"): Response.from_status(500)})
        result = registry.query(ADDRESS, platforms=(LINUX, DARWIN))
        assert result.outcome is Outcome.ANSWERED
        assert [package.outcome for package in result.packages] == [Outcome.NO_ANSWER, Outcome.ANSWERED]
        assert index_problems(result)["http-status"].severity is Severity.WARNING
        assert result.lists[0].complete

    def test_checksums_are_fetched_via_another_platform_on_failure(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        release = publisher.release()
        publisher.publish(release, responses={release.metadata_path("linux_amd64"): Response.from_status(500)})
        result = registry.query(ADDRESS)
        assert result.outcome is Outcome.ANSWERED
        assert [package.outcome for package in result.packages] == [Outcome.NO_ANSWER]
        assert result.lists[0].complete
