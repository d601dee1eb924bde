"""Builders for policies, approvals and base revisions, with defaults for irrelevant fields."""

from collections.abc import Iterable, Sequence
from datetime import UTC, date, datetime

from builders.audits import (
    ADDRESS,
    DARWIN,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    VERSION,
    computed,
    make_source_result,
    package,
    reported,
    signed,
    zh,
    zh_list,
)
from builders.audits import h1 as h1_of
from lockwarden.core.authentication.evidence.observations import Document, Observation
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.trust.policy.model import Policy, PolicyRequirement, Rule, TrustedKey, TrustedMirror
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.versions import Version

POLICY = ".lockwarden.hcl"
STRANGER = "FEDCBA9876543210FEDCBA9876543210FEDCBA98"
"""Fingerprint of a key that the default policy does not trust."""
TODAY = date(2026, 6, 1)
EVERYTHING = "*/*/*"
LINUX_SUMS = Document(name="SHA256SUMS", url="https://registry.example.test/linux/SHA256SUMS", sha256="7" * 64)
DARWIN_SUMS = Document(name="SHA256SUMS", url="https://registry.example.test/darwin/SHA256SUMS", sha256="8" * 64)


def key(
    fingerprint: str = FINGERPRINT, *, line: int = 1, owner: str = "Example Releases", providers: str = EVERYTHING
) -> TrustedKey:
    """A `signing_key` block."""
    return TrustedKey(
        rule=Rule(POLICY, line),
        fingerprint=fingerprint,
        owner=owner,
        providers=(ProviderPattern.parse(providers),),
    )


def mirror(
    location: str = MIRROR.location, *, trusted: bool = True, line: int = 6, providers: str = EVERYTHING
) -> TrustedMirror:
    """A `mirror` block."""
    return TrustedMirror(
        rule=Rule(POLICY, line), location=location, trusted=trusted, providers=(ProviderPattern.parse(providers),)
    )


def requirement(
    *,
    signed: bool = False,
    platforms: Iterable[Platform] = (),
    schemes: Iterable[str] = (),
    hosts: Iterable[str] | None = None,
    namespaces: Iterable[str] | None = None,
    line: int = 11,
    providers: str = EVERYTHING,
) -> PolicyRequirement:
    """A `require` block."""
    return PolicyRequirement(
        rule=Rule(POLICY, line),
        providers=(ProviderPattern.parse(providers),),
        signed=signed,
        platforms=frozenset(platforms),
        schemes=frozenset(schemes),
        hosts=None if hosts is None else frozenset(hosts),
        namespaces=None if namespaces is None else frozenset(namespaces),
    )


def policy(*rules: TrustedKey | TrustedMirror | PolicyRequirement) -> Policy:
    """A policy file with these blocks."""
    return Policy(
        path=POLICY,
        keys=tuple(rule for rule in rules if isinstance(rule, TrustedKey)),
        mirrors=tuple(rule for rule in rules if isinstance(rule, TrustedMirror)),
        requirements=tuple(rule for rule in rules if isinstance(rule, PolicyRequirement)),
    )


def approval(
    *hashes: Hash,
    address: ProviderAddress = ADDRESS,
    version: Version = VERSION,
    until: date | None = None,
    line: int = 1,
) -> Approval:
    """An `approval` block."""
    return Approval(
        path=".lockwarden/approvals.hcl",
        line=line,
        address=address,
        version=version,
        hashes=frozenset(hashes),
        verdict=ApprovalVerdict.parse("unexplained"),
        signers=(),
        by="Ann <ann@example.test>",
        at=datetime(2026, 5, 20, 9, 30, tzinfo=UTC),
        reason="built in house",
        until=until,
    )


def base(lock_file: LockFile | None, *audits: Audit, name: str = "origin/main") -> BaseSide:
    """The lock file at a base revision."""
    return BaseSide(name=name, commit="a" * 40, lock_file=lock_file, audits=audits)


def signed_document(document: Document, signers: Sequence[str], *platforms: Platform) -> list[tuple[Hash, Observation]]:
    """Return the observations for a checksums file that lists these platforms and has these signers."""
    observations: list[tuple[Hash, Observation]] = []
    for platform in platforms:
        observations += [
            (zh(str(platform)), signed(platform, fingerprint=signer, document=document)) for signer in signers
        ]
        observations.append((zh(str(platform)), reported(platform, document=document)))
    return observations


def download_observations(*platforms: Platform, refused: str = "") -> list[tuple[Hash, Observation]]:
    """Return the hashes computed from the origin's packages for these platforms."""
    return [
        (make(str(platform)), computed(platform, package_zh=zh(str(platform)), refused=refused))
        for platform in platforms
        for make in (zh, h1_of)
    ]


def two_documents(linux_signers: Sequence[str], darwin_signers: Sequence[str], *downloaded: Platform) -> SourceResult:
    """An origin with a separate SHA256SUMS for each of two platforms."""
    return make_source_result(
        ORIGIN,
        *signed_document(LINUX_SUMS, linux_signers, LINUX),
        *signed_document(DARWIN_SUMS, darwin_signers, DARWIN),
        *download_observations(*downloaded),
        platforms=[LINUX, DARWIN],
        packages=[package(platform, zh=zh(str(platform)), h1=h1_of(str(platform))) for platform in downloaded],
        lists=[
            zh_list(
                zh(str(LINUX)),
                zh(str(DARWIN)),
                documents=(LINUX_SUMS, DARWIN_SUMS),
                signers=[*linux_signers, *darwin_signers],
                authenticated=bool(linux_signers) and bool(darwin_signers),
            )
        ],
    )


def signed_by(*signers: str, downloaded: Iterable[Platform] = (), listed_too: Iterable[Platform] = ()) -> SourceResult:
    """An origin with one checksums file signed by all these keys. With no keys, it is accepted unsigned."""
    fetched = tuple(downloaded)
    platforms = (*fetched, *listed_too)
    origin_document = signed_document(LINUX_SUMS, signers, *platforms)
    return make_source_result(
        ORIGIN,
        *origin_document,
        *download_observations(*fetched),
        platforms=platforms,
        packages=[
            package(platform, zh=zh(str(platform)), h1=h1_of(str(platform)), promised=[zh(str(platform))])
            for platform in fetched
        ],
        lists=[
            zh_list(
                *(zh(str(platform)) for platform in platforms),
                documents=(LINUX_SUMS,),
                signers=signers,
                authenticated=bool(signers),
            )
        ],
    )
