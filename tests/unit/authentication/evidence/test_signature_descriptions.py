"""Descriptions of non-GPG signatures."""

import pytest
from builders.audits import seen_signature
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.seen_signatures import describe_other_signature
from lockwarden.core.authentication.keys.schemes import SignedKind


@pytest.mark.parametrize(
    ("kind", "warns"), [(SignedKind.OCI_INDEX, True), (SignedKind.OCI_MANIFEST, True), (SignedKind.SHA256SUMS, False)]
)
def test_only_oci_signatures_warn_that_the_release_is_not_identified(kind, warns):
    signature = seen_signature()
    signature = replace(signature, document=replace(signature.document, kind=kind))
    assert ("does not identify the provider" in describe_other_signature(signature)) is warns
