"""Merge conflicting provider entries into one version with only its confirmed hashes.

An unverified hash can easily slip in through a merge, so hashes not confirmed for the selected version are omitted and
reported. A provider with no confirmed hash gets no entry, because an entry without hashes accepts any package.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from enum import StrEnum
from types import MappingProxyType
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.lockfile.edit import normalise_entry
from lockwarden.core.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_rules import find_h1_platforms, find_replaced_platforms
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Action, Hash, Hint, Platform, ProviderAddress, Version
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InputError, InvalidAddressError, InvalidVersionError
from lockwarden.core.values.hashes import H1


class VersionPreference(StrEnum):
    """Which version to select when the user names none."""

    HIGHER = "higher"
    LOWER = "lower"


VersionChoice = VersionPreference | Version | str
"""A preference, a version or a side name."""
_TAKE_HINT: Final = (
    "set `--take` to higher, lower, ours, theirs or a version number. For a single provider, add its "
    "address, as in `--take hashicorp/aws=ours`"
)


class MergeChoices(Struct, frozen=True, kw_only=True):
    default: VersionChoice | None = None
    """None to follow the configuration and the merge base."""
    by_provider: Mapping[str, VersionChoice] = msgspec.field(default_factory=lambda: MappingProxyType({}))
    """Keyed by provider address or address suffix, as typed."""

    def get_choice(self, address: ProviderAddress) -> tuple[VersionChoice | None, bool]:
        """Return the choice for a provider, and whether the user named that provider explicitly."""
        full = str(address)
        explicit = next((choice for name, choice in self.by_provider.items() if f"/{full}".endswith(f"/{name}")), None)
        return (self.default, False) if explicit is None else (explicit, True)

    def with_choice(self, address: ProviderAddress, choice: VersionChoice) -> MergeChoices:
        return replace(self, by_provider=MappingProxyType({**self.by_provider, str(address): choice}))


def parse_merge_choices(arguments: Iterable[str]) -> MergeChoices:
    """Parse `--take` arguments. Raises InputError."""
    default: VersionChoice | None = None
    by_provider: dict[str, VersionChoice] = {}
    for argument in arguments:
        name, equals, value = argument.rpartition("=")
        if equals:
            try:
                ProviderAddress.parse(name)
            except InvalidAddressError as error:
                raise InputError(f"invalid `--take` value: {error.message}", hint=_TAKE_HINT) from error
            by_provider[name] = _parse_choice(value)
        else:
            default = _parse_choice(value)
    return MergeChoices(default=default, by_provider=MappingProxyType(by_provider))


def _parse_choice(value: str) -> VersionChoice:
    if not value:
        raise InputError("the `--take` value is empty", hint=_TAKE_HINT)
    if value in set(VersionPreference):
        return VersionPreference(value)
    try:
        return Version.parse(value)
    except InvalidVersionError:
        return value


class Candidate(Struct, frozen=True, kw_only=True):
    """One side's entry for a provider, with its review."""

    side: str
    review: ProviderReview

    @property
    def entry(self) -> LockedProvider:
        return self.review.entry


class OmittedHash(Struct, frozen=True, kw_only=True):
    """A hash from one of the sides that is omitted from the resolved entry."""

    row: HashRow
    """The hash evaluated against the selected version."""
    sides: tuple[str, ...]
    other_version: bool
    """Whether only sides with a different version have the hash, so omitting it is expected."""


class ResolvedProvider(Struct, frozen=True, kw_only=True):
    candidates: tuple[Candidate, ...]
    version: Version
    reason: str
    """Why this version was selected."""
    entry: LockedProvider | None
    """The entry to write, or None if no hash is confirmed or the release may have been replaced."""
    retained: tuple[HashRow, ...]
    omitted: tuple[OmittedHash, ...]
    notes: tuple[str, ...] = ()
    may_be_replaced: bool = False
    unknown_constraint: str = ""
    """Describes the constraint that prevents selecting a version, if there is one. `entry` is then None."""

    @property
    def address(self) -> ProviderAddress:
        return self.candidates[0].entry.address

    @property
    def has_withheld_hashes(self) -> bool:
        """Whether a confirmed hash is left out because it is restricted."""
        return any(omitted.row.withheld for omitted in self.omitted)

    @property
    def is_incomplete(self) -> bool:
        """Whether a hash of this version was omitted because it could not be checked."""
        return any(omitted.row.verdict is Verdict.UNCHECKED and not omitted.other_version for omitted in self.omitted)


