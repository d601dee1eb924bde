"""Syntax tree nodes for lock files, with character offsets into the source."""

from msgspec import Struct

from lockwarden.core.terraform.lockfile.summaries import LockFileSummary


class TextNode(Struct, frozen=True):
    """A constant string. The range from `start` to `end` includes the quotes."""

    start: int
    end: int
    value: str


class Scalar(Struct, frozen=True):
    """A number or boolean, converted to a string."""

    start: int
    end: int
    value: str


class Null(Struct, frozen=True):
    """The value `null`."""

    start: int
    end: int


class ListElement(Struct, frozen=True):
    """A list element and the offset of its trailing comma, if any."""

    value: Expression
    comma: int | None


class ListNode(Struct, frozen=True):
    """A list literal. The range from `start` to `end` includes the brackets."""

    start: int
    end: int
    items: tuple[ListElement, ...]


class Group(Struct, frozen=True):
    start: int
    end: int
    inner: Expression


class ComputedNode(Struct, frozen=True):
    """An expression that is not constant or that Lockwarden does not evaluate."""

    start: int
    end: int
    summary: LockFileSummary
    message: str
    at: int
    """The offset of the unsupported part."""


type Expression = TextNode | Scalar | Null | ListNode | Group | ComputedNode


class Label(Struct, frozen=True):
    """A label of a block, quoted or bare."""

    start: int
    end: int
    value: str


class AttributeNode(Struct, frozen=True):
    """A line `name = value`."""

    name: str
    start: int
    value: Expression


class BlockNode(Struct, frozen=True):
    """A `type "label" { … }` block. `open` and `close` are the offsets of its braces."""

    type: str
    start: int
    labels: tuple[Label, ...]
    open: int
    close: int
    body: BodyNode
    complete: bool = True
    """False if a syntax error ended the block early. `close` is then the offset of the error."""


class BodyNode(Struct, frozen=True):
    """The items of a block or file, in order."""

    items: tuple[AttributeNode | BlockNode, ...]

    @property
    def attributes(self) -> tuple[AttributeNode, ...]:
        return tuple(item for item in self.items if isinstance(item, AttributeNode))

    @property
    def blocks(self) -> tuple[BlockNode, ...]:
        return tuple(item for item in self.items if isinstance(item, BlockNode))
