"""Classify a change to a lock file entry and assign severities."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from msgspec import Struct

from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.policy.pins import documents_read, signers_by_document
from lockwarden.core.review.changes.kinds import Change, ChangeContext, ChangeKind
from lockwarden.core.review.changes.model import BaseSide, EntryChange
from lockwarden.core.review.changes.other_versions import LockedElsewhere, is_alarm
from lockwarden.core.review.changes.protection_rules import protection_changes
from lockwarden.core.review.changes.similar_names import NearName, foreign_letters, near_names
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import H1, PREFERRED_SCHEMES, Hash
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.severity import Severity


def kinds_of(change: EntryChange, context: ChangeContext) -> tuple[Change, ...]:
    """Return every classification of the change, most significant first."""
    return tuple(sorted(_kinds(change, context), key=lambda item: item.order))


def _kinds(change: EntryChange, context: ChangeContext) -> Iterator[Change]:
    before, after = change.before, change.after
    if after is None:
        return
    if before is None:
        earlier = context.side.moved.get(change.address)
        yield from _new_provider(change.address, context) if earlier is None else _moved(earlier, after, context)
        return
    swapped = tuple(_swapped(change, context))
    yield from swapped
    yield from protection_changes(before, after, change, context)
    if before.version != after.version:
        yield _version(before, after, context.side)
        yield from _signers(before, context)
    elif not swapped:
        yield from _more_or_fewer(change, context)
    yield from _constraints(before, after)


def _constraints(before: LockedProvider, after: LockedProvider) -> Iterator[Change]:
    if before.constraints != after.constraints:
        old, new = before.constraints or "none", after.constraints or "none"
        yield Change(
            kind=ChangeKind.CONSTRAINTS_CHANGED,
            severity=Severity.NOTE,
            message=f"constraints changed from {old} to {new}",
        )


def _new_provider(address: ProviderAddress, context: ChangeContext) -> Iterator[Change]:
    side = context.side
    existing = [entry.address for entry in side.lock_file.providers] if side.lock_file is not None else []
    detail = "is new: it is not in the lock file" if side.lock_file is not None else "is new: there is no lock file"
    yield Change(
        kind=ChangeKind.NEW_PROVIDER,
        severity=Severity.NOTE,
        message=f"{address} {detail} at {side.name}",
        hint="check that the configuration needs this provider and that its address is correct",
    )
    for lookalike in near_names(address, existing):
        yield Change(
            kind=ChangeKind.NEAR_NAME,
            severity=Severity.WARNING,
            message=f"the {lookalike.part} {_spelt(lookalike, address)} of the new provider {address} "
            f"looks like {lookalike.known}",
            hint="check the spelling. This could be a typo or typosquatting",
        )


def _moved(before: LockedProvider, after: LockedProvider, context: ChangeContext) -> Iterator[Change]:
    side = context.side
    same_version = before.version == after.version
    yield Change(
        kind=ChangeKind.REGISTRY_MOVED,
        severity=Severity.NOTE,
        message=f"{before.address} at {side.name} moved to {after.address}"
        + (f", at version {after.version}" if same_version else ""),
        hint="review the new hashes. Each registry has its own packages and signing keys",
    )
    yield from protection_changes(before, after, EntryChange(before=before, after=after), context)
    if not same_version:
        yield _version(before, after, side)
    yield from _constraints(before, after)


def _spelt(near: NearName, address: ProviderAddress) -> str:
    """Format a name with its Punycode form and its non-ASCII letters spelled out."""
    ascii_form = [address.hostname.ascii] if near.part == "host" and address.hostname.international else []
    notes = [*ascii_form, *foreign_letters(near.name)]
    return f"{near.name} ({'; '.join(notes)})" if notes else near.name


def _swapped(change: EntryChange, context: ChangeContext) -> Iterator[Change]:
    """Report hashes replaced without a version change, unless both old and new are confirmed.

    Removing an unusable hash is harmless, but an unusable hash can replace a valid one.
    """
    if not change.same_version:
        return
    for scheme in sorted(PREFERRED_SCHEMES):
        added = sorted(hash_ for hash_ in change.added if hash_.scheme == scheme)
        removed = sorted(hash_ for hash_ in change.removed if hash_.scheme == scheme and hash_.usable)
        if not added or not removed or _all_confirmed((*added, *removed), context.evidence):
            continue
        others = {hash_: context.others[hash_] for hash_ in removed if hash_ in context.others}
        # Replacing another version's hashes repairs the entry, and is no riskier than an upgrade.
        is_repair = len(others) == len(removed) and is_alarm(context.others)
        detail = (
            ". The removed hashes are not confirmed"
            if _all_confirmed(added, context.evidence) and not is_repair
            else ""
        )
        if is_repair:
            detail = f". The removed hashes belong to {' and to '.join(dict.fromkeys(map(_told, others.values())))}"
        # Regenerating on different platforms alternates between hashes that were already accepted.
        is_restored = context.before.issuperset(added)
        if is_restored:
            detail += (
                f". The added hashes were locked for {_version_of(change)} earlier in the history of "
                f"{context.side.name}"
            )
        yield Change(
            kind=ChangeKind.HASHES_SWAPPED,
            severity=Severity.WARNING if is_restored or is_repair else Severity.ERROR,
            message=f"{scheme} hashes changed but the version is still {_version_of(change)}: {len(removed)} removed "
            f"(such as {removed[0]}), {len(added)} added (such as {added[0]}){detail}",
            hint=_about_a_swap(scheme, mended=is_repair, again=is_restored),
        )


def _about_a_swap(scheme: str, *, mended: bool, again: bool) -> str:
    if mended:
        return "removing the old hashes fixes the entry. Check the verdicts of the new ones"
    if again and scheme == H1:
        return Hint(
            "regenerating a lock file on another platform can cause this. Run `lockwarden lock` with "
            "`--platform` for each platform you use",
            Action.LOCK_SWAPPED_PLATFORMS,
        )
    return "find out who changed the hashes and why before merging. A release's hashes should never change"


def _told(way: LockedElsewhere) -> str:
    return f"{way.version}, {way.how}"


def _version_of(change: EntryChange) -> str:
    return "" if change.after is None else str(change.after.version)


def _all_confirmed(hashes: Iterable[Hash], evidence: Evidence | None) -> bool:
    return evidence is not None and all(evidence.confirms(hash_) for hash_ in hashes)


def _version(before: LockedProvider, after: LockedProvider, side: BaseSide) -> Change:
    if after.version < before.version:
        return Change(
            kind=ChangeKind.VERSION_DOWN,
            severity=Severity.WARNING,
            message=f"downgraded from {before.version} at {side.name} to {after.version}",
            hint="confirm that the downgrade is intended. The older version may lack fixes",
        )
    # Versions that differ only in build metadata are unordered.
    verb = "upgraded" if before.version < after.version else "changed"
    return Change(
        kind=ChangeKind.UPGRADE,
        severity=Severity.NOTE,
        message=f"{verb} from {before.version} at {side.name} to {after.version}",
    )


def _signers(before: LockedProvider, context: ChangeContext) -> Iterator[Change]:
    earlier = context.side.audit(before)
    if earlier is None or context.evidence is None:
        return
    # Uses the signatures served today. The signer at the time of locking is not recorded.
    signers = signer_change(earlier, context.evidence.before_policy)
    if signers is None:
        return
    if not signers.now:
        yield Change(
            kind=ChangeKind.PROTECTION_REMOVED,
            severity=Severity.ERROR,
            message=f"the new version has no accepted signature, but {before.version} is signed by {_ids(signers.was)}",
            hint="ask the publisher whether this is intended. A registry can silently drop a signature",
        )
        return
    # With pinned keys, the policy already reports any unexpected signer.
    is_pinned = bool(context.pinned)
    yield Change(
        kind=ChangeKind.NEW_SIGNER,
        severity=Severity.NOTE if is_pinned else Severity.WARNING,
        message=f"the new version is signed by {_ids(signers.now)}, but {before.version} is signed by "
        f"{_ids(signers.was)}",
        hint="" if is_pinned else "compare the new fingerprint with the one that the publisher documents",
    )


def _ids(fingerprints: Iterable[str]) -> str:
    return ", ".join(sorted(fingerprints))


def _more_or_fewer(change: EntryChange, context: ChangeContext) -> Iterator[Change]:
    """Report hashes added or removed without a version change or swap."""
    if change.added:
        count = f"{len(change.added)} {'hashes' if len(change.added) > 1 else 'hash'}"
        platforms = _platforms(change.added, context.evidence)
        if platforms and _all_confirmed(change.added, context.evidence):
            message = f"{count} added for {', '.join(platforms)}"
            yield Change(kind=ChangeKind.PLATFORMS_ADDED, severity=Severity.NOTE, message=message)
        else:
            message = f"{count} added to version {_version_of(change)}"
            yield Change(kind=ChangeKind.HASHES_ADDED, severity=Severity.NOTE, message=message)
    if change.removed:
        count = f"{len(change.removed)} {'hashes' if len(change.removed) > 1 else 'hash'}"
        yield Change(kind=ChangeKind.HASHES_REMOVED, severity=Severity.NOTE, message=f"{count} removed")


def _platforms(hashes: Iterable[Hash], evidence: Evidence | None) -> tuple[str, ...]:
    if evidence is None:
        return ()
    return tuple(sorted({str(platform) for hash_ in hashes for platform in evidence.platforms_of(hash_)}))


class SignerChange(Struct, frozen=True, kw_only=True):
    """The signing keys of the old and new versions."""

    was: frozenset[str]
    """Primary fingerprints. Never empty."""
    now: frozenset[str]
    """Signers of documents that no old key signed. Empty if no signature is accepted."""


def signer_change(earlier: Audit, later: Audit) -> SignerChange | None:
    """Return the change of signers, or None if they are equal, the old version is unsigned or the new is unknown.

    Considers only accepted signatures that the origin registry currently serves.
    """
    old_signers = frozenset(signer for signers in _documents(earlier).values() for signer in signers)
    origin = later.origin
    if not old_signers or origin is None or not documents_read(origin):
        return None
    documents = _documents(later)
    if not documents:
        return SignerChange(was=old_signers, now=frozenset())
    new_signers = frozenset(signer for signers in documents.values() if not signers & old_signers for signer in signers)
    return SignerChange(was=old_signers, now=new_signers) if new_signers else None


def _documents(audit: Audit) -> dict[str, frozenset[str]]:
    return {} if audit.origin is None else signers_by_document(audit.origin)
