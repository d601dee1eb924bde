"""Fast keys in a real terminal. The rules for them depend on private parts of Textual."""

import os
import shlex
import time

import pytest
from servers.installed import PROGRAM
from servers.tmux import open_shell, run_tmux


@pytest.fixture
def window(tmp_path):
    with run_tmux(tmp_path) as tmux:
        window = open_shell(tmux, (100, 30), tmp_path, {**os.environ, "TERM": "xterm-256color"})
        send(window, shlex.join([str(PROGRAM), "demo"]), "Enter")
        window.wait_for_audit()
        yield window


def send(window, *keys):
    window.tmux.run("send-keys", "-t", window.target, *keys)


def test_repeated_key_answers_only_the_dialog_that_was_drawn(window):
    send(window, "K")
    window.wait_for("fingerprint")
    send(window, "e", "y", "y")
    window.wait_for("Save (y)")
    window.wait_until_idle()
    assert "Save (y)" in window.shown

    time.sleep(0.5)  # A quicker press would be a double tap.
    send(window, "y")
    window.wait_for("wrote ")
