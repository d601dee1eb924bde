"""Describe how an OCI tag resolves, through digests, to the layer whose digest is the `zh`."""

from collections.abc import Iterator

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Audit, OciChain, SourceResult
from lockwarden.core.values import Hash
from lockwarden.core.values.hashes import ZH


class ChainLayer(Struct, frozen=True, kw_only=True):
    digest: str
    zh: Hash | None
    """The matching `zh`, if the source reports it. None for a layer that is not an archive."""


def list_chain_layers(result: SourceResult, chain: OciChain) -> tuple[ChainLayer, ...]:
    hashes = {hash_.text: hash_ for hash_, _ in result.observations}
    return tuple(
        ChainLayer(digest=digest, zh=hashes.get(f"{ZH}:{digest.removeprefix('sha256:')}"))
        for digest in chain.layer_digests
    )


def find_oci_chains(audit: Audit, hash_: Hash) -> tuple[tuple[SourceResult, OciChain], ...]:
    """Return the chains that resolve to a package with this hash, in source order."""
    return tuple(
        (result, chain)
        for result in audit.source_answers
        for chain in result.chains
        if any(
            observed_hash == hash_ and chain.platform == observation.platform
            for observed_hash, observation in result.observations
        )
    )


def format_token_hosts(result: SourceResult) -> str:
    """List the hosts that received the source's token, if any."""
    return ", ".join(result.token_hosts)


def describe_chain_steps(result: SourceResult, chain: OciChain) -> Iterator[tuple[str, str]]:
    """Yield a label and value for each resolved step, followed by the credentials source."""
    yield "tag", f"{chain.repository}:{chain.tag}"
    if chain.index_digest and chain.index_digest != chain.manifest_digest:
        yield ("index" if chain.manifest_digest else "resolves to"), chain.index_digest
    if chain.manifest_digest:
        yield "manifest", chain.manifest_digest
    for layer in list_chain_layers(result, chain):
        yield ("layer" if layer.zh is None else "layer = zh"), layer.digest
    if chain.credentials:
        yield "credentials", chain.credentials
