"""The editor, browser, exports, file watching and pasted input."""

import asyncio
import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from fakes.audit_runner import Disk
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import EDGE, MADE_UP, PLANTED, RELAY, every_verdict
from fakes.many_files import NULL_ENTRY, FilesOnDisk, files_app, join_entries
from fakes.store import MemoryStore
from msgspec.structs import replace
from textual import events
from textual.widgets import Input

from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.errors import LockwardenError, ToolError
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.render.links import collect_links
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.choice import ChoiceScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.screens.export import ExportScreen
from lockwarden.tui.screens.links import LinksScreen
from lockwarden.tui.sources import type_ahead as typing_ahead
from lockwarden.tui.state.files import Freshness
from lockwarden.tui.widgets.notice import Notice

SUSPECT = HashKey.from_hash(EDGE.address, PLANTED)


@dataclass
class FakePrograms:
    """A fake editor and browser."""

    disk: Disk
    saves: bytes = b""
    """The content that the editor saves. If empty, the file is unchanged."""
    error: LockwardenError | None = None
    code: int = 0
    edited: list[tuple[str, int]] = field(default_factory=list)
    opened: list[str] = field(default_factory=list)
    copied: list[str] = field(default_factory=list)

    def build_editor_command(self, path: Path, line: int) -> Sequence[str]:
        if self.error is not None:
            raise self.error
        self.edited.append((str(path), line))
        return ("edit",)

    def run(self, command: Sequence[str]) -> int:
        self.disk.data = self.saves or self.disk.data
        return self.code

    def browse(self, address: str) -> None:
        if self.error is not None:
            raise self.error
        self.opened.append(address)

    def copy(self, text: str) -> bool:
        self.copied.append(text)
        return self.error is None


@contextmanager
def fake_suspend() -> Iterator[None]:
    yield


def make_app(programs: FakePrograms, store: MemoryStore | None = None) -> LockwardenApp:
    app = app_of(every_verdict(), disk=programs.disk, keeper=store)
    app.setup = replace(app.setup, programs=programs)
    app.suspend = fake_suspend  # type: ignore[method-assign]  # a headless app cannot suspend
    return app


def without_planted() -> bytes:
    lines = every_verdict().data.splitlines(keepends=True)
    return b"".join(line for line in lines if PLANTED.text.encode() not in line)


def test_editor_opens_at_line_and_changes_are_reloaded() -> None:
    programs = FakePrograms(Disk(every_verdict().data), saves=without_planted())

    async def scenario(d: Driver) -> None:
        await d.select_hash(EDGE.address)
        line = d.row.line
        await d.press(*"jjj", "space", *"kkk", "e")
        await d.settle()
        assert programs.edited == [("infra/prod/.terraform.lock.hcl", line)]
        assert PLANTED not in {row.hash for row in d.review.get_provider(EDGE.address).rows if row.locked}
        assert list(d.review.decisions.current.values()) == [Decision.DROP], "decisions stay where they fit"
        await d.press("h", "e")
        await d.settle()
        assert programs.edited[1] == ("infra/prod/.terraform.lock.hcl", d.provider.entry.line)

    drive(make_app(programs), scenario)


def test_unchanged_file_and_editor_failures_are_reported() -> None:
    programs = FakePrograms(Disk(every_verdict().data))

    async def scenario(d: Driver) -> None:
        before = d.review
        await d.press("e")
        await d.settle()
        assert "the file was not changed" in d.message
        programs.code = 3
        await d.press("l", "enter", "e")
        await d.settle()
        assert d.shows(ReviewScreen)
        assert "the editor exited with status 3" in d.message
        assert d.review is before
        programs.error = ToolError("no editor is known", hint="set EDITOR to the one that you like")
        await d.press("e")
        await d.reach(ConfirmScreen)
        assert "set EDITOR" in d.text

    drive(make_app(programs), scenario)


def test_poll_that_sees_an_own_write_does_not_ask_to_reload() -> None:
    programs = FakePrograms(Disk(every_verdict().data))

    async def scenario(d: Driver) -> None:
        await d.press("j", "space")
        programs.disk.data = every_verdict().data + b"# a comment\n"
        d.app.setup.load.has_changed = True
        await asyncio.gather(d.app.loader.poll(), d.app.loader.reload_now())
        assert not d.shows(ChoiceScreen)

    drive(make_app(programs), scenario)


def test_external_change_asks_first_and_reload_keeps_decisions() -> None:
    programs = FakePrograms(Disk(every_verdict().data))

    async def scenario(d: Driver) -> None:
        await d.press("j", "space")
        programs.disk.data = every_verdict().data + b"# a comment\n"
        d.app.setup.load.has_changed = True
        await d.reach(ChoiceScreen)
        await d.press("escape")
        assert d.app.files.freshness is Freshness.OUT_OF_DATE
        assert "Out of date" in d.lines[0]
        assert d.review.lock_file.data != programs.disk.data
        await d.press("r")
        await d.settle()
        assert d.app.files.freshness is Freshness.CURRENT
        assert d.review.lock_file.data == programs.disk.data
        assert d.decided(SUSPECT) is Decision.DROP

    drive(make_app(programs), scenario)


@pytest.mark.parametrize(("error", "message"), [(None, "copied h1:"), (ToolError("none"), "asked the terminal")])
def test_copy_claims_success_only_if_a_program_took_the_text(error: ToolError | None, message: str) -> None:
    programs = FakePrograms(Disk(every_verdict().data), error=error)

    async def scenario(d: Driver) -> None:
        await d.press("y")
        await d.settle()
        assert programs.copied == [d.row.hash.text] == [d.app.clipboard]
        assert message in d.message

    drive(make_app(programs), scenario)


