"""Convert transport exceptions to errors with a problem code, a message and a hint."""

import errno
import socket
import ssl
from collections.abc import Iterator, Mapping
from types import MappingProxyType
from typing import Final

import httpx
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.sources.http.transport.client_certificates import CLIENT_CERT_VARIABLE, CLIENT_KEY_VARIABLE
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage

_CA_HINT: Final = (
    "if you use a private CA or a TLS-inspecting proxy, set `SSL_CERT_FILE` to its CA certificate. TLS "
    "verification cannot be disabled"
)
_SELF_SIGNED_HINT: Final = (
    "if you trust this self-signed certificate (it may be your proxy's), save it as a PEM file and set "
    "`SSL_CERT_FILE` to that file. TLS verification cannot be disabled"
)
_UNKNOWN_ISSUER: Final = "the certificate is signed by an unknown authority"
_WRONG_NAME: Final = "the certificate is not valid for this hostname"
_HOSTNAME_HINT: Final = (
    "check the URL and proxy settings, or ask the server's administrator for a certificate that covers this host"
)
_VERSION_HINT: Final = "ask the server or proxy administrator to enable TLS 1.2 or later"
_CLIENT_CERTIFICATE_HINT: Final = (
    f"set `{CLIENT_CERT_VARIABLE}` and `{CLIENT_KEY_VARIABLE}` to a PEM certificate and its key"
)


class TlsProblem(Struct, frozen=True, kw_only=True):
    """The description of a TLS failure."""

    code: ProblemCode
    message: str
    hint: str


_VERIFICATION_ERRORS: Final[Mapping[int, tuple[str, str]]] = MappingProxyType(
    {
        2: (_UNKNOWN_ISSUER, _CA_HINT),
        9: (
            "the certificate is not valid yet",
            "check the system clock, or ask the server's administrator to fix the certificate",
        ),
        10: (
            "the certificate or one of its CA certificates has expired",
            "check the system clock, or ask the server's administrator to renew the certificate",
        ),
        18: ("the certificate is self-signed", _SELF_SIGNED_HINT),
        19: (f"{_UNKNOWN_ISSUER} (self-signed certificate in the chain)", _CA_HINT),
        20: (_UNKNOWN_ISSUER, _CA_HINT),
        21: (_UNKNOWN_ISSUER, _CA_HINT),
        62: (_WRONG_NAME, _HOSTNAME_HINT),
        64: (_WRONG_NAME, _HOSTNAME_HINT),
    }
)
"""Reason and hint for each OpenSSL verification code (x509_vfy.h)."""

_NOT_TLS: Final = (
    "the server did not respond with TLS",
    "check the port in the URL. It may serve plain HTTP instead of HTTPS",
)
_HANDSHAKE_ERRORS: Final[Mapping[str, tuple[str, str]]] = MappingProxyType(
    {
        "UNSUPPORTED_PROTOCOL": ("the server supports only TLS 1.1 or older", _VERSION_HINT),
        "TLSV1_ALERT_PROTOCOL_VERSION": (
            "the server rejected TLS 1.2 and TLS 1.3, the only versions that Lockwarden supports",
            _VERSION_HINT,
        ),
        "WRONG_VERSION_NUMBER": _NOT_TLS,
        "PACKET_LENGTH_TOO_LONG": _NOT_TLS,
        "RECORD_LAYER_FAILURE": _NOT_TLS,
        "NO_SHARED_CIPHER": ("the server offers no secure cipher suite", _VERSION_HINT),
        "SSLV3_ALERT_HANDSHAKE_FAILURE": (
            "the server rejected the handshake",
            (
                f"if the server requires a client certificate, {_CLIENT_CERTIFICATE_HINT}. Otherwise, ask "
                "the server's administrator to enable modern cipher suites"
            ),
        ),
    }
)
"""Reason and hint for each OpenSSL error. Alerts come from the server."""

_CERTIFICATE_REQUIRED: Final = frozenset({"TLSV13_ALERT_CERTIFICATE_REQUIRED", "PEER_DID_NOT_RETURN_A_CERTIFICATE"})
_CERTIFICATE_REJECTED: Final[Mapping[str, str]] = MappingProxyType(
    {
        "TLSV1_ALERT_UNKNOWN_CA": "unknown certificate authority",
        "SSLV3_ALERT_BAD_CERTIFICATE": "bad certificate",
        "SSLV3_ALERT_CERTIFICATE_EXPIRED": "the certificate has expired",
        "SSLV3_ALERT_CERTIFICATE_REVOKED": "the certificate was revoked",
        "SSLV3_ALERT_CERTIFICATE_UNKNOWN": "no reason given",
        "SSLV3_ALERT_UNSUPPORTED_CERTIFICATE": "unsupported certificate type",
        "TLSV1_ALERT_ACCESS_DENIED": "access denied",
        "TLSV1_ALERT_DECRYPT_ERROR": "signature verification failed",
    }
)


