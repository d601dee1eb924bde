"""Preview and write the lock file, approvals and policy for an approved mirror."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.audit.source_specs import SourceSpec, name_sources
from lockwarden.core.policy.edit import with_sources
from lockwarden.core.policy.model import Policy
from lockwarden.core.reports.model.diffs import Sign
from lockwarden.core.reports.model.hash_results import HashResult
from lockwarden.core.review.gate.by_hand import permit_by_hand
from lockwarden.core.review.mirrors.approval import lock_packages, record_mismatches
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.signature_schemes import DOCUMENT_SCHEMES
from lockwarden.tui.file_edits import (
    FileEdit,
    diff_edits,
    diff_with_names,
    edit_policies,
    get_content,
    group_by_path,
    name_edits,
)
from lockwarden.tui.mirrors.preview import MirrorApproval, MirrorPreviewScreen
from lockwarden.tui.mirrors.render import format_platforms, format_release, render_packages
from lockwarden.tui.mirrors.state import MirrorReview
from lockwarden.tui.screens.approval import ApprovalDraft, ApprovalScreen
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.state.entry_diffs import EntryDiff
from lockwarden.tui.state.history import ApprovedHash
from lockwarden.tui.state.ports import ContextStore, ReviewSetup
from lockwarden.tui.state.previews import ProposedFile, build_preview

_PackagesByFile = dict[str, tuple[Review, list[MirrorPackage]]]


def is_shareable(store: ContextStore, mirror: SourceSpec, reviews: Iterable[Review]) -> bool:
    """Return whether the mirror's location means the same to colleagues and CI. Blocks."""
    if mirror.kind.traits.is_remote:
        return True
    directories = {store.get_policy_path(review.lock_file).parent.resolve() for review in reviews}
    return all(Path(mirror.location).is_relative_to(directory) for directory in directories)


async def approve_mirror(
    screen: BaseScreen,
    mirror: SourceSpec,
    compared: MirrorReview,
    *,
    save_source: bool,
    compare_files: Callable[[Sequence[MirrorPackage]], Awaitable[MirrorReview]],
) -> str:
    """Ask for a reason if one is needed, preview the edits to every affected root and write them.

    `compare_files` returns the review once it has the diffs of the given packages.
    Must run in a worker. Returns a message for the user, or an empty string if they cancelled. Raises LockwardenError.
    """
    setup, selected = screen.lockwarden.setup, compared.selection
    by_file = _group_by_lock_file(selected)
    reviews = [lock_packages(review, own) for review, own in by_file.values()]
    edits = await asyncio.to_thread(lambda: [_edit_lock_file(setup, review) for review in reviews])
    reason = ""
    if mismatches := [package for package in selected if _needs_record(package)]:
        get_identity = partial(setup.store.get_identity, reviews[0].lock_file)
        draft: ApprovalDraft | None = await screen.app.push_screen_wait(
            ApprovalScreen(
                partial(render_packages, compared, mismatches),
                today=reviews[0].context.today,
                get_identity=get_identity,
                title=f"Approve {format_count(len(mismatches), 'package')}",
            )
        )
        if draft is None:
            return ""
        reason = f"{draft.reason} (valid for one year)"
        if draft.until is not None:
            reason = f"{draft.reason} (valid until {draft.until})"
        # Written first, so that a failure cannot leave a mismatch locked without its reason.
        edits = [*await asyncio.to_thread(_edit_approvals, setup, mismatches, draft), *edits]
    if save_source:
        policies = await asyncio.to_thread(edit_policies, setup.store, reviews, partial(_add_source, mirror, by_file))
        edits += policies
        save_source = any(edit.before != edit.after for edit in policies)  # The mirror may be saved already.
    edits = [edit for edit in edits if (edit.before or b"") != edit.after]
    if not edits:
        return "nothing to write: these packages are already approved"

    # An identical package needs no approval, so it is counted only if there is nothing else.
    exceptions = [package for package in selected if package.needs_decision]
    heading = f"Approve {format_count(len(exceptions or selected), 'package')} from {name_sources((mirror,))[0].id}"
    approval = MirrorApproval(heading, await compare_files(exceptions), exceptions, reason, name_edits(edits))
    notes = tuple(_list_consequences(reviews, compared, save_source=save_source))
    if not await _confirm_edits(screen, approval, reviews, edits, notes):
        return ""
    await screen.lockwarden.writer.save("the approval of the mirror's packages", edits, _find_first_hash(exceptions))
    return f"wrote {name_edits(edits)}"


def _find_first_hash(packages: Sequence[MirrorPackage]) -> ApprovedHash | None:
    if not packages:
        return None
    package = packages[0]
    lock_files = tuple(Path(review.lock_file.path) for review, _ in package.uses)
    return ApprovedHash(lock_files, package.provider.address, min(package.required_hashes))


async def _confirm_edits(
    screen: BaseScreen,
    approval: MirrorApproval,
    reviews: Sequence[Review],
    edits: Sequence[FileEdit],
    notes: tuple[str, ...],
) -> bool:
    """The preview does not apply the new approvals, so a package that differs from the origin is shown as such."""
    app = screen.lockwarden
    by_path = {Path(review.lock_file.path): review for review in reviews}
    proposed = []
    for edit in edits:
        if edit.is_lock_file:
            review = by_path[edit.path]
            proposed.append(ProposedFile(review.lock_file, edit.after, review))

    preview = await asyncio.to_thread(build_preview, proposed, app.files, app.setup.second_reader)
    preview = preview._replace(diffs=list(map(_mark_unconfirmed_additions, preview.diffs)))
    rule_edits = diff_with_names(edit for edit in edits if not edit.is_lock_file)
    dialog = MirrorPreviewScreen(approval, preview, diff_edits(edits), notes=notes, rule_edits=rule_edits)
    return await screen.app.push_screen_wait(dialog)