def test_url_opens_in_browser_or_falls_back_to_clipboard() -> None:
    programs = FakePrograms(Disk(every_verdict().data))

    async def scenario(d: Driver) -> None:
        await d.select_hash(EDGE.address)
        disowned = collect_links(d.provider, d.row)
        assert d.row.verdict is Verdict.DISOWNED
        assert "SHA256SUMS" in dict(disowned), "the list that it is not in"
        await d.press(*"jjjj", "o")
        await d.settle()
        if d.shows(LinksScreen):
            assert "SHA256SUMS" in d.text
            await d.press("enter")
            await d.settle()
        assert len(programs.opened) == 1
        assert programs.opened[0].startswith("https://")
        programs.error = ToolError("no program opens a browser here")
        await d.press("o", "enter")
        await d.until(lambda: d.app.clipboard == programs.opened[0])
        await d.settle()
        assert "copy the URL instead: https://" in d.prose
        await d.press("enter")
        # The evidence follows the summary.
        for _ in range(5):
            if not any(style.link for style in d.styles("https://")):
                await d.press("pagedown")
        links = {(style.link or "").partition("/widget")[0] for style in d.styles("https://")}
        assert any(link.startswith("https://") for link in links)
        for style in d.styles("https://"):
            assert not style.link or f"\x1b]8;id={style.link_id};{style.link}\x1b" in style.render("x")

    drive(make_app(programs), scenario, size=(160, 40))


def test_export_validates_extension_and_writes_report() -> None:
    store = MemoryStore()
    programs = FakePrograms(Disk(every_verdict().data))

    async def scenario(d: Driver) -> None:
        await d.press("space", "E")
        assert d.shows(ExportScreen)
        await d.fill("review.txt")
        await d.press("enter")
        assert "must end in one of .md, .json, .html" in d.text
        await d.fill("review.json")
        await d.press("enter")
        await d.settle()
        assert "wrote review.json" in d.message
        ((path, data),) = store.new_files.items()
        assert path == Path.cwd() / "review.json"
        report = json.loads(data)
        assert report["lock_files"][0]["path"] == "infra/prod/.terraform.lock.hcl"
        assert f'"hash": "{PLANTED.text}"' in data.decode()

    drive(make_app(programs, store), scenario)


def test_export_from_list_includes_all_files() -> None:
    store = MemoryStore()
    a, b = Path("a/.terraform.lock.hcl"), Path("b/.terraform.lock.hcl")

    async def scenario(d: Driver) -> None:
        await d.press("E")
        await d.press("enter")
        await d.settle()
        (text,) = store.new_files.values()
        assert b"2 roots" in text
        assert b"`error[lock-file-unreadable]`: there is no lock file at `c/.terraform.lock.hcl`" in text

    disk = FilesOnDisk({a: join_entries(NULL_ENTRY), b: join_entries(NULL_ENTRY)})
    drive(files_app(disk, keeper=store, missing=(Path("c/.terraform.lock.hcl"),)), scenario)


def test_multiline_paste_uses_first_line() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("s")
        for focus in ("beside the line", "in the line"):
            d.app.post_message(events.Paste("\n  https://one.example.test/ \nhttps://two.example.test/\n\nthree\n"))
            await d.handled()
            assert isinstance(d.screen.focused, Input), focus
            assert d.screen.focused.value == "https://one.example.test/"
            assert "only the first of 3 pasted lines was used" in d.message
            await d.fill("")
            await d.press("i")
            await d.fill("")
        await d.press("escape", "escape")
        for keys in (("slash",), ("E",), ("R",)):
            await d.press(*keys)
            await d.until(lambda: isinstance(d.screen.focused, Input))
            await d.fill("")
            d.app.post_message(events.Paste("one\n\ntwo\n"))
            await d.handled()
            assert isinstance(d.screen.focused, Input), keys
            assert d.screen.focused.value == "one", keys
            assert d.review_screen.query_one(Notice).message.startswith("only the first of 2 pasted"), keys
            await d.press("escape")

    drive(app_of(every_verdict()), scenario)


def test_rapid_letters_are_text_and_single_letter_is_shortcut(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(typing_ahead, "_MAX_KEY_GAP_SECONDS", 60)
    app = app_of(every_verdict())

    async def scenario(d: Driver) -> None:
        await d.press("s")
        app.reaction_seconds = 60
        await d.press(*"registry")
        assert d.screen.query_one("#new-source").value == "registry"  # type: ignore[attr-defined]
        await d.press("escape")
        app.reaction_seconds = 0.01
        await d.press("i")
        await d.until(lambda: getattr(d.screen.focused, "id", "") == "new-source")

    drive(app, scenario)


def test_text_typed_before_input_has_focus_is_preserved() -> None:
    async def assert_typed(d: Driver, keys: tuple[str, ...], text: str) -> None:
        d.hit(*keys, *text)
        await d.until(lambda: isinstance(d.screen.focused, Input))
        await d.handled()
        assert isinstance(d.screen.focused, Input)
        assert d.screen.focused.value == text
        await d.fill("")
        await d.press("escape")

    async def scenario(d: Driver) -> None:
        for text in ("gauge decides", "!verdict:new"):
            await assert_typed(d, ("slash",), text)
        await assert_typed(d, ("E",), "axe.html")
        await d.select_hash(RELAY.address, MADE_UP)
        await assert_typed(d, ("R",), "built here, x")
        await d.press("s")
        for text in ("https://mirror.example.test/providers/", "oci://registry.example.test/{namespace}/{type}?"):
            await assert_typed(d, (), text)
        await assert_typed(d, ("i",), "direct")
        # Single letters act as shortcuts again.
        await d.press("j", "x")
        assert d.screen.query_one("#new-source", Input).value == ""

    drive(app_of(every_verdict()), scenario)
