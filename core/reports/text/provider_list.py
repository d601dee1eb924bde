"""The text report of `lockwarden list`."""

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator, Sequence
from typing import Final

from lockwarden.core.reports.model.grouping import abbreviate_addresses
from lockwarden.core.reports.model.suggested_commands import RepeatedOptions, complete_commands
from lockwarden.core.reports.text.styling import Line, Style, StyledText, Table
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.listing.model import (
    Column,
    ListedRelease,
    ListingNote,
    ProviderList,
    ProviderUse,
    ReleaseSigner,
)
from lockwarden.core.review.listing.search import Search
from lockwarden.core.review.signers.trusted_keys import KeyKind
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count, summarize_names

_HEADINGS: Final = ("Provider", "Locked", "Roots", "Allowed", "Latest", "Signed by", "")
_NOTE_TITLES: Final = {Column.ALLOWED: "allowed version", Column.LATEST: "versions", Column.SIGNERS: "signature"}
_NOTE_LABELS: Final = {
    ExitCode.FINDINGS: ("error:", (Style.RED,)),
    ExitCode.INCOMPLETE: ("warning:", (Style.YELLOW,)),
    ExitCode.OK: ("note:", ()),
}
_LIMITS: Final = "The locked hashes were not checked. Run `lockwarden check` to verify them."
_UNKNOWN: Final = "unknown"
_MAX_NAMES: Final = 5

_Paragraph = list[Line | Table]


def render_provider_list(
    listing: ProviderList, search: Search, options: RepeatedOptions, *, shows_roots: bool
) -> StyledText:
    """Render the table, the roots of each row if `shows_roots`, and what the table cannot say."""
    report = _Report(listing, search, options)
    found = [row for row in listing.releases if not search.is_undecided(row)]
    undecided = [row for row in listing.releases if search.is_undecided(row)]

    paragraphs = list(report.describe_rows(found, shows_roots=shows_roots))
    if undecided:
        paragraphs.append([Line("The key may have signed these releases, whose signer is unknown:")])
        paragraphs += report.describe_rows(undecided, shows_roots=shows_roots)
    paragraphs += [*report.describe_denials(), *report.describe_notes(), *report.describe_unlocked_roots()]
    paragraphs.append([Line(report.summarize(found, undecided)), Line(_LIMITS)])

    blocks = [block for paragraph in paragraphs for block in (Line(), *paragraph)]
    return StyledText.from_blocks(blocks[1:])


class _Report:
    def __init__(self, listing: ProviderList, search: Search, options: RepeatedOptions) -> None:
        self._listing = listing
        self._search = search
        self._options = options
        self._names = abbreviate_addresses({row.provider for row in listing.releases})

    def describe_rows(self, rows: Sequence[ListedRelease], *, shows_roots: bool) -> Iterator[_Paragraph]:
        if rows:
            yield [Table((_HEADINGS, *map(self._format_row, rows)))]
        if not shows_roots:
            return
        row_counts = Counter(map(self._name, rows))
        for row in rows:
            title = self._name(row)
            if row_counts[title] > 1:
                title += f" (allowed: {_format_allowed(row)})"
            cells = tuple(line for use in row.uses for line in _format_use(use))
            yield [Line(label=title, styles=(Style.BOLD,)), Table(cells, indent=2)]

    def describe_denials(self) -> Iterator[_Paragraph]:
        groups: defaultdict[Problem, list[ListedRelease]] = defaultdict(list)
        for row in self._listing.releases:
            for denial in row.denials:
                groups[denial].append(row)
        for denial, rows in groups.items():
            heading = Line(f"{self._list_names(rows)}: {denial.message}", "denied:", (Style.RED,))
            yield [heading, *self._format_hint(denial.hint, rows)]

    def describe_notes(self) -> Iterator[_Paragraph]:
        """Report each reason once. A registry that is down is one reason, whatever was requested from it."""
        groups: dict[Hashable, tuple[ListingNote, list[ListedRelease]]] = {}
        for row in self._listing.releases:
            for note in _select_notes(row):
                key = note if note.cause is None else note.cause
                groups.setdefault(key, (note, []))[1].append(row)
        for note, rows in groups.values():
            label, styles = _NOTE_LABELS[note.exit_code]
            heading = Line(f"{_NOTE_TITLES[note.column]} of {self._list_names(rows)}: {note.message}", label, styles)
            yield [heading, *self._format_hint(note.hint, rows)]

    def describe_unlocked_roots(self) -> Iterator[_Paragraph]:
        if roots := self._listing.unlocked_roots:
            count = format_count(len(roots), "root")
            message = f"`init` may install any version in {count} with a provider that is not locked"
            yield [Line(f"{message}: {summarize_names(roots, _MAX_NAMES)}", *_NOTE_LABELS[ExitCode.INCOMPLETE])]

    def summarize(self, found: Sequence[ListedRelease], undecided: Sequence[ListedRelease]) -> str:
        listing = self._listing
        files = format_count(len(listing.paths), "lock file")
        sentences = []
        if found:
            roots = format_count(len({root for row in found for root in row.roots}), "root")
            sentences.append(f"{self._count_releases(found)} in {roots}.")
        elif not undecided and listing.paths:
            sentences.append(f"No {self._describe_search()} in {files}.")
        if undecided:
            sentences.append(f"The signer of {self._count_releases(undecided)} is unknown.")
        if listing.is_latest_from_mirror and any(source.is_origin for source in listing.sources):
            sentences.append("For some providers, only a mirror listed versions.")
        elif listing.is_latest_from_mirror:
            sentences.append("Only the mirror was asked for versions. Add `--with-origin` to ask the origin registry.")
        if self._search.keys:
            sentences.append("These are today's signatures. A publisher can sign a release again with another key.")
        if listing.unreadable:
            sentences.append(f"{format_count(len(listing.unreadable), 'lock file')} could not be read.")
        if listing.exit_code in {ExitCode.INCOMPLETE, ExitCode.UNUSABLE_INPUT}:
            sentences.insert(0, "Incomplete.")
        return " ".join(sentences)

    def _describe_search(self) -> str:
        if self._search == Search():
            return "provider is locked"
        if self._search == Search(outdated=True):
            return "locked release has a newer version"
        return "locked release matches"

    def _format_row(self, row: ListedRelease) -> tuple[str, ...]:
        return (
            self._names[row.provider],
            str(row.version),
            str(len(row.roots)),
            _format_allowed(row),
            _format_latest(row),
            _format_signers(row),
            _format_remarks(row),
        )

    def _format_hint(self, hint: str, rows: Sequence[ListedRelease]) -> Iterator[Line]:
        if hint:
            lock_files = [use.lock_file for row in rows for use in row.uses]
            yield Line(complete_commands(hint, lock_files, self._options), "= help:", (Style.CYAN,), indent=3)

    def _name(self, row: ListedRelease) -> str:
        return f"{self._names[row.provider]} {row.version}"

    def _list_names(self, rows: Sequence[ListedRelease]) -> str:
        return summarize_names(dict.fromkeys(map(self._name, rows)), _MAX_NAMES)

    def _count_releases(self, rows: Sequence[ListedRelease]) -> str:
        return format_count(len(set(map(self._name, rows))), "release")


