"""Follow a Git redirect only within its host. Git itself can follow either every redirect or none.

The target is read from Git's HTTP trace. A request of our own would lack Git's proxy, certificates and login, and a
server reveals the new name of a private repository only after the login.
"""

import re
from collections.abc import Sequence
from typing import Final
from urllib.parse import urljoin, urlsplit

from lockwarden.core.audit.modules.fetch.access import TRUST_HINT
from lockwarden.core.audit.modules.fetch.git_failures import find_http_status
from lockwarden.core.audit.modules.fetch.git_settings import GitSetting
from lockwarden.core.audit.settings.known_hosts import get_contacted_host
from lockwarden.core.review.modules.model.resolution import Unresolved
from lockwarden.core.sources.http.redirect_policy import REDIRECT_STATUSES
from lockwarden.core.workspace.git.process import GitOutput

MAX_GIT_REDIRECTS: Final = 5
TRACE_VARIABLES: Final = {"GIT_TRACE_CURL": "1", "GIT_TRACE_CURL_NO_DATA": "1", "GIT_TRACE_BARE": "1"}
"""With these, Git's error output has the HTTP headers. It may contain secrets, and must never be shown."""
MAX_TRACE_BYTES: Final = 1024 * 1024
TOO_MANY_REDIRECTS: Final = Unresolved(
    reason=f"the server redirects more than {MAX_GIT_REDIRECTS} times",
    hint="ask the server's administrator to check for a redirect loop",
)
_NOT_A_REPOSITORY: Final = Unresolved(
    reason="the server redirects to a URL that is not a Git repository, such as a login page",
    hint="check the repository's URL in `source`, and Git's login for that host",
)
_LOCATION: Final = re.compile(r"^<= Recv header: location: *(\S+) *$", re.IGNORECASE | re.MULTILINE)
_REFS_PATH: Final = "/info/refs"
"""Git appends this to the repository's URL for its first request."""


def is_redirect(result: GitOutput) -> bool:
    return result.exit_code != 0 and find_http_status(result) in REDIRECT_STATUSES


def find_moved_repository(url: str, trace: str) -> str | Unresolved:
    """Return the repository URL to which the traced request for `url` was redirected. Both may contain secrets."""
    locations = _LOCATION.findall(trace)
    if not locations:
        return _NOT_A_REPOSITORY
    try:
        current = urlsplit(url)
        origin = f"{current.scheme}://{current.netloc.rpartition('@')[2]}"
        target = urlsplit(urljoin(origin + current.path.rstrip("/") + _REFS_PATH, locations[-1]))
    except ValueError:
        return _NOT_A_REPOSITORY
    host = get_contacted_host(f"{target.scheme}://{target.netloc}")
    if not host:
        return _NOT_A_REPOSITORY
    if target.scheme != current.scheme or host != get_contacted_host(origin):
        return Unresolved(
            reason=f"the server redirects to {target.scheme}://{host}, which is another scheme, host or port",
            hint=TRUST_HINT,
        )
    if not target.path.endswith(_REFS_PATH):
        return _NOT_A_REPOSITORY
    # Only the path comes from the server, so Git cannot find another host in the result.
    return f"{current.scheme}://{current.netloc}{target.path.removesuffix(_REFS_PATH)}"


def redirect_settings(settings: Sequence[GitSetting], url: str, target: str) -> list[GitSetting]:
    """Make Git request `target` for `url`. Unlike an argument, a setting is not shown in the process list."""
    others = [setting for setting in settings if setting.name != "url.insteadof"]
    return [*others, GitSetting(key=f"url.{target}.insteadof", value=url, origin="", scope="command")]
