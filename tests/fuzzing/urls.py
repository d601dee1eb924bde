"""Fuzz target for validating and redacting server-supplied URLs."""

import httpx

from fuzzing.oracle import ensure
from lockwarden.core.sources.http.redirect_policy import resolve_redirect
from lockwarden.core.values.errors import SourceError, Stage
from lockwarden.core.values.urls.parsing import (
    get_url_host,
    is_local_address,
    is_loopback,
    redact_url,
    resolve_url,
    validate_request_url,
)

_BASE = "https://registry.example.test/v1/providers/acme/widget/"
_SECRET = "s3cr3t"
_NO_HOSTS: frozenset[str] = frozenset()


def url(data: bytes) -> None:
    """Treat the data as a request URL, a URL in a document and a redirect target."""
    text = data.decode("utf-8", "replace")
    redacted = redact_url(text)
    ensure(len(redacted) <= 301, "what is shown is short")
    if f":{_SECRET}@" in text and text.count(_SECRET) == 1 and "//" in text.partition(_SECRET)[0]:
        ensure(_SECRET not in redacted or not _has_user(text), "a password is not shown")
    for request_url in (_try_validate(text), _try_validate(_try_resolve(text))):
        if request_url is not None:
            _check_request_url(request_url)
    target = _try_redirect(text)
    if target is not None:
        _check_request_url(target)
        ensure(target.scheme == "https", "no redirect leads from https to http")
        ensure(not is_local_address(target.host), "no redirect leads into this machine")


def _check_request_url(request_url: httpx.URL) -> None:
    ensure(request_url.scheme == "https" or is_loopback(request_url.host), "only https is asked elsewhere")
    ensure(
        request_url.host and not request_url.userinfo and not request_url.fragment,
        "a URL that is asked has a host and no user",
    )
    ensure(get_url_host(request_url).isascii(), "a host is compared in its ASCII form")


def _has_user(text: str) -> bool:
    try:
        return bool(httpx.URL(text).userinfo)
    except httpx.InvalidURL:
        return False


def _try_validate(text: str) -> httpx.URL | None:
    try:
        return validate_request_url(text, stage=Stage.METADATA, insecure_hosts=_NO_HOSTS)
    except SourceError as error:
        once = text.count(_SECRET) == 1
        ensure(not once or _SECRET not in error.message or not _has_user(text), "a password is in no error")
        return None


def _try_resolve(text: str) -> str:
    try:
        return resolve_url(_BASE, text, stage=Stage.METADATA)
    except SourceError:
        return ""


def _try_redirect(text: str) -> httpx.URL | None:
    base = httpx.URL(_BASE)
    try:
        base.join(text)
    except httpx.InvalidURL:
        return None  # httpx rejects this redirect before Lockwarden sees it
    except ValueError:
        pass
    try:
        return resolve_redirect(base, text, stage=Stage.METADATA, insecure_hosts=_NO_HOSTS)
    except SourceError:
        return None
