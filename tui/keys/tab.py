"""The Key tab, for inspecting, pinning, denying and exporting signing keys."""

from collections.abc import Iterator
from functools import partial
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.getters import query_one
from textual.message import Message
from textual.strip import Strip

from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import KeyUse, UnknownIssuer
from lockwarden.core.review.signers.other_signatures import OtherSigning
from lockwarden.core.review.signers.trusted_keys import AWAITS_MERGE
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.tui.keys import render
from lockwarden.tui.keys.items import KeyItem, ListedKey
from lockwarden.tui.keys.listing import KeyListing, KeyListingBuilder
from lockwarden.tui.keys.missing_signer import MissingSigner, render_missing_signer_detail, render_missing_signer_row
from lockwarden.tui.keys.other_signatures import render_signature_detail, render_signature_row
from lockwarden.tui.keys.render import KeylessRelease
from lockwarden.tui.keys.rotation import render_rotation
from lockwarden.tui.keys.unused_pins import UnusedPin, render_pin_detail, render_pin_row
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import QUIET, wrap_hanging
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.screens.bindings import SIGNING_KEY_BINDINGS
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.review_app import ReviewApp, get_review_app
from lockwarden.tui.state.view import View
from lockwarden.tui.widgets.line_list import LineList
from lockwarden.tui.widgets.prose_view import ProseView

_HEADING_ID: Final = "heading"
_STILL_AUDITING: Final = "this provider has not been audited yet"


