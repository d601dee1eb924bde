"""Dependencies are pinned, and imports and help do not use the network."""

import re
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from builders.tables import table
from packaging.requirements import Requirement

ROOT = Path(__file__).parents[3]
PINNED = re.compile(r"[a-z0-9]([a-z0-9._-]*[a-z0-9])?(\[[a-z0-9,_-]+\])?==\S+( ; [^\\]+)?")
HASHES = re.compile(r"( \\\n    --hash=sha256:[0-9a-f]{64})+\Z")
INSTALLATION = re.compile(r"(?:pip\"?|\{pip\[@\]\}\") install\b((?:[^\n\\]|\\\n)*)")
BY_NAME = re.compile(
    r"""(?:\b(?:pipx?|tool|pip3) install|uvx)(?: --python \S+| --?[\w-]+)* ["'“]?lockwarden\b(?!\.whl)"""
)
PARTS = ("cli", "core", "demo", "src", "tui", "scripts")
AUDIT_HOOK = """
import sys
heard = []
def hear(event, arguments):
    if event.startswith("socket.") or event.startswith("urllib.") or event == "http.client.connect":
        heard.append(event)
sys.addaudithook(hear)
"""
IMPORTS = """
import importlib, pkgutil
import lockwarden.core, lockwarden.demo, lockwarden.tui
for package in (lockwarden.core, lockwarden.demo, lockwarden.tui):
    for found in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
        importlib.import_module(found.name)
"""
COMMAND = """
from lockwarden.cli.main import main
for words in sys.argv[1:]:
    try:
        main(words.split())
    except SystemExit as leaving:
        assert not leaving.code, leaving.code
    print("said", words)
"""
CONNECT = """
import socket
try:
    socket.create_connection(("127.0.0.1", 1), timeout=1)
except OSError:
    pass
"""


@table("name", sorted(path.name for path in (ROOT / "requirements").glob("*.txt")))
def test_every_package_has_one_version_and_hashes(name: str) -> None:
    text = (ROOT / "requirements" / name).read_text(encoding="utf-8")
    entries = re.sub(r"^ *#.*\n", "", text, flags=re.MULTILINE).strip().split("\n")
    joined = re.split(r"\n(?=\S)", "\n".join(entries))
    for requirement in joined:
        hashes = HASHES.search(requirement)
        assert hashes is not None, requirement
        assert PINNED.fullmatch(requirement[: hashes.start()]), requirement
    pins = [Requirement(HASHES.sub("", entry)) for entry in joined]
    for system, machine in (("linux", "x86_64"), ("linux", "aarch64"), ("darwin", "x86_64"), ("darwin", "arm64")):
        platform = {"sys_platform": system, "platform_machine": machine}
        names = [pin.name for pin in pins if pin.marker is None or pin.marker.evaluate(platform)]
        assert len(names) == len(set(names))


def test_installs_are_hash_pinned_or_local() -> None:
    files = [ROOT / name for name in ("Makefile", "action.yml", "scripts/venv.sh", "scripts/action.sh", ".ci/run")]
    installs = {file.name: INSTALLATION.findall(file.read_text(encoding="utf-8")) for file in files}
    assert [name for name, commands in installs.items() if commands] == ["Makefile", "action.yml", "venv.sh"]
    for command in (install for commands in installs.values() for install in commands):
        assert "--no-deps" in command, command
        assert ("--require-hashes" in command) == ("--requirement " in command or " -r " in command), command
        if "--editable" in command or '"$ACTION"' in command.replace('"$ACTION/', ""):
            assert "--no-build-isolation" in command, command


def test_no_text_suggests_installing_by_package_name() -> None:
    modules = (path for part in PARTS for path in ROOT.glob(f"{part}/**/*.py"))
    pages = {
        path: path.read_text(encoding="utf-8") for path in (*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.*"), *modules)
    }
    matches = [(path.name, match) for path, text in pages.items() for match in BY_NAME.findall(text)]

    assert matches == []
    assert len(BY_NAME.findall("pip install lockwarden; pipx install 'lockwarden[serve]'; uvx lockwarden")) == 3
    assert BY_NAME.search("pipx install --python python3 lockwarden")


def test_install_commands_run_python_in_isolated_mode() -> None:
    files = [ROOT / name for name in ("Makefile", "action.yml", "scripts/venv.sh", "scripts/action.sh")]
    files += [ROOT / "docs/ci.md", ROOT / "docs/hooks.md", ROOT / "docs/install.md"]
    lines = [line for file in files for line in file.read_text(encoding="utf-8").splitlines()]
    commands = [
        line for line in lines if re.search(r"-m (?:pip|venv|lockwarden)\b|-c '", line) and "bash -c" not in line
    ]
    assert len(commands) > 12
    assert [line for line in commands if not re.search(r" -I (?:-m|-c) ", line) and "$(SITE)" not in line] == []


def test_actions_are_pinned_by_commit() -> None:
    workflows = [ROOT / "action.yml", *(ROOT / ".github").rglob("*.yml"), *(ROOT / ".github").rglob("*.yaml")]
    actions = [action for file in workflows for action in re.findall(r"uses: *(\S+)", file.read_text(encoding="utf-8"))]
    assert actions
    assert [action for action in actions if not re.fullmatch(r"[\w.-]+(/[\w.-]+)+@[0-9a-f]{40}", action)] == []


def trace_network(code: str, *arguments: str) -> Mapping[str, list[str]]:
    """Run code in a fresh interpreter and return its output and network events."""
    result = subprocess.run(
        [sys.executable, "-c", f"{AUDIT_HOOK}{code}\nprint('heard', *heard)", *arguments],
        cwd="/",
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=120,
    )
    assert result.returncode == 0, result.stderr
    *output, last = result.stdout.splitlines()
    return {"said": output, "heard": last.split()[1:]}


def test_importing_every_module_opens_no_socket() -> None:
    assert trace_network(IMPORTS)["heard"] == []


def test_help_and_version_open_no_socket() -> None:
    commands = ["--help", "--version", "check --help", "lock --help", "demo --help"]
    run = trace_network(COMMAND, *commands)
    assert [line for line in run["said"] if line.startswith("said ")] == [f"said {command}" for command in commands]
    assert len(run["said"]) > 10 * len(commands)
    assert run["heard"] == []


def test_socket_use_is_detected() -> None:
    assert "socket.connect" in trace_network(CONNECT)["heard"]
