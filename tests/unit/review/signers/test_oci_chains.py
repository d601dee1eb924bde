"""The digest chain from an OCI tag to a package."""

from __future__ import annotations

from fakes.oci_mirrors import CREDENTIALS, WIDGET, chain, digest, oci_mirror
from fakes.releases import audit, mirror, origin, zh
from msgspec.structs import replace

from lockwarden.core.review.signers.oci_chains import (
    ChainLayer,
    describe_chain_steps,
    find_oci_chains,
    format_token_hosts,
    list_chain_layers,
)

LINUX, DARWIN = "linux_amd64", "darwin_arm64"
SAID = oci_mirror(WIDGET, downloaded=[LINUX], listed=[DARWIN])


def test_the_layer_of_an_archive_is_its_zh() -> None:
    oci_chain = chain(WIDGET, LINUX)
    assert list_chain_layers(SAID, oci_chain) == (ChainLayer(digest=oci_chain.layer_digests[0], zh=WIDGET.zh(LINUX)),)


def test_layers_that_the_source_knows_by_no_hash_are_no_archive() -> None:
    sha512 = f"sha512:{'0' * 128}"
    oci_chain = replace(chain(WIDGET, LINUX), layer_digests=(digest("a tar archive"), sha512))
    assert [layer.zh for layer in list_chain_layers(SAID, oci_chain)] == [None, None]


def test_a_chain_leads_to_both_hashes_of_its_package_and_to_no_other() -> None:
    audit_result = audit(WIDGET, origin(WIDGET, downloaded=[LINUX]), SAID)
    for hash_ in (WIDGET.zh(LINUX), WIDGET.h1(LINUX)):
        assert find_oci_chains(audit_result, hash_) == ((SAID, chain(WIDGET, LINUX)),)
    assert find_oci_chains(audit_result, WIDGET.zh(DARWIN)) == ((SAID, chain(WIDGET, DARWIN)),)
    assert find_oci_chains(audit_result, zh("another")) == ()
    assert find_oci_chains(audit(WIDGET, mirror(WIDGET, LINUX)), WIDGET.zh(LINUX)) == ()


def test_every_step_is_told_and_the_credentials_come_last() -> None:
    oci_chain = chain(WIDGET, LINUX)
    assert list(describe_chain_steps(SAID, oci_chain)) == [
        ("tag", "registry.example.test/providers/acme/widget:1.4.0"),
        ("index", oci_chain.index_digest),
        ("manifest", oci_chain.manifest_digest),
        ("layer = zh", oci_chain.layer_digests[0]),
        ("credentials", CREDENTIALS),
    ]


def test_partial_chain_lists_known_steps() -> None:
    full = chain(WIDGET, LINUX)
    tagged = replace(full, platform=None, manifest_digest="", layer_digests=(), credentials="anonymous")
    assert [name for name, _ in describe_chain_steps(SAID, tagged)] == ["tag", "resolves to", "credentials"]
    assert [name for name, _ in describe_chain_steps(SAID, replace(tagged, index_digest="", credentials=""))] == ["tag"]


def test_an_image_that_the_tag_leads_to_directly_is_told_once() -> None:
    full = chain(WIDGET, LINUX)
    direct = replace(full, index_digest=full.manifest_digest, layer_digests=(digest("a tar archive"),))
    assert [name for name, _ in describe_chain_steps(SAID, direct)] == ["tag", "manifest", "layer", "credentials"]


def test_the_hosts_that_were_sent_a_token_are_told() -> None:
    assert format_token_hosts(SAID) == ""
    sent = replace(origin(WIDGET), token_hosts=("registry.example.test", "api.example.test"))
    assert format_token_hosts(sent) == "registry.example.test, api.example.test"
