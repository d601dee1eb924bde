"""Requests and results for resolving a module source to a commit or digest."""

import re
from typing import Final, assert_never
from urllib.parse import quote

from msgspec import Struct

from lockwarden.core.review.modules.model.oci_sources import OciModuleSource, parse_oci_module_source
from lockwarden.core.review.modules.model.sources import Getter, RegistryModuleSource, RemoteSource
from lockwarden.core.values.urls.go_addresses import percent_decode, split_forced_getter, split_subdirectory

GIT_ARGUMENTS: Final = frozenset({"ref", "depth", "sshkey"})
"""Query arguments that are not part of the repository URL."""
_EXPRESSION: Final = re.compile(r"[~^:@{}*?\[\\\s]")
_FULL_COMMIT: Final = re.compile(r"[0-9a-f]{40}(?:[0-9a-f]{24})?")
_SHORT_COMMIT: Final = re.compile(r"[0-9A-Fa-f]{7,39}")


class GitRepository(Struct, frozen=True):
    """A repository URL, without secrets, and a ref."""

    url: str
    ref: str


class ArchiveUrl(Struct, frozen=True):
    """An archive URL. May contain secrets, which must only be sent to the server."""

    url: str
    kind: str = ""
    """The archive format. Empty to detect it from the content."""


type PackageSource = OciModuleSource | GitRepository | ArchiveUrl


class Access(Struct, frozen=True, kw_only=True):
    """How `--fetch-known-modules` sends one request."""

    is_anonymous: bool = False
    """Whether every login is withheld, even one that is configured for the host."""
    follows_any_redirect: bool = False
    """Whether an HTTP download may be redirected to a host that is not known."""


DEFAULT_ACCESS: Final = Access()


class PackageLocation(Struct, frozen=True, kw_only=True):
    """A package's location after all indirections. May contain secrets."""

    source: PackageSource
    subdirectories: tuple[str, ...] = ()
    """Nested subdirectories from `terraform-get` pages. The innermost is the package."""
    access: Access = DEFAULT_ACCESS


class Resolved(Struct, frozen=True, kw_only=True):
    """The revision of a source, either queried or pinned in its address."""

    revision: str
    """The commit ID or digest."""
    package: str = ""
    """The package digest, if it differs from `revision`."""
    description: str
    pinned: str = ""
    """An immutable form of the source. May contain secrets. Empty if it is already immutable or cannot be pinned."""
    location: PackageLocation | None = None
    """None if the source was not queried. May contain secrets."""
    version: str = ""
    """The selected version of a registry module."""
    subdirectory: str = ""
    """The module's directory in the package, if the registry specifies one."""
    upgraded_from: str = ""
    """An older version that still resolves to the locked revision. Empty if none is known."""


class Unresolved(Struct, frozen=True, kw_only=True):
    """The reason a source could not be resolved."""

    reason: str
    hint: str
    absent: bool = False
    """True if the server reported that the module or its revision does not exist, unlike a failed request."""
    unreachable: bool = False
    """True if the failure applies to every module on the host."""
    unsupported: bool = False
    """True if Lockwarden cannot read this kind of source or package, although `init` may."""
    host: str = ""
    """The host whose request failed, if any."""
    status: int | None = None
    """The HTTP status of the failed request, if known."""
    is_outage: bool = False
    """Whether the host was unavailable or rejected the login. HTTP 403 is an outage only as a rate limit."""
    is_temporary: bool = False
    """Whether the host did not respond, or responded that it is down or busy."""
    is_not_archive: bool = False
    """Whether the download was not a whole archive, as with a maintenance page."""

    @property
    def is_failed_request(self) -> bool:
        """A refusal counts too, because a login can end it. No later run resolves an unsupported source."""
        return self.is_outage or (bool(self.host) and not self.unsupported)

    @property
    def is_unavailable(self) -> bool:
        """Whether another machine, with its own network and logins, may get the module."""
        return not self.absent and (self.is_failed_request or self.is_not_archive)


