"""Choosing sources and platforms."""

import pytest
from fakes.audit_runner import AUTO, LINUX, SOURCES
from fakes.lock_files import every_verdict
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.review.review import Review
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.platforms import Platform
from lockwarden.tui.state.source_choice import PlatformMode, SourceChoice, list_platform_options

MAC = Platform("darwin", "arm64")
PLAN9 = Platform("plan9", "mips")
FOLDER = SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location="/srv/mirror")


def review() -> Review:
    world = every_verdict()
    started = Review.start(world.lock_file(), settings=ClientSettings(), platforms=())
    for audit in world.audits:
        started = started.with_audit(audit)
    return started


@pytest.mark.parametrize(
    ("choice", "mode"),
    [
        (AUTO, PlatformMode.AUTO),
        (PlatformChoice(requested=frozenset({LINUX})), PlatformMode.CURRENT),
        (PlatformChoice(requested=frozenset({LINUX}), all_platforms=True), PlatformMode.ALL),
        (PlatformChoice(requested=frozenset({LINUX, MAC})), PlatformMode.CHOSEN),
        (PlatformChoice(requested=frozenset({MAC})), PlatformMode.CHOSEN),
        (PlatformChoice(requested=frozenset({LINUX, MAC}), explain=True), PlatformMode.AUTO),
    ],
)
def test_draft_round_trips_current_choice(choice: PlatformChoice, mode: PlatformMode) -> None:
    draft = SourceChoice.from_current(SOURCES, choice, LINUX)

    assert draft.mode is mode
    assert draft.choice == choice
    assert not draft.problem


def test_auto_mode_restores_requested_platforms() -> None:
    draft = SourceChoice.from_current(SOURCES, PlatformChoice(requested=frozenset({LINUX, MAC}), explain=True), LINUX)
    restored = draft.with_mode(PlatformMode.CURRENT).with_mode(PlatformMode.AUTO)

    assert draft.with_mode(PlatformMode.CURRENT).choice == PlatformChoice(requested=frozenset({LINUX}))
    assert restored.choice.requested == {LINUX, MAC}


def test_sources_are_added_once_and_removed() -> None:
    draft = SourceChoice.from_current(SOURCES, AUTO, LINUX)

    assert draft.with_source(FOLDER).sources == (*SOURCES, FOLDER)
    assert draft.with_source(SOURCES[0]) is draft
    assert draft.without_source(SOURCES[0]).sources == SOURCES[1:]


def test_draft_requires_source_and_platform() -> None:
    draft = SourceChoice.from_current((), AUTO, LINUX)
    chosen = SourceChoice.from_current(SOURCES, AUTO, LINUX).with_mode(PlatformMode.CHOSEN)

    assert draft.problem == "add at least one source"
    assert chosen.with_platforms([]).problem == "choose at least one platform"
    assert not chosen.with_platforms([PLAN9]).problem


def test_platform_options_include_known_and_selected() -> None:
    draft = replace(SourceChoice.from_current(SOURCES, AUTO, LINUX), selected_platforms=frozenset({PLAN9}))

    assert list_platform_options(None, draft)[0] == LINUX
    assert list_platform_options(None, draft)[-1] == PLAN9
    assert MAC in list_platform_options(review(), SourceChoice.from_current(SOURCES, AUTO, LINUX))
