"""Classifying module sources by kind and pinning, and redacting their secrets."""

from builders.tables import table

from lockwarden.core.review.modules.model.pinning import (
    Pinning,
    SourceClassification,
    classify_invalid_source,
    classify_module_source,
    classify_unknown_source,
)
from lockwarden.core.review.modules.model.sources import parse_module_source
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.urls.source_redaction import redact_source

COMMIT = "0123456789abcdef0123456789abcdef01234567"
SHA = "ab" * 32
IMMUTABLE, NAMED, FLOATING, LOCAL, REFUSED = (
    Pinning.IMMUTABLE,
    Pinning.NAMED,
    Pinning.FLOATING,
    Pinning.LOCAL,
    Pinning.REFUSED,
)


def classify(text: str, version: str | None = None) -> SourceClassification:
    try:
        return classify_module_source(parse_module_source(text, versioned=version is not None), version or "")
    except ModuleSourceError as error:
        return classify_invalid_source(error)


SOURCES = [
    # Local paths are always valid.
    ("./modules/vpc", "local", LOCAL),
    ("../common//vpc/", "local", LOCAL),
    (".\\modules\\vpc", "local", LOCAL),
    ("..\\shared", "local", LOCAL),
    ("./a/../../b", "local", LOCAL),
    # Registry addresses have three or four parts.
    ("acme/vpc/aws", "registry", FLOATING),
    ("Acme/VPC-2_x/aws//modules/child", "registry", FLOATING),
    ("registry.example.test/acme/vpc/aws", "registry", FLOATING),
    ("registry.example.test:8443/acme/vpc/aws", "registry", FLOATING),
    ("acme/vpc", "", REFUSED),
    ("acme/vpc/AWS", "", REFUSED),
    ("-acme/vpc/aws", "", REFUSED),
    ("acme_/vpc/aws", "", REFUSED),
    (f"{'a' * 65}/vpc/aws", "", REFUSED),
    ("xn--bcher-kva.example/acme/vpc/aws", "", REFUSED),
    ("localhost/acme/vpc/aws", "", REFUSED),
    ("acme/vpc/aws?ref=v1", "", REFUSED),
    ("acme/vpc/aws//../up", "", REFUSED),
    ("acme/vpc/aws//..", "", REFUSED),
    ("registry.example.test:port/acme/vpc/aws", "", REFUSED),
    # Git.
    ("git::https://example.test/vpc.git", "git", FLOATING),
    ("git::https://example.test/vpc.git?ref=main", "git", FLOATING),
    ("git::https://example.test/vpc.git?ref=v1.2.0", "git", NAMED),
    ("git::https://example.test/vpc.git?ref=vpc/v1.2.0-rc.1", "git", NAMED),
    ("git::https://example.test/vpc.git?ref=release-1.2", "git", FLOATING),
    ("git::https://example.test/vpc.git?ref=refs/tags/stable", "git", NAMED),
    ("git::https://example.test/vpc.git?ref=refs/heads/v1", "git", FLOATING),
    (f"git::https://example.test/vpc.git?ref={'v1.' * 100}0", "git", FLOATING),
    ("git::https://example.test/vpc.git?ref=0123abc", "git", NAMED),
    (f"git::https://example.test/vpc.git?ref={COMMIT}", "git", IMMUTABLE),
    (f"git::https://example.test/vpc.git?ref={COMMIT.upper()}&depth=0", "git", IMMUTABLE),
    (f"git::https://example.test/vpc.git?ref={COMMIT}&depth=1", "git", REFUSED),
    (f"git::https://example.test/vpc.git?ref={COMMIT}{COMMIT[:24]}", "git", FLOATING),
    (f"git::https://example.test/vpc.git?ref=main&ref={COMMIT}", "git", FLOATING),
    (f"git::https://example.test/vpc.git?ref=%6dain&ref={COMMIT}", "git", FLOATING),
    (f"git::https://example.test/vpc.git?ref={COMMIT};x", "git", FLOATING),
    (f"git::https://example.test/vpc.git?ref=%zz{COMMIT}", "git", FLOATING),
    (f"git::https://example.test/vpc.git#?ref={COMMIT}", "git", FLOATING),
    (f"git::https://example.test/vpc.git?ref={COMMIT}#main", "git", IMMUTABLE),
    (f"git::https://example.test/vpc.git//modules/child?ref={COMMIT}", "git", IMMUTABLE),
    ("git::ssh://git@example.test/vpc.git?ref=v1.2.0", "git", NAMED),
    ("git::https://example.test/vpc.git//../up", "", REFUSED),
    # Shorthands.
    ("github.com/acme/vpc", "git", FLOATING),
    ("github.com/acme/vpc.git//child?ref=v1.2.0", "git", NAMED),
    (f"github.com/acme/vpc/child?ref={COMMIT}", "git", IMMUTABLE),
    (f"github.com/acme/vpc#x?ref={COMMIT}", "git", FLOATING),
    ("github.com/acme", "", REFUSED),
    ("github.com/acme/vpc/..", "", REFUSED),
    ("git@github.com:acme/vpc.git", "git", FLOATING),
    (f"git@github.com:acme/vpc.git?ref={COMMIT}", "git", IMMUTABLE),
    ("git@github.com:acme/vpc.git?", "git", FLOATING),
    ("hg@example.test:acme/vpc", "", REFUSED),
    ("git@exa mple.test:acme/vpc", "", REFUSED),
    ("bitbucket.org/acme/vpc?ref=v1.2.0", "git", NAMED),
    ("www.googleapis.com/storage/v1/bucket/vpc.zip", "gcs", FLOATING),
    ("www.googleapis.com/storage/v1", "", REFUSED),
    ("s3-eu-west-1.amazonaws.com/bucket/vpc.zip", "s3", FLOATING),
    ("bucket.s3-eu-west-1.amazonaws.com/vpc.zip", "s3", FLOATING),
    (f"bucket.s3.eu-west-1.amazonaws.com/vpc.zip?checksum=sha256:{SHA}", "s3", IMMUTABLE),
    ("a.b.c.d.e.amazonaws.com/vpc.zip", "", REFUSED),
    ("/srv/modules/vpc", "file", FLOATING),
    (f"file:///srv/vpc.zip?checksum={SHA}", "file", IMMUTABLE),
    # Mercurial uses `rev` and ignores `ref`.
    ("hg::https://example.test/vpc", "hg", FLOATING),
    (f"hg::https://example.test/vpc?ref={COMMIT}", "hg", FLOATING),
    (f"hg::https://example.test/vpc?rev={COMMIT}", "hg", IMMUTABLE),
    ("hg::https://example.test/vpc?rev=1.2.0", "hg", NAMED),
    ("hg::https://example.test/vpc?rev=default", "hg", FLOATING),
    # Archives and HTTP URLs.
    ("https://example.test/vpc.zip", "http", FLOATING),
    ("https://example.test/vpc", "http", FLOATING),
    (f"https://example.test/vpc.zip?checksum=sha256:{SHA}", "http", IMMUTABLE),
    (f"https://example.test/vpc.tgz//child?checksum=sha512:{SHA}{SHA}", "http", IMMUTABLE),
    (f"https://example.test/vpc?archive=tar.gz&checksum={SHA}", "http", IMMUTABLE),
    (f"https://example.test/vpc.zip?archive=false&checksum={SHA}", "http", REFUSED),
    (f"https://example.test/vpc?checksum={SHA}", "http", REFUSED),
    (f"https://example.test/vpc.zip?checksum=md5:{'0' * 32}", "http", NAMED),
    (f"https://example.test/vpc.zip?checksum={'0' * 40}", "http", NAMED),
    ("https://example.test/vpc.zip?checksum=file:https://example.test/sums", "http", FLOATING),
    ("https://example.test/vpc.zip?checksum=sha256:12", "http", REFUSED),
    ("https://example.test/vpc.zip?checksum=12", "http", REFUSED),
    ("gcs::https://www.googleapis.com/storage/v1/bucket/vpc", "gcs", FLOATING),
    # OCI.
    ("oci://example.test/mods/vpc", "oci", FLOATING),
    ("oci://example.test/mods/vpc?tag=latest", "oci", FLOATING),
    ("oci://example.test/mods/vpc//child?tag=1.2.0", "oci", NAMED),
    (f"oci://example.test:5000/mods/vpc?digest=sha256:{SHA}", "oci", IMMUTABLE),
    (f"oci://example.test/mods/vpc?digest=sha256:{SHA.upper()}", "oci", REFUSED),
    ("oci://example.test/mods/vpc?digest=", "oci", REFUSED),
    ("oci://example.test/mods/vpc?tag=", "oci", REFUSED),
    ("oci://example.test/mods/vpc?tag=a&tag=b", "oci", REFUSED),
    ("oci://example.test/mods/vpc?tag=a/b", "oci", REFUSED),
    (f"oci://example.test/mods/vpc?tag=a&digest=sha256:{SHA}", "oci", REFUSED),
    ("oci://example.test/mods/vpc?ref=a&b=c", "oci", REFUSED),
    ("oci://example.test/mods/vpc:1.2.0", "oci", REFUSED),
    (f"oci://example.test/mods/vpc@sha256:{SHA}", "oci", REFUSED),
    ("oci://example.test/Mods/vpc", "oci", REFUSED),
    ("oci://example.test/mods/vpc.zip", "oci", REFUSED),
    ("oci://example.test/mods/vpc.zip?archive=false", "oci", FLOATING),
    ("oci::https://example.test/mods/vpc", "oci", REFUSED),
    # Unsupported schemes and malformed input.
    ("ftp://example.test/vpc", "", REFUSED),
    ("localhost:5000/acme/vpc/aws", "", REFUSED),
    ("modules", "", REFUSED),
    ("", "", REFUSED),
    ("https://exa mple.test/vpc", "", REFUSED),
    ("https://example.test:port/vpc", "", REFUSED),
    ("https://example.test/%zz", "", REFUSED),
    ("https://example.test/\x00", "", REFUSED),
    (":", "", REFUSED),
    (f"https://example.test/{'a' * 10_000}", "", REFUSED),
    ("a:b/c", "", REFUSED),
    ("\ud800", "", REFUSED),
    ("https://example.test/\ud800.zip?\ud800=\ud800", "http", FLOATING),
    ("1:b/c", "", REFUSED),
    ("git::/srv/vpc", "git", FLOATING),
    ("git::///srv/vpc", "", REFUSED),
]


