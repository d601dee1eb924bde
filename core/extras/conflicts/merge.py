"""Merge conflicting provider entries into one version with only its confirmed or approved hashes.

An unverified hash can easily slip in through a merge, so every other hash is omitted and reported.
The exception is a hash that all sides have and that merely cannot be checked.
The gate then decides whether the entry may be written.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from enum import StrEnum
from types import MappingProxyType
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.changes.precedents import Precedents
from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.exit_codes import ExitCode, select_exit_code
from lockwarden.core.review.gate.additions import report_withheld_hashes
from lockwarden.core.review.gate.decision import decide_write
from lockwarden.core.review.gate.model import Merge, Refusal, RefusalKind, Ruling
from lockwarden.core.review.gate.responses import find_unchecked_hashes
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.model.side_rules import RULES_DISAGREE
from lockwarden.core.review.repairs.repair_rules import find_h1_platforms
from lockwarden.core.review.replacements.model import ReleaseEvidence
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.edit import normalise_entry
from lockwarden.core.terraform.lockfile.model import LockedHash, LockedProvider
from lockwarden.core.values import Action, Hash, Hint, Platform, ProviderAddress, Version
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InputError, InvalidAddressError, InvalidVersionError
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.hints import quote_command
from lockwarden.core.values.problem import Problem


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

    def list_arguments(self, addresses: Iterable[ProviderAddress]) -> tuple[str, ...]:
        """Return the `--take` values that repeat the default choice, and the choices for these providers."""
        arguments = []
        if self.default is not None:
            arguments.append(str(self.default))
        for address in addresses:
            choice, is_explicit = self.get_choice(address)
            if is_explicit:
                arguments.append(f"{address}={choice}")
        return tuple(arguments)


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
    ruling: Ruling
    problems: tuple[Problem, ...]
    """The gate's warnings."""
    retained: tuple[HashRow, ...]
    omitted: tuple[OmittedHash, ...]
    notes: tuple[str, ...] = ()
    is_undecided: bool = False
    """Whether an unreadable or doubtful constraint prevents selecting a version. `entry` is then None."""
    is_rejected: bool = False
    """Whether the merged policy rejects the signer of the selected version."""

    @property
    def entry(self) -> LockedProvider | None:
        """The entry to write, or None if the gate has refused it."""
        return self.ruling.entry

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

    @property
    def exit_code(self) -> ExitCode:
        """A refusal is a finding, unless it only follows from something that could not be checked."""
        refusals = filter(None, (self.ruling.refusal, *self.ruling.withheld.values()))
        kinds = {refusal.kind for refusal in refusals}
        is_incomplete = self.is_incomplete or RefusalKind.INCOMPLETE in kinds
        has_failed = self.is_rejected or bool(kinds - {RefusalKind.INCOMPLETE})
        return select_exit_code(failed=has_failed, incomplete=is_incomplete)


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
    candidates: tuple[Candidate, ...],
    evaluated: ProviderReview,
    rules: ReviewContext,
    evidence: ReleaseEvidence,
    *,
    ours: LockedProvider | None,
    is_open: bool,
    accepted: Precedents,
    allows: Callable[[Version], bool],
    other_choices: tuple[str, ...],
    reason: str,
    required: str | None = None,
) -> ResolvedProvider:
    """Propose the accepted hashes to the gate. `evaluated` is the review of the merged entry."""
    version = evaluated.entry.version
    same_release = [candidate.review for candidate in candidates if candidate.entry.version == version]
    rows = {row.hash: row for row in evaluated.rows if row.locked}
    # A side may have an approval that the other one lacks.
    rows |= {row.hash: row for side in same_release for row in side.rows if row.is_accepted and row.approval}
    kept = {row.hash for row in rows.values() if row.is_accepted}
    if kept:
        kept |= _find_shared_unchecked(same_release)

    merge = Merge(
        entry=replace(evaluated.entry, hashes=tuple(_sort_retained_hashes(evaluated.entry, kept))),
        rules=rules,
        evidence=evidence,
        sides=tuple(candidate.review for candidate in candidates),
        selected=same_release[0],
        problems=evaluated.problems,
        ours=ours,
        is_version_open=is_open,
        accepted=accepted,
        allowed_versions=frozenset(filter(allows, (candidate.entry.version for candidate in candidates))),
        other_choices=other_choices,
    )
    ruling = decide_write(merge)
    rows |= {hash_: _mark_withheld(rows[hash_], refusal) for hash_, refusal in ruling.withheld.items()}

    retained, omitted = [], []
    for row in rows.values():
        if row.hash in kept and not row.withheld:
            retained.append(row)
            continue
        sides = tuple(candidate.side for candidate in candidates if row.hash in candidate.entry.hash_set)
        is_of_other_version = all(row.hash not in side.entry.hash_set for side in same_release)
        omitted.append(OmittedHash(row=row, sides=sides, other_version=is_of_other_version))
    notes = list(_check_constraints(candidates, evaluated.entry, required))
    problems = [*ruling.problems, *report_withheld_hashes(ruling, evaluated)]
    if ruling.entry is not None:
        notes += _check_lost_platforms(candidates, retained)
        # The choice of a side must not look clean if it passes only under some of the rules.
        if any(RULES_DISAGREE in side.problems for side in same_release):
            problems.append(RULES_DISAGREE)
    return ResolvedProvider(
        candidates=candidates,
        version=version,
        reason=reason,
        ruling=ruling,
        problems=tuple(problems),
        retained=tuple(retained),
        omitted=tuple(omitted),
        notes=tuple(notes),
    )


