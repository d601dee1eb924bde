"""HTTP settings, retries, certificate issuers, content encodings and transport errors."""

import asyncio
import errno
import gzip
import random
import ssl
import subprocess
import sys
from collections.abc import AsyncIterator

import httpx
import pytest
import trustme
from builders.tables import table
from httpcore._synchronization import AsyncEvent

from lockwarden.cli.shared.process_tuning import block_unneeded_imports
from lockwarden.core.sources.http.busy_servers import get_status_phrase
from lockwarden.core.sources.http.package_streams import TransferRateMonitor
from lockwarden.core.sources.http.retries import RetryBudget, is_retryable_status, parse_retry_after
from lockwarden.core.sources.http.transport.content_encoding import (
    RATIO_FLOOR,
    EncodingError,
    TruncatedEncodingError,
    decode_content,
    is_encoded,
)
from lockwarden.core.sources.http.transport.errors import explain_transport_error
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.sources.http.transport.tls import create_tls_context, fetch_certificate_issuer, parse_issuer_name
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, Stage
from lockwarden.core.values.problem_codes import ProblemCode


def test_settings_are_read_from_terraform_variables() -> None:
    settings = HttpSettings.from_environment(
        {
            "TF_REGISTRY_CLIENT_TIMEOUT": "25",
            "TF_REGISTRY_DISCOVERY_RETRY": "+4",
            "TF_PROVIDER_DOWNLOAD_RETRY": "07",
            "TF_APPEND_USER_AGENT": " ci/1.0 ",
            "SSL_CERT_FILE": "/etc/company.pem",
            "SSL_CERT_DIR": "/etc/certs",
        },
        user_agent="lockwarden/1",
        insecure_http_hosts=frozenset({"example.test"}),
        offline=True,
    )
    assert settings == HttpSettings(
        metadata_timeout=25.0,
        metadata_retries=4,
        package_retries=7,
        user_agent="lockwarden/1 ci/1.0",
        insecure_http_hosts=frozenset({"example.test"}),
        offline=True,
        ca_file="/etc/company.pem",
        ca_folders="/etc/certs",
    )


@table("value", ["", "0", "-1", "x", "1.5", " 3", "３", "1_0", "99999999999999999999"])
def test_invalid_numeric_variable_is_ignored(value: str) -> None:
    names = ("TF_REGISTRY_CLIENT_TIMEOUT", "TF_REGISTRY_DISCOVERY_RETRY", "TF_PROVIDER_DOWNLOAD_RETRY")
    assert HttpSettings.from_environment(dict.fromkeys(names, value)) == HttpSettings()


@table("suffix", ["", "  ", "a\r\nX-Evil: 1", "bär", "x" * 201])
def test_invalid_user_agent_suffix_is_ignored(suffix: str) -> None:
    assert HttpSettings.from_environment({"TF_APPEND_USER_AGENT": suffix}).user_agent == "lockwarden"


def test_default_timeout_and_retries() -> None:
    settings = HttpSettings.from_environment({})
    assert (settings.metadata_timeout, settings.metadata_retries, settings.package_retries) == (10.0, 1, 2)


def test_status_phrase() -> None:
    assert (get_status_phrase(404), get_status_phrase(599)) == ("Not Found", "")


def test_retry_delay_doubles_up_to_limit() -> None:
    budget = RetryBudget(40)
    delays = [budget.take_delay(None) for _ in range(41)]
    assert delays == [1.0, 2.0, 4.0, 8.0, 16.0, *[30.0] * 35, None]
    assert budget.attempts == 41


def test_server_requested_delay_is_used_and_capped() -> None:
    assert RetryBudget(1).take_delay(0.0) == 0.0
    assert RetryBudget(1).take_delay(99.0) == 30.0


def test_final_error_adds_attempt_count() -> None:
    error = BadAnswerError("it broke", stage=Stage.SUMS, hint="try", code=ProblemCode.SHORT_BODY)
    error.__cause__ = ValueError("why")
    budget = RetryBudget(1)
    assert budget.make_final_error(error) is error
    budget.take_delay(None)
    final = budget.make_final_error(error)
    assert isinstance(final, BadAnswerError)
    assert (final.message, final.stage, final.hint, final.code) == (
        "it broke (2 attempts)",
        Stage.SUMS,
        "try",
        "short-body",
    )
    assert final.__cause__ is error.__cause__