@table(("text", "kind", "pinning"), SOURCES, ids=[ascii(text[:80]) for text, _, _ in SOURCES])
def test_source_kind_and_pinning(text: str, kind: str, pinning: Pinning) -> None:
    result = classify(text)
    assert (result.kind, result.pinning) == (kind, pinning), result.reason
    assert result.reason


@table(
    ("version", "pinning"),
    [
        ("1.2.0", NAMED),
        ("= v1.2.0", NAMED),
        (">= 1.0, 1.2.0-rc.1+b", NAMED),
        ("~> 1.2", FLOATING),
        (">= 1.0, < 2.0", FLOATING),
        ("!= 1.2.0", FLOATING),
        (" ", FLOATING),
        ("one", REFUSED),
        ("1.0,", REFUSED),
        ("1." * 1000 + "0", REFUSED),
    ],
)
def test_exact_version_is_named_and_range_is_floating(version: str, pinning: Pinning) -> None:
    assert classify("acme/vpc/aws", version).pinning is pinning


@table(
    "text", ["./vpc", "github.com/acme/vpc", "github.com/acme/vpc/aws/x", "oci://example.test/mods/vpc", "a.b/vpc/aws"]
)
def test_version_requires_registry_source(text: str) -> None:
    assert classify(text, "1.2.0").pinning is REFUSED


