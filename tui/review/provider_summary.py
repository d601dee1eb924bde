"""The summary above the hash table: authentication result, signing key and source results."""

from typing import Final

from textual.content import Content
from textual.reactive import reactive
from textual.widget import Widget

from lockwarden.core.evidence.dispositions import Summary
from lockwarden.core.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.signers.trusted_keys import KeyKind, KeyStanding, get_key_standing
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.signing_keys import KeySeen, KeyState
from lockwarden.tui.render.source_labels import format_source_label
from lockwarden.tui.render.styles import KEY_KINDS, KEYS, STYLES, ColorRole, describe_source_result
from lockwarden.tui.render.text import join_spaced, measure_width, render_plain, shorten
from lockwarden.tui.state.progress import ProviderProgress

_QUIET: Final = STYLES[ColorRole.MUTED]
_MIN_NAME_WIDTH: Final = 14
"""The space reserved for a key's user ID, including the gap before it."""
_WIDE_LAYOUT_WIDTH: Final = 70
"""The minimum width at which the user ID is shown next to the key ID."""
_LABELS: Final = {
    Summary.SIGNED: ("✓ signed", ColorRole.SUCCESS),
    Summary.SIGNING_SKIPPED: ("! signing skipped", ColorRole.WARNING),
    Summary.VERIFIED_CHECKSUM: ("! verified checksum", ColorRole.WARNING),
    Summary.UNAUTHENTICATED: ("! unauthenticated", ColorRole.WARNING),
}


def get_signing_keys(audit: Audit) -> tuple[KeySeen, ...]:
    """Return the distinct keys that made an accepted signature."""
    accepted = {
        evaluation.fingerprint
        for result in audit.source_answers
        for signature in result.signatures
        for evaluation in signature.judgements
        if evaluation.is_accepted
    }
    by_fingerprint = {key.fingerprint: key for result in audit.source_answers for key in result.keys}
    return tuple(key for fingerprint, key in by_fingerprint.items() if fingerprint in accepted)


class ProviderSummary(Widget):
    """The selected provider at a glance."""

    provider: reactive[ProviderReview | None] = reactive(None)
    review_context: reactive[ReviewContext] = reactive(EMPTY_CONTEXT)
    progress: reactive[ProviderProgress] = reactive(ProviderProgress())

    def watch_provider(self) -> None:
        """Request a layout only if the number of lines changes."""
        if self.size.height != max(1, self.render().plain.count("\n") + 1):
            self.refresh(layout=True)

    def render(self) -> Content:
        """Render two lines on a wide screen and one otherwise."""
        provider = self.provider
        if provider is None:
            return Content("")
        width = self.size.width
        if provider.audit is None:
            return Content.styled(shorten(f"… {self.progress.summary or 'waiting'}", width), _QUIET)
        if self.has_class("-two-lines"):
            label = _render_authentication(provider, provider.audit)
            first = join_spaced(label, self._render_key(provider.audit, width - label.cell_length - 2))
            return Content("\n").join([first, _render_sources(provider, provider.audit, width)])
        label = _render_authentication(provider, provider.audit)
        key_width = 24 if width >= _WIDE_LAYOUT_WIDTH else 10
        sources = _render_sources(provider, provider.audit, max(10, width - label.cell_length - key_width - 2))
        available = width - label.cell_length - sources.cell_length - 4
        return join_spaced(label, self._render_key(provider.audit, available), sources).truncate(width, ellipsis=True)

    def _render_key(self, audit: Audit, width: int) -> Content:
        """Render as much as fits of the main key's ID, state, user ID and trust. A trusted key is preferred."""
        policy, audit = self.review_context.policy, self.review_context.merge_keys(audit)
        trusts = {key: get_key_standing(policy, audit.address, key.fingerprint) for key in get_signing_keys(audit)}
        keys = sorted(trusts, key=lambda key: trusts[key].kind not in {KeyKind.PINNED, KeyKind.OFFICIAL})
        if not keys or width < 8:
            return Content("")
        key = keys[0]
        name = key.user_ids[0] if key.user_ids else "no user ID"
        id_ = format_fingerprint(key.key_id) if width >= 40 else key.key_id[-8:]
        state = "" if key.state is KeyState.VALID else f"{KEYS[key.state].glyph} {key.state.label}"
        suffix = f"+{format_count(len(keys) - 1, 'key')}" if len(keys) > 1 else ""
        available = width - len(id_) - len(state) - len(suffix) - 2 * (1 + bool(state) + bool(suffix))
        trust = _render_trust(trusts[key], available)
        available -= trust.cell_length + 2 if trust else 0
        return join_spaced(
            render_plain(id_),
            render_plain(shorten(name, available), _QUIET) if available > 3 else Content(""),
            render_plain(state, KEYS[key.state].style),
            trust,
            render_plain(suffix, _QUIET),
        )


def _render_trust(standing: KeyStanding, available: int) -> Content:
    """Render what vouches for the key, leaving room for its user ID. Empty if only the registry does."""
    if standing.kind is KeyKind.REGISTRY_ONLY:
        return Content("")
    long, short, color = standing.text, standing.kind.value, KEY_KINDS[standing.kind].color
    text = next(
        (candidate for candidate in (long, short) if measure_width(candidate) + _MIN_NAME_WIDTH <= available),
        short if measure_width(short) <= available else "",
    )
    return render_plain(text, STYLES[color])


def _render_authentication(provider: ProviderReview, audit: Audit) -> Content:
    """Render the result that `init` would report, or an alarm if the signer is not the expected key.

    Empty if no source responded, since `init` would install nothing.
    """
    if provider.key_changed:
        text, color = "✗ unexpected signing key", ColorRole.ERROR
    elif audit.summary is None:
        return Content("" if audit.source_answers else "? no source to check")
    else:
        text, color = _LABELS[audit.summary]
    return Content.styled(text, STYLES[color])


def _render_sources(provider: ProviderReview, audit: Audit, width: int) -> Content:
    """Render each source's result and, if it fits, the number of platforms hashed."""
    hashed = {
        package.platform
        for result in audit.source_answers
        for package in result.packages
        if package.outcome is Outcome.ANSWERED
    }
    published: set[object] = set()
    for source_result in audit.source_answers:
        published |= source_result.platforms or frozenset()
    statuses = _render_source_statuses(provider, audit, width)
    platforms = render_plain(f"{len(hashed)} of {format_count(len(published), 'platform')} hashed", _QUIET)
    if published and statuses.cell_length + platforms.cell_length + 2 <= width:
        return join_spaced(statuses, platforms)
    return statuses.truncate(width, ellipsis=True)


def _render_source_statuses(provider: ProviderReview, audit: Audit, width: int) -> Content:
    """Shorten the longest source names until the results fit."""
    statuses = [
        (format_source_label(result.source.id), *describe_source_result(provider, result))
        for result in audit.source_answers
    ]
    name_width = max((measure_width(name) for name, _, _ in statuses), default=0)
    while True:
        line = join_spaced(
            *(
                render_plain(f"{shorten(name, name_width)} ")
                + Content.styled(f"{indicator.glyph} {label}".rstrip(), indicator.style)
                for name, indicator, label in statuses
            )
        )
        if line.cell_length <= width or name_width <= len("origin"):
            return line
        name_width -= 1
