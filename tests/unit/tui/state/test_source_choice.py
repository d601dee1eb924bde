"""Choosing sources and platforms."""

from __future__ import annotations

import pytest
from fakes.audit_runner import AUTO, LINUX, SOURCES
from fakes.lock_files import every_verdict
from msgspec.structs import replace

from lockwarden.core.audit.release_plans import PlatformChoice
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.cli_config.parser.settings import FilesystemMirror
from lockwarden.core.evidence.source_answers import SourceKind
from lockwarden.core.review.review import Review
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.origins import Origin
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.tui.sources.source_lines import build_source_lines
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


def test_each_source_shows_its_last_status() -> None:
    draft = SourceChoice.from_current(SOURCES, AUTO, LINUX).with_source(FOLDER)
    direct, mirror, folder = build_source_lines(draft, SOURCES, review())

    assert direct.status == "has acme/null, acme/relay and 4 more"
    assert (
        mirror.status
        == "package mismatch: corp/edge; providers: 3 available, 2 not found, 1 unavailable (the connection was reset)"
    )
    assert folder.status == "not queried yet"
    assert {line.status for line in build_source_lines(draft, SOURCES, None)} == {"not queried yet"}


def test_readded_source_keeps_status() -> None:
    draft = SourceChoice.from_current(SOURCES, AUTO, LINUX).without_source(SOURCES[0]).with_source(SOURCES[0])

    assert [line.status for line in build_source_lines(draft, SOURCES, review())][
        1
    ] == "has acme/null, acme/relay and 4 more"


def test_unconfigured_sources_show_no_provider_scope() -> None:
    lines = build_source_lines(
        SourceChoice.from_current(SOURCES, AUTO, LINUX), SOURCES, review(), review().providers[0].address
    )
    assert {(line.configured, line.serves) for line in lines} == {("", None)}


def test_configured_source_shows_providers_and_location() -> None:
    address = review().providers[0].address
    mirror = replace(
        FOLDER,
        method=FilesystemMirror(
            origin=Origin.of_file("/home/me/.tofurc", 2),
            path="/srv/mirror",
            exclude=(ProviderPattern.parse(str(address)),),
        ),
    )
    draft = SourceChoice.from_current((SOURCES[0], mirror), AUTO, LINUX)
    direct, folder = build_source_lines(draft, (), None, address)
    assert (direct.configured, direct.serves) == ("", True)
    assert folder.configured == f"for all providers except {address}, /home/me/.tofurc:2"
    assert folder.serves is False
    other = review().providers[1].address
    assert [line.serves for line in build_source_lines(draft, (), None, other)] == [True, True]
    assert [line.serves for line in build_source_lines(draft, (), None, None)] == [None, None]


def test_audit_result_takes_precedence_over_patterns() -> None:
    mirror = replace(SOURCES[1], method=FilesystemMirror(origin=Origin.of_file("/home/me/.tofurc", 2), path="/m"))
    audit = review().providers[0].audit
    assert audit is not None
    audited = replace(audit, source_answers=audit.source_answers[:1])
    updated = review().with_audit(audited)
    lines = build_source_lines(
        SourceChoice.from_current((SOURCES[0], mirror), AUTO, LINUX), (SOURCES[0], mirror), updated, audited.address
    )
    assert [line.serves for line in lines] == [True, False]
