"""Fuzz targets for OCI registry response bodies and headers."""

from collections.abc import Coroutine, Mapping
from types import MappingProxyType
from typing import Any

import httpx

from fuzzing.oracle import ensure
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.oci.documents import Descriptor, read_image, read_image_config, read_index
from lockwarden.core.sources.oci.error_responses import describe_response, is_not_found, parse_registry_errors
from lockwarden.core.sources.oci.pagination import parse_next_link
from lockwarden.core.sources.oci.realms import (
    MAX_CHALLENGES,
    can_receive_credentials,
    find_realm_violation,
    parse_challenges,
    parse_realm,
)
from lockwarden.core.sources.oci.tags import TagList
from lockwarden.core.sources.oci.tokens import TokenRequest, fetch_token
from lockwarden.core.values.errors import SourceError, Stage
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.oci_references import Digest

_REGISTRY = httpx.URL("https://registry.example.test/v2/")
_REQUEST = TokenRequest(
    realm=httpx.URL("https://registry.example.test/token"), service="s", scope="repository:a:pull", plain_secrets=False
)


def oci_json(data: bytes) -> None:
    """Parse the data as each kind of OCI registry document."""
    for read in (read_index, read_image):
        try:
            manifest: Any = read(data)
        except BodyError:
            continue
        for descriptor in getattr(manifest, "manifests", ()) or getattr(manifest, "layers", ()):
            _check_descriptor(descriptor)
    try:
        config = read_image_config(data)
    except BodyError:
        pass
    else:
        ensure(all(config.get_label(name) is not None for name, _ in config.labels), "a label is found by its name")
    document = _document(data)
    ensure(all(len(error.message) <= 200 for error in parse_registry_errors(data)), "what a registry says is cut")
    ensure(
        describe_response(document).startswith(document.url) and is_not_found(document) in (True, False), "it is told"
    )
    _run_sync(fetch_token(_Http(document), _REQUEST, None, stage=Stage.CREDENTIALS))  # type: ignore[arg-type]
    tags = TagList.from_tags(tuple(data.decode("latin-1").split('"')))
    ensure({tag for group in tags.versions.values() for tag in group} <= set(tags.tags), "versions come from tags")


def oci_headers(data: bytes) -> None:
    """Parse the data as WWW-Authenticate and Link headers."""
    text = data.decode("latin-1")
    challenges = parse_challenges(text)
    ensure(len(challenges) <= MAX_CHALLENGES, "the number of challenges is bounded")
    parse_next_link(text)
    for challenge in challenges:
        realm = parse_realm(challenge.parameters.get("realm", ""))
        if realm is not None and not find_realm_violation(realm, _REGISTRY):
            ensure(realm.scheme == "https" and realm.host, "a token is asked for over TLS alone")
            if can_receive_credentials(realm, _REGISTRY, frozenset()):
                ensure(realm.host == "registry.example.test", "credentials stay with the registry")


def _check_descriptor(descriptor: Descriptor) -> None:
    ensure(descriptor.size >= 0, "a size is not negative")
    try:
        digest = Digest.parse(descriptor.digest)
    except ValueError:
        return
    ensure(str(digest) == descriptor.digest, "a digest is kept as it is written")


class _Http:
    """A fake HTTP client that returns the same document for every request."""

    def __init__(self, document: HttpDocument) -> None:
        self._document = document

    async def get_document(self, *_: object, **__: object) -> HttpDocument:
        return self._document


def _document(body: bytes) -> HttpDocument:
    headers: Mapping[str, str] = MappingProxyType({})
    return HttpDocument(
        url="https://registry.example.test/v2/a",
        status=200,
        content_type="application/json",
        headers=headers,
        body=body,
        sha256="",
        redirects=(),
        credentials_sent=False,
    )


def _run_sync[T](coroutine: Coroutine[Any, Any, T]) -> T | None:
    """Run a coroutine that never suspends. Return None if it raises SourceError."""
    try:
        coroutine.send(None)
    except StopIteration as stop:
        value: T = stop.value
        return value
    except SourceError:
        return None
    raise AssertionError("it waited")
