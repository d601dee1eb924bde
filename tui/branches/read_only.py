"""The keys that a branch's review refuses, and the line that says which commit it shows."""

from typing import Final

from textual.app import RenderResult
from textual.content import Content
from textual.widget import Widget

from lockwarden.tui.render.hint_templates import FIXED_BRANCH_BASE
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.text import measure_width, render_plain, shorten_middle
from lockwarden.tui.state.branch_queue import OpenBranch

_WRITING_ACTIONS: Final = {
    "review": (
        *("decide", "accept", "accept_all", "mark", "record", "write"),
        *("fix", "versions", "trust", "deny", "restore", "resolve", "edit", "export", "commit"),
    ),
    "keys": ("trust", "unpin", "deny", "export"),
    "sources": ("trust",),
    "mirror": ("approve", "save_source", "save_url"),
    "modules": ("accept", "accept_all", "pin", "pin_all"),
}
_WRITING_BINDINGS: Final = frozenset(f"{screen}.{name}" for screen, names in _WRITING_ACTIONS.items() for name in names)
_PIN_BINDINGS: Final = frozenset({"review.trust", "keys.trust"})
_BASE_BINDINGS: Final = frozenset({"review.base", "review.compare_branch"})
_MIN_NAME_WIDTH: Final = 30


def is_writing(binding_id: str | None) -> bool:
    return binding_id in _WRITING_BINDINGS


def explain_refusal(binding_id: str | None, opened: OpenBranch | None) -> str:
    """Return why a key does nothing in a branch's review, or an empty string."""
    if opened is None:
        return ""
    # A pin belongs on a branch of its own, which needs no checkout.
    if binding_id in _PIN_BINDINGS and opened.open_pins is not None:
        return ""
    if is_writing(binding_id):
        return f"this review writes nothing. To edit the branch, run `{opened.branch.switch_command}`"
    # Without a base, the branch's own rules would apply.
    if binding_id in _BASE_BINDINGS:
        return FIXED_BRANCH_BASE
    return ""


class BranchLine(Widget):
    """Nothing is fetched, so the reviewer needs the commit and its date to see whether the remote has moved on."""

    DEFAULT_CSS = "BranchLine { height: 1; padding: 0 1; }"

    def __init__(self, opened: OpenBranch) -> None:
        super().__init__()
        self._opened = opened

    def render(self) -> RenderResult:
        branch, width = self._opened.branch, self.size.width
        version = f" at {branch.version}"
        way_back = expand_keys("  ⟨back⟩ Branches") if self._opened.is_from_list else ""
        if width - measure_width(version + way_back) < _MIN_NAME_WIDTH:
            way_back = ""
        name = render_plain(branch.name).plain
        name = shorten_middle(name, max(1, width - measure_width(version + way_back)))
        room = width - measure_width(name + version + way_back)
        version += next((text for text in self._list_descriptions() if measure_width(text) <= room), "")
        gap = " " * (width - measure_width(name + version + way_back))
        return Content.assemble((name, "bold $text-accent"), version, gap, (way_back, "$text-muted"))

    def _list_descriptions(self) -> tuple[str, ...]:
        """Return ways to say which files and which of their entries are shown, longest first."""
        branch = self._opened.branch
        scope = "changed providers only" if self._opened.is_limited_to_change else "all providers"
        if not branch.is_merged:
            states = ("merge not confirmed, showing the branch's own commit", "not merged")
        elif branch.is_behind:
            states = (f"behind {render_plain(branch.base).plain}, showing the merge", "behind")
        else:
            return (f" · {scope}",)
        return *(f" · {state} · {scope}" for state in states), f" · {states[-1]}"
