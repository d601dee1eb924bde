"""Change the policy, approvals or base revision. File edits are previewed before they are written."""

import asyncio
from collections.abc import Callable
from functools import partial
from pathlib import Path

from msgspec import Struct
from msgspec.structs import replace
from textual.app import App

from lockwarden.core.approvals.record import append_approval
from lockwarden.core.audit.source_specs import SourceSpec, name_sources
from lockwarden.core.policy.edit import with_mirror, with_signing_key
from lockwarden.core.policy.model import Policy
from lockwarden.core.reports.model.diffs import compute_diff
from lockwarden.core.review.decisions import HashKey
from lockwarden.core.review.editing.recording import build_approval
from lockwarden.core.review.editing.stale_rows import are_rows_unchanged, build_hash_keys
from lockwarden.core.review.mirrors.comparison import find_mismatching_providers
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.signers.key_use import KeyUse
from lockwarden.core.review.signers.trusted_keys import build_trust_warning
from lockwarden.core.review.verdicts.reasons import Tone
from lockwarden.core.values.amounts import summarize_names
from lockwarden.core.values.errors import FileChangedError, LockwardenError
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.signing_keys import KeySeen
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import render_message
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import TONES
from lockwarden.tui.render.text import format_relative_path
from lockwarden.tui.screens.approval import ApprovalDraft, ApprovalScreen, render_hashes
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.patterns import PatternsScreen
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.files import apply_context, apply_loaded, with_session
from lockwarden.tui.state.ports import ContextStore, ReviewSetup


class _Change(Struct, frozen=True, kw_only=True):
    """An edit to the policy or approvals file. The callables block and may raise LockwardenError."""

    build_content: Callable[[], bytes]
    before: bytes
    path: Callable[[], Path]
    notes: tuple[str, ...]
    """Notes shown above the diff."""
    save: Callable[[bytes], None]
    follow_up: str = ""
    """Text appended to the success message."""


