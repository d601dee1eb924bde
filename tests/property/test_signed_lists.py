"""Property tests: signed checksums apply only to their own release and take precedence over unsigned claims."""

from typing import Any, Final

from builders.registry_cases import (
    DARWIN,
    DARWIN_H1,
    DARWIN_ZH,
    LINUX,
    LINUX_H1,
    LINUX_ZH,
    OTHER_ZH,
    VERSION,
    WIDGET,
    WIDGET_ON_DEFAULT,
    archive_facts,
    key_evaluation,
    package_response,
    signed_sums,
    unsigned_sums,
)
from builders.thorough import with_fewer_examples
from hypothesis import assume, given
from hypothesis import strategies as st
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceKind, SourceRef
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.package_task import PackageEvidence
from lockwarden.core.sources.protocols.registry_documents import ExtraHashes, PackageClaim, UnsignedPackages
from lockwarden.core.sources.registry.fetched_release import FetchedRelease
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import NoAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

REF: Final = SourceRef(id="direct", kind=SourceKind.DIRECT, location="origin registries")
OTHER_H1: Final = Hash("h1:" + "A" * 43 + "=")
PLAN9, SOLARIS = Platform("plan9", "amd64"), Platform("solaris", "amd64")
MADE_UP: Final = (PLAN9, SOLARIS)
EVERY_HASH: Final = (LINUX_ZH, LINUX_H1, DARWIN_ZH, DARWIN_H1, OTHER_ZH, OTHER_H1)
DOWN: Final = NoAnswerError("503", stage=Stage.METADATA)
ABSENT: Final = NotThereError("404", stage=Stage.METADATA)

versions = st.builds(
    Version,
    *[st.sampled_from([0, 1, 2, 3, 30])] * 3,
    prerelease=st.sampled_from(["", "", "rc1", "rc.1"]),
    metadata=st.sampled_from(["", "", "5", "build.5"]),
)
types = st.sampled_from(["widget", "widgets", "widge", "widget-beta", "w", "other"])
neutral = st.sampled_from(["README.md", "LICENSE", "sbom.spdx.json", "plugin.zip", "terraform-provider-widget.zip"])


def build_release(address: ProviderAddress, version: Version = VERSION, **parts: object) -> FetchedRelease:
    values = {"ref": REF, "address": address, "version": version, "settings": ClientSettings()} | parts
    return FetchedRelease(**values)  # type: ignore[arg-type]


def downloaded(zh: Hash, h1: Hash) -> PackageEvidence:
    package = InspectedPackage(zh=zh, size=7, facts=archive_facts(h1, h1), archive_error=None)
    return PackageEvidence(package=package, location="https://example.test/package.zip")


def build_evidence(release: FetchedRelease, *platforms: Platform) -> Evidence:
    audit = Audit(address=release.address, version=release.version, source_answers=(release.build_result(),))
    return Evidence(audit, frozenset(platforms))


def to_asset_version(version: Version) -> str:
    """Replace `+` as code hosts do in asset names. The result may equal another version."""
    return str(version).replace("+", ".")


@with_fewer_examples
@given(st.data(), types, versions, types, versions)
def test_replayed_checksums_of_other_release_confirm_nothing(
    data: st.DataObject, type_name: str, version: Version, other_type: str, other: Version
) -> None:
    assume((type_name, version) != (other_type, other))
    assume(type_name != other_type or str(other) != to_asset_version(version))
    stem = data.draw(st.sampled_from([f"{other_type}_{other}", f"{other_type}_v{other}"]))
    directory = data.draw(st.sampled_from(["", "./", "dist/"]))
    name = f"{directory}terraform-provider-{stem}_linux_amd64.zip"
    extra_files = data.draw(st.lists(neutral, max_size=2))
    prefix = f"terraform-provider-{type_name}_{version}"
    if data.draw(st.booleans()):
        extra_files.append(f"{prefix}_manifest.json")
    lines = [f"{LINUX_ZH.value}  {name}", *(f"{OTHER_ZH.value}  {extra}" for extra in extra_files)]
    text = "".join(f"{line}\n" for line in data.draw(st.permutations(lines)))
    address = ProviderAddress.parse(f"example.test/acme/{type_name}")
    listed = replace(signed_sums(text), address=address, version=version)
    filename = data.draw(st.sampled_from([name, f"{prefix}_linux_amd64.zip", *extra_files]))
    response = replace(package_response(filename=filename), type_name=type_name, version=version)
    release = build_release(
        address,
        version,
        announced=frozenset({LINUX}),
        responses={LINUX: response},
        checksums={} if response.is_mismatched else {LINUX: listed},
        downloads={} if response.is_mismatched else {LINUX: downloaded(LINUX_ZH, LINUX_H1)},
        checked={LINUX: None},
    )
    evidence = build_evidence(release, LINUX)
    for hash_ in EVERY_HASH:
        assert evaluate_locked_hash(hash_, evidence).verdict is not Verdict.CONFIRMED


def claims(platforms: st.SearchStrategy[Platform]) -> st.SearchStrategy[UnsignedPackages]:
    """Generate an unsigned `packages` object for the platforms."""
    hashes = st.lists(st.sampled_from(EVERY_HASH), max_size=3, unique=True).map(tuple)
    return st.dictionaries(platforms, hashes, max_size=4).map(
        lambda by_platform: UnsignedPackages(
            claims=tuple(
                PackageClaim(platform=platform, hashes=listed, size=7) for platform, listed in by_platform.items()
            )
        )
    )


