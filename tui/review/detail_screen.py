"""The full-screen details of the selected hash, provider or lock file."""

import asyncio
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from functools import partial
from pathlib import Path
from typing import ClassVar, Final, Protocol

from msgspec.structs import replace
from textual import work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content

from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.reports.model.provenance import Answer
from lockwarden.core.review.model.decisions import HashKey
from lockwarden.core.review.model.hash_commits import HashCommit
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.rereleases.model import Rerelease
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash, ProviderAddress
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.drift import render_file_drift
from lockwarden.tui.render.explanation import Situation, render_concern
from lockwarden.tui.render.facts import list_facts, render_facts
from lockwarden.tui.render.prose import QUIET, wrap_hanging
from lockwarden.tui.render.reasons import collect_configuration_notes, collect_file_notes, format_provider_name
from lockwarden.tui.render.root_names import name_root
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.review.detail_render import render_hash_detail, render_provider_detail
from lockwarden.tui.review.provenance import build_answer, format_answer, render_answer
from lockwarden.tui.review.steps import Step, choose_steps
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.hint_keys import get_binding, name_hint_action
from lockwarden.tui.state import review_state as state
from lockwarden.tui.state.early_facts import add_mirror_download
from lockwarden.tui.state.ports import RereleaseLookup
from lockwarden.tui.state.review_state import ReviewState, Tab
from lockwarden.tui.state.session import Session
from lockwarden.tui.state.view import View
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import ProseView

_HASH_ACTIONS: Final = frozenset({"decide", "copy", "copy_summary", "record"})
_FORWARDED_KEYS: Final = (
    *("accept", "approve package", "base", "fetch modules", "fix", "key tab", "pin", "rerun"),
    *("resolve", "restore", "sources", "versions", "with origin", "write"),
)
"""The keys that hints name. They close the details, and act on the review."""
_NO_HASH_MESSAGE: Final = "no hash is shown here; go back, select a hash and press ⟨open⟩"


class Topic(Enum):
    HASH = auto()
    PROVIDER = auto()
    DRIFT = auto()
    """How the selected lock file differs from the others."""


class UnderlyingReview(Protocol):
    view: View

    @property
    def state(self) -> ReviewState: ...

    @property
    def session(self) -> Session: ...

    @property
    def review(self) -> Review:
        """The current review. Only valid once the lock file has loaded."""

    def explain_disabled(self, action: str) -> str:
        """Return why an action is disabled, or an empty string."""

    def describe_situation(self) -> Situation: ...

    async def perform(self, action: str) -> None: ...

    def navigate(self, state: ReviewState) -> None: ...

    def action_browse(self) -> None: ...

    def action_edit(self) -> None: ...

    def action_decide(self) -> None: ...

    def action_record(self) -> None: ...

    def action_undo(self) -> None: ...

    def action_copy(self) -> None: ...


