"""Read the `user:password@` of a network mirror's URL in the CLI configuration.

The login is separated from the URL before the first request, so no report, cache entry or bundle can contain it.
"""

import base64
from collections.abc import Iterable
from urllib.parse import unquote_to_bytes, urlsplit

from lockwarden.core.sources.cli_config.parser.settings import Method, NetworkMirror
from lockwarden.core.values.secret import Secret
from lockwarden.core.values.urls.mirror_locations import comparable_location
from lockwarden.core.values.urls.parsing import format_mirror_url


def split_login(url: str) -> tuple[str, Secret | None]:
    """Return the URL without its login, and the login encoded for HTTP Basic authentication."""
    userinfo, separator, _ = urlsplit(url).netloc.rpartition("@")
    if not separator:
        return url, None
    user, _, password = userinfo.partition(":")
    login = base64.b64encode(unquote_to_bytes(f"{user}:{password}")).decode()
    return url.replace(f"{userinfo}@", "", 1), Secret(login)


def find_configured_login(location: str, methods: Iterable[Method]) -> Secret | None:
    """Return the login for a mirror that `--source` or a policy names, if the user has configured the same mirror.

    The path must match too, because a policy under review could name any other service on the host.
    """
    mirrors = (method for method in methods if isinstance(method, NetworkMirror))
    for mirror in mirrors:
        url, login = split_login(mirror.base_url)
        if login is not None and comparable_location(format_mirror_url(url)) == comparable_location(location):
            return login
    return None
