"""Parse the `source` of a module call.

As in OpenTofu (`internal/addrs/module_source.go`), try a local path first, then a registry address, and treat anything
else as remote.
"""

import re
from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.clients import OPENTOFU_REGISTRY
from lockwarden.core.values.errors import InvalidAddressError, ModuleSourceError
from lockwarden.core.values.urls.go_addresses import (
    GoUrl,
    clean_go_path,
    read_query,
    read_url,
    split_forced_getter,
    split_subdirectory,
)
from lockwarden.core.values.urls.source_redaction import redact_source

_SSH: Final = re.compile(r"(?:([^@]+)@)?([^:]+):/?(.+)", re.DOTALL)
BITBUCKET: Final = "bitbucket.org/"


class DetectionProblem(Exception):  # noqa: N818
    """A shorthand address is unrecognised or invalid. The message gives the reason."""


def expand_source_shorthand(text: str) -> str:
    """Expand an address to `[GETTER::]URL`, keeping its subdirectory and query. Raises DetectionProblem."""
    getter, rest = split_forced_getter(text)
    bare, subdirectory = split_subdirectory(rest)
    url = read_url(bare)
    if url is not None and url.scheme:
        return text
    detected = _detect(bare)
    detected_getter, detected = split_forced_getter(detected)
    detected, inner = split_subdirectory(detected)
    subdirectory = clean_go_path(f"{inner}/{subdirectory}") if inner and subdirectory else inner or subdirectory
    if subdirectory:
        address, mark, query = detected.partition("?")
        detected = f"{address}//{subdirectory}{mark}{query}"
    getter = getter or detected_getter
    return f"{getter}::{detected}" if getter else detected


def _detect(text: str) -> str:
    if text.startswith("github.com/"):
        return _expand_github(text)
    match = _SSH.fullmatch(text)
    if match and match[1] == "git":
        path, mark, query = match[3].partition("?")
        sorted_query = "&".join(
            f"{name}={value}" for name, value in sorted(read_query(query), key=lambda pair: pair[0])
        )
        return f"git::ssh://git@{match[2]}/{path}{mark if sorted_query else ''}{sorted_query}"
    if text.startswith(BITBUCKET):
        return f"git::https://{text}"
    if ".googleapis.com/" in text:
        parts = clean_go_path(text).split("/")
        if len(parts) < 5:
            raise DetectionProblem("not a valid GCS URL")
        return f"gcs::https://www.googleapis.com/storage/{'/'.join(parts[2:])}"
    if ".amazonaws.com/" in text:
        return _expand_s3(text)
    if text.startswith("/"):
        return f"file://{text}"
    raise DetectionProblem("expected a local path, a registry address or a URL")


def _expand_github(text: str) -> str:
    address, mark, query = text.partition("?")
    parts = address.split("/")
    if len(parts) < 3:
        raise DetectionProblem("expected github.com/OWNER/REPOSITORY")
    repository, hash_, fragment = "/".join(parts[:3]).partition("#")
    suffix = "" if repository.endswith(".git") else ".git"
    subdirectory = f"//{'/'.join(parts[3:])}" if len(parts) > 3 else ""
    return f"git::https://{repository}{suffix}{subdirectory}{hash_}{fragment}{mark if query else ''}{query}"


def _expand_s3(text: str) -> str:
    host, _, path = text.partition("/")
    match host.split("."):
        case [region, _, _]:
            return f"s3::https://{region}.amazonaws.com/{path}"
        case [bucket, region, _, _]:
            return f"s3::https://{region}.amazonaws.com/{bucket}/{path}"
        case [bucket, "s3", region, _, _]:
            return f"s3::https://s3.{region}.amazonaws.com/{bucket}/{path}"
    raise DetectionProblem("not a valid S3 URL")


MAX_SOURCE_LENGTH: Final = 8_192
"""Leaves room for signed URLs, which can reach 4,000 characters."""
LOCAL_PREFIXES: Final = ("./", "../", ".\\", "..\\")
_NAME: Final = re.compile(r"[0-9A-Za-z](?:[0-9A-Za-z_-]{0,62}[0-9A-Za-z])?")
_TARGET: Final = re.compile(r"[0-9a-z]{1,64}")
_RESERVED: Final = frozenset({"github.com", "bitbucket.org"})
_REGISTRY_HINT: Final = "use the format `[HOST/]NAMESPACE/NAME/PROVIDER`"
_ARCHIVES: Final = ("tar.bz2", "tar.tbz2", "tar.gz", "tar.xz", "tgz", "txz", "zip", "bz2", "gz", "xz")
"""The formats that `init` implements, which differ from the documented list."""
_FALSE: Final = frozenset({"0", "f", "F", "false", "False", "FALSE"})


class Getter(StrEnum):
    """The go-getter backend that downloads a remote source."""

    FILE = "file"
    GCS = "gcs"
    GIT = "git"
    HG = "hg"
    HTTP = "http"
    HTTPS = "https"
    OCI = "oci"
    S3 = "s3"


class LocalSource(Struct, frozen=True):
    """A directory in the calling package."""

    path: str
    """Normalised, with forward slashes. Starts with `./` or `../`."""


