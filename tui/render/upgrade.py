"""Describe an upgrade in the detail pane, above its hashes."""

from collections.abc import Iterator

from textual.content import Content

from lockwarden.core.reports.model.upgrades import Upgrade
from lockwarden.core.values.amounts import summarize_names
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.links import render_link
from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.text import render_plain

_MAX_NAMED_VERSIONS = 4


def render_step(upgrade: Upgrade) -> Content:
    """Say where the roots come from, and what else changes."""
    kind = "upgrade"
    if all(old > upgrade.version for old in upgrade.old_versions):
        kind = "downgrade"
    if upgrade.is_major:
        kind = f"major {kind}"
    old_versions = summarize_names(map(str, upgrade.old_versions), _MAX_NAMED_VERSIONS)
    # A fact can start with a root's name, so it must not start a sentence.
    facts = "".join(f"; {fact}" for fact in upgrade.list_facts()).replace("`", "")
    return render_plain(f"{kind.capitalize()} from {old_versions}", "bold") + render_plain(f"{facts}.")


def render_next_steps(upgrade: Upgrade, *, can_compare: bool) -> Iterator[Content]:
    keys = []
    if upgrade.release_notes:
        yield render_link(upgrade.release_notes)
        keys.append("⟨browse⟩ to open these release notes")
    if can_compare:
        keys.append("⟨builds⟩ to see what changes inside the package")
    if keys:
        yield render_plain(expand_keys(f"Press {', or '.join(keys)}."), QUIET)
