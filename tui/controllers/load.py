"""Load the files under review, and load them again when they change on disk."""

import asyncio
from collections.abc import Callable, Coroutine, Iterable
from contextlib import AbstractAsyncContextManager, suppress
from functools import partial
from pathlib import Path
from time import monotonic, thread_time
from typing import Any, Final

from msgspec.structs import replace
from textual.app import App

from lockwarden.core.review.model.rule_comparison import RuleComparison
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.controllers.audit import AuditController
from lockwarden.tui.controllers.completion import complete_review
from lockwarden.tui.controllers.updates import Transition, Update, Updater
from lockwarden.tui.screens.choice import RELOAD, ChoiceScreen
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.files import Files, Freshness, restart_audit, resume_audit, with_sessions
from lockwarden.tui.state.ports import LoadRequest, LoadResult, ReviewSetup
from lockwarden.tui.state.reloading import apply_load, needs_new_audit
from lockwarden.tui.state.rule_review import with_rule_outcomes
from lockwarden.tui.state.session import count_unsaved_decisions

_RULES_GROUP: Final = "rules"
_POLL_SECONDS: Final = 0.5
_MAX_POLL_SHARE: Final = 0.015
"""The share of a core that polling may use. A large repository is polled less often."""
_REVIEW_SCREEN_DEPTH: Final = 2
"""The review screen is on top of Textual's default screen."""


