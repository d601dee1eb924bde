"""Handling of an origin registry's SHA256SUMS files, signing keys and reported hashes."""

import dataclasses
import hashlib
from collections.abc import Mapping

import pytest
from builders.registry_runs import LINUX, Registry
from contract.sources.registry.conftest import ADDRESS, SIGNED, Publisher
from contract.sources.registry.result_helpers import (
    HOST,
    PLANTED,
    get_verdict,
    get_zh,
    index_problems,
    list_requested_files,
)
from servers.golden import GoldenWorld
from servers.https import make_world_handler
from servers.memory_transport import MemoryTransport

from lockwarden.core.authentication.evidence.observations import ComputedLocally, ListShape, ReportedByRegistry
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity
from lockwarden.demo.keys import SigningKey
from lockwarden.demo.packages import DemoPackage, build_provider_package
from lockwarden.demo.releases import HashesShape
from lockwarden.demo.world import Response


@pytest.fixture
def registry() -> Registry:
    """Serve the registry in process, since these tests do not depend on the transport."""
    return Registry(server=MemoryTransport(GoldenWorld().respond))


class TestChecksumFiles:
    @pytest.mark.parametrize("wrong_first", [True, False])
    def test_conflicting_entries_confirm_neither_hash(
        self, registry: Registry, publisher: Publisher, wrong_first: bool
    ) -> None:
        wrong = f"{PLANTED.value}  {publisher.file_name('linux_amd64')}\n".encode()
        lines = [wrong, publisher.line("linux_amd64")] if wrong_first else [publisher.line("linux_amd64"), wrong]
        publisher.publish_sums(b"".join((*lines, publisher.line("darwin_arm64"), publisher.line("windows_amd64"))))
        result = registry.query(ADDRESS)
        assert index_problems(result)["sums-conflict"].severity is Severity.ERROR
        assert bool(result.packages[0].client_refusal) == wrong_first
        for hash_ in (PLANTED, get_zh(publisher.packages["linux_amd64"]), Hash(publisher.packages["linux_amd64"].h1)):
            assert get_verdict(registry, hash_) in {Verdict.UNEXPLAINED, Verdict.UNCHECKED}
        assert get_verdict(registry, get_zh(publisher.packages["darwin_arm64"])) is Verdict.CONFIRMED

    def test_checksums_of_another_provider_confirm_nothing(self, registry: Registry, publisher: Publisher) -> None:
        foreign = publisher.release().sums.replace(b"provider-widget", b"provider-other")
        publisher.publish_sums(foreign)
        result = registry.query(ADDRESS)
        assert result.lists == ()
        assert index_problems(result)["sums-of-another-release"].severity is Severity.ERROR
        assert not any(observation.vouches for _, observation in result.observations)
        assert get_verdict(registry, get_zh(publisher.packages["linux_amd64"])) is Verdict.UNCHECKED

    def test_signature_for_another_version_is_rejected(self, registry: Registry, publisher: Publisher) -> None:
        sums = publisher.release().sums
        publisher.publish_sums(sums, signed=sums.replace(b"1.2.3", b"1.2.2"))
        result = registry.query(ADDRESS)
        assert index_problems(result)["signature-bad"].severity is Severity.ERROR
        assert result.lists == ()
        assert result.signatures[0].conclusion.kind == "refused"
        assert not any(observation.vouches for _, observation in result.observations)
        computed = [observation for _, observation in result.observations if isinstance(observation, ComputedLocally)]
        assert len(computed) == 2
        assert all("signature is bad" in observation.refused for observation in computed)

    def test_checksum_file_listing_its_own_signature_is_diagnosed(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        sums = publisher.release().sums
        own = f"{'0' * 64}  terraform-provider-widget_1.2.3_SHA256SUMS.sig\n".encode()
        publisher.publish_sums(sums + own, signed=sums)
        assert "line 4" in index_problems(registry.query(ADDRESS))["signature-bad"].message

    def test_long_checksum_file_is_accepted(self, registry: Registry, publisher: Publisher) -> None:
        filler = b"".join(b"%064x  file%d\n" % (number, number) for number in range(1_900))
        publisher.publish_sums(publisher.release().sums + filler)
        result = registry.query(ADDRESS)
        assert len(result.lists[0].hashes) == 1_903
        assert not result.packages[0].client_refusal

    @pytest.mark.parametrize("size", [17 * 1024 * 1024, 50 * 1024 * 1024])
    def test_checksum_file_over_size_limit_is_rejected(
        self, registry: Registry, publisher: Publisher, size: int
    ) -> None:
        publisher.publish_sums(b"x" * size)
        result = registry.query(ADDRESS)
        assert result.outcome is Outcome.NO_ANSWER
        assert "1048576" in result.detail

    def test_checksum_file_over_line_limit_is_rejected(self, registry: Registry, publisher: Publisher) -> None:
        publisher.publish_sums(b"x\n" * 200_001)
        result = registry.query(ADDRESS)
        assert result.outcome is Outcome.NO_ANSWER
        assert index_problems(result)["sums-too-large"].severity is Severity.WARNING

    @pytest.mark.parametrize("document", ["sums_path", "signature_path"])
    def test_missing_checksums_or_signature_prevents_download(
        self, registry: Registry, publisher: Publisher, document: str
    ) -> None:
        release = publisher.release()
        publisher.publish(release, responses={getattr(release, document): Response.from_status(404)})
        result = registry.query(ADDRESS)
        assert result.outcome is Outcome.NO_ANSWER
        assert "404" in result.detail
        assert not [path for path in list_requested_files(registry) if path.endswith(".zip")]


class TestKeys:
    def test_unknown_issuer_error_names_both_keys(
        self, registry: Registry, publisher: Publisher, other_key: SigningKey
    ) -> None:
        publisher.publish(publisher.release(signature=publisher.sign(publisher.release().sums, other_key)))
        problem = index_problems(registry.query(ADDRESS))["signature-unknown-issuer"]
        assert other_key.fingerprint in problem.message
        assert publisher.key.fingerprint in problem.message

    def test_missing_key_is_accepted_only_where_opentofu_skips_validation(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        default = "registry.opentofu.org/acme/widget"
        publisher.registry.serve(
            make_world_handler(
                publisher.world(publisher.release(address=default, offered=()), publisher.release(offered=()))
            )
        )
        skipped = registry.query(default)
        assert index_problems(skipped)["signing-skipped"].severity is Severity.WARNING
        assert not skipped.lists[0].authenticated
        assert not skipped.packages[0].client_refusal
        enforced = registry.query(default, settings=ClientSettings(enforce_validation=True))
        other_host = registry.query(ADDRESS)
        for result in (enforced, other_host):
            assert index_problems(result)["signing-key-missing"].severity is Severity.ERROR
            assert result.lists == ()
            assert result.packages[0].client_refusal

    def test_expired_key_is_accepted_unless_expiration_is_enforced(
        self, registry: Registry, publisher: Publisher
    ) -> None:
        key = publisher.maker.make("Old <old@acme.example>", created=SIGNED, expires=SIGNED.replace(year=2026))
        release = publisher.release(offered=(key,))
        signature = publisher.maker.sign(key, release.sums, at=SIGNED.replace(day=20))
        publisher.publish(dataclasses.replace(release, signature=signature))
        accepted = registry.query(ADDRESS)
        assert accepted.lists[0].authenticated
        assert accepted.lists[0].signers == {key.fingerprint}
        assert index_problems(accepted)["signing-key-expired"].severity is Severity.WARNING
        enforced = registry.query(ADDRESS, settings=ClientSettings(enforce_expiration=True))
        assert enforced.lists == ()
        assert index_problems(enforced)["signing-key-expired"].severity is Severity.ERROR

    def test_undecodable_key_does_not_hide_next_key(self, registry: Registry, publisher: Publisher) -> None:
        garbage = dataclasses.replace(publisher.key, armor="garbage")
        publisher.publish(publisher.release(offered=(garbage, publisher.key)))
        result = registry.query(ADDRESS)
        assert result.lists[0].authenticated
        assert result.packages[0].client_refusal
        assert "OpenTofu" in index_problems(result)["client-refuses-signature"].message
        assert get_verdict(registry, get_zh(publisher.packages["linux_amd64"])) is Verdict.CONFIRMED


class TestReportedHashes:
    @pytest.mark.parametrize(
        ("shape", "list_shape"),
        [
            (HashesShape.PACKAGES, ListShape.PACKAGES),
            (HashesShape.MAP, ListShape.HASHES_BY_ZH),
            (HashesShape.LIST, ListShape.HASHES),
        ],
    )
    def test_all_response_formats_are_supported(
        self, registry: Registry, publisher: Publisher, shape: HashesShape, list_shape: ListShape
    ) -> None:
        publisher.publish(publisher.release(extra_hashes=shape))
        audit = registry.audit(ADDRESS)
        for platform, package in publisher.packages.items():
            reports = [
                observation
                for observation in audit.observations[Hash(package.h1)]
                if isinstance(observation, ReportedByRegistry) and observation.shape is list_shape
            ]
            assert [report.vouches for report in reports] == [True]
            expected = None if list_shape is ListShape.HASHES else Platform.parse(platform)
            assert reports[0].platform == expected

    def test_downloaded_package_contradicts_wrong_reported_h1(self, registry: Registry, publisher: Publisher) -> None:
        linux = publisher.packages["linux_amd64"]
        wrong_h1 = publisher.packages["darwin_arm64"].h1
        publisher.publish(
            publisher.release(extra_hashes=HashesShape.PACKAGES, reported={"linux_amd64": (linux.zh, wrong_h1)})
        )
        audit = registry.audit(ADDRESS)
        evidence = Evidence(audit, frozenset({LINUX}))
        report = next(
            observation
            for observation in audit.observations[Hash(wrong_h1)]
            if isinstance(observation, ReportedByRegistry) and observation.platform == LINUX
        )
        assert evidence.find_contradiction(Hash(wrong_h1), report)

    def test_reported_hash_of_another_version_is_an_error(self, registry: Registry, publisher: Publisher) -> None:
        old = build_provider_package("widget", "1.2.2", "darwin_arm64", size=2000, modified=SIGNED)
        publisher.publish(publisher.release(extra_hashes=HashesShape.PACKAGES, reported={"darwin_arm64": old.hashes}))
        result = registry.query(ADDRESS)
        problem = index_problems(result)["reported-hashes-contradict-sums"]
        assert problem.severity is Severity.ERROR
        assert old.zh in problem.message
        assert get_verdict(registry, Hash(old.zh)) is Verdict.DISOWNED
        assert get_verdict(registry, Hash(old.h1)) is not Verdict.CONFIRMED

    def test_two_platforms_may_share_one_archive(self, registry: Registry, publisher: Publisher) -> None:
        universal = publisher.packages["linux_amd64"]
        packages: Mapping[str, DemoPackage] = {"linux_amd64": universal, "linux_arm64": universal}
        publisher.publish(publisher.release(packages=packages, extra_hashes=HashesShape.PACKAGES))
        audit: Audit = registry.audit(ADDRESS)
        platforms = audit.dispositions[get_zh(universal)].platforms
        assert platforms == {LINUX, Platform("linux", "arm64")}
        assert not audit.source_answers[0].problems


def test_checksum_file_digest_and_url_are_recorded(registry: Registry, publisher: Publisher) -> None:
    publisher.publish()
    result = registry.query(ADDRESS)
    document = result.signatures[0].document
    assert document.sha256 == hashlib.sha256(publisher.release().sums).hexdigest()
    assert document.url == f"https://{HOST}{publisher.release().sums_path}"
    assert result.signatures[0].conclusion.key_id == publisher.key.key_id
