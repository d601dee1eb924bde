"""Parse Docker-style registry credential files."""

import base64
import binascii
import json
from pathlib import Path

import msgspec
from msgspec import Struct

from lockwarden.core.sources.cli_config.parser.files import ON_DISK, ConfigFiles
from lockwarden.core.sources.cli_config.parser.reading import MAX_BYTES
from lockwarden.core.sources.cli_config.parser.repositories import RepositoryAddressError, RepositoryPrefix
from lockwarden.core.sources.cli_config.parser.settings import BasicCredential, InvalidCredential
from lockwarden.core.terraform.hcl.syntax import SyntaxProblem
from lockwarden.core.values.go_json import read_json
from lockwarden.core.values.secret import Secret


class DockerFileError(ValueError):
    """A credentials file is unusable. The message includes its path but never its contents."""


class AuthEntry(Struct, frozen=True, kw_only=True):
    """A username and password for a registry or repository prefix."""

    key: str
    prefix: RepositoryPrefix
    credential: BasicCredential | InvalidCredential


class DockerFile(Struct, frozen=True, kw_only=True):
    """A parsed credentials file. Keys that are not registry or repository addresses never match and are omitted."""

    path: str
    auths: tuple[AuthEntry, ...]
    helpers: tuple[tuple[str, str], ...]
    """Pairs of registry and helper name."""
    store: str
    """The default helper, or empty."""


class _Auth(msgspec.Struct):
    auth: str = ""


class _Content(msgspec.Struct, rename={"auths": "auths", "helpers": "credHelpers", "store": "credsStore"}):
    auths: dict[str, _Auth | None] = {}
    helpers: dict[str, str] = {}
    store: str = ""


def read_docker_file(path: Path, files: ConfigFiles = ON_DISK) -> DockerFile | None:
    """Read a credentials file, or return None if it is missing. Raises DockerFileError if it is unusable."""
    try:
        data = files.read(path)
    except FileNotFoundError:
        return None
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else "invalid path"
        raise DockerFileError(f"cannot read {path}: {reason}") from error
    except SyntaxProblem as problem:
        raise DockerFileError(f"cannot read {path}: {problem.message}") from problem
    if len(data) > MAX_BYTES:
        raise DockerFileError(f"{path} is larger than the limit of {MAX_BYTES} bytes")
    return parse_docker_file(data, path=str(path))


def parse_docker_file(data: bytes, *, path: str) -> DockerFile:
    """Parse a credentials file. Raises DockerFileError unless it is JSON with the expected structure."""
    content = _decode_json(data, path)
    return DockerFile(
        path=path,
        auths=tuple(_parse_entries(content, path)),
        helpers=tuple((domain, name) for domain, name in content.helpers.items() if name),
        store=content.store,
    )


def _decode_json(data: bytes, path: str) -> _Content:
    try:
        json.loads(data)
        return read_json(data, _Content, whole=True)
    except ValueError, RecursionError:
        # Suppress the cause, which would contain secrets.
        raise DockerFileError(f"{path} is not a valid Docker-style JSON configuration file") from None


def _parse_entries(content: _Content, path: str) -> list[AuthEntry]:
    entries = []
    for key, auth in content.auths.items():
        decoded = _decode_base64(auth.auth if auth else "", path)
        prefix = _parse_prefix(key)
        if decoded and prefix is not None:
            entries.append(AuthEntry(key=key, prefix=prefix, credential=_parse_credential(decoded, key, path)))
    return entries


def _decode_base64(text: str, path: str) -> bytes:
    try:
        return base64.b64decode(text.replace("\r", "").replace("\n", ""), validate=True)
    except binascii.Error, ValueError:
        # Suppress the cause, which would contain secrets.
        raise DockerFileError(f"{path} contains an `auth` value that is not valid base64") from None


def _parse_prefix(key: str) -> RepositoryPrefix | None:
    try:
        return RepositoryPrefix.parse(key)
    except RepositoryAddressError:
        return None


def _parse_credential(decoded: bytes, key: str, path: str) -> BasicCredential | InvalidCredential:
    """Parse `username:password`, preserving invalid UTF-8 as surrogates."""
    username, colon, password = decoded.decode("utf-8", "surrogateescape").partition(":")
    if not colon:
        return InvalidCredential(message=f"the `auth` value for “{key}” in {path} does not decode to username:password")
    return BasicCredential(username=username, password=Secret(password))