@table(
    ("text", "unverifiable"),
    [
        ("http://example.test/vpc.zip", True),
        (f"git::http://example.test/vpc.git?ref={COMMIT}", True),
        ("git::git://example.test/vpc.git", True),
        ("git::ext::sh -c id", True),
        ("git::file:///srv/vpc", True),
        ("/srv/vpc", True),
        ("file:///srv/vpc.zip", True),
        ("git::https://example.test/vpc.git", False),
        ("git@github.com:acme/vpc.git", False),
        ("https://example.test/vpc.zip", False),
        ("oci://example.test/mods/vpc", False),
        ("acme/vpc/aws", False),
    ],
)
def test_unverifiable_transport_is_detected(text: str, unverifiable: bool) -> None:
    assert bool(classify(text).unverifiable_transport) is unverifiable


@table(
    ("text", "description"),
    [
        ("git::https://ada:s3cret@example.test/vpc.git", "a user name or password"),
        ("git::https://s3cret@example.test/vpc.git", "a user name or password"),
        ("git::ssh://git:s3cret@example.test/vpc.git", "a user name or password"),
        ("git::ssh://git@example.test/vpc.git?sshkey=s3cret", "“sshkey”"),
        ("https://example.test/vpc.zip?X-Amz-Signature=s3cret&X-Amz-Date=1", "“X-Amz-Signature”"),
        ("https://example.test/vpc.zip?sig=s3cret", "“sig”"),
        ("s3::https://s3.amazonaws.com/b/vpc.zip?aws_access_key_secret=s3cret", "“aws_access_key_secret”"),
    ],
)
def test_secret_in_source_is_detected_and_redacted(text: str, description: str) -> None:
    result = classify(text)
    assert result.secrets == (description,)
    assert "s3cret" not in f"{result}{redact_source(text)}"


