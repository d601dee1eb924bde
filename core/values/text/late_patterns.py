"""Lazily compiled regular expressions. Most commands use only a few, so this shortens startup."""

import re
from collections.abc import Callable, Iterator
from functools import cached_property


class LazyPattern[Text: (str, bytes)]:
    """A subset of `re.Pattern` that compiles on first use. An invalid pattern raises only then."""

    _text: Text

    def __init__(self, pattern: Text, flags: int = 0) -> None:
        self._text = pattern
        self._flags = flags

    @cached_property
    def _compiled(self) -> re.Pattern[Text]:
        return re.compile(self._text, self._flags)

    def match(self, text: Text, position: int = 0) -> re.Match[Text] | None:
        return self._compiled.match(text, position)

    def fullmatch(self, text: Text) -> re.Match[Text] | None:
        return self._compiled.fullmatch(text)

    def search(self, text: Text) -> re.Match[Text] | None:
        return self._compiled.search(text)

    def finditer(self, text: Text) -> Iterator[re.Match[Text]]:
        return self._compiled.finditer(text)

    def sub(self, replacement: Text | Callable[[re.Match[Text]], Text], text: Text) -> Text:
        return self._compiled.sub(replacement, text)
