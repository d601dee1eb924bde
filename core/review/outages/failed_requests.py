"""Tell an outage from a lasting condition, for commands that save what an audit has found.

In an outage, a later run gives a better file, so the command must not write. Waiting does not end a lasting condition,
so the command names it and writes. The audit's exit code cannot decide this: it is 3 for both, and a finding hides it.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator
from functools import partial
from typing import Final, NamedTuple

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.review.outages.server_health import (
    Release,
    has_unreadable_checksums,
    identify_server,
    summarize_servers,
)
from lockwarden.core.values import ProblemCode, ProviderAddress
from lockwarden.core.values.causes import GONE_STATUSES, Cause
from lockwarden.core.values.clients import DEFAULT_REGISTRIES, is_placeholder_host
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.text.amounts import summarize_names

_NOT_COMPLETED: Final = frozenset(
    {
        ProblemCode.AUDIT_OUT_OF_TIME,
        ProblemCode.INCOMPLETE,
        ProblemCode.OFFLINE,
        ProblemCode.PROXY_REFUSED,
        ProblemCode.SIGNATURE_NOT_CHECKED,
    }
)
"""These say nothing about the server's files."""
_WEBSITE_CODES: Final = frozenset(
    {ProblemCode.ANSWER_MALFORMED, ProblemCode.CONTENT_TYPE, ProblemCode.REDIRECT_REFUSED}
)
_FILE_STAGES: Final = frozenset({Stage.SUMS, Stage.SIGNATURE, Stage.PACKAGE})
_MAX_LISTED_RELEASES: Final = 10


class FailedRequest(NamedTuple):
    cause: Cause
    message: str
    """Names the release, the source and the failure."""
    hint: str
    release: str


class FailedRequests(NamedTuple):
    """Each cause is listed once, with the releases that it affects."""

    outages: tuple[FailedRequest, ...]
    lasting: tuple[FailedRequest, ...]


def classify_failed_requests(
    audits: Collection[Audit], *, earlier: Collection[Audit] = (), pinned: Collection[ProviderAddress] = ()
) -> FailedRequests:
    """Sort the failed requests of a whole run.

    `earlier` are the audits in the file that would be replaced. `pinned` providers have a key, so they had a registry.
    "Not found" and an unreadable file are responses that the audit reports. They are listed only as part of an outage.
    """
    rules = _OutageRules(audits, earlier, pinned)
    outages: list[FailedRequest] = []
    lasting: list[FailedRequest] = []
    for audit in audits:
        for result in audit.source_answers:
            for request in _iter_failed_requests(audit, result):
                if rules.is_lasting(request.cause, audit, result):
                    lasting.append(request)
                else:
                    outages.append(request)
            response = _find_useless_response(audit, result)
            if response is not None and rules.is_disguised_outage(response.cause, audit, result):
                outages.append(response)
    return FailedRequests(outages=tuple(_merge_by_cause(outages)), lasting=tuple(_merge_by_cause(lasting)))


def _merge_by_cause(requests: Collection[FailedRequest]) -> Iterator[FailedRequest]:
    by_cause: defaultdict[Cause, dict[str, FailedRequest]] = defaultdict(dict)
    for request in requests:
        by_cause[request.cause].setdefault(request.release, request)
    for by_release in by_cause.values():
        first, *others = by_release.values()
        if others:
            releases = summarize_names((other.release for other in others), _MAX_LISTED_RELEASES)
            first = first._replace(message=f"{first.message}. This also affects {releases}")
        yield first


def may_show_outage(audit: Audit) -> bool:
    """Return whether there is anything to classify. If not, the caller need not load the earlier audits."""
    return any(
        any(_iter_failed_requests(audit, result)) or _find_useless_response(audit, result)
        for result in audit.source_answers
    )


