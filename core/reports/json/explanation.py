"""The JSON explanation of one provider's verdicts, `lockwarden.explanation/1`."""

from collections.abc import Mapping, Sequence
from typing import Literal

from msgspec import Struct

from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import ToolJson
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProviderAddress


class ExplainedFileJson(Struct, frozen=True, kw_only=True):
    """The explanation for one lock file."""

    path: str
    lines: list[str]
    """Text for display, whose wording may change. Indentation shows nesting, and empty lines separate sections."""


class ExplanationJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden check --explain ADDRESS --format json`.

    Version 1 may gain fields, but existing fields are never removed or redefined.
    """

    schema: Literal["lockwarden.explanation/1"] = "lockwarden.explanation/1"
    tool: ToolJson
    address: str
    """The provider address, as HOSTNAME/NAMESPACE/TYPE."""
    exit_code: ExitCode
    """The exit code of the whole run: 0 passed, 1 findings, 2 unreadable lock file, 3 verification incomplete."""
    lock_files: list[ExplainedFileJson]
    """The lock files that contain the provider, in argument order."""


def render_explanation_json(
    lines_by_path: Mapping[str, Sequence[str]], address: ProviderAddress, exit_code: ExitCode, *, version: str
) -> str:
    """Render the explanation as ASCII-only JSON."""
    document = ExplanationJson(
        tool=ToolJson(version=version),
        address=str(address),
        exit_code=exit_code,
        lock_files=[ExplainedFileJson(path=path, lines=list(lines)) for path, lines in lines_by_path.items()],
    )
    return format_json(document)
