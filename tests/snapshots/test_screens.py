"""Snapshots of the main screens. Inspect a changed snapshot before accepting it."""

from collections.abc import Awaitable, Callable

import pytest
from fakes.audit_runner import Disk, PreparedAudit
from fakes.driver import Driver, app_of
from fakes.hostile import hostile
from fakes.lock_files import EDGE, HEADER, PLANTED, every_verdict
from fakes.oci_mirrors import OCI, through_oci
from fakes.releases import DIRECT, MIRROR
from rich.color import ColorSystem
from rich.segment import Segment
from rich.style import Style
from textual.color import Color
from textual.filter import LineFilter
from textual.pilot import Pilot

from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.events import BytesArrived, RequestSent
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.sources.cli_config.parser.settings import Direct, NetworkMirror
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.origins import Origin
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.text.terminals import GlyphSet
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.state.ports import Appearance
from lockwarden.tui.widgets.activity_line import ActivityLine

RANDOM = (ProviderPattern.parse("registry.example.test/acme/random"),)
CONFIGURED = (
    SourceSpec(
        kind=DIRECT.kind,
        location=DIRECT.location,
        method=Direct(origin=Origin.of_file("/home/me/.tofurc", 6), exclude=RANDOM),
    ),
    SourceSpec(
        kind=MIRROR.kind,
        location=MIRROR.location,
        method=NetworkMirror(
            origin=Origin.of_file("/home/me/.tofurc", 2),
            include=RANDOM,
            url=MIRROR.location,
            redacted_url=MIRROR.location,
        ),
    ),
)
OCI_SPEC = SourceSpec(kind=OCI.kind, location=OCI.location)
Compare = Callable[..., bool]
WIDE = [(120, 40), (80, 24)]
SMALL = [(120, 40), (80, 24)]
IDS = ["120x40", "80x24"]
Before = Callable[[Pilot[int]], Awaitable[None]]
INVALID_LOCK_FILE = b"""provider "registry.opentofu.org/acme/one" {
  version = "1.0.0"
  odd     = true
  hashes  = ["no scheme"]
}

provider "registry.opentofu.org/acme/one" {
  version = "1.0.0"
}
"""


def press_keys(app: LockwardenApp, *keys: str) -> Before:
    """Wait for the audit, then press keys."""

    async def before(pilot: Pilot[int]) -> None:
        driver = Driver(app, pilot)
        await driver.settle()
        for key in keys:
            await driver.press(key)
            await driver.settle()

    return before


@pytest.mark.parametrize("size", [(120, 40), (80, 24), (60, 20)], ids=["120x40", "80x24", "60x20"])
def test_review(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app))


def test_review_in_a_light_theme(snap_compare: Compare) -> None:
    app = app_of(every_verdict())
    app.theme = "lockwarden-light"
    assert snap_compare(app, terminal_size=(120, 40), run_before=press_keys(app))


@pytest.mark.parametrize("size", WIDE, ids=IDS)
def test_sixteen_colours(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = app_of(every_verdict(), look=Appearance(theme="ansi-dark"))
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "l", "x", "j"))


def test_sixteen_colours_light(snap_compare: Compare) -> None:
    app = app_of(every_verdict(), look=Appearance(theme="ansi-light"))
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app, "l", "x", "j"))


def test_ascii(snap_compare: Compare) -> None:
    app = app_of(every_verdict(), look=Appearance(theme="ansi-dark", glyphs=GlyphSet.ASCII))
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app, "l", "x", "j", "h"))


def test_sources_with_sixteen_colours(snap_compare: Compare) -> None:
    app = app_of(every_verdict(), look=Appearance(theme="ansi-dark"))
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app, "s", "tab"))


class _EightBitFilter(LineFilter):
    """Reduce colours to a 256-colour palette."""

    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        return [Segment(segment.text, _downgrade(segment.style or Style()), segment.control) for segment in segments]


def _downgrade(style: Style) -> Style:
    foreground, background = (
        color and color.downgrade(ColorSystem.EIGHT_BIT) for color in (style.color, style.bgcolor)
    )
    return style + Style(color=foreground, bgcolor=background)


def test_256_colours(snap_compare: Compare, monkeypatch: pytest.MonkeyPatch) -> None:
    original = LockwardenApp.get_line_filters
    monkeypatch.setattr(LockwardenApp, "get_line_filters", lambda app: [*original(app), _EightBitFilter()])
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app, "l", "x", "j"))


def test_review_without_colours(snap_compare: Compare, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NO_COLOR", "1")
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app))


def test_review_with_decisions_a_mark_and_a_filter(snap_compare: Compare) -> None:
    app = app_of(every_verdict())
    keys = ("slash", *"edge", "enter", "space", "l", "G", "k", "space", "x", "k", "k")
    assert snap_compare(app, terminal_size=(120, 40), run_before=press_keys(app, *keys))


