"""Export a review, including unsaved decisions."""

from pathlib import PurePath
from typing import Final

from lockwarden.core import __version__
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.values.errors import InputError

EXPORT_SUFFIXES: Final = (".md", ".json", ".html")


def export_review(result: RunResult, path: PurePath) -> bytes:
    """Render the review in the format that the file extension selects. Raises InputError if it is unsupported."""
    match path.suffix.lower():
        case ".md" | ".markdown":
            from lockwarden.core.reports.markdown.report import markdown_report

            text = markdown_report(result)
        case ".json":
            from lockwarden.core.reports.json.report import render_json_report

            text = render_json_report(result, version=__version__)
        case ".html" | ".htm":
            from lockwarden.core.reports.review_page import render_review_page

            text = render_review_page(result, version=__version__)
        case other:
            raise InputError(
                f"unsupported export format “{other or path.name}”",
                hint=f"use one of these file extensions: {', '.join(EXPORT_SUFFIXES)}",
            )
    return text.encode("utf-8", "backslashreplace")
