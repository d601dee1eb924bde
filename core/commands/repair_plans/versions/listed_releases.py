"""Describe a locked release for `lockwarden list`, with the version that `upgrade` would choose."""

import asyncio
from collections.abc import Collection
from contextlib import suppress

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.model import FixIncompleteError, FixRefusedError, FixTarget, Upgrade
from lockwarden.core.commands.repair_plans.releases import AuditRequest, Releases
from lockwarden.core.commands.repair_plans.versions.candidates import DeniedVersions
from lockwarden.core.commands.repair_plans.versions.missing_versions import find_mirror_lag
from lockwarden.core.commands.repair_plans.versions.selection import select_version
from lockwarden.core.review.checks.configuration_rules import list_unread_parts
from lockwarden.core.review.checks.denials import DENIAL_CODES, check_denials, check_enclosing_denials
from lockwarden.core.review.exit_codes import ExitCode, select_exit_code
from lockwarden.core.review.listing.model import Column, ListedRelease, ListingNote
from lockwarden.core.review.listing.signers import identify_signers
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.candidate_versions import list_candidates
from lockwarden.core.values.hints import quote_command
from lockwarden.core.values.levels import Level


async def query_sources(entries: Collection[LockedProvider], releases: Releases) -> None:
    """Fetch the signatures and version lists concurrently, so that `describe_release` finds them cached."""

    async def list_versions(address: ProviderAddress) -> None:
        with suppress(FixIncompleteError):  # The failure is cached too, and reported for each row.
            await releases.list_versions(address)

    await releases.audit(map(AuditRequest.for_metadata, entries))
    await asyncio.gather(*map(list_versions, {entry.address for entry in entries}))


async def describe_release(entry: LockedProvider, target: FixTarget, releases: Releases) -> ListedRelease:
    """Return the entry's row, without its roots. Call `query_sources` first."""
    row = _describe_signature(entry, target, releases)
    if not row.denials:
        for problem in check_enclosing_denials(entry, releases.get_audit(entry), target.context.policy):
            row = _add_note(row, Column.ALLOWED, problem.message, problem.hint, ExitCode.OK)
    try:
        row = await _add_latest(row, target, releases)
    except FixIncompleteError as error:
        # Without a version list, the allowed version is unknown for the same reason.
        return _add_note(row, Column.LATEST, error.message, error.hint, ExitCode.INCOMPLETE)
    row = await _add_allowed(row, target, releases)

    lag = await find_mirror_lag(row.provider, row.allowed or row.version, target, releases, Upgrade())
    if lag is None:
        return row
    if lag.newest is None:
        return replace(row, is_latest_from_mirror=True)
    if row.latest is None or lag.newest > row.latest:
        row = replace(row, latest=lag.newest, is_latest_denied=False)
    return _add_note(row, Column.LATEST, lag.message, lag.hint, ExitCode.OK)


def _describe_signature(entry: LockedProvider, target: FixTarget, releases: Releases) -> ListedRelease:
    audit, policy = releases.get_audit(entry), target.context.policy
    signers = identify_signers(audit, policy)
    problems = list(check_denials(audit, policy))
    row = ListedRelease(
        provider=entry.address,
        version=entry.version,
        signers=signers.keys,
        is_signer_known=signers.is_known,
        denials=tuple(problem for problem in problems if problem.code in DENIAL_CODES),
    )
    if signers.note is None:
        return row

    # If a rule denies a key, a row with an unknown signer may be denied too.
    may_be_denied = any(problem.code not in DENIAL_CODES for problem in problems)
    if may_be_denied and signers.note.exit_code is ExitCode.OK:
        message = f"{signers.note.message}, so a denied key may have signed the release"
        return _add_note(row, Column.SIGNERS, message, signers.note.hint, ExitCode.INCOMPLETE)
    return replace(row, notes=(signers.note,))


async def _add_latest(row: ListedRelease, target: FixTarget, releases: Releases) -> ListedRelease:
    available = await releases.list_versions(row.provider)
    if not available:
        return row
    # If the provider has no stable release yet, its newest pre-release is the latest version for every root.
    latest = available[0]
    if list_candidates(available, locked=None):
        latest = list_candidates(available, row.version)[0]
    denied = DeniedVersions(row.provider, target, releases)
    same_major = list_candidates(available, row.version, level=Level.MINOR)
    return replace(
        row,
        latest=latest,
        is_latest_denied=await denied.find(latest) is not None,
        latest_in_major=await denied.find_first_undenied(same_major),
    )


async def _add_allowed(row: ListedRelease, target: FixTarget, releases: Releases) -> ListedRelease:
    try:
        selection = await select_version(row.provider, target, releases, Upgrade())
    except FixRefusedError as error:
        exit_code = select_exit_code(incomplete=isinstance(error, FixIncompleteError))
        return _add_note(row, Column.ALLOWED, error.message, error.hint, exit_code)
    row = replace(row, allowed=selection.version)

    requirements = target.requirements
    if requirements.is_complete or not requirements.has_configuration:
        return row
    if target.has_failed_download and not target.is_called_module:
        reason = list_unread_parts(requirements, target.format_path)[0]
        hint = "restore access to the module, or add `--no-fetch-modules`"
        return _add_note(row, Column.ALLOWED, reason, hint, ExitCode.INCOMPLETE)
    message = "a part of the configuration was not read, and may have more constraints"
    return _add_note(row, Column.ALLOWED, message, "run " + quote_command("check") + " to see which part", ExitCode.OK)


def _add_note(row: ListedRelease, column: Column, message: str, hint: str, exit_code: ExitCode) -> ListedRelease:
    note = ListingNote(column=column, message=message, hint=hint, exit_code=exit_code)
    return replace(row, notes=(*row.notes, note))
