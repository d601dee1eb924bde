"""Tests for listing tags and repositories: pagination, limits and error responses."""

import json
from collections.abc import Mapping
from urllib.parse import parse_qs

import pytest
from contract.oci.harness import (
    HOST,
    OTHER_HOST,
    OciHarness,
    ScriptedRegistry,
    error_response,
    make_credentials,
    make_in_memory_harness,
)
from contract.oci.kinds import MemoryRepository
from servers.https import Respond
from servers.oci_registry import TokenGate, basic

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.sources.cli_config.parser.templates import parse_template
from lockwarden.core.sources.oci import pagination as pages
from lockwarden.core.sources.oci.catalog import list_matching_repositories, list_repositories
from lockwarden.core.sources.oci.registry import OciClient
from lockwarden.core.sources.oci.tags import TagList, list_tags
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, NotThereError, SourceError
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.oci_templates import RepositoryNames, UriTemplate
from lockwarden.core.values.versions import Version
from lockwarden.demo.world import Response

NAME = "mirror/plain"
LIST = f"/v2/{NAME}/tags/list"


@pytest.fixture
def harness() -> OciHarness:
    return make_in_memory_harness()


def fetch_tags(harness: OciHarness, respond: Respond, **options: object) -> TagList:
    harness.server.serve(respond)

    async def work(registries: OciClient) -> TagList:
        return await list_tags(registries, registries.get_pull_auth(OciRepository.parse(f"{HOST}/{NAME}")))

    return harness.run(work, **options)  # type: ignore[arg-type]


def expect_error(harness: OciHarness, respond: Respond) -> SourceError:
    with pytest.raises(SourceError) as caught:
        fetch_tags(harness, respond)
    return caught.value


def page(tags: object, link: str = "", **extra: object) -> Response:
    headers = (("Content-Type", "application/json"), *((("Link", link),) if link else ()))
    return Response(headers=headers, body=json.dumps({"name": NAME, "tags": tags, **extra}).encode())


def always(response: Response) -> Respond:
    return lambda host, path, headers: response


def paged(tags: list[str], size: int, link_format: str) -> Respond:
    """Serve `size` tags per page. `link_format` is the Link header, with a `{path}` placeholder."""

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        last = parse_qs(path.partition("?")[2]).get("last", [""])[0]
        begin = tags.index(last) + 1 if last else 0
        batch = tags[begin : begin + size]
        has_more = begin + size < len(tags)
        return page(batch, link_format.format(path=f"{LIST}?n={size}&last={batch[-1]}") if has_more else "")

    return respond


@pytest.mark.parametrize(
    "link_format",
    [
        '<{path}>; rel="next"',
        f'<https://{HOST}{{path}}>; rel="next"',
        f"<https://{HOST}:443{{path}}>;rel=next",
        "<{path}>",
        '</v2/other>; rel="prev", <{path}>; rel="next"',
    ],
    ids=["relative", "absolute", "with a port", "bare", "among others"],
)
def test_pagination_follows_link_header(harness: OciHarness, link_format: str) -> None:
    tags = [f"1.0.{number}" for number in range(7)]
    assert fetch_tags(harness, paged(tags, 3, link_format)).tags == tuple(tags)
    assert len(harness.list_requests(LIST)) == 3


def test_ten_thousand_tags_are_read(harness: OciHarness) -> None:
    tags = [f"1.{number // 100}.{number % 100}" for number in range(10_000)]
    listing = fetch_tags(harness, paged(tags, 1000, '<{path}>; rel="next"'))
    assert len(listing.versions) == 10_000
    assert listing.versions[Version(1, 99, 99)] == ("1.99.99",)


def test_pagination_reuses_repository_token(harness: OciHarness) -> None:
    tags = [f"1.0.{number}" for number in range(4)]
    gate = TokenGate(behind=paged(tags, 2, '<{path}>; rel="next"'), realm=f"https://{HOST}/token")
    assert fetch_tags(harness, gate.respond, credentials=make_credentials()).tags == tuple(tags)
    assert harness.authorizations_by_host() == {HOST: {basic(), "Bearer token-0"}}


@pytest.mark.parametrize(
    "link",
    [
        f'<https://{OTHER_HOST}{LIST}?last=x>; rel="next"',
        f'<https://{HOST}:8443{LIST}?last=x>; rel="next"',
        f'<http://{HOST}{LIST}?last=x>; rel="next"',
        f'<//{OTHER_HOST}{LIST}>; rel="next"',
        f'<https://user:pw@{HOST}{LIST}?last=x>; rel="next"',
        '<file:///etc/passwd>; rel="next"',
    ],
)
def test_cross_origin_link_is_rejected(harness: OciHarness, link: str) -> None:
    error = expect_error(harness, always(page(["1.0.0"], link)))
    assert (type(error), error.code) == (BadAnswerError, "link-elsewhere")
    assert "pw" not in error.message
    assert len(harness.list_requests()) == 1