def describe_certificate_error(error: ssl.SSLCertVerificationError, host: str) -> TlsProblem:
    """Describe a rejected server certificate. The exception does not include the issuer."""
    text = getattr(error, "verify_message", "") or "the certificate is not trusted"
    reason, hint = _VERIFICATION_ERRORS.get(getattr(error, "verify_code", -1), (text, _CA_HINT))
    return TlsProblem(
        code=ProblemCode.TLS_CERTIFICATE, message=f"TLS verification failed for {host}: {reason}", hint=hint
    )


def describe_handshake_error(error: ssl.SSLError, host: str) -> TlsProblem:
    """Describe a failed handshake or a rejected client certificate."""
    reason = getattr(error, "reason", None) or ""
    if reason in _CERTIFICATE_REQUIRED:
        return TlsProblem(
            code=ProblemCode.TLS_CLIENT_CERTIFICATE,
            message=f"{host} requires a client certificate, but none was sent",
            hint=_CLIENT_CERTIFICATE_HINT,
        )
    if reason in _CERTIFICATE_REJECTED:
        return TlsProblem(
            code=ProblemCode.TLS_CLIENT_CERTIFICATE,
            message=f"{host} rejected the client certificate: {_CERTIFICATE_REJECTED[reason]}",
            hint=f"check the file in `{CLIENT_CERT_VARIABLE}`, or ask the server's "
            "administrator which certificates are "
            "accepted",
        )
    description, hint = _HANDSHAKE_ERRORS.get(
        reason, (reason or "the handshake failed", "check that the host and port in the URL serve HTTPS")
    )
    return TlsProblem(
        code=ProblemCode.TLS_FAILURE, message=f"TLS connection to {host} failed: {description}", hint=hint
    )


_UNREACHABLE: Final = frozenset({errno.EHOSTUNREACH, errno.ENETUNREACH, errno.ENETDOWN, errno.EADDRNOTAVAIL})
_CONNECTION_CODES: Final = frozenset(
    {ProblemCode.CONNECTION_REFUSED, ProblemCode.DNS_FAILURE, ProblemCode.NO_CONNECTION, ProblemCode.UNREACHABLE}
)
_MAX_CAUSE_DEPTH: Final = 20
"""Guards against cyclic exception chains."""
_STALLED_HINT: Final = "check your network connection, or try again when the server is less busy"
_TIMEOUT_HINT: Final = "try again, or increase `TF_REGISTRY_CLIENT_TIMEOUT` (in seconds)"
_HELD_HINT: Final = "try again. If the download still does not start, check whether a proxy or virus scanner holds it"
_RESET_HINT: Final = f"try again. If the server requires a client certificate, set `{CLIENT_CERT_VARIABLE}`"


class TransportFailure(Struct, frozen=True, kw_only=True):
    code: ProblemCode
    message: str
    hint: str = ""
    retryable: bool = True
    has_response: bool = False
    """Whether the server sent an invalid response rather than none."""
    host: str = ""
    is_resolver_failure: bool = False

    def to_error(self, stage: Stage, cause: BaseException) -> SourceError:
        error_type = BadAnswerError if self.has_response else NoAnswerError
        error = error_type(self.message, stage=stage, hint=self.hint, code=self.code)
        error.host = self.host
        error.is_resolver_failure = self.is_resolver_failure
        error.__cause__ = cause
        return error


def explain_transport_error(
    error: Exception, *, host: str, in_body: bool, is_download: bool = False
) -> TransportFailure:
    """Classify a transport exception. `in_body` is whether the response had already started."""
    # For a download, `TF_REGISTRY_CLIENT_TIMEOUT` limits only connecting, which raises httpx's own exception.
    if is_download and isinstance(error, TimeoutError):
        return TransportFailure(code=ProblemCode.TIMEOUT, message=f"{host} timed out", hint=_HELD_HINT, host=host)
    return replace(_classify(error, host, in_body=in_body), host=host)


def blame_proxy(failure: TransportFailure, error: Exception, proxy: httpx.URL) -> TransportFailure:
    """Name the proxy if the connection to it failed. The request then never reached its host."""
    if not isinstance(error, httpx.ConnectError) or failure.code not in _CONNECTION_CODES:
        return failure
    # The proxy's URL may contain a password, so only its host and port are shown.
    at_proxy = _classify(error, f"the proxy {proxy.netloc.decode()}", in_body=False)
    hint = f"check `HTTPS_PROXY` and `HTTP_PROXY`, or add {failure.host} to `NO_PROXY` to connect directly"
    return replace(failure, message=f"{at_proxy.message}, so {failure.host} was not contacted", hint=hint)


def _classify(error: Exception, host: str, *, in_body: bool) -> TransportFailure:
    causes = list(_iter_causes(error))
    for cause in causes:
        if isinstance(cause, ssl.SSLCertVerificationError):
            return _classify_certificate_error(cause, host)
    for cause in causes:
        failure = _classify_system_error(cause, host)
        if failure is not None:
            return failure
    return _classify_httpx_error(error, causes, host, in_body=in_body)


def add_certificate_issuer(failure: TransportFailure, issuer: str) -> TransportFailure:
    return replace(failure, message=f"{failure.message} (issuer: “{issuer}”)") if issuer else failure


