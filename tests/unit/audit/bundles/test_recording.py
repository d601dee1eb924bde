"""Recording an audit's responses for replay, without secrets."""

import asyncio
import hashlib
from collections.abc import Mapping
from datetime import UTC, datetime

import pytest
from builders.evidence import make_opened_evidence
from builders.tables import table

from lockwarden.core.audit.bundles.archive import read_bundle
from lockwarden.core.audit.bundles.model import PlatformsRecord, SourceRecord
from lockwarden.core.audit.bundles.recording import Recorder
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.sources.http.interceptor import DocumentRequest
from lockwarden.core.values.errors import BadAnswerError, InputError, NoAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.problem_codes import ProblemCode

URL = "https://registry.example.test/v1/one"
SECRET = "token-0123456789"


def make_recorder() -> Recorder:
    return Recorder(now=lambda: datetime(2026, 11, 1, tzinfo=UTC), roots=("/home/ann",))


def make_request(
    url: str = URL, headers: Mapping[str, str] | None = None, *, stage: Stage = Stage.METADATA
) -> DocumentRequest:
    return DocumentRequest.from_headers(url, headers or {}, method="GET", stage=stage, limit=1000)


def make_document(body: bytes, *, url: str = URL, **headers: str) -> HttpDocument:
    return HttpDocument(
        url=url,
        status=200,
        content_type="application/json",
        headers={name.replace("_", "-"): value for name, value in headers.items()},
        body=body,
        sha256=hashlib.sha256(body).hexdigest(),
        redirects=(),
        credentials_sent=False,
    )


def record_responses(record: Recorder, request: DocumentRequest, *outcomes: HttpDocument | SourceError) -> None:
    pending = list(outcomes)

    async def fetch() -> HttpDocument:
        outcome = pending.pop(0)
        if isinstance(outcome, SourceError):
            raise outcome
        return outcome

    for outcome in outcomes:
        if isinstance(outcome, SourceError):
            with pytest.raises(type(outcome)):
                asyncio.run(record.get_document(request, fetch))
        else:
            assert asyncio.run(record.get_document(request, fetch)) is outcome


def build_bundle(record: Recorder) -> bytes:
    return record.build_bundle(tool="1.0", platforms=PlatformsRecord(wanted=[]), services={})


def replay(data: bytes, request: DocumentRequest) -> HttpDocument:
    async def fail_fetch() -> HttpDocument:
        raise AssertionError("somebody was asked")

    return asyncio.run(make_opened_evidence(data).replayer.get_document(request, fail_fetch))


@table(
    ("stage", "response"),
    [
        (Stage.METADATA, make_document(b'{"echo": "' + SECRET.encode() + b'"}')),
        (Stage.METADATA, make_document(b"{}", url=URL, link=f"<{URL}/{SECRET}>")),
        (Stage.SUMS, make_document(b"abc  https://registry.example.test/x?token=1\n")),
        (Stage.SIGNATURE, make_document(b"https://registry.example.test/x?token=1\n")),
        (Stage.METADATA, make_document(b'{"urls": ["https://h/x?token=1"]}', docker_content_digest="sha256:1")),
    ],
)
def test_document_that_cannot_be_redacted_is_withheld(stage: Stage, response: HttpDocument) -> None:
    record = make_recorder()
    record.register_secret(SECRET)
    record_responses(record, make_request(stage=stage), response)
    data = build_bundle(record)
    assert SECRET.encode() not in data
    assert b"token=1" not in data
    with pytest.raises(NoAnswerError, match="sensitive") as error:
        replay(data, make_request(stage=stage))
    assert error.value.code is ProblemCode.NOT_IN_EVIDENCE


def test_authorization_header_is_treated_as_secret() -> None:
    record = make_recorder()
    request = make_request(headers={"Authorization": f"Bearer {SECRET}"})
    record_responses(record, request, make_document(b'{"echo": "' + SECRET.encode() + b'"}'))
    assert SECRET.encode() not in build_bundle(record)


def test_unremovable_secret_prevents_bundle() -> None:
    record = make_recorder()
    record.register_secret(SECRET)
    record.sources["mirror"] = SourceRecord(id="mirror", kind=SourceKind.NETWORK_MIRROR, location=f"https://{SECRET}/")
    with pytest.raises(InputError, match="secret"):
        build_bundle(record)


def test_responses_replay_in_order_and_last_repeats() -> None:
    record = make_recorder()
    first, second = make_document(b'{"tag": 1}'), make_document(b'{"tag": 2}')
    record_responses(record, make_request(), first, first, second)
    replayer = make_opened_evidence(build_bundle(record)).replayer

    async def fail_fetch() -> HttpDocument:
        raise AssertionError("somebody was asked")

    bodies = [asyncio.run(replayer.get_document(make_request(), fail_fetch)).body for _ in range(3)]
    assert bodies == [first.body, second.body, second.body]


@pytest.mark.parametrize("kind", [NotThereError, NoAnswerError, BadAnswerError])
def test_error_is_replayed_with_paths_redacted(kind: type[SourceError]) -> None:
    record = make_recorder()
    error = kind(
        "cannot be stored in /home/ann/cache", stage=Stage.VERSIONS, code=ProblemCode.TIMEOUT, hint="see /etc/x.conf"
    )
    record_responses(record, make_request(), error)
    with pytest.raises(kind) as caught:
        replay(build_bundle(record), make_request())
    assert type(caught.value) is kind
    restored = caught.value
    assert (restored.message, restored.hint) == ("cannot be stored in (a local path)", "see (a local path)")
    assert (restored.stage, restored.code) == (Stage.VERSIONS, ProblemCode.TIMEOUT)


def test_replay_requires_matching_request() -> None:
    record = make_recorder()
    record_responses(record, make_request(headers={"Accept": "application/json"}), make_document(b"{}"))
    data = build_bundle(record)
    assert replay(data, make_request(headers={"Accept": "application/json"})).body == b"{}"
    others = (
        make_request(),
        make_request(f"{URL}/other", {"Accept": "application/json"}),
        make_request(f"{URL}?page=2", {"Accept": "application/json"}),
        DocumentRequest.from_headers(
            URL, {"Accept": "application/json"}, method="HEAD", stage=Stage.METADATA, limit=1000
        ),
        DocumentRequest.from_headers(URL, {"Accept": "application/json"}, method="GET", stage=Stage.METADATA, limit=1),
        DocumentRequest.from_headers(
            URL,
            {"Accept": "application/json"},
            method="GET",
            stage=Stage.METADATA,
            limit=1000,
            content_types=frozenset({"text/plain"}),
        ),
    )
    for request in others:
        with pytest.raises(NoAnswerError, match="is not in the evidence"):
            replay(data, request)


def test_responses_are_keyed_by_client_version() -> None:
    record = make_recorder()
    for version in ("1.12.6", "1.11.4"):
        record_responses(
            record, make_request(headers={"X-Terraform-Version": version}), make_document(version.encode())
        )
    data = build_bundle(record)
    for version in ("1.12.6", "1.11.4"):
        assert replay(data, make_request(headers={"X-Terraform-Version": version})).body == version.encode()
    assert len(read_bundle(data, "evidence.tar").documents) == 2
