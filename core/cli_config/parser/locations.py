"""Search paths for CLI configuration, credentials helpers, implied mirrors and container credentials.

Paths depend only on a `ClientEnvironment` and an `exists` callback, so the rules of any OS can be applied on any other.
No files are read.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path, PurePath, PurePosixPath, PureWindowsPath
from typing import Final, Self

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.values.clients import Client
from lockwarden.core.values.platforms import Platform, current_platform

OVERRIDES: Final = ("TF_CLI_CONFIG_FILE", "TERRAFORM_CONFIG")
"""Variables that select the main file. The first non-empty one wins."""
OPENTOFU_NAMES: Final = frozenset({".tofurc", "tofu.rc", "tofurc"})
"""Default filenames that only OpenTofu reads."""
ENDINGS: Final = (".tfrc", ".tfrc.json")
_BUNDLE: Final = "io.terraform"

Exists = Callable[[PurePath], bool]


class Surroundings(Struct, frozen=True, kw_only=True):
    """The inputs that determine a client's search paths."""

    environ: Mapping[str, str]
    account_home: str
    """The account's home directory, used if HOME is unset. Empty if unknown."""
    platform: Platform
    """Uses Go's OS names, such as `linux`, `darwin` and `windows`."""
    directory: str
    """The absolute path of the initial working directory."""
    client: Client = Client.OPENTOFU
    """The client whose search paths apply."""

    @classmethod
    def of_process(cls, environ: Mapping[str, str]) -> Self:
        return cls(
            environ=environ, account_home=_account_home(environ), platform=current_platform(), directory=str(Path.cwd())
        )

    @property
    def windows(self) -> bool:
        return self.platform.os == "windows"

    def path(self, *parts: str | PurePath) -> PurePath:
        """Build a path using the platform's syntax."""
        return PureWindowsPath(*parts) if self.windows else PurePosixPath(*parts)

    @property
    def home(self) -> PurePath | None:
        """The home directory, or None if unknown."""
        text = self.environ.get("HOME", "") or self.account_home
        return self.path(text) if text else None

    @property
    def application_data(self) -> PurePath | None:
        text = self.environ.get("APPDATA", "")
        return self.path(text) if text else None

    def absolute(self, text: str) -> PurePath:
        """Resolve a path against the initial working directory."""
        return self.path(self.directory, text)

    def folder_of(self, variable: str) -> PurePath | None:
        """Return the path in an environment variable, or None if it is empty or unset."""
        text = self.environ.get(variable, "")
        return self.path(text) if text else None


def _account_home(environ: Mapping[str, str]) -> str:
    if sys.platform == "win32":
        return environ.get("USERPROFILE", "")
    import pwd

    try:
        return pwd.getpwuid(os.getuid()).pw_dir
    except KeyError:
        return ""


class MainFile(Struct, frozen=True, kw_only=True):
    """The main configuration file."""

    path: PurePath
    variable: str = ""
    """The variable that selected the file, which must then exist. Empty for the default location."""


def main_file(surroundings: Surroundings, exists: Exists) -> MainFile | None:
    """Return the main configuration file, or None if the home directory is unknown."""
    for variable in OVERRIDES:
        if text := surroundings.environ.get(variable, ""):
            return MainFile(path=surroundings.absolute(text), variable=variable)
    if surroundings.windows:
        directory, names = surroundings.application_data, ("tofu.rc", "terraform.rc")
    else:
        directory, names = surroundings.home, (".tofurc", ".terraformrc")
    if directory is None:
        return None
    opentofu_path, terraform_path = (directory / name for name in names)
    if surroundings.client is Client.TERRAFORM:
        return MainFile(path=terraform_path)
    xdg = None if surroundings.windows else surroundings.folder_of("XDG_CONFIG_HOME")
    if exists(opentofu_path):
        return MainFile(path=opentofu_path)
    if exists(terraform_path):
        return MainFile(path=terraform_path)
    return MainFile(path=opentofu_path if xdg is None else xdg / "opentofu" / "tofurc")


def config_folder(surroundings: Surroundings, exists: Exists) -> PurePath | None:
    """Return the directory of `*.tfrc` and `*.tfrc.json` files, or None if a variable selects the main file."""
    if any(surroundings.environ.get(variable) for variable in OVERRIDES):
        return None
    if surroundings.windows:
        data = surroundings.application_data
        return None if data is None else data / "terraform.d"
    home, xdg = surroundings.home, surroundings.folder_of("XDG_CONFIG_HOME")
    if home is None:
        return None
    directory = home / ".terraform.d"
    return (
        directory if xdg is None or surroundings.client is Client.TERRAFORM or exists(directory) else xdg / "opentofu"
    )