class PolicyController:
    """Updates the review context of the open lock files."""

    def __init__(self, host: App[int], app: ReviewApp) -> None:
        self._host, self._app = host, app

    @property
    def _store(self) -> ContextStore:
        return self._app.setup.store

    def compare_with(self, base: str) -> None:
        """Set the base revision and re-run the audit. An empty `base` disables the comparison."""
        run_in_worker(self._host, partial(self._compare, base), group="load")

    async def _compare(self, base: str) -> None:
        path, review = self._app.files.current, self._app.session.review
        if review is None:
            return
        self._store.clear_base_cache()
        try:
            setup, sources = await asyncio.to_thread(self._build_setup_for_base, base)
            lock_file = await asyncio.to_thread(setup.store.apply_client_rules, review.lock_file, base=base)
            review_context = await asyncio.to_thread(setup.store.load_context, lock_file, base=base)
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Cannot compare with this revision", error))
            return
        self._app.setup = setup
        rebased = with_session(self._app.files, path, replace(self._app.files.sessions[path], base=base))
        if lock_file == review.lock_file:
            self._app.show(apply_context(rebased, path, review_context))
        else:  # The base revision selects a different client, whose rules now apply.
            self._app.show(apply_loaded(rebased, {path: (lock_file, setup.settings_for(lock_file), review_context)}))
        self._app.audits.start(sources)

    def _build_setup_for_base(self, base: str) -> tuple[ReviewSetup, tuple[SourceSpec, ...]]:
        """Return the setup and sources to use with `base`. Blocks and may raise LockwardenError."""
        setup, sources = self._app.setup, self._app.session.sources
        other_bases = (
            session.base for path, session in self._app.files.sessions.items() if path != self._app.files.current
        )
        if not base and any(other_bases):
            return setup, sources
        return setup.with_base(base, sources)

    async def _reload_contexts(self) -> None:
        """Reload the policy and approvals after a write, keeping audit results.

        The open file is updated first, then all others, since most files share a policy.
        """
        for path in dict.fromkeys((self._app.files.current, *self._app.files.sessions)):
            session = self._app.files.sessions[path]
            if session.review is None:
                continue
            lock_file, base = session.review.lock_file, session.base
            try:
                review_context = await asyncio.to_thread(self._store.load_context, lock_file, base=base)
            except LockwardenError as error:
                self._host.push_screen(build_error_dialog("Cannot reload the policy or approvals", error))
                return
            current_review = self._app.files.sessions[path].review or session.review
            self._app.show(
                apply_context(self._app.files, path, review_context.with_audits_from(current_review.context))
            )

    def trust_key(self, use: KeyUse) -> None:
        """Prompt for providers, preview the change and pin the key in the policy."""
        signed = dict.fromkeys(signing.address for signing in use.signings if signing.is_issuer)
        offered = dict.fromkeys(signing.address for signing in use.signings)
        review = self._app.session.review
        owner = use.key.user_ids[0] if use.key.user_ids else ""
        warning = "" if review is None else build_trust_warning(review.context.policy, use)

        def on_dismiss(patterns: tuple[ProviderPattern, ...] | None) -> None:
            if patterns:
                self._change_policy(
                    lambda policy: with_signing_key(policy, use.key.fingerprint, owner, patterns),
                    "Only keys listed in the policy will be accepted for these providers",
                    warning,
                )

        title = f"Trust key {use.key.key_id} for which providers?"
        self._host.push_screen(PatternsScreen(title, tuple(signed or offered), warning=warning), on_dismiss)

    def trust_mirror(self, spec: SourceSpec) -> None:
        """Add a policy rule that trusts a mirror in place of the origin registry. A known mismatch needs a reason."""
        if (review := self._app.session.review) is not None:
            run_in_worker(self._host, partial(self._trust_mirror, spec, review), group="trust")

    async def _trust_mirror(self, spec: SourceSpec, review: Review) -> None:
        mismatching = find_mismatching_providers(review, spec.location)
        names = summarize_names([format_provider_name(address) for address in mismatching], 2)
        mismatch = f"Package mismatch: this mirror differs from the origin registry for {names}." if names else ""
        advice = expand_keys(" To approve individual packages instead, go back and press ⟨compare mirror⟩.")
        patterns = await self._host.push_screen_wait(
            PatternsScreen(
                f"Trust {name_sources((spec,))[0].id} for which providers?",
                tuple(provider.address for provider in review.providers),
                warning=mismatch and f"✗ {mismatch}{advice}",
                unselected=mismatching,
            )
        )
        if not patterns:
            return
        comment = ""
        if any(pattern.matches(address) for pattern in patterns for address in mismatching):
            get_identity = partial(self._store.get_identity, review.lock_file)
            body = partial(render_message, TONES[Tone.AGAINST], mismatch)
            draft: ApprovalDraft | None = await self._host.push_screen_wait(
                ApprovalScreen(body, today=None, get_identity=get_identity)
            )
            if draft is None:
                return
            comment = f"Package mismatch accepted by {draft.by} on {review.context.today}: {draft.reason}"
        self._change_policy(
            lambda policy: with_mirror(policy, spec.location, True, patterns, comment=comment),
            "Packages from this mirror will be trusted for these providers, even if they differ from the "
            "origin registry",
        )

    def _change_policy(self, build_content: Callable[[Policy], bytes], *notes: str) -> None:
        if (review := self._app.session.review) is None:
            return
        policy = review.context.editable_policy
        self._start_preview(
            _Change(
                build_content=partial(build_content, policy),
                before=policy.data,
                path=partial(self._store.get_policy_path, review.lock_file),
                notes=("Adds one rule to the policy", *filter(None, notes)),
                save=partial(self._store.save_policy, review.lock_file, before=policy),
            )
        )

    def record_approval(self, provider: ProviderReview, rows: tuple[HashRow, ...]) -> None:
        """Prompt for a reason, preview the change and record an approval of the hashes."""
        review = self._app.session.review
        if review is None or not rows:
            return
        approvals = review.context.editable_approvals
        keys = build_hash_keys(provider, rows)

        def on_dismiss(draft: ApprovalDraft | None) -> None:
            if draft is None:
                return

            def build_content() -> bytes:
                return append_approval(
                    approvals,
                    build_approval(
                        review,
                        provider,
                        rows,
                        reason=draft.reason,
                        by=draft.by,
                        at=self._app.setup.now(),
                        until=draft.until,
                    ),
                )

            def save(data: bytes) -> None:
                self._require_unchanged(review, keys)
                self._store.save_approvals(review.lock_file, data, before=approvals)

            self._start_preview(
                _Change(
                    build_content=build_content,
                    before=approvals.data,
                    path=lambda: self._store.get_approvals_path(review.lock_file),
                    notes=("Adds one approval", "The approval applies only to these hashes and this provider version"),
                    save=save,
                    follow_up="; re-sign the file with `approve-sign`" if approvals.serial else "",
                )
            )

        get_identity = partial(self._store.get_identity, review.lock_file)
        self._host.push_screen(
            ApprovalScreen(
                partial(render_hashes, provider, rows), today=review.context.today, get_identity=get_identity
            ),
            on_dismiss,
        )

    def _require_unchanged(self, displayed: Review, keys: tuple[HashKey, ...]) -> None:
        """Raise LockwardenError if the results for these hashes have changed since they were displayed."""
        current = self._app.session.review
        if current is None or not are_rows_unchanged(displayed, current, keys):
            raise LockwardenError(
                "the results for these hashes changed while you were entering the approval",
                hint="review the hashes again before approving them",
            )

    def _start_preview(self, change: _Change) -> None:
        run_in_worker(self._host, partial(self._preview_and_write, change), group="look")

    async def _preview_and_write(self, change: _Change) -> None:
        try:
            data = await asyncio.to_thread(change.build_content)
            path = await asyncio.to_thread(change.path)
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Nothing was written", error))
            return
        screen = FileDiffScreen(compute_diff(change.before, data), title=format_relative_path(path), notes=change.notes)
        if await self._host.push_screen_wait(screen):
            try:
                await asyncio.to_thread(change.save, data)
            except LockwardenError as error:
                self._host.push_screen(build_error_dialog("Nothing was written", error))
                return
            await self._reload_contexts()
            self._app.show_message(f"wrote {path.name}{change.follow_up}")

    def save_armor(self, key: KeySeen, path: Path) -> None:
        """Save the ASCII-armored key exactly as it was published."""
        run_in_worker(self._host, partial(self._save_armor, key, path), group="export", exclusive=False)

    async def _save_armor(self, key: KeySeen, path: Path) -> None:
        armor = key.armor.encode(errors="replace")
        try:
            await asyncio.to_thread(self._store.save_new, path, armor)
        except FileChangedError:
            self._host.push_screen(
                build_error_dialog(
                    "Nothing was written",
                    LockwardenError(
                        f"{path} already exists", hint=f"move or delete {path.name}, then save the key again"
                    ),
                )
            )
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Nothing was written", error))
        else:
            self._app.show_message(f"wrote {path.name}")