@table(("status", "retryable"), [(429, True), (500, True), (599, True), (501, False), (404, False)])
def test_retryable_statuses(status: int, retryable: bool) -> None:
    assert is_retryable_status(status) is retryable


@table(
    ("header", "seconds"),
    [
        ("0", 0.0),
        (" 12 ", 12.0),
        ("31", 31.0),
        ("9" * 5000, 999_999_999.0),
        ("Sun, 06 Nov 1994 08:49:37 GMT", 0.0),
        ("Sun, 06 Nov 1994 08:49:57 GMT", 20.0),
        ("Sat, 05 Nov 1994 08:49:57 GMT", 0.0),
        ("Sat, 05 Nov 2044 08:49:57 GMT", 1_577_836_820.0),
        ("", None),
        ("soon", None),
        ("1.5", None),
        ("Sun, 99 Nov 1994 08:49:57 GMT", None),
    ],
)
def test_retry_after_accepts_seconds_or_date(header: str, seconds: float | None) -> None:
    assert parse_retry_after(header, 784_111_777.0) == seconds


def test_issuer_is_parsed_from_der_certificate() -> None:
    authority = trustme.CA(organization_name="Corp, Inc.", organization_unit_name="Prüfstelle 7")
    certificate = ssl.PEM_cert_to_DER_cert(authority.issue_cert("example.test").cert_chain_pems[0].bytes().decode())
    assert parse_issuer_name(certificate) == "Prüfstelle 7, Corp, Inc."
    for length in range(0, len(certificate), 13):
        assert parse_issuer_name(certificate[:length]) == ""


@table("data", [b"", b"\x30", b"\x30\x00", b"\x30\x80", b"\x30\x84\xff\xff\xff\xff", bytes(50)])
def test_malformed_certificate_has_no_issuer(data: bytes) -> None:
    assert parse_issuer_name(data) == ""


def test_unreachable_host_has_no_issuer() -> None:
    assert asyncio.run(fetch_certificate_issuer("registry.invalid", 443, seconds=5)) == ""


def test_minimum_tls_version_is_1_2() -> None:
    assert create_tls_context().minimum_version == ssl.TLSVersion.TLSv1_2


async def inflate(chunks: list[bytes], encoding: str) -> list[bytes]:
    async def stream() -> AsyncIterator[bytes]:
        for chunk in chunks:
            yield chunk

    return [piece async for piece in decode_content(stream(), encoding)]


def split_bytes(data: bytes) -> list[bytes]:
    return [data[offset : offset + 1] for offset in range(len(data))]


@pytest.mark.parametrize("content", [b"", b"content", bytes(range(256)) * 20], ids=["none", "short", "long"])
def test_gzip_decoding_ignores_chunk_boundaries(content: bytes) -> None:
    compressed = gzip.compress(content)
    for chunks in ([compressed], split_bytes(compressed), [compressed[:9], b"", compressed[9:]]):
        assert b"".join(asyncio.run(inflate(chunks, "gzip"))) == content


def test_gzip_members_are_concatenated() -> None:
    compressed = gzip.compress(b"one") + gzip.compress(b"two")
    for chunks in ([compressed], split_bytes(compressed)):
        assert b"".join(asyncio.run(inflate(chunks, "gzip"))) == b"onetwo"


def test_empty_gzip_stream_is_accepted() -> None:
    assert asyncio.run(inflate([], "gzip")) == []


def test_decompressed_chunks_are_bounded() -> None:
    chunks = asyncio.run(inflate([gzip.compress(bytes(RATIO_FLOOR))], "gzip"))
    assert sum(map(len, chunks)) == RATIO_FLOOR
    assert max(map(len, chunks)) <= 1024 * 1024


def test_gzip_bomb_is_rejected() -> None:
    with pytest.raises(EncodingError, match="more than 20 times its size"):
        asyncio.run(inflate([gzip.compress(bytes(RATIO_FLOOR + 1))], "gzip"))


