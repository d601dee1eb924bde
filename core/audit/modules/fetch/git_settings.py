"""Select the user's environment and Git configuration for requests to a module's repository.

`init` passes everything on to Git, so any variable or setting can be part of a login. Lockwarden does the same, but
removes what selects a repository or points into a checkout.
"""

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from copy import copy
from pathlib import Path
from string import Template
from typing import Final

from msgspec import Struct

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.login_hosts import LoginHosts
from lockwarden.core.system.processes import get_search_path
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

_REPOSITORY_VARIABLES: Final = frozenset(
    {
        "GIT_ALTERNATE_OBJECT_DIRECTORIES",
        "GIT_COMMON_DIR",
        "GIT_CONFIG",
        "GIT_DIR",
        "GIT_GRAFT_FILE",
        "GIT_INDEX_FILE",
        "GIT_NAMESPACE",
        "GIT_OBJECT_DIRECTORY",
        "GIT_PREFIX",
        "GIT_QUARANTINE_PATH",
        "GIT_SHALLOW_FILE",
        "GIT_WORK_TREE",
    }
)
"""Git sets these for hooks. They would make a fetch read or write the user's repository."""
_TRACE_VARIABLE: Final = re.compile(r"GIT_TRACE.*|GIT_CURL_VERBOSE")
"""Traces contain credentials, and would be mistaken for Git's error message."""
_SETTING_VARIABLE: Final = re.compile(r"GIT_CONFIG_(?:COUNT|PARAMETERS|KEY_\d+|VALUE_\d+)")
"""These are filtered as settings, because Git fails if only one half of a pair is removed."""
_WORKSPACE_VARIABLES: Final = frozenset(
    {
        "GIT_CONFIG_GLOBAL",
        "GIT_CONFIG_SYSTEM",
        "GIT_SSH_COMMAND",
        "GIT_SSL_CAINFO",
        "GIT_SSL_CAPATH",
        "HOME",
        "SSH_AUTH_SOCK",
        "SSL_CERT_FILE",
        "XDG_CONFIG_HOME",
    }
)
"""CI jobs often keep their home directory, keys and certificates in the checkout. That is allowed without `--base`."""
_INCLUDE_SECTIONS: Final = ("include.", "includeif.")
_FILE_ORIGIN: Final = "file:"
_DELIMITERS: Final = r"""\s'"=:!;,()|&<>`"""
_PATH_START: Final = re.compile(rf"(?:^|[{_DELIMITERS}])(?:-\w)?(?=~?/)")
"""The text before an absolute path in a list or a command line, including a short option such as `-F`."""
_PATH_END: Final = re.compile(f"[{_DELIMITERS}]")
_MAX_PATH_LENGTH: Final = 1024


class GitSetting(Struct, frozen=True, kw_only=True):
    """One entry of Git's configuration. Both the key and the value may contain secrets."""

    key: str
    value: str
    origin: str
    """The file that has the entry, or an empty string for the environment."""
    scope: str
    """`system`, `global`, or `command` if a variable has the entry or includes its file."""

    @property
    def name(self) -> str:
        """The key without its subsection, such as `url.insteadof`. It is safe to display."""
        return f"{self.key.partition('.')[0]}.{self.key.rpartition('.')[2]}"

    @property
    def subsection(self) -> str:
        return self.key.partition(".")[2].rpartition(".")[0]

    def __repr__(self) -> str:
        return f"GitSetting({self.name})"


def parse_settings(listing: bytes) -> Iterator[GitSetting]:
    """Parse the output of `git config --list -z --show-scope --show-origin`. Includes are already expanded there."""
    fields = os.fsdecode(listing).split("\0")
    for scope, origin, entry in zip(fields[0::3], fields[1::3], fields[2::3], strict=False):
        key, has_value, value = entry.partition("\n")
        # The local settings are those of Lockwarden's temporary repository.
        if scope == "local" or key.startswith(_INCLUDE_SECTIONS):
            continue
        if not has_value:
            value = "true"
        file = ""
        if origin.startswith(_FILE_ORIGIN):
            file = origin.removeprefix(_FILE_ORIGIN)
        yield GitSetting(key=key, value=value, origin=file, scope=scope)


