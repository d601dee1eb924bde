"""Change the policy or the approvals. File edits are previewed before they are written."""

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from msgspec.structs import replace
from textual.app import App
from textual.content import Content

from lockwarden.core.audit.source_selection.source_specs import SourceSpec, name_sources
from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.commands.committing.model import TargetPin
from lockwarden.core.review.editing.propagation import is_same_entry
from lockwarden.core.review.editing.recording import build_approval
from lockwarden.core.review.editing.stale_rows import are_rows_unchanged, build_hash_keys
from lockwarden.core.review.mirrors.comparison import find_mismatching_providers
from lockwarden.core.review.model.decisions import HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import KeyUse, collect_key_uses
from lockwarden.core.review.signers.pin_plans import PinNeeds
from lockwarden.core.review.signers.trusted_keys import build_trust_warning
from lockwarden.core.review.verdicts.reasons import Tone, format_fingerprint
from lockwarden.core.trust.approvals.append import append_approval
from lockwarden.core.trust.policy.edit import with_denial, with_mirror
from lockwarden.core.trust.policy.model import KeyExport, Policy
from lockwarden.core.trust.policy.pin_comments import PinComment
from lockwarden.core.trust.policy.policy_signatures import can_supply_key, list_missing_keys
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.errors import FileChangedError, LockwardenError
from lockwarden.core.values.provider_patterns import WILDCARD, ProviderPattern
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.values.urls.tokens import hide_url_tokens
from lockwarden.tui.branches.read_only import explain_refusal
from lockwarden.tui.commits.flow import CommitFlow
from lockwarden.tui.commits.target_pin import list_target_providers, prepare_target_pin
from lockwarden.tui.controllers.key_files import load_signing_key
from lockwarden.tui.controllers.policy_edits import propose_denial, propose_pin, propose_unpinning
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import format_sentence, render_message, wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.styles import TONES
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.approval import ApprovalDraft, ApprovalScreen
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.file_edits import (
    FileEdit,
    PreparedWrite,
    Proposal,
    diff_edits,
    edit_policies,
    get_content,
    group_by_path,
    name_approval,
    name_edits,
)
from lockwarden.tui.screens.hash_approval import HashApprovalScreen
from lockwarden.tui.screens.patterns import PatternsScreen
from lockwarden.tui.screens.pin import PinScreen
from lockwarden.tui.screens.pin_fields import PinForm
from lockwarden.tui.screens.reason import ReasonScreen
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.screens.write_wait import WriteWaitScreen
from lockwarden.tui.state.files import iter_reviews
from lockwarden.tui.state.ports import ContextStore

_MIRROR_TRUST_NOTE: Final = (
    "Packages from this mirror will be trusted for these providers, even if they differ from the origin registry"
)