class _OutageRules:
    def __init__(
        self, audits: Collection[Audit], earlier: Collection[Audit], pinned: Collection[ProviderAddress]
    ) -> None:
        self._now = summarize_servers(audits)
        self._before = summarize_servers(earlier)
        self._pinned = pinned
        self._broken = _list_broken_releases(audits)
        self._broken_before = _list_broken_releases(earlier)
        self._served = {release for server in self._now.values() for release in server.served}
        # Several roots can lock the same release, so count each package once.
        self._failed_packages = {
            (audit.address, audit.version, result.source.id, package.platform)
            for audit in audits
            for result in audit.source_answers
            for package in result.packages
            if package.outcome is Outcome.NO_ANSWER
        }

    def is_lasting(self, cause: Cause, audit: Audit, result: SourceResult) -> bool:
        name = identify_server(audit, result)

        # 1. An in-house provider needs no registry. But a host that has been a registry is down.
        if result.source.is_origin and _find_discovery_failure(audit) is not None:
            if self._before[name].passed_discovery or audit.address in self._pinned:
                return False
            return self._is_still_without_registry(audit, result) or has_no_registry_host(audit)

        # 2. The release's download host is gone. It failed last time too, so the rest can be renewed at no loss.
        was_broken = (audit.address, audit.version) in self._broken_before[name]
        if _may_be_missing_host(cause) and cause.stage in _FILE_STAGES and was_broken and self._served:
            return True

        # 3. The server is down or busy, or was not reached.
        if cause.is_temporary or cause.code in _NOT_COMPLETED:
            return False

        # 4. The metadata is intact, and only one package failed or one release's packages were deleted.
        is_deleted = cause.status in GONE_STATUSES and len(self._now[name].queried) == 1
        if cause.stage is Stage.PACKAGE and (is_deleted or len(self._failed_packages) == 1):
            return True

        return self._is_isolated(cause, audit, result)

    def is_disguised_outage(self, cause: Cause, audit: Audit, result: SourceResult) -> bool:
        """A server that is down may respond to everything with HTTP 404 or a maintenance page."""
        name = identify_server(audit, result)
        if result.outcome is not Outcome.NOT_THERE:
            return not self._is_isolated(cause, audit, result)
        now, before = self._now[name], self._before[name]

        # 1. The server knows other providers, or other versions of this one.
        if now.listed:
            return False

        # 2. No source has anything.
        if not any(server.listed for server in self._now.values()):
            return True

        # 3. The server has lost a provider that it had.
        if audit.address in before.providers:
            return audit.address in before.listed
        if result.source.is_origin and audit.address in self._pinned:
            return True

        # 4. The host was no registry last time either, however many providers name it now.
        if self._is_still_without_registry(audit, result):
            return False

        # 5. One provider may have been withdrawn. A mirror or a private registry may lack all that others supply.
        is_expected_there = name in DEFAULT_REGISTRIES or not _is_supplied(audit)
        return is_expected_there and len(now.providers - before.providers) > 1

    def _is_still_without_registry(self, audit: Audit, result: SourceResult) -> bool:
        """Return whether a private host's discovery failed last time too, and other evidence can be renewed."""
        before = self._before[identify_server(audit, result)]
        is_private = result.source.is_origin and audit.address.hostname.ascii not in DEFAULT_REGISTRIES
        failed_twice = result.ended_at is Stage.DISCOVERY and bool(before.queried) and not before.passed_discovery
        # If no source works at all, this machine's network may be down.
        has_other_evidence = bool(self._served) or _is_supplied(audit)
        return is_private and failed_twice and has_other_evidence

    def _is_isolated(self, cause: Cause, audit: Audit, result: SourceResult) -> bool:
        """If all files are refused, missing or invalid, suspect an expired token, a firewall or maintenance."""
        name = identify_server(audit, result)
        now, before = self._now[name], self._before[name]

        # 1. The server failed last time too, so the other sources' evidence can be renewed at no loss.
        if before.queried and not before.served and not now.served:
            return bool(self._served)

        # 2. One registry links to several download hosts, so the host of a single provider can be down.
        newly_broken = self._broken[name] - self._broken_before[name]
        worked_before = {address for address, _ in before.served}
        is_deleted = cause.status in GONE_STATUSES
        has_working_version = any(address == audit.address for address, _ in now.served)
        if (audit.address, audit.version) in newly_broken and not has_working_version:
            is_refused = cause.status is not None and not is_deleted
            if _has_error_pages(result) or (is_refused and audit.address in worked_before):
                return False

        # 3. Several providers do not break for good at the same time. But their files may have been deleted long ago.
        if now.served:
            providers = {address for address, _ in newly_broken}
            if is_deleted:
                providers &= worked_before
            return len(providers) <= 1

        # 4. One broken release must not hold back the others, even if no other release is locked from its server.
        has_other_releases = bool(self._served - now.queried)
        return cause.stage in _FILE_STAGES and len(now.queried) == 1 and has_other_releases


def has_no_registry_host(audit: Audit) -> bool:
    """Return whether a mirror supplied the provider, and the host in its address seems not to be a registry."""
    cause = _find_discovery_failure(audit)
    if cause is None or not _is_supplied(audit):
        return False

    # 1. These also hit a real registry. Only a made-up name tells the two apart.
    if cause.is_resolver_failure or cause.code is ProblemCode.CONNECTION_REFUSED:
        return is_placeholder_host(audit.address.hostname.ascii)

    # 2. The host does not exist.
    if _may_be_missing_host(cause):
        return True

    # 3. The host is a website. If the user has a token for the host, a refusal has another code.
    return cause.code is ProblemCode.CREDENTIALS_REQUIRED or cause.code in _WEBSITE_CODES


