"""The providers, signing keys and drift tables of the HTML report."""

from __future__ import annotations

from typing import Final

from lockwarden.core.organisation.reports.html_tables import (
    Anchors,
    Cell,
    HtmlColumn,
    Row,
    TableRoom,
    address_of,
    badge,
    folded,
    names_cell,
    number,
    table,
)
from lockwarden.core.organisation.reports.inventory import KeyReliance, ProviderUse, ReleaseUse
from lockwarden.core.organisation.reports.messages import (
    amount,
    drift_words,
    trust_words,
)
from lockwarden.core.organisation.reports.result import OrganisationResult
from lockwarden.core.organisation.reports.rows import (
    DriftRow,
    OrganisationTables,
)
from lockwarden.core.reports.html_text import (
    Html,
    element,
    foreign,
    foreign_code,
    together,
    words,
)
from lockwarden.core.review.signers.signing import Signing
from lockwarden.core.review.verdicts.reasons import fingerprint_groups
from lockwarden.core.values.signing_keys import KeyState

_USER_IDS: Final = 5
_SIGNING: Final = {Signing.SIGNED: ("✓", "good"), Signing.UNSIGNED: ("▲", "warn"), Signing.UNKNOWN: ("?", "open")}


_PROVIDER_CHOICES: Final = {
    "lone": "Used by one repository only",
    "versions": "Locked in several versions",
    "unsigned": "Unsigned",
    "unknown": "Signing status unknown",
}


def providers_section(tables: OrganisationTables, anchors: Anchors, room: TableRoom) -> Html:
    columns = (
        HtmlColumn("Provider"),
        HtmlColumn("Versions", number=True),
        HtmlColumn("Signed"),
        HtmlColumn("Repositories", number=True),
        HtmlColumn("Lock files", number=True),
        HtmlColumn("Usage by version"),
    )
    caption = "Every provider that is locked, who signs it, and which repositories use it."
    names = {key.key.fingerprint: key.key.key_id for key in tables.result.reliance.keys}
    rows = (_provider(provider, anchors, names) for provider in tables.result.reliance.providers)
    return table(
        "providers",
        "Providers",
        caption,
        columns,
        rows,
        room,
        choices=_PROVIDER_CHOICES,
        empty="No provider is locked.",
    )


def _provider(use: ProviderUse, anchors: Anchors, key_ids: dict[str, str]) -> Row:
    glyph, tone = _SIGNING[use.signing]
    tags = {
        "lone": use.lone,
        "versions": len(use.releases) > 1,
        "unsigned": use.signing is Signing.UNSIGNED,
        "unknown": use.signing is Signing.UNKNOWN,
    }
    return Row(
        cells=(
            Cell(content=address_of(use.address), head=True),
            number(len(use.releases)),
            Cell(content=badge(glyph, use.signing.label, tone)),
            number(len(use.repositories)),
            number(use.files),
            Cell(
                content=element(
                    "ul", *(_release(release, anchors, key_ids) for release in use.releases), class_="releases"
                )
            ),
        ),
        tags=tuple(tag for tag, applies in tags.items() if applies),
    )


def _release(release: ReleaseUse, anchors: Anchors, key_ids: dict[str, str]) -> Html:
    signers = ", ".join(key_ids[signer] for signer in release.signers if signer in key_ids)
    signing = f" signed by {signers}" if signers else f" {release.signing.label}"
    return element(
        "li",
        foreign_code(str(release.version)),
        words(signing),
        words(" "),
        names_cell(release.labels, anchors).content,
    )


def keys_section(result: OrganisationResult, room: TableRoom) -> Html:
    columns = (
        HtmlColumn("Key ID"),
        HtmlColumn("User ID (unverified)"),
        HtmlColumn("State"),
        HtmlColumn("Policy"),
        *(
            HtmlColumn(head, number=True)
            for head in ("Repositories", "Lock files", "Providers", "Versions", "Locked hashes")
        ),
    )
    caption = (
        "The GPG keys that signed the locked releases. User IDs are chosen by the key's creator and are not verified."
    )
    choices = {"untrusted": "Not pinned by a policy", "stale": "Expired or revoked"}
    rows = (_key(key) for key in result.reliance.keys)
    return table("keys", "Signing keys", caption, columns, rows, room, choices=choices, empty="No signing keys found.")


def _key(reliance: KeyReliance) -> Row:
    key = reliance.key
    valid = key.state is KeyState.VALID
    providers = folded(amount(len(reliance.providers), "provider"), map(str, reliance.providers))
    tags = {"untrusted": not reliance.trusted, "stale": not valid}
    names = [element("li", foreign(user_id)) for user_id in key.user_ids[:_USER_IDS]]
    if len(key.user_ids) > _USER_IDS:
        names.append(element("li", words(f"and {len(key.user_ids) - _USER_IDS} more")))
    return Row(
        cells=(
            Cell(
                content=together(
                    element("code", words(key.key_id)),
                    element("p", words(fingerprint_groups(key.fingerprint)), class_="fingerprint"),
                ),
                head=True,
                sort=key.key_id,
            ),
            Cell(content=element("ul", *names) if names else words("none")),
            Cell(content=badge("✓" if valid else "▲", key.state, "good" if valid else "warn")),
            Cell(content=foreign(trust_words(reliance))),
            number(len(reliance.repositories)),
            number(reliance.files),
            Cell(content=providers, sort=str(len(reliance.providers)), number=True),
            number(reliance.releases),
            number(reliance.hashes),
        ),
        tags=tuple(tag for tag, applies in tags.items() if applies),
    )


def drift_section(tables: OrganisationTables, anchors: Anchors, room: TableRoom) -> Html:
    columns = (
        HtmlColumn("Provider"),
        HtmlColumn("Version"),
        HtmlColumn("Differs in"),
        HtmlColumn("Hashes", number=True),
        HtmlColumn("Missing hashes", number=True),
        HtmlColumn("Repositories", number=True),
    )
    caption = "Providers whose entries differ between lock files, ignoring h1 hashes. Drift does not fail the audit."
    rows = (_way(row, anchors) for row in tables.drift)
    choices = {"odd": "Outliers"}
    return table("drift", "Drift", caption, columns, rows, room, choices=choices, empty="No drift between lock files.")


def _way(row: DriftRow, anchors: Anchors) -> Row:
    variant = row.form
    is_outlier = variant.stands_out
    return Row(
        cells=(
            Cell(content=address_of(row.drift.address), head=True),
            Cell(content=foreign_code(str(variant.version))),
            Cell(content=badge("▲" if is_outlier else "·", drift_words(variant), "warn" if is_outlier else "quiet")),
            number(len(variant.hashes)),
            number(len(row.drift.lacking(variant))),
            names_cell(row.labels, anchors),
        ),
        tags=("odd",) if is_outlier else (),
    )
