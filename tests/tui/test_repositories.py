"""Listing an OCI mirror's repositories on the sources screen."""

import asyncio
from dataclasses import dataclass, field

import pytest
from fakes.audit_runner import SOURCES
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import NULL, TIME, every_verdict
from fakes.oci_mirrors import OCI

from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.sources.cli_config.parser.settings import OciMirror
from lockwarden.core.sources.cli_config.parser.templates import parse_template
from lockwarden.core.values.errors import BadAnswerError, LockwardenError, NoAnswerError, NotThereError, Stage
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.origins import Origin
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.confirm import ConfirmScreen

MIRROR = SourceSpec(kind=OCI.kind, location=OCI.location)
OTHER = SourceSpec(kind=OCI.kind, location="oci://other.example.test/{namespace}/{type}")
REPOSITORIES = tuple(
    OciRepository("registry.example.test", f"providers/acme/{name}") for name in ("one", "two", "three")
)
DOWN = NoAnswerError("the registry reset the connection", stage=Stage.DISCOVERY, hint="look whether it runs")


@dataclass
class FakeRegistries:
    """Return a canned list or error for each source. If `paused`, wait for `gate` first."""

    responses: dict[SourceSpec, tuple[OciRepository, ...] | LockwardenError]
    paused: bool = False
    calls: list[SourceSpec] = field(default_factory=list)
    cancelled: int = 0
    gate: asyncio.Event = field(default_factory=asyncio.Event)

    async def __call__(self, source: SourceSpec) -> tuple[OciRepository, ...]:
        self.calls.append(source)
        try:
            if self.paused:
                await self.gate.wait()
            else:
                await asyncio.sleep(0)
        except asyncio.CancelledError:
            self.cancelled += 1
            raise
        response = self.responses[source]
        if isinstance(response, LockwardenError):
            raise response
        return response


def make_app(registries: FakeRegistries, *sources: SourceSpec) -> LockwardenApp:
    return app_of(every_verdict(), sources=sources or (MIRROR,), list_repositories=registries)


def test_locked_repositories_are_counted_and_listed_first() -> None:
    relay, null = (OciRepository("registry.example.test", f"providers/acme/{name}") for name in ("relay", "null"))
    other_host = OciRepository("other.example.test", "providers/acme/time")

    async def scenario(d: Driver) -> None:
        await d.press("s")
        await d.settle()
        assert "lists 6 matching repositories, covering 2 of 6 locked provider" in d.text
        names = [line.strip("│ ") for line in d.lines if "providers/acme" in line]
        assert names == [relay.path, null.path, *(repository.path for repository in (*REPOSITORIES, other_host))]

    listed = (*REPOSITORIES, relay, other_host, null)
    drive(make_app(FakeRegistries({MIRROR: listed})), scenario, size=(120, 40))


def test_count_includes_only_providers_served_by_mirror() -> None:
    method = OciMirror(
        origin=Origin.of_file("/home/me/.tofurc", 2),
        include=(ProviderPattern.parse(str(NULL.address)), ProviderPattern.parse(str(TIME.address))),
        template=parse_template("registry.example.test/${hostname}/${namespace}/${type}", include=()),
    )
    mirror = SourceSpec(kind=OCI.kind, location=f"oci://{method.template.text}", method=method)
    null = OciRepository("registry.example.test", str(NULL.address))

    async def scenario(d: Driver) -> None:
        await d.press("s")
        await d.settle()
        assert "lists 1 matching repository, covering 1 of 2 locked provider" in d.text
        assert "listing repositories" not in d.text

    drive(make_app(FakeRegistries({mirror: (null,)}), mirror), scenario, size=(100, 40))


def test_non_oci_sources_are_not_queried() -> None:
    registries = FakeRegistries({MIRROR: REPOSITORIES})

    async def scenario(d: Driver) -> None:
        await d.press("s", "j")
        await d.settle()
        assert "repositor" not in d.text.replace("{type}", "")
        assert not d.screen.query_one("#repositories").display

    drive(make_app(registries, *SOURCES, MIRROR), scenario, size=(80, 40))
    assert registries.calls == []


def test_selected_mirror_is_queried_once() -> None:
    registries = FakeRegistries({MIRROR: REPOSITORIES, OTHER: REPOSITORIES[:1]})

    async def scenario(d: Driver) -> None:
        await d.press("s")
        await d.settle()
        assert "1 matching repository" not in d.text
        await d.press("j")
        await d.settle()
        assert "3 matching repositories" in d.text
        await d.press("j")
        await d.settle()
        assert "1 matching repository" in d.text
        assert "3 matching repositories" not in d.text
        await d.press("k", "k")
        await d.settle()
        assert "matching repositor" not in d.text
        await d.press("j", "j")
        await d.settle()

    drive(make_app(registries, SOURCES[0], MIRROR, OTHER), scenario, size=(80, 40))
    assert registries.calls == [MIRROR, OTHER]