def _mark_unconfirmed_additions(diff: EntryDiff) -> EntryDiff:
    """The comparison does not search the origin's other packages for a mismatch. It must not read as "not checked"."""
    rows = []
    for row in diff.rows:
        if row.sign is Sign.ADDED and row.result is HashResult.UNCHECKED:
            rows.append(row._replace(result=HashResult.UNCONFIRMED))
        else:
            rows.append(row)
    return replace(diff, rows=tuple(rows))


def _would_fail(package: MirrorPackage) -> bool:
    is_mismatch = package.status in {MirrorStatus.DIFFERENT, MirrorStatus.REPACKAGED, MirrorStatus.REJECTED}
    is_locked_own_build = package.status is MirrorStatus.MIRROR_ONLY and package.locked
    return (is_mismatch or is_locked_own_build) and not package.approved


def _needs_record(package: MirrorPackage) -> bool:
    return package.status.needs_reason and not package.approved


def _group_by_lock_file(packages: Iterable[MirrorPackage]) -> _PackagesByFile:
    by_file: _PackagesByFile = {}
    for package in packages:
        for review, own in package.uses:
            by_file.setdefault(review.lock_file.path, (review, []))[1].append(own)
    return by_file


def _edit_lock_file(setup: ReviewSetup, review: Review) -> FileEdit:
    path, before = Path(review.lock_file.path), review.lock_file.data
    return FileEdit(
        path,
        before,
        review.render_lock_file(setup.second_reader),
        lambda confirmed: setup.save(path, permit_by_hand(confirmed), expected=before),
        is_lock_file=True,
    )


def _edit_approvals(setup: ReviewSetup, packages: Sequence[MirrorPackage], draft: ApprovalDraft) -> list[FileEdit]:
    """Record each package once in every approvals file that one of its roots uses."""
    by_path: dict[Path, tuple[Review, list[MirrorPackage]]] = {}
    for package in packages:
        users = (review for review, _ in package.uses)
        for path, reviews in group_by_path(users, lambda item: setup.store.get_approvals_path(item.lock_file)).items():
            by_path.setdefault(path, (reviews[0], []))[1].append(package)
    edits = []
    for path, (review, own) in by_path.items():
        approvals = review.context.rules.editable_approvals
        after = record_mismatches(review, own, reason=draft.reason, by=draft.by, at=setup.now(), until=draft.until)
        save = partial(setup.store.save_approvals, review.lock_file, before=approvals)
        edits.append(FileEdit(path, get_content(approvals), after, save))
    return edits


def _add_source(
    mirror: SourceSpec, by_file: _PackagesByFile, policy: Policy, path: Path, reviews: Sequence[Review]
) -> bytes:
    location, directory = mirror.location, path.parent.resolve()
    if Path(location).is_relative_to(directory):  # A relative path also works in other clones.
        location = f"./{Path(location).relative_to(directory).as_posix()}"
    packages = (package for review in reviews for package in by_file[review.lock_file.path][1])
    addresses = sorted({str(package.provider.address) for package in packages})
    return with_sources(policy, [location], map(ProviderPattern.parse, addresses), with_origin=True)


def _list_consequences(reviews: Sequence[Review], compared: MirrorReview, *, save_source: bool) -> Iterator[str]:
    packages, selected = compared.packages, compared.selection
    additions = [review.changes.values() for review in reviews if review.changes]
    added = {hash_ for changes in additions for change in changes for hash_ in change.add}
    target = "the lock file" if len(reviews) == 1 else format_count(len(additions), "lock file")
    if added:
        yield f"· Adds {format_count(len(added), 'hash', 'hashes')} to {target}"
    else:
        yield "· The hashes that `init` needs are already locked"
    recorded = sum(map(_needs_record, selected))
    if save_source:
        yield "· Saves the mirror in the policy, so that `check` compares it with the origin"
    if left := [package for package in packages if _would_fail(package) and not compared.is_selected(package)]:
        names = summarize_names((f"{format_release(package)} ({format_platforms(package)})" for package in left), 2)
        yield (
            f"▲ Leaves {format_count(len(left), 'mismatched package')} unapproved: {names}. "
            "`check` and your commit may fail until the mirror serves the origin's"
        )
    if not compared.is_complete:
        yield "▲ The mirror's other packages had not been compared when you made this selection"
    gaps = [
        frozenset(package.platforms) & {platform for review, _ in package.uses for platform in review.platforms}
        for package in packages
        if package.status is MirrorStatus.MISSING
    ]
    if platforms := sorted({str(platform) for gap in gaps for platform in gap}):
        yield f"▲ The mirror lacks {format_count(sum(map(bool, gaps)), 'provider')} for {', '.join(platforms)}"
    needs_signature = any(
        requirement.signatures & DOCUMENT_SCHEMES
        for package in selected
        for review, _ in package.uses
        for requirement in review.context.policy.requirements_for(package.provider.address)
    )
    if recorded and (needs_signature or any(review.context.rules.editable_approvals.serial for review in reviews)):
        yield "▲ Sign the approvals afterwards with the `approve-sign` command"
    if recorded or (save_source and any(review.context.has_base for review in reviews)):
        yield "▲ CI uses the base's policy and approvals. Merge them before the lock files"
