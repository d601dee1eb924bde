"""The digest chain from an OCI tag to a package."""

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
OCI_RESULT = oci_mirror(WIDGET, downloaded=[LINUX], listed=[DARWIN])


def test_archive_layer_maps_to_its_zh() -> None:
    oci_chain = chain(WIDGET, LINUX)
    assert list_chain_layers(OCI_RESULT, oci_chain) == (
        ChainLayer(digest=oci_chain.layer_digests[0], zh=WIDGET.zh(LINUX)),
    )


def test_unrecognised_layers_have_no_zh() -> None:
    sha512 = f"sha512:{'0' * 128}"
    oci_chain = replace(chain(WIDGET, LINUX), layer_digests=(digest("a tar archive"), sha512))
    assert [layer.zh for layer in list_chain_layers(OCI_RESULT, oci_chain)] == [None, None]


def test_chain_is_found_only_by_hashes_of_its_package() -> None:
    audit_result = audit(WIDGET, origin(WIDGET, downloaded=[LINUX]), OCI_RESULT)
    for hash_ in (WIDGET.zh(LINUX), WIDGET.h1(LINUX)):
        assert find_oci_chains(audit_result, hash_) == ((OCI_RESULT, chain(WIDGET, LINUX)),)
    assert find_oci_chains(audit_result, WIDGET.zh(DARWIN)) == ((OCI_RESULT, chain(WIDGET, DARWIN)),)
    assert find_oci_chains(audit_result, zh("another")) == ()
    assert find_oci_chains(audit(WIDGET, mirror(WIDGET, LINUX)), WIDGET.zh(LINUX)) == ()


def test_chain_lists_every_step_then_credentials() -> None:
    oci_chain = chain(WIDGET, LINUX)
    assert list(describe_chain_steps(OCI_RESULT, oci_chain)) == [
        ("tag", "registry.example.test/providers/acme/widget:1.4.0"),
        ("index", oci_chain.index_digest),
        ("manifest", oci_chain.manifest_digest),
        ("layer = zh", oci_chain.layer_digests[0]),
        ("credentials", CREDENTIALS),
    ]


def test_partial_chain_lists_known_steps() -> None:
    full = chain(WIDGET, LINUX)
    tagged = replace(full, platform=None, manifest_digest="", layer_digests=(), credentials="anonymous")
    assert [name for name, _ in describe_chain_steps(OCI_RESULT, tagged)] == ["tag", "resolves to", "credentials"]
    assert [name for name, _ in describe_chain_steps(OCI_RESULT, replace(tagged, index_digest="", credentials=""))] == [
        "tag"
    ]


def test_directly_tagged_manifest_omits_the_index_step() -> None:
    full = chain(WIDGET, LINUX)
    direct = replace(full, index_digest=full.manifest_digest, layer_digests=(digest("a tar archive"),))
    assert [name for name, _ in describe_chain_steps(OCI_RESULT, direct)] == ["tag", "manifest", "layer", "credentials"]


def test_hosts_that_received_a_token_are_listed() -> None:
    assert format_token_hosts(OCI_RESULT) == ""
    sent = replace(origin(WIDGET), token_hosts=("registry.example.test", "api.example.test"))
    assert format_token_hosts(sent) == "registry.example.test, api.example.test"