def test_large_body_with_normal_ratio_is_accepted() -> None:
    content = random.Random(1).randbytes(RATIO_FLOOR // 16) * 18
    assert sum(map(len, asyncio.run(inflate([gzip.compress(content)], "gzip")))) == len(content)


def test_truncated_or_corrupt_gzip_is_rejected() -> None:
    packed = gzip.compress(b"content")
    with pytest.raises(TruncatedEncodingError):
        asyncio.run(inflate([packed[:-1]], "gzip"))
    for corrupt in (packed[:-8] + b"12345678", packed + b"trailing bytes", b"plain text"):
        with pytest.raises(EncodingError, match="corrupt"):
            asyncio.run(inflate([corrupt], "gzip"))


@table(
    ("name", "encoded"),
    [("gzip", True), ("GZIP", True), *((name, False) for name in ("", "identity", "x-gzip", "br", "gzip, gzip"))],
)
def test_only_gzip_is_decoded(name: str, encoded: bool) -> None:
    assert is_encoded(name) is encoded


def with_cause(outer: Exception, cause: Exception) -> Exception:
    outer.__cause__ = cause
    return outer


@table(
    ("error", "code", "retryable"),
    [
        (with_cause(httpx.ConnectError("x"), OSError(errno.EHOSTUNREACH, "no route")), "unreachable", True),
        (with_cause(httpx.ReadError("x"), BrokenPipeError(32, "pipe")), "connection-reset", True),
        (httpx.ReadError("x"), "connection-reset", True),
        (httpx.ConnectError("x"), "no-connection", True),
        (httpx.PoolTimeout("x"), "timeout", True),
        (with_cause(httpx.ConnectTimeout("x"), ssl.SSLWantReadError()), "timeout", True),
        (httpx.LocalProtocolError("x"), "not-sent", False),
        (ssl.SSLError(1, "broken"), "tls-failure", False),
    ],
)
def test_transport_errors_map_to_problem_codes(error: Exception, code: str, retryable: bool) -> None:
    failure = explain_transport_error(error, host="example.test", in_body=False)
    assert (failure.code, failure.retryable) == (code, retryable)
    assert "example.test" in failure.message
    converted = failure.to_error(Stage.SUMS, error)
    assert isinstance(converted, NoAnswerError)
    assert (converted.code, converted.__cause__) == (code, error)


def test_cyclic_exception_chain_terminates() -> None:
    error = httpx.ReadError("x")
    error.__context__ = with_cause(ValueError("y"), error)
    assert explain_transport_error(error, host="example.test", in_body=True).code == "connection-reset"


def test_httpcore_does_not_repeat_optional_import_lookups() -> None:
    searched: list[str] = []
    AsyncEvent().setup()  # trigger the one-time imports

    class RecordingFinder:
        def find_spec(self, name: str, *_: object) -> None:
            searched.append(name)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "modules", dict(sys.modules))
        for absent in ("sniffio", "httpx._main"):
            sys.modules.pop(absent, None)
        block_unneeded_imports()
        patch.setattr(sys, "meta_path", [RecordingFinder(), *sys.meta_path])
        for _ in range(3):
            AsyncEvent().setup()
    assert not searched


def test_each_interval_requires_minimum_bytes() -> None:
    monitor = TransferRateMonitor(min_bytes=100, seconds=10.0, now=0.0)
    assert monitor.deadline == 10.0
    assert monitor.count(100, 9.0)
    assert monitor.deadline == 20.0
    assert monitor.count(1, 19.0)
    assert monitor.deadline == 29.0
    assert monitor.count(98, 28.0)
    assert not monitor.count(1, 29.0)


def test_trickling_transfer_is_too_slow() -> None:
    monitor = TransferRateMonitor(min_bytes=100, seconds=60.0, now=0.0)
    assert [monitor.count(1, 5.0 * step) for step in range(1, 13)] == [True] * 11 + [False]


def test_importing_client_does_not_block_other_imports() -> None:
    code = (
        "import sys; import lockwarden.core.sources.http.client; "
        "print([name for name in ('sniffio', 'httpx._main') if sys.modules.get(name, 0) is None])"
    )
    result = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert result.stdout.strip() == "[]"
