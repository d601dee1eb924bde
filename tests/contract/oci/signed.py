"""Create cosign signatures in both layouts and serve the referrers API."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from builders.cosign import BUNDLE_TYPE, SIMPLE_TYPE, Private, bundle, layer_annotations, payload, statement, text
from contract.oci.kinds import CONFIG, Json, Shelf, image, index
from servers.https import Respond
from servers.oci_registry import OCI_INDEX, OCI_MANIFEST

from lockwarden.demo.world import Response


def hexadecimal(about: Json) -> str:
    return str(about["digest"]).removeprefix("sha256:")


def sign_old(shelf: Shelf, about: Json, *keys: Private, over: bytes | None = None) -> None:
    """Add a `.sig` tag with one layer per signer."""
    signed = payload(about["digest"]) if over is None else over
    layers = [{**shelf.blob(signed, SIMPLE_TYPE), "annotations": layer_annotations(key, signed)} for key in keys]
    document = image(shelf.blob(b"{}", CONFIG), layers)
    shelf.manifest(document, OCI_MANIFEST, f"sha256-{hexadecimal(about)}.sig")


def sign_new(shelf: Shelf, about: Json, key: Private, **changes: Any) -> Json:
    """Attach a Sigstore bundle signed by `key` and return its referrer descriptor."""
    return refer(shelf, about, bundle(key, statement(about["digest"])), **changes)


def refer(shelf: Shelf, about: Json, value: Json, **changes: Any) -> Json:
    """Attach any Sigstore bundle and return its referrer descriptor."""
    layer = shelf.blob(text(value), BUNDLE_TYPE)
    subject = {name: about[name] for name in ("mediaType", "digest", "size")}
    document = {**image(shelf.empty(), [layer], BUNDLE_TYPE), "subject": subject, **changes}
    return shelf.manifest(document, OCI_MANIFEST, artifactType=BUNDLE_TYPE)


def list_by_tag(shelf: Shelf, about: Json, *referrers: Json) -> None:
    """Add the fallback tag used with registries that lack the referrers API."""
    shelf.manifest(index(list(referrers), ""), OCI_INDEX, f"sha256-{hexadecimal(about)}")


@dataclass
class WithReferrers:
    """Adds the referrers API to another registry."""

    behind: Respond
    listed: Mapping[str, Sequence[Json]] = field(default_factory=dict)
    """Referrer descriptors by subject digest."""
    page: int = 1000
    """The page size."""

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        bare, _, query = path.partition("?")
        name, separator, digest = bare.partition("/referrers/")
        if not separator:
            return self.behind(host, path, headers)
        start = int(query.removeprefix("from=") or 0)
        entries = self.listed.get(digest, [])
        body = json.dumps(index(list(entries[start : start + self.page]), "")).encode()
        more = start + self.page < len(entries)
        link = (("Link", f'<{name}/referrers/{digest}?from={start + self.page}>; rel="next"'),) if more else ()
        return Response(headers=(("Content-Type", OCI_INDEX), *link), body=body)
