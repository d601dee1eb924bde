"""Cross-checks the lock file parser against an independent parser.

A file in the exact format that `init` writes is re-read with regular expressions, and any other file with python-hcl2.
If the parsers disagree on a block, argument or value, the file is rejected. python-hcl2 needs over a second per
megabyte, so unambiguous repetition is removed from large files first.
"""

import re
from itertools import zip_longest
from typing import Any, Final

from lockwarden.core.terraform.lockfile.grammar import SyntaxTree, read_tree
from lockwarden.core.terraform.lockfile.positions import Lines
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.terraform.lockfile.summaries import LockFileSummary
from lockwarden.core.terraform.lockfile.syntax import AttributeNode, BlockNode, Expression, ListNode
from lockwarden.core.values import Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.text.encoding import BYTE_ORDER_MARK

FULL_SIZE: Final = 256 * 1024
"""Files up to this many characters (a few hundred providers) are cross-checked without shortening."""
MAX_SIZE: Final = 4 * 1024 * 1024
"""Maximum number of characters after shortening."""
MAX_WORDS: Final = 250_000
"""Maximum tokens after shortening, which takes a few seconds. 5,000 providers with 30 hashes have 150,000."""
MAX_MODULE_SIZE: Final = 16 * 1024
"""Maximum characters in `module` blocks, which `init` never writes and which may contain any expression."""

_HASH_LINE: Final = r'[ \t]*"[A-Za-z0-9+/=:]{1,128}",[ \t]*\r?\n'
_HASH_LINES: Final = re.compile(rf"^((?:{_HASH_LINE}){{2}})(?:{_HASH_LINE})+", re.MULTILINE)
_NO_VALUES: Final = ("", "new_line_or_comment")
_BLANK_LINES: Final = re.compile(r"(\n)(?>[ \t]*+\r?\n)++")
_SPACE: Final = re.compile(r"\s+")
_ESCAPED: Final = re.compile(r"(\$\$|%%)\{")


type PlainShape = "tuple[str | PlainShape, ...]"
"""A parser-independent item without whitespace: (name, value) or (block type, labels, items)."""
_STRING: Final = r'"[A-Za-z0-9+/=:._,<>!~ -]{1,1000}"'
_HASH: Final = r'    ("[A-Za-z0-9+/=:]{1,128}"),\n'
_HEADER: Final = re.compile(r"(?>#[ -~]{0,1000}\n)*+")
_BLOCK: Final = re.compile(
    rf"\nprovider ({_STRING}) \{{\n"
    rf"  version +=[ ]({_STRING})\n"
    rf"(?:  constraints = ({_STRING})\n)?"
    rf"(?:  hashes = \[\n((?:{_HASH})+)  \]\n)?"
    r"\}(?:\n|\Z)"  # Editors often drop the last newline, and loading python-hcl2 takes longer than a whole check.
)
_HASHES: Final = re.compile(_HASH)


def cross_check_parse(text: str, tree: SyntaxTree, second_reader: SecondReader) -> Diagnostic | None:
    """Return a diagnostic unless a second parser agrees with `tree`, which must be free of errors."""
    canonical = parse_canonical_blocks(text)
    if canonical is not None:
        return _compare_parses(text, text, tree, tree, canonical)
    stripped = without_comments(text, tree.comments)
    variants = [text, stripped]
    if len(text) > FULL_SIZE:
        stripped = _shorten(stripped)
        variants = [stripped]
    stripped_tree = tree if stripped is text else read_tree(stripped)
    if len(stripped) > MAX_SIZE or stripped_tree.words > MAX_WORDS:
        return _build_diagnostic(
            1, "the file is too large for python-hcl2 unless it is formatted the way `init` writes it"
        )
    modules = [block for block in tree.body.blocks if block.type == "module"]
    if sum(block.close - block.start for block in modules) > MAX_MODULE_SIZE:
        line = Lines.of(text).get_line(modules[0].start)
        return _build_diagnostic(line, f"the `module` blocks exceed the limit of {MAX_MODULE_SIZE} characters")
    reference = _parse_with_hcl2(variants, second_reader)
    if reference is None:
        return _build_diagnostic(1, "python-hcl2 rejects syntax that Lockwarden's own parser accepts")
    return _compare_parses(text, stripped, tree, stripped_tree, reference)


def _compare_parses(
    text: str, stripped: str, tree: SyntaxTree, stripped_tree: SyntaxTree, reference: list[PlainShape]
) -> Diagnostic | None:
    """Report the first difference between `stripped_tree` and `reference`, at its line in the original text."""
    index = _find_first_difference([_normalise_item(stripped, item) for item in stripped_tree.body.items], reference)
    if index is None:
        return None
    items = tree.body.items[index : index + 1]
    line = Lines.of(text).get_line(items[0].start if items else len(text))
    return _build_diagnostic(line, "python-hcl2 and Lockwarden's own parser read this block differently")


