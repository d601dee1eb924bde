"""Convert transport exceptions to errors with a problem code, a message and a hint."""

from __future__ import annotations

import errno
import socket
import ssl
from collections.abc import Iterator, Mapping
from types import MappingProxyType
from typing import Final

import httpx
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.http.transport.client_certificates import CERTIFICATE, KEY
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.problem_codes import ProblemCode

_PROXY: Final = (
    "behind a company's proxy that opens TLS, set SSL_CERT_FILE to the proxy's certificate; for a private authority, "
    "to the authority's; the check cannot be turned off"
)
_SELF_SIGNED: Final = (
    "when it is the right one, set SSL_CERT_FILE to it; a company's proxy that opens TLS may show it, too; "
    "the check cannot be turned off"
)
_UNKNOWN_ISSUER: Final = "its issuer is not among the authorities that are trusted here"
_WRONG_NAME: Final = "it was issued for other names than this one"
_CHECK_NAME: Final = (
    "check the host in the URL and the proxy settings, or ask who runs the server for a certificate with this name"
)
_VERSION_HINT: Final = "at least TLS 1.2 is needed; ask who runs the server, or the proxy in between, to offer it"
_NAMED: Final = f"name a certificate and its key in PEM form with {CERTIFICATE} and {KEY}"


class TlsWords(Struct, frozen=True, kw_only=True):
    """The description of a TLS failure."""

    code: ProblemCode
    message: str
    hint: str


_CERTIFICATE: Final[Mapping[int, tuple[str, str]]] = MappingProxyType(
    {
        2: (_UNKNOWN_ISSUER, _PROXY),
        9: ("it is not valid yet", "check this machine's clock; otherwise the server's certificate is at fault"),
        10: (
            "it has expired, or one that it rests on has",
            "check this machine's clock; otherwise ask who runs the server to renew the certificate",
        ),
        18: ("it is self-signed, so nobody vouches for it", _SELF_SIGNED),
        19: (f"{_UNKNOWN_ISSUER} (a self-signed one comes along)", _PROXY),
        20: (_UNKNOWN_ISSUER, _PROXY),
        21: (_UNKNOWN_ISSUER, _PROXY),
        62: (_WRONG_NAME, _CHECK_NAME),
        64: (_WRONG_NAME, _CHECK_NAME),
    }
)
"""Reason and hint for each OpenSSL verification code (x509_vfy.h)."""

_HANDSHAKE: Final[Mapping[str, tuple[str, str]]] = MappingProxyType(
    {
        "UNSUPPORTED_PROTOCOL": ("it knows nothing newer than TLS 1.1", _VERSION_HINT),
        "TLSV1_ALERT_PROTOCOL_VERSION": ("it refuses TLS 1.2 and TLS 1.3", _VERSION_HINT),
        "WRONG_VERSION_NUMBER": ("it does not answer in TLS", "check the port; it may speak plain http"),
        "PACKET_LENGTH_TOO_LONG": ("it does not answer in TLS", "check the port; it may speak plain http"),
        "RECORD_LAYER_FAILURE": ("it does not answer in TLS", "check the port; it may speak plain http"),
        "NO_SHARED_CIPHER": ("it offers no encryption that is safe enough", _VERSION_HINT),
        "SSLV3_ALERT_HANDSHAKE_FAILURE": (
            "it refused the handshake",
            f"it may want a client certificate ({_NAMED}), or a kind of encryption that is not offered here",
        ),
    }
)
"""Reason and hint for each OpenSSL error. Alerts come from the server."""

_WANTED: Final = frozenset({"TLSV13_ALERT_CERTIFICATE_REQUIRED", "PEER_DID_NOT_RETURN_A_CERTIFICATE"})
_NOT_ACCEPTED: Final[Mapping[str, str]] = MappingProxyType(
    {
        "TLSV1_ALERT_UNKNOWN_CA": "it does not know who issued it",
        "SSLV3_ALERT_BAD_CERTIFICATE": "it calls it bad",
        "SSLV3_ALERT_CERTIFICATE_EXPIRED": "it has expired",
        "SSLV3_ALERT_CERTIFICATE_REVOKED": "it was revoked",
        "SSLV3_ALERT_CERTIFICATE_UNKNOWN": "it says no more than that",
        "SSLV3_ALERT_UNSUPPORTED_CERTIFICATE": "it is of a kind that the server does not support",
        "TLSV1_ALERT_ACCESS_DENIED": "it gives no access",
        "TLSV1_ALERT_DECRYPT_ERROR": "its signature does not verify there",
    }
)