def test_review_while_the_audit_runs(snap_compare: Compare) -> None:
    audit = PreparedAudit(every_verdict().audits, held=True, held_after=3)
    app = app_of(every_verdict(), audit=audit)

    async def before(pilot: Pilot[int]) -> None:
        await Driver(app, pilot).until_held(audit)

    assert snap_compare(app, terminal_size=(120, 40), run_before=before)


@pytest.mark.parametrize("size", SMALL, ids=IDS)
def test_review_with_stalled_server(snap_compare: Compare, size: tuple[int, int]) -> None:
    stalled = RequestSent(number=1, host="mirror.example.test", stage=Stage.INDEX)
    package = RequestSent(number=2, host="registry.example.test", stage=Stage.PACKAGE)
    progress = BytesArrived(number=2, received=3_000_000, total=12_000_000)
    audit = PreparedAudit(every_verdict().audits, held=True, held_after=3, also=(stalled, package, progress))
    clock = [0.0]
    app = app_of(every_verdict(), audit=audit, clock=lambda: clock[0])

    async def before(pilot: Pilot[int]) -> None:
        await Driver(app, pilot).until_held(audit)
        clock[0] = 4.2
        app.screen.query_one(ActivityLine).poll()

    assert snap_compare(app, terminal_size=size, run_before=before)


def test_detail(snap_compare: Compare) -> None:
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=(100, 60), run_before=press_keys(app, "j", "l", *"jjjj", "enter"))


def test_oci_digest_chain_details(snap_compare: Compare) -> None:
    app = app_of(through_oci(), sources=(OCI_SPEC,))
    assert snap_compare(app, terminal_size=(100, 70), run_before=press_keys(app, "l", "j", "enter"))


def test_help(snap_compare: Compare) -> None:
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=(100, 60), run_before=press_keys(app, "question_mark"))


def test_configured_sources(snap_compare: Compare) -> None:
    audit = PreparedAudit(every_verdict().audits, held=True)
    app = app_of(every_verdict(), sources=CONFIGURED, audit=audit)

    async def before(pilot: Pilot[int]) -> None:
        driver = Driver(app, pilot)
        await driver.until_held(audit)
        await driver.press("s")

    assert snap_compare(app, terminal_size=(100, 30), run_before=before)


def test_sources(snap_compare: Compare) -> None:
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app, "s"))


def test_oci_repositories(snap_compare: Compare) -> None:
    names = ("acme/widget", *(f"acme/p{number:02}" for number in range(30)))
    listed = tuple(OciRepository("registry.example.test", f"providers/{name}") for name in names)

    async def list_repositories(source: SourceSpec) -> tuple[OciRepository, ...]:
        return listed

    app = app_of(through_oci(), sources=(OCI_SPEC, CONFIGURED[0]), list_repositories=list_repositories)
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app, "s"))


def test_diff_before_writing(snap_compare: Compare) -> None:
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app, "space", "A", "w"))


@pytest.mark.parametrize(
    ("keys", "size"),
    [
        (("w",), (120, 40)),
        (("w", "y"), (80, 24)),
        (("w",), (80, 24)),
        (("w", "y"), (120, 40)),
    ],
    ids=["difference-120x40", "question-80x24", "difference-80x24", "question-120x40"],
)
def test_stripped_protection(snap_compare: Compare, size: tuple[int, int], keys: tuple[str, ...]) -> None:
    app = app_of(every_verdict())

    async def before(pilot: Pilot[int]) -> None:
        await Driver(app, pilot).settle()
        review = app.session.review
        assert review is not None
        provider = review.get_provider(EDGE.address)
        hashes = (row.hash for row in provider.rows if row.locked and row.hash != PLANTED)
        decisions = review.decisions.decide((HashKey.from_hash(EDGE.address, hash_), Decision.DROP) for hash_ in hashes)
        app.screen.decision_actions.apply(decisions, "")
        await press_keys(app, *keys)(pilot)

    assert snap_compare(app, terminal_size=size, run_before=before)


@pytest.mark.parametrize("size", SMALL, ids=IDS)
def test_unsaved_decisions(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "space", "A"))


def test_unapplied_sources_prompt(snap_compare: Compare) -> None:
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app, "s", "x", "q"))


def test_quit_prompt(snap_compare: Compare) -> None:
    app = app_of(every_verdict())
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app, "space", "q"))


def test_error_state(snap_compare: Compare) -> None:
    app = app_of(every_verdict(), disk=Disk(INVALID_LOCK_FILE))
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app))


def test_empty_state(snap_compare: Compare) -> None:
    app = app_of(every_verdict(), disk=Disk(HEADER.encode()))
    assert snap_compare(app, terminal_size=(80, 24), run_before=press_keys(app))


@pytest.mark.parametrize("keys", [("l",), ("i",)], ids=["hashes", "provider"])
def test_hostile_strings(snap_compare: Compare, keys: tuple[str, ...]) -> None:
    app = app_of(hostile())
    assert snap_compare(app, terminal_size=(120, 40), run_before=press_keys(app, *keys))
