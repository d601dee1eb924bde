"""Classify how tightly a module call pins its content, without network access.

A registry can point a version at any address, so even an exact version is mutable.

As in `init`, the first of two `ref` parameters applies.
"""

import re
from typing import Final, assert_never

from msgspec import Struct

from lockwarden.core.review.modules.model.oci_sources import DEFAULT_TAG, parse_oci_module_source
from lockwarden.core.review.modules.model.sources import (
    Getter,
    LocalSource,
    ModuleSource,
    RegistryModuleSource,
    RemoteSource,
)
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.text.labels import LabelledEnum
from lockwarden.core.values.urls.source_redaction import has_secret_name

_COMMIT: Final = re.compile(r"[0-9A-Fa-f]{40}")
_SHORT_COMMIT: Final = re.compile(r"[0-9A-Fa-f]{7,39}")
_RELEASE: Final = re.compile(
    r"refs/tags/.+|v?[0-9]+(?:\.[0-9]+)*(?:[-+][\w.+-]+)?|[\w./-]+[/-]v?[0-9]+\.[0-9]+\.[0-9]+[\w.+-]*"
)
"""Matches typical release tags, including prefixed tags in a monorepo."""
_MAX_REF_LENGTH: Final = 255
_TERM: Final = re.compile(
    r"\s*(?P<operator>=|!=|>=|<=|~>|>|<|)\s*v?[0-9]+(?:\.[0-9]+)*(?:-[0-9A-Za-z.~-]+)?(?:\+[0-9A-Za-z.~-]+)?\s*"
)
_MAX_CONSTRAINT_LENGTH: Final = 1_000
_CHECKSUMS: Final = {"md5": 32, "sha1": 40, "sha256": 64, "sha512": 128}
_HEXADECIMAL: Final = re.compile(r"[0-9A-Fa-f]+")
_GIT_SCHEMES: Final = frozenset({"https", "ssh", "git+ssh"})
_MAX_QUOTED_LENGTH: Final = 100


class Pinning(LabelledEnum):
    """How tightly a source pins the installed content."""

    IMMUTABLE = "immutable", "immutable"
    """Pinned by digest or full commit ID."""
    NAMED = "named, mutable", "loosely pinned"
    """Pinned to a tag or version that its owner can move."""
    FLOATING = "floating", "floating"
    """Follows the latest content."""
    LOCAL = "local", "local"
    """Part of the calling package, and pinned with it."""
    UNKNOWN = "unknown", "unknown"
    """Only known at run time."""
    REFUSED = "refused", "refused"
    """Rejected by `init`."""


class SourceClassification(Struct, frozen=True, kw_only=True):
    """The properties of a source that can be read from its address."""

    kind: str
    """The source type, such as `git` or `registry`. Empty if unknown."""
    pinning: Pinning
    reason: str
    unverifiable_transport: str = ""
    """Why the transport is insecure, or an empty string."""
    secrets: tuple[str, ...] = ()
    """Names of the possible secrets in the address, never their values."""


def classify_unknown_source(reason: str) -> SourceClassification:
    return SourceClassification(kind="", pinning=Pinning.UNKNOWN, reason=reason)


def classify_invalid_source(error: ModuleSourceError) -> SourceClassification:
    return SourceClassification(kind="", pinning=Pinning.REFUSED, reason=error.message)


def classify_module_source(source: ModuleSource, version: str = "") -> SourceClassification:
    """Classify a source. `version` is the constraint of a registry module, if any."""
    match source:
        case LocalSource():
            return SourceClassification(
                kind="local",
                pinning=Pinning.LOCAL,
                reason="a local module is versioned with the configuration that calls it",
            )
        case RegistryModuleSource():
            pinning, reason = _classify_constraint(version)
            return SourceClassification(kind="registry", pinning=pinning, reason=reason)
        case RemoteSource():
            pinning, reason = _classify_remote(source)
            return SourceClassification(
                kind="http" if source.getter is Getter.HTTPS else source.getter.value,
                pinning=pinning,
                reason=reason,
                unverifiable_transport=_explain_insecure_transport(source),
                secrets=tuple(_find_secrets(source)),
            )
        case _:
            assert_never(source)


def _classify_constraint(version: str) -> tuple[Pinning, str]:
    if not version.strip():
        return Pinning.FLOATING, "no `version` is set, so `init` installs the latest version"
    terms = [_TERM.fullmatch(term) for term in version.split(",")]
    excerpt = version[:_MAX_QUOTED_LENGTH]
    if len(version) > _MAX_CONSTRAINT_LENGTH or any(term is None for term in terms):
        return Pinning.REFUSED, f"“{excerpt}” is not a valid version constraint"
    if any(term is not None and term["operator"] in {"", "="} for term in terms):
        return Pinning.NAMED, "the version is exact, but the registry can still serve different files for it"
    return Pinning.FLOATING, f"`init` installs the latest version that matches “{excerpt}”"