def replace_settings(environ: Mapping[str, str], settings: Iterable[GitSetting]) -> dict[str, str]:
    """Return an environment in which Git has only these settings."""
    variables = {name: value for name, value in environ.items() if not _SETTING_VARIABLE.fullmatch(name)}
    variables |= {"GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1"}
    for index, setting in enumerate(settings):
        variables[f"GIT_CONFIG_KEY_{index}"] = setting.key
        variables[f"GIT_CONFIG_VALUE_{index}"] = setting.value
        variables["GIT_CONFIG_COUNT"] = str(index + 1)
    return variables


class UserGit:
    """The user's setup of Git, and the checkouts that must have no influence on it."""

    def __init__(
        self,
        environ: Mapping[str, str],
        *,
        directory: Path,
        checkouts: UntrustedPaths,
        is_under_review: bool,
        login_hosts: LoginHosts | None = None,
        limits_hosts: bool = False,
    ) -> None:
        """`directory` is the one in which the user would run `init`."""
        self.directory = directory
        self.login_hosts = login_hosts
        """None if every host may receive every login."""
        self.limits_hosts = limits_hosts
        """Whether the rules of `--fetch-known-modules` apply."""
        self.is_anonymous = False
        self._original = environ
        self._checkouts = checkouts
        self._is_under_review = is_under_review

        relevant = [name for name in environ if name not in _REPOSITORY_VARIABLES and not _TRACE_VARIABLE.match(name)]
        self.ignored_variables = frozenset(filter(self._is_ignored_variable, relevant))
        """The variables that point into a checkout."""
        self.environ = {name: environ[name] for name in relevant if name not in self.ignored_variables}
        self.environ["PATH"] = os.pathsep.join(get_search_path(environ))

    @classmethod
    def from_runtime(cls, runtime: Runtime) -> UserGit:
        first = Path(runtime.paths[0])
        directory = next(filter(os.path.isdir, (first, first.parent)), Path.cwd())
        if runtime.untrusted.lenders:  # `includeIf "gitdir:…"` must see the user's checkout, not the private one.
            directory = runtime.untrusted.lenders[0]
        is_under_review = bool(runtime.untrusted.roots)
        checkouts = runtime.untrusted
        if not is_under_review:
            checkouts = UntrustedPaths.from_paths(runtime.paths)
        return cls(
            runtime.environ,
            directory=directory,
            checkouts=checkouts,
            is_under_review=is_under_review,
            login_hosts=runtime.login_hosts,
            limits_hosts=runtime.known_hosts is not None,
        )

    def for_request(self, *, is_anonymous: bool) -> UserGit:
        """Return a copy with which Git sends no login at all if `is_anonymous`."""
        user = copy(self)
        user.is_anonymous = is_anonymous
        return user

    def is_ignored(self, setting: GitSetting) -> bool:
        """Return whether a setting is in a checkout or points into one."""
        # Without a base, the user's own files may name keys and certificates in the checkout.
        if not self._is_under_review and setting.scope != "command":
            return False
        # This setting is meant to name the checkout, and runs nothing.
        if setting.key == "safe.directory":
            return False
        return any(map(self._points_into_checkout, (setting.origin, setting.subsection, setting.value)))

    def _is_ignored_variable(self, name: str) -> bool:
        # With a base, `sanitize_environment` has already removed the checkout's directories from PATH.
        if name == "PATH" or _SETTING_VARIABLE.fullmatch(name):
            return False
        if name in _WORKSPACE_VARIABLES and not self._is_under_review:
            return False
        return self._points_into_checkout(self._original[name])

    def _points_into_checkout(self, text: str) -> bool:
        """Relative paths do not count, because Git runs in a temporary directory."""
        return any(self._checkouts.locate(path, os.sep) is not None for path in self._iter_absolute_paths(text))

    def _iter_absolute_paths(self, text: str) -> Iterator[str]:
        """Yield everything that may be an absolute path in a value, which Git may pass to a shell."""
        expanded = Template(text).safe_substitute(self._original)
        for match in _PATH_START.finditer(expanded):
            rest = expanded[match.end() : match.end() + _MAX_PATH_LENGTH]
            if rest.startswith("~"):
                rest = self._original.get("HOME", "") + rest.removeprefix("~")
            yield _PATH_END.split(rest, maxsplit=1)[0]
            yield rest  # The path may contain spaces.
