"""The screen for inspecting, trusting and exporting signing keys."""

from collections.abc import Mapping, Sequence
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, VerticalScroll
from textual.content import Content
from textual.widgets import OptionList
from textual.widgets.option_list import Option

from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import (
    KeyUse,
    UnknownIssuer,
    collect_key_uses,
    explain_missing_key,
    find_unknown_issuers,
)
from lockwarden.core.review.signers.other_signatures import OtherSigning, collect_run_signings
from lockwarden.core.review.signers.trusted_keys import is_distrusted
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.keys.other_signatures import is_severe_signature, render_signature_detail, render_signature_row
from lockwarden.tui.keys.render import (
    KeylessRelease,
    render_key_detail,
    render_key_row,
    render_keyless_detail,
    render_keyless_row,
    render_unknown_issuer_detail,
    render_unknown_issuer_row,
)
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import SIGNING_KEY_BINDINGS
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.state.files import iter_reviews
from lockwarden.tui.state.session import Session
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.picker import VimList
from lockwarden.tui.widgets.prose_view import Prose, ProseView

_Item = KeyUse | UnknownIssuer | OtherSigning | KeylessRelease
_SIDE_BY_SIDE_WIDTH: Final = 120
"""The minimum width at which a full fingerprint fits next to the list."""
_KEY_ACTIONS: Final = frozenset({"trust", "copy", "export"})


class SigningKeysScreen(BaseScreen):
    """Lists keys as the audit finds them, keeping the cursor on the selected key."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = "#key-list"
    BINDINGS: ClassVar[list[BindingType]] = [
        *SIGNING_KEY_BINDINGS,
        Binding("right,l", "app.focus_next", "Details", show=False, id="keys.next"),
        Binding("left,h", "app.focus_previous", "Keys", show=False, id="keys.previous"),
    ]

    def __init__(self, selected: ProviderAddress | None = None, *, all_files: bool = False) -> None:
        """Start with the cursor on the `selected` provider's key, once that key is known."""
        super().__init__()
        self._selected = selected
        self._all_files = all_files
        self._items: dict[str, _Item] = {}
        self._policies: dict[str, Policy] = {}
        """The policy under which each item is shown."""
        self._drawn_inputs: tuple[object, bool, int] | None = None

    @property
    def _reviews(self) -> list[Review]:
        files = self.lockwarden.files
        review = files.sessions[files.current].review
        if self._all_files:
            return list(iter_reviews(files))
        return [] if review is None else [review]

    def compose(self) -> ComposeResult:
        with Horizontal(id="key-panes"):
            yield VimList(id="key-list", markup=False)
            with VerticalScroll(id="key-detail"):
                yield ProseView()
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        self.follow("files", lambda *_: self._draw())

    def on_resize(self) -> None:
        self.set_class(self.size.width >= _SIDE_BY_SIDE_WIDTH, "-beside")
        self.call_after_refresh(self._draw)

    def _draw(self) -> None:
        files = self.lockwarden.files
        keys = self.query_one("#key-list", VimList)
        width = max(10, keys.scrollable_content_region.width - 1)
        results = files.sessions if self._all_files else files.sessions[files.current].review
        inputs = (results, files.progress.running, width)
        if self._drawn_inputs is not None and self._drawn_inputs[0] is results and self._drawn_inputs[1:] == inputs[1:]:
            return  # Compare results by identity: an equality check is slower than redrawing.
        self._drawn_inputs, selected_id = inputs, self._selected_id
        self._items, self._policies = _build_all_items(self._reviews)
        count = sum(isinstance(item, KeyUse) for item in self._items.values())
        others = sum(isinstance(item, OtherSigning) for item in self._items.values())
        suffix = f", {format_count(others, 'other signature')}" if others else ""
        keys.border_title = Content(f"{format_count(count, 'key')}{suffix}")
        keys.set_options(
            Option(self._render_row(item, self._policies[name], width), id=name) for name, item in self._items.items()
        )
        if self._items:
            initial_id = _find_initial_item(self._selected, files.sessions[files.current].review, self._items)
            if initial_id:
                selected_id, self._selected = initial_id, None
            keys.highlighted = list(self._items).index(selected_id) if selected_id in self._items else 0
        self._show()

    def _render_row(self, item: _Item, policy: Policy, width: int) -> Content:
        match item:
            case KeyUse():
                return render_key_row(item, policy, width)
            case UnknownIssuer():
                return render_unknown_issuer_row(item, width)
            case OtherSigning():
                return render_signature_row(item, width)
            case KeylessRelease():
                return render_keyless_row(item, width)

    @property
    def _selected_id(self) -> str:
        option = self.query_one("#key-list", VimList).highlighted_option
        return "" if option is None else option.id or ""

    @property
    def _key(self) -> KeyUse | None:
        item = self._items.get(self._selected_id)
        return item if isinstance(item, KeyUse) else None

    def _show(self) -> None:
        title, prose = self._build_detail(self._items.get(self._selected_id))
        self.query_one("#key-detail", VerticalScroll).border_title = Content(title)
        self.query_one(ProseView).show(prose)
        self.refresh_bindings()

    def _build_detail(self, item: _Item | None) -> tuple[str, Prose]:
        policy = self._policies.get(self._selected_id, NO_POLICY)
        others = [
            other for name, other in self._items.items() if isinstance(other, KeyUse) and self._policies[name] is policy
        ]
        match item:
            case None:
                empty = _render_empty_state(self.lockwarden.session)
                return "Key", lambda _: empty
            case KeyUse():
                return "Key", lambda width: render_key_detail(item, others, policy, width)
            case UnknownIssuer():
                return "Signing key not in the registry", lambda width: render_unknown_issuer_detail(item, width)
            case OtherSigning():
                return f"Signature: {item.signature.scheme}", lambda width: render_signature_detail(item, width)
            case KeylessRelease():
                return "No key", lambda width: render_keyless_detail(item, width)

    @on(OptionList.OptionHighlighted)
    def _handle_highlight(self) -> None:
        self._show()
        self.query_one("#key-detail", VerticalScroll).scroll_home(animate=False)

    def note_user_input(self) -> None:
        """Stop moving the cursor automatically after the first user input."""
        self._selected = None
        super().note_user_input()

    def explain_disabled(self, action: str) -> str:
        needs_key = action in _KEY_ACTIONS and self._key is None
        return "select a signing key first" if needs_key else ""

    def action_copy(self) -> None:
        if self._key is not None:
            self.app.copy_to_clipboard(self._key.key.fingerprint)
            self.show_message(f"copied {self._key.key.fingerprint}")

    def action_trust(self) -> None:
        """Pin the selected key in the policy."""
        if self._key is not None:
            self.lockwarden.policy_controller.trust_key(self._key)

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_export(self) -> None:
        """Export the ASCII-armored key after confirming the path."""
        use = self._key
        if use is None:
            return
        path = self.lockwarden.files.current.parent / f"{use.key.fingerprint}.asc"
        dialog = Confirmation(
            title="Export the public key?",
            rows=(
                (
                    f"The ASCII-armored key from the registry will be saved to {path}.",
                    "an existing file will not be overwritten",
                ),
                (
                    format_fingerprint(use.key.fingerprint),
                    "the names and email addresses in the key have not been verified",
                ),
            ),
            safe="Cancel",
            risky="Save",
        )

        def on_dismiss(confirmed: bool | None) -> None:
            if confirmed:
                self.lockwarden.policy_controller.save_armor(use.key, path)

        self.app.push_screen(ConfirmScreen(dialog), on_dismiss)

    def action_close(self) -> None:
        self.dismiss(None)


