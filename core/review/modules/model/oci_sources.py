"""Parse OCI module sources: `oci://REGISTRY/REPOSITORY[//SUBDIR][?tag=TAG|?digest=DIGEST]`.

Validation and error messages follow OpenTofu (`internal/getmodules/oci_getter.go`).
"""

import re
from typing import Final

from msgspec import Struct

from lockwarden.core.review.modules.model.sources import Getter, RemoteSource
from lockwarden.core.values.errors import InputError, ModuleSourceError
from lockwarden.core.values.oci_references import Digest, OciRepository, is_tag

DEFAULT_TAG: Final = "latest"
_SUFFIX: Final = re.compile(r"(?P<path>[^:@]+)(?P<mark>[:@])(?P<rest>.+)", re.DOTALL)
_MAX_QUOTED_LENGTH: Final = 200


class OciModuleSource(Struct, frozen=True, kw_only=True):
    """A module package in an OCI registry, by tag or by digest."""

    repository: OciRepository
    tag: str = ""
    """Empty if `digest` is set."""
    digest: Digest | None = None
    subdirectory: str = ""

    @property
    def reference(self) -> str:
        """The tag or digest to request."""
        return self.tag if self.digest is None else str(self.digest)

    @property
    def repository_source(self) -> OciModuleSource:
        """The source without its tag, digest or subdirectory."""
        return OciModuleSource(repository=self.repository)

    def __str__(self) -> str:
        suffix = f"//{self.subdirectory}" if self.subdirectory else ""
        argument = f"tag={self.tag}" if self.digest is None else f"digest={self.digest}"
        return f"oci://{self.repository}{suffix}?{argument}"


def parse_oci_module_source(source: RemoteSource) -> OciModuleSource:
    """Parse an OCI source. Raises ModuleSourceError if OpenTofu would reject it."""
    if source.getter is not Getter.OCI or source.url.scheme != "oci":
        raise ModuleSourceError(
            "an OCI module source must start with `oci://`", hint="use `oci://REGISTRY/REPOSITORY?tag=TAG`"
        )
    if source.archive:
        raise ModuleSourceError(
            "the “archive” argument is not allowed for OCI sources, because the archive format is detected"
            " automatically from the image manifest",
            hint="remove `archive=` from the module's `source`. If the repository name ends in an archive "
            "extension such as .zip, rename the repository",
        )
    tag, digest = _parse_arguments(source)
    repository = _parse_repository(source)
    if digest is None and not is_tag(tag or DEFAULT_TAG):
        raise ModuleSourceError(f"invalid reference: invalid tag “{tag[:_MAX_QUOTED_LENGTH]}”")
    return OciModuleSource(
        repository=repository,
        tag="" if digest is not None else tag or DEFAULT_TAG,
        digest=digest,
        subdirectory=source.subdirectory,
    )


def _parse_arguments(source: RemoteSource) -> tuple[str, Digest | None]:
    arguments: dict[str, str] = {}
    for name, value in source.url.query:
        if name in arguments:
            raise ModuleSourceError(f"too many “{name[:_MAX_QUOTED_LENGTH]}” arguments in the OCI module source")
        arguments[name] = value
    arguments.pop("archive", None)  # only a false value gets here, and OpenTofu drops it
    unknown = sorted(arguments.keys() - {"tag", "digest"})
    for name in ("tag", "digest"):
        if arguments.get(name) == "":
            raise ModuleSourceError(f"{name} argument must not be empty in an OCI module source")
    digest: Digest | None = None
    if "digest" in arguments:
        try:
            digest = Digest.parse(arguments["digest"])
        except ValueError as error:
            raise ModuleSourceError(f"invalid digest: {error}") from error
    if unknown:
        plural = "s" if len(unknown) > 1 else ""
        names = ", ".join(f"“{name[:_MAX_QUOTED_LENGTH]}”" for name in unknown[:5])
        raise ModuleSourceError(
            f"unsupported argument{plural} {names}", hint="use only `?tag=` or `?digest=` in an OCI module source"
        )
    if digest is not None and "tag" in arguments:
        raise ModuleSourceError(
            "cannot set both “tag” and “digest” arguments", hint="remove `tag`, since the digest identifies the package"
        )
    return arguments.get("tag", ""), digest


def _parse_repository(source: RemoteSource) -> OciRepository:
    path = source.url.path.removeprefix("/")
    try:
        return OciRepository.parse(f"{source.url.host}/{path}")
    except InputError as error:
        raise ModuleSourceError(
            f"invalid reference: invalid repository “{path[:_MAX_QUOTED_LENGTH]}”: {error.message}",
            hint=_suggest_fix(path),
        ) from error


def _suggest_fix(path: str) -> str:
    match = _SUFFIX.fullmatch(path)
    if match is None:
        return "write the repository name in lower-case letters and digits, separated by `.`, `_`, `-` or `/`"
    kind = "tag" if match["mark"] == ":" else "digest"
    return f"use …/{match['path'][:_MAX_QUOTED_LENGTH]}?{kind}={match['rest'][:_MAX_QUOTED_LENGTH]}"