def has_conflict(candidates: Sequence[Candidate], sides: Sequence[str]) -> bool:
    """Return False only if each of the complete `sides` has exactly one block and all blocks are equal."""
    if [candidate.side for candidate in candidates] != list(sides):
        return True
    return any(normalise_entry(candidate.entry) != normalise_entry(candidates[0].entry) for candidate in candidates)


def select_version(
    candidates: Iterable[Candidate],
    choices: MergeChoices,
    *,
    allows: Callable[[Version], bool] = lambda _: True,
    base: Version | None = None,
) -> tuple[Version, str]:
    """Return the selected version and the reason for it.

    A default choice of side is ignored for providers that the side does not lock. Raises InputError if a per-provider
    choice matches no side or version.
    """
    by_side = {candidate.side: candidate.entry.version for candidate in candidates}
    versions = sorted(set(by_side.values()), key=lambda version: (version.order_key, version.metadata))
    address = next(candidate.entry.address for candidate in candidates)
    choice, is_explicit = choices.get_choice(address)
    if isinstance(choice, Version) and choice in versions:
        return choice, "the version you selected"
    if isinstance(choice, str) and not isinstance(choice, VersionPreference) and choice in by_side:
        return by_side[choice], f"selected from {choice}"
    if is_explicit and not isinstance(choice, VersionPreference):
        locked = ", ".join(f"{version} ({side})" for side, version in by_side.items())
        raise InputError(
            f"cannot select “{choice}” for {address}: it does not match any of the versions in the conflict",
            hint=f"choose one of: {locked}",
        )
    if len(versions) == 1:
        reason = "the same version on both sides" if len(by_side) > 1 else f"locked only in {next(iter(by_side))}"
        return versions[0], reason
    if choice is VersionPreference.LOWER:
        return versions[0], "the lower version, as you requested"
    if choice is not VersionPreference.HIGHER:
        versions = list(filter(allows, versions)) or versions
        if len(versions) == 1:
            return versions[0], "the only version that the configuration allows"
        if versions[-1] == base:
            return versions[-2], "the version that changed since the merge base"
    return versions[-1], "the higher version"


def is_version_open(candidates: Sequence[Candidate], choices: MergeChoices, allows: Callable[[Version], bool]) -> bool:
    """Return whether neither the user nor the readable constraints decide between the sides' versions."""
    versions = {candidate.entry.version for candidate in candidates}
    sides = {candidate.side for candidate in candidates}
    choice, _ = choices.get_choice(candidates[0].entry.address)
    if choice in {*VersionPreference, *versions, *sides}:
        return False
    return len(set(filter(allows, versions)) or versions) > 1


def merge_entries(
    candidates: Iterable[Candidate], version: Version, choices: MergeChoices, *, required: str | None = None
) -> LockedProvider:
    """Combine the hashes of all sides into one entry for `version`, ready for evaluation.

    Uses the configuration's `required` constraints if known, otherwise those of a side.
    """
    matching = [candidate for candidate in candidates if candidate.entry.version == version]
    choice, _ = choices.get_choice(matching[0].entry.address)
    first = next((candidate for candidate in matching if candidate.side == choice), matching[0]).entry
    hashes: dict[Hash, LockedHash] = {}
    for candidate in (*matching, *candidates):
        for locked in candidate.entry.hashes:
            hashes.setdefault(locked.hash, locked)
    constraints = first.constraints if required is None else required
    return replace(
        first, hashes=tuple(hashes.values()), constraints=constraints, read_as=None, moved_from=None, beside_old=False
    )


def resolve_provider(
    candidates: tuple[Candidate, ...], evaluated: ProviderReview, *, reason: str, required: str | None = None
) -> ResolvedProvider:
    """Keep the confirmed hashes. `evaluated` is the merged entry reviewed against the selected version."""
    version = evaluated.entry.version
    locked = [_restrict_addition(row, candidates, version) for row in evaluated.rows if row.locked]
    retained = tuple(row for row in locked if row.verdict is Verdict.CONFIRMED and not row.withheld)
    entry = replace(evaluated.entry, hashes=tuple(_sort_retained_hashes(evaluated.entry, retained)))
    omitted = tuple(
        OmittedHash(
            row=row,
            sides=tuple(candidate.side for candidate in candidates if row.hash in candidate.entry.hash_set),
            other_version=all(
                row.hash not in candidate.entry.hash_set
                for candidate in candidates
                if candidate.entry.version == version
            ),
        )
        for row in locked
        if row.verdict is not Verdict.CONFIRMED or row.withheld
    )
    may_be_replaced = entry.protects and _may_be_replaced(candidates, version)
    return ResolvedProvider(
        candidates=candidates,
        version=version,
        reason=reason,
        entry=entry if entry.protects and not may_be_replaced else None,
        may_be_replaced=may_be_replaced,
        retained=retained,
        omitted=omitted,
        notes=(
            *_check_constraints(candidates, evaluated.entry, required),
            *_check_lost_platforms(candidates, retained),
        ),
    )