def _iter_causes(error: BaseException) -> Iterator[BaseException]:
    current: BaseException | None = error
    for _ in range(_MAX_CAUSE_DEPTH):
        if current is None:
            return
        yield current
        current = current.__cause__ or current.__context__


def _classify_certificate_error(error: ssl.SSLCertVerificationError, host: str) -> TransportFailure:
    problem = describe_certificate_error(error, host)
    return TransportFailure(
        code=ProblemCode.TLS_CERTIFICATE, message=problem.message, hint=problem.hint, retryable=False
    )


def _classify_system_error(error: BaseException, host: str) -> TransportFailure | None:
    match error:
        case socket.gaierror():
            return TransportFailure(
                code=ProblemCode.DNS_FAILURE,
                message=f"cannot resolve {host}",
                hint="check the hostname, your network and your proxy settings",
                is_resolver_failure=error.errno in {socket.EAI_AGAIN, socket.EAI_FAIL},
            )
        case ssl.SSLEOFError() | ssl.SSLZeroReturnError():
            return TransportFailure(
                code=ProblemCode.TLS_FAILURE,
                message=f"{host} closed the connection during the TLS handshake",
                hint="check whether the server supports TLS 1.2, requires a client "
                f"certificate (`{CLIENT_CERT_VARIABLE}`) "
                "or is blocked by a firewall",
            )
        case ssl.SSLWantReadError() | ssl.SSLWantWriteError():
            return None
        case ssl.SSLError():
            problem = describe_handshake_error(error, host)
            return TransportFailure(code=problem.code, message=problem.message, hint=problem.hint, retryable=False)
        case ConnectionRefusedError():
            return TransportFailure(
                code=ProblemCode.CONNECTION_REFUSED,
                message=f"{host} refused the connection",
                hint="check the host and port, and that the server is running",
            )
        case ConnectionResetError() | BrokenPipeError():
            return TransportFailure(
                code=ProblemCode.CONNECTION_RESET, message=f"the connection to {host} was reset", hint=_RESET_HINT
            )
        case OSError() if error.errno in _UNREACHABLE:
            return TransportFailure(
                code=ProblemCode.UNREACHABLE,
                message=f"{host} cannot be reached",
                hint="check your network or VPN connection, and the `HTTPS_PROXY` and `NO_PROXY` variables",
            )
    return None


def _classify_httpx_error(
    error: Exception, causes: list[BaseException], host: str, *, in_body: bool
) -> TransportFailure:
    match error:
        case httpx.TimeoutException() | TimeoutError():
            reason = "stopped sending data" if in_body else "timed out"
            return TransportFailure(
                code=ProblemCode.TIMEOUT, message=f"{host} {reason}", hint=_STALLED_HINT if in_body else _TIMEOUT_HINT
            )
        case httpx.RemoteProtocolError() if any(isinstance(cause, httpx.InvalidURL) for cause in causes):
            return TransportFailure(
                code=ProblemCode.REDIRECT_REFUSED,
                message=f"refusing to follow a redirect from {host}: the target URL is invalid",
                hint="ask the server's administrator to fix the redirect's Location header",
                retryable=False,
            )
        case httpx.RemoteProtocolError() if in_body:
            return TransportFailure(
                code=ProblemCode.SHORT_BODY,
                message=f"the response from {host} was truncated",
                hint="try again. If responses are still truncated, check whether a proxy is interrupting them",
                has_response=True,
            )
        case httpx.RemoteProtocolError() if len(causes) > 2:  # caused by an HTTP parser error
            return TransportFailure(
                code=ProblemCode.NOT_HTTP,
                message=f"the response from {host} is not valid HTTP",
                hint="check that the host and port in the URL belong to a web server",
                retryable=False,
                has_response=True,
            )
        case httpx.ProxyError():
            return TransportFailure(
                code=ProblemCode.PROXY_REFUSED,
                message=f"the proxy failed to connect to {host}: {error}",
                hint="allow this host in your proxy, check the proxy URL in `HTTPS_PROXY`, or add the host to "
                "`NO_PROXY` to connect directly",
                retryable=_is_proxy_server_error(error),
            )
        case httpx.LocalProtocolError() | httpx.UnsupportedProtocol():
            return TransportFailure(
                code=ProblemCode.NOT_SENT,
                message=f"the request to {host} could not be sent",
                retryable=False,
                hint="check the URL and the host's token for invalid characters",
            )
        case httpx.RemoteProtocolError() | httpx.ReadError() | httpx.WriteError() | httpx.CloseError():
            return TransportFailure(
                code=ProblemCode.CONNECTION_RESET,
                message=f"the connection to {host} was closed before the response was complete",
                hint=_RESET_HINT,
            )
    return TransportFailure(
        code=ProblemCode.NO_CONNECTION,
        message=f"cannot connect to {host}",
        hint="check your network or VPN connection, and the `HTTPS_PROXY` and `NO_PROXY` variables",
    )


def _is_proxy_server_error(error: httpx.ProxyError) -> bool:
    """Check for a 5xx response to CONNECT. httpcore exposes the status only as the first word of its exception."""
    status = str(error).partition(" ")[0]
    return status.isdecimal() and httpx.codes.is_server_error(int(status))
