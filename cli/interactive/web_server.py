"""The web server behind `lockwarden serve`.

Other local processes and web pages are untrusted. A single-use token grants access to a page with a secret path to the
TUI session. Cookies are not used, because browsers send them to every port of a host.
"""

import asyncio
import hmac
import html
import secrets
import signal
import socket
import sys
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any, Final

import textual_serve
from aiohttp import WSMsgType, web
from textual_serve.app_service import AppService
from textual_serve.download_manager import DownloadManager

_STATIC: Final = Path(textual_serve.__file__).resolve().parent / "static"
_PAGE_SCRIPT: Final = Path(__file__).with_name("page.js")
_MAX_MESSAGE_BYTES: Final = 4 * 1024 * 1024
_CELLS: Final = range(1, 1000)
_TOKEN_BYTES: Final = 32
_MAX_OPEN_PAGES: Final = 64
_EXIT_TIMEOUT: Final = 3.0
"""Seconds to wait for a disconnected TUI process. Must be below the server's shutdown timeout."""
_CHUNK: Final = 64 * 1024
Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class Gate:
    """Tracks the single-use token and the pages that have been issued."""

    def __init__(self, port: int) -> None:
        self.port = port
        self._token = secrets.token_urlsafe(_TOKEN_BYTES)
        self._pages: dict[str, bool] = {}

    @property
    def address(self) -> str:
        """The current single-use URL."""
        return f"http://{self._host}/?token={self._token}"

    @property
    def origin(self) -> str:
        return f"http://{self._host}"

    @property
    def _host(self) -> str:
        return f"127.0.0.1:{self.port}"

    def is_allowed(self, request: web.Request) -> bool:
        """Accept only same-origin requests and direct navigation.

        `Origin` and `Sec-Fetch-Site` expose cross-origin requests, and `Host` exposes DNS rebinding.
        """
        headers = request.headers
        return (
            headers.get("Host") == self._host
            and headers.get("Origin") in {None, self.origin}
            and headers.get("Sec-Fetch-Site") in {None, "same-origin", "none"}
        )

    def redeem_token(self, token: str) -> str | None:
        """Exchange the current token for a new page path and rotate the token. Return None if access is denied."""
        if not hmac.compare_digest(token.encode(), self._token.encode()) or len(self._pages) >= _MAX_OPEN_PAGES:
            return None
        self._token = secrets.token_urlsafe(_TOKEN_BYTES)
        page = secrets.token_urlsafe(_TOKEN_BYTES)
        self._pages[page] = False
        return page

    def has_page(self, page: str) -> bool:
        return page in self._pages

    def begin(self, page: str) -> bool:
        """Start the page's only session. Return False if the page is unknown or already used."""
        if self._pages.get(page, True):
            return False
        self._pages[page] = True
        return True

    def end(self, page: str) -> None:
        self._pages.pop(page, None)


def build_application(gate: Gate, command: str, *, announce: Callable[[str], None]) -> web.Application:
    """Build the web application. `announce` receives each new single-use URL."""

    @web.middleware
    async def check_origin(request: web.Request, handler: Handler) -> web.StreamResponse:
        if not gate.is_allowed(request):
            raise web.HTTPForbidden(text="Cross-origin requests are not allowed.\n")
        response = await handler(request)
        if not response.prepared:
            response.headers.update(_HEADERS)
        return response

    async def index(request: web.Request) -> web.Response:
        page = gate.redeem_token(request.query.get("token", ""))
        if page is None:
            raise web.HTTPForbidden(
                text="This link is invalid or has already been used. Open the latest link printed by `lockwarden "
                "serve`.\nReloading the page ends its session and discards any decisions that were not written.\n"
            )
        announce(gate.address)
        return web.Response(
            text=_PAGE.format(page=html.escape(page), port=gate.port),
            content_type="text/html",
            headers={"Content-Security-Policy": _build_csp(gate.port)},
        )

    async def static(request: web.Request) -> web.StreamResponse:
        path = (_STATIC / request.match_info["name"]).resolve()
        if not gate.has_page(request.match_info["page"]) or not path.is_relative_to(_STATIC) or not path.is_file():
            raise web.HTTPForbidden
        return web.FileResponse(path)

    async def script(request: web.Request) -> web.StreamResponse:
        if not gate.has_page(request.match_info["page"]):
            raise web.HTTPForbidden
        return web.FileResponse(_PAGE_SCRIPT)

    async def websocket(request: web.Request) -> web.StreamResponse:
        page = request.match_info["page"]
        if request.headers.get("Origin") != gate.origin or not gate.begin(page):
            raise web.HTTPForbidden
        try:
            return await _run_session(request, command)
        finally:
            gate.end(page)

    app = web.Application(middlewares=[check_origin])
    app.add_routes(
        [
            web.get("/", index),
            web.get("/{page}/static/{name:.+}", static),
            web.get("/{page}/page.js", script),
            web.get("/{page}/ws", websocket),
        ]
    )
    return app