def data_folders(surroundings: Surroundings) -> tuple[PurePath, ...]:
    """Return the user directories that may contain `plugins`."""
    if surroundings.windows:
        data = surroundings.application_data
        return () if data is None else (data / "terraform.d",)
    home, xdg = surroundings.home, surroundings.folder_of("XDG_DATA_HOME")
    if home is None:
        return ()
    if xdg is None or surroundings.client is Client.TERRAFORM:
        return (home / ".terraform.d",)
    return (home / ".terraform.d", xdg / "opentofu")


def has_opentofu_only_files(surroundings: Surroundings, exists: Exists) -> bool:
    """Return whether OpenTofu finds a file or directory that Terraform ignores. If not, both read the same files."""

    def list_paths(client: Client) -> set[PurePath | None]:
        selected = replace(surroundings, client=client)
        main = main_file(selected, exists)
        return {None if main is None else main.path, config_folder(selected, exists), *data_folders(selected)}

    return any(path is not None and exists(path) for path in list_paths(Client.OPENTOFU) - list_paths(Client.TERRAFORM))


def locate_netrc(surroundings: Surroundings) -> PurePath | None:
    """Return the path in NETRC, or else the netrc file in the home directory."""
    if path := surroundings.environ.get("NETRC"):
        return surroundings.absolute(path)
    home = surroundings.home
    return None if home is None else home / ("_netrc" if surroundings.windows else ".netrc")


def helper_folders(surroundings: Surroundings) -> tuple[PurePath, ...]:
    """Return the search path for `terraform-credentials-NAME` programs."""
    plugins = (directory / "plugins" for directory in data_folders(surroundings))
    return tuple(path for directory in plugins for path in (directory, directory / str(surroundings.platform)))


def implied_mirrors(surroundings: Surroundings) -> tuple[PurePath, ...]:
    """Return the directories that, if they exist, act as mirrors when there is no `provider_installation` block."""
    user_mirrors = (directory / "plugins" for directory in data_folders(surroundings))
    local_mirror = surroundings.path(surroundings.directory, "terraform.d", "plugins")
    return (local_mirror, *user_mirrors, *_system_folders(surroundings))


def _system_folders(surroundings: Surroundings) -> Iterator[PurePath]:
    match surroundings.platform.os:
        case "windows":
            if surroundings.application_data is not None:
                yield surroundings.application_data / "HashiCorp" / "Terraform" / "plugins"
        case "darwin":
            library = ("Library", "Application Support", _BUNDLE, "plugins")
            if surroundings.home is not None:
                yield surroundings.home.joinpath(*library)
            yield surroundings.path("/", *library)
        case _:
            for directory in _xdg_data(surroundings):
                yield directory / "terraform" / "plugins"


def _xdg_data(surroundings: Surroundings) -> Iterator[PurePath]:
    """Yield the XDG data directories, ignoring relative paths as the specification requires."""
    data_home = surroundings.folder_of("XDG_DATA_HOME")
    if data_home is not None and data_home.is_absolute():
        yield data_home
    elif surroundings.home is not None:
        yield surroundings.home / ".local" / "share"
    shared = surroundings.environ.get("XDG_DATA_DIRS", "") or "/usr/local/share:/usr/share"
    for text in shared.split(":"):
        directory = surroundings.path(text)
        if directory.is_absolute():
            yield directory


def container_auth_files(surroundings: Surroundings) -> tuple[PurePath, ...]:
    """Return the default Docker-style credential files in search order, without consecutive duplicates."""
    home = _container_home(surroundings)
    paths: list[PurePath] = []
    match surroundings.platform.os:
        case "linux":
            runtime = surroundings.folder_of("XDG_RUNTIME_DIR")
            paths += [] if runtime is None else [runtime / "containers" / "auth.json"]
        case "windows" | "darwin":
            paths.append(home / ".config" / "containers" / "auth.json")
    config = surroundings.folder_of("XDG_CONFIG_HOME") or home / ".config"
    for path in (config / "containers" / "auth.json", home / ".docker" / "config.json", home / ".dockercfg"):
        if path not in paths[-1:]:
            paths.append(path)
    return tuple(paths)


def _container_home(surroundings: Surroundings) -> PurePath:
    variable = "USERPROFILE" if surroundings.windows else "HOME"
    root = "nul:" if surroundings.windows else "/"
    return surroundings.path(surroundings.environ.get(variable, "") or surroundings.account_home or root)