def _has_error_pages(result: SourceResult) -> bool:
    """Return whether the server responded with something else in place of the release's files."""
    codes = {problem.code for problem in result.problems}
    return has_unreadable_checksums(result) or ProblemCode.PACKAGE_NOT_AN_ARCHIVE in codes


def _may_be_missing_host(cause: Cause) -> bool:
    """An HTTP proxy reports a host that does not exist by refusing the connection."""
    return cause.code in {ProblemCode.DNS_FAILURE, ProblemCode.PROXY_REFUSED} and not cause.is_resolver_failure


def _list_broken_releases(audits: Collection[Audit]) -> defaultdict[str, set[Release]]:
    """Return, for each server, the releases that it should have, but for which it served no readable package."""
    servers = summarize_servers(audits)
    served = {release for server in servers.values() for release in server.served}
    broken: defaultdict[str, set[Release]] = defaultdict(set)
    for audit in audits:
        for result in audit.source_answers:
            name, release = identify_server(audit, result), (audit.address, audit.version)
            # A mirror in a storage bucket responds with HTTP 403 for each provider that it lacks.
            may_lack_release = not result.source.is_origin and result.cause is not None and release in served
            if release not in servers[name].served and not may_lack_release and _has_failed(audit, result):
                broken[name].add(release)
    return broken


def _has_failed(audit: Audit, result: SourceResult) -> bool:
    """Return whether the release's metadata or one of its files is unavailable."""
    if result.outcome is Outcome.NOT_THERE:
        return False
    for request in _iter_failed_requests(audit, result):
        is_essential = request.cause == result.cause or request.cause.stage in _FILE_STAGES
        # A replayed bundle lacks the packages that its audit did not need. Those did not fail.
        if is_essential and request.cause.code is not ProblemCode.NOT_IN_EVIDENCE:
            return True
    return _find_useless_response(audit, result) is not None


def _find_discovery_failure(audit: Audit) -> Cause | None:
    """Return why service discovery failed, if the host is private."""
    origin = audit.origin
    if origin is None or origin.cause is None or origin.cause.stage is not Stage.DISCOVERY:
        return None
    if audit.address.hostname.ascii in DEFAULT_REGISTRIES:
        return None
    return origin.cause


def _is_supplied(audit: Audit) -> bool:
    return any(result.outcome is Outcome.ANSWERED for result in audit.source_answers)


def _name_release(audit: Audit) -> str:
    return f"{audit.address.namespace}/{audit.address.type} {audit.version}"


def _name_subject(audit: Audit, result: SourceResult) -> str:
    return f"{_name_release(audit)} on {result.describe_source(audit.address)}"


def _find_useless_response(audit: Audit, result: SourceResult) -> FailedRequest | None:
    """Return a server's response that has none of the requested content, although the request did not fail."""
    if not result.source.kind.traits.is_remote:
        return None
    messages = {problem.code: problem.message for problem in result.problems}
    if result.outcome is Outcome.NOT_THERE:
        stage, detail = result.ended_at, result.detail
    elif has_unreadable_checksums(result):
        stage, detail = Stage.SUMS, "neither SHA256SUMS nor its signature is readable"
    elif ProblemCode.PACKAGE_NOT_AN_ARCHIVE in messages:
        stage, detail = Stage.PACKAGE, messages[ProblemCode.PACKAGE_NOT_AN_ARCHIVE]
    elif ProblemCode.PLATFORM_MISSING in messages:
        stage, detail = Stage.PACKAGE, messages[ProblemCode.PLATFORM_MISSING]
    else:
        return None
    cause = Cause(code=ProblemCode.SOURCE_FAILED, host=identify_server(audit, result), stage=stage)
    hint = "check whether the server is down for maintenance"
    return FailedRequest(cause, f"{_name_subject(audit, result)}: {detail}", hint, _name_release(audit))


def _iter_failed_requests(audit: Audit, result: SourceResult) -> Iterator[FailedRequest]:
    subject = _name_subject(audit, result)
    describe = partial(FailedRequest, release=_name_release(audit))
    if result.cause is not None:
        yield describe(result.cause, f"{subject}: {result.detail}", result.hint)
    for package in result.packages:
        if package.cause is not None and package.outcome is not Outcome.NOT_THERE:
            yield describe(package.cause, f"{subject} ({package.platform}): {package.detail}", package.hint)
    for problem in result.problems:
        # An expired key has a cause only so that it is reported once. Its signature was fetched and verified.
        if problem.cause is not None and problem.code is not ProblemCode.SIGNING_KEY_EXPIRED:
            yield describe(problem.cause, f"{subject}: {problem.message}", problem.hint)
    for cause, message in result.signature_failures:
        yield describe(cause, f"{subject} (signatures): {message}", hint="")
    date = audit.registry_date
    if result.source.is_origin and date is not None and date.cause is not None:
        yield describe(date.cause, f"{subject} (release date): {date.error}", hint="")
