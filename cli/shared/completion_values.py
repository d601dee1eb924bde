"""Shell completion callbacks for option values."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from click import Context, Parameter
    from click.shell_completion import CompletionItem

    Completer = Callable[[Context, Parameter, str], list[CompletionItem]]
_SOURCES: Final = ("direct", "https://", "oci://", "plugin-cache:", "installed:")


def complete_sources(_context: Context, _parameter: Parameter, prefix: str) -> list[CompletionItem]:
    """Offer directories first, because bash discards the candidates that precede them."""
    return [*_complete_paths(prefix, "dir"), *_match_prefix(_SOURCES, prefix)]


def complete_platforms(_context: Context, _parameter: Parameter, prefix: str) -> list[CompletionItem]:
    """Offer the keywords, then platforms in order of popularity."""
    from lockwarden.core.values.platforms import POPULARITY

    return _match_prefix(("auto", "all", *POPULARITY), prefix)


def complete_providers(_context: Context, parameter: Parameter, prefix: str) -> list[CompletionItem]:
    """Offer the locked providers or, if none matches an argument, paths."""
    from lockwarden.cli.shared.locked_names import list_locked_names

    names = list_locked_names()
    types = [name.partition("/")[2] for name in names]
    providers = _match_prefix(names, prefix) or _match_prefix(dict.fromkeys(types), prefix)
    if not providers and parameter.name == "paths":
        return _complete_paths(prefix, "file")
    return providers


def complete_problem_codes(_context: Context, _parameter: Parameter, prefix: str) -> list[CompletionItem]:
    from lockwarden.core.values.problem_codes import ProblemCode

    return _match_prefix(sorted(code.value for code in ProblemCode), prefix)


def complete_themes(_context: Context, _parameter: Parameter, prefix: str) -> list[CompletionItem]:
    return _match_prefix(("auto", "dark", "light", "ansi-dark", "ansi-light"), prefix)


def complete_files(_context: Context, _parameter: Parameter, prefix: str) -> list[CompletionItem]:
    return _complete_paths(prefix, "file")


def build_report_completer(formats: Iterable[str]) -> Completer:
    """Complete the `FORMAT:` part of `--report`."""
    candidates = tuple(f"{name}:" for name in formats)
    return lambda _context, _parameter, prefix: _match_prefix(candidates, prefix)


def _complete_paths(prefix: str, kind: str) -> list[CompletionItem]:
    from click.shell_completion import CompletionItem

    return [CompletionItem(prefix, type=kind)]


def _match_prefix(candidates: Iterable[str], prefix: str) -> list[CompletionItem]:
    from click.shell_completion import CompletionItem

    return [CompletionItem(candidate) for candidate in candidates if candidate.startswith(prefix)]
