"""A real OCI registry (docker-registry) on loopback, with helpers for pushing to it.

Artifacts use the same layout as `oras` and `docker`. `TokenGate` adds token authentication like that of public
registries.
"""

import base64
import contextlib
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import threading
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tiers import report_missing_tool

from lockwarden.demo.world import JSON_TYPE, Response
from servers.https import Respond

USER, PASSWORD = "auditor", "s3cret-p"
_HTPASSWD = "auditor:$2y$04$2sprnDoBLvrcfvkb6KCv2efQkCcS0XMTYpd8MXQRK8yktJLOJckWK\n"
"""`PASSWORD` hashed with a low bcrypt cost."""
_MEMORY = Path("/dev/shm")
"""The registry syncs after every blob chunk, which takes a third of its time on a disk."""
_TOOLS = Path(__file__).parents[2] / "build" / "tools"
"""Where `scripts/optional_tools.sh` puts the program."""
_OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
"""On recent versions of Python, each new opener loads the system's certificates."""
_LISTENING = re.compile(r"listening on (?P<address>(?:127\.0\.0\.1|\[::1\]):[0-9]+)")
_FORWARDED_HEADERS = frozenset({"content-type", "docker-content-digest", "link", "www-authenticate", "location"})

OCI_INDEX = "application/vnd.oci.image.index.v1+json"
OCI_MANIFEST = "application/vnd.oci.image.manifest.v1+json"
DOCKER_LIST = "application/vnd.docker.distribution.manifest.list.v2+json"
DOCKER_MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"
PROVIDER = "application/vnd.opentofu.provider"
TARGET = "application/vnd.opentofu.provider-target"
MODULE = "application/vnd.opentofu.modulepkg"
EMPTY = {"mediaType": "application/vnd.oci.empty.v1+json", "size": 2}

Json = dict[str, Any]


def require_docker_registry() -> str:
    """Return the path to docker-registry. Skip the test if it is not installed."""
    program = shutil.which("docker-registry") or shutil.which("docker-registry", path=_TOOLS)
    if program is None:
        report_missing_tool("docker-registry")
    return program


def basic(user: str = USER, password: str = PASSWORD) -> str:
    """Return a Basic Authorization header value."""
    return f"Basic {base64.b64encode(f'{user}:{password}'.encode()).decode()}"


def compute_oci_digest(content: bytes, algorithm: str = "sha256") -> str:
    return f"{algorithm}:{hashlib.new(algorithm, content).hexdigest()}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Registry:
    """A running registry without TLS."""

    address: str
    """`HOST:PORT`, on 127.0.0.1 by default."""
    authorization: str = ""

    def request(
        self, method: str, path: str, body: bytes | None = None, headers: Mapping[str, str] | None = None
    ) -> Response:
        """Send a request with the owner's credentials. Error statuses are returned, not raised."""
        owner = {"Authorization": self.authorization} if self.authorization else {}
        return self._send(method, path, body, {**owner, **(headers or {})})

    def _send(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]) -> Response:
        url = path if path.startswith("http") else f"http://{self.address}{path}"
        request = urllib.request.Request(url, data=body, headers=dict(headers), method=method)
        try:
            with _OPENER.open(request, timeout=300) as reply:
                return Response(status=reply.status, headers=tuple(reply.headers.items()), body=reply.read())
        except urllib.error.HTTPError as error:
            with error:
                return Response(status=error.code, headers=tuple(error.headers.items()), body=error.read())

    def push_blob(self, repository: str, content: bytes) -> str:
        """Upload a blob and return its digest."""
        upload = self.request("POST", f"/v2/{repository}/blobs/uploads/", b"")
        assert upload.status == 202, upload
        location = next(value for name, value in upload.headers if name.lower() == "location")
        digest = compute_oci_digest(content)
        separator = "&" if "?" in location else "?"
        response = self.request(
            "PUT",
            f"{location}{separator}digest={urllib.parse.quote(digest)}",
            content,
            {"Content-Type": "application/octet-stream"},
        )
        assert response.status == 201, response
        return digest

    def push_manifest(self, repository: str, document: Json | bytes, media_type: str, tag: str = "") -> Json:
        """Upload a manifest by tag or digest and return its descriptor."""
        body = document if isinstance(document, bytes) else json.dumps(document).encode()
        digest = compute_oci_digest(body)
        response = self.request(
            "PUT", f"/v2/{repository}/manifests/{tag or digest}", body, {"Content-Type": media_type}
        )
        assert response.status == 201, response
        return {"mediaType": media_type, "digest": digest, "size": len(body)}

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        """Forward a request from a front-end server to the registry."""
        request_headers = {name: value for name, value in headers.items() if name in {"accept", "authorization"}}
        reply = self._send("GET", path, None, request_headers)
        reply_headers = tuple((name, value) for name, value in reply.headers if name.lower() in _FORWARDED_HEADERS)
        return Response(status=reply.status, headers=reply_headers, body=reply.body)


