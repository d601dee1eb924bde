"""Render the rows of the release list, and the roots and the explanation of the selected row."""

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec import Struct
from textual.content import Content

from lockwarden.core.reports.model.concerns import Attention, name_problem
from lockwarden.core.reports.model.grouping import ProviderNames, abbreviate_addresses
from lockwarden.core.reports.model.release_groups import Edit, format_root, summarize_roots
from lockwarden.core.review.bumps import SignerChange, find_bumps
from lockwarden.core.review.signers.key_use import list_signer_fingerprints
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.tui.render.changes import render_bump
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.prose import QUIET, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.review import render_placeholder
from lockwarden.tui.render.styles import REMOVED, SEVERITIES, STYLES, VERDICTS, WAITING, ColorRole, Indicator
from lockwarden.tui.render.text import join_spaced, measure_width, render_plain, shorten, shorten_hash, shorten_start
from lockwarden.tui.state.releases import Roots, Row, list_unattached_problems
from lockwarden.tui.state.session import Session

INDICATORS: Final = {
    Attention.FAILED: SEVERITIES[Severity.ERROR],
    Attention.INCOMPLETE: VERDICTS[Verdict.UNCHECKED],
    Attention.WARNING: SEVERITIES[Severity.WARNING],
    Attention.PENDING: WAITING,
    Attention.PASSED: VERDICTS[Verdict.CONFIRMED],
}
_SIGNER_CHANGES: Final = {
    SignerChange.SAME: ("same key", ColorRole.MUTED),
    SignerChange.OLD_UNKNOWN: ("keys not compared", ColorRole.WARNING),
    SignerChange.NEW_UNKNOWN: ("no verified signature", ColorRole.WARNING),
    SignerChange.ADDITIONAL: ("additional key", ColorRole.WARNING),
    SignerChange.DIFFERENT: ("different key", ColorRole.WARNING),
}
_GAP: Final = 2
_HASH_WIDTH: Final = 16
_ROOT_WIDTH: Final = 32
_MAX_LISTED_ROOTS: Final = 200


class Columns(Struct, frozen=True, kw_only=True):
    """The short provider names, and the column widths in cells."""

    names: ProviderNames
    name: int
    versions: int
    roots: int