def _find_shared_unchecked(same_release: Sequence[ProviderReview]) -> set[Hash]:
    """Return the hashes that every side locks and that could not be checked, as when a mirror lacks a platform.

    Keeping them lets `init` install nothing new, and dropping them would break it for that platform.
    """
    if len(same_release) < 2:
        return set()
    return set.intersection(*map(find_unchecked_hashes, same_release))


def restore_platforms(
    candidates: Iterable[Candidate], merged: ProviderReview, review: Review, evaluator: BatchEvaluator
) -> ProviderReview:
    """Add the selected version's `h1` for the platforms that only another version was locked for."""
    lost = frozenset[Platform]().union(*(find_h1_platforms(side.review) for side in candidates)) - find_h1_platforms(
        merged
    )
    if not lost or not merged.counts.get(Verdict.CONFIRMED):
        return merged
    selected = next(side.review for side in candidates if side.entry.version == merged.entry.version)
    suggested = replace(review, platforms=lost).evaluate_entry(selected, selected.entry, evaluator).suggested
    added = (
        LockedHash(hash=row.hash, line=merged.entry.line)
        for row, _ in suggested
        if row.hash.scheme == H1 and not row.needs_download and row.platforms & lost
    )
    return review.evaluate_entry(merged, replace(merged.entry, hashes=(*merged.entry.hashes, *added)), evaluator)


def _mark_withheld(row: HashRow, refusal: Refusal) -> HashRow:
    reasons = (
        Reason(kind=ReasonKind.RESTRICTED, tone=Tone.AGAINST, text=refusal.message),
        *row.reasons,
        Reason(kind=ReasonKind.HINT, tone=Tone.ADVICE, text="to keep this hash, resolve the conflict in an editor"),
    )
    return replace(row, withheld=True, reasons=reasons)


def _sort_retained_hashes(entry: LockedProvider, kept: Collection[Hash]) -> list[LockedHash]:
    return sorted(
        (hash_ for hash_ in entry.hashes if hash_.hash in kept), key=lambda locked_hash: locked_hash.hash.text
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
    before = {platform for candidate in candidates for platform in find_h1_platforms(candidate.review)}
    after = {platform for row in retained if row.hash.scheme == H1 for platform in row.platforms}
    for lost in sorted(before - after):
        yield Hint(
            f"{lost} no longer has an h1 hash after the merge. Run "
            + quote_command("lock", platforms=[lost])
            + " to add one",
            Action.LOCK_LOST_PLATFORM,
            platform=lost,
        )
