"""The summary above the hash table: authentication result, signing key and source results."""

from __future__ import annotations

from typing import Final

from textual.content import Content
from textual.reactive import reactive
from textual.widget import Widget

from lockwarden.core.evidence.dispositions import Summary
from lockwarden.core.evidence.source_answers import Audit, Outcome
from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.signers.trusted_keys import Trust, key_trust
from lockwarden.core.review.verdicts.reasons import fingerprint_groups
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.signing_keys import KeySeen, KeyState
from lockwarden.tui.render.styles import KEYS, STYLES, Hue, of_answer
from lockwarden.tui.render.text import cells, plain, shorten, spaced
from lockwarden.tui.state.progress import ProviderProgress

_QUIET: Final = STYLES[Hue.QUIET]
_NAME: Final = 14
"""The space reserved for a key's user ID, including the gap before it."""
_ROOMY: Final = 70
"""The minimum width at which the user ID is shown next to the key ID."""
_WORDS: Final = {
    Summary.SIGNED: ("✓ signed", Hue.GOOD),
    Summary.SIGNING_SKIPPED: ("! signing skipped", Hue.OPEN),
    Summary.VERIFIED_CHECKSUM: ("! verified checksum", Hue.OPEN),
    Summary.UNAUTHENTICATED: ("! unauthenticated", Hue.OPEN),
}


def signing_keys(audit: Audit) -> tuple[KeySeen, ...]:
    """Return the distinct keys that made an accepted signature."""
    accepted = {
        evaluation.fingerprint
        for result in audit.source_answers
        for signature in result.signatures
        for evaluation in signature.judgements
        if evaluation.vouches
    }
    by_fingerprint = {key.fingerprint: key for result in audit.source_answers for key in result.keys}
    return tuple(key for fingerprint, key in by_fingerprint.items() if fingerprint in accepted)


class ProviderSummary(Widget):
    """The selected provider at a glance."""

    provider: reactive[ProviderReview | None] = reactive(None)
    policy: reactive[Policy] = reactive(NO_POLICY)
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
            label = _word(provider, provider.audit)
            first = spaced(label, self._keys(provider.audit, width - label.cell_length - 2))
            return Content("\n").join([first, _sources(provider, provider.audit, width)])
        label = _word(provider, provider.audit)
        key_width = 24 if width >= _ROOMY else 10
        sources = _sources(provider, provider.audit, max(10, width - label.cell_length - key_width - 2))
        available = width - label.cell_length - sources.cell_length - 4
        return spaced(label, self._keys(provider.audit, available), sources).truncate(width, ellipsis=True)

    def _keys(self, audit: Audit, width: int) -> Content:
        """Render as much as fits of the main key's ID, state, user ID and trust. A trusted key is preferred."""
        trusts = {key: key_trust(self.policy, audit.address, key.fingerprint) for key in signing_keys(audit)}
        keys = sorted(trusts, key=lambda key: not trusts[key])
        if not keys or width < 8:
            return Content("")
        key = keys[0]
        name = key.user_ids[0] if key.user_ids else "no user ID"
        id_ = fingerprint_groups(key.key_id) if width >= 40 else key.key_id[-8:]
        state = "" if key.state is KeyState.VALID else f"{KEYS[key.state].glyph} {key.state.label}"
        suffix = f"+{counted(len(keys) - 1, 'key')}" if len(keys) > 1 else ""
        available = width - len(id_) - len(state) - len(suffix) - 2 * (1 + bool(state) + bool(suffix))
        trust = _trust(trusts[key], available)
        available -= trust.cell_length + 2 if trust else 0
        return spaced(
            plain(id_),
            plain(shorten(name, available), _QUIET) if available > 3 else Content(""),
            plain(state, KEYS[key.state].style),
            trust,
            plain(suffix, _QUIET),
        )


def _trust(trust: Trust, room: int) -> Content:
    """Render the key's trust status, leaving room for its user ID. Empty if the policy pins no keys."""
    if trust is None:
        return Content("")
    long, short, color = (
        (f"trusted by {trust}", "trusted", Hue.GOOD) if trust else ("not trusted by the policy", "not trusted", Hue.BAD)
    )
    text = next(
        (candidate for candidate in (long, short) if cells(candidate) + _NAME <= room),
        short if cells(short) <= room else "",
    )
    return plain(text, STYLES[color])


def _word(provider: ProviderReview, audit: Audit) -> Content:
    """Render the result that `init` would report, or an alarm if the signer is not the expected key.

    Empty if no source responded, since `init` would install nothing.
    """
    if provider.alarmed:
        text, color = "✗ unexpected signing key", Hue.BAD
    elif audit.summary is None:
        return Content("" if audit.source_answers else "? no source")
    else:
        text, color = _WORDS[audit.summary]
    return Content.styled(text, STYLES[color])


def _sources(provider: ProviderReview, audit: Audit, width: int) -> Content:
    """Render each source's result and, if it fits, the number of platforms hashed."""
    parts = []
    for source_result in audit.source_answers:
        indicator, label = of_answer(provider, source_result)
        parts.append(
            Content.assemble(
                plain(f"{source_result.source.id} "), (f"{indicator.glyph} {label}".rstrip(), indicator.style)
            )
        )
    hashed = {
        package.platform
        for result in audit.source_answers
        for package in result.packages
        if package.outcome is Outcome.ANSWERED
    }
    published: set[object] = set()
    for source_result in audit.source_answers:
        published |= source_result.platforms or frozenset()
    statuses = spaced(*parts)
    platforms = plain(f"{len(hashed)} of {counted(len(published), 'platform')} hashed", _QUIET)
    if published and statuses.cell_length + platforms.cell_length + 2 <= width:
        return spaced(statuses, platforms)
    return statuses.truncate(width, ellipsis=True)
