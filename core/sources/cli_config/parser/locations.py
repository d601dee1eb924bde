"""Search paths for CLI configuration, credentials helpers, implied mirrors and container credentials.

Paths depend only on a `ClientEnvironment` and an `exists` callback, so the rules of any OS can be applied on any other.
No files are read.
"""

import os
import sys
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path, PurePath, PurePosixPath, PureWindowsPath
from typing import Final, Self

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.values import Client, Platform
from lockwarden.core.values.platforms import current_platform

CONFIG_FILE_VARIABLES: Final = ("TF_CLI_CONFIG_FILE", "TERRAFORM_CONFIG")
"""Variables that select the main file. The first non-empty one wins."""
OPENTOFU_NAMES: Final = frozenset({".tofurc", "tofu.rc", "tofurc"})
"""Default filenames that only OpenTofu reads."""
CONFIG_SUFFIXES: Final = (".tfrc", ".tfrc.json")
_BUNDLE: Final = "io.terraform"

Exists = Callable[[PurePath], bool]


class ClientEnvironment(Struct, frozen=True, kw_only=True):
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
    def from_process(cls, environ: Mapping[str, str]) -> Self:
        return cls(
            environ=environ,
            account_home=_get_account_home(environ),
            platform=current_platform(),
            directory=str(Path.cwd()),
        )

    @property
    def is_windows(self) -> bool:
        return self.platform.os == "windows"

    def join_path(self, *parts: str | PurePath) -> PurePath:
        """Build a path using the platform's syntax."""
        return PureWindowsPath(*parts) if self.is_windows else PurePosixPath(*parts)

    @property
    def home(self) -> PurePath | None:
        """The home directory, or None if unknown."""
        text = self.environ.get("HOME", "") or self.account_home
        return self.join_path(text) if text else None

    @property
    def application_data(self) -> PurePath | None:
        text = self.environ.get("APPDATA", "")
        return self.join_path(text) if text else None

    def make_absolute(self, text: str) -> PurePath:
        """Resolve a path against the initial working directory."""
        return self.join_path(self.directory, text)

    def get_env_path(self, variable: str) -> PurePath | None:
        """Return the path in an environment variable, or None if it is empty or unset."""
        text = self.environ.get(variable, "")
        return self.join_path(text) if text else None


def _get_account_home(environ: Mapping[str, str]) -> str:
    if sys.platform == "win32":
        return environ.get("USERPROFILE", "")
    import pwd

    try:
        return pwd.getpwuid(os.getuid()).pw_dir
    except KeyError:
        return ""


class MainFile(Struct, frozen=True, kw_only=True):
    path: PurePath
    variable: str = ""
    """The variable that selected the file, which must then exist. Empty for the default location."""


def locate_main_file(client_env: ClientEnvironment, exists: Exists) -> MainFile | None:
    """Return the main configuration file, or None if the home directory is unknown."""
    for variable in CONFIG_FILE_VARIABLES:
        if text := client_env.environ.get(variable, ""):
            return MainFile(path=client_env.make_absolute(text), variable=variable)
    if client_env.is_windows:
        directory, names = client_env.application_data, ("tofu.rc", "terraform.rc")
    else:
        directory, names = client_env.home, (".tofurc", ".terraformrc")
    if directory is None:
        return None
    opentofu_path, terraform_path = (directory / name for name in names)
    if client_env.client is Client.TERRAFORM:
        return MainFile(path=terraform_path)
    xdg = None if client_env.is_windows else client_env.get_env_path("XDG_CONFIG_HOME")
    if exists(opentofu_path):
        return MainFile(path=opentofu_path)
    if exists(terraform_path):
        return MainFile(path=terraform_path)
    return MainFile(path=opentofu_path if xdg is None else xdg / "opentofu" / "tofurc")


def locate_config_directory(client_env: ClientEnvironment, exists: Exists) -> PurePath | None:
    """Return the directory of `*.tfrc` and `*.tfrc.json` files, or None if a variable selects the main file."""
    if any(client_env.environ.get(variable) for variable in CONFIG_FILE_VARIABLES):
        return None
    if client_env.is_windows:
        data = client_env.application_data
        return None if data is None else data / "terraform.d"
    home, xdg = client_env.home, client_env.get_env_path("XDG_CONFIG_HOME")
    if home is None:
        return None
    directory = home / ".terraform.d"
    return directory if xdg is None or client_env.client is Client.TERRAFORM or exists(directory) else xdg / "opentofu"


