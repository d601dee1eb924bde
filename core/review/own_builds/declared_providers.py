"""Decide which hashes a provider may lock if the policy declares it as in-house.

No publisher vouches for such a provider, and a mirror confirms whatever it serves. So each hash needs an approval,
a trusted mirror or a signer that the policy names.
"""

from collections.abc import Collection, Iterable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.review.checks.requirements import is_signed_with
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.restrictions import Restriction, RestrictionKind
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.repairs.locked_platforms import format_platforms
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.manifests import is_manifest_hash
from lockwarden.core.review.verdicts.package_approvals import DownloadedPackage
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.model import Rule
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.approval_remedies import NAME_MIRROR_HINT, ApproveVersion, Route
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count

_PACKAGE_SCHEMES: Final = frozenset({SignatureScheme.COSIGN_KEY, SignatureScheme.SIGSTORE})
"""The non-GPG schemes that sign packages. The others sign approvals."""


class DeclaredEntry(Struct, frozen=True, kw_only=True):
    entry: LockedProvider
    rule: Rule
    """The location of the declaration."""
    evidence: Evidence
    approved: Collection[DownloadedPackage]
    context: ReviewContext

    def restrict_hashes(self) -> dict[Hash, Restriction]:
        """Return the served hashes that no write may add."""
        reason = f"{self.evidence.release} is in-house ({self.rule}), so each of its packages needs an approval"
        restriction = Restriction(RestrictionKind.NOT_APPROVED, reason, self._suggest_approval())
        return {hash_: restriction for hash_ in self.evidence.audit.observations if not self._is_admitted(hash_)}

    def check_locked_hashes(self, rows: Iterable[HashRow]) -> Iterator[Problem]:
        unapproved = [row for row in rows if self._lacks_approval(row)]
        if not unapproved:
            return
        hashes = format_count(len(unapproved), "locked hash has", "locked hashes have")
        message = f"{self.evidence.release} is in-house ({self.rule}), and {hashes} no valid approval"
        if platforms := {platform for row in unapproved for platform in row.platforms}:
            message += f" ({format_platforms(platforms)})"

        hint = self._suggest_approval()
        if not self.evidence.audit.source_answers:
            hint = "if these are your builds, approve them in the TUI's mirror review. First " + NAME_MIRROR_HINT
        yield Problem(code=ProblemCode.NOT_APPROVED, severity=Severity.ERROR, message=message, hint=hint)

    def _lacks_approval(self, row: HashRow) -> bool:
        # An unexplained hash is an error of its own.
        if not row.locked or row.verdict.is_finding or self._is_admitted(row.hash):
            return False
        return row.verdict is Verdict.CONFIRMED or not self._may_be_admitted_later(row.hash)

    def _is_admitted(self, hash_: Hash) -> bool:
        # 1. No package can match the checksum of a standard manifest.
        if is_manifest_hash(hash_):
            return True

        # 2. An approval names the hash, or covers the package that the hash was computed from.
        if self.context.find_approval(self.entry, hash_, self.evidence.get_platforms(hash_)):
            return True
        if any(hash_ in package.facts.hashes for package in self.approved):
            return True

        # 3. A trusted mirror has the hash, or the archive that it was computed from.
        computed = (item for item in self.evidence.get_observations(hash_) if isinstance(item, ComputedLocally))
        archives = (item.package_zh for item in computed if item.package_zh is not None)
        if any(map(self._is_on_trusted_mirror, (hash_, *archives))):
            return True

        # 4. A signer that the policy names has signed the package.
        return any(is_signed_with(scheme, hash_, self.evidence) for scheme in _PACKAGE_SCHEMES)

    def _is_on_trusted_mirror(self, hash_: Hash) -> bool:
        trusted = (
            item for item in self.evidence.get_observations(hash_) if item.source in self.evidence.trusted_mirrors
        )
        return any(self.evidence.is_sufficient(hash_, observation) for observation in trusted)

    def _may_be_admitted_later(self, hash_: Hash) -> bool:
        """Return whether a complete check could admit an unchecked hash without a new approval."""
        address, policy = self.entry.address, self.context.policy
        has_trusted_mirror = bool(self.evidence.trusted_mirrors or self.evidence.unqueried_mirrors)
        has_signing_key = any(key.scheme in _PACKAGE_SCHEMES for key in policy.other_keys_for(address))
        if has_trusted_mirror or has_signing_key or policy.identities_for(address):
            return True

        # If an approval names only a package's `h1` or only its `zh`, a download gives the other one.
        for record in self.context.approvals.list_for(address, self.entry.version):
            lacks_scheme = all(approved.scheme != hash_.scheme for approved in record.hashes)
            if lacks_scheme and record.is_valid_on(self.context.today):
                return True
        return False

    def _suggest_approval(self) -> str:
        route = Route.NOT_LOCKED
        if self.entry.protects:
            route = Route.LOCKED
        return ApproveVersion(self.entry.address, self.entry.version, route).offer()
