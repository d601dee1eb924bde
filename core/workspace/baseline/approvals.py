"""Determine which approvals apply to a change.

The base revision's approvals apply. Approvals added by the change apply only if the base policy allows that, or if they
are signed by a key in the base policy, which the author cannot forge.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from datetime import datetime
from typing import Final

from msgspec.structs import replace

from lockwarden.core.approvals.model import APPROVALS_FILE, SIGNATURE_FILES, Approval, Approvals
from lockwarden.core.approvals.read import read_approvals
from lockwarden.core.approvals.signature_problems import signature_problems, signed_note
from lockwarden.core.git.model import Commit
from lockwarden.core.policy.model import Policy
from lockwarden.core.values.errors import ApprovalsError, GitError
from lockwarden.core.values.line_ends import with_line_feeds
from lockwarden.core.values.signature_schemes import EvidenceState
from lockwarden.core.workspace.baseline.baselines import Ground
from lockwarden.core.workspace.baseline.policies import BaseApprovals, Readings, approvals_of, identity_of, signature_at
from lockwarden.core.workspace.files.effective_approvals import JudgedApprovals, as_wanted, file_on_disk, judged
from lockwarden.core.workspace.files.working_tree_context import StandardsOnDisk

_OF_A_KNOWN_KEY: Final = frozenset({EvidenceState.GOOD, EvidenceState.KEY_EXPIRED, EvidenceState.KEY_NOT_YET_VALID})
"""Valid signatures by policy keys, regardless of validity period. Revoked keys may be compromised."""


def approvals_at_base(
    ground: Ground, disk: StandardsOnDisk, policy: Policy, readings: Readings, *, settled: bool, now: datetime
) -> JudgedApprovals:
    """Return the approvals that apply to a change. Raises GitError if a revision cannot be read.

    `policy` is the base policy. `settled` means that all of the base's policies could be read.
    """
    base = approvals_of(ground, disk.approvals_place, readings)
    unreadable = tuple(error for error in base.unreadable if error is not None)
    settled = settled and not unreadable
    at_base, base_verdict = judged(base.counting, base.signatures[0], policy, now)
    effective, problems = as_wanted(at_base, policy)
    changed = _document(disk.approvals_place, disk.signature) not in {
        _document(None if file is None else file.place, signature)
        for file, signature in zip(base.files, base.signatures, strict=True)
    }
    tip = base.files[0]
    base_files = () if tip is None or base.unreadable[0] else (replace(tip.told(), signature=base_verdict),)
    base_path = base.counting.path
    if not changed:
        return JudgedApprovals(
            counting=effective, before=base_path, files=base_files, problems=tuple(problems), unreadable=unreadable
        )
    evaluated, verdict = judged(disk.approvals, disk.signature, policy, now)
    if verdict is not None and verdict.counts and settled:
        replayed, age_unknown = _replayed(ground, base, disk, policy, readings, now)
        verdict = replace(verdict, replayed=replayed, age_unknown=age_unknown)
    change_approvals, _ = as_wanted(evaluated, policy)
    allows_self_approval = settled and policy.lets_changes_approve
    signed = verdict is not None and verdict.counts and settled
    accepted = (
        change_approvals.records
        if allows_self_approval
        else tuple(record for record in change_approvals.records if signed and record.signature)
    )
    merged = _with_those_of_the_change(effective, change_approvals, accepted, base.withdrawn)
    is_proposal = not allows_self_approval and not (signed and _says_all_of(merged, effective, change_approvals))
    if verdict is not None:
        problems += signature_problems(verdict, disk.approvals, policy)
        if signed and len(merged.records) > len(effective.records):
            problems.append(signed_note(verdict, disk.approvals, ground.base))
    on_disk = tuple(replace(file, proposed=is_proposal) for file in file_on_disk(disk, verdict))
    return JudgedApprovals(
        counting=merged,
        proposed=change_approvals if is_proposal else None,
        taken=allows_self_approval,
        before=base_path,
        files=(*base_files, *on_disk),
        problems=tuple(problems),
        unreadable=unreadable,
    )


def _document(place: object, signature: bytes | None) -> tuple[object, bytes | None]:
    return (place, None if signature is None else with_line_feeds(signature))


def _with_those_of_the_change(
    counting: Approvals, own: Approvals, taken: tuple[Approval, ...], withdrawn: Approvals
) -> Approvals:
    """Add the change's accepted approvals to the base's, except those that the base withdrew."""
    withdrawn_ids = {identity_of(record) for record in withdrawn.records}
    existing = {(identity_of(record), record.signature is None) for record in counting.records}
    added = tuple(
        approval
        for approval in taken
        if identity_of(approval) not in withdrawn_ids
        and (identity_of(approval), approval.signature is None) not in existing
    )
    if not added:
        return counting
    return Approvals(path=own.path, data=own.data, records=(*counting.records, *added))


def _says_all_of(counted: Approvals, before: Approvals, own: Approvals) -> bool:
    """Return whether all of the change's approvals already apply and it removes none."""
    change_ids = {identity_of(record) for record in own.records}
    return (
        change_ids <= {identity_of(record) for record in counted.records}
        and {identity_of(record) for record in before.records} <= change_ids
    )


def _replayed(
    ground: Ground, base: BaseApprovals, disk: StandardsOnDisk, policy: Policy, readings: Readings, now: datetime
) -> tuple[str, str]:
    """Detect a replayed approvals file. Return (why it is a replay, why that is unknown), each possibly empty.

    Compares with every earlier file signed by a key that is still in the policy, even if expired. All parents are
    searched, because a fast-forward can change the first-parent history. The tip's own file is not a replay. In a
    truncated history, missing files are assumed to be older than the available ones.
    """
    tip = base.files[0]
    if tip is not None and tip.place == disk.approvals_place:
        return "", ""
    cache_key = (ground.repository.root, ground.revisions, tuple(member.rules for member in policy.each))
    if cache_key not in readings.serials:
        history, is_complete = ground.repository.past_of(ground.tip, (APPROVALS_FILE, *SIGNATURE_FILES))
        readings.serials[cache_key] = max(_signed_serials(ground, history, policy, now), default=0), is_complete
    highest, is_complete = readings.serials[cache_key]
    if not highest and not is_complete:
        return "", f"cannot check whether {ground.base} had a newer approvals file because its history is incomplete"
    if disk.approvals.serial > highest:
        return "", ""
    return (
        f"its serial number {disk.approvals.serial} is not higher than {highest}, the highest in the history of "
        f"{ground.base}"
    ), ""


def _signed_serials(ground: Ground, past: Iterable[Commit], policy: Policy, now: datetime) -> Iterator[int]:
    for revision in {commit.id: commit for commit in (*ground.revisions, *past)}.values():
        try:
            data = ground.repository.plain_file(revision, APPROVALS_FILE)
            approvals = None if data is None else read_approvals(data, path=APPROVALS_FILE)
        except (GitError, ApprovalsError):
            continue
        if approvals is not None and approvals.serial:
            _, verdict = judged(approvals, signature_at(ground, revision), policy, now)
            if verdict is not None and verdict.state in _OF_A_KNOWN_KEY:
                yield approvals.serial
