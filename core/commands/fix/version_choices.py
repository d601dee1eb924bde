"""List the versions that `upgrade` could lock for a provider, and why it would refuse some."""

import asyncio
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.plan import open_runners, plan_audit
from lockwarden.core.audit.process_runtime import create_checking_loader
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.commands.repair_plans.model import FixRefusedError, FixTarget, Upgrade
from lockwarden.core.commands.repair_plans.releases import AuditRequest, Releases
from lockwarden.core.commands.repair_plans.results.signers import audit_precedents, find_precedents
from lockwarden.core.commands.repair_plans.targets import load_targets
from lockwarden.core.commands.repair_plans.versions.previous_entries import find_starting_version
from lockwarden.core.commands.repair_plans.versions.selection import select_version
from lockwarden.core.commands.repair_plans.versions.version_choices import Obstacle, VersionChoice
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.changes.signer_rules import find_new_signers
from lockwarden.core.review.checks.accepted_signers import judge_signer
from lockwarden.core.review.checks.denials import check_denied_signers
from lockwarden.core.review.checks.release_age import check_release_age
from lockwarden.core.review.model.constraint_conflicts import can_edit_all
from lockwarden.core.review.repairs.repair_rules import may_allow
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProviderAddress, Severity, Version
from lockwarden.core.values.candidate_versions import list_candidates
from lockwarden.core.workspace.context_finder import ContextFinder

_INSPECTED_PER_LANDMARK: Final = 6
"""The signer and the age cost requests, so they are checked only near the latest, allowed and locked versions."""


async def list_version_choices(
    lock_files: Sequence[str], address: ProviderAddress, options: AuditOptions, runtime: Runtime
) -> tuple[VersionChoice, ...]:
    """Return the versions that the sources have, newest first. Downloads no package. Raises LockwardenError."""
    finder = create_checking_loader(replace(options, read_configuration=True), runtime)
    targets, _, _ = await asyncio.to_thread(
        load_targets, lock_files, finder, recursive=False, is_selected=lambda _: True
    )
    by_path = {target.lock_file.path: target for target in targets}
    groups = plan_audit(((target.lock_file, target.context) for target in targets), options, runtime)
    newest_allowed: dict[Version, list[str]] = {}
    obstacles: dict[Version, dict[Obstacle, list[str]]] = {}
    offered: set[Version] = set()
    committed: set[Version] = set()
    async with open_runners(groups, options, ignore_event) as runners:
        for group, runner in runners:
            releases = Releases(runner, group.sources, group.settings)
            available = await releases.list_versions(address)
            for lock_file, _ in group.files:
                target = by_path[lock_file.path]
                allowed = await _select_newest(address, target, releases)
                if allowed is not None:
                    newest_allowed.setdefault(allowed, []).append(lock_file.path)
                await _inspect_releases(address, target, releases, available, allowed)
                new_signers = await _find_new_signers(address, target, releases, finder)
                if target.committed is not None and (old := target.committed.entry(address)) is not None:
                    committed.add(old.version)
                constraints = target.locate_constraints(address)
                locked = find_starting_version(address, target)
                offered.update(list_candidates(available, locked))
                candidates = list_candidates(available, locked, may_go_back=True)
                editable = {version for version in candidates if can_edit_all(constraints, version)}
                for version in available:
                    found = obstacles.setdefault(version, {})
                    in_configuration = _iter_constraint_obstacles(address, version, target, editable)
                    for obstacle in (*in_configuration, *_iter_obstacles(address, version, target, releases)):
                        found.setdefault(obstacle, []).append(lock_file.path)
                    if version in new_signers:
                        found.setdefault(Obstacle.NEW_SIGNER, []).append(lock_file.path)

    versions = sorted(obstacles, reverse=True)
    latest = next((version for version in versions if version in offered), None)
    return tuple(
        VersionChoice(
            version=version,
            is_latest=version == latest,
            is_committed=version in committed,
            newest_allowed_in=tuple(newest_allowed.get(version, ())),
            obstacles=obstacles[version],
        )
        for version in versions
    )


