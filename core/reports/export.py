"""Export a review, including unsaved decisions."""

from __future__ import annotations

from pathlib import PurePath
from typing import Final

from lockwarden.core import __version__
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.values.errors import InputError

ENDINGS: Final = (".md", ".json", ".html")


def exported(result: RunResult, path: PurePath) -> bytes:
    """Render the review in the format that the file extension selects. Raises InputError if it is unsupported."""
    match path.suffix.lower():
        case ".md" | ".markdown":
            from lockwarden.core.reports.markdown.report import markdown_report

            text = markdown_report(result)
        case ".json":
            from lockwarden.core.reports.json.report import json_report

            text = json_report(result, version=__version__)
        case ".html" | ".htm":
            from lockwarden.core.reports.review_page import review_page

            text = review_page(result, version=__version__)
        case other:
            raise InputError(
                f"unsupported export format “{other or path.name}”",
                hint=f"use one of these file extensions: {', '.join(ENDINGS)}",
            )
    return text.encode("utf-8", "backslashreplace")