def certificate_refusal(error: ssl.SSLCertVerificationError, host: str) -> TlsWords:
    """Describe a rejected server certificate. The exception does not include the issuer."""
    text = getattr(error, "verify_message", "") or "it cannot be verified"
    reason, hint = _CERTIFICATE.get(getattr(error, "verify_code", -1), (text, _PROXY))
    return TlsWords(
        code=ProblemCode.TLS_CERTIFICATE, message=f"the certificate of {host} is not trusted: {reason}", hint=hint
    )


def handshake_failure(error: ssl.SSLError, host: str) -> TlsWords:
    """Describe a failed handshake or a rejected client certificate."""
    reason = getattr(error, "reason", None) or ""
    if reason in _WANTED:
        return TlsWords(
            code=ProblemCode.TLS_CLIENT_CERTIFICATE,
            message=f"{host} wants a client certificate, and none was shown",
            hint=_NAMED,
        )
    if reason in _NOT_ACCEPTED:
        return TlsWords(
            code=ProblemCode.TLS_CLIENT_CERTIFICATE,
            message=f"{host} does not accept the client certificate: {_NOT_ACCEPTED[reason]}",
            hint=f"look at the file that {CERTIFICATE} names; whoever runs the server says which certificates it takes",
        )
    description, hint = _HANDSHAKE.get(
        reason, (reason or "the handshake failed", "the server at this address and port may not speak TLS")
    )
    return TlsWords(
        code=ProblemCode.TLS_FAILURE, message=f"no TLS connection to {host} could be made: {description}", hint=hint
    )


_UNREACHABLE: Final = frozenset({errno.EHOSTUNREACH, errno.ENETUNREACH, errno.ENETDOWN, errno.EADDRNOTAVAIL})
_DEEPEST: Final = 20
"""Guards against cyclic exception chains."""
_SLOW: Final = "try again; the server or the line to it is slow"
_MORE_TIME: Final = "try again, or allow more time: TF_REGISTRY_CLIENT_TIMEOUT holds seconds"
_RESET_HINT: Final = f"try again; a server that wants a client certificate ({CERTIFICATE}) may end it so, too"


class TransportFailure(Struct, frozen=True, kw_only=True):
    """A classified transport error."""

    code: ProblemCode
    message: str
    hint: str = ""
    passing: bool = True
    answered: bool = False
    """Whether the server sent an invalid response rather than none."""
    host: str = ""

    def error(self, stage: Stage, cause: BaseException) -> SourceError:
        error_type = BadAnswerError if self.answered else NoAnswerError
        error = error_type(self.message, stage=stage, hint=self.hint, code=self.code)
        error.host = self.host
        error.__cause__ = cause
        return error


def explain_transport_error(error: Exception, *, host: str, in_body: bool) -> TransportFailure:
    """Classify a transport exception. `in_body` is whether the response had already started."""
    return replace(_classify(error, host, in_body=in_body), host=host)


def _classify(error: Exception, host: str, *, in_body: bool) -> TransportFailure:
    causes = list(_causes(error))
    for cause in causes:
        if isinstance(cause, ssl.SSLCertVerificationError):
            return _certificate(cause, host)
    for cause in causes:
        failure = _by_system_error(cause, host)
        if failure is not None:
            return failure
    return _by_kind(error, causes, host, in_body=in_body)


def with_issuer(failure: TransportFailure, issuer: str) -> TransportFailure:
    return replace(failure, message=f"{failure.message}; “{issuer}” issued it") if issuer else failure


def _causes(error: BaseException) -> Iterator[BaseException]:
    current: BaseException | None = error
    for _ in range(_DEEPEST):
        if current is None:
            return
        yield current
        current = current.__cause__ or current.__context__


