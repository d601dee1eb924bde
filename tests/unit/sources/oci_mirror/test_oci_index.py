"""Selecting platforms and package layers from OCI indexes and manifests."""

import json
from typing import Any

import pytest
from builders.tables import table

from lockwarden.core.sources.oci.documents import Descriptor, read_image, read_index
from lockwarden.core.sources.oci.media_types import (
    DOCKER_LIST,
    DOCKER_MANIFEST,
    MODULE,
    OCI_ARTIFACT,
    OCI_DESCRIPTOR,
    OCI_INDEX,
    OCI_MANIFEST,
    PROVIDER,
    PROVIDER_TARGET,
    ZIP_LAYER,
)
from lockwarden.core.sources.oci_mirror.platform_selection import (
    LayerChoice,
    ProviderIndex,
    describe_ambiguity,
    read_provider_index,
    select_package_layer,
)
from lockwarden.core.sources.oci_mirror.unsupported_artifacts import (
    find_label_error,
    make_direct_image_error,
    make_entry_type_error,
    make_index_type_error,
    make_media_type_error,
    make_missing_label_error,
)
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

LINUX = Platform("linux", "amd64")
DIGEST = "sha256:" + "ab" * 32


def entry(os_name: str = "linux", architecture: str = "amd64", **changes: Any) -> dict[str, Any]:
    platform = {"os": os_name, "architecture": architecture, **changes.pop("platform", {})}
    return {
        "mediaType": OCI_MANIFEST,
        "artifactType": PROVIDER_TARGET,
        "digest": DIGEST,
        "size": 1,
        "platform": platform,
    } | changes


def make_index(*entries: dict[str, Any], media_type: str = OCI_INDEX) -> ProviderIndex:
    return read_provider_index(read_index(json.dumps({"mediaType": media_type, "manifests": entries}).encode()))


def test_provider_entries_are_grouped_by_platform() -> None:
    index = make_index(entry(), entry("darwin", "arm64"), entry("linux", "arm", platform={"variant": "v7"}))
    assert set(index.by_platform) == {LINUX, Platform("darwin", "arm64"), Platform("linux", "arm")}
    assert (index.has_provider_entries, index.ignored_types, index.rejection) == (True, (), "")


def test_other_artifact_types_are_skipped_and_recorded() -> None:
    index = make_index(entry(artifactType="sbom"), entry(), entry(artifactType=""))
    assert set(index.by_platform) == {LINUX}
    assert (index.ignored_types, index.rejection) == (("sbom", ""), "")


def test_entry_with_os_version_is_skipped() -> None:
    index = make_index(entry("windows", platform={"os.version": "10.0.17763"}))
    assert (dict(index.by_platform), index.has_provider_entries, index.rejection) == ({}, True, "")


@pytest.mark.parametrize(
    ("bad", "message"),
    [
        (entry(mediaType=DOCKER_MANIFEST), f"provider image manifest has unsupported media type “{DOCKER_MANIFEST}”"),
        (entry(mediaType=OCI_INDEX), f"unsupported media type “{OCI_INDEX}”"),
        ({**entry(), "platform": None}, "lacks the required platform constraints"),
    ],
)
def test_invalid_entry_rejects_whole_index(bad: dict[str, Any], message: str) -> None:
    for entries in ((bad, entry("darwin")), (entry("darwin"), bad)):
        index = make_index(*entries)
        assert set(index.by_platform) == {Platform("darwin", "amd64")}
        assert message in index.rejection


def test_wrong_index_media_type_is_rejected() -> None:
    assert f"unexpected manifest media type “{DOCKER_LIST}”" in make_index(entry(), media_type=DOCKER_LIST).rejection
    assert "unexpected manifest media type “”" in make_index(entry(), media_type="").rejection


def test_duplicate_platform_is_ambiguous_and_lists_variants() -> None:
    twice = make_index(
        entry("linux", "arm", platform={"variant": "v6"}), entry("linux", "arm", platform={"variant": "v7"})
    )
    arm = Platform("linux", "arm")
    assert "multiple descriptors for platform linux_arm" in describe_ambiguity(arm, twice.by_platform[arm])
    assert "(v6, v7)" in describe_ambiguity(arm, twice.by_platform[arm])
    assert "variant" not in describe_ambiguity(LINUX, make_index(entry(), entry()).by_platform[LINUX])
    assert describe_ambiguity(LINUX, make_index(entry()).by_platform[LINUX]) == ""


def layer(media_type: str = ZIP_LAYER, **changes: Any) -> dict[str, Any]:
    return {"mediaType": media_type, "digest": DIGEST, "size": 1} | changes


def select(*layers: dict[str, Any], **changes: Any) -> LayerChoice:
    document = {"mediaType": OCI_MANIFEST, "artifactType": PROVIDER_TARGET, "layers": layers} | changes
    return select_package_layer(read_image(json.dumps(document).encode()), LINUX)