@contextlib.contextmanager
def running_registry(directory: Path, *, password: bool = False, host: str = "127.0.0.1") -> Iterator[Registry]:
    """Run a registry that stores its data in memory if possible, otherwise in `directory`.

    `password` enables Basic authentication. `host` is a loopback address, in brackets for IPv6.
    """
    (directory / "htpasswd").write_text(_HTPASSWD)
    data = tempfile.mkdtemp(prefix="lw-registry-", dir=_MEMORY if _MEMORY.is_dir() else directory)
    settings = {
        "version": "0.1",
        "log": {"level": "info", "accesslog": {"disabled": True}},
        "storage": {"filesystem": {"rootdirectory": data}, "delete": {"enabled": True}},
        "http": {"addr": f"{host}:0"},
    }
    if password:
        settings["auth"] = {"htpasswd": {"realm": "tests", "path": str(directory / "htpasswd")}}
    (directory / "config.yml").write_text(json.dumps(settings))  # JSON is YAML
    process = subprocess.Popen(
        [require_docker_registry(), "serve", str(directory / "config.yml")],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        stdin=subprocess.DEVNULL,
        text=True,
        env=os.environ | {"GOGC": "off", "GOMEMLIMIT": "256MiB"},
    )
    assert process.stdout is not None
    output: list[str] = []
    try:
        address = ""
        for line in process.stdout:
            output.append(line)
            if match := _LISTENING.search(line):
                address = match["address"]
                break
        assert address, "".join(output)
        reader = threading.Thread(target=process.stdout.read, daemon=True)  # keep the pipe drained
        reader.start()
        yield Registry(address=address, authorization=basic() if password else "")
    finally:
        process.terminate()
        process.wait(timeout=300)
        process.stdout.close()
        shutil.rmtree(data, ignore_errors=True)


@dataclass(slots=True, kw_only=True)
class TokenGate:
    """Require a repository-scoped bearer token before forwarding a request."""

    behind: Respond
    realm: str
    """The token endpoint URL. The gate serves `/token` on every host."""
    service: str = "tests"
    anonymous: bool = False
    """Whether tokens are issued without credentials."""
    names: tuple[str, ...] = ("token",)
    """Response fields that contain the token."""
    more: Mapping[str, Any] = field(default_factory=dict)
    """Additional response fields."""
    scheme: str = 'Bearer realm="{realm}",service="{service}",scope="{scope}"'
    issued: list[tuple[str, str]] = field(default_factory=list)
    """The (token, scope) pairs issued so far."""

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        bare, _, query = path.partition("?")
        if bare == "/token":
            return self._issue_token(urllib.parse.parse_qs(query), headers)
        scope = get_required_scope(bare)
        sent = headers.get("authorization", "")
        if not any(sent == f"Bearer {token}" and granted == scope for token, granted in self.issued):
            challenge = self.scheme.format(realm=self.realm, service=self.service, scope=scope)
            body = {"errors": [{"code": "UNAUTHORIZED", "message": "authentication required"}]}
            return Response(
                status=401,
                headers=(("WWW-Authenticate", challenge), ("Content-Type", JSON_TYPE)),
                body=json.dumps(body).encode(),
            )
        forwarded = {name: value for name, value in headers.items() if name != "authorization"}
        return self.behind(host, path, forwarded)

    def _issue_token(self, query: Mapping[str, Sequence[str]], headers: Mapping[str, str]) -> Response:
        sent = headers.get("authorization")
        if sent != basic() and not (self.anonymous and sent is None):
            return Response.from_json({"details": "incorrect username or password"}, status=401)
        scope = query.get("scope", [""])[0]
        token = f"token-{len(self.issued)}"
        self.issued.append((token, scope))
        return Response.from_json({**dict.fromkeys(self.names, token), **self.more})


def get_required_scope(path: str) -> str:
    match = re.fullmatch(r"/v2/(?P<name>.+)/(?:tags|manifests|blobs|referrers)/.*", path)
    return f"repository:{match['name']}:pull" if match else "registry:catalog:*"
