"""Run the TUI's loading, audit and state without drawing anything."""

import asyncio
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

from msgspec.structs import replace

from lockwarden.cli.interactive.launch import build_app
from lockwarden.core.review.editing.bulk_decisions import accept_suggested
from lockwarden.core.review.gate.new_packages import select_suggested
from lockwarden.core.review.model.decisions import HashKey
from lockwarden.tui.controllers.completion import complete_review
from lockwarden.tui.render.run_result import state_commit_verdict
from lockwarden.tui.state import files as transitions
from lockwarden.tui.state.ports import LoadRequest
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.reloading import apply_load, create_files


def audit_in_tui_state(setup, **request) -> transitions.Files:
    """Load and audit the files through the TUI's ports and state transitions, without drawing anything."""
    loaded = asyncio.run(setup.load(LoadRequest(base=setup.base, **request), lambda _: None))
    files = transitions.restart_audit(apply_load(create_files(setup), loaded, setup.settings_for))

    def report(settings, event) -> None:
        nonlocal files
        files = transitions.apply_events(files, settings, [event])

    asyncio.run(setup.audit(files.groups, setup.sources, setup.platforms, report))
    files = replace(transitions.end_audit(files, Phase.FINISHED), freshness=transitions.Freshness.CURRENT)
    return asyncio.run(complete_review(files, loaded, setup))(files)


def accept_all(setup, path: Path) -> transitions.Files:
    """Write what `A` adds to one lock file. Return the state before that write."""
    files = audit_in_tui_state(setup)
    opened = [review.lock_file for review in transitions.iter_reviews(files)]

    def select(review, provider):
        return select_suggested(provider, review.context)

    (review,) = asyncio.run(
        setup.repository.search_evidence([files.sessions[path].review], select, opened, setup.sources)
    )
    visible = {HashKey.from_hash(item.address, row.hash) for item in review.providers for row in item.rows}
    step = accept_suggested(review, review.providers, review, visible)
    decided = review.with_decisions(review.decisions.decide(step.decisions))
    path.write_bytes(decided.render_lock_file(setup.second_reader))
    return files


@contextmanager
def tui_without_screen() -> Iterator[None]:
    """Make `lockwarden` finish its audit, print the header's verdict on the commit, and quit."""

    def run_app(options) -> int:
        files = audit_in_tui_state(build_app(options).setup)
        verdict = state_commit_verdict(files)
        sys.stdout.write(f"Header: {verdict.text}\n")
        return int(files.exit_code or verdict.exit_code)

    with patch.multiple("lockwarden.cli.interactive.review", is_interactive=lambda: True, run_app=run_app):
        yield
