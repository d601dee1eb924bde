"""Problem descriptions for failed requests and invalid responses."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode

NETWORK: Final[Mapping[ProblemCode, ProblemDescription]] = {
    # Connections
    ProblemCode.OFFLINE: ProblemDescription(
        "offline",
        "Lockwarden skipped a network request because `--offline` is set, or because the TUI's list of branches "
        "downloads no package unasked.",
        "Run the check without `--offline`. In the list of branches, verify the branch fully.",
    ),
    ProblemCode.DNS_FAILURE: ProblemDescription(
        "DNS lookup failed",
        "The DNS lookup for the server's hostname failed.",
        "Check the hostname and your DNS and proxy settings.",
    ),
    ProblemCode.UNREACHABLE: ProblemDescription(
        "host unreachable",
        "The server cannot be reached from this machine's network.",
        "Check your network connection and the `HTTPS_PROXY` and `NO_PROXY` environment variables.",
    ),
    ProblemCode.CONNECTION_REFUSED: ProblemDescription(
        "connection refused",
        "The host refused the connection.",
        "Check that the URL has the right hostname and port, and that the server is running.",
    ),
    ProblemCode.CONNECTION_RESET: ProblemDescription(
        "connection reset",
        "The connection was reset or closed before the server finished responding.",
        "Run the command again. If the connection keeps dropping, check whether a firewall or proxy is closing it.",
    ),
    ProblemCode.NO_CONNECTION: ProblemDescription(
        "connection failed",
        "Lockwarden could not connect to the host.",
        "Check your network connection and the `HTTPS_PROXY` and `NO_PROXY` environment variables.",
    ),
    ProblemCode.PROXY_REFUSED: ProblemDescription(
        "proxy connection failed",
        "The proxy failed or refused to connect to the server.",
        "Allow the server in your proxy, check the proxy URL in `HTTPS_PROXY`, or add the server's hostname to "
        "`NO_PROXY` to connect directly.",
    ),
    ProblemCode.TIMEOUT: ProblemDescription(
        "request timed out",
        "The host did not respond in time.",
        "Run the command again. For a slow registry, increase `TF_REGISTRY_CLIENT_TIMEOUT` (in seconds). "
        "If a package download does not start, check whether a proxy or virus scanner is holding it.",
    ),
    ProblemCode.TOO_SLOW: ProblemDescription(
        "download too slow",
        "Lockwarden cancelled a download because it was too slow or exceeded the time limit.",
        "Run the command again later, or from a faster network.",
    ),
    ProblemCode.HOST_PAUSED: ProblemDescription(
        "rate limited",
        "Lockwarden stopped querying a server because of rate limiting or repeated errors. Waiting to retry "
        "would take too long.",
        "Wait for the server's rate limit to reset, then run the command again.",
    ),
    ProblemCode.TLS_CERTIFICATE: ProblemDescription(
        "certificate not trusted",
        "The host's TLS certificate could not be verified.",
        "If you use a private certificate authority (CA) or an intercepting proxy, set `SSL_CERT_FILE` to "
        "its CA bundle. Otherwise, ask the server administrator to fix the certificate.",
    ),
    ProblemCode.TLS_CLIENT_CERTIFICATE: ProblemDescription(
        "client certificate rejected",
        "The server requires a TLS client certificate, but none was sent or yours was rejected.",
        "Set `LOCKWARDEN_CLIENT_CERT` and `LOCKWARDEN_CLIENT_KEY` to the PEM files of a certificate and key that "
        "the server accepts.",
    ),
    ProblemCode.TLS_FAILURE: ProblemDescription(
        "TLS failed",
        "Lockwarden could not establish a secure (TLS) connection to the server.",
        "Check that the server supports TLS 1.2 or later and that no firewall is blocking the connection.",
    ),
    ProblemCode.NOT_HTTP: ProblemDescription(
        "invalid HTTP response",
        "The server's response is not valid HTTP. Another kind of service may be listening on that port.",
        "Check that the hostname and port in the registry or mirror URL belong to a web server.",
    ),
    ProblemCode.NOT_SENT: ProblemDescription(
        "request not sent",
        "Lockwarden could not send an HTTP request, usually because the URL or a header contains invalid characters.",
        "Check the URL and the host's access token for invalid characters, such as a newline.",
    ),
    # Responses
    ProblemCode.HTTP_STATUS: ProblemDescription(
        "HTTP error",
        "The server returned an HTTP error status.",
        "For HTTP 429 or 5xx errors, run the command again later. For other errors, check the URL and your "
        "credentials, or contact the server administrator.",
    ),
    ProblemCode.SHORT_BODY: ProblemDescription(
        "truncated response",
        "The server sent less data than expected, so the download is incomplete.",
        "Run the command again. If the download is still incomplete, check whether a proxy is cutting it off.",
    ),
    ProblemCode.CONTENT_TYPE: ProblemDescription(
        "wrong content type",
        "The server's response has the wrong `Content-Type` header for the requested file.",
        "Check the registry or mirror URL, and whether a proxy or login page is intercepting the request.",
    ),
    ProblemCode.CONTENT_ENCODING: ProblemDescription(
        "invalid content encoding",
        "The server's gzip-compressed response is corrupt, or expands more than Lockwarden allows.",
        "Check whether a proxy is altering responses, or contact the server administrator.",
    ),
    ProblemCode.UNUSABLE_JSON: ProblemDescription(
        "invalid JSON",
        "The response from the registry or mirror is not valid JSON, or does not have the expected structure.",
        "Check the registry or mirror URL, and whether a proxy or login page is intercepting the request.",
    ),
    ProblemCode.NOT_CONTINUED: ProblemDescription(
        "download not resumed",
        "The server could not resume an interrupted download. The package may have been replaced.",
        "Run the command again to restart the download.",
    ),
    ProblemCode.CHALLENGED: ProblemDescription(
        "authentication required during download",
        "The registry requested credentials partway through a download.",
        "Run the command again to authenticate with the registry and restart the download.",
    ),
    ProblemCode.REDIRECT_REFUSED: ProblemDescription(
        "redirect blocked",
        "Lockwarden did not follow a redirect because the target URL is invalid, insecure or on a host that is "
        "not allowed.",
        "Correct the registry or mirror URL in your configuration, or ask the server administrator to fix "
        "the redirect.",
    ),
    ProblemCode.REDIRECT_BROKEN: ProblemDescription(
        "broken redirect",
        "The server sent a redirect without a target URL in the `Location` header.",
        "Ask the server administrator to fix the redirect.",
    ),
    ProblemCode.TOO_MANY_REDIRECTS: ProblemDescription(
        "too many redirects",
        "Lockwarden gave up on a request because the server redirected it too many times.",
        "Ask the server administrator to check for a redirect loop.",
    ),
    ProblemCode.URL_REFUSED: ProblemDescription(
        "URL blocked",
        "A registry or mirror returned an invalid or unsafe URL, which Lockwarden did not request. A URL that "
        "points to this machine may indicate an attack.",
        "Report the blocked URL to the registry or mirror administrator.",
    ),
    ProblemCode.NO_ANSWER: ProblemDescription(
        "no response",
        "A request to the registry for one of the release's files failed.",
        "Check that the registry is reachable from this machine, then run the check again.",
    ),
    ProblemCode.SOURCE_FAILED: ProblemDescription(
        "source failed",
        "A registry or mirror could not be queried, so the locked hashes were not checked against it.",
        "Check that the registry or mirror is reachable and accepts your credentials, then run the check again.",
    ),
    # Resource limits
    ProblemCode.TOO_LARGE: ProblemDescription(
        "response too large",
        "Lockwarden rejected a server response because it is too large or too deeply nested.",
        "Ask the registry or mirror administrator whether the reported URL serves the right file.",
    ),
    ProblemCode.DOCUMENTS_TOO_LARGE: ProblemDescription(
        "release metadata too large",
        "The release's metadata exceeds Lockwarden's size limit, so some of it was not read.",
        "Ask the registry or mirror administrator why the release's metadata is so large.",
    ),
    ProblemCode.TOO_MANY_HASHES: ProblemDescription(
        "too many hashes",
        "The release lists more hashes than Lockwarden allows, so some were ignored.",
        "Ask the registry or mirror administrator why the release has so many hashes.",
    ),
}
