"""Approve a mirror's packages of a version that is not locked yet, and lock that version in the same write."""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Sequence
from datetime import datetime
from pathlib import Path
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.commands.repair_plans.model import FixedFile, FixResult, list_configuration_edits
from lockwarden.core.commands.repair_plans.own_builds.pending_builds import (
    AssumedApprovals,
    PendingBuilds,
    find_pending_builds,
)
from lockwarden.core.reports.model.diffs import compute_file_diffs
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.text.hold_rows import describe_constraint_edits
from lockwarden.core.review.mirrors.approval import build_record
from lockwarden.core.review.mirrors.comparison import MirrorStatus
from lockwarden.core.review.repairs.locked_platforms import format_platforms
from lockwarden.core.review.verdicts.package_approvals import list_downloaded_packages
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.mirrors.preview import MirrorPreviewScreen
from lockwarden.tui.mirrors.state import MirrorReview
from lockwarden.tui.mirrors.writing import CompareFiles, RuleEdits, describe_approval, list_consequences
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.screens.approval import ApprovalDraft
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.file_edits import FileEdit, diff_with_names, name_files
from lockwarden.tui.state.previews import ProposedFile, build_preview

_MAX_NAMED_ROOTS: Final = 3


class UpgradePlan(NamedTuple):
    result: FixResult
    files: Sequence[FixedFile]
    """The files to write."""
    refusals: Sequence[str]


class MirrorUpgrade(NamedTuple):
    """A fix that waits for the review. After the review has closed, one of the last three functions is called."""

    pending: PendingBuilds
    plan: Callable[[AssumedApprovals], Awaitable[UpgradePlan]]
    write: Callable[[Sequence[FixedFile], Sequence[FileEdit]], object]
    show_refusals: Callable[[FixResult], object]
    cancel: Callable[[], object]

    @property
    def releases(self) -> list[str]:
        entries = (entry for draft in self.pending.drafts for entry in draft.lock_file.providers)
        return list(dict.fromkeys(f"{_name(entry)} {entry.version}" for entry in entries))


def _name(entry: LockedProvider) -> str:
    return f"{entry.address.namespace}/{entry.address.type}"


def list_assumed_approvals(compared: MirrorReview, draft: ApprovalDraft | None, now: datetime) -> AssumedApprovals:
    """Return each root's records of the selected packages: the new ones, and those that wait to be merged."""
    assumed: dict[str, list[Approval]] = {}
    for package in compared.selection:
        for review, own in package.uses:
            records, rules = assumed.setdefault(review.lock_file.path, []), review.context.proposed or review.context
            if draft is not None and package.needs_record:
                records.append(build_record(review, own, reason=draft.reason, by=draft.by, at=now, until=draft.until))
            else:
                existing = (rules.find_approval(own.provider.entry, row.hash, row.platforms) for row in own.rows)
                records += filter(None, existing)
    return assumed


def check_selection(plan: UpgradePlan, pending: PendingBuilds, compared: MirrorReview) -> None:
    """Raise LockwardenError if the upgrade needs a package that the user has not selected."""
    if any(map(pending.select_fixes, plan.files)):
        needs_other_package = _locks_unselected_package(plan, pending, compared)
    else:
        addresses = {str(package.provider.address) for package in compared.packages}
        remaining = find_pending_builds(plan.result, addresses)
        needs_other_package = remaining is not None and remaining.mirror == pending.mirror
    if not needs_other_package:
        return

    if left_out := {platform for package in compared.left_out for platform in package.platforms}:
        raise LockwardenError(
            f"the upgrade needs a package that is left out ({format_platforms(left_out)})",
            hint=expand_keys("if you expect that build, press ⟨select package⟩ on it. Otherwise, repair the mirror"),
        )
    raise LockwardenError(
        "the mirror's packages have changed since they were compared", hint="go back, and choose the version again"
    )


