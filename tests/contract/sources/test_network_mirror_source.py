"""Evaluation of network mirror hashes and packages, compared with Terraform and OpenTofu recordings."""

import hashlib
import json

import pytest
from builders.directory_sources import measure_unpacked
from builders.mirrors import (
    DARWIN,
    FACTS,
    FOLDER,
    HOST,
    LINUX,
    VERSION,
    WINDOWS,
    Mirrors,
    archives,
    codes,
    entry,
    get_package,
    h1,
    installable,
    zh,
)
from builders.zips import Entry, Zip, plain
from servers.golden import RECORDINGS, WORLD, GoldenWorld
from servers.memory_transport import MemoryTransport

from lockwarden.core.authentication.evidence.observations import (
    Basis,
    ComputedLocally,
    ListedByMirror,
    ObservationKind,
    ReportedByTrustedMirror,
)
from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, PackageFacts, SourceKind
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity
from lockwarden.demo.world import Response

RECORDED = {
    Client.OPENTOFU: json.loads((RECORDINGS / "recorded_opentofu.json").read_bytes())["network_mirror"],
    Client.TERRAFORM: json.loads((RECORDINGS / "recorded_terraform.json").read_bytes())["network_mirror"],
}
LISTS = sorted(RECORDED[Client.OPENTOFU])
WINDOWS_HASHES = frozenset({zh(WINDOWS), h1(WINDOWS)})
"""The `swapped` mirror lists these hashes only for linux_amd64."""


@pytest.fixture
def mirrors() -> Mirrors:
    """Serve the recorded mirrors in process, since these tests do not depend on the transport."""
    return Mirrors(server=MemoryTransport(GoldenWorld().respond))


@pytest.mark.parametrize("host", ["example.test", "registry.opentofu.org"])
@pytest.mark.parametrize("client", list(Client))
@pytest.mark.parametrize("listed", LISTS)
def test_predicted_hashes_match_client_recordings(mirrors: Mirrors, listed: str, client: Client, host: str) -> None:
    expected = RECORDED[client][listed][f"{host} lock"]
    address = ProviderAddress.parse(f"{host}/acme/plain")
    settings = ClientSettings(client=client)
    result = mirrors.query(f"https://{HOST}/mirror/{listed}/", address=address, settings=settings)
    assert installable(result) is (expected["exit"] == 0)
    audit = Audit(address=address, version=VERSION, source_answers=(result,))
    hashes = predict_recorded_hashes(audit, settings=settings, platforms=frozenset({LINUX}))
    assert set(hashes) == {Hash(text) for text in expected["hashes"] or ()}
    if expected["exit"] == 0 and client is Client.OPENTOFU:
        assert audit.summary == expected["summary"]


@pytest.mark.parametrize("host", ["example.test", "registry.opentofu.org"])
@pytest.mark.parametrize("client", list(Client))
@pytest.mark.parametrize("listed", LISTS)
def test_trusted_mirror_matches_recordings_except_refuted_hashes(
    mirrors: Mirrors, listed: str, client: Client, host: str
) -> None:
    expected = RECORDED[client][listed][f"{host} init trust_all_hashes"]
    address = ProviderAddress.parse(f"{host}/acme/plain")
    settings = ClientSettings(client=client)
    result = mirrors.query(f"https://{HOST}/mirror/{listed}/", address=address, settings=settings, trusted=True)
    assert installable(result) is (expected["exit"] == 0)
    audit = Audit(address=address, version=VERSION, source_answers=(result,))
    hashes = predict_recorded_hashes(audit, settings=settings, platforms=frozenset({LINUX}))
    # OpenTofu records every listed hash, even one that the downloaded package contradicts. Lockwarden records a hash
    # only if it is listed for a platform whose package matches it or was not downloaded.
    client_hashes = {Hash(text) for text in expected["hashes"] or ()}
    refuted = client_hashes & WINDOWS_HASHES if listed == "swapped" else frozenset()
    assert set(hashes) == client_hashes - refuted


def _get_rejection(observation: object) -> str:
    return str(getattr(observation, "refused", ""))


