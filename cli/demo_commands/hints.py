"""Add `demo` to the commands in a demo command's output. Otherwise a pasted `fix` would change the user's files.

The output streams are filtered, so that no rule or report needs to know about the demo.
"""

import contextlib
import re
import sys
from collections.abc import Callable, Collection, Iterator
from typing import Final, TextIO, cast

from lockwarden.cli.demo_commands.names import DEMO_COMMANDS

_QUOTED_COMMAND: Final = re.compile(r"`lockwarden(?P<arguments>\s[^`]+)`")


@contextlib.contextmanager
def point_hints_at_demo(prefix: str, roots: Collection[str]) -> Iterator[None]:
    """`prefix` is `demo`, with the option that selects the repository."""

    def rewrite(command: re.Match[str]) -> str:
        arguments = command["arguments"]
        words = arguments.split()
        if words and words[0] in DEMO_COMMANDS:
            return f"`lockwarden {prefix}{arguments}`"
        # The demo's TUI takes no paths, and opens every root.
        if _opens_tui(words, roots):
            return f"`lockwarden {prefix}`"
        return command[0]

    def wrap(stream: TextIO | None) -> TextIO | None:
        if stream is None:  # The process was started with the stream closed.
            return None
        return cast("TextIO", _RewritingStream(stream, rewrite))

    with contextlib.redirect_stdout(wrap(sys.stdout)), contextlib.redirect_stderr(wrap(sys.stderr)):
        yield


def _opens_tui(words: list[str], roots: Collection[str]) -> bool:
    if words in ([], ["--help"], ["--version"]):
        return False
    return words[0] in roots or words[0].startswith("-")


class _RewritingStream:
    """Rewrites the quoted commands in each write, and leaves everything else to `stream`."""

    def __init__(self, stream: TextIO, rewrite: Callable[[re.Match[str]], str]) -> None:
        self._stream = stream
        self._rewrite = rewrite

    def write(self, text: str) -> int:
        self._stream.write(_QUOTED_COMMAND.sub(self._rewrite, text))
        return len(text)

    def __getattr__(self, name: str) -> object:
        return getattr(self._stream, name)
