"""Empty states and error handling in the TUI."""

import pytest
from fakes.audit_runner import Disk, PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import HEADER, MADE_UP, RELAY, every_verdict

from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.values.errors import LockFileChangedError, LockFileError, SaveError, ToolError
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.state.progress import Phase

SUSPECT = HashKey.from_hash(RELAY.address, MADE_UP)
TWO_ERRORS = b'provider "registry.opentofu.org/a/b" {\n  version = "1.0.0"\n  odd = 1\n  hashes = [ "x" ]\n}\n'


def test_invalid_lock_file_lists_errors_with_lines_and_hints() -> None:
    async def scenario(d: Driver) -> None:
        assert "Cannot load" in d.text
        assert "line 3" in d.text
        assert "line 4" in d.text
        assert "→" in d.text
        assert "reload" in d.text
        await d.press("q")
        await d.settle()

    assert drive(app_of(every_verdict(), disk=Disk(TWO_ERRORS)), scenario) == 2


def test_fixed_lock_file_can_be_reloaded() -> None:
    disk = Disk(TWO_ERRORS)

    async def scenario(d: Driver) -> None:
        await d.press("w", "space")
        assert "no lock file is loaded" in d.message
        disk.data = every_verdict().data
        await d.press("r")
        await d.settle()
        await d.select(RELAY.address)
        assert d.row.hash == MADE_UP
        assert d.screen.focused is not None

    drive(app_of(every_verdict(), disk=disk), scenario)


def test_missing_lock_file_shows_error_and_hint() -> None:
    disk = Disk(b"", unreadable=LockFileError("there is no lock file x", path="x", hint="run tofu init"))

    async def scenario(d: Driver) -> None:
        assert "there is no lock file x" in d.text
        assert "run tofu init" in d.text

    drive(app_of(every_verdict(), disk=disk), scenario)


def test_empty_lock_file_shows_hint_and_skips_audit() -> None:
    audit = PreparedAudit(())

    async def scenario(d: Driver) -> None:
        assert "has no providers" in d.text
        assert "tofu init" in d.text

    drive(app_of(every_verdict(), disk=Disk(HEADER.encode()), audit=audit), scenario)
    assert not audit.runs


def test_failed_audit_shows_error_and_can_be_retried() -> None:
    audit = PreparedAudit(every_verdict().audits, failure=ToolError("gpg is missing", hint="install gnupg"))

    async def scenario(d: Driver) -> None:
        assert d.phase() is Phase.FAILED
        assert "The audit failed: gpg is missing" in d.text
        assert "install gnupg" in d.text
        assert "Incomplete" in d.text
        audit.failure = None
        await d.press("r")
        await d.settle()
        assert "The audit failed" not in d.text
        assert "Failed" in d.text

    drive(app_of(every_verdict(), audit=audit), scenario)


def test_exception_group_is_unwrapped() -> None:
    class Grouped(PreparedAudit):
        async def __call__(self, *args: object) -> None:
            raise ExceptionGroup("tasks", [ExceptionGroup("more", [ToolError("gpg is missing")])])

    async def scenario(d: Driver) -> None:
        assert "The audit failed: gpg is missing" in d.text

    drive(app_of(every_verdict(), audit=Grouped(())), scenario)


def test_unexpected_exception_is_shown_as_internal_error() -> None:
    class Broken(PreparedAudit):
        async def __call__(self, *args: object) -> None:
            raise ExceptionGroup("tasks", [KeyError("x"), ToolError("y")])

    app = app_of(every_verdict(), audit=Broken(()))

    async def scenario(d: Driver) -> None:
        await d.settle()
        assert "Internal error" in d.text
        assert "ExceptionGroup" in d.text

    drive(app, scenario, settled=False)


def test_write_conflict_preserves_file_and_decisions() -> None:
    error = LockFileChangedError("the file changed on disk", hint="read it again")
    disk = Disk(every_verdict().data, refusal=error)

    async def scenario(d: Driver) -> None:
        await d.press("space", "w", "right", "enter")
        await d.settle()
        assert d.shows(ConfirmScreen)
        assert "Nothing was written" in d.text
        assert "the file changed on disk" in d.text
        await d.press("enter")
        assert d.shows(ReviewScreen)
        assert d.decided(SUSPECT) is Decision.DROP

        await d.press("w", "right", "enter")
        await d.settle()
        disk.refusal = None
        disk.data += b"# another hand\n"
        await d.press("right", "enter")
        await d.settle()
        assert d.review.lock_file.data == disk.data
        assert d.decided(SUSPECT) is Decision.DROP
        await d.press("w", "right", "enter")
        await d.settle()

    drive(app_of(every_verdict(), disk=disk), scenario)
    assert disk.saved
    assert disk.data.endswith(b"# another hand\n")
    assert MADE_UP.text.encode() not in disk.data


def test_save_error_does_not_offer_reload() -> None:
    disk = Disk(every_verdict().data, refusal=SaveError("the disk is full", hint="make room"))

    async def scenario(d: Driver) -> None:
        await d.press("space", "w", "right", "enter")
        await d.settle()
        assert "the disk is full" in d.text
        assert "Reload" not in d.text
        await d.press("enter")
        assert d.shows(ReviewScreen)

    drive(app_of(every_verdict(), disk=disk), scenario)


def test_read_error_after_write_is_shown() -> None:
    disk = Disk(every_verdict().data)

    async def scenario(d: Driver) -> None:
        await d.press("space", "w")
        disk.unreadable = LockFileError("it is gone", path="x")
        await d.press("right", "enter")
        await d.settle()
        assert "it is gone" in d.text

    drive(app_of(every_verdict(), disk=disk), scenario)


def test_lock_file_with_uppercase_hash_scheme_loads() -> None:
    data = every_verdict().data.replace(b'"zh:', b'"ZH:', 1)

    async def scenario(d: Driver) -> None:
        assert d.review.lock_file.data == data

    drive(app_of(every_verdict(), disk=Disk(data)), scenario)


def test_crash_ends_the_app_without_rendering_variables(capsys) -> None:
    """The app's variables hold every review, so rendering them froze the terminal for minutes."""
    rendered = []

    class Variable:
        def __repr__(self) -> str:
            rendered.append(self)
            return "a token"

    def fail(variable: Variable) -> None:
        raise IndexError("a bug")

    async def scenario(d: Driver) -> None:
        d.app.call_later(lambda: fail(Variable()))
        await d.until(lambda: d.app.crash_reason)

    app = app_of(every_verdict())
    with pytest.raises(IndexError, match="a bug"):
        drive(app, scenario)
    assert app.crash_reason.endswith("IndexError: a bug")
    assert not rendered
    assert capsys.readouterr().err == ""


def test_internal_error_without_screen_sets_crash_reason() -> None:
    app = app_of(every_verdict())
    app.show_internal_error(ValueError("nobody expected this"))
    assert app.crash_reason == "ValueError: nobody expected this"
