"""Suggestions for misspelled platform names."""

import re
from typing import Final

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.values import Platform
from lockwarden.core.values.platforms import POPULARITY

_OS_ALIASES: Final = {
    **dict.fromkeys(("macos", "macosx", "mac", "osx", "apple"), "darwin"),
    **dict.fromkeys(("win", "win32", "win64"), "windows"),
    **dict.fromkeys(("ubuntu", "debian", "alpine"), "linux"),
}
_ARCH_ALIASES: Final = {
    **dict.fromkeys(("x86_64", "x64", "intel"), "amd64"),
    **dict.fromkeys(("aarch64", "silicon"), "arm64"),
    **dict.fromkeys(("x86", "i386", "i686"), "386"),
}


def _apply_aliases(text: str) -> str:
    os_name, _, arch = re.sub(r"[-/ ]", "_", text.lower()).partition("_")
    return f"{_OS_ALIASES.get(os_name, os_name)}_{_ARCH_ALIASES.get(arch, arch)}"


def translate_platform(text: str) -> str:
    """Return Go's name for a common platform in another spelling, such as `linux/x86_64`, or an empty string."""
    name = _apply_aliases(text)
    return name if name in POPULARITY else ""


def suggest_platform(platform: Platform, audit: Audit | None) -> str:
    """Return a similar platform name, or an empty string if there is none or `platform` is already known.

    This is only a suggestion: a platform may exist although no queried source lists it.
    """
    results = () if audit is None else audit.source_answers
    listed = frozenset[Platform]().union(*(result.platforms or () for result in results))
    if platform in listed or str(platform) in POPULARITY:
        return ""
    from difflib import get_close_matches

    matches = get_close_matches(_apply_aliases(str(platform)), sorted({*map(str, listed), *POPULARITY}), n=1)
    return "".join(matches)
