"""List a repository's tags and map them to versions."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.oci.authentication import RepositoryAuth
from lockwarden.core.sources.oci.error_responses import describe_response, is_not_found
from lockwarden.core.sources.oci.pagination import fetch_pages
from lockwarden.core.sources.oci.registry import OciClient, make_status_error
from lockwarden.core.values import ProblemCode, Version
from lockwarden.core.values.errors import BadAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.oci_references import is_tag, parse_version_tag
from lockwarden.core.values.urls.parsing import redact_url

MAX_TAGS: Final = 100_000


class TagList(Struct, frozen=True, kw_only=True):
    """A repository's unique tags, in the registry's order."""

    tags: tuple[str, ...]
    versions: Mapping[Version, tuple[str, ...]]
    """The tags that parse as each version. OpenTofu requests the canonical tag, even if only `1.0` exists."""

    @classmethod
    def from_tags(cls, tags: tuple[str, ...]) -> TagList:
        """Group tags by version. Other tags appear only in `tags`."""
        tags_by_version: dict[Version, list[str]] = {}
        unique_tags = tuple(dict.fromkeys(tags))
        for tag in unique_tags:
            version = parse_version_tag(tag) if is_tag(tag) else None
            if version is not None:
                # Append to a list, because any number of tags can map to one version (1.2.3, 01.2.3, 001.2.3).
                tags_by_version.setdefault(version, []).append(tag)
        versions = {version: tuple(aliases) for version, aliases in tags_by_version.items()}
        return cls(tags=unique_tags, versions=MappingProxyType(versions))


class _Page(msgspec.Struct):
    tags: list[str] = []


async def list_tags(registries: OciClient, access: RepositoryAuth) -> TagList:
    """Fetch all tags of a repository.

    Raises NotThereError if it does not exist, NoAnswerError if the request fails or is denied, and BadAnswerError for
    an invalid response.
    """
    url = f"{access.base}{access.repository.path}/tags/list"
    tags: list[str] = []

    def add_page(document: HttpDocument) -> None:
        if document.status != 200:
            raise _make_list_error(document, access)
        tags.extend(_parse_page(document))
        if len(tags) > MAX_TAGS:
            raise BadAnswerError(
                f"{access.repository} has too many tags to list (more than {MAX_TAGS})",
                stage=Stage.VERSIONS,
                code=ProblemCode.TOO_MANY_TAGS,
            )

    await fetch_pages(registries, access, url, add_page, stage=Stage.VERSIONS)
    return TagList.from_tags(tuple(tags))


def _make_list_error(document: HttpDocument, access: RepositoryAuth) -> SourceError:
    if is_not_found(document):
        return NotThereError(
            f"{access.repository.domain} does not have the repository {access.repository.path}:"
            f" {describe_response(document)}",
            stage=Stage.VERSIONS,
        )
    return make_status_error(document, access, stage=Stage.VERSIONS)


def _parse_page(document: HttpDocument) -> list[str]:
    try:
        return read_json(document.body, _Page).tags
    except BodyError as error:
        raise BadAnswerError(
            f"the response from {redact_url(document.url)} {error}",
            stage=Stage.VERSIONS,
            code=ProblemCode.UNUSABLE_JSON,
            hint="check the registry address, and whether a proxy or login page is intercepting the request",
        ) from error