def _certificate(error: ssl.SSLCertVerificationError, host: str) -> TransportFailure:
    problem = certificate_refusal(error, host)
    return TransportFailure(code=ProblemCode.TLS_CERTIFICATE, message=problem.message, hint=problem.hint, passing=False)


def _by_system_error(error: BaseException, host: str) -> TransportFailure | None:
    match error:
        case socket.gaierror():
            return TransportFailure(
                code=ProblemCode.DNS_FAILURE,
                message=f"the name {host} cannot be resolved",
                hint="check the name, the network and the proxy settings",
            )
        case ssl.SSLEOFError():
            return TransportFailure(
                code=ProblemCode.TLS_FAILURE,
                message=f"{host} ended the connection during the TLS handshake",
                hint="the server may know nothing newer than TLS 1.1, or want a client certificate "
                f"({CERTIFICATE}), or a firewall cuts the connection",
            )
        case ssl.SSLWantReadError() | ssl.SSLWantWriteError():
            return None
        case ssl.SSLError():
            problem = handshake_failure(error, host)
            return TransportFailure(code=problem.code, message=problem.message, hint=problem.hint, passing=False)
        case ConnectionRefusedError():
            return TransportFailure(
                code=ProblemCode.CONNECTION_REFUSED,
                message=f"{host} refused the connection",
                hint="check the address and the port, and whether the server runs",
            )
        case ConnectionResetError() | BrokenPipeError():
            return TransportFailure(
                code=ProblemCode.CONNECTION_RESET, message=f"the connection to {host} was reset", hint=_RESET_HINT
            )
        case OSError() if error.errno in _UNREACHABLE:
            return TransportFailure(
                code=ProblemCode.UNREACHABLE,
                message=f"{host} cannot be reached",
                hint="check the network and the proxy settings",
            )
    return None


def _by_kind(error: Exception, causes: list[BaseException], host: str, *, in_body: bool) -> TransportFailure:
    match error:
        case httpx.TimeoutException() | TimeoutError():
            reason = "stopped sending" if in_body else "did not answer in time"
            return TransportFailure(
                code=ProblemCode.TIMEOUT, message=f"{host} {reason}", hint=_SLOW if in_body else _MORE_TIME
            )
        case httpx.RemoteProtocolError() if any(isinstance(cause, httpx.InvalidURL) for cause in causes):
            return TransportFailure(
                code=ProblemCode.REDIRECT_REFUSED,
                message=f"a redirect of {host} is refused: the URL cannot be read",
                hint="tell whoever runs the server",
                passing=False,
            )
        case httpx.RemoteProtocolError() if in_body:
            return TransportFailure(
                code=ProblemCode.SHORT_BODY,
                message=f"the answer of {host} ended before its announced end",
                hint="a proxy may have cut it; try again",
                answered=True,
            )
        case httpx.RemoteProtocolError() if len(causes) > 2:  # caused by an HTTP parser error
            return TransportFailure(
                code=ProblemCode.NOT_HTTP,
                message=f"{host} answered with something that is not HTTP",
                hint="check the address and the port",
                passing=False,
                answered=True,
            )
        case httpx.ProxyError():
            return TransportFailure(
                code=ProblemCode.PROXY_REFUSED,
                message=f"the proxy did not connect to {host}: {error}",
                hint="check HTTPS_PROXY and NO_PROXY",
                passing=False,
            )
        case httpx.LocalProtocolError() | httpx.UnsupportedProtocol():
            return TransportFailure(
                code=ProblemCode.NOT_SENT,
                message=f"the request to {host} could not be sent",
                passing=False,
                hint="look for odd characters in its URL and in the token for it",
            )
        case httpx.RemoteProtocolError() | httpx.ReadError() | httpx.WriteError() | httpx.CloseError():
            return TransportFailure(
                code=ProblemCode.CONNECTION_RESET, message=f"the connection to {host} was closed", hint=_RESET_HINT
            )
    return TransportFailure(
        code=ProblemCode.NO_CONNECTION, message=f"no connection to {host} could be made", hint="check the network"
    )
