"""Quote the configuration lines that could not be read, without revealing their values."""

import re
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from lockwarden.core.reports.model.limits import shorten_source_line
from lockwarden.core.review.modules.model.listing import ModuleListing
from lockwarden.core.system.project_files import read_project_file
from lockwarden.core.values.errors import OwnFileError

_MAX_BYTES: Final = 1_000_000
_STRUCTURE: Final = re.compile(r'\s*(?:[\w-]+ += |[a-z_]+(?: +"[\w-]+")* +\{|[\]})])[\s\[\]{}(),="]*')
"""An argument name, block header or closing bracket. The rest of a line may be a secret."""


def read_error_lines(listings: Iterable[ModuleListing]) -> dict[tuple[str, int], str]:
    """Return the line to quote for each problem, by path and line number. It is empty if none of it is safe."""
    locations = {(problem.path, problem.line) for listing in listings for problem in listing.problems if problem.line}
    return {(path, number): _hide_values(_read_line(path, number)) for path, number in locations}


def _read_line(path: str, number: int) -> str:
    try:
        data = read_project_file(Path(path), name=path, limit=_MAX_BYTES, error=OwnFileError) or b""
    except OwnFileError:
        return ""
    return b"".join(data.split(b"\n", number)[number - 1 : number]).decode(errors="replace").rstrip()


def _hide_values(line: str) -> str:
    match = _STRUCTURE.match(line)
    if match is None:
        return ""
    return shorten_source_line(line if match[0] == line else f"{match[0]}…")
