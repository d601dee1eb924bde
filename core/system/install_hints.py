"""Suggest the command that installs a missing program on this system. `scripts/need.sh` does the same for `make`."""

import sys
from typing import Final

from lockwarden.core.system.environment import is_on_path

_COMMANDS: Final = {
    "apt-get": "sudo apt-get install",
    "dnf": "sudo dnf install",
    "apk": "sudo apk add",
    "pacman": "sudo pacman -S",
    "zypper": "sudo zypper install",
    "brew": "brew install",
}
_PACKAGES: Final = {("dnf", "gnupg"): "gnupg2", ("zypper", "gnupg"): "gpg2"}
"""The package names that differ from Debian's and Homebrew's."""


def suggest_install(requirement: str, package: str) -> str:
    """Return a hint to install `requirement`, such as "GnuPG 2.2 or newer", from the Debian or Homebrew `package`."""
    manager = "brew" if sys.platform == "darwin" else _find_package_manager()
    if manager is None:
        return f"install {requirement} and add it to PATH"
    command = f"{_COMMANDS[manager]} {_PACKAGES.get((manager, package), package)}"
    return f"install {requirement} with `{command}`, and make sure that it is on PATH"


def _find_package_manager() -> str | None:
    return next(filter(is_on_path, _COMMANDS), None)
