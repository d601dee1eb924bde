"""Preview and write the lock file, approvals and policy for an approved mirror."""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

from msgspec import Struct

from lockwarden.core.audit.source_specs import SourceSpec, name_sources
from lockwarden.core.policy.edit import with_sources
from lockwarden.core.reports.model.diffs import compute_file_diffs
from lockwarden.core.review.mirrors.approval import lock_packages, record_mismatches
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.signature_schemes import DOCUMENT_SCHEMES
from lockwarden.tui.mirrors.render import render_mismatches
from lockwarden.tui.screens.approval import ApprovalDraft, ApprovalScreen
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.state.ports import ReviewSetup


class _Edit(Struct, frozen=True):
    path: Path
    before: bytes
    after: bytes
    save: Callable[[bytes], None]


async def approve_mirror(
    screen: BaseScreen,
    review: Review,
    mirror: SourceSpec,
    packages: Sequence[MirrorPackage],
    selected: Sequence[MirrorPackage],
    *,
    save_source: bool,
) -> str:
    """Ask for a reason if one is needed, preview the edits and write them. Must run in a worker.

    Returns a message for the user, or an empty string if they cancelled. Raises LockwardenError.
    """
    setup = screen.lockwarden.setup
    review = lock_packages(review, selected)
    edits = [await asyncio.to_thread(_edit_lock_file, setup, review)]
    mismatches = [package for package in selected if package.status.needs_reason and not package.approved]
    if mismatches:
        get_identity = partial(setup.store.get_identity, review.lock_file)
        draft: ApprovalDraft | None = await screen.app.push_screen_wait(
            ApprovalScreen(
                partial(render_mismatches, mismatches), today=review.context.today, get_identity=get_identity
            )
        )
        if draft is None:
            return ""
        # Written first, so that a failure cannot leave a mismatch locked without its reason.
        edits.insert(0, await asyncio.to_thread(_edit_approvals, setup, review, mismatches, draft))
    if save_source:
        edits.append(await asyncio.to_thread(_edit_policy, setup, review, mirror, selected))
    edits = [edit for edit in edits if edit.before != edit.after]
    if not edits:
        return "nothing to write: these packages are already approved"
    names = ", ".join(edit.path.name for edit in edits)
    notes = (
        f"Approve {format_count(len(selected), 'package')} from {name_sources((mirror,))[0].id}",
        *_list_consequences(review, packages, selected, save_source=save_source),
    )
    diff = compute_file_diffs((edit.path.name, edit.before, edit.after) for edit in edits)
    if not await screen.app.push_screen_wait(FileDiffScreen(diff, title=names, notes=notes)):
        return ""
    await asyncio.to_thread(_save, edits)
    screen.lockwarden.audits.open(tuple(screen.lockwarden.files.sessions))
    return f"wrote {names}"


def _edit_lock_file(setup: ReviewSetup, review: Review) -> _Edit:
    path, before = Path(review.lock_file.path), review.lock_file.data
    return _Edit(path, before, review.render_lock_file(setup.second_reader), partial(setup.save, path, expected=before))


def _edit_approvals(
    setup: ReviewSetup, review: Review, packages: Sequence[MirrorPackage], draft: ApprovalDraft
) -> _Edit:
    approvals = review.context.editable_approvals
    return _Edit(
        setup.store.get_approvals_path(review.lock_file),
        approvals.data,
        record_mismatches(review, packages, reason=draft.reason, by=draft.by, at=setup.now(), until=draft.until),
        partial(setup.store.save_approvals, review.lock_file, before=approvals),
    )


def _edit_policy(setup: ReviewSetup, review: Review, mirror: SourceSpec, packages: Sequence[MirrorPackage]) -> _Edit:
    policy, path = review.context.editable_policy, setup.store.get_policy_path(review.lock_file)
    location, directory = mirror.location, path.parent.resolve()
    if Path(location).is_relative_to(directory):  # A relative path also works in other clones.
        location = f"./{Path(location).relative_to(directory).as_posix()}"
    addresses = sorted({str(package.provider.address) for package in packages})
    after = with_sources(policy, [location], map(ProviderPattern.parse, addresses), with_origin=True)
    return _Edit(path, policy.data, after, partial(setup.store.save_policy, review.lock_file, before=policy))


def _list_consequences(
    review: Review, packages: Sequence[MirrorPackage], selected: Sequence[MirrorPackage], *, save_source: bool
) -> Iterator[str]:
    added = sum(len(change.add) for change in review.changes.values())
    yield (
        f"· Adds {format_count(added, 'hash', 'hashes')} to the lock file"
        if added
        else "· The hashes of these packages are already in the lock file"
    )
    recorded = sum(package.status.needs_reason and not package.approved for package in selected)
    if recorded:
        yield (
            f"· Records why you approve {format_count(recorded, 'package')} that the origin registry does not confirm"
        )
    if save_source:
        yield "· Saves the mirror in the policy, so that `check` compares it with the origin"
    mismatching = {MirrorStatus.DIFFERENT, MirrorStatus.REPACKAGED, MirrorStatus.REJECTED}
    if left := sum(
        package.status in mismatching and not package.approved and package not in selected for package in packages
    ):
        yield f"▲ Leaves {format_count(left, 'mismatched package')} unapproved, so `check` and `init` may fail"
    gaps = [
        review.platforms.intersection(package.platforms)
        for package in packages
        if package.status is MirrorStatus.MISSING
    ]
    if platforms := sorted({str(platform) for gap in gaps for platform in gap}):
        yield f"▲ The mirror lacks {format_count(sum(map(bool, gaps)), 'provider')} for {', '.join(platforms)}"
    needs_signature = any(
        requirement.signatures & DOCUMENT_SCHEMES
        for package in selected
        for requirement in review.context.policy.requirements_for(package.provider.address)
    )
    if recorded and (needs_signature or review.context.editable_approvals.serial):
        yield "▲ Sign the approvals afterwards with the `approve-sign` command"
    if recorded or (save_source and review.context.has_base):
        yield "▲ Pull request checks ignore approval and policy edits until you merge them"


def _save(edits: Sequence[_Edit]) -> None:
    for index, edit in enumerate(edits):
        try:
            edit.save(edit.after)
        except LockwardenError as error:
            written = ", ".join(earlier.path.name for earlier in edits[:index]) or "nothing"
            raise LockwardenError(f"{error.message} (written before this error: {written})", hint=error.hint) from error
