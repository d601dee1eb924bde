"""Problem descriptions for failed requests and invalid responses."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode

NETWORK: Final[Mapping[ProblemCode, ProblemDescription]] = {
    # Connections
    ProblemCode.OFFLINE: ProblemDescription(
        "offline", "The source was not queried because of `--offline`.", "Run the check without `--offline`."
    ),
    ProblemCode.DNS_FAILURE: ProblemDescription(
        "DNS lookup failed", "The hostname cannot be resolved.", "Check the hostname and your DNS and proxy settings."
    ),
    ProblemCode.UNREACHABLE: ProblemDescription(
        "host unreachable", "The host cannot be reached.", "Check the network and the proxy settings."
    ),
    ProblemCode.CONNECTION_REFUSED: ProblemDescription(
        "connection refused",
        "The host refused the connection.",
        "Check the host and port, and that the server is running.",
    ),
    ProblemCode.CONNECTION_RESET: ProblemDescription(
        "connection reset",
        "The connection was reset or closed.",
        "Try again. If it persists, check your firewall and proxy.",
    ),
    ProblemCode.NO_CONNECTION: ProblemDescription(
        "connection failed",
        "Lockwarden could not connect to the host.",
        "Check your network connection and proxy settings.",
    ),
    ProblemCode.PROXY_REFUSED: ProblemDescription(
        "proxy connection failed", "The proxy did not connect to the host.", "Check `HTTPS_PROXY` and `NO_PROXY`."
    ),
    ProblemCode.TIMEOUT: ProblemDescription(
        "request timed out", "The host did not respond in time.", "Try again, or increase the timeout."
    ),
    ProblemCode.TOO_SLOW: ProblemDescription(
        "download too slow",
        "The download fell below the minimum speed or exceeded the time limit.",
        "Try again later, or from a faster network.",
    ),
    ProblemCode.HOST_PAUSED: ProblemDescription(
        "rate limited",
        "The host is rate limiting requests and its retry delay exceeds Lockwarden's limit.",
        "Run the command again later.",
    ),
    ProblemCode.TLS_CERTIFICATE: ProblemDescription(
        "certificate not trusted",
        "The host's TLS certificate could not be verified.",
        "For a private CA or an intercepting proxy, set `SSL_CERT_FILE`. Otherwise, contact the server operator.",
    ),
    ProblemCode.TLS_CLIENT_CERTIFICATE: ProblemDescription(
        "client certificate rejected",
        "The host requires a client certificate, or rejected the configured one.",
        "Ask the server operator which certificate to use.",
    ),
    ProblemCode.TLS_FAILURE: ProblemDescription(
        "TLS failed",
        "The TLS handshake failed.",
        "Check that the server supports TLS 1.2 or later and that no firewall is blocking the connection.",
    ),
    ProblemCode.NOT_HTTP: ProblemDescription(
        "invalid HTTP response", "The host's response is not valid HTTP.", "Check the host and port."
    ),
    ProblemCode.NOT_SENT: ProblemDescription(
        "request not sent",
        "The request could not be sent.",
        "Check the URL and the host's settings in the CLI configuration.",
    ),
    # Responses
    ProblemCode.HTTP_STATUS: ProblemDescription(
        "HTTP error",
        "The server returned an HTTP error status.",
        "Try again later, or report the status in the message to the server operator.",
    ),
    ProblemCode.SHORT_BODY: ProblemDescription(
        "truncated response",
        "The response ended before its declared length.",
        "Try again. If it persists, check your proxy.",
    ),
    ProblemCode.CONTENT_TYPE: ProblemDescription(
        "wrong content type",
        "The response has an unexpected Content-Type.",
        "Check the URL, and whether a proxy or login page is intercepting the request.",
    ),
    ProblemCode.CONTENT_ENCODING: ProblemDescription(
        "invalid content encoding",
        "The response's gzip data is invalid or exceeds the compression ratio limit.",
        "Check whether a proxy is altering responses, or contact the server operator.",
    ),
    ProblemCode.UNUSABLE_JSON: ProblemDescription(
        "invalid JSON",
        "The response is not valid JSON or does not follow the protocol.",
        "Check the URL, and whether a proxy or login page is intercepting the request.",
    ),
    ProblemCode.NOT_CONTINUED: ProblemDescription(
        "download not resumed",
        "The server could not resume an interrupted download. The package may have been replaced.",
        "Run the command again.",
    ),
    ProblemCode.CHALLENGED: ProblemDescription(
        "authentication required during download",
        "The registry requested credentials partway through a download.",
        "Run the command again.",
    ),
    ProblemCode.REDIRECT_REFUSED: ProblemDescription(
        "redirect blocked",
        "The server redirected to a URL that is not allowed.",
        "Configure the correct URL directly, or contact the server operator.",
    ),
    ProblemCode.REDIRECT_BROKEN: ProblemDescription(
        "broken redirect", "A redirect has no usable Location header.", "Ask the server operator to fix the redirect."
    ),
    ProblemCode.TOO_MANY_REDIRECTS: ProblemDescription(
        "too many redirects",
        "The request exceeded the redirect limit.",
        "Ask the server operator to check for a redirect loop.",
    ),
    ProblemCode.URL_REFUSED: ProblemDescription(
        "URL blocked",
        "The source returned a URL that is not allowed. A URL that points to this machine may indicate an attack.",
        "Report the URL to the source's operator.",
    ),
    ProblemCode.NO_ANSWER: ProblemDescription(
        "no response", "The source did not respond.", "Fix the cause given in the message and run the check again."
    ),
    ProblemCode.SOURCE_FAILED: ProblemDescription(
        "source failed",
        "The source could not be queried.",
        "Fix the cause given in the message and run the check again.",
    ),
    # Resource limits
    ProblemCode.TOO_LARGE: ProblemDescription(
        "response too large",
        "The response exceeds the size or nesting limit and was not read.",
        "Ask the source's operator whether the URL serves the right file.",
    ),
    ProblemCode.DOCUMENTS_TOO_LARGE: ProblemDescription(
        "release metadata too large",
        "The release's metadata exceeds the total size limit, so some of it was not read.",
        "Ask the source's operator why the metadata is so large.",
    ),
    ProblemCode.TOO_MANY_HASHES: ProblemDescription(
        "too many hashes",
        "The release lists more hashes than the limit, so some were ignored.",
        "Ask the source's operator why the release has so many hashes.",
    ),
}
