"""Tests for `lockwarden serve`: a review in headless Chromium, and access control."""

from __future__ import annotations

import asyncio
import base64
import contextlib
import http.client
import shlex
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

import pytest
from servers.chromium import Browser, open_browser
from servers.installed import COMMAND_TIMEOUT, PROGRAM, Lockwarden
from servers.terraform import Workspace

if TYPE_CHECKING:
    from lockwarden.cli.interactive.web_server import Gate

PLANTED = b"zh:" + b"5a" * 32
BINARY = 2
TOO_EARLY = b"results just changed"
BOTTOM_BORDER = "╰".encode()
"""A notice covers this line, so it is redrawn when the notice disappears."""
KEYS = {
    " ": (" ", 32, " "),
    "enter": ("Enter", 13, "\r"),
    "right": ("ArrowRight", 39, ""),
    "w": ("w", 87, "w"),
}
DROPPED = b"drop zh:"
"""The confirmation message. The word alone also occurs in the footer."""


def plant_hash(lock_file: Path) -> bytes:
    """Add an unpublished hash to the first provider and return the new contents."""
    data = lock_file.read_bytes().replace(b"  ]\n", b'    "' + PLANTED + b'",\n  ]\n', 1)
    lock_file.write_bytes(data)
    return data


@contextlib.contextmanager
def serving(lockwarden: Lockwarden, folder: Path, *words: str) -> Iterator[str]:
    """Run `lockwarden serve` and yield the URL that it prints."""
    process = subprocess.Popen(
        [PROGRAM, "serve", *words],
        cwd=folder,
        env={**lockwarden.environment},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
    )
    try:
        assert process.stdout is not None
        yield process.stdout.readline().strip()
        process.send_signal(signal.SIGINT)
        assert process.wait(timeout=COMMAND_TIMEOUT) == 0
    finally:
        process.kill()
        process.communicate()


class Screen:
    """A driver for the TUI running in the browser."""

    def __init__(self, browser: Browser) -> None:
        self._browser = browser

    def read_output(self) -> bytes:
        """Return all terminal output sent to the page so far."""
        self._browser.value("1")
        events = [
            event["params"] for event in self._browser.events if event["method"] == "Network.webSocketFrameReceived"
        ]
        frames = [event["response"] for event in events]
        return b"".join(base64.b64decode(frame["payloadData"]) for frame in frames if frame["opcode"] == BINARY)

    def press_and_wait(self, key: str, *texts: bytes) -> bytes:
        """Press a key, wait for one of the texts, and return the new output."""
        start = len(self.read_output())
        if key:
            self._browser.press(*KEYS[key])
        deadline = time.monotonic() + COMMAND_TIMEOUT
        while not any(text in self.read_output()[start:] for text in texts):
            assert time.monotonic() < deadline, self.read_output()[start:]
        return self.read_output()[start:]

    def asks_before_leaving(self) -> bool:
        return not self._browser.value("window.dispatchEvent(new Event('beforeunload', {cancelable: true}))")

    def drop(self) -> None:
        """Drop the selected hash, retrying while the TUI rejects the key because the results just changed.

        Any other key clears the rejection notice, so a redraw is not mistaken for a second rejection.
        """
        while not self._try_drop():
            self.press_and_wait("right", BOTTOM_BORDER)

    def _try_drop(self) -> bool:
        return DROPPED in self.press_and_wait(" ", DROPPED, b"keep zh:", TOO_EARLY)


@contextlib.contextmanager
def open_review(address: str) -> Iterator[Screen]:
    with open_browser() as browser:
        browser.call("Emulation.setDeviceMetricsOverride", width=1200, height=800, deviceScaleFactor=1, mobile=False)
        browser.open(address)
        screen = Screen(browser)
        screen.press_and_wait("", b"not in the signed")
        yield screen
        host = urlsplit(address).netloc
        assert [
            message
            for message in browser.console_messages
            if '"source": "security"' in message or "exceptionDetails" in message
        ] == []
        assert {urlsplit(url).netloc for url in browser.requested_urls if not url.startswith("data:")} == {host}


def test_drops_hash_and_writes_lock_file_in_browser(workspace: Workspace, lockwarden: Lockwarden) -> None:
    before = plant_hash(workspace.lock_file)
    with serving(lockwarden, workspace.folder, "--write") as address, open_review(address) as screen:
        assert b"Failed" in screen.read_output()
        assert not screen.asks_before_leaving()
        screen.drop()
        assert screen.asks_before_leaving()
        screen.press_and_wait("w", b"drops 1 hash in 1 provider")
        screen.press_and_wait("right", b"\x1b[")
        screen.press_and_wait("enter", b"wrote")
    assert workspace.lock_file.read_bytes() == before.replace(b'    "' + PLANTED + b'",\n', b"")


