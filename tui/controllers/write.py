"""Write files unless they have changed on disk since they were read, and revert those writes."""

import asyncio
import os
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from pathlib import Path

from msgspec.structs import replace
from textual.app import App

from lockwarden.core.review.gate.by_hand import permit_by_hand
from lockwarden.core.review.review import Review
from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.values.errors import FileChangedError, LockwardenError, RollbackError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.controllers.write_queue import WriteJob, WriteQueue, list_rule_edits
from lockwarden.tui.render.text import format_relative_path
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen, build_error_dialog, build_write_error_dialog
from lockwarden.tui.screens.file_edits import PreparedWrite, WriteStep, add_written_files
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.state import files as transitions
from lockwarden.tui.state.file_changes import PendingChange, build_pending_changes, get_preview_key
from lockwarden.tui.state.files import Freshness
from lockwarden.tui.state.history import ApprovedHash, Write, WrittenFile


class WriteController:
    """Puts the changes that the user confirmed into the queue, records them for undo and reports the outcome."""

    def __init__(self, host: App[int], app: ReviewApp, queue: WriteQueue) -> None:
        self._host, self._app, self._queue = host, app, queue

    @property
    def pending_paths(self) -> frozenset[Path]:
        return self._queue.pending_paths

    # Edits that a screen has prepared

    def save(self, prepared: PreparedWrite) -> None:
        """Take the steps in order. A later step may depend on an earlier one, so a failure stops the write."""
        self._queue.add(_build_job(prepared.name, prepared.files), partial(self._save, prepared))

    async def _save(self, prepared: PreparedWrite, job: WriteJob) -> None:
        written: list[WrittenFile] = []
        failure = None
        try:
            await self._check_unchanged(prepared.files)
            for step in prepared.steps:
                written += await self._write_step(job, step)
            if prepared.before_reload is not None:
                prepared.before_reload()
        except LockwardenError as error:
            job.failure = error.message
            failure = add_written_files(error, written)
            # These files keep their new content, so the reload and undo must cover them.
            if isinstance(error, RollbackError):
                paths = [Path(path) for path in error.paths]
                written += (self._add_review(file) for file in prepared.files if file.path in paths)
                self._app.note_written(paths)
        finally:
            write = Write(
                name=prepared.name,
                files=tuple(written),
                approved=_select_approved_hash(prepared, written),
                edits_constraints=prepared.edits_constraints,
            )
            await self._record(job, write)
        if written and prepared.reload is not None:
            await prepared.reload()

        if failure is None:
            if prepared.on_written is not None:
                prepared.on_written()
            self._app.show_message(prepared.message, waits_for_key=prepared.has_next_step)
        elif prepared.on_failed is not None:
            prepared.on_failed(failure)
        else:
            self._host.push_screen(build_write_error_dialog(failure))

    async def _check_unchanged(self, files: Iterable[WrittenFile]) -> None:
        """The user confirmed the files together, so an edit to one stops all writes. Raises FileChangedError."""
        await asyncio.to_thread(self._app.setup.check_unchanged, {file.path: file.before for file in files})

    async def _write_step(self, job: WriteJob, step: WriteStep) -> list[WrittenFile]:
        """Return what undo needs. Raises LockwardenError."""
        # The user can reload during a slow write, which replaces the old reviews.
        files = [self._add_review(file) for file in step.files]
        await self._queue.take_step(job, step, partial(self._app.note_written, [file.path for file in files]))
        return files

    def _add_review(self, file: WrittenFile) -> WrittenFile:
        session = self._app.files.sessions.get(file.path)
        if session is None or session.failed or session.review is None or session.review.lock_file.data != file.before:
            return file
        return replace(file, review=session.review)

    async def _record(self, job: WriteJob, write: Write) -> None:
        """Reload the files that have just been written, and make the write the one that undo reverts next."""
        if write.files and not _is_app_exiting():
            self._queue.mark_reloading(job)
            await self._app.loader.reload_now(partial(transitions.record_write, write=write))

    # Decisions

    def write_decisions(self, confirmed: Sequence[PendingChange], on_outdated: Callable[[], object]) -> None:
        """Write each lock file independently. Call `on_outdated` instead if the preview no longer applies."""
        total = len(self._build_decision_steps(confirmed))
        paths = frozenset(Path(change.before.path) for change in confirmed)
        job = WriteJob(
            name="the write of your decisions", total=total, paths=paths, changes_lock_files=True, saves_decisions=True
        )
        self._queue.add(job, partial(self._write_decisions, confirmed, on_outdated))

    async def _write_decisions(
        self, confirmed: Sequence[PendingChange], on_outdated: Callable[[], object], job: WriteJob
    ) -> None:
        try:
            pending = await asyncio.to_thread(build_pending_changes, self._app.files, self._app.setup.second_reader)
            # A decision that the user has since made in another lock file needs its own confirmation.
            changes = [change for change in pending if Path(change.before.path) in job.paths]
            if await asyncio.to_thread(lambda: get_preview_key(changes) != get_preview_key(confirmed)):
                job.failure = "the audit results changed after the preview"
                on_outdated()
                return
            await self._check_unchanged(map(_describe_change, changes))
        except LockwardenError as error:
            self._report_failures(job, [error], "written")
            return

        written: list[WrittenFile] = []
        failures: list[LockwardenError] = []
        reviews: dict[Path, Review] = {}
        try:
            for step, sharing in self._build_decision_steps(changes):
                try:
                    written += await self._write_step(job, step)
                except LockwardenError as error:
                    failures.append(error)
                else:
                    reviews.update((change.path, change.review) for change in sharing)
        finally:
            await self._record(job, Write(name="the last write", files=tuple(written), reviews=reviews))
        if failures:
            self._report_failures(job, failures, "written")
        else:
            self._app.show_message(f"wrote {format_count(len(changes), 'lock file')}")

    def _build_decision_steps(self, changes: Sequence[PendingChange]) -> list[tuple[WriteStep, list[PendingChange]]]:
        """Roots that share a lock file through symlinks have the same decisions. The file is written once."""
        by_target: dict[tuple[str, bytes], list[PendingChange]] = {}
        for change in changes:
            by_target.setdefault((os.path.realpath(change.before.path), change.after), []).append(change)
        steps = []
        for sharing in by_target.values():
            first = sharing[0]
            file = _describe_change(first)
            save = partial(self._app.setup.save, file.path, permit_by_hand(first.after), expected=first.before.data)
            steps.append((WriteStep(save, [file]), sharing))
        return steps

    # Undo

    def revert(self, write: Write) -> None:
        """Revert a write, except in the files that have changed on disk since."""
        job = _build_job(f"the undo of {write.name}", list(map(_rename_for_undo, write.files)))
        self._queue.add(job, partial(self._revert, write))

    async def _revert(self, write: Write, job: WriteJob) -> None:
        if obstacle := await self._find_obstacle_to_revert(write):
            job.failure = obstacle.message
            self._host.push_screen(build_error_dialog("Nothing was reverted", obstacle))
            return

        failures: list[LockwardenError] = []
        remaining = {file.path for file in write.files}
        try:
            for file in reversed(write.files):
                step = WriteStep(partial(self._restore, file), [_rename_for_undo(file)])
                try:
                    await self._queue.take_step(job, step, partial(self._app.note_reverted, file.path))
                except LockwardenError as error:
                    failures.append(error)
                else:
                    remaining.discard(file.path)
        finally:
            if not _is_app_exiting():
                self._queue.mark_reloading(job)
                await self._app.loader.reload_now(partial(transitions.record_revert, write=write, failed=remaining))
        if failures:
            self._report_failures(job, failures, "reverted")
        elif write.reviews:
            self._app.show_message("reverted the write; your decisions are kept and can be written again")
        else:
            self._app.show_message(f"reverted {write.name}")

    async def _find_obstacle_to_revert(self, write: Write) -> LockwardenError | None:
        # HEAD may have changed since the last poll, while the files still have the written content.
        await self._app.loader.poll(may_ask=False)
        files = self._app.files
        is_latest_write = bool(files.history) and files.history[-1] is write
        if files.freshness is not Freshness.CURRENT or not files.session.is_loaded or not is_latest_write:
            return LockwardenError("HEAD or the files changed while the preview was open", hint="review them again")

        if write.edits_constraints and (changed := await asyncio.to_thread(_find_changed, write.files)):
            message = f"{format_relative_path(changed)} has changed since the upgrade"
            return LockwardenError(message, hint="undo that change first, or choose the old version again")
        return None

    def _restore(self, file: WrittenFile) -> None:
        setup = self._app.setup
        if file.is_lock_file and file.before is not None:  # It may be a symlink.
            setup.save(file.path, permit_by_hand(file.before), expected=file.after)
        else:
            setup.restore(file.path, file.before, expected=file.after)

    def _report_failures(self, job: WriteJob, failures: Sequence[LockwardenError], participle: str) -> None:
        job.failure = failures[0].message
        title = f"Nothing was {participle}"
        if job.done:
            title = f"Only {job.done} of {format_count(job.total, 'file')} could be {participle}"
        is_stale = any(isinstance(error, FileChangedError) for error in failures)
        dialog = Confirmation(
            title=title,
            rows=tuple((error.message, error.hint) for error in failures),
            safe="Back",
            risky="Reload" if is_stale else "",
            must_be_read=True,
        )

        def on_dismiss(reload: bool | None) -> None:
            if reload:
                self._app.loader.reload()

        self._host.push_screen(ConfirmScreen(dialog), on_dismiss)


