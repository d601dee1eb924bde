"""Sum up what each registry and mirror served in one run."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, PackageFacts, SourceResult
from lockwarden.core.values import ProblemCode, ProviderAddress, Version
from lockwarden.core.values.errors import Stage

Release = tuple[ProviderAddress, Version]


@dataclass
class ServerHealth:
    queried: set[Release] = field(default_factory=set)
    listed: set[ProviderAddress] = field(default_factory=set)
    """The providers whose versions the server listed."""
    served: set[Release] = field(default_factory=set)
    """The releases for which it served a readable package."""
    passed_discovery: bool = False

    @property
    def providers(self) -> set[ProviderAddress]:
        return {address for address, _ in self.queried}


def summarize_servers(audits: Iterable[Audit]) -> defaultdict[str, ServerHealth]:
    servers: defaultdict[str, ServerHealth] = defaultdict(ServerHealth)
    for audit in audits:
        for result in audit.source_answers:
            server = servers[identify_server(audit, result)]
            server.queried.add((audit.address, audit.version))
            server.passed_discovery |= result.ended_at is not Stage.DISCOVERY
            if result.outcome is Outcome.ANSWERED or result.versions is not None:
                server.listed.add(audit.address)
            if list_readable_packages(result):
                server.served.add((audit.address, audit.version))
    return servers


def list_readable_packages(result: SourceResult) -> list[PackageFacts]:
    if has_unreadable_checksums(result):
        return []
    # A maintenance page has a `zh` like any other file, but no `h1`.
    return [package for package in result.packages if package.h1s]


def identify_server(audit: Audit, result: SourceResult) -> str:
    """All origin registries share one source ID."""
    if result.source.is_origin:
        return audit.address.hostname.ascii
    return result.source.location


def has_unreadable_checksums(result: SourceResult) -> bool:
    """Return whether neither SHA256SUMS nor its signature can be parsed. One of them alone is a publisher's mistake."""
    codes = {problem.code for problem in result.problems}
    return {ProblemCode.SUMS_BAD_LINE, ProblemCode.SIGNATURE_UNDECODABLE} <= codes
