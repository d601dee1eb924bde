"""Take a screenshot of the demo in Chromium: browser_picture.py DIRECTORY"""

import asyncio
import base64
import itertools
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from shutil import which
from typing import Any, Final

from aiohttp import ClientSession, ClientWebSocketResponse, WSMsgType

_RESULT_MARKER: Final = b"Cannot commit"
"""Text that the header shows once the audit of the demo has finished."""
_SETTLE_SECONDS: Final = 5
"""Time for the remaining results. The demo's registry responds within milliseconds."""
_SIZE: Final = {"width": 1200, "height": 480, "deviceScaleFactor": 1, "mobile": False}


async def capture_page(url: str, browser: str) -> bytes:
    """Wait for the audit to finish and return the page as a PNG."""
    request_ids = itertools.count(1)
    async with ClientSession() as session:
        async with session.put(f"{browser}/json/new?about:blank") as response:
            page = await response.json()
        async with session.ws_connect(page["webSocketDebuggerUrl"], max_msg_size=0) as devtools:
            for method, params in (
                ("Network.enable", {}),
                ("Emulation.setDeviceMetricsOverride", _SIZE),
                ("Page.navigate", {"url": url}),
            ):
                await devtools.send_json({"id": next(request_ids), "method": method, "params": params})
            output = b""
            while _RESULT_MARKER not in output:
                message = await devtools.receive_json(timeout=60)
                if message.get("method") == "Network.webSocketFrameReceived":
                    frame = message["params"]["response"]
                    output += base64.b64decode(frame["payloadData"]) if frame["opcode"] == WSMsgType.BINARY else b""
            await asyncio.sleep(_SETTLE_SECONDS)
            return await _take_screenshot(devtools, next(request_ids))


async def _take_screenshot(devtools: ClientWebSocketResponse, number: int) -> bytes:
    await devtools.send_json({"id": number, "method": "Page.captureScreenshot", "params": {}})
    while True:
        message: dict[str, Any] = await devtools.receive_json()
        if message.get("id") == number:
            return base64.b64decode(message["result"]["data"])


def main(folder: Path) -> None:
    """Serve the demo and save browser.png."""
    program = which("chromium")
    assert program is not None, "chromium is needed"  # noqa: S101
    command = Path(sys.executable).with_name("lockwarden")
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        server = subprocess.Popen([command, "serve", "--demo"], stdout=subprocess.PIPE, text=True)
        flags = ("--headless=new", "--no-sandbox", "--disable-gpu", "--remote-debugging-port=0")
        browser = subprocess.Popen([program, *flags, f"--user-data-dir={profile}"], stderr=subprocess.DEVNULL)
        try:
            assert server.stdout is not None  # noqa: S101
            url = server.stdout.readline().strip()
            port_file = Path(profile) / "DevToolsActivePort"
            while not port_file.exists() or not port_file.read_text():
                time.sleep(0.1)
            number = port_file.read_text().split()[0]
            (folder / "browser.png").write_bytes(asyncio.run(capture_page(url, f"http://127.0.0.1:{number}")))
        finally:
            browser.terminate()
            browser.wait()
            server.send_signal(signal.SIGINT)
            server.wait()


if __name__ == "__main__":
    main(Path(sys.argv[1]))
