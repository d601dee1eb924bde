"""Build a lock file's review context from its base revision."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.approvals.model import APPROVALS_FILE, Approvals
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.git.paths import way_of
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.policy.model import NO_POLICY, POLICY_FILE_NAME, Policy, together
from lockwarden.core.review.context import StandardFile, Standards
from lockwarden.core.values.errors import InputError, PolicyError
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.baseline.approvals import approvals_at_base
from lockwarden.core.workspace.baseline.baselines import Ground
from lockwarden.core.workspace.baseline.policies import BaseFile, Readings, governing, named_at
from lockwarden.core.workspace.files.policy_files import named_from, not_there
from lockwarden.core.workspace.files.working_tree_context import StandardsOnDisk


class _Policies(Struct, frozen=True, kw_only=True):
    """The effective policies, and whether the working tree's policy differs from them."""

    policy: Policy
    files: tuple[StandardFile, ...]
    differs: bool
    unreadable: tuple[InputError, ...] = ()
    """Errors for base policies that could not be applied."""


def judged_by(
    grounds: Sequence[Ground],
    lock_file: LockFile,
    disk: StandardsOnDisk,
    readings: Readings,
    *,
    named: tuple[str, str] | None,
    directory: Path,
    now: datetime,
) -> Standards:
    """Load the base's policy and approvals, and any proposed changes. The caller sets `sides` and `today`.

    An unreadable base file is not replaced by the change's version. It leaves the review incomplete, so a change that
    fixes it can be reviewed but cannot pass. `now` determines key validity. Raises InputError if the base cannot be
    inspected.
    """
    policies = _policies(grounds, lock_file, disk, readings, named, directory)
    baseline = grounds[0]
    _refuse_list_in_reach(disk, baseline)
    approvals = approvals_at_base(baseline, disk, policies.policy, readings, settled=not policies.unreadable, now=now)
    unreadable = (*policies.unreadable, *approvals.unreadable)
    proposed = None
    if policies.differs or approvals.proposed is not None:
        proposed = Standards(
            policy=disk.policy if policies.differs else policies.policy,
            approvals=approvals.counting if approvals.proposed is None else approvals.proposed,
        )
    return Standards(
        policy=policies.policy,
        approvals=approvals.counting,
        problems=(
            *disk.problems,
            *_not_judged_by(unreadable, baseline),
            *_told(policies.differs, disk.policy.path, _before(policies), "policy", baseline),
            *_told(
                approvals.proposed is not None,
                disk.approvals.path,
                approvals.before or (APPROVALS_FILE if approvals.unreadable else ""),
                "approvals",
                baseline,
            ),
            *_taken(approvals.taken, disk.approvals, policies.policy),
            *approvals.problems,
        ),
        policy_files=(
            *policies.files,
            *(replace(file, proposed=True) for file in (disk.policy_files if policies.differs else ())),
        ),
        approval_files=approvals.files,
        policy_on_disk=disk.policy,
        approvals_on_disk=disk.approvals,
        proposed=proposed,
    )


def _refuse_list_in_reach(disk: StandardsOnDisk, ground: Ground) -> None:
    """Reject an external policy whose allowed signers file the change can modify."""
    policy_file, name = disk.found, disk.policy.allowed_signers.path
    if (
        policy_file is not None
        and disk.outside
        and name
        and way_of(policy_file.path.parent / name, ground.repository.root).enters
    ):
        raise InputError(
            f"{policy_file.name} uses the allowed signers file {name}, which the change under review can modify",
            hint="move the file outside the working tree, next to the policy",
        )


def _policies(
    grounds: Sequence[Ground],
    lock_file: LockFile,
    disk: StandardsOnDisk,
    readings: Readings,
    named: tuple[str, str] | None,
    directory: Path,
) -> _Policies:
    if disk.outside:
        return _Policies(policy=disk.policy, files=disk.policy_files, differs=False)
    current_path_versions: frozenset[tuple[Path, bytes] | None]
    unreadable: list[InputError] = []
    if named is not None:
        files = named_at(grounds, named_from(directory, named[0]))
        if not files:
            raise not_there(*named, where=f" in the base revision {grounds[0].base}")
        current_path_versions = frozenset(file.place for file in files)
    else:
        base_policies = governing(grounds, lock_file)
        files, current_path_versions = base_policies.files, base_policies.at_its_place
        unreadable += base_policies.unreadable
    parsed: list[tuple[BaseFile, Policy]] = []
    for file in files:
        try:
            parsed.append((file, readings.policy(file, on_disk=disk.policy_place)))
        except PolicyError as error:
            unreadable.append(error)
    base_versions = {*current_path_versions, *(file.place for file in files)}
    return _Policies(
        policy=together(policy for _, policy in parsed) if parsed else NO_POLICY,
        files=tuple(file.told() for file, _ in parsed),
        differs=disk.policy_place not in base_versions,
        unreadable=tuple(unreadable),
    )


def _not_judged_by(unreadable: Iterable[InputError], ground: Ground) -> Iterator[Problem]:
    for error in unreadable:
        yield Problem(
            code=ProblemCode.BASE_STANDARDS_UNREADABLE,
            severity=Severity.WARNING,
            message=f"a policy or approvals file in {ground.base} is unreadable and was not applied: {error}",
            hint="fix the file in a separate change. That change cannot pass this check, so a maintainer must "
            "review it like a new policy and merge it manually. Then update the other branches",
        )


def _before(policies: _Policies) -> str:
    """Return the base policy's path, even if it is unreadable."""
    return policies.policy.path or (POLICY_FILE_NAME if policies.unreadable else "")


def _told(proposed: bool, now: str, before: str, what: str, ground: Ground) -> Iterator[Problem]:
    if not proposed:
        return
    if not now:
        verb, name = "removes", before
    else:
        verb, name = ("modifies" if before else "adds"), now
    yield Problem(
        code=_PROPOSED[what],
        severity=Severity.NOTE,
        message=f"this change {verb} {_NAMES[what]} {name}, which has no effect on this check because the base "
        f"revision {ground.base} applies",
        hint="merge the change into the base branch for it to take effect",
    )


_NAMES = {"policy": "the policy", "approvals": "the approvals file"}
_PROPOSED = {"policy": ProblemCode.POLICY_PROPOSED, "approvals": ProblemCode.APPROVALS_PROPOSED}


def _taken(taken: bool, own: Approvals, policy: Policy) -> Iterator[Problem]:
    if taken:
        yield Problem(
            code=ProblemCode.APPROVALS_CHANGED,
            severity=Severity.WARNING,
            message=f"this change modifies {own.path or APPROVALS_FILE}, and {policy.path} allows a change to add "
            "its own approvals",
            hint="review each new approval, its author and the hashes that it lists",
        )
