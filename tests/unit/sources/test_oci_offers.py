"""Selecting platforms and package layers from OCI indexes and manifests."""

from __future__ import annotations

import json
from typing import Any

import pytest
from builders.tables import table

from lockwarden.core.oci.documents import Descriptor, read_image, read_index
from lockwarden.core.oci.media_types import (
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


def offers(*entries: dict[str, Any], media_type: str = OCI_INDEX) -> ProviderIndex:
    return read_provider_index(read_index(json.dumps({"mediaType": media_type, "manifests": entries}).encode()))


def test_each_typed_entry_is_an_offer_for_its_platform() -> None:
    index = offers(entry(), entry("darwin", "arm64"), entry("linux", "arm", platform={"variant": "v7"}))
    assert set(index.by_platform) == {LINUX, Platform("darwin", "arm64"), Platform("linux", "arm")}
    assert (index.has_provider_entries, index.ignored_types, index.rejection) == (True, (), "")


def test_entries_of_other_types_are_passed_over_and_remembered() -> None:
    index = offers(entry(artifactType="sbom"), entry(), entry(artifactType=""))
    assert set(index.by_platform) == {LINUX}
    assert (index.ignored_types, index.rejection) == (("sbom", ""), "")


def test_an_entry_for_one_version_of_a_system_is_no_offer_but_typed() -> None:
    index = offers(entry("windows", platform={"os.version": "10.0.17763"}))
    assert (dict(index.by_platform), index.has_provider_entries, index.rejection) == ({}, True, "")


@pytest.mark.parametrize(
    ("bad", "message"),
    [
        (entry(mediaType=DOCKER_MANIFEST), f"provider image manifest has unsupported media type “{DOCKER_MANIFEST}”"),
        (entry(mediaType=OCI_INDEX), f"unsupported media type “{OCI_INDEX}”"),
        ({**entry(), "platform": None}, "lacks the required platform constraints"),
    ],
)
def test_one_bad_entry_makes_the_client_refuse_the_whole_index(bad: dict[str, Any], message: str) -> None:
    for entries in ((bad, entry("darwin")), (entry("darwin"), bad)):
        index = offers(*entries)
        assert set(index.by_platform) == {Platform("darwin", "amd64")}
        assert message in index.rejection


def test_an_index_that_calls_itself_something_else_is_refused_by_the_client() -> None:
    assert f"unexpected manifest media type “{DOCKER_LIST}”" in offers(entry(), media_type=DOCKER_LIST).rejection
    assert "unexpected manifest media type “”" in offers(entry(), media_type="").rejection


def test_two_entries_for_one_platform_are_ambiguous_and_their_variants_are_told() -> None:
    twice = offers(entry("linux", "arm", platform={"variant": "v6"}), entry("linux", "arm", platform={"variant": "v7"}))
    arm = Platform("linux", "arm")
    assert "multiple descriptors for platform linux_arm" in describe_ambiguity(arm, twice.by_platform[arm])
    assert "(v6, v7)" in describe_ambiguity(arm, twice.by_platform[arm])
    assert "variant" not in describe_ambiguity(LINUX, offers(entry(), entry()).by_platform[LINUX])
    assert describe_ambiguity(LINUX, offers(entry()).by_platform[LINUX]) == ""


def layer(media_type: str = ZIP_LAYER, **changes: Any) -> dict[str, Any]:
    return {"mediaType": media_type, "digest": DIGEST, "size": 1} | changes


def chosen(*layers: dict[str, Any], **changes: Any) -> LayerChoice:
    document = {"mediaType": OCI_MANIFEST, "artifactType": PROVIDER_TARGET, "layers": layers} | changes
    return select_package_layer(read_image(json.dumps(document).encode()), LINUX)


def test_the_one_zip_layer_is_the_package_and_its_digest_the_zh() -> None:
    choice = chosen(layer("text/plain"), layer(), layer("application/zip"))
    assert (len(choice.packages), choice.zh, choice.rejection) == (1, Hash("zh:" + "ab" * 32), "")


@table("extra", [{}, {"variant": "v2"}, {"os.version": "5.4"}])
def test_a_layer_for_the_same_platform_is_the_package(extra: dict[str, str]) -> None:
    assert chosen(layer(platform={"os": "linux", "architecture": "amd64", **extra})).rejection == ""


@table(
    ("choice", "message"),
    [
        (chosen(), "no zip archive to install: the image manifest contains no layers"),
        (chosen(layer("application/zip")), "other unsupported formats (“application/zip”)"),
        (chosen(layer("")), "other unsupported formats (“none”)"),
        (chosen(layer(), layer()), "found 2 zip archives"),
        (chosen(layer(digest="sha512:" + "ab" * 64)), "unsupported digest algorithm “sha512”"),
        (chosen(layer(digest="crc32:00")), "unsupported digest algorithm “crc32”"),
        (
            chosen(layer(platform={"os": "linux", "architecture": "arm"})),
            "is for linux_arm, but was expected to be for",
        ),
        (chosen(layer(), mediaType=DOCKER_MANIFEST), f"unexpected manifest media type “{DOCKER_MANIFEST}”"),
        (chosen(layer(), mediaType=""), "unexpected manifest media type “”"),
        (chosen(layer(), artifactType=PROVIDER), f"unexpected artifact type “{PROVIDER}”"),
        (chosen(layer(), artifactType=""), "unexpected artifact type “”"),
    ],
)
def test_a_manifest_that_the_client_refuses_says_why(choice: LayerChoice, message: str) -> None:
    assert message in choice.rejection


def test_several_archives_claim_nothing_together() -> None:
    assert chosen(layer(), layer()).zh is None
    assert chosen(layer(digest="no digest")).zh is None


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
def test_every_wrong_kind_is_called_by_its_name_with_a_hint(error: Any, message: str) -> None:
    assert message in error.message
    assert error.hint
    assert error.code == "oci-wrong-kind"


@pytest.mark.parametrize("value", ["provider", "providers"])
def test_the_label_of_a_provider_is_no_wrong_kind(value: str) -> None:
    assert find_label_error(value) is None


def test_hostile_texts_are_cut() -> None:
    long = "x" * 3000
    assert len(make_index_type_error(long, entries_are_targets=False).message) < 500
    assert len(chosen(*[layer(f"{number}{long}") for number in range(20)]).rejection) < 2000
    assert Descriptor(media_type="", digest="", size=0).urls == ()
