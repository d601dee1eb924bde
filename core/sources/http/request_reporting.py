"""Progress events for active requests, so that stalled servers are visible."""

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count

from lockwarden.core.authentication.evidence.events import (
    BytesArrived,
    EventCallback,
    RequestEnded,
    RequestSent,
    ignore_event,
)
from lockwarden.core.values.errors import Stage


class RequestReporter:
    """Numbers and reports the requests of one client."""

    def __init__(self, report: EventCallback = ignore_event) -> None:
        self._report = report
        self._numbers = count(1)

    @contextmanager
    def track_request(self, host: str, stage: Stage) -> Iterator[int]:
        """Report a request as active for the duration of the block, and yield its number."""
        number = next(self._numbers)
        self._report(RequestSent(number=number, host=host, stage=stage))
        try:
            yield number
        finally:
            self._report(RequestEnded(number=number))

    def report_bytes(self, number: int, received: int, total: int | None) -> None:
        self._report(BytesArrived(number=number, received=received, total=total))


NULL_REQUEST_REPORTER = RequestReporter()
