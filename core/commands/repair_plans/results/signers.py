"""Find the releases that vouch for the signers of one `fix`, and apply a refusal to all of its roots."""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from lockwarden.core.authentication.keys.official import find_official_key
from lockwarden.core.commands.repair_plans.model import (
    EntryFix,
    FixRefusedError,
    FixTarget,
    SignerRefusedError,
    SignerUncheckedError,
)
from lockwarden.core.commands.repair_plans.releases import AuditRequest, Releases
from lockwarden.core.review.changes.precedents import Precedents, identify_release, select_other_versions
from lockwarden.core.review.checks.accepted_signers import find_stand_in
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values.hashes import ZH
from lockwarden.core.workspace.git_history import FindPrecedents

Refusal = tuple[LockedProvider, FixRefusedError]


def find_precedents(
    entry: LockedProvider,
    previous: LockedProvider | None,
    target: FixTarget,
    on_disk: Iterable[LockedProvider],
    search_base: FindPrecedents,
) -> Precedents:
    """Return what a check would compare the signer of a proposed entry with.

    `previous` is the release that the root's current hashes belong to. `on_disk` are the entries of the run's roots.
    """
    release, accepted = identify_release(entry), Precedents(restored=replace(entry, hashes=()))
    replaced = previous if previous is not None and identify_release(previous) != release else None
    if target.context.has_pins(entry.address):
        keeps_release = previous is not None and replaced is None
        return accepted if keeps_release else Precedents(own=replaced)

    committed = None if target.committed is None else target.committed.entry(entry.address)
    if committed is not None and committed.version == entry.version and replaced is not None:
        # 1. A commit that has edited only the version has not accepted the release.
        if replaced.hash_set == committed.hash_set:
            return Precedents(own=replaced)
        # 2. Going back to the committed release needs no decision.
        return accepted

    # 3. The base decides, if it has or may have the provider, or if an official key does.
    found = search_base([entry])
    if found is not None and release not in found:
        return accepted
    if found is not None:
        at_base = found[release]
        if at_base.locked or at_base.has_unread_roots or find_official_key(entry.address):
            return at_base

    # 4. Otherwise the files do.
    if replaced is not None:
        same = {other.hash_set: other for other in on_disk if identify_release(other) == identify_release(replaced)}
        with_zh = (other for hashes, other in same.items() if any(hash_.scheme == ZH for hash_ in hashes))
        return Precedents(own=replaced, others=tuple(with_zh))
    if previous is not None:
        return accepted
    others = {other.version: other for other in on_disk if other.address == entry.address}
    nearest = select_other_versions(entry.version, others, has_own_entry=False)
    return Precedents(others=tuple(others[version] for version in nearest))


async def audit_precedents(wanted: Sequence[tuple[Precedents, ReviewContext]], releases: Releases) -> None:
    """Fetch the signatures of the base's releases, and of a stand-in if it turns out to be needed."""

    async def audit(entries: Iterable[LockedProvider]) -> None:
        missing = (entry for entry in entries if identify_release(entry) not in releases.audits)
        await releases.audit(map(AuditRequest.for_cached, missing))

    await audit(entry for precedents, _ in wanted for entry in precedents.locked)
    stand_ins = (find_stand_in(precedents.with_audits(releases.audits), context) for precedents, context in wanted)
    await audit(filter(None, stand_ins))


def list_signer_refusals(refusals: Iterable[Refusal], policy: Policy) -> list[tuple[Policy, Refusal]]:
    return [
        (policy, refusal) for refusal in refusals if isinstance(refusal[1], SignerRefusedError | SignerUncheckedError)
    ]


def find_refusal_elsewhere(fix: EntryFix, policy: Policy, refused: Sequence[tuple[Policy, Refusal]]) -> Refusal | None:
    """If one root needs or may need a decision about a signer, so does each root with the same rules."""
    if not fix.locks_new_release:
        return None
    for other_policy, (entry, error) in refused:
        is_same_release = (entry.address, entry.version) == (fix.after.address, fix.after.version)
        if is_same_release and other_policy.rules == policy.rules:
            return entry, error
    return None
