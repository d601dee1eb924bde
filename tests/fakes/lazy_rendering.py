"""Speed up TUI tests by skipping frames that no test reads.

This patches Textual internals. Snapshots and screen assertions give the same results without it.
"""

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Final

import pytest
from rich.console import RenderableType
from textual._compositor import Compositor
from textual.app import App
from textual.css.model import RuleSet
from textual.css.stylesheet import Stylesheet

_STYLESHEETS: Final[dict[str, Stylesheet]] = {}


@dataclass
class _RenderState:
    enabled: bool = True


_RENDERING: Final = _RenderState()


@contextlib.contextmanager
def set_rendering(*, enabled: bool) -> Iterator[None]:
    """Enable or disable rendering within the block."""
    before, _RENDERING.enabled = _RENDERING.enabled, enabled
    try:
        yield
    finally:
        _RENDERING.enabled = before


@contextlib.contextmanager
def render_on_demand() -> Iterator[None]:
    """Render only when a driver reads the screen or a screenshot is exported.

    A headless app otherwise renders after every change.
    """
    update, export = Compositor.render_update, App.export_screenshot

    def render_update(compositor: Compositor, *args: Any, **options: Any) -> RenderableType | None:
        if _RENDERING.enabled:
            return update(compositor, *args, **options)
        if not compositor._dirty_regions:
            return None
        compositor._dirty_regions.clear()
        return ""  # An empty frame still tells the app that the screen was drawn.

    def export_screenshot(app: App[object], *, title: str | None = None, simplify: bool = False) -> str:
        with set_rendering(enabled=True):
            return export(app, title=title, simplify=simplify)

    with pytest.MonkeyPatch.context() as patch, set_rendering(enabled=False):
        patch.setattr(Compositor, "render_update", render_update)
        patch.setattr(App, "export_screenshot", export_screenshot)
        # Textual hashes every rule for every widget, with a Python method that returns the same identity.
        patch.setattr(RuleSet, "__hash__", object.__hash__)
        yield


def share_styles(app: App[Any]) -> None:
    """Share one stylesheet per theme so that it is parsed only once."""
    app.stylesheet = _STYLESHEETS.setdefault(app.theme, app.stylesheet)
    # An earlier test may have switched its theme, which changes the shared stylesheet.
    app.stylesheet.set_variables(app.get_css_variables())
