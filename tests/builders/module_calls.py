"""Module calls as a listing reports them."""

from datetime import UTC, datetime
from pathlib import Path

from lockwarden.core.review.modules.model.calls import ModuleCall, describe_call
from lockwarden.core.terraform.configuration.blocks.calls import extract_calls
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.workspace.context_finder import ContextFinder


def extract_module_calls(files, format_path=str) -> tuple[ModuleCall, ...]:
    return tuple(describe_call(call, format_path) for call in extract_calls(files))


def build_finder(**environ: str) -> ContextFinder:
    return ContextFinder(
        environ=environ, directory=Path.cwd(), now=lambda: datetime.now(UTC), second_reader=SecondReader()
    )