def build_git_request(source: RemoteSource) -> GitRepository | Unresolved:
    """Build a Git request. URLs with secrets are rejected because they would appear in the process list."""
    url = source.url
    if url.scheme not in {"https", "ssh"}:
        return Unresolved(
            reason=f"unsupported Git URL scheme “{url.scheme}”", hint="use an HTTPS or SSH URL", unsupported=True
        )
    if not url.host:
        return Unresolved(reason="the source URL has no host", hint="add a hostname to `source`")
    if url.user is not None and (url.scheme != "ssh" or ":" in url.user):
        return Unresolved(
            reason="Lockwarden does not query a `source` URL that contains credentials",
            hint="remove the credentials from `source`",
            unsupported=True,
        )
    extra_arguments = {name for name, _ in url.query} - GIT_ARGUMENTS - {"archive"}
    if extra_arguments or url.first("sshkey"):
        return Unresolved(
            reason="Lockwarden does not query this Git URL, because arguments other than `ref` and `depth` could "
            "hold secrets",
            hint="remove all URL arguments except `ref` and `depth` from `source`",
            unsupported=True,
        )
    user = f"{url.user}@" if url.user else ""
    return GitRepository(f"{url.scheme}://{user}{url.host}{_quote_path(url.path)}", url.first("ref"))


def list_candidate_refs(ref: str) -> tuple[tuple[str, str], ...]:
    """Return the refs that `ref` could match in a fresh clone, with descriptions, in order of precedence.

    Tags come before branches. Revision expressions such as `v1~2` have no candidates.
    """
    if ref in {"", "HEAD"}:
        return (("HEAD", "the default branch"),)
    if _EXPRESSION.search(ref) or ref.startswith(("refs/heads/", "refs/remotes/", "heads/", "remotes/")):
        return ()
    if ref.startswith("refs/"):
        return ((ref, f"ref {ref}"),) if ref.startswith("refs/tags/") else ()
    candidates = [(f"refs/tags/{ref}", f"tag {ref}"), (f"refs/heads/{ref}", f"branch {ref}")]
    if ref.startswith("tags/"):
        candidates.insert(0, (f"refs/{ref}", f"tag {ref.removeprefix('tags/')}"))
    if ref.startswith("origin/"):
        branch = ref.removeprefix("origin/")
        candidates.insert(1, (f"refs/heads/{branch}", f"branch {branch}"))
    return tuple(candidates)


def is_full_commit(ref: str) -> bool:
    return _FULL_COMMIT.fullmatch(ref.lower()) is not None


def is_short_commit(ref: str) -> bool:
    return _SHORT_COMMIT.fullmatch(ref) is not None


def find_ref_commit(listing: bytes, ref: str) -> tuple[str, str] | Unresolved:
    """Find `ref` in `git ls-remote` output. Return its commit and a description of the match."""
    refs: dict[str, str] = {}
    for line in listing.decode("utf-8", "replace").split("\n"):
        commit, _, name = line.partition("\t")
        if _FULL_COMMIT.fullmatch(commit):
            refs[name] = commit
    candidates = list_candidate_refs(ref)
    matches = [(name, description) for name, description in candidates if name in refs]
    is_short = is_short_commit(ref)
    if is_short and not any(name.startswith("refs/tags/") for name, _ in matches):
        tips = {refs.get(f"{name}^{{}}", commit) for name, commit in refs.items() if not name.endswith("^{}")}
        commits = sorted(tip for tip in tips if tip.startswith(ref.lower()))
        if len(commits) == 1:
            return commits[0], f"the commit whose ID starts with {ref}"
        if commits:
            return Unresolved(
                reason=f"short commit ID “{ref}” is ambiguous: {len(commits)} commits match",
                hint="set `ref` to the full commit ID",
            )
    if matches:
        name, description = matches[0]
        if len(matches) > 1:
            description = f"{description}, which takes precedence over {matches[1][1]}"
        return refs.get(f"{name}^{{}}", refs[name]), description
    if not candidates or is_short:
        reason = (
            f"Git ref “{ref[:100]}” does not match any branch tip or tagged commit"
            if candidates
            else f"Git ref “{ref[:100]}” cannot be resolved without cloning the repository"
        )
        return Unresolved(reason=reason, hint="set `ref` to a full commit ID or a tag", unsupported=True)
    description = f"no tag or branch named “{ref[:100]}”" if ref else "no default branch"
    return Unresolved(
        reason=f"the repository has {description}", hint="list the available refs with `git ls-remote`", absent=True
    )