def _parse_with_hcl2(variants: list[str], second_reader: SecondReader) -> list[PlainShape] | None:
    """Parse the first variant that python-hcl2 accepts. It allows comments in fewer positions than HCL does."""
    from lark.exceptions import LarkError

    for variant in variants:
        try:
            tree = second_reader.tree(_mask_template_escapes(variant).removeprefix(BYTE_ORDER_MARK))
        except LarkError, RecursionError:
            continue
        return _normalise_hcl2_body(tree.children[0])
    return None


def _find_first_difference(ours: list[PlainShape], theirs: list[PlainShape]) -> int | None:
    pairs = zip_longest(ours, theirs)
    return next((index for index, (left, right) in enumerate(pairs) if left != right), None)


def _shorten(text: str) -> str:
    """Remove blank lines and all but the first two of consecutive plain hash lines.

    Further hash lines leave both parsers in the same state as the second, so they cannot affect how the rest is parsed.
    """
    return _BLANK_LINES.sub(r"\1", _HASH_LINES.sub(r"\1", text))


def without_comments(text: str, comments: tuple[tuple[int, int], ...]) -> str:
    """Replace each comment with a space, keeping the line ending after it."""
    if not comments:
        return text
    pieces: list[str] = []
    position = 0
    for start, end in comments:
        pieces += (text[position:start], " ")
        position = end
    return "".join((*pieces, text[position:]))


def _mask_template_escapes(text: str) -> str:
    """Mask `$${` and `%%{`, after which python-hcl2 wrongly reads on to the next brace."""
    return _ESCAPED.sub(r"\1_", text)


def _normalise_item(text: str, item: AttributeNode | BlockNode) -> PlainShape:
    if isinstance(item, AttributeNode):
        return (item.name, _normalise_value(text, item.value))
    labels = tuple(_normalise_source(text[label.start : label.end]) for label in item.labels)
    return (item.type, labels, tuple(_normalise_item(text, inner) for inner in item.body.items))


def _normalise_value(text: str, value: Expression) -> str | PlainShape:
    if isinstance(value, ListNode):
        return tuple(_normalise_source(text[item.value.start : item.value.end]) for item in value.items)
    return _normalise_source(text[value.start : value.end])


def _normalise_hcl2_body(body: Any) -> list[PlainShape]:
    return [_normalise_hcl2_item(item) for item in body.children if item.data != "new_line_or_comment"]


def _normalise_hcl2_item(item: Any) -> PlainShape:
    parts = [child for child in item.children if getattr(child, "data", "") != "new_line_or_comment"]
    if item.data == "attribute":
        return (_join_hcl2_tokens(parts[0]), _normalise_hcl2_value(parts[-1]))
    content = next(part for part in parts if getattr(part, "data", "") == "body")
    head = [_join_hcl2_tokens(part) for part in parts[: parts.index(content)] if getattr(part, "data", "")]
    return (head[0], tuple(head[1:]), tuple(_normalise_hcl2_body(content)))


def _normalise_hcl2_value(node: Any) -> str | PlainShape:
    inner = node.children[0] if node.data == "expr_term" else node
    if getattr(inner, "data", "") != "tuple" or len(node.children) > 1:
        return _join_hcl2_tokens(node)
    return tuple(_join_hcl2_tokens(child) for child in inner.children if getattr(child, "data", "") not in _NO_VALUES)


def _join_hcl2_tokens(node: Any) -> str:
    """Join the tokens under a node. Iterates because the tree may be deeper than Python's recursion limit."""
    tokens: list[str] = []
    pending = [node]
    while pending:
        current = pending.pop()
        if hasattr(current, "children"):
            pending += reversed(current.children)
        elif current is not None and current.type != "NL_OR_COMMENT":
            tokens.append(str(current))
    return _normalise_source("".join(tokens))


def _normalise_source(source: str) -> str:
    return _mask_template_escapes(_SPACE.sub("", source))


def _build_diagnostic(line: int, reason: str) -> Diagnostic:
    return Diagnostic(
        severity=Severity.ERROR,
        summary=LockFileSummary.CANNOT_BE_CONFIRMED,
        message=f"cannot cross-check the lock file with a second HCL parser: {reason}",
        line=line,
        hint="reformat the lock file the way `terraform init` or `tofu init` writes it, or regenerate it",
    )


def parse_canonical_blocks(text: str) -> list[PlainShape] | None:
    """Parse text in the exact format that `init` writes. Returns None for any other text."""
    header = _HEADER.match(text)
    offset = 0 if header is None else header.end()
    blocks: list[PlainShape] = []
    while offset < len(text):
        block = _BLOCK.match(text, offset)
        if block is None:
            return None
        label, version, constraints, hashes, _ = block.groups()
        items: list[PlainShape] = [("version", _remove_spaces(version))]
        if constraints is not None:
            items.append(("constraints", _remove_spaces(constraints)))
        if hashes is not None:
            items.append(("hashes", tuple(_HASHES.findall(hashes))))
        blocks.append(("provider", (label,), tuple(items)))
        offset = block.end()
    return blocks


def _remove_spaces(string: str) -> str:
    return string.replace(" ", "")
