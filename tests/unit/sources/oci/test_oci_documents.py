"""Parsing OCI manifests, image configurations, tag lists and pagination links."""

import json
from typing import Any

import pytest
from builders.tables import table

from lockwarden.core.sources.oci.documents import MAX_ENTRIES, read_image, read_image_config, read_index
from lockwarden.core.sources.oci.error_responses import parse_registry_errors
from lockwarden.core.sources.oci.pagination import parse_next_link
from lockwarden.core.sources.oci.tags import MAX_TAGS, TagList
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

LAYER = {"mediaType": "archive/zip", "digest": "sha256:00", "size": 3}


def body(**members: Any) -> bytes:
    return json.dumps(members).encode()


def test_index_fields_are_parsed() -> None:
    entry = {**LAYER, "artifactType": "t", "platform": {"os": "linux", "architecture": "arm", "variant": "v7"}}
    index = read_index(body(mediaType="m", artifactType="a", manifests=[entry], annotations={"x": "y"}))
    (descriptor,) = index.manifests
    assert (index.media_type, index.artifact_type) == ("m", "a")
    assert (descriptor.media_type, descriptor.digest, descriptor.size, descriptor.artifact_type) == (
        "archive/zip",
        "sha256:00",
        3,
        "t",
    )
    assert descriptor.platform is not None
    assert (descriptor.platform.variant, descriptor.platform.platform) == ("v7", Platform("linux", "arm"))


@table(
    "platform",
    [
        {"os": "windows", "architecture": "amd64", "os.version": "10.0"},
        {"os": "", "architecture": "amd64"},
        {"os": "linux"},
        {"os": "li nux", "architecture": "amd64"},
        {"os": "linux", "architecture": "amd_64"},
    ],
)
def test_unsupported_platform_is_none(platform: dict[str, str]) -> None:
    (entry,) = read_index(body(manifests=[{**LAYER, "platform": platform}])).manifests
    assert entry.platform is not None
    assert entry.platform.platform is None


def test_missing_platform_is_none() -> None:
    assert read_index(body(manifests=[LAYER])).manifests[0].platform is None


def test_null_fields_are_empty() -> None:
    assert read_index(b'{"manifests":null,"artifactType":null}').manifests == ()
    image = read_image(b'{"config":null,"layers":null}')
    assert (image.config, image.layers) == (None, ())


def test_wrong_manifest_kind_is_rejected() -> None:
    with pytest.raises(BodyError, match="is an image manifest"):
        read_index(body(config=LAYER, layers=[LAYER]))
    with pytest.raises(BodyError, match="is an index manifest"):
        read_image(body(manifests=[LAYER]))


@pytest.mark.parametrize("size", [-1, 2**63])
def test_out_of_range_size_is_rejected(size: int) -> None:
    with pytest.raises(BodyError, match="bytes"):
        read_image(body(layers=[{**LAYER, "size": size}]))


@table(
    "document",
    [
        b"",
        b"[]",
        b"<html></html>",
        b'{"layers": {}}',
        body(layers=[LAYER] * (MAX_ENTRIES + 1)),
        body(layers=[{**LAYER, "mediaType": "x" * 5000}]),
        body(artifactType="x" * 5000),
        body(layers=[{**LAYER, "size": "3"}]),
    ],
)
def test_malformed_manifest_is_rejected(document: bytes) -> None:
    with pytest.raises(BodyError):
        read_image(document)


INVALID_DESCRIPTOR_FIELDS: list[dict[str, Any]] = [
    {"data": "e30"},
    {"annotations": []},
    {"annotations": {"x": ["y"]}},
    {"platform": {"os.features": "a"}},
    {"platform": {"variant": 7}},
]


@table(
    "fields",
    [
        {"schemaVersion": "2"},
        {"schemaVersion": 2.5},
        {"annotations": {"x": 5}},
        {"subject": []},
        *({"layers": [LAYER | fields], "manifests": [LAYER | fields]} for fields in INVALID_DESCRIPTOR_FIELDS),
    ],
)
def test_wrong_type_in_unused_field_is_rejected(fields: dict[str, Any]) -> None:
    # OpenTofu 1.12.6 rejects each of these because it decodes the whole document.
    for read, entries in ((read_image, "layers"), (read_index, "manifests")):
        with pytest.raises(BodyError):
            read(body(**{entries: [LAYER], **fields}))


def test_unknown_fields_are_ignored() -> None:
    extra = {"data": "e30=", "annotations": {"x": None}, "platform": {"os.features": [], "features": 5}, "other": 5}
    image = read_image(body(schemaVersion=None, layers=[{**LAYER, **extra}], blobs=5))
    assert image.layers[0].annotations == (("x", ""),)


def test_image_config_has_labels_and_diff_ids() -> None:
    config = read_image_config(
        body(
            os="linux",
            architecture="amd64",
            config={"Labels": {"a": "b", "number": 3}},
            rootfs={"type": "layers", "diff_ids": ["sha256:00"]},
        )
    )
    assert config.platform == Platform("linux", "amd64")
    assert (config.get_label("a"), config.get_label("number"), config.get_label("c")) == ("b", None, None)
    assert config.diff_ids == ("sha256:00",)


def test_empty_image_config() -> None:
    config = read_image_config(b"{}")
    assert (config.platform, config.labels, config.diff_ids) == (None, (), ())


def test_image_config_layer_limit() -> None:
    with pytest.raises(BodyError, match="limit"):
        read_image_config(body(rootfs={"diff_ids": ["x"] * (MAX_ENTRIES + 1)}))


@table(
    ("header", "target"),
    [
        ('</v2/a/tags/list?n=50&last=x>; rel="next"', "/v2/a/tags/list?n=50&last=x"),
        ("<https://r.test/x>;rel=next", "https://r.test/x"),
        ("</x>", "/x"),
        ('</first>; rel="first", </next>; title="a, b"; rel="prev next"', "/next"),
        ('</x>; REL = "NEXT"', "/x"),
        ('</prev>; rel="prev"', None),
        ("/x", None),
        ("", None),
        ("<unclosed", None),
    ],
)
def test_parse_next_link(header: str, target: str | None) -> None:
    assert parse_next_link(header) == target


def test_registry_errors_are_parsed_and_truncated() -> None:
    errors = parse_registry_errors(
        body(errors=[{"code": "NAME_UNKNOWN", "message": "m" * 500, "detail": {"x": 1}}, {}])
    )
    assert errors[0].code == "NAME_UNKNOWN"
    assert len(errors[0].message) == 200
    assert (errors[1].code, errors[1].message) == ("", "")
    assert parse_registry_errors(b"<html>") == ()


def test_tags_are_grouped_by_version() -> None:
    tags = TagList.from_tags(("1.0", "1.0.0", "latest", "v1.0.0", "1.0.0_b", "1.0.0", "no tag/1.0.0"))
    assert tags.tags == ("1.0", "1.0.0", "latest", "v1.0.0", "1.0.0_b", "no tag/1.0.0")
    assert dict(tags.versions) == {
        Version(1, 0, 0): ("1.0", "1.0.0"),
        Version(1, 0, 0, metadata="b"): ("1.0.0_b",),
    }
    assert MAX_TAGS > 10_000


def test_many_tags_map_to_one_version() -> None:
    """Leading zeros are ignored, so a version can have any number of tags."""
    zeros = ["0" * count for count in range(24)]
    tags = tuple(f"{major}1.{minor}2.{patch}3" for major in zeros for minor in zeros for patch in zeros)
    assert TagList.from_tags(tags).versions == {Version(1, 2, 3): tags}