def test_listed_hashes_are_unverified_and_cite_their_document(mirrors: Mirrors) -> None:
    result = mirrors.query(platforms=[])
    claims = [
        (hash_, observation) for hash_, observation in result.observations if isinstance(observation, ListedByMirror)
    ]
    expected = [(hash_, platform) for platform in (LINUX, DARWIN, WINDOWS) for hash_ in (h1(platform), zh(platform))]
    assert [(hash_, observation.platform) for hash_, observation in claims] == expected
    document = claims[0][1].document
    assert document.name == "1.2.3.json"
    assert document.url == f"https://{HOST}{FOLDER}/1.2.3.json"
    body = (WORLD / "mirror/both/example.test/acme/plain/1.2.3.json").read_bytes()
    assert document.sha256 == hashlib.sha256(body).hexdigest()
    assert not any(observation.vouches for _, observation in claims)
    assert result.platforms == frozenset({LINUX, DARWIN, WINDOWS})
    assert result.packages == ()
    assert mirrors.requested_paths(".zip") == []


def test_downloaded_package_matches_listed_hashes(mirrors: Mirrors) -> None:
    result = mirrors.query(platforms=[LINUX, WINDOWS])
    for platform in (LINUX, WINDOWS):
        location = f"https://{HOST}/releases/plain/terraform-provider-plain_1.2.3_{platform}.zip"
        assert get_package(result, platform) == PackageFacts(
            platform=platform,
            outcome=Outcome.ANSWERED,
            location=location,
            size=FACTS[str(platform)]["size"],
            zh=zh(platform),
            h1_archive=h1(platform),
            h1_directory=h1(platform),
            unpacked=measure_unpacked(platform),
            promised=frozenset({zh(platform), h1(platform)}),
        )
        observation = ComputedLocally(
            source=HOST, platform=platform, basis=Basis.ARCHIVE, location=location, package_zh=zh(platform)
        )
        assert (zh(platform), observation) in result.observations
        assert (h1(platform), observation) in result.observations
    assert result.problems == ()
    assert result.source.kind is SourceKind.NETWORK_MIRROR
    assert result.source.location == f"https://{HOST}/mirror/both/"


def test_unlisted_platform_is_not_found(mirrors: Mirrors) -> None:
    result = mirrors.query(platforms=[Platform("plan9", "arm")])
    package = get_package(result, Platform("plan9", "arm"))
    assert package.outcome is Outcome.NOT_THERE
    assert "plan9_arm" in package.detail


def test_wrong_hash_is_an_error_even_if_another_matches(mirrors: Mirrors) -> None:
    result = mirrors.query(f"https://{HOST}/mirror/good-zh-bad-h1/")
    wrong = Hash("h1:" + "A" * 43 + "=")
    assert get_package(result).promised == {zh(LINUX)}
    assert get_package(result).client_refusal == ""
    (problem,) = result.problems
    assert (problem.code, problem.severity) == ("mirror-hash-mismatch", Severity.ERROR)
    assert str(wrong) in problem.message
    assert "linux_amd64" in problem.message
    claims = {
        observation.platform: _get_rejection(observation)
        for hash_, observation in result.observations
        if hash_ == wrong
    }
    assert "does not match the listed hash" in claims[LINUX]
    # The other platforms were not downloaded, so their hashes are not contradicted.
    assert claims[DARWIN] == claims[WINDOWS] == ""


def test_package_matching_no_listed_hash_is_rejected(mirrors: Mirrors) -> None:
    result = mirrors.query(f"https://{HOST}/mirror/all-wrong/")
    computed = [observation for _, observation in result.observations if isinstance(observation, ComputedLocally)]
    assert len(computed) == 2
    assert all("matches none" in observation.refused for observation in computed)
    assert "matches none" in get_package(result).client_refusal
    assert get_package(result).promised == frozenset()
    assert codes(result) == ["mirror-hash-mismatch"] * 2


@pytest.mark.parametrize("listed", ["none", "empty"])
def test_package_without_listed_hashes_is_accepted_with_a_note(mirrors: Mirrors, listed: str) -> None:
    result = mirrors.query(f"https://{HOST}/mirror/{listed}/")
    assert codes(result) == ["mirror-offers-no-hash"]
    assert all(problem.severity is Severity.NOTE for problem in result.problems)
    assert all(observation.vouches for _, observation in result.observations)
    assert get_package(result).promised == frozenset()