def test_listing_shows_progress_and_is_cancelled_on_leave() -> None:
    registries = FakeRegistries({MIRROR: REPOSITORIES}, paused=True)

    async def scenario(d: Driver) -> None:
        await d.press("s")
        assert "… listing repositories on registry.example.test" in d.text
        await d.press("j")
        assert "listing repositories" not in d.text
        await d.press("k")
        assert "… listing repositories on registry.example.test" in d.text
        await d.press("escape")
        await d.settle()
        assert d.shows(ReviewScreen)

    drive(make_app(registries, MIRROR, SOURCES[0]), scenario, size=(80, 40))
    assert registries.calls == [MIRROR, MIRROR]
    assert registries.cancelled == 2


def make_mirror(host: str) -> SourceSpec:
    return SourceSpec(kind=OCI.kind, location=f"oci://{host}.example.test/{{namespace}}/{{type}}")


def test_listing_outcomes_and_retry() -> None:
    full, empty, no_catalog, hostile, down, bad = (
        make_mirror(host) for host in ("full", "empty", "silent", "hostile", "down", "bad")
    )
    raw = "[@click=app.quit]no[/] \x1b]0;title\x07list"
    web_page = BadAnswerError("the registry sent a web page", stage=Stage.DISCOVERY)
    registries = FakeRegistries(
        {
            full: REPOSITORIES,
            empty: (),
            no_catalog: NotThereError("r does not offer a list", stage=Stage.DISCOVERY),
            hostile: NoAnswerError(raw, stage=Stage.DISCOVERY, hint="[red]\u202e"),
            down: DOWN,
            bad: web_page,
        }
    )

    async def scenario(d: Driver) -> None:
        await d.press("s")
        await d.settle()
        assert "✓ full.example.test lists 3 matching repositories" in d.text
        await d.until_shown(*(f" {repository.path} " for repository in REPOSITORIES))
        await d.press("j")
        await d.settle()
        assert "empty.example.test lists no repositories that match this mirror's" in d.text
        assert "some registries hide repositories" in d.text
        await d.press("j")
        await d.settle()
        assert "· r does not offer a list" in d.text
        assert "the audit does not need the registry" in d.text
        assert "to retry" not in d.text
        await d.press("enter")
        await d.settle()
        assert registries.calls == [full, empty, no_catalog], "that it offers no list is a fact"
        await d.press("j")
        await d.settle()
        assert "[@click=app.quit]no[/] <U+001B>]0;title<U+0007>list" in d.text
        assert "[red]<U+202E>" in d.text
        for mirror, error, hint in (
            (down, DOWN, "→ look whether it runs; press enter to retry"),
            (bad, web_page, "→ press enter to retry"),
        ):
            await d.press("j")
            await d.settle()
            assert f"? {error.message}" in d.text
            assert hint in d.text
            registries.responses[mirror] = REPOSITORIES
            await d.press("enter")
            await d.settle()
            assert "3 matching repositories" in d.text
            assert error.message not in d.text
            assert registries.calls[-2:] == [mirror, mirror]

    drive(make_app(registries, full, empty, no_catalog, hostile, down, bad), scenario, size=(120, 44))


@pytest.mark.parametrize(("height", "rows"), [(24, 3), (40, 19)])
def test_long_list_is_truncated_with_count(height: int, rows: int) -> None:
    many = tuple(OciRepository("registry.example.test", f"providers/acme/p{number:05}") for number in range(20_000))

    async def scenario(d: Driver) -> None:
        await d.press("s")
        await d.settle()
        assert "20,000 matching repositories" in d.text
        names = [line for line in d.lines if " providers/acme/p" in line]
        assert len(names) == rows - 1
        assert f"and {20_000 - len(names):,} more" in d.text

    drive(make_app(FakeRegistries({MIRROR: many})), scenario, size=(80, height))


def test_added_mirror_is_selected_and_queried() -> None:
    registries = FakeRegistries({OTHER: REPOSITORIES[:1]})

    async def scenario(d: Driver) -> None:
        await d.press("s", "i")
        await d.write(OTHER.location)
        await d.press("enter")
        await d.settle()
        assert "1 matching repository" in d.text
        await d.press("x")
        await d.settle()
        assert "matching repositor" not in d.text

    drive(make_app(registries, *SOURCES), scenario, size=(120, 40))
    assert registries.calls == [OTHER]


def test_source_input_lists_accepted_formats() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("s")
        for syntax in ("direct", "https://", "oci://", "path"):
            assert syntax in next(line for line in d.lines if "Add " in line)

    drive(app_of(every_verdict()), scenario, size=(80, 24))


def test_unexpected_exception_is_shown_as_internal_error() -> None:
    async def scenario(d: Driver) -> None:
        d.hit("s")
        await d.until_shown("Internal error", "KeyError")
        assert d.shows(ConfirmScreen)
        await d.press("escape", "escape")
        assert d.shows(ReviewScreen)
        assert "Internal error" in d.text

    drive(make_app(FakeRegistries({})), scenario, size=(120, 40))  # the missing response raises KeyError
