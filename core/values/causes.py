"""Identify why a source gave no result, independently of the message that describes it."""

from typing import Final, Self

from msgspec import Struct

from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import NoAnswerError, SourceError, Stage

GONE_STATUSES: Final = frozenset({404, 410, 451})
"""HTTP statuses of a file that was deleted or taken down."""
_HOST_STAGES: Final = frozenset({Stage.DISCOVERY, Stage.CREDENTIALS})
_RELEASE_CODES: Final = frozenset(
    {
        ProblemCode.DOCUMENTS_TOO_LARGE,
        ProblemCode.OCI_REPOSITORY_ADDRESS,
        ProblemCode.PACKAGE_UNREADABLE,
        ProblemCode.TOO_MANY_HASHES,
    }
)
"""Failures that leave a request without a response although the host is available."""
_NO_RESPONSE_CODES: Final = frozenset(
    {
        ProblemCode.CONNECTION_REFUSED,
        ProblemCode.CONNECTION_RESET,
        ProblemCode.DNS_FAILURE,
        ProblemCode.HOST_PAUSED,
        ProblemCode.NO_CONNECTION,
        ProblemCode.NOT_CONTINUED,
        ProblemCode.NOT_HTTP,
        ProblemCode.SHORT_BODY,
        ProblemCode.TIMEOUT,
        ProblemCode.TLS_CERTIFICATE,
        ProblemCode.TLS_FAILURE,
        ProblemCode.TOO_SLOW,
        ProblemCode.UNREACHABLE,
    }
)
_NO_ACCESS_CODES: Final = frozenset(
    {
        ProblemCode.ACCESS_REFUSED,
        ProblemCode.AUTHENTICATION_UNKNOWN,
        ProblemCode.CREDENTIALS_REJECTED,
        ProblemCode.CREDENTIALS_REQUIRED,
        ProblemCode.CREDENTIALS_WITHHELD,
        ProblemCode.HELPER_FAILED,
        ProblemCode.HELPER_TIMEOUT,
        ProblemCode.PROXY_REFUSED,
        ProblemCode.TLS_CLIENT_CERTIFICATE,
    }
)
_BUSY_STATUSES: Final = frozenset({408, 429, *range(500, 600), 618})
"""GitHub sends 618 for an expired download link."""
_OUTAGE_STATUSES: Final = _BUSY_STATUSES | {401, 403, 407}


def is_outage(code: ProblemCode | None, status: int | None) -> bool:
    """Return whether a host did not respond or refused access. A missing or invalid file is not an outage."""
    return code in _NO_RESPONSE_CODES or code in _NO_ACCESS_CODES or status in _OUTAGE_STATUSES


def is_temporary(code: ProblemCode | None, status: int | None) -> bool:
    """Return whether a host did not respond, or responded that it is down or busy."""
    return code in _NO_RESPONSE_CODES or status in _BUSY_STATUSES


def is_module_outage(code: ProblemCode | None, status: int | None) -> bool:
    """HTTP 403 is often a lasting refusal of one module. HTTP 401, as for an expired token, concerns the whole host."""
    return is_outage(code, status) and status != 403


class Cause(Struct, frozen=True, kw_only=True):
    """The identity of a failure. Reports group failures with equal causes, so no field may contain prose."""

    code: ProblemCode
    source: str = ""
    """The source's ID, or empty if the cause applies to every source."""
    host: str = ""
    stage: Stage | None = None
    status: int | None = None
    """The HTTP status, if known."""
    subject: str = ""
    """The affected release or package, or empty if the failure is not specific to one."""
    is_rate_limit: bool = False
    """GitHub reports a rate limit with HTTP 403, which otherwise means that access is denied."""
    is_resolver_failure: bool = False
    """Whether a DNS lookup failed without saying that the name does not exist."""
    redirected_from: str = ""
    """For a release's checksums, the host that redirected the request to `host`."""

    @classmethod
    def from_error(cls, error: SourceError, *, source: str, subject: str, default_host: str = "") -> Self:
        """Identify an error that occurred while fetching `subject`.

        An unavailable host is one failure for all providers. An unusable response is specific to its subject.
        """
        unavailable = isinstance(error, NoAnswerError) and error.code not in _RELEASE_CODES
        host_wide = unavailable or error.stage in _HOST_STAGES or error.code is ProblemCode.MIRROR_HOST_UNUSABLE
        return cls(
            code=error.code or ProblemCode.SOURCE_FAILED,
            source=source,
            host=error.host or default_host,
            stage=error.stage,
            status=error.status,
            subject="" if host_wide else subject,
            is_rate_limit=error.is_rate_limit,
            is_resolver_failure=error.is_resolver_failure,
            redirected_from=error.redirected_from,
        )

    @property
    def is_temporary(self) -> bool:
        """Whether the host did not respond, or responded that it is down or busy."""
        return is_temporary(self.code, self.status) or self.is_rate_limit

    @property
    def id(self) -> str:
        """A stable identifier for SARIF fingerprints."""
        stage = "" if self.stage is None else self.stage.name
        return "\0".join((self.code, self.source, self.host, stage, str(self.status or ""), self.subject))
