"""Estimate which directories a configuration reads, without parsing it. The estimate is never too small."""

import os
import re
from pathlib import Path
from typing import Final

from lockwarden.core.system.safe_open import read_regular_file
from lockwarden.core.system.watching import note_directory, note_file
from lockwarden.core.terraform.configuration.parsing.names import TESTS
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME

_SOURCE: Final = re.compile(
    rb'source(?<!resource)\b(?!\s*=\s*"[A-Za-z0-9][^"$%]*+")(?:\s*=\s*"(\.\.?/[\w./-]*)"[ \t]*[\r\n}#])?'
)
"""Any `source`, except a constant that starts like a remote address. The group is set for a plain local path."""
_MODULE_BLOCK: Final = re.compile(rb'module\s++[\w"\x80-\xff-]++\s*+\{')
_COMPUTED_VERSION: Final = re.compile(rb'version(?<![\w.]version)\s*+=\s*+(?!"[^"$%]*+"[ \t]*+[\r\n}#,])')
_MAX_SCANNED_BYTES: Final = 1024 * 1024
_MAX_DIRECTORIES: Final = 500


class CallScanner:
    """Scans each directory once. Blocks, and never raises."""

    def __init__(self) -> None:
        self._calls: dict[str, list[str] | None] = {}
        self._real_paths: dict[str, str] = {}

    def estimate_called(self, root: Path, within: Path) -> set[str] | None:
        """Return the directories that a root may call, directly or not. Return None if only parsing can tell."""
        called: set[str] = set()
        top = os.path.join(within, "")  # noqa: PTH118 - pathlib would double the cost of a scan
        pending = [str(root)]
        while pending:
            calls = self._scan(pending.pop())
            if calls is None or len(called) > _MAX_DIRECTORIES:
                return None
            for path in calls:
                if path not in self._real_paths:
                    self._real_paths[path] = os.path.realpath(path)
                real_path = self._real_paths[path]
                if real_path not in called and f"{real_path}/".startswith(top):
                    pending.append(real_path)
                called.update((path, real_path))
        return called

    def _scan(self, directory: str) -> list[str] | None:
        if directory not in self._calls:
            try:
                self._calls[directory] = _scan_directory(directory)
            except FileNotFoundError, NotADirectoryError:
                self._calls[directory] = []
            except OSError:
                self._calls[directory] = None
        return self._calls[directory]


def _scan_directory(directory: str) -> list[str] | None:
    calls = []
    note_directory(directory)
    for name in os.listdir(directory):  # noqa: PTH208 - only names are needed
        # Tests, Terragrunt, stacks and JSON refer to directories in other ways.
        if name == TESTS or (name.endswith((".hcl", ".json")) and name != LOCK_FILE_NAME):
            return None
        if not name.endswith((".tf", ".tofu")):
            continue
        path = f"{directory}/{name}"
        note_file(path)
        data = read_regular_file(path, follow=False, max_bytes=_MAX_SCANNED_BYTES)
        if data is None or len(data) == _MAX_SCANNED_BYTES:
            return None
        # A computed `version` of a module can come from any file.
        if _COMPUTED_VERSION.search(data) and _MODULE_BLOCK.search(data):
            return None
        for source in _SOURCE.findall(data):
            if not source:
                return None
            calls.append(os.path.normpath(f"{directory}/{source.decode()}"))
    return calls
