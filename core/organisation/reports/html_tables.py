"""HTML table building blocks. The page's script adds sorting and filtering."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from msgspec import Struct

from lockwarden.core.organisation.reports.messages import amount
from lockwarden.core.organisation.reports.shared_findings import Where
from lockwarden.core.reports.html_text import NOTHING, Html, element, foreign_path, together, words
from lockwarden.core.values.addresses import ProviderAddress

MOST_NAMES: Final = 2_000
_MOST_PATHS: Final = 20
_SHORT: Final = 28
_FEW: Final = 1


class HtmlColumn(Struct, frozen=True):
    """A column heading. `number` selects numeric sorting."""

    head: str
    number: bool = False


class Cell(Struct, frozen=True, kw_only=True):
    """A table cell. `sort` overrides its text as the sort key."""

    content: Html
    sort: str | None = None
    number: bool = False
    head: bool = False
    """Whether this is the row's header cell."""


class Row(Struct, frozen=True, kw_only=True):
    """A table row. `tags` lists the filters that it matches."""

    cells: tuple[Cell, ...]
    tags: tuple[str, ...] = ()
    id: str | None = None


class TableRoom:
    """The bytes remaining for all tables on the page."""

    def __init__(self, left: int) -> None:
        self.left = left

    def take(self, part: Html) -> bool:
        """Count `part` against the budget and return whether it fits."""
        self.left -= len(part.encode("utf-8", "replace"))
        return self.left >= 0


def address_of(address: ProviderAddress) -> Html:
    """Render a provider address that can wrap after each slash."""
    host, namespace = f"{address.hostname.display}/", f"{address.namespace}/"
    parts = (element("span", words(host), class_="host"), element("wbr"), words(namespace), element("wbr"))
    return element("code", element("bdi", *parts, words(address.type)), class_="address")


def number(value: int) -> Cell:
    """Build a numeric cell. Zero is dimmed."""
    return Cell(
        content=words(f"{value:,}") if value else element("span", words("0"), class_="nil"),
        sort=str(value),
        number=True,
    )


def table(
    name: str,
    title: str,
    about: str,
    columns: Sequence[HtmlColumn],
    rows: Iterable[Row],
    room: TableRoom,
    *,
    choices: Mapping[str, str] | None = None,
    empty: str,
) -> Html:
    """Render a section with one table. Rows that exceed the budget are omitted and counted."""
    heading = element("h2", words(title), id=name)
    body, omitted = [], 0
    for row in rows:
        rendered = _row(row)
        if omitted or not room.take(rendered):
            omitted += 1
        else:
            body.append(rendered)
    if not body and not omitted:
        return element("section", heading, element("p", words(empty), class_="empty"))
    head = element("tr", *(_head(column) for column in columns))
    notice = NOTHING
    if omitted:
        notice = element(
            "p", words(f"{amount(omitted, 'more row')} omitted to limit the page size. See the JSON report.")
        )
    filters = None if not choices else "|".join(f"{tag}={text}" for tag, text in choices.items())
    table_element = element(
        "table",
        element("caption", words(about)),
        element("thead", head),
        element("tbody", *body),
        data_choices=filters,
        data_name=title.lower(),
    )
    region = element("div", table_element, class_="scroll", role="region", aria_labelledby=name, tabindex="0")
    return element("section", heading, region, notice)


def _head(column: HtmlColumn) -> Html:
    return element(
        "th",
        words(column.head),
        scope="col",
        data_kind="number" if column.number else "text",
        class_=_number(column.number),
    )


def _row(row: Row) -> Html:
    cells = (
        element("th", cell.content, scope="row", data_sort=cell.sort)
        if cell.head
        else element("td", cell.content, data_sort=cell.sort, class_=_number(cell.number))
        for cell in row.cells
    )
    return element("tr", *cells, id=row.id, data_tags=" ".join(row.tags) or None)


def _number(is_number: bool) -> str | None:
    return "number" if is_number else None


def badge(sign: str, text: str, tone: str) -> Html:
    size = " short" if len(text) <= _SHORT else ""
    return element(
        "span", element("span", words(sign), aria_hidden="true"), words(f" {text}"), class_=f"badge {tone}{size}"
    )


class Anchors:
    """HTML IDs and links for the repository rows."""

    def __init__(self, labels: Iterable[str]) -> None:
        self._ids = {label: f"r{number}" for number, label in enumerate(labels, start=1)}

    def id(self, label: str) -> str:
        return self._ids[label]

    def link(self, label: str) -> Html:
        return element("a", foreign_path(label), href=f"#{self._ids[label]}")


def names_cell(labels: Sequence[str], anchors: Anchors) -> Cell:
    """Link to one repository, or show a collapsed list of several."""
    return _several(len(labels), [anchors.link(label) for label in labels[:MOST_NAMES]])


def where_cell(where: Sequence[Where], anchors: Anchors) -> Cell:
    """List repositories with their affected lock files."""
    by_label: dict[str, list[Where]] = {}
    for location in where:
        by_label.setdefault(location.label, []).append(location)
    return _several(len(by_label), [_places(label, by_label[label], anchors) for label in list(by_label)[:MOST_NAMES]])


def _places(label: str, places: Sequence[Where], anchors: Anchors) -> Html:
    paths = [
        element(
            "code",
            foreign_path(location.path if location.line is None else f"{location.path}:{location.line}"),
            class_="path",
        )
        for location in places[:_MOST_PATHS]
    ]
    if len(places) > _MOST_PATHS:
        paths.append(words(f"and {len(places) - _MOST_PATHS} more"))
    return together(anchors.link(label), *(together(words(" "), html) for html in paths))


def _several(count: int, names: Sequence[Html]) -> Cell:
    if count <= _FEW:
        return Cell(content=together(*names), sort=str(count), number=False)
    items = [element("li", name) for name in names]
    if count > len(names):
        items.append(element("li", words(f"and {count - len(names):,} more; see the JSON report")))
    summary = element("summary", words(amount(count, "repository", "repositories")))
    return Cell(content=element("details", summary, element("ul", *items)), sort=str(count))


def folded(summary: str, lines: Iterable[str]) -> Html:
    """Render a collapsed list, or nothing if it is empty."""
    items = [element("li", words(line)) for line in lines]
    return element("details", element("summary", words(summary)), element("ul", *items)) if items else NOTHING
