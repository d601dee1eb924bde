"""Property tests for parsing, pinning and redacting module sources."""

from builders.module_calls import extract_module_calls
from hypothesis import example, given
from hypothesis import strategies as st

from lockwarden.core.review.modules.model.installed import parse_module_manifest
from lockwarden.core.review.modules.model.pinning import Pinning, classify_module_source
from lockwarden.core.review.modules.model.resolution import (
    GitRepository,
    build_archive_request,
    build_git_request,
    find_ref_commit,
    pin_git_source,
)
from lockwarden.core.review.modules.model.sources import Getter, RemoteSource, parse_module_source
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import SourceFile, UnreadableProblem
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.urls.source_redaction import redact_source

SECRET = "s3cretPassw0rd"
PARTS = st.sampled_from(
    (
        *("git::", "hg::", "oci://", "https://", "http://", "ssh://", "git@", "file://", "s3::", "x::", "://", "::"),
        *("example.test", "github.com/", "bitbucket.org/", ".amazonaws.com/", ".googleapis.com/", "localhost", "[::1]"),
        *("/", "//", "?", "#", "&", ";", ":", "@", "=", "..", ".", "\\", "%zz", "%41", " ", "\0", "\n", "ü", "\ud800"),
        *("a/b/c", "vpc.git", "v.zip", "ref", "tag", "digest", "checksum", "archive", "latest", "sha256:", "0" * 40),
    )
)
TEXTS = st.one_of(st.text(max_size=60), st.lists(PARTS, max_size=12).map("".join))


@given(TEXTS, st.booleans(), st.text(max_size=20))
@example("git::https://example.test/v?ref=" + "0" * 40, False, "")
def test_random_source_parses_or_raises_source_error(text: str, versioned: bool, version: str) -> None:
    redacted = redact_source(text)
    assert len(redacted) < 600
    try:
        source = parse_module_source(text, versioned=versioned)
    except ModuleSourceError:
        return
    classification = classify_module_source(source, version)
    assert classification.reason
    assert classification.pinning is not Pinning.UNKNOWN
    if isinstance(source, RemoteSource) and source.getter in {Getter.HTTP, Getter.HTTPS}:
        build_archive_request(source, text)
    if isinstance(source, RemoteSource) and source.getter is Getter.GIT:
        request = build_git_request(source)
        if isinstance(request, GitRepository):
            find_ref_commit(b"", request.ref)
            assert request.url.startswith(("https://", "ssh://"))
            assert request.url.isprintable()
            assert_pinned(text, source, pin_git_source(text, "f" * 40))


def assert_pinned(text: str, source: RemoteSource, pinned: str) -> None:
    """Assert that the pinned source has the same host and path, and refers to the commit."""
    assert bool(pinned) is ("#" not in text)
    if pinned:
        again = parse_module_source(pinned)
        assert isinstance(again, RemoteSource)
        assert again.url.first("ref") == "f" * 40
        assert (again.url.host, again.url.path) == (source.url.host, source.url.path)


@given(
    st.sampled_from(("", "git::", "hg::")),
    st.sampled_from(("https", "http", "ssh", "oci", "ftp")),
    st.sampled_from(("ada:{}", "{}", "ada:a/{}", "ada:a?{}", "ada:a#{}", "ada:{}@x", "ada:a@{}")),
    TEXTS,
)
def test_userinfo_secret_is_redacted(getter: str, scheme: str, user: str, rest: str) -> None:
    secret_user = user.format(SECRET)
    if scheme == "ssh" and ":" not in secret_user:
        return  # a bare SSH user name is not a secret
    assert SECRET not in redact_source(f"{getter}{scheme}://{secret_user}@example.test/{rest}")


@given(TEXTS.filter(lambda text: "?" not in text and "#" not in text), st.sampled_from(("token", "sshkey", "x", "sig")))
def test_secret_query_argument_is_redacted(text: str, name: str) -> None:
    assert SECRET not in redact_source(f"{text}?ref=v1&{name}={SECRET}&tag=x")


@given(st.text(max_size=80))
def test_trailing_text_never_hides_module_call(text: str) -> None:
    try:
        body = parse_native_body(f'module "m" {{\n  source = "./a"\n}}\n{text}')
    except UnreadableProblem:
        return
    assert extract_module_calls([SourceFile(path="main.tf", body=body)])[0].line == 2


@given(st.binary(max_size=80))
def test_random_manifest_parses_or_raises_body_error(data: bytes) -> None:
    try:
        installed = parse_module_manifest(data)
    except BodyError:
        return
    assert parse_module_manifest(data) == installed
