"""Remove every login from Git's setup, including those that are configured for the requested host."""

import os
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.modules.fetch.git_settings import GitSetting, replace_settings

_CONNECTION_SETTINGS: Final = (
    "http.curloptresolve",
    "http.pinnedpubkey",
    "http.proxy",
    "http.sslbackend",
    "http.sslca",
    "http.sslcipherlist",
    "http.sslverify",
    "http.sslversion",
    "http.version",
)
"""Prefixes of the settings that Git needs to reach and verify a server. Any other setting could be part of a login."""
_LOGIN_VARIABLES: Final = frozenset({"GIT_ASKPASS", "GIT_SSL_CERT", "GIT_SSL_KEY", "SSH_ASKPASS", "XDG_CONFIG_HOME"})
_NO_KERBEROS: Final = GitSetting(key="http.emptyauth", value="false", origin="", scope="command")


def remove_logins(
    environ: Mapping[str, str], settings: Sequence[GitSetting]
) -> tuple[dict[str, str], list[GitSetting]]:
    """Return the environment and the settings for an anonymous HTTPS request."""
    remaining = [*_iter_connection_settings(settings, environ.get("HOME", "")), _NO_KERBEROS]
    variables = {name: value for name, value in environ.items() if name not in _LOGIN_VARIABLES}
    # Git has no setting that stops curl from reading `.netrc`.
    variables |= {"HOME": os.devnull, "NETRC": os.devnull}
    return replace_settings(variables, remaining), remaining


def _iter_connection_settings(settings: Sequence[GitSetting], home: str) -> Iterator[GitSetting]:
    for setting in settings:
        if not setting.name.startswith(_CONNECTION_SETTINGS):
            continue
        if setting.value.startswith("~/"):  # Git will have no home directory.
            yield replace(setting, value=home + setting.value.removeprefix("~"))
        else:
            yield setting
