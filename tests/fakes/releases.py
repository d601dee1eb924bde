"""Builders for deterministic fake releases, source results and audits."""

import base64
import hashlib
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from lockwarden.core.authentication.evidence.observations import (
    Basis,
    ComputedLocally,
    Document,
    ListedByMirror,
    ListShape,
    Observation,
    ReportedByRegistry,
    SignedBy,
)
from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    DocumentSignature,
    HashList,
    Outcome,
    PackageFacts,
    SourceKind,
    SourceRef,
    SourceResult,
)
from lockwarden.core.authentication.keys.signing_keys import (
    Conclusion,
    ConclusionKind,
    KeyEvaluation,
    KeySeen,
    KeyState,
    SignatureState,
)
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.versions import Version

DIRECT = SourceRef(id="direct", kind=SourceKind.DIRECT, location="direct")
MIRROR = SourceRef(
    id="mirror.example.test", kind=SourceKind.NETWORK_MIRROR, location="https://mirror.example.test/providers/"
)
FINGERPRINT = "6A1B5E0C9D27F384AA10B7C3FCAC63569E8F3F24"
SIGNED_AT = datetime(2026, 3, 14, 9, 30, tzinfo=UTC)
FIVE = ("linux_amd64", "darwin_arm64", "windows_amd64", "linux_arm64", "darwin_amd64")


def zh(name: str) -> Hash:
    """Derive a zh hash from a name."""
    return Hash(f"zh:{hashlib.sha256(name.encode()).hexdigest()}")


def h1(name: str) -> Hash:
    """Derive an h1 hash from a name."""
    return Hash(f"h1:{base64.b64encode(hashlib.sha256(f'h1 {name}'.encode()).digest()).decode()}")


def key(fingerprint: str = FINGERPRINT, user_id: str = "Example Releases <releases@example.test>") -> KeySeen:
    return KeySeen(
        fingerprint=fingerprint,
        key_id=fingerprint[-16:],
        user_ids=(user_id,),
        algorithm="ed25519",
        created=datetime(2024, 1, 2, tzinfo=UTC),
        expires=datetime(2031, 1, 2, tzinfo=UTC),
        state=KeyState.VALID,
    )


@dataclass(frozen=True, kw_only=True)
class Release:
    """A fake provider release whose hashes are derived from its address and version."""

    address: ProviderAddress
    version: Version
    platforms: tuple[Platform, ...]
    key: KeySeen
    signed: bool = True

    def name(self, platform: Platform, *, build: str = "") -> str:
        """Return the name that a package's hashes are derived from."""
        return f"{self.address}_{self.version}_{platform}{build}"

    def zh(self, platform: str, *, build: str = "") -> Hash:
        return zh(self.name(Platform.parse(platform), build=build))

    def h1(self, platform: str, *, build: str = "") -> Hash:
        return h1(self.name(Platform.parse(platform), build=build))

    @property
    def manifest(self) -> Hash:
        """The zh hash of manifest.json, which SHA256SUMS also lists."""
        return zh(f"{self.address}_{self.version}_manifest.json")

    @property
    def sums(self) -> Document:
        """The SHA256SUMS document."""
        name = f"terraform-provider-{self.address.type}_{self.version}_SHA256SUMS"
        return Document(
            name="SHA256SUMS",
            url=f"https://releases.example.test/{name}",
            sha256=hashlib.sha256(name.encode()).hexdigest(),
        )


def release(address: str, version: str, *, platforms: Sequence[str] = FIVE, signing: KeySeen | None = None) -> Release:
    return Release(
        address=ProviderAddress.parse(address),
        version=Version.parse(version),
        platforms=tuple(Platform.parse(platform) for platform in platforms),
        key=signing or key(),
    )


def origin(provider: Release, *, downloaded: Sequence[str] = (), failed: Sequence[str] = ()) -> SourceResult:
    """Return an origin registry result with signed checksums and the given downloads."""
    observations: list[tuple[Hash, Observation]] = []
    listed = [
        (
            provider.zh(str(target)),
            target,
            f"terraform-provider-{provider.address.type}_{provider.version}_{target}.zip",
        )
        for target in provider.platforms
    ]
    for line, (hash_, platform, file_name) in enumerate([*listed, (provider.manifest, None, "manifest.json")], 1):
        observations += _build_observations(provider, hash_, platform, file_name, line)
    packages = []
    for name in downloaded:
        observations += computed(provider, name, DIRECT)
        packages.append(facts(provider, name, promised=True))
    packages += [
        PackageFacts(
            platform=Platform.parse(name), outcome=Outcome.NO_ANSWER, detail="the server answered 503 three times"
        )
        for name in failed
    ]
    hashes = frozenset(hash_ for hash_, _, _ in listed) | {provider.manifest}
    signers = frozenset({provider.key.fingerprint})
    zh_list = HashList(
        scheme="zh", documents=(provider.sums,), hashes=hashes, complete=True, authenticated=True, signers=signers
    )
    return SourceResult(
        source=DIRECT,
        outcome=Outcome.ANSWERED,
        observations=tuple(observations),
        packages=tuple(packages),
        platforms=frozenset(provider.platforms),
        lists=(zh_list,),
        signatures=(_signature(provider),),
        keys=(provider.key,),
    )