def _select_notes(row: ListedRelease) -> Iterator[ListingNote]:
    """Leave out the notes that repeat another message about the row."""
    has_registry_failure = any(note.cause is not None and not note.cause.subject for note in row.notes)
    denials = {denial.message for denial in row.denials}
    for note in row.notes:
        repeats_failure = note.column is Column.LATEST and has_registry_failure
        if not repeats_failure and note.message not in denials:
            yield note


def _format_remarks(row: ListedRelease) -> str:
    remarks = []
    if row.denials:
        remarks.append("denied")
    # No root uses the lock file of a called module, for example.
    if not row.roots:
        remarks.append("leftover lock file")
    return ", ".join(remarks)


def _format_allowed(row: ListedRelease) -> str:
    if row.allowed is not None:
        return str(row.allowed)
    if row.has_failed(Column.ALLOWED) or row.has_failed(Column.LATEST):
        return _UNKNOWN
    return "none"


def _format_latest(row: ListedRelease) -> str:
    if row.has_failed(Column.LATEST):
        return _UNKNOWN
    if row.latest is None:
        return "none"
    text = str(row.latest)
    if row.is_latest_denied and row.latest != row.version:
        text += " (denied)"
    nearer = row.latest_in_major
    if nearer is not None and row.version < nearer < row.latest and nearer != row.allowed:
        text += f" ({nearer.major}.x: {nearer})"
    return text


def _format_signers(row: ListedRelease) -> str:
    if row.signers:
        return ", ".join(dict.fromkeys(map(_format_signer, row.signers)))
    return "unsigned" if row.is_signer_known else _UNKNOWN


def _format_signer(signer: ReleaseSigner) -> str:
    if not signer.is_accepted:
        # A pin must not make a revoked key look trusted.
        label = signer.state.label
    elif signer.standing is KeyKind.NOT_PINNED:
        # "not pinned" would read as if the provider had no pin.
        label = "not the pinned key"
    else:
        label = signer.standing.value
    return f"{signer.fingerprint[-16:]} ({label})"


def _format_use(use: ProviderUse) -> Iterator[tuple[str, str, str]]:
    """Yield a line for each place that requires the provider. Only the first one names the root."""
    root = use.root or "(no root)"
    if not use.required_at:
        yield root, f"{use.lock_file}:{use.line}", "no requirement found"
    for place in use.required_at:
        constraint = "unreadable constraint" if place.constraint is None else place.constraint or "any version"
        if place.module:
            constraint += f" (in module {place.module})"
        yield root, f"{place.path}:{place.line}", constraint
        root = ""