def run_server(gate: Gate, listener: socket.socket, *, command: str) -> int:
    """Serve until a termination signal arrives."""

    def announce(address: str) -> None:
        sys.stdout.write(f"{address}\n")
        sys.stdout.flush()

    async def serve() -> None:
        stopped = asyncio.Event()
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            asyncio.get_running_loop().add_signal_handler(number, stopped.set)
        runner = web.AppRunner(build_application(gate, command, announce=announce), access_log=None, shutdown_timeout=5)
        await runner.setup()
        await web.SockSite(runner, listener).start()
        announce(gate.address)
        await stopped.wait()
        await runner.cleanup()

    asyncio.run(serve())
    return 0


class _Review(AppService):
    """A TUI service that waits for its process to exit. The base class only waits for its output to end."""

    async def run(self) -> None:
        """Relay output, then wait for the process and kill it on timeout."""
        try:
            await super().run()
        finally:
            await self._end()

    async def _end(self) -> None:
        process = self._process
        if process is None or process.stdout is None:
            return
        try:
            async with asyncio.timeout(_EXIT_TIMEOUT):
                while await process.stdout.read(_CHUNK):
                    pass  # Discard output: the browser has disconnected.
                await process.wait()
        except TimeoutError:
            process.kill()
            await process.wait()


async def _run_session(request: web.Request, command: str) -> web.WebSocketResponse:
    """Relay messages between the browser and a new TUI process."""
    browser = web.WebSocketResponse(heartbeat=15, max_msg_size=_MAX_MESSAGE_BYTES)
    await browser.prepare(request)

    async def close() -> None:
        await browser.close()

    service = _Review(
        command,
        write_bytes=browser.send_bytes,
        write_str=browser.send_str,
        close=close,
        download_manager=DownloadManager(),
    )
    await service.start(*_parse_size(request.query.get("width", ""), request.query.get("height", "")))
    try:
        async for message in browser:
            if message.type is WSMsgType.TEXT and not await _forward_message(message, service, browser):
                break
    finally:
        await service.stop()
    return browser


async def _forward_message(message: Any, service: AppService, browser: web.WebSocketResponse) -> bool:
    """Forward a browser message to the TUI. Return False if it is malformed."""
    try:
        match message.json():
            case ["stdin", str() as typed]:
                await service.send_bytes(typed.encode("utf-8", "replace"))
            case ["resize", {"width": int() as width, "height": int() as height}]:
                await service.set_terminal_size(*_parse_size(str(width), str(height)))
            case ["ping", data]:
                await browser.send_json(["pong", data])
            case ["blur", *_]:
                await service.blur()
            case ["focus", *_]:
                await service.focus()
            case _:
                return False
    except ValueError:
        return False
    return True


def _parse_size(width: str, height: str) -> tuple[int, int]:
    """Parse columns and rows, falling back to 80x24."""
    return _parse_dimension(width, 80), _parse_dimension(height, 24)


def _parse_dimension(text: str, default: int) -> int:
    cells = int(text) if text.isascii() and text.isdigit() and len(text) < 4 else 0
    return cells if cells in _CELLS else default


def _build_csp(port: int) -> str:
    """Build a Content-Security-Policy that allows only this server's assets and WebSocket."""
    origin = f"http://127.0.0.1:{port}"
    return (
        f"default-src 'none'; script-src {origin}; style-src {origin} 'unsafe-inline'; font-src {origin} data:; "
        f"img-src {origin} data:; connect-src ws://127.0.0.1:{port}; frame-ancestors 'none'; base-uri 'none'; "
        "form-action 'none'"
    )


_HEADERS: Final = {
    "Cache-Control": "no-store",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
    "X-Frame-Options": "DENY",
}
_PAGE: Final = """<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<title>Lockwarden</title>
<link rel="stylesheet" href="/{page}/static/css/xterm.css">
<style>
@font-face {{ font-family: "Roboto Mono"; src: url("/{page}/static/fonts/RobotoMono-VariableFont_wght.ttf"); }}
html, body {{ margin: 0; height: 100%; background: #0c181f; color: #eee; font-family: monospace; }}
#terminal {{ width: 100vw; height: 100vh; }}
.over {{ display: none; }}
body.-closed .over {{ display: block; padding: 2em; }}
body.-closed #terminal {{ display: none; }}
</style>
</head>
<body>
<p class="over">This session has ended. Any decisions that were not written have been discarded.
To start another, open the latest link printed by lockwarden serve.</p>
<div id="terminal" class="textual-terminal" data-session-websocket-url="ws://127.0.0.1:{port}/{page}/ws"
 data-font-size="16"></div>
<script src="/{page}/static/js/textual.js"></script>
<script src="/{page}/page.js"></script>
</body>
</html>
"""
