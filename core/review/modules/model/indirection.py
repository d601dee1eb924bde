"""Parse the registry and HTTP responses that point to a module's location.

Follows go-getter 1.8.6 (`get_http.go`) and OpenTofu (`internal/registry`).
"""

from html.parser import HTMLParser
from typing import Final

from msgspec import Struct

from lockwarden.core.review.modules.model.sources import RemoteSource, parse_module_source
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.urls.go_addresses import clean_go_path

TERRAFORM_GET_HEADER: Final = "x-terraform-get"
MAX_HOPS: Final = 10
"""Maximum number of indirections to follow."""
_META: Final = "terraform-get"


class Location(Struct, frozen=True, kw_only=True):
    """A download location returned by a module registry."""

    address: str
    """May contain secrets. Empty if the registry returned none."""
    direct: bool = False
    """Whether the address is an archive URL, regardless of its syntax."""
    with_credentials: bool = False
    """Whether the download requires the registry's credentials."""


class _Location(Struct):
    location: str = ""
    use_registry_credentials: bool | None = None


class _ListedVersion(Struct):
    version: str = ""


class _Module(Struct):
    versions: list[_ListedVersion] = []


class _Versions(Struct):
    modules: list[_Module] = []


def parse_module_versions(body: bytes) -> tuple[str, ...]:
    """Return the versions of the first module in a response. Raises BodyError."""
    modules = read_json(body, _Versions).modules
    if not modules:
        raise BodyError("contains no modules")
    return tuple(version.version for version in modules[0].versions)


def parse_download_location(body: bytes, header: str) -> Location:
    """Read the location from the response body, falling back to the header. Raises BodyError."""
    if not body.strip():
        return Location(address=header)
    response = read_json(body, _Location)
    direct = response.use_registry_credentials is not None
    return Location(
        address=response.location or header, direct=direct, with_credentials=bool(response.use_registry_credentials)
    )


def is_relative(address: str) -> bool:
    """Return whether a location is relative to the request URL."""
    return address.startswith(("/", "./", "../"))


def parse_indirect_source(address: str, subdirectory: str) -> RemoteSource:
    """Parse an address returned by a server and append `subdirectory`. Raises ModuleSourceError."""
    source = parse_module_source(address)
    if not isinstance(source, RemoteSource):
        raise ModuleSourceError("expected a remote source, not a local path or registry address")
    if not subdirectory:
        return source
    combined = clean_go_path(f"{source.subdirectory}/{subdirectory}") if source.subdirectory else subdirectory
    return RemoteSource(
        getter=source.getter,
        url=source.url,
        subdirectory=combined,
        is_bitbucket_shorthand=source.is_bitbucket_shorthand,
    )


class _MetaTagParser(HTMLParser):
    """Finds the first `terraform-get` meta tag in a page's head."""

    def __init__(self) -> None:
        super().__init__()
        self.address = ""
        self._head_ended = False

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = dict(reversed(attrs))
        if tag == "body":
            self._head_ended = True
        elif tag == "meta" and attributes.get("name") == _META and not self._head_ended and not self.address:
            self.address = attributes.get("content") or ""

    def handle_endtag(self, tag: str) -> None:
        self._head_ended |= tag == "head"


def extract_meta_address(body: bytes) -> str:
    """Return the address in a page's `terraform-get` meta tag, or an empty string."""
    parser = _MetaTagParser()
    parser.feed(body.decode("utf-8", "replace"))
    return parser.address
