"""Shell completion callbacks for option values."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from click import Context, Parameter
    from click.shell_completion import CompletionItem

    Offer = Callable[[Context, Parameter, str], list[CompletionItem]]
_SOURCES: Final = ("direct", "https://", "oci://", "plugin-cache:", "installed:")


def sources(_context: Context, _parameter: Parameter, begun: str) -> list[CompletionItem]:
    """Offer directories first, because bash discards the candidates that precede them."""
    return [*_paths(begun, "dir"), *_beginning(_SOURCES, begun)]


def platforms(_context: Context, _parameter: Parameter, begun: str) -> list[CompletionItem]:
    """Offer the keywords, then platforms in order of popularity."""
    from lockwarden.core.values.platforms import POPULARITY

    return _beginning(("auto", "all", *POPULARITY), begun)


def themes(_context: Context, _parameter: Parameter, begun: str) -> list[CompletionItem]:
    return _beginning(("auto", "dark", "light", "ansi-dark", "ansi-light"), begun)


def files(_context: Context, _parameter: Parameter, begun: str) -> list[CompletionItem]:
    return _paths(begun, "file")


def report_forms(forms: Iterable[str]) -> Offer:
    """Complete the `FORMAT:` part of `--report`."""
    candidates = tuple(f"{name}:" for name in forms)
    return lambda _context, _parameter, prefix: _beginning(candidates, prefix)


def _paths(begun: str, kind: str) -> list[CompletionItem]:
    from click.shell_completion import CompletionItem

    return [CompletionItem(begun, type=kind)]


def _beginning(words: Iterable[str], begun: str) -> list[CompletionItem]:
    from click.shell_completion import CompletionItem

    return [CompletionItem(candidate) for candidate in words if candidate.startswith(begun)]