def test_malformed_hash_affects_other_platforms_only_if_trusted(mirrors: Mirrors) -> None:
    entries = {
        str(LINUX): entry(LINUX, str(zh(LINUX)), "abc"),
        str(DARWIN): entry(DARWIN, str(zh(DARWIN))),
    }
    mirrors.serve({f"{FOLDER}/1.2.3.json": archives(entries)})
    result = mirrors.query(platforms=[LINUX, DARWIN])
    assert "“abc”" in get_package(result).client_refusal
    assert get_package(result, DARWIN).client_refusal == ""
    assert "mirror-hash-malformed" in codes(result)
    refused = {
        observation.platform: bool(observation.refused)
        for _, observation in result.observations
        if isinstance(observation, ComputedLocally)
    }
    assert refused == {LINUX: True, DARWIN: False}
    trusted = mirrors.query(platforms=[DARWIN], trusted=True)
    assert "“abc”" in get_package(trusted, DARWIN).client_refusal


def test_hashes_of_malformed_platform_are_retained(mirrors: Mirrors) -> None:
    mirrors.serve({f"{FOLDER}/1.2.3.json": archives({"weird": entry(LINUX, str(zh(LINUX)))})})
    result = mirrors.query()
    assert result.platforms == frozenset()
    assert get_package(result).outcome is Outcome.NOT_THERE
    assert [(hash_, observation.platform) for hash_, observation in result.observations] == [(zh(LINUX), None)]
    assert codes(result) == ["mirror-platform-malformed"]


def test_archive_with_directory_entries_matches_only_archive_h1(
    mirrors: Mirrors,
) -> None:
    archive = Zip(entries=[*plain(), Entry(name="docs/", mode=0o040755)]).bytes()
    archive_h1 = Hash("h1:O8d2ciR7AMTVRiBzDLdW0AwdgPbDtuXBL2sOg7HKqvQ=")
    directory_h1 = Hash("h1:rHUfBXYH0T4y0Rc25QB+fVnJ4dNJW77rLbEUlZQ+9pE=")
    demo = ProviderAddress.parse("example.test/acme/demo")
    directory = "/mirror/x/example.test/acme/demo"
    for listed, refusal in ((archive_h1, False), (directory_h1, True)):
        mirrors.serve(
            {
                f"{directory}/index.json": Response.from_json({"versions": {"1.2.3": {}}}),
                f"{directory}/1.2.3.json": archives({str(LINUX): {"url": "demo.zip", "hashes": [str(listed)]}}),
                f"{directory}/demo.zip": Response.from_bytes(archive),
            }
        )
        result = mirrors.query(f"https://{HOST}/mirror/x/", address=demo)
        package = get_package(result)
        assert (package.h1_archive, package.h1_directory) == (archive_h1, directory_h1)
        assert bool(package.client_refusal) is refusal
        assert ("mirror-hash-of-folder" in codes(result)) is refusal
        bases = {
            hash_: observation.basis
            for hash_, observation in result.observations
            if isinstance(observation, ComputedLocally)
        }
        assert bases[directory_h1] is Basis.DIRECTORY


def test_trust_requires_a_match_and_excludes_refuted_hashes(mirrors: Mirrors) -> None:
    base = f"https://{HOST}/mirror/bad-zh-good-h1/"
    nothing_checked = mirrors.query(base, platforms=[], trusted=True)
    assert {observation.kind for _, observation in nothing_checked.observations} == {ObservationKind.LISTED_BY_MIRROR}
    result = mirrors.query(base, trusted=True)
    reported = [
        (hash_, observation)
        for hash_, observation in result.observations
        if isinstance(observation, ReportedByTrustedMirror)
    ]
    wrong = Hash("zh:" + "ab" * 32)
    assert {(hash_, observation.platform): observation.vouches for hash_, observation in reported} == {
        (wrong, LINUX): False,
        (h1(LINUX), LINUX): True,
        (wrong, DARWIN): True,
        (h1(DARWIN), DARWIN): True,
        (wrong, WINDOWS): True,
        (h1(WINDOWS), WINDOWS): True,
    }
    terraform = mirrors.query(base, trusted=True, settings=ClientSettings(client=Client.TERRAFORM))
    assert not any(isinstance(observation, ReportedByTrustedMirror) for _, observation in terraform.observations)


def test_unknown_hash_scheme_is_not_trusted(mirrors: Mirrors) -> None:
    mirrors.serve({f"{FOLDER}/1.2.3.json": archives({str(LINUX): entry(LINUX, str(zh(LINUX)), "h9:x")})})
    result = mirrors.query(trusted=True)
    kinds = {
        hash_: observation.kind
        for hash_, observation in result.observations
        if not isinstance(observation, ComputedLocally)
    }
    assert kinds == {
        zh(LINUX): ObservationKind.REPORTED_BY_TRUSTED_MIRROR,
        Hash("h9:x"): ObservationKind.LISTED_BY_MIRROR,
    }
