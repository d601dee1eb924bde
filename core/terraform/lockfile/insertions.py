"""Inserts hashes into a provider block, matching its existing formatting."""

from bisect import bisect_left
from collections.abc import Iterable

from lockwarden.core.terraform.lockfile.layout import Layout, Replacement, find_hashes_argument
from lockwarden.core.terraform.lockfile.literals import quote_literal
from lockwarden.core.terraform.lockfile.syntax import BlockNode, Expression, Group, ListElement, ListNode, TextNode


def plan_insertions(layout: Layout, block: BlockNode, new: Iterable[str]) -> list[Replacement]:
    """Plan the insertion of hashes into a block. They must not already be present."""
    hashes = sorted(new)
    argument = find_hashes_argument(block)
    return _insert_sorted(layout, argument[1], hashes) if argument else _insert_attribute(layout, block, hashes)


def get_hash_text(value: Expression) -> str:
    """Return the string value of an element in a valid `hashes` list."""
    while isinstance(value, Group):
        value = value.inner
    return value.value if isinstance(value, TextNode) else ""


def _insert_sorted(layout: Layout, hash_list: ListNode, hashes: list[str]) -> list[Replacement]:
    """Insert each hash before the first element that sorts after it."""
    present = [get_hash_text(item.value) for item in hash_list.items]
    changes: list[Replacement] = []
    index = 0
    while hashes:
        while index < len(present) and present[index] < hashes[0]:
            index += 1
        count = len(hashes) if index == len(present) else bisect_left(hashes, present[index])
        changes += _insert_at(layout, hash_list, index, hashes[:count])
        hashes = hashes[count:]
    return changes


def _insert_at(layout: Layout, hash_list: ListNode, index: int, group: list[str]) -> list[Replacement]:
    """Insert hashes after the first `index` elements."""
    last = hash_list.items[index - 1] if index else None
    anchor = item_end(last) if last else hash_list.start + 1
    lacks_comma = last is not None and last.comma is None
    line = layout.next_line(anchor)
    if line is None:
        return [Replacement(anchor, anchor, _format_inline(layout, anchor, group, lacks_comma=lacks_comma))]
    newline, indent = layout.line_end, _detect_element_indent(layout, hash_list)
    lines = [f"{indent}{quote_literal(text)},{newline}" for text in group]
    if not lacks_comma:
        return [Replacement(line, line, "".join(lines))]
    lines[-1] = f"{indent}{quote_literal(group[-1])}{newline}"
    return [Replacement(anchor, anchor, ","), Replacement(line, line, "".join(lines))]


def item_end(item: ListElement) -> int:
    """Return the end offset of an element, including its comma."""
    return item.value.end if item.comma is None else item.comma + 1


def _format_inline(layout: Layout, anchor: int, group: list[str], *, lacks_comma: bool) -> str:
    literals = [quote_literal(text) for text in group]
    if lacks_comma:
        return "".join(f", {literal}" for literal in literals)
    if layout.text[anchor] != '"':
        return "".join(f" {literal}," for literal in literals)
    return (
        "".join(f"{literal}, " for literal in literals)
        if layout.text[anchor - 1] == "["
        else "".join(f"{literal}," for literal in literals)
    )


def _detect_element_indent(layout: Layout, hash_list: ListNode) -> str:
    for item in hash_list.items:
        if layout.starts_line(item.value.start):
            return layout.indentation(item.value.start)
    indent = layout.indentation(hash_list.start)
    return indent + _detect_indent_step(indent)


def _detect_indent_step(indent: str) -> str:
    return "\t" if "\t" in indent else "  "


def _insert_attribute(layout: Layout, block: BlockNode, hashes: list[str]) -> list[Replacement]:
    last = block.body.attributes[-1]
    line = layout.next_line(last.value.end, across_lines=True)
    if line is None or line > block.close:
        return _expand_block(layout, block, hashes)
    indent = layout.indentation(last.start)
    return [Replacement(line, line, _format_attribute(hashes, indent, layout.line_end))]


def _format_attribute(hashes: list[str], indent: str, newline: str) -> str:
    inner = indent + _detect_indent_step(indent)
    lines = [f"{indent}hashes = [", *(f"{inner}{quote_literal(text)}," for text in hashes), f"{indent}]"]
    return "".join(line + newline for line in lines)


def _expand_block(layout: Layout, block: BlockNode, hashes: list[str]) -> list[Replacement]:
    """Expand a single-line block, which allows only one argument, and add `hashes`."""
    newline = layout.line_end
    outer = layout.indentation(block.start)
    inner = outer + _detect_indent_step(outer)
    first = layout.skip_blanks(block.open + 1)
    last = layout.before_blanks(block.close)
    return [
        Replacement(block.open + 1, first, newline + inner),
        Replacement(last, block.close, newline + _format_attribute(hashes, inner, newline) + outer),
    ]