def _is_app_exiting() -> bool:
    """Only the app's exit cancels a write. A reload would then delay the exit."""
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


def _build_job(name: str, files: Collection[WrittenFile]) -> WriteJob:
    return WriteJob(
        name=name,
        total=len(files),
        paths=frozenset(file.path for file in files),
        changes_lock_files=any(file.is_lock_file for file in files),
        rule_edits=list_rule_edits(files),
    )


def _select_approved_hash(prepared: PreparedWrite, written: Sequence[WrittenFile]) -> ApprovedHash | None:
    """After a failure, the cursor goes to a lock file that was not written. Its row offers the remaining step."""
    approved = prepared.approved
    if approved is None:
        return None
    unwritten = {file.path for file in prepared.files} - {file.path for file in written}
    remaining = tuple(path for path in approved.lock_files if path in unwritten)
    return approved._replace(lock_files=remaining or approved.lock_files)


def _rename_for_undo(file: WrittenFile) -> WrittenFile:
    return replace(file, rule_edits=tuple(f"the undo of {name}" for name in file.rule_edits))


def _describe_change(change: PendingChange) -> WrittenFile:
    return WrittenFile(path=Path(change.before.path), before=change.before.data, after=change.after, is_lock_file=True)


def _find_changed(files: Sequence[WrittenFile]) -> Path | None:
    for file in files:
        try:
            content = read_regular_file(file.path, follow=file.is_lock_file, max_bytes=len(file.after) + 1)
        except OSError:
            content = None
        if content != file.after:
            return file.path
    return None
