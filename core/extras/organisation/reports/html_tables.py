"""HTML table building blocks. The page's script adds sorting and filtering."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from msgspec import Struct

from lockwarden.core.extras.organisation.reports.shared_findings import RepositoryLocation
from lockwarden.core.reports.html_text import (
    EMPTY_HTML,
    Html,
    build_element,
    escape_html,
    join_html,
    render_untrusted_path,
)
from lockwarden.core.values.text.amounts import format_count

MAX_CELL_REPOSITORIES: Final = 2_000
_MAX_PATHS: Final = 20
_MAX_UNWRAPPED_BADGE: Final = 28
_MAX_UNCOLLAPSED: Final = 1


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


class Row(Struct, frozen=True, kw_only=True):
    """A table row. `tags` lists the filters that it matches."""

    cells: tuple[Cell, ...]
    tags: tuple[str, ...] = ()
    id: str | None = None


class TableBudget:
    """The bytes remaining for all tables on the page."""

    def __init__(self, left: int) -> None:
        self.left = left

    def take(self, part: Html) -> bool:
        """Count `part` against the budget and return whether it fits."""
        self.left -= len(part.encode("utf-8", "replace"))
        return self.left >= 0


def render_address(name: str) -> Html:
    """Render a full or abbreviated provider address that can wrap after each slash."""
    *host, namespace, type_ = name.split("/")
    parts = [build_element("span", escape_html(f"{host[0]}/"), class_="host"), build_element("wbr")] if host else []
    parts += [escape_html(f"{namespace}/"), build_element("wbr"), escape_html(type_)]
    return build_element("code", build_element("bdi", *parts), class_="address")


def build_number_cell(value: int) -> Cell:
    """Build a numeric cell. Zero is dimmed."""
    return Cell(
        content=escape_html(f"{value:,}") if value else build_element("span", escape_html("0"), class_="nil"),
        sort=str(value),
        number=True,
    )


def render_html_table(
    name: str,
    title: str,
    caption: str,
    columns: Sequence[HtmlColumn],
    rows: Iterable[Row],
    budget: TableBudget,
    *,
    choices: Mapping[str, str] | None = None,
    empty: str,
) -> Html:
    """Render a section with one table. Rows that exceed the budget are omitted and counted."""
    heading = build_element("h2", escape_html(title), id=name)
    body, omitted = [], 0
    for row in rows:
        rendered = _render_row(row)
        if omitted or not budget.take(rendered):
            omitted += 1
        else:
            body.append(rendered)
    if not body and not omitted:
        return build_element("section", heading, build_element("p", escape_html(empty), class_="empty"))
    head = build_element("tr", *(_render_heading(column) for column in columns))
    notice = EMPTY_HTML
    if omitted:
        notice = build_element(
            "p",
            escape_html(f"{format_count(omitted, 'more row')} omitted to limit the page size. See the JSON report."),
        )
    filters = None if not choices else "|".join(f"{tag}={text}" for tag, text in choices.items())
    table_element = build_element(
        "table",
        build_element("caption", escape_html(caption)),
        build_element("thead", head),
        build_element("tbody", *body),
        data_choices=filters,
        data_name=title.lower(),
    )
    region = build_element("div", table_element, class_="scroll", role="region", aria_labelledby=name, tabindex="0")
    return build_element("section", heading, region, notice)


def _render_heading(column: HtmlColumn) -> Html:
    return build_element(
        "th",
        escape_html(column.head),
        scope="col",
        data_kind="number" if column.number else "text",
        class_=_get_cell_class(column.number),
    )


def _render_row(row: Row) -> Html:
    cells = (
        build_element("th", cell.content, scope="row", data_sort=cell.sort)
        if cell.head
        else build_element("td", cell.content, data_sort=cell.sort, class_=_get_cell_class(cell.number))
        for cell in row.cells
    )
    return build_element("tr", *cells, id=row.id, data_tags=" ".join(row.tags) or None)


def _get_cell_class(is_number: bool) -> str | None:
    return "number" if is_number else None


def render_badge(glyph: str, text: str, tone: str) -> Html:
    size = " short" if len(text) <= _MAX_UNWRAPPED_BADGE else ""
    return build_element(
        "span",
        build_element("span", escape_html(glyph), aria_hidden="true"),
        escape_html(f" {text}"),
        class_=f"badge {tone}{size}",
    )


class Anchors:
    """HTML IDs and links for the repository rows."""

    def __init__(self, labels: Iterable[str]) -> None:
        self._ids = {label: f"r{number}" for number, label in enumerate(labels, start=1)}

    def id(self, label: str) -> str:
        return self._ids[label]

    def link(self, label: str) -> Html:
        return build_element("a", render_untrusted_path(label), href=f"#{self._ids[label]}")


def build_repositories_cell(labels: Sequence[str], anchors: Anchors) -> Cell:
    """Link to one repository, or show a collapsed list of several."""
    return _build_list_cell(len(labels), [anchors.link(label) for label in labels[:MAX_CELL_REPOSITORIES]])


def build_locations_cell(locations: Sequence[RepositoryLocation], anchors: Anchors) -> Cell:
    """List repositories with their affected lock files."""
    by_label: dict[str, list[RepositoryLocation]] = {}
    for location in locations:
        by_label.setdefault(location.label, []).append(location)
    return _build_list_cell(
        len(by_label),
        [_render_locations(label, by_label[label], anchors) for label in list(by_label)[:MAX_CELL_REPOSITORIES]],
    )


def _render_locations(label: str, locations: Sequence[RepositoryLocation], anchors: Anchors) -> Html:
    paths = [
        build_element(
            "code",
            render_untrusted_path(location.path if location.line is None else f"{location.path}:{location.line}"),
            class_="path",
        )
        for location in locations[:_MAX_PATHS]
    ]
    if len(locations) > _MAX_PATHS:
        paths.append(escape_html(f"and {len(locations) - _MAX_PATHS} more"))
    return join_html(anchors.link(label), *(join_html(escape_html(" "), html) for html in paths))


def _build_list_cell(count: int, names: Sequence[Html]) -> Cell:
    if count <= _MAX_UNCOLLAPSED:
        return Cell(content=join_html(*names), sort=str(count), number=False)
    items = [build_element("li", name) for name in names]
    if count > len(names):
        items.append(build_element("li", escape_html(f"and {count - len(names):,} more; see the JSON report")))
    summary = build_element("summary", escape_html(format_count(count, "repository", "repositories")))
    return Cell(content=build_element("details", summary, build_element("ul", *items)), sort=str(count))


def render_collapsed(summary: str, lines: Iterable[str]) -> Html:
    """Render a collapsed list, or nothing if it is empty."""
    items = [build_element("li", escape_html(line)) for line in lines]
    return (
        build_element("details", build_element("summary", escape_html(summary)), build_element("ul", *items))
        if items
        else EMPTY_HTML
    )
