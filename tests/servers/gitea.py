"""A real Gitea server on loopback, with one user and no outgoing requests."""

import contextlib
import os
import pwd
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import httpx

USER = "bot"
_TIMEOUT = 300
_SETTINGS = """
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://127.0.0.1:{port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[actions]
ENABLED = false
[log]
LEVEL = Warn
"""


@dataclass(frozen=True)
class Gitea:
    url: str
    token: str

    def request(self, method: str, path: str, body: object = None) -> Any:
        headers = {"Authorization": f"token {self.token}"}
        url = f"{self.url}/api/v1/{path}"
        response = httpx.request(method, url, json=body, headers=headers, timeout=_TIMEOUT, trust_env=False)
        return response.raise_for_status().json()

    def create_repository(self, name: str) -> str:
        """Return its Git URL, with the user's login."""
        repository = self.request("POST", "user/repos", {"name": name, "default_branch": "main"})
        return repository["clone_url"].replace("://", f"://{USER}:{self.token}@")

    def wait_for_first_push(self, name: str) -> None:
        """Gitea processes a push in the background."""
        deadline = time.monotonic() + _TIMEOUT
        while self.request("GET", f"repos/{USER}/{name}")["empty"]:
            assert time.monotonic() < deadline, "the repository is still empty"
            time.sleep(0.2)


@contextlib.contextmanager
def running_gitea(program: Path) -> Iterator[Gitea]:
    with tempfile.TemporaryDirectory(prefix="gitea-") as directory:
        port = _find_free_port()
        settings = Path(directory, "app.ini")
        settings.write_text(_SETTINGS.format(port=port))
        # The server's user may have no access to the checkout, so the program is copied.
        command = [shutil.copy(program, directory), "--work-path", directory, "--config", settings]
        options = {"cwd": directory, "env": {"PATH": os.environ["PATH"], "HOME": directory}, "text": True}
        if os.geteuid() == 0:
            # Gitea must run as an unprivileged user.
            account = pwd.getpwnam("nobody")
            options.update(user=account.pw_uid, group=account.pw_gid, extra_groups=[])
            for path in (directory, settings):
                os.chown(path, account.pw_uid, account.pw_gid)

        def run(*arguments: str) -> str:
            result = subprocess.run([*command, *arguments], capture_output=True, timeout=_TIMEOUT, **options)
            assert result.returncode == 0, result.stdout + result.stderr
            return result.stdout

        run("migrate")
        run("admin", "user", "create", f"--username={USER}", f"--email={USER}@example.test", "--random-password")
        token = run("admin", "user", "generate-access-token", f"--username={USER}", "--scopes=all", "--raw").strip()
        with subprocess.Popen([*command, "web"], **options) as process:
            try:
                _wait_for_port(port, process)
                yield Gitea(f"http://127.0.0.1:{port}", token)
            finally:
                process.kill()


def _find_free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def _wait_for_port(port: int, process: subprocess.Popen[str]) -> None:
    deadline = time.monotonic() + _TIMEOUT
    while process.poll() is None and time.monotonic() < deadline:
        with contextlib.suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", port)):
            return
        time.sleep(0.2)
    raise AssertionError("Gitea did not start")
