"""Decide whether an approval covers a downloaded package. Every command and the TUI ask `find_package_approval`.

Only the hashes that were computed from the package count, never those that a mirror lists.
The approval of a single locked hash is a different question, which `Approvals.find_valid` answers.
"""

from collections.abc import Iterable, Iterator
from datetime import date

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Audit, PackageFacts, SourceRef
from lockwarden.core.trust.approvals.model import Approval, Approvals
from lockwarden.core.values import Hash, Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.problem import Problem


class DownloadedPackage(Struct, frozen=True, kw_only=True):
    address: ProviderAddress
    version: Version
    source: SourceRef
    facts: PackageFacts
    is_executable: bool

    @property
    def platform(self) -> Platform:
        return self.facts.platform

    @property
    def required_hashes(self) -> frozenset[Hash]:
        """The hashes to lock. OpenTofu matches an OCI package by its `zh`, and elsewhere the `h1` is enough."""
        if self.source.kind.traits.is_content_addressed:
            return self.facts.hashes
        return self.facts.h1s

    def is_locked_by(self, hashes: frozenset[Hash]) -> bool:
        """Return whether `init` accepts the package. On an OCI mirror, only the `zh` shows that."""
        if self.source.kind.traits.is_content_addressed:
            return self.facts.zh in hashes
        return not self.facts.hashes.isdisjoint(hashes)


def find_package_approval(package: DownloadedPackage, approvals: Approvals, today: date) -> Approval | None:
    """Return the valid approval that covers the package, if there is one. A renewal takes the place of the original."""
    covering = _iter_approvals(package, approvals, today)
    return max(covering, key=lambda approval: approval.precedence, default=None)


def find_last_approval(package: DownloadedPackage, approvals: Approvals, today: date) -> Approval | None:
    """Return the approval that covers the package, or else the one that covered it last."""
    records = approvals.list_for(package.address, package.version)
    last_days = {min(record.expires_on, today) for record in records}
    for day in sorted(last_days, reverse=True):
        if approval := find_package_approval(package, approvals, day):
            return approval
    return None


def _iter_approvals(package: DownloadedPackage, approvals: Approvals, today: date) -> Iterator[Approval]:
    facts = package.facts

    def find(hash_: Hash) -> Approval | None:
        platforms = frozenset({package.platform})
        return approvals.find_valid(package.address, package.version, hash_, today=today, platforms=platforms)

    if facts.zh is not None:
        # 1. An approved `zh` covers exactly that archive.
        if approval := find(facts.zh):
            yield approval

        # 2. OpenTofu rejects any other archive from an OCI mirror, even if it has the same files.
        if package.source.kind.traits.is_content_addressed:
            return

        # 3. An `h1` covers neither the structure of a zip nor its execute bits, so another zip must also work.
        if facts.client_refusal or not package.is_executable:
            return

    # 4. The files are the approved ones. A zip can have two `h1` hashes, and one must not hide the other.
    of_files = [find(h1) for h1 in sorted(facts.h1s)]
    if facts.h1_directory is not None and all(of_files):
        yield min(filter(None, of_files), key=lambda approval: approval.expires_on)


def list_downloaded_packages(audit: Audit) -> list[DownloadedPackage]:
    """Return the packages that were hashed, in the order of their sources."""
    return [
        DownloadedPackage(
            address=audit.address,
            version=audit.version,
            source=result.source,
            facts=facts,
            is_executable=can_start(facts.platform, result.problems),
        )
        for result in audit.source_answers
        for facts in result.packages
        if facts.hashes
    ]


def find_approved_packages(audit: Audit, approvals: Approvals, today: date) -> dict[DownloadedPackage, Approval]:
    """Return the audit's packages that an approval covers."""
    if not approvals.list_for(audit.address, audit.version):
        return {}
    approved = {}
    for package in list_downloaded_packages(audit):
        if approval := find_package_approval(package, approvals, today):
            approved[package] = approval
    return approved


def can_start(platform: Platform, problems: Iterable[Problem]) -> bool:
    """Return whether the client can run a package's provider, given the problems that its source has reported."""
    return not any(
        problem.code is ProblemCode.PROVIDER_NOT_EXECUTABLE and problem.subject == str(platform) for problem in problems
    )
