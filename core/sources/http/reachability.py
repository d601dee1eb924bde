"""Find out quickly whether a host can be reached, before a run sends it requests that the user did not ask for.

A firewall that drops packets would otherwise cost a timeout, and its retries, for each of those requests.
"""

import asyncio
from collections import defaultdict
from http import HTTPStatus
from typing import Final

from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.system.log import LOG, describe_error
from lockwarden.core.system.probe_results import ProbeResults
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import BadAnswerError, SourceError, Stage

PROBE_SECONDS: Final = 3.0
_PATH: Final = "/.well-known/terraform.json"
"""It names no provider or module. A registry serves a short document there, and any other host an error page."""
_MAX_SIZE: Final = 64 * 1024
_REDIRECT_CODES: Final = frozenset({ProblemCode.TOO_MANY_REDIRECTS, ProblemCode.REDIRECT_REFUSED})


class HostProbe:
    """Sends at most one request to each host, without credentials or retries."""

    def __init__(self, http: HttpClient, results: ProbeResults) -> None:
        self._http = http
        self._results = results
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)

    async def reaches(self, host: str) -> bool:
        """Return whether `host`, which may have a port, responds over HTTPS. Concurrent callers share one request."""
        async with self._locks[host]:
            is_reachable = self._results.recall(host)
            if is_reachable is None:
                is_reachable = await self._probe(host)
                self._results.record(host, is_reachable=is_reachable)
            return is_reachable

    async def is_silent(self, host: str) -> bool:
        """Return whether the probe got no response in time. A refusal or a TLS error is quick, and does not count."""
        return not await self.reaches(host) and host in self._results.silent_hosts

    async def _probe(self, host: str) -> bool:
        try:
            async with asyncio.timeout(PROBE_SECONDS):
                await self._http.get_document(
                    f"https://{host}{_PATH}",
                    stage=Stage.DISCOVERY,
                    limit=_MAX_SIZE,
                    max_redirects=0,
                    retries=0,
                    is_final=lambda _: True,
                    intercept=False,
                )
        except TimeoutError:
            self._results.silent_hosts.add(host)
            LOG.info("%s cannot be reached: no response in %g seconds", host, PROBE_SECONDS)
            return False
        except SourceError as error:
            # A redirect, an unusable page or a rate limit is a response too. A firewall may send any other error.
            is_rate_limit = error.status == HTTPStatus.TOO_MANY_REQUESTS
            has_responded = error.code in _REDIRECT_CODES or isinstance(error, BadAnswerError) or is_rate_limit
            if not has_responded:
                LOG.info("%s cannot be reached: %s", host, describe_error(error))
            return has_responded
        return True
