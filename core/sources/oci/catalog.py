"""List a registry's repositories through Docker's `_catalog` extension."""

from typing import Final

import msgspec

from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.oci.authentication import RepositoryAuth
from lockwarden.core.sources.oci.error_responses import describe_response
from lockwarden.core.sources.oci.pagination import fetch_pages
from lockwarden.core.sources.oci.registry import OciClient, make_status_error
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, InputError, NotThereError, Stage
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.oci_references import MAX_NAME, OciRepository
from lockwarden.core.values.oci_templates import RepositoryNames, filter_matching_paths, get_template_registry
from lockwarden.core.values.urls.parsing import redact_url

MAX_REPOSITORIES: Final = 100_000
_UNSUPPORTED_STATUSES: Final = frozenset({404, 405, 501})


class _Page(msgspec.Struct):
    repositories: list[str] = []


async def list_repositories(registries: OciClient, domain: str) -> tuple[str, ...]:
    """Return the unique repository paths in the registry's order. The catalog may be incomplete.

    Raises NotThereError if there is no catalog, as on most public registries, NoAnswerError if the request fails, and
    BadAnswerError for an invalid response.
    """
    access = registries.get_catalog_auth(domain)
    paths: dict[str, None] = {}

    def add_page(document: HttpDocument) -> None:
        paths.update(dict.fromkeys(name for name in _parse_page(document, access) if len(name) <= MAX_NAME))
        if len(paths) > MAX_REPOSITORIES:
            raise BadAnswerError(
                f"{domain} has too many repositories to list (more than {MAX_REPOSITORIES})",
                stage=Stage.DISCOVERY,
                code=ProblemCode.TOO_MANY_REPOSITORIES,
            )

    await fetch_pages(registries, access, f"{access.base}_catalog", add_page, stage=Stage.DISCOVERY)
    return tuple(paths)


def _parse_page(document: HttpDocument, access: RepositoryAuth) -> list[str]:
    if document.status in _UNSUPPORTED_STATUSES:
        raise NotThereError(
            f"{access.repository.domain} does not support listing repositories: {describe_response(document)}",
            stage=Stage.DISCOVERY,
        )
    if document.status != 200:
        raise make_status_error(document, access, stage=Stage.DISCOVERY)
    try:
        return read_json(document.body, _Page).repositories
    except BodyError as error:
        raise BadAnswerError(
            f"the response from {redact_url(document.url)} {error}",
            stage=Stage.DISCOVERY,
            code=ProblemCode.UNUSABLE_JSON,
        ) from error


async def list_matching_repositories(registries: OciClient, names: RepositoryNames) -> tuple[OciRepository, ...]:
    """List the repositories whose names match a template.

    Raises like `list_repositories`, and NotThereError unless the template identifies exactly one registry.
    """
    try:
        domain = get_template_registry(names)
    except InputError as error:
        raise NotThereError(
            f"cannot determine the OCI registry's hostname from the repository template: {error.message}",
            stage=Stage.DISCOVERY,
            hint=error.hint,
        ) from error
    if domain is None:
        raise NotThereError(
            "cannot list the mirror's repositories, because the registry hostname in the template "
            f"{names.text} depends on the provider",
            stage=Stage.DISCOVERY,
        )
    paths = filter_matching_paths(names, await list_repositories(registries, domain))
    return tuple(OciRepository(domain, path) for path in paths)