def pin_git_source(source: str, commit: str) -> str:
    """Set `ref` to `commit` and drop `depth`, which does not work with commit IDs.

    Return an empty string if the source has a fragment, since appended arguments would be ignored.
    """
    if "#" in source:
        return ""
    address = _remove_arguments(source, {"ref", "depth"})
    return f"{address}{'&' if '?' in address else '?'}ref={commit}"


def build_archive_request(source: RemoteSource, text: str) -> ArchiveUrl | Unresolved:
    """Build the download URL from the source as written in `text`."""
    if source.url.scheme != "https":
        return Unresolved(
            reason=f"unsupported URL scheme “{source.url.scheme}”", hint="use an HTTPS URL", unsupported=True
        )
    if not source.url.host:
        return Unresolved(reason="the source URL has no host", hint="add a hostname to `source`")
    if source.url.user is not None:
        return Unresolved(
            reason="Lockwarden does not query a `source` URL that contains credentials",
            hint="remove the credentials from `source`",
            unsupported=True,
        )
    return ArchiveUrl(
        _remove_arguments(
            split_forced_getter(split_subdirectory(text.partition("#")[0])[0])[1], {"archive", "checksum"}
        ),
        source.archive,
    )


class PageUrl(Struct, frozen=True):
    """A `terraform-get` URL. May contain secrets, which must only be sent to the server."""

    url: str


def build_page_request(source: RemoteSource, text: str) -> PageUrl | Unresolved:
    """Build the `terraform-get` URL for an HTTP source that is not an archive."""
    request = build_archive_request(source, text)
    if isinstance(request, Unresolved):
        return request
    return PageUrl(f"{request.url}{'&' if '?' in request.url else '?'}terraform-get=1")


class RegistryModule(Struct, frozen=True):
    source: RegistryModuleSource
    constraint: str
    backend_host: str = ""
    """For a source on localterraform.com, the host that this name stands for."""


type ModuleRequest = OciModuleSource | GitRepository | ArchiveUrl | PageUrl | RegistryModule


def build_module_request(source: RemoteSource, text: str) -> ModuleRequest | Unresolved:
    """Build the request that resolves a source written as `text`. Raises ModuleSourceError."""
    match source.getter:
        case Getter.OCI:
            return parse_oci_module_source(source)
        case Getter.GIT if source.is_bitbucket_shorthand:
            return _report_unsupported(
                "Bitbucket shorthand", "write `source` as a full Git URL: `git::https://bitbucket.org/…`"
            )
        case Getter.GIT:
            return build_git_request(source)
        case Getter.HTTP | Getter.HTTPS:
            return build_archive_request(source, text) if source.archive else build_page_request(source, text)
        case Getter.S3 | Getter.GCS:
            return _report_unsupported(
                "S3 and GCS", "add `?checksum=sha256:…` to the archive's `source`, or serve the archive over HTTPS"
            )
        case Getter.HG:
            return _report_unsupported("Mercurial", "set `rev` to the full changeset ID")
        case Getter.FILE:
            return _report_unsupported("absolute path", "use a local path that starts with `./` or `../`")
        case _:
            assert_never(source.getter)


def _report_unsupported(source_type: str, hint: str) -> Unresolved:
    return Unresolved(
        reason=f"Lockwarden cannot look up module revisions for {source_type} sources", hint=hint, unsupported=True
    )


def pin_archive_source(source: str, digest: str) -> str:
    """Set the source's `checksum` argument. Return an empty string if it has a fragment."""
    if "#" in source:
        return ""
    address = _remove_arguments(source, {"checksum"})
    return f"{address}{'&' if '?' in address else '?'}checksum={digest}"


def _remove_arguments(text: str, names: set[str]) -> str:
    address, _, query = text.partition("?")
    pairs = [pair for pair in query.split("&") if pair and percent_decode(pair.partition("=")[0]) not in names]
    return f"{address}?{'&'.join(pairs)}" if pairs else address


def _quote_path(path: str) -> str:
    return quote(path.encode("utf-8", "surrogateescape"), safe="/:@!$&'()*+,;=~-._")
