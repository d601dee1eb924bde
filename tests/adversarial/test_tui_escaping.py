"""Run the TUI in tmux with escape sequences in every untrusted text field."""

import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from adversarial.injection import CONTROL
from adversarial.scene import Scene
from servers.warm import CLIENT, ensure_fork_server

SIZE = ("-x", "120", "-y", "40")
TIMEOUT = 60
KEYS = (
    *["l", "Enter", "Down", "Escape", "h", "j"] * 9,
    "i",
    "Escape",
    "K",
    "Escape",
    "c",
    "Escape",
    "s",
    "Escape",
    "d",
    "?",
)
"""Keys that open the first hash of several providers, then visit each screen."""
FORBIDDEN = (
    b"\x1b]0;owned",
    b"\x1b]8;;http://evil",
    b"\x1b]52;",
    b"\xc2\x9b",
    b"\xc2\x9d",
    b"\xe2\x80\xae",
    b"\xe2\x80\x8b",
)
"""OSC title, link and clipboard sequences, C1 controls, a bidi override and a zero-width space."""


class Tmux:
    """Runs the TUI in a private tmux server and records its raw output."""

    def __init__(self, scene: Scene, directory: Path) -> None:
        self._socket = directory / "tmux"
        self.written = directory / "written"
        environment = {**scene.environment, "TERM": "xterm-256color"}
        variables = [f"{name}={value}" for name, value in environment.items()]
        command = shlex.join(["env", "-i", *variables, sys.executable, "-IS", CLIENT, str(ensure_fork_server()), "."])
        self.run("-f", "/dev/null", "new-session", "-d", *SIZE, "-c", str(scene.folder), f"sleep 0.5; exec {command}")
        self.run("set-option", "-g", "set-clipboard", "on")
        self.run("pipe-pane", "-o", f"cat > {shlex.quote(str(self.written))}")

    def run(self, *arguments: str) -> str:
        result = subprocess.run(["tmux", "-S", str(self._socket), *arguments], capture_output=True, text=True)
        return result.stdout

    @property
    def screen(self) -> str:
        """The characters on the screen."""
        return self.run("capture-pane", "-p")

    def wait_for(self, text: str) -> None:
        for _ in range(TIMEOUT * 10):
            if text in self.screen:
                return
            time.sleep(0.1)
        raise AssertionError(self.screen)

    def press(self, key: str) -> None:
        """Press a key and wait for the screen to stop changing."""
        self.run("send-keys", key)
        before = ""
        for _ in range(50):
            time.sleep(0.1)
            if before == (before := self.screen):
                return


@pytest.fixture
def terminal(hostile: Scene, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Tmux]:
    if shutil.which("tmux") is None:
        pytest.fail("tmux is needed for this test")
    tmux = Tmux(hostile, tmp_path_factory.mktemp("t"))
    try:
        yield tmux
    finally:
        tmux.run("kill-server")


def test_untrusted_escape_sequences_never_reach_terminal(hostile: Scene, terminal: Tmux) -> None:
    locked = hostile.lock_file.read_bytes()
    terminal.wait_for("Failed")
    terminal.wait_for("r Re-run")
    screens = [terminal.screen]
    for key in KEYS:
        terminal.press(key)
        screens.append(terminal.screen)
    written = terminal.written.read_bytes()
    assert [sequence for sequence in FORBIDDEN if sequence in written] == []
    assert not [screen for screen in screens if CONTROL.search(screen)]
    assert any("<U+001B>]0;owned" in screen for screen in screens)
    assert "owned" not in terminal.run("display-message", "-p", "#{pane_title}")
    assert terminal.run("list-buffers") == ""
    assert terminal.run("list-panes", "-F", "#{pane_dead} #{pane_current_command}").startswith("0 ")
    assert hostile.lock_file.read_bytes() == locked