class PolicyController:
    """Updates the review context of the open lock files."""

    def __init__(self, host: App[int], app: ReviewApp) -> None:
        self._host, self._app = host, app
        self._pin_forms: dict[str, PinForm] = {}

    @property
    def _store(self) -> ContextStore:
        return self._app.setup.store

    def trust_key(
        self,
        use: KeyUse,
        *,
        only: ProviderAddress | None = None,
        comparison: Callable[[int], Iterable[Content]] | None = None,
    ) -> None:
        """Prompt for providers, preview the change and pin the key in the policy."""
        signed = dict.fromkeys(signing.address for signing in use.signings if signing.is_issuer)
        offered = dict.fromkeys(signing.address for signing in use.signings)
        releases = {(signing.address, signing.version) for signing in use.signings}
        users = self._select_reviews(lambda provider: (provider.address, provider.entry.version) in releases)
        policies = dict.fromkeys(review.context.policy for review in users)
        warning = next(filter(None, (build_trust_warning(policy, use) for policy in policies)), "")

        form, branch = self.get_pin_form(use.key.fingerprint), self._app.setup.branch

        def on_dismiss(patterns: tuple[ProviderPattern, ...] | None) -> None:
            if patterns:
                reviews = [review for review in users if _locks_any(review, patterns)] or users
                if branch is None:
                    self.pin_key(use.key, patterns, reviews, warning=warning, reason=form.reason)
                else:
                    pin = TargetPin(use.key, patterns, form.reason)
                    prepare = prepare_target_pin(branch, self._app.files, pin, reviews, warning)
                    CommitFlow(self._host, self._app).start(prepare)

        title = f"Pin key {format_fingerprint(use.key.fingerprint)} for which providers?"
        if comparison is not None:
            title = "If the publisher confirms the fingerprint, pin it for which providers?"
        addresses = tuple(signed or offered)
        unselected = [address for address in addresses if only not in {None, address}]
        if branch is not None:
            unselected += set(addresses) - list_target_providers(self._app.files)
        dialog = PinScreen(title, addresses, use, form, warning=warning, unselected=unselected, evidence=comparison)
        self._host.push_screen(dialog, on_dismiss)

    def trust_missing_key(self, address: ProviderAddress, version: Version) -> None:
        """Prompt for the key that the registry lacks. Then preview its export together with its pin."""
        if refusal := explain_refusal("review.write", self._app.setup.branch):
            self._app.show_message(refusal, waits_for_key=True)
            return
        reviews = self._select_reviews(
            lambda provider: (provider.address, provider.entry.version) == (address, version)
        )
        audit = reviews[0].get_provider(address).audit if reviews else None
        if audit is None or not can_supply_key(audit):
            self._app.show_message("`init` rejects this release, so only its registry can add the key")
            return
        form = self.get_pin_form(str(address))

        def on_dismiss(patterns: tuple[ProviderPattern, ...] | None) -> None:
            if patterns and form.supplied is not None:
                use, keys = form.supplied
                warning = next(filter(None, (build_trust_warning(item.context.policy, use) for item in reviews)), "")
                self.pin_key(use.key, patterns, reviews, warning=warning, reason=form.reason, public_keys=keys)

        issuers = ", ".join(map(format_fingerprint, list_missing_keys(audit.origin)))
        text = (
            f"The registry has no key for {format_provider_name(address)}, so `init` verifies no signature. "
            f"Version {version} names the key {issuers}. Get that key from the publisher."
        )
        dialog = PinScreen(
            "Pin the publisher's key from a file for which providers?",
            (address,),
            partial(load_signing_key, self._store, reviews[0], audit),
            form,
            evidence=lambda width: (*wrap_hanging(Content(""), render_plain(text), width), Content("")),
        )
        self._host.push_screen(dialog, on_dismiss)

    def get_pin_form(self, subject: str) -> PinForm:
        return self._pin_forms.setdefault(subject, PinForm())

    def pin_key(
        self,
        key: KeySeen,
        patterns: Sequence[ProviderPattern],
        reviews: Sequence[Review],
        *,
        warning: str = "",
        reason: str = "",
        public_keys: Mapping[str, bytes] | None = None,
        on_written: Callable[[], object] | None = None,
    ) -> None:
        """Preview the pin, and write it to the policy of each review. The key is exported from `public_keys`."""
        files = self._app.files
        self._app.show(replace(files, own_pins=files.own_pins | {key.fingerprint}))
        rule = "Keys that are already pinned stay pinned. Any other key is rejected for these providers"
        notes = [format_sentence(note) for note in (warning, rule) if note]

        def prepare_exports() -> dict[Path, KeyExport]:
            if public_keys is None:
                return {}
            return {
                path: self._store.prepare_key_export(
                    own[0].lock_file, public_keys, key.fingerprint, policy=own[0].context.rules.editable_policy
                )
                for path, own in group_by_path(self._reread(reviews), self._get_policy_path).items()
            }

        def propose(needs: Mapping[Path, Sequence[PinNeeds]]) -> Proposal:
            comment = None
            if reason.strip():
                author, today = self._store.get_identity(reviews[0].lock_file), self._app.setup.now().date()
                comment = PinComment(fingerprint=key.fingerprint, reason=reason, author=author, pinned_on=today)
            # The pin applies to every root of an edited policy, not only to those that led to it.
            by_policy = group_by_path(iter_reviews(self._app.files), self._get_policy_path)
            edited = group_by_path(reviews, self._get_policy_path)
            governed = [review for path, own in edited.items() for review in by_policy.get(path, own)]
            proposal = propose_pin(
                self._store, governed, key, patterns, notes, needs, comment=comment, exports=prepare_exports()
            )
            return proposal._replace(on_written=on_written)

        async def survey_and_preview() -> None:
            try:
                needs = await self._survey_pin(key, patterns, reviews, await asyncio.to_thread(prepare_exports))
            except LockwardenError as error:
                self._host.push_screen(build_error_dialog("Nothing was written", error))
                return
            await self._show_preview("the pin", partial(propose, needs), "")

        run_in_worker(self._host, survey_and_preview, group="look")

    async def _survey_pin(
        self,
        key: KeySeen,
        patterns: Sequence[ProviderPattern],
        reviews: Sequence[Review],
        exports: Mapping[Path, KeyExport],
    ) -> dict[Path, list[PinNeeds]]:
        """Return what `lockwarden pin` would add for each of the selected providers, by policy."""
        survey, sources = self._app.setup.survey_pin, self._app.files.session.sources
        if survey is None:
            return {}
        needs: dict[Path, list[PinNeeds]] = {}
        for path, governed in (await asyncio.to_thread(group_by_path, reviews, self._get_policy_path)).items():
            lock_files = [review.lock_file for review in governed]
            locked = (entry.address for lock_file in lock_files for entry in lock_file.entries)
            # `fix` may be about to add the provider.
            named = (ProviderAddress.parse(str(item)) for item in patterns if item.type != WILDCARD)
            addresses = dict.fromkeys((*locked, *named))
            selected = [address for address in addresses if any(pattern.matches(address) for pattern in patterns)]
            key_file = exports[path].key_file if exports else None
            needs[path] = [
                await survey(address, key.fingerprint, lock_files, sources, key_file) for address in selected
            ]
        return needs

    def _get_policy_path(self, review: Review) -> Path:
        return self._store.get_policy_path(review.lock_file)

    def unpin_key(self, fingerprint: str) -> None:
        """Preview and remove the key's pins from every open policy."""

        def list_pinning() -> list[Review]:
            return [review for review in iter_reviews(self._app.files) if _pins(review, fingerprint)]

        def propose() -> Proposal:
            reviews = list_pinning()
            if not reviews:
                raise LockwardenError("this key is no longer pinned")
            return propose_unpinning(self._store, reviews, fingerprint)

        if list_pinning():
            self.preview("the removal of the pin", propose)
        else:
            self._app.show_message("this key is not pinned")

    def deny_key(self, fingerprint: str) -> None:
        """Prompt for a reason, preview the change and deny the key for all providers."""
        reviews = [review for review in iter_reviews(self._app.files) if _uses_key(review, fingerprint)]
        is_denied = partial(_denies_key, fingerprint=fingerprint)
        text = "Every release that this key or its subkeys signed will fail, even if the key is pinned."
        self._deny(f"key {fingerprint}", text, reviews, is_denied, partial(with_denial, signing_key=fingerprint))

    def deny_version(self, address: ProviderAddress, version: Version) -> None:
        """Prompt for a reason, preview the change and deny one version in each policy that governs the provider."""
        name = str(address)
        if address.hostname.ascii in DEFAULT_REGISTRIES:
            name = f"{address.namespace}/{address.type}"  # Without a host, the rule covers both registries.
        self._deny(
            f"{name} {version}",
            "This version will fail in every root, and `fix` will not lock it again.",
            self._select_reviews(lambda provider: provider.address == address),
            lambda policy: policy.find_denial(address, version) is not None,
            partial(with_denial, providers=[name], versions=f"= {version}"),
        )

    def _deny(
        self,
        subject: str,
        text: str,
        reviews: Sequence[Review],
        is_denied: Callable[[Policy], bool],
        add_rule: Callable[[Policy, str], bytes],
    ) -> None:
        already_denied = f"{subject} is already denied"
        if not self._list_governed(reviews, is_denied):
            self._app.show_message(already_denied)
            return

        def propose(reason: str) -> Proposal:
            governed = self._list_governed(self._reread(reviews), is_denied)
            if not governed:
                raise LockwardenError(already_denied)
            return propose_denial(self._store, governed, subject, lambda policy: add_rule(policy, reason))

        def on_dismiss(reason: str | None) -> None:
            if reason:
                self.preview("the denial", partial(propose, reason))

        self._host.push_screen(ReasonScreen(f"Deny {subject}?", text), on_dismiss)

    def _list_governed(self, reviews: Sequence[Review], is_denied: Callable[[Policy], bool]) -> list[Review]:
        """Return the reviews whose policy still needs the ban."""
        opened = list(iter_reviews(self._app.files))
        # A nested policy may lift the bans above it, so each one gets the ban, even if no root locks the release.
        with_policy = [review for review in opened if review.context.rules.editable_policy.path]
        policies = (review.context.rules.editable_policy for review in (*reviews, *with_policy))
        paths = {policy.path for policy in policies if not is_denied(policy)}
        # Every root of an edited policy is affected, not only those that led to it.
        return [review for review in opened if review.context.rules.editable_policy.path in paths]

    def _select_reviews(self, is_affected: Callable[[ProviderReview], bool]) -> list[Review]:
        return [review for review in iter_reviews(self._app.files) if any(map(is_affected, review.providers))]

    def trust_mirror(self, spec: SourceSpec) -> None:
        """Add a policy rule that trusts a mirror in place of the origin registry. A known mismatch needs a reason."""
        if reviews := list(iter_reviews(self._app.files)):
            run_in_worker(self._host, partial(self._trust_mirror, spec, reviews), group="trust")

    async def _trust_mirror(self, spec: SourceSpec, reviews: Sequence[Review]) -> None:
        review = reviews[0]
        mismatching = find_mismatching_providers(reviews, spec.location)
        addresses = dict.fromkeys(provider.address for review in reviews for provider in review.providers)
        names = summarize_names([format_provider_name(address) for address in mismatching], 2)
        mismatch = f"Package mismatch: this mirror differs from the origin registry for {names}." if names else ""
        advice = expand_keys(" To approve individual packages instead, go back and press ⟨compare mirror⟩.")
        patterns = await self._host.push_screen_wait(
            PatternsScreen(
                f"Trust {name_sources((spec,))[0].id} for which providers?",
                tuple(addresses),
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
        governed = [review for review in reviews if _locks_any(review, patterns)] or reviews[:1]
        self.preview("the trust in the mirror", partial(self._propose_trust, spec, governed, patterns, comment))

    def _propose_trust(
        self, spec: SourceSpec, reviews: Sequence[Review], patterns: Sequence[ProviderPattern], comment: str
    ) -> Proposal:
        def edit(policy: Policy, *_: object) -> bytes:
            return with_mirror(policy, spec.location, True, patterns, comment=comment)

        names = [f"the trust in {hide_url_tokens(spec.location)} for {pattern}" for pattern in patterns]
        edits = edit_policies(self._store, self._reread(reviews), edit, names)
        return Proposal(edits, ("Adds one rule to the policy", format_sentence(_MIRROR_TRUST_NOTE)))

    def record_approval(self, provider: ProviderReview, rows: tuple[HashRow, ...]) -> None:
        """Prompt for a reason, preview the change and record an approval of the hashes."""
        review = self._app.session.review
        if review is None or not rows:
            return
        keys = build_hash_keys(provider, rows)
        # An approval covers these hashes in every root that shares the approvals file. Other roots need their own.
        matching = self._select_reviews(lambda other: is_same_entry(provider, other))

        def build_edits(draft: ApprovalDraft) -> list[FileEdit]:
            at = self._app.setup.now()
            approval = build_approval(
                review, provider, rows, reason=draft.reason, by=draft.by, at=at, until=draft.until
            )
            names = tuple(name_approval(provider.entry, row.hash) for row in rows)
            edits = []
            reviews = self._reread([review, *matching])
            groups = group_by_path(reviews, lambda item: self._store.get_approvals_path(item.lock_file))
            for path, (first, *_) in groups.items():
                approvals = first.context.rules.editable_approvals
                after = append_approval(approvals, approval)
                edits.append(FileEdit(path, get_content(approvals), after, partial(save, first), rule_edits=names))
            return edits

        def save(target: Review, data: bytes) -> None:
            self._require_unchanged(review, keys)
            self._store.save_approvals(target.lock_file, data, before=target.context.rules.editable_approvals)

        def on_dismiss(draft: ApprovalDraft | None) -> None:
            if draft is not None:
                notes = ("Adds one approval", "The approval applies only to these hashes and this provider version")
                is_signed = any(item.context.rules.editable_approvals.serial for item in (review, *matching))
                follow_up = "; re-sign the file with `approve-sign`" if is_signed else ""
                self.preview("the approval", lambda: Proposal(build_edits(draft), notes), follow_up)

        get_identity = partial(self._store.get_identity, review.lock_file)
        dialog = HashApprovalScreen(provider, rows, today=review.context.today, get_identity=get_identity)
        self._host.push_screen(dialog, on_dismiss)

    def _require_unchanged(self, displayed: Review, keys: tuple[HashKey, ...]) -> None:
        """Raise LockwardenError if the results for these hashes have changed since they were displayed."""
        # The user may have selected another root since the confirmation.
        reviews = iter_reviews(self._app.files)
        current = next((review for review in reviews if review.lock_file.path == displayed.lock_file.path), None)
        if current is None or not are_rows_unchanged(displayed, current, keys):
            raise LockwardenError(
                "the results for these hashes changed while you were entering the approval",
                hint="review the hashes again before approving them",
            )

    def preview(self, name: str, propose: Callable[[], Proposal], follow_up: str = "") -> None:
        """Preview edits, and write them as `name` once the user confirms.

        `propose` blocks and may raise LockwardenError. `follow_up` is appended to the success message.
        """
        run_in_worker(self._host, partial(self._show_preview, name, propose, follow_up), group="look")

    async def _show_preview(self, name: str, propose: Callable[[], Proposal], follow_up: str) -> None:
        try:
            proposal = await self._prepare(propose)
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Nothing was written", error))
            return
        if proposal is None:
            return
        extended = proposal.with_other_keys
        screen = FileDiffScreen(diff_edits(proposal.edits), title=name_edits(proposal.edits), notes=proposal.notes)
        if extended is not None:
            screen.offer_other_keys(diff_edits(extended.edits), extended.notes)

        def on_dismiss(confirmed: bool | None) -> None:
            if not confirmed:
                return
            edits = proposal.edits
            if extended is not None and screen.shows_other_keys:
                edits = extended.edits
                self._app.show(replace(self._app.files, own_pins=self._app.files.own_pins | extended.pins))
            write = PreparedWrite(
                name=name,
                steps=[edit.to_step() for edit in edits],
                message=f"wrote {name_edits(edits)}{follow_up}",
                on_written=proposal.on_written,
            )
            self._app.writer.save(write)

        self._host.push_screen(screen, on_dismiss)

    async def _prepare(self, propose: Callable[[], Proposal]) -> Proposal | None:
        """Return None if the user does not wait for a write to the same file."""
        pending_paths = self._app.writer.pending_paths
        proposal = await asyncio.to_thread(propose)
        if pending_paths.isdisjoint(edit.path for edit in proposal.edits):
            return proposal
        # The dialog takes the keys meanwhile, so that the preview does not open in the middle of another action.
        if not await self._host.push_screen_wait(WriteWaitScreen()):
            return None
        return await asyncio.to_thread(propose)

    def _reread(self, reviews: Iterable[Review]) -> list[Review]:
        """Return the latest reviews of these lock files. A write may have ended while a dialog was open."""
        latest = {review.lock_file.path: review for review in iter_reviews(self._app.files)}
        return [latest.get(review.lock_file.path, review) for review in reviews]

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
            self._app.note_written([path])
            self._app.show_message(f"wrote {path.name}")


def _locks_any(review: Review, patterns: Sequence[ProviderPattern]) -> bool:
    return any(pattern.matches(provider.address) for pattern in patterns for provider in review.providers)


def _pins(review: Review, fingerprint: str) -> bool:
    return any(key.fingerprint == fingerprint for key in review.context.rules.editable_policy.keys)


def _uses_key(review: Review, fingerprint: str) -> bool:
    uses = collect_key_uses(provider.audit for provider in review.providers if provider.audit is not None)
    return _pins(review, fingerprint) or any(use.key.fingerprint == fingerprint for use in uses)


def _denies_key(policy: Policy, fingerprint: str) -> bool:
    """Return whether a rule denies the key for every provider and version."""
    rules = (rule for rule in policy.denials if rule.signing_key == fingerprint)
    return any(not rule.providers and not rule.exceptions and rule.versions is None for rule in rules)
