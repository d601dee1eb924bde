"""A pytest plugin that gives the tests the same environment on every machine.

pytest loads it before the other plugins and conftest.py, because Textual reads its variables once, on import.
"""

import os
import shutil
import socket
import sysconfig
import time
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import patch

import pytest

_KEPT_NAMES = frozenset(
    {
        "PATH",
        "LD_LIBRARY_PATH",
        "TMPDIR",
        # The first pytest process passes these to its workers.
        "TESTS_UNPACKED",
        "TEXTUAL_SNAPSHOT_TEMPDIR",
        # These select further cases. The tests that read them say how.
        "AFFECTED_CASES",
        "FIX_CASES",
        "HYPOTHESIS_PROFILE",
        "LIVE_SEQUENCES",
        "RECORD_CLIENTS",
        "REPOSITORY_CASES",
        "RULE_CASES",
    }
)
_KEPT_PREFIXES = ("COVERAGE_", "LOCKWARDEN_TEST_", "PYTEST_")
_FIXED_VARIABLES = {
    "TERM": "xterm-256color",
    "COLORTERM": "truecolor",
    "LANG": "C.UTF-8",
    "SHELL": "/bin/sh",
    "TZ": "UTC",
    "GIT_CONFIG_NOSYSTEM": "1",
    # Without this variable, Python would find the user's home directory while pytest collects the tests.
    "HOME": os.devnull,
}
_WORKER_ALLOCATOR = {"PYTHONMALLOC": "mimalloc", "MIMALLOC_ALLOW_LARGE_OS_PAGES": "1"}
"""This speeds up a worker by about 5%. It drops these variables once it has started, so no command inherits them."""
_UMASK = 0o022
_PUBLIC_REGISTRIES = frozenset({"registry.terraform.io", "registry.opentofu.org"})

_INSTALLER_NAMES = frozenset(
    {
        # The installers' configuration files and logins are below these.
        "HOME",
        "NETRC",
        "XDG_CONFIG_DIRS",
        "XDG_CONFIG_HOME",
        # These name the trusted certificates.
        "CURL_CA_BUNDLE",
        "REQUESTS_CA_BUNDLE",
        "SSL_CERT_DIR",
        "SSL_CERT_FILE",
        # This selects the Makefile's interpreter.
        "PYTHON",
    }
)
_INSTALLER_PREFIXES = ("PIP_", "UV_")
_WORKER_INPUT = "installer_variables"
_SNAPSHOT_REPORT_NAMES = ("PYTEST_XDIST_WORKER", "TEXTUAL_SNAPSHOT_TEMPDIR")
"""What the snapshot plugin needs to write its report."""


def _is_kept(name: str) -> bool:
    return name in _KEPT_NAMES or name.startswith(_KEPT_PREFIXES)


def _is_for_installers(name: str) -> bool:
    is_proxy_setting = name.upper().endswith("_PROXY")
    return is_proxy_setting or name in _INSTALLER_NAMES or name.startswith(_INSTALLER_PREFIXES)


def _replace_environment() -> dict[str, str]:
    """Keep only the allowed variables, and return those that package installers need."""
    original = dict(os.environ)
    os.environ.clear()
    os.environ.update({name: value for name, value in original.items() if _is_kept(name)})
    os.environ.update(_FIXED_VARIABLES)
    time.tzset()
    os.umask(_UMASK)
    return {name: value for name, value in original.items() if _is_for_installers(name)}


_INSTALLER_VARIABLES = _replace_environment()


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_setupnodes() -> None:
    if sysconfig.get_config_var("WITH_MIMALLOC"):
        os.environ.update(_WORKER_ALLOCATOR)


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node) -> None:
    """A worker inherits the replaced environment, so send it the installers' variables separately."""
    node.workerinput[_WORKER_INPUT] = _INSTALLER_VARIABLES


@pytest.hookimpl(wrapper=True)
def pytest_sessionfinish():
    """The snapshot report lists every variable, and one with an allowed prefix could still hold a token."""
    needed = {name: os.environ[name] for name in _SNAPSHOT_REPORT_NAMES if name in os.environ}
    with patch.dict(os.environ, needed, clear=True):
        return (yield)


@pytest.fixture(scope="session", autouse=True)
def temporary_home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    home = tmp_path_factory.mktemp("home")
    with pytest.MonkeyPatch.context() as changes:
        changes.setenv("HOME", str(home))
        changes.setenv("XDG_DATA_DIRS", str(home / "share"))
        yield


@pytest.fixture(scope="session", autouse=True)
def selected_gpg(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Put the program in LOCKWARDEN_TEST_GPG first on PATH, where the tests and Lockwarden both look for gpg."""
    with pytest.MonkeyPatch.context() as changes:
        if program := os.environ.get("LOCKWARDEN_TEST_GPG"):
            directory = tmp_path_factory.mktemp("gpg")
            _link_gpg(program, directory)
            changes.setenv("PATH", str(directory), prepend=os.pathsep)
        yield


@pytest.fixture(scope="session", autouse=True)
def no_public_registries() -> Iterator[None]:
    """Behind a mirror, Lockwarden queries a public registry by itself. A test without a proxy must not get there."""
    look_up = socket.getaddrinfo

    def refuse_registries(host, *arguments, **options):
        name = host.decode() if isinstance(host, bytes) else host
        if name in _PUBLIC_REGISTRIES:
            raise socket.gaierror(socket.EAI_NONAME, "the tests may not reach a public registry")
        return look_up(host, *arguments, **options)

    with patch("socket.getaddrinfo", refuse_registries):
        yield


def _link_gpg(program: str, directory: Path) -> None:
    """Link only GnuPG's programs, because their directory may also have another Python or Git."""
    found = shutil.which(program)
    if found is None:
        pytest.exit(f"LOCKWARDEN_TEST_GPG is not an executable file: {program}", pytest.ExitCode.USAGE_ERROR)
    gpg = Path(found).absolute()
    (directory / "gpg").symlink_to(gpg)
    # The tests stop gpg's agent with gpgconf, which must use the same socket directory.
    gpgconf = gpg.with_name("gpgconf")
    if gpgconf.exists():
        (directory / "gpgconf").symlink_to(gpgconf)


@pytest.fixture
def installer_environment(pytestconfig: pytest.Config) -> dict[str, str]:
    """The tests' environment with the user's package index, proxy and certificates."""
    worker_input = getattr(pytestconfig, "workerinput", {})
    return os.environ | worker_input.get(_WORKER_INPUT, _INSTALLER_VARIABLES)