class LoadController:
    """Every change of the loaded files passes through `_apply`."""

    def __init__(self, host: App[int], app: ReviewApp, audits: AuditController, updater: Updater) -> None:
        self._host, self._app, self._audits, self._updater = host, app, audits, updater
        self._lock = asyncio.Lock()
        self._poll_lock = asyncio.Lock()
        """Held by the periodic poll, by each write until its reload has ended, and by the last poll before quitting."""
        self._has_changed: Callable[[], bool] | None = None
        """None until the first load has ended."""
        self._fetches_modules = False
        self._more_roots: frozenset[Path] = frozenset()
        self._has_asked = False
        self._next_poll_at = 0.0
        self._pending_reloads = 0

    def start(self) -> None:
        self.reload()
        self._host.set_interval(_POLL_SECONDS, self._start_poll)

    # Loads that the user asks for

    def reload(self) -> None:
        """Read the files again, and audit only the releases that have changed."""
        self._start(self.reload_now)

    async def reload_now(self, adjust: Transition | None = None) -> None:
        """Like `reload`, but wait for it. `adjust` edits the new state before it is shown."""
        self._pending_reloads += 1
        try:
            async with self._lock:
                await self._reload(adjust)
        finally:
            self._pending_reloads -= 1

    def rerun(self) -> None:
        """Read the files and the CLI configuration again, and query all sources again."""
        self._start(self._rerun)

    def compare_with(self, base: str) -> None:
        """Like `rerun`, with another base revision. An empty `base` disables the comparison."""
        self._start(partial(self._rerun, base))

    def fetch_modules(self) -> None:
        """Download the remote modules, now and whenever the files are read again."""
        self._fetches_modules = True
        self._start(partial(self._rerun, reuses_packages=True))

    def open_roots(self, directories: Iterable[Path]) -> None:
        """Add roots of the same repository to the review."""
        self._more_roots = self._more_roots.union(directories)
        self.reload()

    def _start(self, task: Callable[[], Coroutine[Any, Any, None]]) -> None:
        run_in_worker(self._host, task, group="load", exclusive=False)

    async def _rerun(self, base: str | None = None, *, reuses_packages: bool = False) -> None:
        """Without `base`, keep the one that the user has named, or choose one again."""
        async with self._lock:
            if base is None and not await self._has_outdated_base():
                base = self._app.session.base
            await self._start_over(base, reuses_packages=reuses_packages)

    async def _start_over(self, named_base: str | None, *, reuses_packages: bool) -> None:
        app, previous = self._app, self._app.files.freshness
        try:
            setup, sources = await asyncio.to_thread(app.setup.with_base, named_base, app.session.sources)
        except LockwardenError as error:
            title = "Cannot compare with this revision" if named_base else "Cannot reload"
            self._host.push_screen(build_error_dialog(title, error))
            return
        base = setup.base if named_base is None else named_base
        loaded = await self._load(setup, base, retries_downloads=True)

        # A mistyped revision must not replace the review with an error.
        if loaded.error is not None and named_base not in {None, app.session.base}:
            self._set_freshness(previous)
            self._host.push_screen(build_error_dialog("Cannot compare with this revision", loaded.error))
            return

        def start_over(files: Files) -> Files:
            sessions = files.sessions.items()
            rebased = {path: replace(session, base=base, sources=sources) for path, session in sessions}
            files = apply_load(with_sessions(files, rebased), loaded, setup.settings_for)
            return restart_audit(replace(files, reload_count=files.reload_count + 1))

        update = await self._updater.prepare(start_over)
        app.setup = setup
        if not reuses_packages:
            setup.hashed_packages.clear()
        self._adopt(loaded)
        self._audits.begin(_mark_current(update))

    async def _reload(self, adjust: Transition | None = None) -> None:
        loaded = await self._load()
        needs_other_base = await self._needs_other_base(loaded)
        if adjust is not None or not needs_other_base:
            await self._apply(loaded, adjust)
        if needs_other_base:
            await self._start_over(None, reuses_packages=True)

    async def _needs_other_base(self, loaded: LoadResult) -> bool:
        """After a commit or a checkout in another window, the review must still agree with `check`."""
        has_head_moved = self._has_changed is not None and loaded.heads != self._app.files.heads
        return has_head_moved and await self._has_outdated_base()

    async def _has_outdated_base(self) -> bool:
        with suppress(LockwardenError):  # The load reports a directory or a setting that has become unusable.
            return await asyncio.to_thread(self._app.setup.has_outdated_base)
        return False

    async def _load(
        self, setup: ReviewSetup | None = None, base: str | None = None, *, retries_downloads: bool = False
    ) -> LoadResult:
        self._set_freshness(Freshness.RELOADING)
        request = LoadRequest(
            base=self._app.session.base if base is None else base,
            fetches_modules=self._fetches_modules,
            retries_downloads=retries_downloads,
            more_roots=self._more_roots,
        )
        return await (setup or self._app.setup).load(request, self._show_progress)

    def _show_progress(self, text: str) -> None:
        self._app.show(replace(self._app.files, loading=text))

    async def _apply(self, loaded: LoadResult, adjust: Transition | None = None) -> None:
        self._show(loaded, await self._updater.prepare(partial(self._merge, loaded, adjust)))

    def _merge(self, loaded: LoadResult, adjust: Transition | None, before: Files) -> Files:
        """Runs in a thread. The result has a new `progress` if it needs a new audit."""
        files = apply_load(before, loaded, self._app.setup.settings_for)
        if adjust is not None:
            files = adjust(files)
        is_first_load = self._has_changed is None
        if not is_first_load:
            if files.sessions is before.sessions:
                return files
            files = replace(files, reload_count=before.reload_count + 1)
        if not needs_new_audit(before, files):
            return files
        if self._audits.started_at is None:
            return restart_audit(files)
        return resume_audit(files)

    def _show(self, loaded: LoadResult, update: Update) -> None:
        before = self._app.files
        is_new = self._has_changed is None or update.files.sessions is not before.sessions
        needs_audit = update.files.progress is not before.progress
        self._adopt(loaded)
        if needs_audit:
            self._audits.begin(_mark_current(update))
            return
        self._updater.show(_mark_current(update))
        # An edit to a possible root changes no row until the steps after the audit have looked at it.
        if is_new or update.files.selection.base:
            self._audits.refresh_advice()

    def _adopt(self, loaded: LoadResult) -> None:
        self._has_changed = loaded.has_changed
        self._has_asked = False
        if loaded.state is not None:  # After an error, the files keep their earlier reviews.
            self._audits.loaded = loaded
        self._host.workers.cancel_group(self._host, _RULES_GROUP)
        if loaded.rules_to_compare is not None:
            run_in_worker(self._host, partial(self._compare_rules, loaded, loaded.rules_to_compare), group=_RULES_GROUP)

    async def _compare_rules(self, loaded: LoadResult, rules: RuleComparison) -> None:
        app = self._app
        while True:
            # The review comes first. It also downloads most of the packages that the comparison needs.
            await self._audits.wait()
            audited = app.files
            try:
                add_results = await complete_review(audited, loaded, app.setup)
            except LockwardenError, OSError:
                # The result line then says that no root was checked. The review itself reports such an error.
                add_results = partial(with_rule_outcomes, rules=rules)
            has_new_audit = app.files.progress is not audited.progress
            if not has_new_audit:
                break
        app.show(add_results(app.files))

    def _set_freshness(self, freshness: Freshness) -> None:
        self._app.show(replace(self._app.files, freshness=freshness, loading=""))

    # Changes on disk

    def pause_polling(self) -> AbstractAsyncContextManager[None]:
        """Hold this around a write and its reload. A poll would take the write for an edit by someone else."""
        return self._poll_lock

    def _start_poll(self) -> None:
        is_busy = self._poll_lock.locked() or self._lock.locked()
        if not is_busy and monotonic() >= self._next_poll_at:
            run_in_worker(self._host, self._poll_between_writes, group="watch", exclusive=False)

    async def _poll_between_writes(self) -> None:
        async with self._poll_lock:
            await self.poll()

    def have_inputs_changed(self) -> bool:
        """For an app that has quit, whose files may have changed since. Blocks."""
        is_stale = self._app.files.freshness is not Freshness.CURRENT
        return is_stale or (self._has_changed is not None and self._has_changed())

    async def poll_before_quitting(self) -> None:
        """Look for edits once more, so that the exit code is not that of the old files."""
        async with self._poll_lock:
            await self.poll(may_ask=False)

    async def poll(self, *, may_ask: bool = True) -> None:
        """Wait for any running load, and then reload if an input has changed on disk."""
        if self._has_changed is None:
            return
        async with self._lock:
            if self._app.files.freshness is Freshness.OUT_OF_DATE:
                if self._may_replace_results():
                    await self._reload()
            elif await asyncio.to_thread(self._check_inputs, self._has_changed):
                await self._handle_change()
        # A reload that has been waiting for this poll reads the change anyway.
        if may_ask and not self._pending_reloads and self._app.files.freshness is Freshness.OUT_OF_DATE:
            self._ask_to_reload()

    def _check_inputs(self, has_changed: Callable[[], bool]) -> bool:
        started = thread_time()
        is_changed = has_changed()
        self._next_poll_at = monotonic() + (thread_time() - started) / _MAX_POLL_SHARE
        return is_changed

    async def _handle_change(self) -> None:
        loaded = await self._load()
        if await self._needs_other_base(loaded):
            if self._may_replace_results():
                await self._start_over(None, reuses_packages=True)
            else:
                self._set_freshness(Freshness.OUT_OF_DATE)
            return
        update = await self._updater.prepare(partial(self._merge, loaded, None))
        # Many writes change nothing that the review shows, such as a comment in a configuration.
        is_same = update.files.sessions is self._app.files.sessions
        if is_same or self._may_replace_results():
            self._show(loaded, update)
        else:
            self._set_freshness(Freshness.OUT_OF_DATE)

    def _may_replace_results(self) -> bool:
        """Unsaved decisions, and a preview or dialog that is open, rest on the results that the user saw."""
        return not self._app.files.unwritten and self._is_review_on_top()

    def _is_review_on_top(self) -> bool:
        return len(self._host.screen_stack) == _REVIEW_SCREEN_DEPTH

    def _ask_to_reload(self) -> None:
        if self._has_asked or not self._is_review_on_top():
            return
        self._has_asked = True
        count = sum(map(count_unsaved_decisions, self._app.files.sessions.values()))
        text = (
            f"You have {format_count(count, 'unsaved decision')}. Reloading keeps those that still apply. "
            "Until you reload, the result is out of date."
        )

        def on_dismiss(key: str | None) -> None:
            if key == RELOAD.key:
                self.reload()

        self._host.push_screen(
            ChoiceScreen("Files changed on disk. Reload them?", text, (RELOAD,), cancel_label="Not now"), on_dismiss
        )


def _mark_current(update: Update) -> Update:
    return update._replace(files=replace(update.files, freshness=Freshness.CURRENT, loading=""))