class RegistryModuleSource(Struct, frozen=True, kw_only=True):
    host: Hostname
    namespace: str
    name: str
    target: str
    subdirectory: str = ""

    def __str__(self) -> str:
        suffix = f"//{self.subdirectory}" if self.subdirectory else ""
        return f"{self.host}/{self.namespace}/{self.name}/{self.target}{suffix}"


class RemoteSource(Struct, frozen=True, kw_only=True):
    """A package downloaded directly from a URL."""

    getter: Getter
    url: GoUrl
    """Excludes the subdirectory. May contain secrets."""
    subdirectory: str = ""
    is_bitbucket_shorthand: bool = False
    """`init` queries Bitbucket for the repository type. Lockwarden assumes Git."""

    @property
    def archive(self) -> str:
        """The archive format that `init` would use, or an empty string."""
        requested = self.url.first("archive")
        if requested:
            return requested if requested not in _FALSE and requested in _ARCHIVES else ""
        return next((archive for archive in _ARCHIVES if self.url.path.endswith(f".{archive}")), "")

    @property
    def scheme(self) -> str:
        """The URL scheme, such as `https` or `ssh`."""
        return self.url.scheme


type ModuleSource = LocalSource | RegistryModuleSource | RemoteSource


def parse_module_source(
    text: str, *, versioned: bool = False, default_registry: str = OPENTOFU_REGISTRY
) -> ModuleSource:
    """Parse a source as Terraform and OpenTofu do. If `versioned`, it must be a registry address.

    Raises ModuleSourceError, with secrets redacted from the message.
    """
    if len(text) > MAX_SOURCE_LENGTH:
        raise ModuleSourceError(
            f"module source is too long: {len(text)} characters (limit: {MAX_SOURCE_LENGTH})",
            hint="shorten the `source` address",
        )
    if text.startswith(LOCAL_PREFIXES):
        if versioned:
            raise _build_source_error(
                text, "a local module cannot have a version", hint="remove `version` from the module block"
            )
        return LocalSource(_normalize_local_path(text))
    try:
        return _parse_registry_source(text, default_registry)
    except ModuleSourceError:
        if versioned:
            raise
    return _parse_remote_source(text)


def _normalize_local_path(text: str) -> str:
    clean = clean_go_path(text.replace("\\", "/"))
    return clean if clean.startswith("../") else f"./{clean}"


def _parse_registry_source(text: str, default_registry: str) -> RegistryModuleSource:
    address, subdirectory = split_subdirectory(text)
    if escapes_package(subdirectory):
        raise _build_source_error(text, "the subdirectory after `//` points outside the package")
    parts = address.split("/")
    if len(parts) not in {3, 4}:
        raise _build_source_error(
            text, "`version` is only allowed when `source` is a registry address", hint=_REGISTRY_HINT
        )
    hostname = parts[0] if len(parts) == 4 else default_registry
    try:
        host = Hostname.parse(hostname)
    except InvalidAddressError as error:
        raise _build_source_error(text, "invalid registry hostname", hint=_REGISTRY_HINT) from error
    if "." not in host.ascii:
        raise _build_source_error(text, "the registry hostname must contain a dot", hint=_REGISTRY_HINT)
    if host.ascii in _RESERVED:
        raise _build_source_error(
            text, f"{host} is not a module registry", hint="remove `version` to fetch the module with Git"
        )
    namespace, name, target = parts[-3:]
    for label, part, grammar in (("namespace", namespace, _NAME), ("name", name, _NAME), ("provider", target, _TARGET)):
        if not grammar.fullmatch(part):
            raise _build_source_error(
                text, f"the module's registry address has an invalid {label}", hint=_REGISTRY_HINT
            )
    return RegistryModuleSource(host=host, namespace=namespace, name=name, target=target, subdirectory=subdirectory)


def _parse_remote_source(text: str) -> RemoteSource:
    address, subdirectory = split_subdirectory(text)
    if escapes_package(subdirectory):
        raise _build_source_error(text, "the subdirectory after `//` points outside the package")
    try:
        expanded = expand_source_shorthand(address)
    except DetectionProblem as problem:
        raise _build_source_error(
            text, str(problem), hint="for a local module, start the path with `./` or `../`"
        ) from problem
    expanded, inner = split_subdirectory(expanded)
    if inner:
        subdirectory = clean_go_path(f"{inner}/{subdirectory}") if subdirectory else inner
    if escapes_package(subdirectory):
        raise _build_source_error(text, "the subdirectory after `//` points outside the package")
    forced, rest = split_forced_getter(expanded)
    url = read_url(rest)
    if url is None:
        raise _build_source_error(text, "not a valid URL")
    try:
        getter = Getter(forced or url.scheme)
    except ValueError:
        supported = ", ".join(Getter)
        raise _build_source_error(
            text, "unsupported URL scheme", hint=f"use one of these schemes: {supported}"
        ) from None
    return RemoteSource(
        getter=getter, url=url, subdirectory=subdirectory, is_bitbucket_shorthand=address.startswith("bitbucket.org/")
    )


def escapes_package(subdirectory: str) -> bool:
    return subdirectory == ".." or subdirectory.startswith("../")


def _build_source_error(text: str, reason: str, *, hint: str = "") -> ModuleSourceError:
    return ModuleSourceError(f"invalid module source “{redact_source(text)}”: {reason}", hint=hint)