def _locks_unselected_package(plan: UpgradePlan, pending: PendingBuilds, compared: MirrorReview) -> bool:
    """The gate alone would accept the unapproved package of an in-house provider, or of a trusted mirror."""
    unselected = {hash_ for file in plan.files for fix in pending.select_fixes(file) for hash_ in fix.after.hash_set}
    for package in compared.packages:
        # The `h1` of a re-zipped package is the publisher's, so it is locked in any case.
        if compared.is_selected(package) or package.status is MirrorStatus.REPACKAGED:
            unselected -= package.required_hashes

    audits = (provider.audit for review in plan.result.run.reviews for provider in review.providers)
    for audit in filter(None, audits):
        for build in list_downloaded_packages(audit):
            if build.source.location == pending.mirror.location and build.facts.h1s & unselected:
                return True
    return False


async def build_upgrade_preview(
    screen: BaseScreen,
    mirror: SourceSpec,
    compared: MirrorReview,
    *,
    pending: PendingBuilds,
    plan: UpgradePlan,
    rules: RuleEdits,
    compare_files: CompareFiles,
) -> MirrorPreviewScreen:
    """Preview the approvals, the lock files and the constraints together."""
    app, rule_edits = screen.lockwarden, (*rules.approvals, *rules.policies)
    lock_files = [(file.result.path, file.before or b"", file.after or b"") for file in plan.files]
    constraints = [(edit.path, edit.before, edit.after) for edit in list_configuration_edits(plan.files)]
    paths = [*(edit.path for edit in rule_edits), *(Path(path) for path, _, _ in (*lock_files, *constraints))]

    approval = await describe_approval(mirror, compared, rules, name_files(paths), compare_files)
    preview = await asyncio.to_thread(build_preview, _propose_files(plan, pending), app.files, app.setup.second_reader)
    notes = (
        *_describe_upgrade(plan, pending),
        *_list_warnings(plan, compared),
        *list_consequences(pending.drafts, compared, rules),
    )
    other_diffs = (*compute_file_diffs(constraints), *diff_with_names(rule_edits))
    raw = (*compute_file_diffs(lock_files), *other_diffs)
    return MirrorPreviewScreen(approval, preview, raw, notes=notes, rule_edits=other_diffs)


def _propose_files(plan: UpgradePlan, pending: PendingBuilds) -> Iterator[ProposedFile]:
    """The preview does not apply the assumed approvals, so a package that differs from the origin is shown as such."""
    contexts = {draft.lock_file.path: draft.context for draft in pending.drafts}
    for file in plan.files:
        if file.original and file.after and (review := file.result.review):
            review = replace(review, context=contexts.get(file.result.path, review.context))
            yield ProposedFile(file.original, file.after, review, file.other_audits)


def _describe_upgrade(plan: UpgradePlan, pending: PendingBuilds) -> Iterator[str]:
    roots: dict[str, list[str]] = {}
    for file in plan.files:
        for fix in pending.select_fixes(file):
            versions = " → ".join(str(entry.version) for entry in (fix.previous, fix.after) if entry is not None)
            roots.setdefault(f"{_name(fix.after)} {versions}", []).append(file.result.path)
    for change, paths in roots.items():
        yield f"· Locks {change} in {summarize_roots(paths, _MAX_NAMED_ROOTS)}"
    edits = (edit for file in plan.files for edit in file.constraint_edits)
    yield from (f"· {text}" for text in describe_constraint_edits(edits, verbose=False))


def _list_warnings(plan: UpgradePlan, compared: MirrorReview) -> Iterator[str]:
    fixes = [fix for file in plan.files for fix in file.fixes]
    warnings = dict.fromkeys(note for fix in fixes for note in fix.notes)
    yield from (f"▲ {text}" for text in (*plan.refusals, *warnings))

    locked = {hash_ for fix in fixes for hash_ in fix.after.hash_set}
    unlocked = (item for item in compared.selection if item.needs_decision and locked.isdisjoint(item.required_hashes))
    if platforms := {platform for package in unlocked for platform in package.platforms}:
        yield f"▲ Does not lock the mirror's build for {format_platforms(platforms)}"