def _may_be_replaced(candidates: Sequence[Candidate], version: Version) -> bool:
    """Return whether omitting a side's rejected hashes could hide that the release was replaced."""
    others = (candidate.review for candidate in candidates if candidate.entry.version != version)
    foreign = {row.hash for review in others for row in review.rows if row.observations}
    return any(
        find_replaced_platforms(candidate.review, candidate.entry.hash_set - foreign)
        for candidate in candidates
        if candidate.entry.version == version
    )


def restore_platforms(candidates: Iterable[Candidate], merged: ProviderReview, review: Review) -> ProviderReview:
    """Add the selected version's `h1` for the platforms that only another version was locked for."""
    lost = frozenset[Platform]().union(*(find_h1_platforms(side.review) for side in candidates)) - find_h1_platforms(
        merged
    )
    if not lost or not merged.counts.get(Verdict.CONFIRMED):
        return merged
    selected = next(side.review for side in candidates if side.entry.version == merged.entry.version)
    suggested = replace(review, platforms=lost).evaluate_entry(selected, selected.entry).suggested
    added = (
        LockedHash(hash=row.hash, line=merged.entry.line)
        for row, _ in suggested
        if row.hash.scheme == H1 and not row.needs_download and row.platforms & lost
    )
    return review.evaluate_entry(merged, replace(merged.entry, hashes=(*merged.entry.hashes, *added)))


def _restrict_addition(row: HashRow, candidates: Sequence[Candidate], version: Version) -> HashRow:
    """Withhold a confirmed hash if `lock` would refuse to add it to a side that lacks it."""
    shared = len(candidates) > 1 and all(row.hash in side.entry.hash_set for side in candidates)
    if shared or row.verdict is not Verdict.CONFIRMED:
        return row
    side_rows = (other for side in candidates if side.entry.version == version for other in side.review.rows)
    restriction = next((other.restriction for other in side_rows if other.hash == row.hash and other.restriction), None)
    if restriction is None:
        return row
    reasons = (
        Reason(kind=ReasonKind.RESTRICTED, tone=Tone.AGAINST, text=restriction.reason),
        *row.reasons,
        Reason(kind=ReasonKind.HINT, tone=Tone.ADVICE, text="to keep this hash, resolve the conflict in an editor"),
    )
    return replace(row, restriction=restriction, withheld=True, reasons=reasons)


def _sort_retained_hashes(entry: LockedProvider, retained: Iterable[HashRow]) -> list[LockedHash]:
    confirmed = {row.hash for row in retained}
    return sorted(
        (hash_ for hash_ in entry.hashes if hash_.hash in confirmed), key=lambda locked_hash: locked_hash.hash.text
    )


def _check_constraints(candidates: Iterable[Candidate], entry: LockedProvider, required: str | None) -> Iterator[str]:
    """Yield notes if the sides' constraints cannot be reconciled, or the configuration excludes the version."""
    matching = [candidate for candidate in candidates if candidate.entry.version == entry.version]
    recorded = {candidate.entry.constraints: candidate.side for candidate in matching}
    if required is None and len(recorded) > 1:
        details = " and ".join(f"“{text}” in {side}" for text, side in recorded.items())
        yield (
            f"the sides of the merge have different constraints ({details}). "
            "`init` will update them from the configuration"
        )
    if required is not None and not VersionConstraints.parse(required).allows(entry.version):
        yield f"`init` will fail: {entry.version} does not match the configured constraint “{required}”"


def _check_lost_platforms(candidates: Iterable[Candidate], retained: Iterable[HashRow]) -> Iterator[str]:
    """Yield a hint for each platform that loses its `h1` in the merge."""
    before = _find_confirmed_h1_platforms(
        row for candidate in candidates for row in candidate.review.rows if row.locked
    )
    for lost in sorted(before - _find_confirmed_h1_platforms(retained)):
        yield Hint(
            f"{lost} no longer has an h1 hash after the merge. Run `lockwarden lock --platform {lost}` to add one",
            Action.LOCK_LOST_PLATFORM,
            platform=lost,
        )


def _find_confirmed_h1_platforms(rows: Iterable[HashRow]) -> frozenset[Platform]:
    confirmed = (row for row in rows if row.hash.scheme == H1 and row.verdict is Verdict.CONFIRMED)
    return frozenset(platform for row in confirmed for platform in row.platforms)