def _build_all_items(reviews: Sequence[Review]) -> tuple[dict[str, _Item], dict[str, Policy]]:
    """Return the items and their policies by ID. A key is listed once per policy, since one may pin it and one not."""
    by_policy: dict[Policy, list[Review]] = {}
    for review in reviews:
        by_policy.setdefault(review.context.policy, []).append(review)
    items: dict[str, _Item] = {}
    policies: dict[str, Policy] = {}
    for index, (policy, governed) in enumerate(by_policy.items()):
        for name, item in _build_items(governed, policy).items():
            item_id = f"{name}-{index}" if index else name
            items[item_id], policies[item_id] = item, policy
    return items, policies


def _build_items(reviews: Sequence[Review], policy: Policy) -> dict[str, _Item]:
    """Return the list items by ID: alarming items first, then keys sorted by owner."""
    by_identity = {id(provider.audit): provider.audit for review in reviews for provider in review.providers}
    audits = [audit for audit in by_identity.values() if audit is not None]
    uses = sorted(
        collect_key_uses(map(reviews[0].context.merge_keys, audits)),
        key=lambda use: (
            not is_distrusted(policy, use),
            not any(signing.is_issuer for signing in use.signings),
            use.key.user_ids[:1],
            use.key.fingerprint,
        ),
    )
    keyless = [
        KeylessRelease(
            name=f"{format_provider_name(audit.address)} {audit.version}",
            reason=explain_missing_key(result),
            outcome=result.outcome,
            hint=result.hint,
        )
        for audit in audits
        for result in audit.source_answers
        if result.source.is_origin and not result.keys
    ]
    items: dict[str, _Item] = {f"stranger-{index}": issuer for index, issuer in enumerate(find_unknown_issuers(audits))}
    items |= {f"key-{use.key.fingerprint}": use for use in uses}
    others = sorted(
        collect_run_signings(reviews),
        key=lambda item: (not is_severe_signature(item), not item.signature.counts, item.address.sort_key),
    )
    items |= {f"other-{index}": item for index, item in enumerate(others)}
    return items | {f"keyless-{index}": item for index, item in enumerate(keyless)}


def _find_initial_item(address: ProviderAddress | None, review: Review | None, items: Mapping[str, _Item]) -> str:
    """Return the ID of the best item for a provider: its signing key, a published key, or its keyless entry."""
    if address is None or review is None:
        return ""
    names = [
        f"{format_provider_name(provider.address)} {provider.entry.version}"
        for provider in review.providers
        if provider.address == address
    ]
    ranks: dict[str, int] = {}
    for item_id, item in items.items():
        match item:
            case KeyUse():
                signed = [signing.is_issuer for signing in item.signings if signing.address == address]
                rank = (1 if any(signed) else 3) if signed else 0
            case UnknownIssuer():
                rank = 2 if item.address == address else 0
            case OtherSigning():
                rank = (1 if item.signature.counts else 3) if item.address == address else 0
            case KeylessRelease():
                rank = 4 if item.name in names else 0
        if rank:
            ranks[item_id] = rank
    return min(ranks, key=ranks.__getitem__, default="")


def _render_empty_state(session: Session) -> Content:
    if session.review is None or session.progress.running:
        return Content("No keys found yet. The audit is still running.")
    return join_lines(
        render_plain("No keys found. Only origin registries publish GPG keys."),
        render_plain(expand_keys("→ go back, press ⟨sources⟩ and make sure that `direct` is a source"), "$text-muted"),
    )
