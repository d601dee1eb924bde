"""Connect through a SOCKS 5 proxy. As in Go, the proxy resolves host names for both `socks5` and `socks5h`.

httpcore's own handshake fails on a reply that arrives in pieces, and leaves the socket open if it is cancelled.
"""

from collections.abc import Iterable
from typing import Final

import httpcore
import httpx
from socksio import SOCKSError, socks5

from lockwarden.core.sources.http.transport.streams import BufferedTlsBackend

_DEFAULT_PORT: Final = 1080
_VERSION: Final = b"\x05"
_PORT_SIZE: Final = 2
_ADDRESS_SIZES: Final = {socks5.SOCKS5AType.IPV4_ADDRESS: 4, socks5.SOCKS5AType.IPV6_ADDRESS: 16}
_INVALID_REPLY: Final = "its reply is not valid SOCKS 5"


class SocksBackend(BufferedTlsBackend):
    """Opens every TCP connection through the proxy."""

    def __init__(self, proxy: httpx.Proxy) -> None:
        super().__init__()
        self._proxy = proxy

    async def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[httpcore.SOCKET_OPTION] | None = None,
    ) -> httpcore.AsyncNetworkStream:
        """Open a tunnel. As with an HTTP proxy, the request's own time limit covers the handshake."""
        proxy_host = self._proxy.url.raw_host.decode("ascii")
        proxy_port = self._proxy.url.port or _DEFAULT_PORT
        stream = await super().connect_tcp(proxy_host, proxy_port, timeout, local_address, socket_options)
        try:
            await self._handshake(stream, host, port)
        except BaseException:  # includes cancellation, since the pool does not own the connection yet
            await stream.aclose()
            raise
        return stream

    async def _handshake(self, stream: httpcore.AsyncNetworkStream, host: str, port: int) -> None:
        try:
            await _authenticate(stream, self._proxy.raw_auth)
            await _open_tunnel(stream, host, port)
        except (SOCKSError, ValueError) as error:
            raise httpcore.ProxyError(_INVALID_REPLY) from error
        except OverflowError as error:
            raise httpcore.ProxyError("SOCKS allows 255 bytes for a host name, username or password") from error


async def _authenticate(stream: httpcore.AsyncNetworkStream, login: tuple[bytes, bytes] | None) -> None:
    methods = [socks5.SOCKS5AuthMethod.NO_AUTH_REQUIRED]
    if login is not None:
        methods.append(socks5.SOCKS5AuthMethod.USERNAME_PASSWORD)
    await stream.write(socks5.SOCKS5AuthMethodsRequest(methods).dumps())
    method = socks5.SOCKS5AuthReply.loads(await _read_reply(stream, 2)).method
    if method is socks5.SOCKS5AuthMethod.NO_AUTH_REQUIRED:
        return
    if login is None:
        raise httpcore.ProxyError("it requires a login")
    if method not in methods:
        raise httpcore.ProxyError("it does not accept a login by password")
    await stream.write(socks5.SOCKS5UsernamePasswordRequest(*login).dumps())
    if not socks5.SOCKS5UsernamePasswordReply.loads(await _read_exactly(stream, 2)).success:
        raise httpcore.ProxyError("it rejected the username or password")


async def _open_tunnel(stream: httpcore.AsyncNetworkStream, host: str, port: int) -> None:
    request = socks5.SOCKS5CommandRequest.from_address(socks5.SOCKS5Command.CONNECT, (host, port))
    await stream.write(request.dumps())
    header = await _read_reply(stream, 4)
    code = socks5.SOCKS5ReplyCode(header[1:2])
    if code is not socks5.SOCKS5ReplyCode.SUCCEEDED:
        raise httpcore.ProxyError(code.name.lower().replace("_", " "))
    # The reply ends with the proxy's own address, which must not reach the TLS handshake.
    size = _ADDRESS_SIZES.get(socks5.SOCKS5AType(header[3:4]))
    if size is None:
        (size,) = await _read_exactly(stream, 1)
    await _read_exactly(stream, size + _PORT_SIZE)


async def _read_reply(stream: httpcore.AsyncNetworkStream, size: int) -> bytes:
    reply = await _read_exactly(stream, size)
    if not reply.startswith(_VERSION):
        raise httpcore.ProxyError(_INVALID_REPLY)
    return reply


async def _read_exactly(stream: httpcore.AsyncNetworkStream, size: int) -> bytes:
    data = b""
    while len(data) < size:
        chunk = await stream.read(size - len(data))
        if not chunk:  # `ssh -D` does this if it cannot reach the host.
            raise httpcore.ProxyError("it closed the connection without a SOCKS reply")
        data += chunk
    return data
