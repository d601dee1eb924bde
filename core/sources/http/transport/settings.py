"""HTTP settings, from Terraform's environment variables and Lockwarden's own limits."""

from collections.abc import Callable, Mapping
from typing import Final, Self

from msgspec import Struct

from lockwarden.core.sources.http.transport.client_certificates import CLIENT_CERT_VARIABLE, CLIENT_KEY_VARIABLE
from lockwarden.core.values.text.late_patterns import LazyPattern

_POSITIVE: Final = LazyPattern(r"\+?0*([1-9][0-9]{0,6})\Z")
_MAX_SUFFIX_LENGTH: Final = 200


class HttpSettings(Struct, frozen=True, kw_only=True):
    """HTTP settings, with times in seconds. The caller applies overrides from the CLI configuration."""

    metadata_timeout: float = 10.0
    """Covers one request with its redirects and body, but not the wait for a free slot."""
    metadata_retries: int = 1
    package_retries: int = 2
    package_start: float = 300.0
    """How long a first attempt may wait for its first MiB, whatever `package_stall` and `package_least` say."""
    package_stall: float = 30.0
    """Maximum wait for a download to start or continue."""
    package_timeout: float = 3600.0
    """Maximum duration of a download. Exceeding it fails without a retry."""
    package_least: int = 60 * 1024
    """Minimum bytes per `package_window`. A slower download is retried."""
    package_window: float = 60.0
    documents_per_host: int = 8
    """Maximum concurrent requests."""
    packages_per_host: int = 8
    """Maximum concurrent downloads. Below `--jobs`, downloads would wait after redirects and repeat requests."""
    insecure_http_hosts: frozenset[str] = frozenset()
    """Normalised `host` or `host:port` values for which the user allows plain HTTP."""
    allows_redirect: Callable[[str], bool] | None = None
    """Decides on each URL on another host that a redirect leads to. None allows all."""
    refuse_package: Callable[[str], None] | None = None
    """Receives the host of each package that would be requested, and raises a SourceError. None allows them all."""
    offline: bool = False
    """Whether network access is disabled."""
    jitter: float = 0.0
    """Maximum random fraction added to retry delays, to spread out retries."""
    user_agent: str = "lockwarden"
    ca_file: str = ""
    """SSL_CERT_FILE: replaces the system's certificate file, but not its directories."""
    ca_folders: str = ""
    """SSL_CERT_DIR: certificate directories to trust instead of the system's, separated like PATH."""
    client_certificate: str = ""
    """LOCKWARDEN_CLIENT_CERT: path of the client certificate."""
    client_key: str = ""
    """LOCKWARDEN_CLIENT_KEY: path of its private key, if stored separately."""
    proxies: Mapping[str, str] = {}
    """Proxy URLs by scheme. The `no` entry lists the hosts that bypass them."""

    @classmethod
    def from_environment(
        cls,
        environ: Mapping[str, str],
        *,
        user_agent: str = "lockwarden",
        insecure_http_hosts: frozenset[str] = frozenset(),
        offline: bool = False,
        proxies: Mapping[str, str] | None = None,
    ) -> Self:
        """Read Terraform's HTTP variables and Lockwarden's client certificate variables.

        As in Terraform, numeric variables are ignored unless they are positive integers.
        """
        return cls(
            metadata_timeout=float(_get_positive_int(environ, "TF_REGISTRY_CLIENT_TIMEOUT", 10)),
            metadata_retries=_get_positive_int(environ, "TF_REGISTRY_DISCOVERY_RETRY", 1),
            package_retries=_get_positive_int(environ, "TF_PROVIDER_DOWNLOAD_RETRY", 2),
            insecure_http_hosts=insecure_http_hosts,
            offline=offline,
            user_agent=_append_suffix(user_agent, environ.get("TF_APPEND_USER_AGENT", "")),
            ca_file=environ.get("SSL_CERT_FILE", ""),
            ca_folders=environ.get("SSL_CERT_DIR", ""),
            client_certificate=environ.get(CLIENT_CERT_VARIABLE, ""),
            client_key=environ.get(CLIENT_KEY_VARIABLE, ""),
            proxies=proxies or {},
        )


def _get_positive_int(environ: Mapping[str, str], name: str, default: int) -> int:
    match = _POSITIVE.match(environ.get(name, ""))
    return int(match[1]) if match else default


def _append_suffix(user_agent: str, suffix: str) -> str:
    """Append the user's suffix, unless it would be invalid in a header."""
    text = suffix.strip()
    usable = text.isascii() and text.isprintable() and len(text) <= _MAX_SUFFIX_LENGTH
    return f"{user_agent} {text}" if text and usable else user_agent
