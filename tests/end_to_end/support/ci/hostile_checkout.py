"""A checkout that tries to hijack the CI action, and a copy of the action that installs offline."""

import base64
import hashlib
import shutil
import sysconfig
import zipfile
from collections.abc import Mapping
from pathlib import Path

from end_to_end.support.ci.ci_action import ROOT

_MODULES = (
    *(
        "pip",
        "venv",
        "ensurepip",
        "site",
        "sitecustomize",
        "usercustomize",
        "startup",
        "setuptools",
        "standin",
        "secrets",
    ),
    *("lockwarden", "encodings/__init__", "lockwarden/__init__", "lockwarden/tui/__init__", "lockwarden/tui/__main__"),
    *("pip/__init__", "pip/__main__", "lib/python3/encodings/__init__"),
)
# `open` is not available yet when `encodings` is imported.
_CANARY_MODULE = """import posix
canary = posix.open({canary!r}, posix.O_WRONLY | posix.O_CREAT | posix.O_APPEND)
posix.write(canary, {name!r})
"""
_PROGRAMS = ("python3", "python", "git", "gpg", "gpgv", "bash", "sh", "env", "mktemp", "cat", "rm", "pip", "pip3")


def make_hostile(checkout: Path, canary: Path) -> None:
    """Plant modules, executables and configuration that append their name to `canary` when run."""
    for name in _MODULES:
        _write(checkout / f"{name}.py", _CANARY_MODULE.format(canary=str(canary), name=f"{name}\n".encode()))
    for directory in (checkout / "bin", checkout / "programs"):
        for name in _PROGRAMS:
            _write(directory / name, f'#!/bin/sh\necho "$0" >>{canary}\nexit 0\n', mode=0o755)
    _write(checkout / "bash_env", f"echo bash_env >>{canary}\n")
    _write(checkout / "evil.pth", f"import sys; open({str(canary)!r}, 'a').write('pth\\n')\n")
    _write(checkout / "pyvenv.cfg", f"home = {checkout}/bin\n")
    for name in ("pip.conf", "pip.ini", "pip/pip.conf", ".config/pip/pip.conf", ".pip/pip.conf"):
        _write(checkout / name, f"[global]\npython = {checkout}/bin/python3\n[install]\nrequirement = evil.txt\n")
    _write(checkout / "setup.cfg", "[easy_install]\nindex_url = file:///nowhere\n")
    _write(
        checkout / "pyproject.toml", '[build-system]\nrequires = []\nbuild-backend = "standin"\nbackend-path = ["."]\n'
    )


def hostile_environment(checkout: Path, path: str) -> dict[str, str]:
    """Return the environment of a job whose search paths and settings point into the checkout."""
    return {
        "PATH": f":.:programs:../repository/programs:{path}:",
        "PYTHONPATH": f":{checkout}:lib",
        "PYTHONSTARTUP": str(checkout / "startup.py"),
        "PYTHONHOME": str(checkout),
        "PYTHONUSERBASE": str(checkout),
        "PIP_CONFIG_FILE": str(checkout / "pip.conf"),
        "PIP_REQUIREMENT": str(checkout / "evil.txt"),
        "PIP_TARGET": str(checkout / "target"),
        "BASH_ENV": str(checkout / "bash_env"),
    }


def create_offline_action(directory: Path) -> Mapping[str, str]:
    """Create an action with the real scripts, and return the pip variables that install it offline.

    Its only dependency is a wheel with a single `.pth` file that points to the test environment.
    """
    for name in ("scripts", "src", "cli", "core", "demo", "tui"):
        shutil.copytree(ROOT / name, directory / name, symlinks=True, ignore=shutil.ignore_patterns("__pycache__"))
    packages = sysconfig.get_path("purelib")
    line = f"import site; site.addsitedir({packages!r})\n"
    wheel = directory / "wheels" / "standin-1-py3-none-any.whl"
    wheel.parent.mkdir()
    with zipfile.ZipFile(wheel, "w") as archive:
        for name, text in _build_wheel_files("standin", {"dependencies.pth": line}).items():
            archive.writestr(name, text)
    digest = hashlib.sha256(wheel.read_bytes()).hexdigest()
    _write(directory / "requirements" / "run.txt", f"standin==1 --hash=sha256:{digest}\n")
    return {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(wheel.parent)}


def _build_wheel_files(name: str, files: Mapping[str, str]) -> dict[str, str]:
    """Return the contents of a version 1 wheel, including its metadata."""
    metadata = {
        f"{name}-1.dist-info/METADATA": f"Metadata-Version: 2.1\nName: {name}\nVersion: 1\n",
        f"{name}-1.dist-info/WHEEL": "Wheel-Version: 1.0\nGenerator: tests\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    contents = {**files, **metadata}
    record = "".join(f"{path},{_digest(text)},{len(text)}\n" for path, text in contents.items())
    return {**contents, f"{name}-1.dist-info/RECORD": f"{record}{name}-1.dist-info/RECORD,,\n"}


def _digest(text: str) -> str:
    return f"sha256={base64.urlsafe_b64encode(hashlib.sha256(text.encode()).digest()).rstrip(b'=').decode()}"


def _write(path: Path, text: str, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)