class DetailScreen(BaseScreen):
    """Follows the underlying review as results arrive, and forwards decision keys to it."""

    CSS_PATH = "detail_screen.tcss"
    AUTO_FOCUS = "#detail"
    # Reuse the review's binding IDs so that the user's keymap applies here too.
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("space", "decide", "Keep or drop", id="review.decide", tooltip="Keep, add or drop this hash"),
        Binding("y", "copy", "Copy", id="review.copy", tooltip="Copy the full hash to the clipboard"),
        Binding("Y", "copy_summary", "Copy summary", id="detail.copy_summary", tooltip="Copy why this hash is locked"),
        Binding("R", "record", "Approve", id="review.record", tooltip="Record an approval for this hash"),
        Binding(
            "o",
            "browse",
            "Open URL",
            id="review.browse",
            tooltip="Open a package, checksum or signature URL in the browser",
        ),
        Binding("e", "edit", "Edit", show=False, id="review.edit", tooltip="Open the lock file in your editor"),
        Binding("z", "undo", "Undo", id="review.undo", tooltip="Undo the last decision"),
        Binding("n", "finding(1)", "Next", id="review.finding", tooltip="Go to the next finding"),
        Binding("N", "finding(-1)", "Previous", show=False, id="review.previous", tooltip="Go to the previous finding"),
        Binding("j", "scroll(1)", "Down", show=False, id="detail.down"),
        Binding("k", "scroll(-1)", "Up", show=False, id="detail.up"),
        bind_help("detail"),
        Binding("escape,q,enter,left,h,i", "close", "Back", id="detail.close", tooltip="Go back to the review"),
    ]

    def __init__(self, review: UnderlyingReview, topic: Topic) -> None:
        super().__init__()
        self._review_screen = review
        self._topic = topic
        self._rereleases: dict[HashKey, tuple[ProviderReview, tuple[Rerelease, ...]]] = {}
        """Cache lookup results per hash, with the provider review they were computed for."""
        self._commits: dict[tuple[Path, HashKey], HashCommit | None] = {}
        """By lock file and hash. None until the lookup has found the commit that added the hash."""
        for name in _FORWARDED_KEYS:
            self.offer_key(name, partial(review.perform, get_binding(name).action), show=False)

    def compose(self) -> ComposeResult:
        with VerticalScroll(id="detail"):
            yield ProseView()
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        self.follow("files", lambda *_: self._draw())

    def _draw(self) -> None:
        screen = self._review_screen
        provider, files = screen.view.provider, screen.view.files
        names = [name_root(files.current)] if files.has_multiple else []
        if provider is not None and self._topic is not Topic.DRIFT:
            names.append(f"{format_provider_name(provider.address)} {provider.entry.version}")
        self.query_one("#detail").border_title = render_plain(": ".join(names))
        self.query_one(ProseView).show(self._render_body)
        self.refresh_bindings()
        self._start_cache_lookup()
        self._start_commit_lookup()

    def _get_selected_row(self) -> HashRow | None:
        screen = self._review_screen
        if self._shows_provider or screen.view.provider is None:
            return None
        return state.get_selected_row(screen.state, screen.review)

    def _start_commit_lookup(self) -> None:
        """The check has looked up only the commits of the bad hashes."""
        view, row = self._review_screen.view, self._get_selected_row()
        if view.provider is None or row is None or not row.locked:
            return
        key = view.files.current, HashKey.from_hash(view.provider.address, row.hash)
        if key not in self._commits:
            self._commits[key] = None
            self._find_commit(key, view.provider.address, row.hash)

    @work(group="commit", exit_on_error=False)
    async def _find_commit(self, key: tuple[Path, HashKey], address: ProviderAddress, hash_: Hash) -> None:
        repository = self.lockwarden.setup.repository
        self._commits[key] = await asyncio.to_thread(repository.find_adding_commit, key[0], address, hash_)
        if self._commits[key] is not None and self.is_on_stack:
            self.query_one(ProseView).show(self._render_body)

    def _build_answer(self) -> Answer | None:
        screen, row = self._review_screen, self._get_selected_row()
        view = screen.view
        if view.provider is None or row is None:
            return None
        found = self._commits.get((view.files.current, HashKey.from_hash(view.provider.address, row.hash)))
        return build_answer(view, row, screen.review.get_hash_commit(view.provider, row.hash) or found)

    def _start_cache_lookup(self) -> None:
        """Search the cache for an earlier package that matches the selected blocking hash."""
        screen, lookup = self._review_screen, self.lockwarden.setup.find_rereleases
        if lookup is None or screen.session.review is None or self._shows_provider:
            return
        provider = state.get_selected_provider(screen.state, screen.review)
        row = state.get_selected_row(screen.state, screen.review)
        if provider is None or row is None or not row.is_blocking or screen.session.progress.running:
            return
        key = HashKey.from_hash(provider.address, row.hash)
        if (cached := self._rereleases.get(key)) is None or cached[0] is not provider:
            self._rereleases[key] = (provider, ())
            self._find_rereleases(key, provider, lookup)

    @work(group="kept", exit_on_error=False)
    async def _find_rereleases(self, key: HashKey, provider: ProviderReview, lookup: RereleaseLookup) -> None:
        try:
            rereleases = tuple(
                rerelease for rerelease in await lookup(provider) if key.hash in map(str, rerelease.locked)
            )
        except LockwardenError as error:
            self.show_message(f"cannot use the cached package: {error.message}")
            return
        if rereleases:
            self._rereleases[key] = (provider, rereleases)
            self.query_one(ProseView).show(self._render_body)

    def _render_body(self, width: int) -> Content:
        screen = self._review_screen
        if self._topic is Topic.DRIFT:
            return join_lines(*render_file_drift(screen.view.files, width))
        provider = screen.view.provider
        if provider is None:
            return join_lines(*self._render_concerns(width))
        row = state.get_selected_row(screen.state, screen.review)
        if row is None or self._shows_provider:
            progress = screen.session.progress.get_provider(provider.address)
            setup = self.lockwarden.setup
            notes = (*collect_file_notes(screen.review), *collect_configuration_notes(setup.configuration, setup.notes))
            details = render_provider_detail(provider, progress, notes, width, review_context=screen.review.context)
            return join_lines(*self._render_concerns(width), *self._render_facts(width), details)
        row = add_mirror_download(row, provider, screen.view.files)
        decision = screen.review.get_decision(provider, row)
        _, rereleases = self._rereleases.get(HashKey.from_hash(provider.address, row.hash), (None, ()))
        answer = self._build_answer()
        summary = () if answer is None else render_answer(answer, width)
        context = screen.review.context
        details = render_hash_detail(provider, row, decision, width, review_context=context, rereleases=rereleases)
        return join_lines(*summary, details)

    def _list_steps(self) -> list[Step]:
        review = self._review_screen
        situation = replace(review.describe_situation(), key_at_cursor=None, explain_key=self._explain_key)
        steps = choose_steps(review.view, situation)
        return [steps[concern] for concern in review.view.concerns]

    def _explain_key(self, name: str) -> str:
        if not self.has_key(name):
            return "this screen uses the key for another action"
        action = get_binding(name).action
        return self.explain_disabled(action) or self._review_screen.explain_disabled(action)

    def _render_concerns(self, width: int) -> Iterator[Content]:
        """Render every problem in full, since the review screen may have had room for only the first."""
        for concern, step in zip(self._review_screen.view.concerns, self._list_steps(), strict=True):
            yield from render_concern(concern, step.text, width)
            meaning = f"{concern.code}: {describe_problem_code(concern.code).description}"
            yield from wrap_hanging(Content("  "), render_plain(meaning, QUIET), width)
            yield Content("")

    def _render_facts(self, width: int) -> Iterator[Content]:
        """The review screen leaves out the facts of an upgrade that would push the hash table off a small terminal."""
        view = self._review_screen.view
        if view.review is not None and view.entry is not None and view.upgrade is not None:
            yield from render_facts(list_facts(view.review, view.entry, view.upgrade), width)
            yield Content("")

    @property
    def _shows_provider(self) -> bool:
        return self._topic is not Topic.HASH

    def order_footer(self, shown: Sequence[str]) -> list[str]:
        named = [name_hint_action(key) for step in self._list_steps() for key in step.keys]
        return named + [action for action in shown if action not in _HASH_ACTIONS or not self._shows_provider]

    def explain_disabled(self, action: str) -> str:
        """Apply the review's rules, and disable hash actions when no hash is displayed."""
        name = action.partition("(")[0]
        if name in _HASH_ACTIONS and self._shows_provider:
            return _NO_HASH_MESSAGE
        if name == "copy_summary":
            row = self._get_selected_row()
            return "" if row is not None and row.locked else "this hash is not in the lock file"
        return (
            self._review_screen.explain_disabled(action)
            if name in _HASH_ACTIONS | {"undo", "finding", "browse"}
            else ""
        )

    def action_decide(self) -> None:
        """Cycle the decision for this hash only, clearing any marked range."""
        self._review_screen.navigate(state.without_marks(self._review_screen.state))
        self._review_screen.action_decide()

    def action_record(self) -> None:
        """Approve this hash only, clearing any marked range."""
        self._review_screen.navigate(state.without_marks(self._review_screen.state))
        self._review_screen.action_record()

    def action_browse(self) -> None:
        self._review_screen.action_browse()

    def action_edit(self) -> None:
        """Close the details and open the lock file in the user's editor."""
        self.action_close()
        self._review_screen.action_edit()

    def action_undo(self) -> None:
        self._review_screen.action_undo()

    def action_copy(self) -> None:
        self._review_screen.action_copy()

    def action_copy_summary(self) -> None:
        if (answer := self._build_answer()) is not None:
            self.lockwarden.launcher.copy(format_answer(answer), name="the summary")

    def action_finding(self, step: int) -> None:
        screen = self._review_screen
        in_hashes = state.with_tab(screen.state, Tab.HASHES, screen.state.pane)
        screen.navigate(state.with_next_problem(in_hashes, screen.view.listing, step=step))
        if self._topic is not Topic.DRIFT:
            self._topic = Topic.HASH if screen.state.is_hash_focused else Topic.PROVIDER
        self._draw()
        self.query_one("#detail", VerticalScroll).scroll_home(animate=False)

    def action_scroll(self, step: int) -> None:
        self.query_one("#detail", VerticalScroll).scroll_relative(y=step, animate=False)

    def action_close(self) -> None:
        self.dismiss(None)
