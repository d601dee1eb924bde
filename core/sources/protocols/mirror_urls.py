"""Build the URLs of a network mirror's documents and archives."""

from typing import Final
from urllib.parse import quote

from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import BadAnswerError, Stage
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import resolve_url

_UNESCAPED: Final = "$&+,:;=@"
"""Characters that Go does not escape in a path, in addition to letters, digits and `-._~`."""


def build_mirror_document_url(base: str, address: ProviderAddress, name: str) -> str:
    """Build a document URL as Terraform does, with the provider's host in Punycode.

    A `base` without a trailing slash loses its last segment. The rest is preserved, including any `//`.
    """
    parts = (address.hostname.ascii, address.namespace, address.type, name)
    directory, slash, _ = base.rpartition("/")
    if directory.endswith(":/"):
        directory = base
    return f"{directory}{slash}{'/'.join(quote(part, safe=_UNESCAPED) for part in parts)}"


def resolve_archive_url(document: str, reference: str) -> str:
    """Resolve an archive URL against its document's final URL. Raises BadAnswerError.

    The result may have any scheme and host. The URL rules are enforced when it is requested.
    """
    if not reference:
        raise BadAnswerError(
            "the mirror lists no URL for the package",
            stage=Stage.ARCHIVES,
            code=ProblemCode.URL_MISSING,
            hint="ask the mirror's administrator to add the archive's `url`",
        )
    return resolve_url(document, reference, stage=Stage.ARCHIVES)
