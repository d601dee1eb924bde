"""The first item of the Key tab if no key or signature is known for the selected release."""

from collections.abc import Iterator

from msgspec import Struct
from textual.content import Content

from lockwarden.tui.render.explanation import render_status
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.styles import DASH, WAITING, ColorRole, Indicator
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.state.view import View


class MissingSigner(Struct, frozen=True, kw_only=True):
    summary: str
    reason: str
    step: str = ""
    indicator: Indicator = Indicator(DASH, ColorRole.MUTED)


def explain_missing_signer(view: View, release: str) -> MissingSigner:
    provider = view.provider
    summary = f"No known signer for {release}"
    if provider is None:
        return MissingSigner(summary=summary, reason="The signature of a removed provider is not checked.")
    if provider.is_pending and view.overview.is_stopped:
        return MissingSigner(summary=summary, reason="The audit stopped before it verified a signature.")
    if provider.is_pending:
        return MissingSigner(summary=f"{summary} yet", reason="The audit is still running.", indicator=WAITING)
    if provider.is_in_house:
        return MissingSigner(summary=summary, reason="The provider is in-house, so no registry was queried.")
    if provider.audit is not None and provider.audit.origin is not None:
        return MissingSigner(summary=summary, reason="No signature from the origin registry was verified.")
    return MissingSigner(
        summary=summary,
        reason="Only origin registries publish GPG keys.",
        step="press ⟨with origin⟩ to query them",
    )


def render_missing_signer_row(missing: MissingSigner, width: int) -> Content:
    mark = Content.styled(f"{missing.indicator.glyph} ", missing.indicator.style)
    return (mark + render_plain(missing.summary)).truncate(width, ellipsis=True)


def render_missing_signer_detail(missing: MissingSigner, width: int) -> Iterator[Content]:
    return render_status(Indicator("·", ColorRole.MUTED), missing.reason, expand_keys(missing.step), width)
