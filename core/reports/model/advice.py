"""Give the same advice once, however many providers and roots need it."""

import re
from collections.abc import Hashable, Iterable
from typing import Final

from lockwarden.core.reports.model.findings import Finding

_PLATFORM_OPTIONS: Final = re.compile(r"(?: --platform [a-z0-9_]+)+")


def identify_remedy(finding: Finding) -> Hashable:
    """Return a key that is equal if one command solves both findings. It can name the platforms of both."""
    return finding.code, finding.severity, _PLATFORM_OPTIONS.sub(" --platform", finding.hint)


def merge_hints(hints: Iterable[str]) -> str:
    """Combine the hints of findings with the same remedy."""
    first, *others = dict.fromkeys(hints)
    if not others:
        return first
    platforms = list_named_platforms((first, *others))
    return _PLATFORM_OPTIONS.sub("".join(f" --platform {platform}" for platform in platforms), first)


def list_named_platforms(hints: Iterable[str]) -> list[str]:
    options = (match[0] for hint in hints for match in _PLATFORM_OPTIONS.finditer(hint))
    return list(dict.fromkeys(platform for text in options for platform in text.split()[1::2]))