def measure_columns(rows: Sequence[Row], width: int) -> Columns:
    groups = [row.group for row in rows if row.group is not None]
    names = abbreviate_addresses({group.key.address for group in groups})
    return Columns(
        names=names,
        name=min(max(map(measure_width, names.values()), default=0), width * 3 // 10),
        versions=min(max((measure_width(group.versions) for group in groups), default=0), width * 3 // 10),
        roots=max((len(format_count(row.root_count, "root")) for row in rows), default=0),
    )


def render_row(row: Row, columns: Columns, width: int) -> Content:
    """Render a row. If its notes do not fit, the reassuring ones give way to the findings."""
    group, indicator = row.group, INDICATORS[row.attention]
    style = "bold" if row.attention is Attention.FAILED else ""
    if group is None:
        subject = _pad(render_plain(row.title, style), columns.name + _GAP + columns.versions)
        findings = [text for variant in row.variants for text in variant.summary.findings]
    else:
        indicator = REMOVED if group.key.edit is Edit.REMOVED else indicator
        name = render_plain(shorten_start(columns.names[group.key.address], columns.name), style)
        versions = render_plain(shorten(group.versions, columns.versions), "" if row.is_changed else QUIET)
        subject = _pad(name, columns.name + _GAP) + _pad(versions, columns.versions)
        # The comparison of the keys already says that the signer is new.
        repeated = name_problem(ProblemCode.CHANGE_NEW_SIGNER) if group.signer_change else None
        findings = [text for text in group.findings if text != repeated]
    roots = Content(format_count(row.root_count, "root").rjust(columns.roots))
    head = _render_glyph(indicator) + join_spaced(subject, roots)

    signer = _render_signer(row) if row.is_changed or not findings else Content("")
    extra = _render_extras(row)
    if row.is_fixable:
        extra = render_plain(expand_keys("⟨fix⟩ to fix"), STYLES[ColorRole.ACCENT])
    problems = render_plain(", ".join(findings), indicator.style)
    layouts = [(signer, problems, extra), (signer, problems, Content(""))]
    shortened = (f"{', '.join(findings[:count])}…" for count in range(len(findings) - 1, 0, -1))
    layouts += ((signer, render_plain(text, indicator.style), Content("")) for text in shortened)
    lines = (join_spaced(head, *parts) for parts in layouts)
    if fitting := next((line for line in lines if line.cell_length <= width), None):
        return fitting
    is_same_key = group is not None and group.signer_change is SignerChange.SAME
    return join_spaced(head, Content("") if is_same_key else signer, problems).truncate(width, ellipsis=True)


def _render_signer(row: Row) -> Content:
    """Compare the keys of a bump, or else name the release's key."""
    provider = row.variants[0].provider
    if row.group is None or provider is None or provider.audit is None:
        return Content("")
    if (change := row.group.signer_change) is not None:
        text, color = _SIGNER_CHANGES[change]
        return Content.styled(text, STYLES[color])
    key_ids = ", ".join(fingerprint[-8:] for fingerprint in sorted(list_signer_fingerprints(provider.audit)))
    return Content.styled(f"key {key_ids}" if key_ids else "no verified GPG signature", QUIET)


def _render_extras(row: Row) -> Content:
    """Point out hashes to add, and roots that differ although they have the same findings."""
    with_new = sum(len(variant.paths) for variant in row.variants if _count_new(variant))
    new = Content.styled(f"+ new hashes in {with_new}" if with_new else "", VERDICTS[Verdict.NEW].style)
    return join_spaced(new, Content.styled(f"{len(row.variants)} variants" if len(row.variants) > 1 else "", QUIET))


def _count_new(variant: Roots) -> int:
    return variant.provider.counts.get(Verdict.NEW, 0) if variant.provider else 0


def render_variant(variant: Roots, row: Row, width: int) -> Content:
    """Render what sets some roots apart, then as many of their names as fit."""
    indicator = INDICATORS[variant.summary.attention]
    facts = list(variant.summary.findings)
    if len({other.summary.old_versions for other in row.variants}) > 1:
        facts.insert(0, f"from {summarize_names(variant.summary.old_versions, None)}")
    if variant.provider is not None and len(row.variants) > 1:
        facts.append(format_count(len(variant.provider.entry.hash_set), "hash", "hashes"))
    if new := _count_new(variant):
        facts.append(f"{new} new")
    number = format_count(len(variant.paths), "root")
    style = indicator.style if variant.summary.findings else ""
    head = _render_glyph(indicator) + join_spaced(Content(number), render_plain(", ".join(facts), style))
    # The end of a path says more than its start, which most roots share.
    names = ", ".join(shorten_start(format_root(str(path)), _ROOT_WIDTH) for path in variant.paths[:width])
    return join_spaced(head, render_plain(names, QUIET)).truncate(width, ellipsis=True)


def render_explanation(row: Row, session: Session, width: int) -> Iterator[Content]:
    """Render what the provider's own explanation omits: the bump, or the problem of a row without a provider."""
    review = session.review
    if session.failed and session.placeholder is not None:
        yield from render_placeholder(session.placeholder, width, with_keys=False).split("\n")
    elif review is not None and row.group is None:
        for problem in list_unattached_problems(review):
            yield from render_message(SEVERITIES[problem.severity], problem.message, width)
            yield from render_hint(problem.hint, width, prefix="  ")
    elif review is not None and row.group is not None and row.group.key.edit is Edit.REMOVED:
        yield from render_message(REMOVED, "this provider was removed from the lock file", width)
    elif review is not None and row.group is not None:
        provider = review.get_provider(row.group.key.address)
        blocking = (hash_row for hash_row in provider.rows if hash_row.is_blocking and not hash_row.awaits_pin)
        if (first := next(blocking, None)) is not None:
            text = f"{shorten_hash(first.hash.text, _HASH_WIDTH)}: {first.reasons[0].text}"
            yield from render_message(VERDICTS[first.verdict], text, width)
            yield from render_hint(expand_keys("press ⟨next⟩ to go to each such hash"), width)
        for bump in find_bumps(provider, review.context):
            yield from render_bump(bump, width)


def render_root_names(variant: Roots, width: int) -> Iterator[Content]:
    names = summarize_roots(map(str, variant.paths), _MAX_LISTED_ROOTS)
    return wrap_hanging(Content.styled("Roots: ", QUIET), render_plain(names), width)


def _render_glyph(indicator: Indicator) -> Content:
    return Content.assemble((indicator.glyph, indicator.style), " ")


def _pad(content: Content, width: int) -> Content:
    return content.pad_right(max(0, width - content.cell_length))