def test_pagination_loop_is_rejected(harness: OciHarness) -> None:
    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        other = "a" if "last=b" in path else "b"
        return page(["1.0.0"], f'<{LIST}?last={other}>; rel="next"')

    error = expect_error(harness, respond)
    assert (type(error), error.code) == (BadAnswerError, "link-loop")
    assert len(harness.list_requests()) == 3


def test_page_limit_applies(harness: OciHarness, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pages, "MAX_PAGES", 5)
    number = iter(range(1_000_000))
    error = expect_error(harness, lambda host, path, headers: page([], f"<{LIST}?last={next(number)}>"))
    assert (type(error), error.code) == (BadAnswerError, "too-many-pages")
    assert len(harness.list_requests()) == 5


def test_pagination_times_out(harness: OciHarness, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pages, "MAX_SECONDS", 0.0)
    error = expect_error(harness, always(page([])))
    assert (type(error), error.code) == (NoAnswerError, "timeout")


@pytest.mark.parametrize("body", [b'{"tags": null}', b"{}", b'{"tags": []}'])
def test_empty_tag_list_means_not_found(harness: OciHarness, body: bytes) -> None:
    listing = fetch_tags(harness, always(Response(headers=(("Content-Type", "application/json"),), body=body)))
    assert (listing.tags, dict(listing.versions)) == ((), {})
    result = harness.query()
    assert result.outcome is Outcome.NOT_THERE
    assert f"{HOST}/{NAME}" in result.detail
    assert "no tags" in result.detail


@pytest.mark.parametrize("body", [b"", b"[]", b"<html>", b'{"tags": {}}', b'{"tags": [1]}'])
def test_malformed_tag_list_is_rejected(harness: OciHarness, body: bytes) -> None:
    error = expect_error(harness, always(Response(headers=(("Content-Type", "application/json"),), body=body)))
    assert (type(error), error.code) == (BadAnswerError, "unusable-json")


@pytest.mark.parametrize(
    "response",
    [
        Response.from_status(404),
        Response.from_json({"errors": []}, status=404),
        error_response(404, "NAME_UNKNOWN"),
        error_response(404, "NAME_INVALID"),
        error_response(400, "NAME_INVALID"),
        error_response(403, "DENIED", "NAME_UNKNOWN"),
    ],
    ids=["bare 404", "404 without errors", "NAME_UNKNOWN", "NAME_INVALID", "400 NAME_INVALID", "403 NAME_UNKNOWN"],
)
def test_missing_repository_is_not_found(harness: OciHarness, response: Response) -> None:
    assert type(expect_error(harness, always(response))) is NotThereError
    assert harness.query().outcome is Outcome.NOT_THERE