def test_non_constant_source_is_unknown() -> None:
    assert classify_unknown_source("it is computed").pinning is Pinning.UNKNOWN


def test_ssh_user_and_harmless_parameters_are_not_secrets() -> None:
    assert classify("git::ssh://git@example.test/vpc.git?sshkey=").secrets == ()
    assert classify("https://example.test/vpc.zip?author=ada").secrets == ()


@table(
    ("text", "redacted"),
    [
        ("acme/vpc/aws", "acme/vpc/aws"),
        ("./a@b:c@d", "./a@b:c@d"),
        ("a/b@c", "a/b@c"),
        ("git@github.com:acme/vpc?ref=v1", "git@github.com:acme/vpc?ref=v1"),
        ("git::git@github.com:acme/vpc", "git::git@github.com:acme/vpc"),
        ("git::ssh://git@example.test/vpc", "git::ssh://git@example.test/vpc"),
        ("git::ssh://git:pw@example.test/vpc", "git::ssh://(secret)@example.test/vpc"),
        ("git::https://ada:pw@example.test:8443/vpc@2", "git::https://(secret)@example.test:8443/vpc@2"),
        ("https://ada:p/w@example.test/vpc", "https://(secret)@example.test/vpc"),
        ("https://ada:p?w@example.test/vpc", "https://(secret)@example.test/vpc"),
        ("https://ada:p#w@example.test/vpc", "https://(secret)@example.test/vpc"),
        ("htps:/ada:pw@example.test/vpc", "(secret)@example.test/vpc"),
        ("ada:pw@example.test:vpc", "(secret)@example.test:vpc"),
        ("git::ada@example.test:vpc", "git::(secret)@example.test:vpc"),
        ("oci://example.test/vpc@sha256:12", "oci://example.test/vpc@sha256:12"),
        ("https://example.test/vpc.zip?a=b&c&token=d&e=#f", "https://example.test/vpc.zip?a=…&…&token=(secret)&e=#…"),
        ("https://example.test/vpc.zip?&ref=a&ref=b@c", "https://example.test/vpc.zip?&ref=a&ref=…"),
        (
            "https://e.test/v.zip?checksum=file:https://a:b@e.test/s",
            "https://e.test/v.zip?checksum=file:https://(secret)@e.test/s",
        ),
        ("https://example.test/vpc?a=b@c", "https://example.test/vpc?a=…"),
    ],
)
def test_redact_source(text: str, redacted: str) -> None:
    assert redact_source(text) == redacted


def test_long_source_is_truncated() -> None:
    redacted = redact_source(f"https://example.test/{'a/' * 5_000}")
    assert len(redacted) < 600
    assert redacted.endswith("… (10021 characters)")
