"""List a registry's repositories through Docker's `_catalog` extension."""

from __future__ import annotations

from typing import Final

import msgspec

from lockwarden.core.http.documents import HttpDocument
from lockwarden.core.oci.authentication import Access
from lockwarden.core.oci.error_responses import status_in_words
from lockwarden.core.oci.pagination import each_page
from lockwarden.core.oci.registry import Registries, unsuccessful
from lockwarden.core.values.errors import BadAnswerError, InputError, NotThereError, Stage
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.oci_references import MAX_NAME, OciRepository
from lockwarden.core.values.oci_templates import RepositoryNames, fitting, registry_of
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import redacted

MAX_REPOSITORIES: Final = 100_000
_NOT_OFFERED: Final = frozenset({404, 405, 501})


class _Page(msgspec.Struct):
    repositories: list[str] = []


async def list_repositories(registries: Registries, domain: str) -> tuple[str, ...]:
    """Return the unique repository paths in the registry's order. The catalog may be incomplete.

    Raises NotThereError if there is no catalog, as on most public registries, NoAnswerError if the request fails, and
    BadAnswerError for an invalid response.
    """
    access = registries.cataloguing(domain)
    paths: dict[str, None] = {}

    def add_page(document: HttpDocument) -> None:
        paths.update(dict.fromkeys(name for name in _names_of(document, access) if len(name) <= MAX_NAME))
        if len(paths) > MAX_REPOSITORIES:
            raise BadAnswerError(
                f"the catalog of {domain} exceeds the limit of {MAX_REPOSITORIES} repositories",
                stage=Stage.DISCOVERY,
                code=ProblemCode.TOO_MANY_REPOSITORIES,
            )

    await each_page(registries, access, f"{access.base}_catalog", add_page, stage=Stage.DISCOVERY)
    return tuple(paths)


def _names_of(document: HttpDocument, access: Access) -> list[str]:
    if document.status in _NOT_OFFERED:
        raise NotThereError(
            f"{access.repository.domain} does not support listing repositories: {status_in_words(document)}",
            stage=Stage.DISCOVERY,
        )
    if document.status != 200:
        raise unsuccessful(document, access, stage=Stage.DISCOVERY)
    try:
        return read_json(document.body, _Page).repositories
    except BodyError as error:
        raise BadAnswerError(
            f"the response from {redacted(document.url)} {error}", stage=Stage.DISCOVERY, code=ProblemCode.UNUSABLE_JSON
        ) from error


async def fitting_repositories(registries: Registries, names: RepositoryNames) -> tuple[OciRepository, ...]:
    """List the repositories whose names match a template.

    Raises like `list_repositories`, and NotThereError unless the template identifies exactly one registry.
    """
    try:
        domain = registry_of(names)
    except InputError as error:
        raise NotThereError(
            f"cannot determine which registry to list: {error.message}", stage=Stage.DISCOVERY, hint=error.hint
        ) from error
    if domain is None:
        raise NotThereError(
            f"cannot list repositories: the registry in template {names.text} depends on the provider",
            stage=Stage.DISCOVERY,
        )
    paths = fitting(names, await list_repositories(registries, domain))
    return tuple(OciRepository(domain, path) for path in paths)