def fetch_status(address: str, path: str, **headers: str) -> int:
    """Send a GET request and return its status. Underscores in header names become hyphens."""
    url = urlsplit(address)
    connection = http.client.HTTPConnection(url.hostname or "", url.port, timeout=COMMAND_TIMEOUT)
    with contextlib.closing(connection):
        connection.putrequest("GET", path, skip_host="Host" in headers)
        for name, value in headers.items():
            connection.putheader(name.replace("_", "-"), value)
        connection.endheaders()
        return connection.getresponse().status


def test_rejects_invalid_token_and_cross_origin_requests(lockwarden: Lockwarden, workspace: Workspace) -> None:
    with serving(lockwarden, workspace.folder) as address:
        with_token = address.partition(urlsplit(address).netloc)[2]
        for headers in (
            {"Host": "attacker.example"},
            {"Host": f"localhost:{urlsplit(address).port}"},
            {"Origin": "https://attacker.example"},
            {"Origin": "null"},
            {"Sec_Fetch_Site": "cross-site"},
            {"Sec_Fetch_Site": "same-site"},
        ):
            assert fetch_status(address, with_token, **headers) == 403, headers
        for path in (
            "/",
            "/?token=",
            with_token[:-1],
            "/static/js/textual.js",
            "/x/static/js/textual.js",
            "/x/ws",
            "/ws",
        ):
            assert fetch_status(address, path) in {403, 404}, path
        assert fetch_status(address, with_token) == 200
        assert fetch_status(address, with_token) == 403, "an address counts once"


async def handshake(gate: Gate, page: str, origin: str | None) -> int:
    """Open the WebSocket and return the HTTP status, which is 101 on success."""
    import aiohttp  # imported lazily to keep test collection fast

    headers = {} if origin is None else {"Origin": origin}
    async with aiohttp.ClientSession() as session:
        try:
            async with session.ws_connect(f"{gate.origin}/{page}/ws", headers=headers):
                return 101
        except aiohttp.WSServerHandshakeError as error:
            return error.status


def test_shutdown_waits_for_review_process(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    from aiohttp import web

    from lockwarden.cli.interactive.serve import open_listener
    from lockwarden.cli.interactive.web_server import Gate, build_application

    monkeypatch.setattr("lockwarden.cli.interactive.web_server._EXIT_TIMEOUT", COMMAND_TIMEOUT)
    marker = tmp_path / "ended"
    slow = f"exec >&-; sleep 0.5; echo done >{shlex.quote(str(marker))}"  # closes stdout before exiting

    async def scenario() -> None:
        with open_listener(0) as listener:
            gate = Gate(listener.getsockname()[1])
            runner = web.AppRunner(build_application(gate, slow, announce=lambda _: None), access_log=None)
            await runner.setup()
            await web.SockSite(runner, listener).start()
            page = gate.redeem_token(gate.address.partition("token=")[2])
            assert await handshake(gate, str(page), gate.origin) == 101
            await runner.cleanup()
            assert marker.exists()

    asyncio.run(scenario())


def test_page_allows_one_same_origin_websocket() -> None:
    import aiohttp
    from aiohttp import web

    from lockwarden.cli.interactive.serve import open_listener
    from lockwarden.cli.interactive.web_server import Gate, build_application

    async def scenario() -> None:
        announced: list[str] = []
        with open_listener(0) as listener:
            gate = Gate(listener.getsockname()[1])
            runner = web.AppRunner(build_application(gate, "true", announce=announced.append), access_log=None)
            await runner.setup()
            await web.SockSite(runner, listener).start()
            try:
                token = gate.address.partition("token=")[2]
                page = gate.redeem_token(token)
                assert page is not None
                assert gate.redeem_token(token) is None
                for origin in (None, "null", "https://attacker.example", gate.origin.replace("127.0.0.1", "localhost")):
                    assert await handshake(gate, page, origin) == 403, origin
                assert await handshake(gate, "x" * len(page), gate.origin) == 403
                assert await handshake(gate, page, gate.origin) == 101
                assert await handshake(gate, page, gate.origin) == 403, "it was this page's one review"
                async with aiohttp.ClientSession() as session:
                    for name in ("../server.py", "..%2fserver.py", "%2e%2e/server.py", "js"):
                        second = gate.redeem_token(gate.address.partition("token=")[2])
                        async with session.get(f"{gate.origin}/{second}/static/{name}") as response:
                            assert response.status in {403, 404}, name
            finally:
                await runner.cleanup()

    asyncio.run(scenario())


def test_usage_errors_are_reported_before_serving(lockwarden: Lockwarden, tmp_path: Path) -> None:
    assert "--bsae" in lockwarden.run("serve", "--bsae", "main", folder=tmp_path, expected=2).err
    assert "`--demo`" in lockwarden.run("serve", "--demo", "--write", folder=tmp_path, expected=2).err
    assert "port" in lockwarden.run("serve", "--port", "70000", folder=tmp_path, expected=2).err