def _signature(provider: Release) -> DocumentSignature:
    evaluation = KeyEvaluation(
        position=0,
        state=SignatureState.GOOD,
        keys=(provider.key,),
        fingerprint=provider.key.fingerprint,
        signing_fingerprint=provider.key.fingerprint,
        signed_at=SIGNED_AT,
        valid_when_signed=True,
    )
    accepted = Conclusion(kind=ConclusionKind.ACCEPTED, key_id=provider.key.key_id)
    issuers = (provider.key.fingerprint,)
    return DocumentSignature(document=provider.sums, judgements=(evaluation,), issuers=issuers, conclusion=accepted)


def _build_observations(
    provider: Release, hash_: Hash, platform: Platform | None, file_name: str, line: int
) -> list[tuple[Hash, Observation]]:
    signed = SignedBy(
        source=DIRECT.id,
        document=provider.sums,
        line=line,
        file_name=file_name,
        platform=platform,
        fingerprint=provider.key.fingerprint,
        signing_fingerprint=provider.key.fingerprint,
        state=SignatureState.GOOD,
        valid_when_signed=True,
        signed_at=SIGNED_AT,
    )
    reported = ReportedByRegistry(
        source=DIRECT.id,
        document=provider.sums,
        shape=ListShape.SUMS,
        line=line,
        file_name=file_name,
        platform=platform,
    )
    return [(hash_, signed), (hash_, reported)]


def computed(provider: Release, platform: str, source: SourceRef, *, build: str = "") -> list[tuple[Hash, Observation]]:
    """Return the observations from hashing a package. A different `build` gives different hashes."""
    observation = ComputedLocally(
        source=source.id,
        platform=Platform.parse(platform),
        basis=Basis.ARCHIVE,
        location=f"https://{source.id.replace('direct', 'releases.example.test')}/"
        f"{provider.address.type}_{platform}.zip",
        package_zh=provider.zh(platform, build=build),
    )
    return [(provider.zh(platform, build=build), observation), (provider.h1(platform, build=build), observation)]


def facts(provider: Release, platform: str, *, build: str = "", promised: bool = False) -> PackageFacts:
    """Return the metadata of a downloaded package."""
    hashes = frozenset({provider.zh(platform, build=build)}) if promised else frozenset()
    return PackageFacts(
        platform=Platform.parse(platform),
        outcome=Outcome.ANSWERED,
        location=f"https://releases.example.test/{provider.address.type}_{platform}.zip",
        size=31_204_118,
        zh=provider.zh(platform, build=build),
        h1_archive=provider.h1(platform, build=build),
        h1_directory=provider.h1(platform, build=build),
        promised=hashes,
    )


def mirror(provider: Release, platform: str, *, build: str = "") -> SourceResult:
    """Return a network mirror result for one platform. Set `build` to differ from the origin's package."""
    index = Document(
        name=f"{provider.version}.json",
        url=f"{MIRROR.location}{provider.address}/{provider.version}.json",
        sha256=hashlib.sha256(str(provider.version).encode()).hexdigest(),
    )
    claim = ListedByMirror(source=MIRROR.id, document=index, platform=Platform.parse(platform))
    return SourceResult(
        source=MIRROR,
        outcome=Outcome.ANSWERED,
        observations=((provider.zh(platform, build=build), claim), *computed(provider, platform, MIRROR, build=build)),
        packages=(facts(provider, platform, build=build, promised=True),),
        platforms=frozenset({Platform.parse(platform)}),
    )


def silent(source: SourceRef, detail: str, *problems: Problem) -> SourceResult:
    """Return the result for an unreachable source."""
    return SourceResult(source=source, outcome=Outcome.NO_ANSWER, detail=detail, problems=problems)


def absent(source: SourceRef) -> SourceResult:
    """Return the result for a source that does not have the release."""
    return SourceResult(source=source, outcome=Outcome.NOT_THERE, detail="the mirror has no such provider")


def audit(provider: Release, *source_answers: SourceResult) -> Audit:
    return Audit(address=provider.address, version=provider.version, source_answers=source_answers)
