"""Create cosign signatures in both layouts and serve the referrers API."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from builders.cosign import BUNDLE_TYPE, SIMPLE_TYPE, PrivateKey, bundle, layer_annotations, payload, statement, text
from contract.oci.kinds import CONFIG, Json, MemoryRepository, image, index
from servers.https import Respond
from servers.oci_registry import OCI_INDEX, OCI_MANIFEST

from lockwarden.demo.world import Response


def digest_hex(descriptor: Json) -> str:
    return str(descriptor["digest"]).removeprefix("sha256:")


def sign_legacy(repo: MemoryRepository, descriptor: Json, *keys: PrivateKey, over: bytes | None = None) -> None:
    """Add a `.sig` tag with one layer per signer."""
    signed = payload(descriptor["digest"]) if over is None else over
    layers = [{**repo.blob(signed, SIMPLE_TYPE), "annotations": layer_annotations(key, signed)} for key in keys]
    document = image(repo.blob(b"{}", CONFIG), layers)
    repo.manifest(document, OCI_MANIFEST, f"sha256-{digest_hex(descriptor)}.sig")


def sign_with_bundle(repo: MemoryRepository, descriptor: Json, key: PrivateKey, **changes: Any) -> Json:
    """Attach a Sigstore bundle signed by `key` and return its referrer descriptor."""
    return attach_bundle(repo, descriptor, bundle(key, statement(descriptor["digest"])), **changes)


def attach_bundle(repo: MemoryRepository, descriptor: Json, value: Json, **changes: Any) -> Json:
    """Attach any Sigstore bundle and return its referrer descriptor."""
    layer = repo.blob(text(value), BUNDLE_TYPE)
    subject = {name: descriptor[name] for name in ("mediaType", "digest", "size")}
    document = {**image(repo.empty(), [layer], BUNDLE_TYPE), "subject": subject, **changes}
    return repo.manifest(document, OCI_MANIFEST, artifactType=BUNDLE_TYPE)


def add_referrers_tag(repo: MemoryRepository, descriptor: Json, *referrers: Json) -> None:
    """Add the fallback tag used with registries that lack the referrers API."""
    repo.manifest(index(list(referrers), ""), OCI_INDEX, f"sha256-{digest_hex(descriptor)}")


@dataclass
class WithReferrers:
    """Adds the referrers API to another registry."""

    upstream: Respond
    listed: Mapping[str, Sequence[Json]] = field(default_factory=dict)
    """Referrer descriptors by subject digest."""
    page: int = 1000
    """The page size."""

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        bare, _, query = path.partition("?")
        name, separator, digest = bare.partition("/referrers/")
        if not separator:
            return self.upstream(host, path, headers)
        start = int(query.removeprefix("from=") or 0)
        entries = self.listed.get(digest, [])
        body = json.dumps(index(list(entries[start : start + self.page]), "")).encode()
        more = start + self.page < len(entries)
        link = (("Link", f'<{name}/referrers/{digest}?from={start + self.page}>; rel="next"'),) if more else ()
        return Response(headers=(("Content-Type", OCI_INDEX), *link), body=body)
