"""When `fix` stops at a new signing key, show that key beside the old one, and offer to pin it."""

from collections.abc import Iterator, Sequence
from enum import Enum, auto
from typing import ClassVar, NamedTuple

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.widgets import Input, Static

from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.commands.repair_plans.model import FixedFile, FixResult
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.findings import format_release
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.gate.hints import InspectRelease
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import KeyUse, collect_key_uses
from lockwarden.core.review.signers.trusted_keys import build_trust_warning
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProblemCode, Version
from lockwarden.core.values.hints import find_remedy
from lockwarden.core.values.remedies import LockVersion, PinKey
from lockwarden.tui.keys.rotation import render_comparison
from lockwarden.tui.render.explanation import render_status
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import format_sentence
from lockwarden.tui.render.styles import ATTENTION
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.lifecycle import GuardedScreen
from lockwarden.tui.screens.pin_fields import PinFields, PinForm
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.state.previews import compare_with_file
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.prose_view import ProseView


class KeyChange(NamedTuple):
    use: KeyUse
    provider: ProviderReview
    """The release that the key signed."""
    reviews: Sequence[Review]
    """The lock files that wait for the pin, each with its current content as the base."""
    warning: str
    """Why the key needs extra care, for the preview of the pin."""
    other_version: Version | str | None
    """A version that needs no new key, if the refusal names one."""
    failure: str
    """Why the key could not be compared with the old version's. Empty if the key is known to be new."""

    @property
    def key(self) -> KeySeen:
        return self.use.key


class KeyChoice(Enum):
    PIN = auto()
    OTHER_VERSION = auto()


def find_key_change(result: FixResult) -> KeyChange | None:
    """Return the first key that a refusal asks to pin. The fix is resumed after that, and finds the next."""
    changes = [change for file in result.files for change in _iter_key_changes(file)]
    if not changes:
        return None
    # An outage in one root must not hide that another root has shown the key to be new.
    changes.sort(key=lambda change: bool(change.failure))
    first = changes[0]
    same_provider = (change for change in changes if change.provider.address == first.provider.address)
    reviews = [change.reviews[0] for change in same_provider if change.key.fingerprint == first.key.fingerprint]
    return first._replace(reviews=reviews)


def _iter_key_changes(file: FixedFile) -> Iterator[KeyChange]:
    review = file.result.review
    if review is None or file.original is None:
        return
    for problem in review.problems:
        pin, release = find_remedy(problem.hint, PinKey), find_remedy(problem.hint, InspectRelease)
        audits = (item for item in file.other_audits if InspectRelease(item.address, item.version) == release)
        audit = next(audits, None)
        if audit is None or pin is None:
            continue
        failure = ""
        if problem.code is ProblemCode.FIX_INCOMPLETE:
            failure = problem.message
        entry = LockedProvider(address=audit.address, version=audit.version, constraints="", hashes=(), line=0)
        compared = compare_with_file(review, file.original, file.other_audits)
        for use in collect_key_uses([audit]):
            if use.key.fingerprint == pin.fingerprint:
                provider = review_provider(entry, audit, settings=review.settings, platforms=frozenset())
                warning = build_trust_warning(review.context.policy, use)
                other = find_remedy(problem.hint, LockVersion) or LockVersion(audit.address)
                yield KeyChange(use, provider, [compared], warning, other.version, failure)


class KeyChangeScreen(GuardedScreen[KeyChoice | None]):
    """Returns None if the user goes back."""

    ANSWERS = frozenset({"pin"})
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("t", "pin", "Pin key and continue", id="keys.trust", tooltip="Pin the key, and resume the fix"),
        Binding("u", "other_version", "Other version", id="review.versions", tooltip="Lock another version instead"),
        Binding("y", "copy", "Copy fingerprint", id="keys.copy", tooltip="Copy the new key's fingerprint"),
        bind_help("key_change"),
        Binding("escape,q", "close", "Back", id="key_change.close", tooltip="Go back without pinning"),
    ]
    DEFAULT_CSS = """
    KeyChangeScreen > VerticalScroll { border: round $primary; padding: 0 1; }
    KeyChangeScreen #next-step { display: none; margin: 1 0 0 0; color: $text-muted; }
    """

    def __init__(self, change: KeyChange, form: PinForm) -> None:
        super().__init__()
        self._change = change
        self._fields = PinFields(form, change.use)

    def compose(self) -> ComposeResult:
        with VerticalScroll():
            yield ProseView()
            yield self._fields
            yield Static("Press enter to go on.", id="next-step", markup=False)
        yield KeyFooter()

    def on_mount(self) -> None:
        title = "New signing key"
        if self._change.failure:
            title = "Signing keys not compared"
        self.query_one(VerticalScroll).border_title = Content(title)
        self.query_one(ProseView).show(lambda width: tuple(self._render_body(width)))

    def on_descendant_focus(self) -> None:
        """In a field, the footer's keys are letters."""
        self.query_one("#next-step").display = isinstance(self.focused, Input)

    def _render_body(self, width: int) -> Iterator[Content]:
        use, provider, reviews, _, other_version, failure = self._change
        text = (
            f"{format_release(provider)} has a new signing key. Either the publisher rotated its key, or someone else "
            "published this release."
        )
        alternative = "choose another version"
        if other_version:
            alternative = f"lock {other_version}, which needs no new key"
        step = expand_keys(
            "if the publisher confirms the fingerprint, press ⟨trust key⟩ to pin it. Or press ⟨versions⟩"
        )
        step += f" to {alternative}"
        if failure:
            text = f"Cannot tell whether {format_release(provider)} has a new signing key. {format_sentence(failure)}"
            step = expand_keys(
                "try again later. Otherwise, if the publisher confirms the fingerprint, press ⟨trust key⟩ to pin it"
            )
        yield from render_status(ATTENTION[Attention.WARNING], text, step, width)
        yield Content("")
        yield from render_comparison(reviews[0], provider, use.key, width)

    def action_copy(self) -> None:
        get_review_app(self).launcher.copy(self._change.key.fingerprint)

    @on(PinFields.Submitted)
    def action_pin(self) -> None:
        if self._fields.confirm():
            self.dismiss(KeyChoice.PIN)

    def action_other_version(self) -> None:
        self.dismiss(KeyChoice.OTHER_VERSION)

    def action_close(self) -> None:
        self.dismiss(None)
