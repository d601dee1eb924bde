"""Key bindings with their footer labels and help text.

Binding IDs are public: users' keymaps refer to them.
"""

from __future__ import annotations

from functools import partial
from typing import Final

from textual.binding import Binding

MOVING: Final = Binding.Group("Navigation")
LOOKING: Final = Binding.Group("Inspection")
DECIDING: Final = Binding.Group("Decisions")
WRITING: Final = Binding.Group("Writing")
ASKING: Final = Binding.Group("Sources, base and audit")
APP: Final = Binding.Group("General")
GROUPS: Final = (MOVING, LOOKING, DECIDING, WRITING, ASKING, APP)
SIGNING_KEYS: Final = Binding.Group("Signing keys screen")
SOURCES: Final = Binding.Group("Sources screen")
FILES: Final = Binding.Group("Lock file list")
MODULES: Final = Binding.Group("Modules screen")
RESOLVING: Final = Binding.Group("Merge conflict screen")


def _key(key: str, action: str, word: str, group: Binding.Group, tooltip: str, *, show: bool = False) -> Binding:
    name = action.partition("(")[0]
    return Binding(key, action, word, show=show, id=f"review.{name}", tooltip=tooltip, group=group)


def help_key(screen: str, *, show: bool = True) -> Binding:
    """Return the help binding for a screen that has no binding list in this module."""
    tooltip = "Show keyboard shortcuts and the glossary"
    return Binding("question_mark,f1", "app.help", "Help", show=show, id=f"{screen}.help", tooltip=tooltip)


REVIEW_BINDINGS: Final = [
    _key("space", "decide", "Decide", DECIDING, "Keep, add or drop this hash or the marked range", show=True),
    _key("a", "accept", "Accept", DECIDING, "Accept the suggestions for this provider", show=True),
    _key("w", "write", "Write", WRITING, "Preview and write the lock file", show=True),
    _key("K", "keys", "Keys", LOOKING, "Inspect and trust signing keys", show=True),
    _key("c", "coverage", "Coverage", LOOKING, "Show the platforms on which `init` would succeed", show=True),
    _key("b", "base", "Base", ASKING, "Choose the base revision to compare with", show=True),
    _key("s", "sources", "Sources", ASKING, "Choose sources and platforms", show=True),
    _key("d", "diff", "Diff", WRITING, "Show the diff of your unsaved decisions", show=True),
    _key("n", "finding(1)", "Next", LOOKING, "Go to the next finding", show=True),
    _key("M", "modules", "Modules", LOOKING, "Review, accept or pin modules", show=True),
    _key("R", "record", "Approve", DECIDING, "Record an approval for this hash or the marked range", show=True),
    _key("slash", "filter", "Filter", LOOKING, "Filter by text, verdict, platform, key, change or problem", show=True),
    _key("r", "ask_again", "Re-run", ASKING, "Run the audit again with the same sources", show=True),
    _key("m", "resolve", "Resolve", LOOKING, "Resolve a merge conflict in the lock file"),
    _key("v", "changes_only", "Changes", LOOKING, "Toggle between changed providers and all providers"),
    _key("A", "accept_all", "Accept all", DECIDING, "Accept the suggestions for all providers, except findings"),
    _key("x", "mark", "Mark", DECIDING, "Start or clear a marked range of hashes"),
    _key("z", "undo", "Undo", DECIDING, "Undo the last decision, or revert the last write"),
    _key("Z", "redo", "Redo", DECIDING, "Redo the last undone decision"),
    Binding(
        "N", "finding(-1)", "Previous", False, id="review.previous", tooltip="Go to the previous finding", group=LOOKING
    ),
    _key("enter", "detail", "Open", LOOKING, "Show details of this hash or provider"),
    _key("i", "about", "About", LOOKING, "Show details of this provider and the lock file"),
    _key("y", "copy", "Copy", LOOKING, "Copy the full hash to the clipboard"),
    _key("o", "browse", "Browse", LOOKING, "Open a related URL in the browser"),
    _key("e", "edit", "Edit", WRITING, "Open the lock file in your editor at this line"),
    _key("E", "export", "Export", WRITING, "Export the review and decisions as Markdown, JSON or HTML"),
    _key("left,h", "pane_left", "Providers", MOVING, "Move to the list of providers"),
    _key("right,l", "pane_right", "Hashes", MOVING, "Move to the hashes, then to the reasons"),
    _key("escape", "back", "Back", APP, "Cancel the running audit, or go back"),
    _key("question_mark,f1", "help", "Help", APP, "Show keyboard shortcuts and the glossary", show=True),
    _key("q", "leave", "Quit", APP, "Quit the review", show=True),
]


def _own(
    screen: str, group: Binding.Group, key: str, action: str, word: str, tooltip: str, *, name: str = ""
) -> Binding:
    """Return a binding for another screen. Pass `name` when several bindings share an action."""
    return Binding(key, action, word, id=f"{screen}.{name or action.partition('(')[0]}", tooltip=tooltip, group=group)