class KeyList(LineList[str]):
    """One line per key or signature."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("pagedown", "scroll_details(1)", "Page down", show=False),
        Binding("pageup", "scroll_details(-1)", "Page up", show=False),
    ]

    class KeyChosen(Message):
        def __init__(self, item_id: str) -> None:
            super().__init__()
            self.item_id = item_id

    def __init__(self) -> None:
        super().__init__(id="key-list")
        self._listing = KeyListing()
        self._rows: dict[tuple[str, int, bool], Content] = {}

    def show(self, listing: KeyListing, selected: str | None) -> None:
        self._listing, self._rows = listing, {}
        item_ids = list(listing.own)
        if listing.others:
            item_ids += [_HEADING_ID, *listing.others]
        self.show_entries(item_ids, selected)

    def can_select(self, key: str) -> bool:
        return key != _HEADING_ID

    @property
    def entry_height(self) -> int:
        return 1

    def render_entry(self, key: str, width: int) -> Content:
        inputs = (key, width, key == self.cursor)
        if inputs not in self._rows:
            self._rows[inputs] = self._render_row(key, width)
        return self._rows[inputs]

    def render_line(self, y: int) -> Strip:
        """Hide the heading on the last visible line, where it would seem to label the details below the list."""
        is_heading = self.scroll_offset.y + y == len(self._listing.own)
        if is_heading and y == self._body_height - 1:
            return Strip.blank(self.line_width, self.get_visual_style("line-list--line").rich_style)
        return super().render_line(y)

    def _render_row(self, key: str, width: int) -> Content:
        item, width = self._listing.find(key), width - 1
        match item:
            case None:
                row = render_plain(self._listing.others_heading, QUIET).truncate(width, ellipsis=True)
            case MissingSigner():
                row = render_missing_signer_row(item, width)
            case ListedKey():
                row = render.render_key_row(item.use, item.scopes, width)
            case UnknownIssuer():
                row = render.render_unknown_issuer_row(item, width)
            case OtherSigning():
                row = render_signature_row(item, width)
            case KeylessRelease():
                row = render.render_keyless_row(item, width)
            case UnusedPin():
                row = render_pin_row(item, width)
        return Content("▸" if key == self.cursor else " ") + row

    def post_selection(self, key: str, *, opened: bool) -> None:  # noqa: ARG002
        self.post_message(self.KeyChosen(key))

    def action_scroll_details(self, step: int) -> None:
        details = self.screen.query_one("#key-detail", VerticalScroll)
        details.scroll_relative(y=step * max(1, details.size.height - 1), animate=False)


def _render_detail_heading(item: KeyItem | MissingSigner | None, width: int) -> Content:
    """Say whose details follow. Without this, they would seem to belong to the last row of the list."""
    if item is None:
        return Content("")
    title = "Details of the selected row"
    if isinstance(item, ListedKey):
        title = f"Selected key {item.use.key.key_id}"
    line = Content.assemble(("── ", QUIET), (title, "bold $text-primary"), (f" {'─' * width}", QUIET))
    return line.truncate(width)


class KeyTab(Vertical):
    """Lists the keys of all lock files, those of the selected release first, above the selected key's details."""

    BINDINGS: ClassVar[list[BindingType]] = list(SIGNING_KEY_BINDINGS)

    class Closed(Message):
        """The user asked to go back to the hashes."""

    _list = query_one(KeyList)

    def __init__(self) -> None:
        super().__init__(id="key-tab")
        self._listings = KeyListingBuilder()
        self._listing = KeyListing()
        self._drawn_listing: KeyListing | None = None
        self._review: Review | None = None
        self._provider: ProviderReview | None = None
        self._release: object = None
        self._chosen: str | None = None
        """The item that the user moved to. Until then, the cursor is on the release's signer."""

    @property
    def _app(self) -> ReviewApp:
        return get_review_app(self.screen)

    def compose(self) -> ComposeResult:
        yield KeyList()
        yield ProseView(id="key-heading")
        with VerticalScroll(id="key-detail"):
            yield ProseView(id="key-text")

    def show(self, view: View) -> None:
        self._update_listing(view)
        if self._drawn_listing is self._listing:
            return
        self._drawn_listing = self._listing
        # Each finished download renews an early listing, and must not interrupt the reader.
        if not self._listing.is_early or self._selected != self._list.cursor:
            self.query_one(VerticalScroll).scroll_home(animate=False)
        self._draw()

    def find_selection(self, view: View) -> str:
        """Return the ID of the item that `show` selects, or an empty string. A key's ID is its fingerprint."""
        self._update_listing(view)
        return self._selected or ""

    @property
    def _selected(self) -> str | None:
        if self._listing.find(self._chosen) is not None:
            return self._chosen
        return next(iter(self._listing.own or self._listing.others), None)

    def _update_listing(self, view: View) -> None:
        listing = self._listings.build(view)
        release = view.entry and (view.entry.key.address, view.entry.key.version)
        # After a re-run with other sources, the former signer may be listed only for another provider.
        is_former_signer = self._chosen in self._listing.own and self._chosen not in listing.own
        if release != self._release or is_former_signer:
            self._release, self._chosen = release, None
        self._listing, self._review, self._provider = listing, view.review, view.provider

    def keep_selection(self) -> None:
        """Stay on the key that the user is looking at, even if a later result puts another key first."""
        self._chosen = self._list.cursor

    def _draw(self) -> None:
        selected = self._selected
        self._list.show(self._listing, selected)
        self.query_one("#key-heading", ProseView).show(partial(_render_detail_heading, self._listing.find(selected)))
        self.query_one("#key-text", ProseView).show(lambda width: tuple(self._render_details(selected, width)))

    def _render_details(self, item_id: str | None, width: int) -> Iterator[Content]:
        item = self._listing.find(item_id)
        # The policy's pins are listed even if the audit has found no key.
        if not self._listing.own and all(isinstance(other, UnusedPin) for other in self._listing.others.values()):
            yield from wrap_hanging(Content(""), Content.styled(self._describe_empty_list(), QUIET), width)
        match item:
            case None:
                return
            case MissingSigner():
                details = join_lines(*render_missing_signer_detail(item, width))
            case ListedKey():
                table = []
                if self._review is not None and self._provider is not None:
                    table = list(render_rotation(self._review, self._provider, item.use.key, width))
                yield from table
                others = [other.use for other in self._listing.all_keys]
                details = render.render_key_detail(item.use, others, item.scopes, width, follows_table=bool(table))
            case UnknownIssuer():
                details = render.render_unknown_issuer_detail(item, width)
            case OtherSigning():
                details = render_signature_detail(item, width)
            case KeylessRelease():
                details = render.render_keyless_detail(item, width)
            case UnusedPin():
                details = join_lines(*render_pin_detail(item, width))
        yield from details.split("\n", allow_blank=True)

    def _describe_empty_list(self) -> str:
        if self._app.files.progress.running:
            return "No keys found yet. The audit is still running."
        return expand_keys("No keys found. Only origin registries publish GPG keys. Press ⟨with origin⟩ to query them.")

    @on(KeyList.KeyChosen)
    def _select(self, event: KeyList.KeyChosen) -> None:
        self._chosen = event.item_id
        self._draw()
        self.refresh_bindings()
        self.query_one(VerticalScroll).scroll_home(animate=False)

    @property
    def _is_early_key(self) -> bool:
        """The preview of a pin or a denial needs the finished audit to say which releases it affects."""
        return self._listing.is_early and self._list.cursor in self._listing.own

    def list_actions(self) -> list[str]:
        """Return the footer's actions for the selected item."""
        item = self._listing.find(self._list.cursor)
        if isinstance(item, UnusedPin):
            return ["copy", "unpin", "deny_key"]
        if not isinstance(item, ListedKey):
            return []
        if self._is_early_key:
            return ["copy", "export"]
        if item.use.key.fingerprint in self._listing.pins:
            return ["copy", "unpin", "deny_key", "export"]
        return ["copy", "deny_key", "export"]

    def can_pin(self) -> bool:
        """Return whether a pin of the selected key would change a result."""
        item = self._listing.find(self._list.cursor)
        if isinstance(item, UnknownIssuer):
            return not item.offered
        if not isinstance(item, ListedKey) or self._is_early_key:
            return False
        return not (item.is_pinned or item.is_denied or item.branch_to_update_from)

    def _require_key(self) -> KeyUse | None:
        """Return the key at the cursor, or tell the user that there is none."""
        item = self._listing.find(self._list.cursor)
        if isinstance(item, ListedKey):
            return item.use
        if isinstance(item, UnusedPin):
            self._app.show_message("this key is pinned, but no registry has served it in this audit")
        else:
            self._app.show_message("select a signing key first")
        return None

    def _require_fingerprint(self) -> str:
        item = self._listing.find(self._list.cursor)
        if isinstance(item, UnusedPin):
            return item.fingerprint
        if (use := self._require_key()) is not None:
            return use.key.fingerprint
        return ""

    def action_copy(self) -> None:
        if fingerprint := self._require_fingerprint():
            self._app.launcher.copy(fingerprint)

    def action_unpin(self) -> None:
        if fingerprint := self._require_fingerprint():
            self._app.policy_controller.unpin_key(fingerprint)

    def action_deny_key(self) -> None:
        if self._is_early_key:
            self._app.show_message(_STILL_AUDITING)
        elif fingerprint := self._require_fingerprint():
            self._app.policy_controller.deny_key(fingerprint)

    def action_trust(self) -> None:
        """Pin the selected key in the policy."""
        item = self._listing.find(self._list.cursor)
        # In a branch's review, such a pin is the author's. The user can still give the target one of their own.
        is_checked_out = self._app.setup.branch is None
        if self._is_early_key:
            self._app.show_message(_STILL_AUDITING)
        elif isinstance(item, ListedKey) and item.is_denied:
            self._app.show_message("this key is denied, and a pin does not override that")
        elif isinstance(item, ListedKey) and is_checked_out and all(scope.awaits_merge for scope in item.scopes):
            self._app.show_message(f"this key is already {AWAITS_MERGE}")
        elif isinstance(item, UnknownIssuer) and not item.offered:
            self._app.policy_controller.trust_missing_key(item.address, item.version)
        elif (use := self._require_key()) is not None:
            self._app.policy_controller.trust_key(use)

    def action_export(self) -> None:
        """Export the ASCII-armored key after confirming the path."""
        use = self._require_key()
        if use is None:
            return
        path = self._app.files.current.parent / f"{use.key.fingerprint}.asc"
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
                self._app.policy_controller.save_armor(use.key, path)

        self.app.push_screen(ConfirmScreen(dialog), on_dismiss)

    def action_close(self) -> None:
        self.post_message(self.Closed())
