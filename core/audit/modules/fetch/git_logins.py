"""Find and remove the Git logins that name no host. Git would send them to any server that a module's `source` names.

`core/audit/settings/login_hosts.py` decides which hosts may receive them.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from enum import Enum
from typing import Final

from lockwarden.core.audit.modules.fetch.git_netrc import has_default_entry
from lockwarden.core.audit.modules.fetch.git_settings import GitSetting
from lockwarden.core.audit.settings.login_hosts import get_login_host

_CREDENTIAL_STORE: Final = re.compile(
    r"(?:(?:/[^;&|$`]*/)?git-credential-)?"
    r"(?:store|cache|osxkeychain|libsecret|gnome-keyring|wincred|manager|manager-core)(?:\.exe)?(?: [^;&|`]*)?"
)
"""These helpers look a login up by its host. Any other helper may print the same password for every host."""
_ANY_HOST: Final = re.compile(r"(?:[\w+.-]*://)?(?:[^/@]*@)?[*.]*(?::\d+)?(?:/.*)?")
"""The URL of a setting that names no host, such as `https://` or `https://*.*`."""
_URL_WITH_LOGIN: Final = re.compile(r"https?://[^/]*@", re.IGNORECASE)
_HELPER_ADVICE: Final = "set `credential.https://{host}.helper` to a helper that prints the login"


class UnscopedLogin(Enum):
    """A kind of login, with the way to configure it for one host."""

    ASKPASS = "the askpass program", _HELPER_ADVICE
    HELPER = "`credential.helper`", "move the helper to `credential.https://{host}.helper`"
    HEADER = "`http.extraHeader`", "move the header to `http.https://{host}/.extraHeader`"
    REWRITE = "`url.<base>.insteadOf`", "set `url.https://USER:TOKEN@{host}/.insteadOf` to `https://{host}/`"
    NETRC = "the `default` entry of `.netrc`", "add a `machine {hostname}` entry to `.netrc`"
    SSH_ASKPASS = "`SSH_ASKPASS`", "add your key to `ssh-agent`"

    def __init__(self, label: str, advice: str) -> None:
        self.label = label
        self.advice = advice


def find_unscoped_logins(environ: Mapping[str, str], settings: Sequence[GitSetting], url: str) -> list[UnscopedLogin]:
    """Return the kinds that Git could send in a request to `url`."""
    if not rewrite_url(settings, url).lower().startswith(("https://", "http://")):
        # The program that prints a key's passphrase also answers a server's prompt for a password.
        if environ.get("SSH_ASKPASS"):
            return [UnscopedLogin.SSH_ASKPASS]
        return []
    logins = [login for setting in settings if (login := _classify_setting(setting, url))]
    if environ.get("GIT_ASKPASS") or environ.get("SSH_ASKPASS"):
        logins.append(UnscopedLogin.ASKPASS)
    if has_default_entry(environ):
        logins.append(UnscopedLogin.NETRC)
    return list(dict.fromkeys(logins))


def select_scoped_settings(settings: Sequence[GitSetting], url: str) -> list[GitSetting]:
    return [setting for setting in settings if _classify_setting(setting, url) is None]


def _classify_setting(setting: GitSetting, url: str) -> UnscopedLogin | None:
    if setting.name == "url.insteadof":
        if _moves_login_to_other_host(setting, url):
            return UnscopedLogin.REWRITE
        return None
    # An empty value only resets the list. Git itself compares a setting's host with that of the request.
    if not setting.value or not _ANY_HOST.fullmatch(setting.subsection):
        return None
    if setting.name == "core.askpass":
        return UnscopedLogin.ASKPASS
    if setting.name == "http.extraheader":
        return UnscopedLogin.HEADER
    if setting.name == "credential.helper" and not _CREDENTIAL_STORE.fullmatch(setting.value):
        return UnscopedLogin.HELPER
    return None


def _moves_login_to_other_host(rewrite: GitSetting, url: str) -> bool:
    """Git replaces a prefix. `https://TOKEN@` fits any host, and `https://TOKEN@a.com` also fits `a.com.b.org`."""
    if not url.startswith(rewrite.value) or not _URL_WITH_LOGIN.match(rewrite.subsection):
        return False
    return get_login_host(_apply_rewrite(rewrite, url)) != get_login_host(rewrite.subsection)


def rewrite_url(settings: Sequence[GitSetting], url: str) -> str:
    """Return the URL that Git requests. The longest matching `insteadOf` applies. The result may contain secrets."""
    rewrite = max(iter_rewrites(settings, url), key=lambda setting: len(setting.value), default=None)
    if rewrite is None:
        return url
    return _apply_rewrite(rewrite, url)


def iter_rewrites(settings: Sequence[GitSetting], url: str) -> Iterator[GitSetting]:
    return (setting for setting in settings if setting.name == "url.insteadof" and url.startswith(setting.value))


def _apply_rewrite(rewrite: GitSetting, url: str) -> str:
    return rewrite.subsection + url.removeprefix(rewrite.value)


def suggest_machine_entry(url: str) -> str:
    advice = UnscopedLogin.NETRC.advice.format(hostname=get_login_host(url).partition(":")[0])
    return f"`--fetch-known-modules` does not send {UnscopedLogin.NETRC.label}. If Git needs that login, {advice}"


def suggest_scoping(logins: Sequence[UnscopedLogin], url: str) -> str:
    host = get_login_host(url)
    labels = " or ".join(login.label for login in logins)
    advice = ", or ".join(login.advice.format(host=host, hostname=host.partition(":")[0]) for login in logins)
    return (
        f"the base revision does not use {host}, so Git sent it no login from {labels}. If you trust {host}, {advice}"
    )
