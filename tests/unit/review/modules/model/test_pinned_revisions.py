"""Revisions that are pinned in the module source."""

from builders.tables import table

from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.pinned_revisions import get_pinned_revision


@table(
    ("source", "revision"),
    [
        (f"oci://example.test/vpc?digest=sha256:{'a' * 64}", f"sha256:{'a' * 64}"),
        (f"git::https://example.test/vpc?ref={'A' * 40}", "a" * 40),
        (f"https://example.test/vpc.zip?checksum=sha256:{'A' * 64}", f"sha256:{'a' * 64}"),
        (f"https://example.test/vpc.zip?checksum={'a' * 64}", f"sha256:{'a' * 64}"),
        (f"https://example.test/vpc.zip?checksum=sha512:{'a' * 128}", ""),
        ("oci://example.test/vpc?tag=1.0.0", ""),
        ("git::https://example.test/vpc?ref=v1", ""),
        ("acme/vpc/aws", ""),
        ("./vpc", ""),
        ("what is this", ""),
    ],
)
def test_pinned_revision_is_read_from_source(source: str, revision: str) -> None:
    pinned = get_pinned_revision(ModuleCall(name="m", path="main.tf", line=1, source=source), "registry.opentofu.org")
    assert ("" if pinned is None else pinned.revision) == revision
