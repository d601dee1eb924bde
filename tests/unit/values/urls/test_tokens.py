"""A path segment that could be a token is hidden, unless a protocol defines it."""

import base64
import random

import pytest

from lockwarden.core.audit.source_selection.source_specs import build_mirror_spec, name_sources
from lockwarden.core.sources.http.server_messages import extract_server_message
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.urls.mirror_locations import oci_mirror_location
from lockwarden.core.values.urls.parsing import format_mirror_url, redact_url
from lockwarden.core.values.urls.source_redaction import redact_committed_source, redact_source

HOST = "https://files.example.test"
HEX = "0123456789abcdef" * 4
TOKENS = [
    "eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJkdW1teSJ9.ZHVtbXk",
    "550e8400-e29b-41d4-a716-446655440000",
    HEX[:32],
    "x7Kq2mZ9",
    "abcdefghijklmnop",
    "pat_abcdefghijklmnopqrstuvwxyz",
    "user:s3cr3t",
    "key=abcd",
    "read-Token",
    "token-kfjqhd",
    "QKZVHWXMTRPB",
]


@pytest.mark.parametrize("token", TOKENS)
@pytest.mark.parametrize(
    "path",
    [
        "/{}",
        "/{}/net.zip",
        "/dl/{}/terraform-provider-widget_1.0.0_linux_amd64.zip",
        "/{}/registry.terraform.io/acme/widget/index.json",
        "/{}/v1/providers/acme/widget/versions",
        "/{}/v1/modules/acme/net/aws/1.0.0/download",
    ],
)
def test_token_is_hidden(token: str, path: str) -> None:
    url, hidden = HOST + path.format(token), HOST + path.format("REDACTED")
    assert redact_url(url) == redact_source(url) == hidden
    message = f'{{"error": "{url} (or {path.format(token)}) expired"}}'
    assert extract_server_message(message.encode()) == f"{hidden} (or {path.format('REDACTED')}) expired"


def test_random_tokens_are_hidden() -> None:
    generator = random.Random(1)
    for size in 12, 15, 24, 48:
        for _ in range(250):
            data = generator.randbytes(size)
            for token in data.hex(), base64.urlsafe_b64encode(data).decode():
                assert redact_url(f"{HOST}/{token}/net.zip") == f"{HOST}/REDACTED/net.zip"


@pytest.mark.parametrize(
    "url",
    [
        f"{HOST}/x7Kq2mZ/.well-known/terraform.json",
        f"{HOST}/v1/providers/0x4c6565/opentelekomcloud/1.0.0-beta.20250101120000/download/linux/amd64",
        f"{HOST}/api/registry/v1/modules/GoogleCloudPlatform2/k8s2s3x9/aws/versions",
        f"{HOST}/artifactory/api/terraform/tf-remote1/providers/registry.terraform.io/0x4c6565/widget/1.0.0.json",
        f"{HOST}/v2/0x4c6565/widget/blobs/sha256:{HEX}",
        f"{HOST}/1.0.0/terraform-provider-opentelekomcloud_1.0.0_SHA256SUMS.72D7468F.sig",
        f"{HOST}/F5Networks/widget/releases/download/v1.0.0/SHA256SUMS",
        f"{HOST}/acme/net/archive/{HEX[:40]}.tar.gz",
        f"{HOST}/MyOrganization/AWSModules/eu-west-1/20240101/terraform-aws-route53-v1.2.0-rc1.zip",
        f"{HOST}/INFRASTRUCTURE/terraform-google-secret-manager/terraform-aws-elasticbeanstalk/secret-manager.git",
        "https://github.com/0x4c6565/F5Networks.git",
    ],
)
def test_names_and_protocol_paths_are_shown(url: str) -> None:
    assert redact_url(url) == redact_source(url) == url


@pytest.mark.parametrize(
    "source",
    [
        "./modules/x7Kq2mZ9",
        "/modules/x7Kq2mZ9",
        "git::ssh://git@git.example.test/x7Kq2mZ9.git",
        "s3::https://s3.amazonaws.com/modules-123456789012/net.zip",
        f"git::{HOST}/net.git//modules/x7Kq2mZ9?ref=x7Kq2mZ9",
    ],
)
def test_part_of_a_source_that_cannot_be_a_token_is_shown(source: str) -> None:
    assert redact_source(source) == source


def test_mirrors_that_differ_only_in_a_token_stay_distinct() -> None:
    assert format_mirror_url(f"{HOST}/x7Kq2mZ9/?key=1") == f"{HOST}/x7Kq2mZ9/"
    specs = [build_mirror_spec(f"{HOST}/{token}/") for token in TOKENS[:3]]
    sources = name_sources(specs)
    assert [source.location for source in sources] == [spec.location for spec in specs]
    assert {source.display_location for source in sources} == {f"{HOST}/REDACTED/"}
    assert len({source.id for source in sources}) == 3
    assert not any(token in source.id for source in sources for token in TOKENS)


def test_directory_of_a_mirror_is_shown() -> None:
    assert name_sources([build_mirror_spec("/tmp/x7Kq2mZ9")])[0].display_location == "/tmp/x7Kq2mZ9"


@pytest.mark.parametrize("login", ["ada:sesame", "ada:sesame/x", "sesame"])
def test_rejected_oci_mirror_reveals_no_password(login: str) -> None:
    with pytest.raises(InputError) as raised:
        oci_mirror_location(f"{login}@oci.example.test/{{namespace}}/{{type}}")
    assert "oci.example.test" in raised.value.message
    assert "sesame" not in raised.value.message


@pytest.mark.parametrize("host", ["notgithub.com", "files.github.com", "github.com.example.test"])
def test_host_that_resembles_a_public_one_is_redacted(host: str) -> None:
    assert redact_url(f"https://{host}/x7Kq2mZ9/net.zip") == f"https://{host}/REDACTED/net.zip"


def test_random_letters_rarely_pass_as_a_word() -> None:
    generator = random.Random(1)
    tokens = ["".join(generator.choices("abcdefghijklmnopqrstuvwxyz", k=20)) for _ in range(2000)]
    assert sum(token in redact_url(f"{HOST}/{token}/net.zip") for token in tokens) <= 2


def test_committed_source_keeps_its_path_but_not_its_password() -> None:
    redacted = redact_committed_source("git::https://ada:sesame@git.example.test/x7Kq2mZ9.git?sshkey=sesame")
    assert "/x7Kq2mZ9.git" in redacted
    assert "sesame" not in redacted