def _classify_remote(source: RemoteSource) -> tuple[Pinning, str]:
    match source.getter:
        case Getter.GIT:
            return _classify_git(source)
        case Getter.HG:
            return _classify_mercurial(source)
        case Getter.OCI:
            return _classify_oci(source)
        case Getter.FILE if not source.archive:
            return Pinning.FLOATING, "the files at this local path can change at any time"
        case Getter.FILE | Getter.HTTP | Getter.HTTPS | Getter.S3 | Getter.GCS:
            return _classify_archive(source)
        case _:
            assert_never(source.getter)


def _classify_git(source: RemoteSource) -> tuple[Pinning, str]:
    ref = source.url.first("ref")
    excerpt = ref[:_MAX_QUOTED_LENGTH]
    if not ref:
        return Pinning.FLOATING, "no `ref` is set, so the module follows the default branch"
    if _COMMIT.fullmatch(ref):
        if source.url.first("depth").strip() not in {"", "0"}:
            return Pinning.REFUSED, "`depth` cannot be combined with a commit ID in `ref`"
        return Pinning.IMMUTABLE, "pinned to a full commit ID"
    if _SHORT_COMMIT.fullmatch(ref):
        return Pinning.NAMED, f"“{excerpt}” looks like a short commit ID, but a branch or tag could have the same name"
    if _is_release(ref):
        return Pinning.NAMED, f"“{excerpt}” looks like a tag, which can be moved to another commit"
    return Pinning.FLOATING, f"“{excerpt}” may be a branch, which moves with every push"


def _is_release(name: str) -> bool:
    return len(name) <= _MAX_REF_LENGTH and _RELEASE.fullmatch(name) is not None


def _classify_mercurial(source: RemoteSource) -> tuple[Pinning, str]:
    revision = source.url.first("rev")
    if _COMMIT.fullmatch(revision):
        return Pinning.IMMUTABLE, "pinned to a full Mercurial changeset ID"
    if not revision:
        ignored = " (`ref` is ignored)" if source.url.first("ref") else ""
        return Pinning.FLOATING, f"no `rev` is set, so the latest Mercurial changeset is installed{ignored}"
    if _is_release(revision) or _SHORT_COMMIT.fullmatch(revision):
        return Pinning.NAMED, (
            f"“{revision[:_MAX_QUOTED_LENGTH]}” is not a full Mercurial changeset ID, so it can later point "
            "to different code"
        )
    return Pinning.FLOATING, f"“{revision[:_MAX_QUOTED_LENGTH]}” may be a branch, which moves with every push"


def _classify_oci(source: RemoteSource) -> tuple[Pinning, str]:
    try:
        parsed = parse_oci_module_source(source)
    except ModuleSourceError as error:
        return Pinning.REFUSED, error.message
    if parsed.digest is not None:
        return Pinning.IMMUTABLE, "pinned to an OCI digest"
    if parsed.tag == DEFAULT_TAG:
        return Pinning.FLOATING, "the tag “latest” moves with every release"
    return Pinning.NAMED, f"the tag “{parsed.tag}” can be moved to another package"


def _classify_archive(source: RemoteSource) -> tuple[Pinning, str]:
    checksum = source.url.first("checksum")
    if not source.archive:
        if checksum:
            return Pinning.REFUSED, "`checksum` is only valid when `source` points to an archive"
        if source.getter in {Getter.S3, Getter.GCS}:
            return Pinning.FLOATING, "the module's files in the bucket can change at any time"
        return Pinning.FLOATING, "the server can redirect to a different package at any time"
    if not checksum:
        return Pinning.FLOATING, "no `checksum` is set, so the archive can change"
    type_, colon, value = checksum.partition(":")
    if colon and type_ == "file":
        return (
            Pinning.FLOATING,
            "`checksum=file:` does not pin the archive, because the checksum file can be replaced along with it",
        )
    if not colon:
        type_, value = next((name for name, digits in _CHECKSUMS.items() if digits == len(checksum)), ""), checksum
    if len(value) != _CHECKSUMS.get(type_) or not _HEXADECIMAL.fullmatch(value):
        return Pinning.REFUSED, "`checksum` is not a valid MD5, SHA-1, SHA-256 or SHA-512 digest"
    if type_ in {"md5", "sha1"}:
        return Pinning.NAMED, f"the checksum uses {type_}, which is vulnerable to collisions"
    return Pinning.IMMUTABLE, f"pinned to a {type_} checksum"


def _explain_insecure_transport(source: RemoteSource) -> str:
    if source.getter is Getter.FILE or source.scheme == "file":
        return "an absolute path depends on the machine that runs `init`"
    if source.scheme == "http":
        return "a download over plain HTTP can be modified in transit"
    if source.getter is Getter.GIT and source.scheme not in _GIT_SCHEMES:
        return (
            "the git:// protocol is unencrypted, so the server's identity cannot be verified"
            if source.scheme == "git"
            else "Git hands this URL scheme to an external helper program, so the server's identity cannot be verified"
        )
    return ""


def _find_secrets(source: RemoteSource) -> list[str]:
    user = source.url.user
    names = []
    if user and (":" in user or source.scheme not in {"ssh", "git+ssh"}):
        names.append("a user name or password")
    names += [f"“{name[:_MAX_QUOTED_LENGTH]}”" for name, value in source.url.query if value and has_secret_name(name)]
    return list(dict.fromkeys(names))