def test_zip_layer_digest_is_zh() -> None:
    choice = select(layer("text/plain"), layer(), layer("application/zip"))
    assert (len(choice.packages), choice.zh, choice.rejection) == (1, Hash("zh:" + "ab" * 32), "")


@table("extra", [{}, {"variant": "v2"}, {"os.version": "5.4"}])
def test_layer_with_matching_platform_is_accepted(extra: dict[str, str]) -> None:
    assert select(layer(platform={"os": "linux", "architecture": "amd64", **extra})).rejection == ""


@table(
    ("choice", "message"),
    [
        (select(), "no zip archive to install: the image manifest contains no layers"),
        (select(layer("application/zip")), "other unsupported formats (“application/zip”)"),
        (select(layer("")), "other unsupported formats (“none”)"),
        (select(layer(), layer()), "found 2 zip archives"),
        (select(layer(digest="sha512:" + "ab" * 64)), "unsupported digest algorithm “sha512”"),
        (select(layer(digest="crc32:00")), "unsupported digest algorithm “crc32”"),
        (
            select(layer(platform={"os": "linux", "architecture": "arm"})),
            "is for linux_arm, but was expected to be for",
        ),
        (select(layer(), mediaType=DOCKER_MANIFEST), f"unexpected manifest media type “{DOCKER_MANIFEST}”"),
        (select(layer(), mediaType=""), "unexpected manifest media type “”"),
        (select(layer(), artifactType=PROVIDER), f"unexpected artifact type “{PROVIDER}”"),
        (select(layer(), artifactType=""), "unexpected artifact type “”"),
    ],
)
def test_rejected_manifest_has_reason(choice: LayerChoice, message: str) -> None:
    assert message in choice.rejection


def test_no_zh_for_multiple_archives_or_bad_digest() -> None:
    assert select(layer(), layer()).zh is None
    assert select(layer(digest="no digest")).zh is None


@table(
    ("error", "message"),
    [
        (make_index_type_error(MODULE, entries_are_targets=False), "OpenTofu module package, not a provider package"),
        (make_index_type_error(PROVIDER_TARGET, entries_are_targets=True), "for a single platform"),
        (make_index_type_error("other", entries_are_targets=False), "unexpected artifact type “other”"),
        (make_index_type_error("", entries_are_targets=True), "correct type"),
        (
            make_index_type_error("", entries_are_targets=False),
            "is this a container image, rather than an OpenTofu provider?",
        ),
        (make_entry_type_error(("a", "", "b", "")), "unsupported artifact type “b”"),
        (make_entry_type_error(("", "")), "OCI index have no"),
        (make_entry_type_error(()), "the OCI index has no entries"),
        (make_direct_image_error(MODULE, ""), "OpenTofu module package, not a provider package"),
        (make_direct_image_error(PROVIDER_TARGET, ""), "tag refers directly to image manifest"),
        (make_direct_image_error("other", ""), "unsupported OCI artifact type “other”"),
        (
            make_direct_image_error("", "application/vnd.oci.empty.v1+json"),
            "`config.mediaType` is “application/vnd.oci.empty.v1+json”",
        ),
        (make_direct_image_error("", ""), "selected an OCI image manifest directly"),
        (make_media_type_error(OCI_DESCRIPTOR), "points to an OCI descriptor"),
        (make_media_type_error(OCI_ARTIFACT), f"unsupported media type “{OCI_ARTIFACT}” for OCI index manifest"),
        (make_media_type_error(""), "unsupported media type “”"),
        (make_missing_label_error(DOCKER_LIST), f"unsupported media type “{DOCKER_LIST}”"),
        (make_missing_label_error(OCI_INDEX), "the OCI index has no `artifactType`"),
        (make_missing_label_error(OCI_MANIFEST), "selected an OCI image manifest directly"),
        (find_label_error("modules"), "an OpenTofu module, not a provider"),
        (find_label_error("module"), "an OpenTofu module, not a provider"),
        (find_label_error("policy"), "“policy”"),
    ],
)
def test_wrong_kind_error_has_message_and_hint(error: Any, message: str) -> None:
    assert message in error.message
    assert error.hint
    assert error.code == "oci-wrong-kind"


@pytest.mark.parametrize("value", ["provider", "providers"])
def test_provider_label_is_accepted(value: str) -> None:
    assert find_label_error(value) is None


def test_long_values_are_truncated() -> None:
    long = "x" * 3000
    assert len(make_index_type_error(long, entries_are_targets=False).message) < 500
    assert len(select(*[layer(f"{number}{long}") for number in range(20)]).rejection) < 2000
    assert Descriptor(media_type="", digest="", size=0).urls == ()