def list_data_directories(client_env: ClientEnvironment) -> tuple[PurePath, ...]:
    """Return the user directories that may contain `plugins`."""
    if client_env.is_windows:
        data = client_env.application_data
        return () if data is None else (data / "terraform.d",)
    home, xdg = client_env.home, client_env.get_env_path("XDG_DATA_HOME")
    if home is None:
        return ()
    if xdg is None or client_env.client is Client.TERRAFORM:
        return (home / ".terraform.d",)
    return (home / ".terraform.d", xdg / "opentofu")


def has_opentofu_only_files(client_env: ClientEnvironment, exists: Exists) -> bool:
    """Return whether OpenTofu finds a file or directory that Terraform ignores. If not, both read the same files."""

    def list_paths(client: Client) -> set[PurePath | None]:
        selected = replace(client_env, client=client)
        main = locate_main_file(selected, exists)
        return {
            None if main is None else main.path,
            locate_config_directory(selected, exists),
            *list_data_directories(selected),
        }

    return any(path is not None and exists(path) for path in list_paths(Client.OPENTOFU) - list_paths(Client.TERRAFORM))


def locate_netrc(client_env: ClientEnvironment) -> PurePath | None:
    """Return the path in NETRC, or else the netrc file in the home directory."""
    if path := client_env.environ.get("NETRC"):
        return client_env.make_absolute(path)
    home = client_env.home
    return None if home is None else home / ("_netrc" if client_env.is_windows else ".netrc")


def list_helper_directories(client_env: ClientEnvironment) -> tuple[PurePath, ...]:
    """Return the search path for `terraform-credentials-NAME` programs."""
    plugins = (directory / "plugins" for directory in list_data_directories(client_env))
    return tuple(path for directory in plugins for path in (directory, directory / str(client_env.platform)))


def list_implied_mirrors(client_env: ClientEnvironment) -> tuple[PurePath, ...]:
    """Return the directories that, if they exist, act as mirrors when there is no `provider_installation` block."""
    user_mirrors = (directory / "plugins" for directory in list_data_directories(client_env))
    local_mirror = client_env.join_path(client_env.directory, "terraform.d", "plugins")
    return (local_mirror, *user_mirrors, *_iter_system_mirrors(client_env))


def _iter_system_mirrors(client_env: ClientEnvironment) -> Iterator[PurePath]:
    match client_env.platform.os:
        case "windows":
            if client_env.application_data is not None:
                yield client_env.application_data / "HashiCorp" / "Terraform" / "plugins"
        case "darwin":
            library = ("Library", "Application Support", _BUNDLE, "plugins")
            if client_env.home is not None:
                yield client_env.home.joinpath(*library)
            yield client_env.join_path("/", *library)
        case _:
            for directory in _iter_xdg_data_directories(client_env):
                yield directory / "terraform" / "plugins"


def _iter_xdg_data_directories(client_env: ClientEnvironment) -> Iterator[PurePath]:
    """Yield the XDG data directories, ignoring relative paths as the specification requires."""
    data_home = client_env.get_env_path("XDG_DATA_HOME")
    if data_home is not None and data_home.is_absolute():
        yield data_home
    elif client_env.home is not None:
        yield client_env.home / ".local" / "share"
    shared = client_env.environ.get("XDG_DATA_DIRS", "") or "/usr/local/share:/usr/share"
    for text in shared.split(":"):
        directory = client_env.join_path(text)
        if directory.is_absolute():
            yield directory


def list_container_auth_files(client_env: ClientEnvironment) -> tuple[PurePath, ...]:
    """Return the default Docker-style credential files in search order, without consecutive duplicates."""
    home = _get_container_home(client_env)
    paths: list[PurePath] = []
    match client_env.platform.os:
        case "linux":
            runtime = client_env.get_env_path("XDG_RUNTIME_DIR")
            paths += [] if runtime is None else [runtime / "containers" / "auth.json"]
        case "windows" | "darwin":
            paths.append(home / ".config" / "containers" / "auth.json")
    config = client_env.get_env_path("XDG_CONFIG_HOME") or home / ".config"
    for path in (config / "containers" / "auth.json", home / ".docker" / "config.json", home / ".dockercfg"):
        if path not in paths[-1:]:
            paths.append(path)
    return tuple(paths)


def _get_container_home(client_env: ClientEnvironment) -> PurePath:
    variable = "USERPROFILE" if client_env.is_windows else "HOME"
    root = "nul:" if client_env.is_windows else "/"
    return client_env.join_path(client_env.environ.get(variable, "") or client_env.account_home or root)
