"""Deterministic OCI mirror results for fake releases."""

import hashlib
from collections.abc import Sequence

from msgspec.structs import replace

from fakes.lock_files import HEADER, HOST, World, block, signed
from fakes.releases import Release, audit, facts, release
from lockwarden.core.authentication.evidence.observations import (
    Basis,
    ComputedLocally,
    Document,
    ListedByMirror,
    Observation,
)
from lockwarden.core.authentication.evidence.source_answers import (
    OciChain,
    Outcome,
    SourceKind,
    SourceRef,
    SourceResult,
)
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

OCI = SourceRef(
    id="registry.example.test",
    kind=SourceKind.OCI_MIRROR,
    location="oci://registry.example.test/providers/{namespace}/{type}",
)
CREDENTIALS = "auths in /home/ada/.docker/config.json"
WIDGET = release(f"{HOST}/acme/widget", "1.4.0", platforms=("linux_amd64", "darwin_arm64"))


def digest(text: str) -> str:
    return f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"


def chain(provider: Release, platform: str) -> OciChain:
    """Return the digest chain from the tag to a platform's package."""
    return OciChain(
        repository=f"registry.example.test/providers/{provider.address.namespace}/{provider.address.type}",
        tag=str(provider.version),
        index_digest=digest(f"index of {provider.address}"),
        platform=Platform.parse(platform),
        manifest_digest=digest(f"manifest of {provider.address} for {platform}"),
        layer_digests=(provider.zh(platform).text.replace("zh:", "sha256:"),),
        credentials=CREDENTIALS,
    )


def blob_url(oci_chain: OciChain) -> str:
    return f"https://{oci_chain.repository.replace('/', '/v2/', 1)}/blobs/{oci_chain.layer_digests[0]}"


def oci_mirror(provider: Release, *, downloaded: Sequence[str] = (), listed: Sequence[str] = ()) -> SourceResult:
    """Return a mirror result with `downloaded` packages hashed and `listed` packages known only by digest."""
    observations: list[tuple[Hash, Observation]] = []
    for name in (*downloaded, *listed):
        oci_chain = chain(provider, name)
        manifest = Document(
            name=f"manifest for {name}",
            url=f"https://{oci_chain.repository.replace('/', '/v2/', 1)}/manifests/{oci_chain.manifest_digest}",
            sha256=oci_chain.manifest_digest.removeprefix("sha256:"),
        )
        claim = ListedByMirror(source=OCI.id, document=manifest, platform=oci_chain.platform)
        observations.append((provider.zh(name), claim))
    for name in downloaded:
        oci_chain = chain(provider, name)
        assert oci_chain.platform is not None
        observation = ComputedLocally(
            source=OCI.id,
            platform=oci_chain.platform,
            basis=Basis.BLOB,
            location=blob_url(oci_chain),
            package_zh=provider.zh(name),
        )
        observations += [
            (provider.zh(name), observation),
            (provider.h1(name), replace(observation, basis=Basis.ARCHIVE)),
        ]
    return SourceResult(
        source=OCI,
        outcome=Outcome.ANSWERED,
        observations=tuple(observations),
        packages=tuple(
            replace(facts(provider, name, promised=True), location=blob_url(chain(provider, name)))
            for name in downloaded
        ),
        platforms=frozenset(provider.platforms),
        chains=tuple(chain(provider, name) for name in (*downloaded, *listed)),
    )


def through_oci() -> World:
    """Return one provider audited only through an OCI mirror."""
    linux, darwin = "linux_amd64", "darwin_arm64"
    text = HEADER + block(str(WIDGET.address), "1.4.0", [*signed(WIDGET), WIDGET.h1(linux)], constraints="~> 1.4")
    result = oci_mirror(WIDGET, downloaded=[linux], listed=[darwin])
    return World(text.encode(), (audit(WIDGET, result),))