async def _select_newest(address: ProviderAddress, target: FixTarget, releases: Releases) -> Version | None:
    # The marks of the other versions show why none is allowed.
    with suppress(FixRefusedError):
        return (await select_version(address, target, releases, Upgrade())).version
    return None


async def _inspect_releases(
    address: ProviderAddress,
    target: FixTarget,
    releases: Releases,
    available: Sequence[Version],
    allowed: Version | None,
) -> None:
    """Fetch the signatures, and the dates that the policy's rules depend on."""
    landmarks = [*available[:1], allowed]
    if (locked := target.lock_file.entry(address)) is not None:
        landmarks.append(locked.version)
    has_signatures = releases.queries_origin(address)
    requests = []
    for landmark in filter(None, landmarks):
        for version in [other for other in available if other <= landmark][:_INSPECTED_PER_LANDMARK]:
            needs_date = target.context.policy.find_age_rule(address, version) is not None
            if needs_date or has_signatures or target.context.policy.denies_signers_of(address, version):
                entry = LockedProvider(address=address, version=version, constraints="", hashes=(), line=0)
                requests.append(AuditRequest(entry, needs_date=needs_date))
    await releases.audit(requests)


async def _find_new_signers(
    address: ProviderAddress, target: FixTarget, releases: Releases, finder: ContextFinder
) -> set[Version]:
    """Return the inspected versions that `upgrade` would refuse for their signer."""
    context, locked = target.context, target.lock_file.entry(address)
    audits = [audit for audit in releases.audits.values() if audit.address == address]
    if pins := context.list_pins(address):
        return {audit.version for audit in audits if find_new_signers(pins, audit)}

    precedents = {}
    search_base = finder.history.open_precedent_search(target.lock_file, context)
    for audit in audits:
        entry = LockedProvider(address=address, version=audit.version, constraints="", hashes=(), line=0)
        precedents[audit.version] = find_precedents(entry, locked, target, (), search_base)
    await audit_precedents([(found, context) for found in precedents.values()], releases)

    versions = set()
    for audit in audits:
        change = judge_signer(audit, precedents[audit.version].with_audits(releases.audits), context)
        if change is not None and change.kind is ChangeKind.NEW_SIGNER and change.severity is Severity.ERROR:
            versions.add(audit.version)
    return versions


def _iter_constraint_obstacles(
    address: ProviderAddress, version: Version, target: FixTarget, editable: Collection[Version]
) -> Iterator[Obstacle]:
    if target.requirements.find_unknown_constraint(address) is not None:
        yield Obstacle.UNKNOWN_CONSTRAINT
    if may_allow(target.requirements, target.client, address, version, find_starting_version(address, target)):
        return
    if version in editable:
        yield Obstacle.NEEDS_EDIT
    else:
        yield Obstacle.EXCLUDED


def _iter_obstacles(
    address: ProviderAddress, version: Version, target: FixTarget, releases: Releases
) -> Iterator[Obstacle]:
    context, policy = target.context, target.context.policy
    if policy.find_denial(address, version) is not None:
        yield Obstacle.DENIED

    audit = releases.audits.get((address, version))
    if audit is None:
        if policy.denies_signers_of(address, version) or policy.find_age_rule(address, version) is not None:
            yield Obstacle.UNCHECKED
        return
    found = {
        Obstacle.KEY_DENIED: list(check_denied_signers(audit, policy)),
        Obstacle.TOO_NEW: list(check_release_age(context.apply_policy_to(audit).audit, policy, context.now)),
    }
    for obstacle, problems in found.items():
        if any(problem.severity is Severity.ERROR for problem in problems):
            yield obstacle
    if any(problem.severity is Severity.WARNING for problems in found.values() for problem in problems):
        yield Obstacle.UNCHECKED
