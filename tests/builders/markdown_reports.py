"""Parse a Markdown report as GitHub does."""

from collections.abc import Iterator

from markdown_it import MarkdownIt
from markdown_it.token import Token

GITHUB = MarkdownIt("gfm-like")


def iter_tokens(text: str) -> Iterator[Token]:
    for token in GITHUB.parse(text):
        yield token
        yield from token.children or ()
