"""Find an approved version for the hint, if the mirror's newest version of an in-house provider has no approval."""

from collections.abc import Mapping

from lockwarden.core.commands.repair_plans.jobs import FixJob
from lockwarden.core.commands.repair_plans.model import Upgrade
from lockwarden.core.commands.repair_plans.versions.previous_entries import find_starting_version
from lockwarden.core.review.model.constraint_conflicts import select_allowed
from lockwarden.core.review.verdicts.package_approvals import list_downloaded_packages
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.approval_remedies import ApproveVersion, LockApprovedVersions
from lockwarden.core.values.hints import find_remedy


async def find_approved_versions(job: FixJob, upgrades: Mapping[ProviderAddress, Upgrade]) -> LockApprovedVersions:
    """Return one remedy for the whole file, because a new lock file is written only if no provider is refused."""
    approved = {}
    for entry, error in job.refusals:
        needs_approval = find_remedy(error.hint, ApproveVersion) is not None
        is_declared = job.target.context.policy.find_in_house_rule(entry.address) is not None
        # Someone who has locked or requested a version wants that one.
        locked = job.target.lock_file.entry(entry.address)
        is_wanted = entry.address in upgrades or (locked is not None and locked.version == entry.version)
        if needs_approval and is_declared and not is_wanted and (version := await _find_newest(entry, job)):
            approved[entry.address] = version

    requested = {}
    for address in job.target.addresses:
        if address in upgrades and (version := upgrades[address].version):
            requested[address] = version
    return LockApprovedVersions(tuple(approved.items()), tuple(requested.items()))


async def _find_newest(refused: LockedProvider, job: FixJob) -> Version | None:
    """Sends no request, because the refused version was selected from the same list."""
    address, context = refused.address, job.target.context
    packages = list_downloaded_packages(job.releases.audits[address, refused.version])
    needed = job.platforms.requested & {package.platform for package in packages}

    listed = await job.releases.list_versions(address)
    # The state may already need the version that the root has used, so the hint must not advise a downgrade.
    if start := find_starting_version(address, job.target):
        listed = [version for version in listed if version >= start]

    for version in select_allowed(context.hints.constraints.locate(address), listed):
        records = context.approvals.list_for(address, version)
        platforms = {record.platform for record in records if record.is_valid_on(context.today)}
        # An approval that names no platform may cover any of them.
        is_approved = bool(platforms) and (None in platforms or needed <= platforms)
        if version != refused.version and is_approved and not context.policy.find_denial(address, version):
            return version
    return None
