"""Inject the server faults listed in `tests/conformance/recorded_faults.json`."""

import gzip
import itertools
import json
import re
from collections.abc import Mapping
from typing import Any

from lockwarden.demo.world import Response
from servers.https import ConnectionFault, FaultMode, Respond

STAGES: Mapping[str, re.Pattern[str]] = {
    "versions": re.compile(r"^/v1/.*/versions$"),
    "metadata": re.compile(r"^/v1/.*/download/"),
    "sums": re.compile(r"SHA256SUMS$"),
    "signature": re.compile(r"SHA256SUMS\.sig$"),
    "package": re.compile(r"\.zip$"),
    "index": re.compile(r"/index\.json$"),
    "archives": re.compile(r"/\d+\.\d+\.\d+\.json$"),
    "mirrorpackage": re.compile(r"\.zip$"),
}
"""The request paths of each protocol stage, without the query string."""
OTHER_HOST = "elsewhere.example.test"
"""The target of cross-host redirects. It serves the same files."""
_MOVED = "/moved"


def with_fault(respond: Respond, *, stage: str, fault: str) -> Respond:
    """Wrap a handler to inject one fault at one protocol stage.

    Redirect targets respond normally, so following a redirect succeeds, except for the loop. The redirect to plain HTTP
    keeps the host name, so the test proxy rejects and records it.
    """
    count = itertools.count()

    def handle(host: str, path: str, headers: Mapping[str, str]) -> Response:
        bare = path.partition("?")[0]
        if bare.startswith(_MOVED):
            return respond(host, bare.removeprefix(_MOVED), headers)
        original = respond(host, path, headers)
        return _apply_fault(fault, original, host, bare, next(count)) if STAGES[stage].search(bare) else original

    return handle


def _apply_fault(fault: str, original: Response, host: str, path: str, attempt: int) -> Response:
    """Return the faulty response. `attempt` is the number of earlier requests for this stage."""
    if match := re.fullmatch(r"s(\d{3})", fault):
        return Response(
            status=int(match[1]), headers=original.headers, body=b"" if match[1] == "204" else original.body
        )
    if match := re.fullmatch(r"s?(\d{3})once", fault):
        return original if attempt else Response(status=int(match[1]), headers=(("Retry-After", "0"),))
    if fault.startswith("redirect"):
        return Response(status=302, headers=(("Location", _location(fault, host, path)),))
    match fault:
        case "html":
            return Response(headers=(("Content-Type", "text/html"),), body=b"<html><body>Sign in</body></html>")
        case "texttype":
            return Response(headers=(("Content-Type", "text/plain"),), body=original.body)
        case "notype":
            return Response(body=original.body)
        case "typewithcharset":
            return Response(headers=(("Content-Type", "application/json; charset=utf-8"),), body=original.body)
        case "truncated":
            raise ConnectionFault(FaultMode.CLOSE, response=original, after=len(original.body) // 2)
        case "reset":
            raise ConnectionFault(FaultMode.RESET)
        case "gzip":
            return Response(
                headers=(*original.headers, ("Content-Encoding", "gzip")), body=gzip.compress(original.body)
            )
    return Response(headers=original.headers, body=_corrupt_body(fault, original))


def _location(fault: str, host: str, path: str) -> str:
    match fault:
        case "redirect":
            return f"{_MOVED}{path}"
        case "redirectother":
            return f"https://{OTHER_HOST}{_MOVED}{path}"
        case "redirecthttp":
            return f"http://{host}{_MOVED}{path}"
        case "redirectloop":
            return path
        case "redirectnowhere":
            return "file:///etc/hostname"
    raise ValueError(f"no such fault: {fault}")


def _corrupt_body(fault: str, original: Response) -> bytes:
    match fault:
        case "empty":
            return b""
        case "badjson":
            return b'{"versions": ['
        case "array":
            return b"[]"
        case "trailing":
            return original.body + b"trailing"
        case "longer":
            return original.body + bytes(10)
        case "uppercasekeys":
            return _uppercase_keys(original)
    raise ValueError(f"no such fault: {fault}")


def _uppercase_keys(original: Response) -> bytes:
    """Uppercase the field names of a JSON body. Data keys and non-JSON bodies are unchanged."""
    if ("Content-Type", "application/json") not in original.headers:
        return original.body

    def convert(value: Any) -> Any:
        if isinstance(value, list):
            return [convert(item) for item in value]
        if isinstance(value, dict):
            return {name if _is_data(name) else name.upper(): convert(item) for name, item in value.items()}
        return value

    return json.dumps(convert(json.loads(original.body))).encode()


def _is_data(name: str) -> bool:
    """Return whether a key is a version, platform or hash rather than a protocol field."""
    return bool(re.fullmatch(r"\d+\.\d+\.\d+|(linux|darwin|windows)_\w+|zh:[0-9a-f]+", name))