@pytest.mark.parametrize(
    ("response", "kind", "code"),
    [
        (error_response(404, "UNSUPPORTED"), BadAnswerError, "http-status"),
        (error_response(403, "DENIED"), NoAnswerError, "credentials-required"),
        (Response.from_status(403), NoAnswerError, "credentials-required"),
        (
            error_response(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"'),
            NoAnswerError,
            "credentials-required",
        ),
        (Response.from_status(401), NoAnswerError, "authentication-unknown"),
        (error_response(500, "UNKNOWN"), NoAnswerError, "http-status"),
        (error_response(429, "TOOMANYREQUESTS"), NoAnswerError, "http-status"),
        (Response.from_status(418), BadAnswerError, "http-status"),
        (Response.from_status(204), NoAnswerError, "http-status"),
    ],
)
def test_other_errors_do_not_mean_not_found(
    harness: OciHarness, response: Response, kind: type[SourceError], code: str
) -> None:
    error = expect_error(harness, always(response))
    assert (type(error), error.code) == (kind, code)
    result = harness.query()
    assert result.outcome is Outcome.NO_ANSWER
    assert [problem.code for problem in result.problems] == [code]


def test_error_includes_registry_message(harness: OciHarness) -> None:
    assert "UNSUPPORTED: says unsupported" in expect_error(harness, always(error_response(404, "UNSUPPORTED"))).message


def test_rejected_credentials_have_own_code(harness: OciHarness) -> None:
    harness.server.serve(always(error_response(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"')))
    result = harness.query(credentials=make_credentials())
    (problem,) = result.problems
    assert problem.code == "credentials-rejected"
    assert f"“repository:{NAME}:pull”" in problem.message
    assert "the tests' configuration" in problem.hint


TAGS = ["1.0.0", "v1.0.0", "1.0.0_build.5", "latest", f"sha256-{'0' * 64}.sig", "1.0", "2.0"]


def make_tagged_repo(*tags: str) -> MemoryRepository:
    repo = MemoryRepository()
    for tag in tags:
        repo.provider(tag)
    return repo


@pytest.mark.parametrize(
    ("version", "outcome", "code"),
    [
        ("1.0.0", Outcome.ANSWERED, "oci-tags-alike"),
        ("1.0.0+build.5", Outcome.ANSWERED, ""),
        ("2.0.0", Outcome.NO_ANSWER, "oci-tag-missing"),
        ("3.0.0", Outcome.NOT_THERE, ""),
    ],
)
def test_tags_map_to_versions_like_opentofu(harness: OciHarness, version: str, outcome: Outcome, code: str) -> None:
    harness.server.serve(ScriptedRegistry({NAME: make_tagged_repo(*TAGS)}).respond)
    result = harness.query(version=Version.parse(version))
    assert result.outcome is outcome
    assert [problem.code for problem in result.problems] == ([code] if code else [])


def test_build_metadata_tag_uses_underscore(harness: OciHarness) -> None:
    harness.server.serve(ScriptedRegistry({NAME: make_tagged_repo("1.0.0_build.5")}).respond)
    result = harness.query(version=Version.parse("1.0.0+build.5"))
    assert {chain.tag for chain in result.chains} == {"1.0.0_build.5"}
    assert f"HEAD /v2/{NAME}/manifests/1.0.0_build.5" in harness.list_requests()


def fetch_repositories(harness: OciHarness, respond: Respond) -> tuple[str, ...]:
    harness.server.serve(respond)

    async def work(registries: OciClient) -> tuple[str, ...]:
        return await list_repositories(registries, HOST)

    return harness.run(work, credentials=make_credentials())


def test_catalog_is_paginated(harness: OciHarness) -> None:
    names = [f"team/{number}" for number in range(5)]

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        begin = int(parse_qs(path.partition("?")[2]).get("at", ["0"])[0])
        link = f'</v2/_catalog?at={begin + 2}>; rel="next"' if begin + 2 < len(names) else ""
        body = json.dumps({"repositories": names[begin : begin + 2]}).encode()
        return Response(headers=(("Content-Type", "application/json"), ("Link", link)), body=body)

    assert fetch_repositories(harness, respond) == tuple(names)


def test_catalog_token_has_catalog_scope(harness: OciHarness) -> None:
    gate = TokenGate(behind=always(Response.from_json({"repositories": ["a"]})), realm=f"https://{HOST}/token")
    assert fetch_repositories(harness, gate.respond) == ("a",)
    assert [scope for _, scope in gate.issued] == ["registry:catalog:*"]


@pytest.mark.parametrize(
    "response", [Response.from_status(404), error_response(405, "UNSUPPORTED"), Response.from_status(501)]
)
def test_unsupported_catalog_is_reported(harness: OciHarness, response: Response) -> None:
    with pytest.raises(NotThereError, match="/v2/_catalog"):
        fetch_repositories(harness, always(response))


@pytest.mark.parametrize(
    ("response", "code"),
    [
        (error_response(403, "DENIED"), "credentials-required"),
        (error_response(401, "UNAUTHORIZED", WWW_Authenticate='Basic realm="r"'), "credentials-rejected"),
        (Response.from_status(503), "http-status"),
    ],
)
def test_catalog_failure_does_not_mean_not_found(harness: OciHarness, response: Response, code: str) -> None:
    with pytest.raises(NoAnswerError) as caught:
        fetch_repositories(harness, always(response))
    assert caught.value.code == code


@pytest.mark.parametrize(
    ("names", "reason"),
    [
        (UriTemplate.parse("{hostname}/{type}"), "depends on the provider"),
        (
            parse_template(f"{HOST}/${{hostname}}/${{namespace}}/%{{if true}}${{type}}%{{endif}}", include=()),
            "cannot expand",
        ),
    ],
    ids=["each provider has its own", "the template is not understood"],
)
def test_catalog_is_not_queried_without_fixed_host(harness: OciHarness, names: RepositoryNames, reason: str) -> None:
    async def work(registries: OciClient) -> object:
        return await list_matching_repositories(registries, names)

    with pytest.raises(NotThereError, match=reason):
        harness.run(work)
    assert harness.list_requests() == []


def test_malformed_catalog_is_rejected(harness: OciHarness) -> None:
    with pytest.raises(BadAnswerError):
        fetch_repositories(harness, always(Response.from_json({"repositories": "all"})))
