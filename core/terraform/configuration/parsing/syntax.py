"""A minimal HCL syntax tree: bodies, blocks and constant values."""

from dataclasses import dataclass, field

from msgspec import Struct


class Text(Struct, frozen=True):
    """A constant string."""

    value: str


class Reference(Struct, frozen=True):
    """The leading names of a traversal, such as `aws.west`."""

    names: tuple[str, ...]


class Table(Struct, frozen=True):
    """An object constructor. Computed keys are None, and keys may repeat."""

    entries: tuple[tuple[str | None, Value], ...]


class Computed(Struct, frozen=True):
    """Any other expression."""


type Span = tuple[int, int]
"""Start and end character offsets, including any quotes."""
type Value = Text | Reference | Table | Computed
COMPUTED = Computed()


@dataclass(frozen=True, slots=True)
class Attribute:
    """A `name = value` pair. Equality ignores its location."""

    name: str
    value: Value
    line: int = field(default=0, compare=False)
    span: Span | None = field(default=None, compare=False)
    """The location of the value, if it is a constant string."""
    expression: str = field(default="", compare=False, repr=False)
    """The source text of the value. Empty in JSON."""


@dataclass(frozen=True, slots=True)
class Block:
    """A `type "label" { … }` block. Equality ignores its location."""

    type: str
    labels: tuple[str, ...]
    body: Body
    line: int = field(default=0, compare=False)
    """The first line, or in JSON the line of the last label."""


class Body(Struct, frozen=True):
    """The contents of a block or file, in source order."""

    attributes: tuple[Attribute, ...] = ()
    blocks: tuple[Block, ...] = ()
    conflict_line: int = 0
    """In the body of a file that parses in spite of a merge conflict, the line of the first marker."""

    def get_attribute(self, name: str) -> Attribute | None:
        return next((attribute for attribute in self.attributes if attribute.name == name), None)

    def get_values(self, name: str) -> tuple[Value, ...]:
        return tuple(attribute.value for attribute in self.attributes if attribute.name == name)

    def get_blocks(self, *types: str) -> tuple[Block, ...]:
        return tuple(block for block in self.blocks if block.type in types)


class SourceFile(Struct, frozen=True, kw_only=True):
    """A parsed file of a module."""

    body: Body
    path: str = ""
    line_offset: int = 0
    """For generated configuration, the number of lines before it in `path`."""
    is_generated: bool = False
    is_generated_once: bool = False
    """Whether Terragrunt keeps the file of an earlier run."""
    override: bool = False
    test: bool = False
    """Whether this is a test file. `init` also installs the providers that tests need."""


class UnreadableProblem(Exception):  # noqa: N818
    """A configuration is unreadable, invalid or uses unsupported syntax."""

    def __init__(self, message: str, *, line: int = 0) -> None:
        super().__init__(f"line {line}: {message}" if line else message)
        self.message = message
        self.line = line
        """1-based, or 0 if the problem concerns the whole file."""


class ParserLimitProblem(UnreadableProblem):
    """A file exceeds a limit of Lockwarden's parser. The clients may well accept it."""