_of_keys = partial(_own, "keys", SIGNING_KEYS)
_of_sources = partial(_own, "sources", SOURCES)
_of_files = partial(_own, "files", FILES)
_of_modules = partial(_own, "modules", MODULES)
_of_resolving = partial(_own, "resolving", RESOLVING)
SIGNING_KEY_BINDINGS: Final = [
    _of_keys("t", "trust", "Trust", "Pin this key in the policy"),
    _of_keys("y", "copy", "Copy", "Copy the full fingerprint to the clipboard"),
    _of_keys("e", "export", "Export", "Save the ASCII-armored key next to the lock file"),
    _of_keys("question_mark,f1", "help", "Help", "Show keyboard shortcuts and the glossary"),
    _of_keys("escape,q", "close", "Back", "Go back to the review"),
]
SOURCES_BINDINGS: Final = [
    _of_sources("i,plus", "add", "Add", "Add a source"),
    _of_sources("x,delete", "remove", "Remove", "Remove the selected source"),
    _of_sources("t", "trust", "Trust", "Trust this mirror in the policy"),
    _of_sources("r", "run", "Re-run", "Run the audit with these sources and platforms"),
    _of_sources("question_mark,f1", "help", "Help", "Show keyboard shortcuts and the glossary"),
    _of_sources("escape,q", "close", "Back", "Go back without applying changes"),
]
MODULES_BINDINGS: Final = [
    _of_modules("r", "ask", "Query", "Query all module sources, or reload after a read error"),
    _of_modules("a", "accept", "Accept", "Record this module in the module lock file"),
    _of_modules("p", "pin", "Pin", "Pin this module's source to its current revision"),
    _of_modules("d", "diff", "Diff", "Show the changes in this module since it was accepted"),
    _of_modules("n", "finding(1)", "Next", "Go to the next module with a finding"),
    Binding(
        "N",
        "finding(-1)",
        "Previous",
        show=False,
        id="modules.previous",
        tooltip="Go to the previous module with a finding",
        group=MODULES,
    ),
    _of_modules("A", "accept_all", "Accept all", "Accept all modules, except those that moved or changed"),
    _of_modules("P", "pin_all", "Pin all", "Pin all module sources to their current revisions"),
    Binding(
        "escape",
        "back",
        "Back",
        show=False,
        id="modules.back",
        tooltip="Cancel the running queries, or go back to the review",
        group=MODULES,
    ),
    _of_modules("question_mark,f1", "help", "Help", "Show keyboard shortcuts and the glossary"),
    _of_modules("q", "close", "Back", "Go back to the review"),
]
RESOLVING_BINDINGS: Final = [
    _of_resolving("space", "take", "Switch", "Switch to another version of this provider"),
    _of_resolving("w", "write", "Write", "Preview and write the resolved lock file"),
    _of_resolving("d", "diff", "Diff", "Show the diff of the resolution"),
    _of_resolving(
        "o",
        "take_all('ours')",
        "All ours",
        "Use our version of every provider that our side locks",
        name="take_ours",
    ),
    _of_resolving("t", "take_all('theirs')", "All theirs", "Use their version of every provider", name="take_theirs"),
    _of_resolving(
        "u", "take_all('higher')", "All higher", "Use the higher version of every provider", name="take_higher"
    ),
    _of_resolving("r", "read_again", "Reload", "Reload the lock file and audit both sides again"),
    _of_resolving("question_mark,f1", "help", "Help", "Show keyboard shortcuts and the glossary"),
    _of_resolving("escape,q", "close", "Back", "Go back without writing"),
]
FILES_BINDINGS: Final = [
    _of_files("enter", "open", "Open", "Open the review of this lock file"),
    _of_files("n", "objection(1)", "Next", "Go to the next lock file that changed or has findings"),
    _of_files("slash", "filter", "Filter", "Filter lock files by path"),
    _of_files("v", "changes_only", "Changes", "Toggle between changed lock files and all lock files"),
    _of_files("w", "write", "Write", "Preview and write all lock files with unsaved decisions"),
    _of_files("d", "diff", "Diff", "Show the diff of your unsaved decisions in all lock files"),
    _of_files("D", "drift", "Drift", "Show providers that other files lock differently"),
    _of_files("s", "sources", "Sources", "Choose sources and platforms for all lock files"),
    _of_files("r", "ask_again", "Re-run", "Reload unreadable lock files and run the audit again"),
    _of_files("e", "edit", "Edit", "Open this lock file in your editor"),
    _of_files("E", "export", "Export", "Export all reviews and decisions as Markdown, JSON or HTML"),
    _of_files("m", "resolve", "Resolve", "Resolve a merge conflict in the lock file"),
    _of_files("M", "modules", "Modules", "Review, accept or pin the modules in this directory"),
    Binding(
        "N",
        "objection(-1)",
        "Previous",
        show=False,
        id="files.previous",
        tooltip="Go to the previous lock file that changed or has findings",
        group=FILES,
    ),
    Binding(
        "escape",
        "back",
        "Back",
        show=False,
        id="files.back",
        tooltip="Go back to the list, or cancel the running audit",
        group=FILES,
    ),
    _of_files("question_mark,f1", "help", "Help", "Show keyboard shortcuts and the glossary"),
    _of_files("q", "leave", "Quit", "Quit, with a prompt if there are unsaved decisions"),
]
