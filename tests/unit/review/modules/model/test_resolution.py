"""Resolving Git refs and archive URLs, and building pinned sources."""

import pytest
from builders.tables import table

from lockwarden.core.review.modules.model.oci_sources import parse_oci_module_source
from lockwarden.core.review.modules.model.resolution import (
    ArchiveUrl,
    GitRepository,
    PageUrl,
    Unresolved,
    build_archive_request,
    build_git_request,
    build_module_request,
    build_page_request,
    find_ref_commit,
    list_candidate_refs,
    pin_archive_source,
    pin_git_source,
)
from lockwarden.core.review.modules.model.sources import RemoteSource, parse_module_source

A, B, C = ("a" * 40, "b" * 40, "c" * 40)
LISTING = (
    f"{A}\tHEAD\n{A}\trefs/heads/main\n{B}\trefs/heads/v1.0.0\n{C}\trefs/tags/v1.0.0\n{B}\trefs/tags/v1.0.0^{{}}\n"
    f"{C}\trefs/tags/plain\nno list\n{'d' * 41}\trefs/tags/odd\n{C}\trefs/heads/feature/x\n"
).encode()


@table(
    ("ref", "commit", "description"),
    [
        ("", A, "the default branch"),
        ("HEAD", A, "the default branch"),
        ("main", A, "branch main"),
        ("origin/main", A, "branch main"),
        ("feature/x", C, "branch feature/x"),
        ("v1.0.0", B, "tag v1.0.0, which takes precedence over branch v1.0.0"),
        ("plain", C, "tag plain"),
        ("tags/plain", C, "tag plain"),
        ("refs/tags/plain", C, "ref refs/tags/plain"),
    ],
)
def test_ref_resolves_as_in_fresh_clone(ref: str, commit: str, description: str) -> None:
    assert find_ref_commit(LISTING, ref) == (commit, description)


@table(
    ("ref", "absent"),
    [
        ("gone", True),
        ("odd", True),
        ("refs/tags/gone", True),
        ("0123abc", False),
        ("v1~2", False),
        ("refs/heads/main", False),
        ("refs/notes/x", False),
        ("heads/main", False),
    ],
)
def test_missing_ref_differs_from_ref_that_needs_clone(ref: str, absent: bool) -> None:
    result = find_ref_commit(LISTING, ref)
    assert isinstance(result, Unresolved)
    assert (result.absent, bool(result.hint)) == (absent, True)


def test_empty_repository_has_no_default_branch() -> None:
    result = find_ref_commit(b"", "")
    assert isinstance(result, Unresolved)
    assert (result.absent, result.reason) == (True, "the repository has no default branch")
    assert list_candidate_refs("a b") == ()


def remote(text: str) -> RemoteSource:
    source = parse_module_source(text)
    assert isinstance(source, RemoteSource)
    return source


@pytest.mark.parametrize(
    ("text", "url", "ref"),
    [
        ("github.com/acme/vpc//child?ref=v1", "https://github.com/acme/vpc.git", "v1"),
        ("git@example.test:acme/vpc.git", "ssh://git@example.test/acme/vpc.git", ""),
        ("git::https://example.test:8443/a%20b?depth=1", "https://example.test:8443/a%20b", ""),
    ],
)
def test_git_source_splits_into_url_and_ref(text: str, url: str, ref: str) -> None:
    assert build_git_request(remote(text)) == GitRepository(url, ref)


@table(
    "text",
    [
        "git::https://ada:s3cret@example.test/vpc",
        "git::https://s3cret@example.test/vpc",
        "git::ssh://git:s3cret@example.test/vpc",
        "git::ssh://git@example.test/vpc?sshkey=s3cret",
        "git::https://example.test/vpc?token=s3cret",
        "git::http://example.test/vpc",
        "git::git://example.test/vpc",
        "git::ext::sh -c id",
        "git::/srv/vpc",
        "git::https:///vpc",
        "git::ssh:vpc",
    ],
)
def test_git_request_requires_https_or_ssh_without_secrets(text: str) -> None:
    result = build_git_request(remote(text))
    assert isinstance(result, Unresolved)
    assert not result.absent
    assert "s3cret" not in result.reason + result.hint


@table(
    ("source", "pinned"),
    [
        ("github.com/acme/vpc", f"github.com/acme/vpc?ref={A}"),
        ("github.com/acme/vpc//x?a=b&%72ef=v1&depth=1", f"github.com/acme/vpc//x?a=b&ref={A}"),
        ("github.com/acme/vpc?ref=v1&ref=v2", f"github.com/acme/vpc?ref={A}"),
        ("github.com/acme/vpc#x", ""),
    ],
)
def test_pinning_git_source_replaces_ref(source: str, pinned: str) -> None:
    assert pin_git_source(source, A) == pinned
    assert not pinned or parse_module_source(pinned) != parse_module_source(source)