extras = st.one_of(
    st.just(ExtraHashes()),
    st.lists(st.sampled_from(EVERY_HASH), max_size=3).map(lambda flat: ExtraHashes(flat=tuple(flat))),
    st.sampled_from(EVERY_HASH).map(lambda h1: ExtraHashes(by_zh=((OTHER_ZH, (h1,)), (LINUX_ZH, (h1,))))),
)
PLANTED_LINE: Final = f"{OTHER_ZH.value}  terraform-provider-widget_1.0.0_plan9_amd64.zip\n"
_CHECKSUM_RESULTS: Final[tuple[SignedSums | SourceError, ...]] = (
    signed_sums(),
    signed_sums(PLANTED_LINE, key_evaluation(SignatureState.BAD)),
    signed_sums(PLANTED_LINE, key_evaluation(SignatureState.UNKNOWN_ISSUER)),
    unsigned_sums(PLANTED_LINE),
    unsigned_sums(f"{OTHER_ZH.value}  plugin.zip\n"),
    DOWN,
)
checksum_results = st.sampled_from(_CHECKSUM_RESULTS)
ADDRESSES: Final = st.sampled_from([WIDGET, WIDGET_ON_DEFAULT])


def build_signed_release(address: ProviderAddress, **overrides: Any) -> FetchedRelease:
    """Return a release with complete signed checksums and a downloaded Linux package."""
    return build_release(
        address,
        announced=frozenset({LINUX, DARWIN}),
        responses={LINUX: package_response(**overrides)},
        checksums={LINUX: replace(signed_sums(), address=address)},
        downloads={LINUX: downloaded(LINUX_ZH, LINUX_H1)},
        checked={LINUX: None},
    )


@st.composite
def extended_releases(draw: st.DrawFn, address: ProviderAddress) -> FetchedRelease:
    """Generate the signed release plus unsigned claims and invented platforms with arbitrary responses."""
    release = build_signed_release(
        address, packages=draw(claims(st.sampled_from((LINUX, DARWIN, *MADE_UP)))), extra=draw(extras)
    )
    release.announced = draw(st.sampled_from([None, release.announced, frozenset({LINUX, DARWIN, PLAN9})]))
    for platform in draw(st.lists(st.sampled_from(MADE_UP), unique=True)):
        filename = draw(st.sampled_from(["", "plugin.zip", "terraform-provider-widget_1.0.0_linux_amd64.zip"]))
        package = package_response(platform, shasum=OTHER_ZH.value, packages=draw(claims(st.sampled_from(MADE_UP))))
        if filename:
            package = replace(package, metadata=replace(package.metadata, filename=filename))
        responses: tuple[PackageResponse | SourceError, ...] = (package, DOWN, ABSENT)
        response = draw(st.sampled_from(responses))
        if isinstance(response, SourceError):
            release.add_response(platform, response, checksums=None)
            continue
        listed: SignedSums | SourceError = draw(checksum_results)
        if isinstance(listed, SignedSums):
            release.add_response(platform, response, replace(listed, address=address))
            release.add_check(platform, downloaded(OTHER_ZH, OTHER_H1))
        else:
            release.add_response(platform, response, listed)
    return release


@with_fewer_examples
@given(st.data(), ADDRESSES)
def test_unsigned_claims_never_override_signed_checksums(data: st.DataObject, address: ProviderAddress) -> None:
    before, release = build_evidence(build_signed_release(address), LINUX), data.draw(extended_releases(address))
    after = build_evidence(release, LINUX)
    recorded = predict_recorded_hashes(after.audit, settings=release.settings, platforms=frozenset({LINUX, *MADE_UP}))
    incomplete = bool(release.coverage.unresolved) or any(
        document.signature_rejection for document in release.coverage.documents
    )
    for hash_ in EVERY_HASH:
        old, new = evaluate_locked_hash(hash_, before).verdict, evaluate_locked_hash(hash_, after).verdict
        if new is Verdict.CONFIRMED:
            assert old is Verdict.CONFIRMED
        if old is Verdict.DISOWNED:
            assert new is (Verdict.UNCHECKED if incomplete else Verdict.DISOWNED)
    assert evaluate_unlocked_hash(OTHER_ZH, after, recorded=recorded.get(OTHER_ZH, "")).verdict is Verdict.OFFERED
    claimed = {
        claim.platform for answer in release.coverage.matching_responses for claim in answer.metadata.packages.claims
    }
    if claimed <= set(MADE_UP):
        assert evaluate_unlocked_hash(OTHER_H1, after, recorded=recorded.get(OTHER_H1, "")).verdict is Verdict.OFFERED


@with_fewer_examples
@given(st.data(), ADDRESSES, st.sampled_from(MADE_UP))
def test_failing_invented_platform_never_makes_hash_confirmed_or_new(
    data: st.DataObject, address: ProviderAddress, platform: Platform
) -> None:
    release = data.draw(extended_releases(address))
    before = build_evidence(release, LINUX)
    platforms = frozenset({LINUX, *MADE_UP})
    recorded = predict_recorded_hashes(before.audit, settings=release.settings, platforms=platforms)
    for by_platform in (release.checksums, release.downloads, release.checked):
        by_platform.pop(platform, None)
    release.add_response(platform, DOWN, checksums=None)
    after = build_evidence(release, LINUX)
    recorded_after = predict_recorded_hashes(after.audit, settings=release.settings, platforms=platforms)
    for hash_ in EVERY_HASH:
        if evaluate_locked_hash(hash_, after).verdict is Verdict.CONFIRMED:
            assert evaluate_locked_hash(hash_, before).verdict is Verdict.CONFIRMED
        if evaluate_unlocked_hash(hash_, after, recorded=recorded_after.get(hash_, "")).verdict is Verdict.NEW:
            assert evaluate_unlocked_hash(hash_, before, recorded=recorded.get(hash_, "")).verdict is Verdict.NEW
