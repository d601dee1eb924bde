"""The providers, signing keys and drift tables of the HTML report."""

from typing import Final

from lockwarden.core.authentication.keys.signing_keys import KeyState
from lockwarden.core.extras.organisation.reports.html_tables import (
    Anchors,
    Cell,
    HtmlColumn,
    Row,
    TableBudget,
    build_number_cell,
    build_repositories_cell,
    render_address,
    render_badge,
    render_collapsed,
    render_html_table,
)
from lockwarden.core.extras.organisation.reports.inventory import InventoryKey, ProviderUse, ReleaseUse
from lockwarden.core.extras.organisation.reports.messages import describe_drift_variant, describe_key_policy
from lockwarden.core.extras.organisation.reports.rows import DriftRow, OrganisationTables
from lockwarden.core.reports.html_text import (
    Html,
    build_element,
    escape_html,
    join_html,
    render_untrusted,
    render_untrusted_code,
)
from lockwarden.core.reports.model.grouping import ProviderNames
from lockwarden.core.review.signers.signing import Signing
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.core.values.text.amounts import format_count

_MAX_USER_IDS: Final = 5
_SIGNING: Final = {Signing.SIGNED: ("✓", "good"), Signing.UNSIGNED: ("▲", "warn"), Signing.UNKNOWN: ("?", "open")}


_PROVIDER_CHOICES: Final = {
    "lone": "Used by one repository only",
    "versions": "Locked in several versions",
    "unsigned": "Unsigned",
    "unknown": "Signing status unknown",
}


def render_providers_table(tables: OrganisationTables, anchors: Anchors, budget: TableBudget) -> Html:
    columns = (
        HtmlColumn("Provider"),
        HtmlColumn("Versions", number=True),
        HtmlColumn("Signed"),
        HtmlColumn("Repositories", number=True),
        HtmlColumn("Lock files", number=True),
        HtmlColumn("Usage by version"),
    )
    caption = "Every provider that is locked, who signs it, and which repositories use it."
    key_ids = {key.key.fingerprint: key.key.key_id for key in tables.result.inventory.keys}
    rows = (
        _build_provider_row(use, anchors, key_ids, tables.provider_names) for use in tables.result.inventory.providers
    )
    return render_html_table(
        "providers",
        "Providers",
        caption,
        columns,
        rows,
        budget,
        choices=_PROVIDER_CHOICES,
        empty="No providers found in the lock files.",
    )


def _build_provider_row(use: ProviderUse, anchors: Anchors, key_ids: dict[str, str], names: ProviderNames) -> Row:
    glyph, tone = _SIGNING[use.signing]
    label = use.signing.label
    if use.signing is Signing.SIGNED and use.has_rejected_signer:
        glyph, tone, label = "✗", "bad", "signed by a rejected key"
    tags = {
        "lone": use.has_single_user,
        "versions": len(use.releases) > 1,
        "unsigned": use.signing is Signing.UNSIGNED,
        "unknown": use.signing is Signing.UNKNOWN,
    }
    return Row(
        cells=(
            Cell(content=render_address(names[use.address]), head=True),
            build_number_cell(len(use.releases)),
            Cell(content=render_badge(glyph, label, tone)),
            build_number_cell(len(use.repositories)),
            build_number_cell(use.files),
            Cell(
                content=build_element(
                    "ul", *(_render_release(release, anchors, key_ids) for release in use.releases), class_="releases"
                )
            ),
        ),
        tags=tuple(tag for tag, applies in tags.items() if applies),
    )


def _render_release(release: ReleaseUse, anchors: Anchors, key_ids: dict[str, str]) -> Html:
    signers = ", ".join(key_ids[signer] for signer in release.signers if signer in key_ids)
    signing = f" signed by {signers}" if signers else f" {release.signing.label}"
    return build_element(
        "li",
        render_untrusted_code(str(release.version)),
        escape_html(signing),
        escape_html(" "),
        build_repositories_cell(release.labels, anchors).content,
    )


def render_keys_table(tables: OrganisationTables, budget: TableBudget) -> Html:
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
    choices = {"untrusted": "Not pinned everywhere", "stale": "Expired or revoked"}
    rows = (_build_key_row(key, tables.provider_names) for key in tables.result.inventory.keys)
    return render_html_table(
        "keys", "Signing keys", caption, columns, rows, budget, choices=choices, empty="No signing keys found."
    )


def _build_key_row(usage: InventoryKey, names: ProviderNames) -> Row:
    key = usage.key
    valid = key.state is KeyState.VALID
    providers = render_collapsed(
        format_count(len(usage.providers), "provider"), (names[address] for address in usage.providers)
    )
    tags = {"untrusted": not usage.pins.is_complete, "stale": not valid}
    user_ids = [build_element("li", render_untrusted(user_id)) for user_id in key.user_ids[:_MAX_USER_IDS]]
    if len(key.user_ids) > _MAX_USER_IDS:
        user_ids.append(build_element("li", escape_html(f"and {len(key.user_ids) - _MAX_USER_IDS} more")))
    return Row(
        cells=(
            Cell(
                content=join_html(
                    build_element("code", escape_html(key.key_id)),
                    build_element("p", escape_html(format_fingerprint(key.fingerprint)), class_="fingerprint"),
                ),
                head=True,
                sort=key.key_id,
            ),
            Cell(content=build_element("ul", *user_ids) if user_ids else escape_html("none")),
            Cell(content=render_badge("✓" if valid else "▲", key.state.label, "good" if valid else "warn")),
            Cell(content=render_untrusted(describe_key_policy(usage))),
            build_number_cell(len(usage.repositories)),
            build_number_cell(usage.files),
            Cell(content=providers, sort=str(len(usage.providers)), number=True),
            build_number_cell(usage.releases),
            build_number_cell(usage.hashes),
        ),
        tags=tuple(tag for tag, applies in tags.items() if applies),
    )


def render_drift_table(tables: OrganisationTables, anchors: Anchors, budget: TableBudget) -> Html:
    columns = (
        HtmlColumn("Provider"),
        HtmlColumn("Version"),
        HtmlColumn("Difference"),
        HtmlColumn("Hashes", number=True),
        HtmlColumn("Missing hashes", number=True),
        HtmlColumn("Repositories", number=True),
    )
    caption = "Providers whose version or zh hashes differ between lock files. This drift does not fail the audit."
    rows = (_build_drift_row(row, anchors, tables.provider_names) for row in tables.drift)
    choices = {"odd": "Outliers"}
    return render_html_table(
        "drift", "Drift", caption, columns, rows, budget, choices=choices, empty="No drift between lock files."
    )


def _build_drift_row(row: DriftRow, anchors: Anchors, names: ProviderNames) -> Row:
    variant = row.form
    is_outlier = variant.is_notable
    return Row(
        cells=(
            Cell(content=render_address(names[row.drift.address]), head=True),
            Cell(content=render_untrusted_code(str(variant.version))),
            Cell(
                content=render_badge(
                    "▲" if is_outlier else "·", describe_drift_variant(variant), "warn" if is_outlier else "quiet"
                )
            ),
            build_number_cell(len(variant.hashes)),
            build_number_cell(len(row.drift.find_missing_hashes(variant))),
            build_repositories_cell(row.labels, anchors),
        ),
        tags=("odd",) if is_outlier else (),
    )