@pytest.mark.parametrize(
    ("text", "url", "kind"),
    [
        ("https://example.test/vpc.zip//child?checksum=md5:0&a=b%20c", "https://example.test/vpc.zip?a=b%20c", "zip"),
        ("http::https://example.test/vpc?archive=tgz", "https://example.test/vpc", "tgz"),
        ("https://example.test/vpc.tar.xz#x", "https://example.test/vpc.tar.xz", "tar.xz"),
    ],
)
def test_archive_url_omits_go_getter_parameters(text: str, url: str, kind: str) -> None:
    assert build_archive_request(remote(text), text) == ArchiveUrl(url, kind)


@pytest.mark.parametrize(
    "text", ["http://example.test/vpc.zip", "https:///vpc.zip", "https://ada:s3cret@example.test/vpc.zip"]
)
def test_archive_request_requires_https_without_password(text: str) -> None:
    result = build_archive_request(remote(text), text)
    assert isinstance(result, Unresolved)
    assert "s3cret" not in result.reason + result.hint


@pytest.mark.parametrize(
    ("source", "pinned"),
    [
        ("https://example.test/vpc.zip", "https://example.test/vpc.zip?checksum=sha256:1"),
        (
            "https://example.test/v//x?archive=zip&checksum=md5:0",
            "https://example.test/v//x?archive=zip&checksum=sha256:1",
        ),
        ("https://example.test/vpc.zip#x", ""),
    ],
)
def test_pinning_archive_sets_checksum(source: str, pinned: str) -> None:
    assert pin_archive_source(source, "sha256:1") == pinned


SHORT = A[:7]


@table(
    ("listing", "expected"),
    [
        (f"{A}\trefs/heads/main\n{B}\trefs/heads/x\n", A),
        (f"{B}\trefs/tags/v1\n{A}\trefs/tags/v1^{{}}\n", A),
        (f"{A}\trefs/tags/v1\n{B}\trefs/tags/v1^{{}}\n{B}\trefs/heads/{SHORT}\n", B),
        (f"{A}\trefs/heads/main\n{B}\trefs/heads/{SHORT}\n", A),
        (f"{A}\trefs/heads/main\n{B}\trefs/tags/{SHORT}\n", B),
        (f"{A}\trefs/heads/main\n{A}\trefs/heads/x\n", A),
    ],
)
def test_short_sha_precedence_is_tag_commit_branch(listing: str, expected: str) -> None:
    result = find_ref_commit(listing.encode(), SHORT)
    assert not isinstance(result, Unresolved)
    assert result[0] == expected


def test_unmatched_or_ambiguous_short_sha_is_unresolved() -> None:
    for listing in (f"{B}\trefs/heads/main\n", f"{A}\trefs/heads/main\n{A[:-1]}0\trefs/heads/x\n"):
        result = find_ref_commit(listing.encode(), SHORT)
        assert isinstance(result, Unresolved)
        assert not result.absent
        assert "full commit ID" in result.hint


@table(
    ("text", "expected"),
    [
        ("https://example.test/vpc", PageUrl("https://example.test/vpc?terraform-get=1")),
        ("https://example.test/vpc.zip?archive=false&a=b", PageUrl("https://example.test/vpc.zip?a=b&terraform-get=1")),
        ("https://example.test/vpc.zip", ArchiveUrl("https://example.test/vpc.zip", "zip")),
        ("git::https://example.test/vpc?ref=v1", GitRepository("https://example.test/vpc", "v1")),
    ],
)
def test_request_type_depends_on_source_kind(text: str, expected: object) -> None:
    assert build_module_request(remote(text), text) == expected
    oci = "oci://example.test/mods/vpc?tag=1.0.0"
    assert build_module_request(remote(oci), oci) == parse_oci_module_source(remote(oci))
    assert (
        parse_oci_module_source(remote(f"{oci}")).repository_source
        == parse_oci_module_source(remote("oci://example.test/mods/vpc//x?tag=2.0.0")).repository_source
    )


@table(
    ("text", "reason"),
    [
        ("s3::https://s3.amazonaws.com/bucket/vpc.zip", "S3 and GCS"),
        ("gcs::https://www.googleapis.com/storage/v1/bucket/vpc.zip", "S3 and GCS"),
        ("hg::https://example.test/vpc?rev=1", "Mercurial"),
        ("/srv/modules/vpc", "absolute path"),
        ("bitbucket.org/acme/vpc", "Bitbucket"),
    ],
)
def test_unsupported_source_is_unresolved_with_reason(text: str, reason: str) -> None:
    result = build_module_request(remote(text), text)
    assert isinstance(result, Unresolved)
    assert reason in result.reason
    assert (bool(result.hint), result.absent) == (True, False)


def test_page_request_with_password_is_rejected() -> None:
    assert isinstance(build_page_request(remote("https://ada:s3cret@example.test/vpc"), "x"), Unresolved)


def test_line_separator_in_a_tag_cannot_replace_another_tag() -> None:
    real, other = "a" * 40, "b" * 40
    listing = f"{real}\trefs/tags/v1\n{other}\trefs/tags/v1\u2028\n".encode()
    assert find_ref_commit(listing, "v1") == find_ref_commit(listing.partition(b"\n")[0], "v1")
