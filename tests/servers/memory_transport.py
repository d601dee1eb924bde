"""An in-memory HTTP transport for tests that do not depend on connection behaviour."""

import asyncio

import httpx

from servers.https import ConnectionFault, FaultMode, HttpsServer, Respond
from servers.journal import Journal, Request


class MemoryTransport(httpx.AsyncBaseTransport):
    """An httpx transport that passes every request to a handler."""

    def __init__(self, respond: Respond) -> None:
        self._respond = respond
        self.journal = Journal()

    def serve(self, respond: Respond) -> None:
        """Replace the handler and clear the journal, like `HttpsServer.serve`."""
        self._respond = respond
        self.journal.clear()

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Record and handle a request. Plain HTTP and connection faults raise the matching httpx errors."""
        headers = {name.lower(): value for name, value in request.headers.items()}
        host, path = request.url.host, request.url.raw_path.decode("ascii")
        received = Request(scheme=request.url.scheme, method=request.method, host=host, path=path, headers=headers)
        self.journal.add(received)
        await asyncio.sleep(0)  # let other tasks and timeouts run, as real I/O would
        if request.url.scheme != "https":
            raise httpx.ConnectError("only https is served", request=request)
        try:
            response = self._respond(host, path, headers)
        except ConnectionFault as fault:
            if fault.response is not None:
                raise TypeError("half an answer needs a connection") from fault
            if fault.how is FaultMode.RESET:
                raise httpx.ReadError("the connection is reset", request=request) from fault
            raise httpx.RemoteProtocolError("Server disconnected without sending a response.") from fault
        body = b"" if request.method == "HEAD" else response.body
        return httpx.Response(
            response.status, headers=list(response.headers_with_length), stream=httpx.ByteStream(body)
        )


def get_transport(server: HttpsServer | MemoryTransport) -> MemoryTransport | None:
    """Return the transport for a client, or None if the server uses real connections."""
    return server if isinstance(server, MemoryTransport) else None
