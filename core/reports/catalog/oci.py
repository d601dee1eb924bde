"""Problem descriptions for OCI registries."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

OCI: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.OCI_WRONG_KIND: ProblemDescription(
        "not a provider package",
        "The version's tag in the OCI registry points to an artifact that is not a provider package.",
        "Check that `repository_template` in the `oci_mirror` block names the right repository, or push the "
        "provider in OpenTofu's OCI format.",
    ),
    ProblemCode.OCI_INDEX_REFUSED: ProblemDescription(
        "invalid OCI index",
        "OpenTofu cannot install this version because its OCI index (the list of packages by platform) is invalid.",
        "Ask the publisher to push the package again in OpenTofu's OCI format.",
    ),
    ProblemCode.OCI_PACKAGE_REFUSED: ProblemDescription(
        "invalid OCI package",
        "A platform's package in the OCI registry is not in the format that OpenTofu requires, so `tofu init` "
        "would reject it.",
        "Ask the publisher to push the package again in OpenTofu's OCI format.",
    ),
    ProblemCode.OCI_FOREIGN_URLS: ProblemDescription(
        "external URLs in manifest",
        "The package's OCI manifest lists download URLs outside the registry. Lockwarden ignored those URLs.",
        "Ask the publisher why the `urls` field in the package's OCI manifest points outside the registry.",
    ),
    ProblemCode.OCI_REPOSITORY_ADDRESS: ProblemDescription(
        "invalid OCI repository name",
        "The OCI mirror's `repository_template` does not produce a valid repository name for this provider.",
        "Add the provider to `exclude` in the `oci_mirror` block of the CLI configuration.",
    ),
    ProblemCode.OCI_TAG_MISSING: ProblemDescription(
        "tag missing",
        "OpenTofu cannot install this version because its tag in the OCI registry is missing or spelled "
        "differently, such as `1.2` instead of `1.2.0`.",
        "Ask the registry administrator to tag the release with its full version number, such as `1.2.0`.",
    ),
    ProblemCode.OCI_TAGS_ALIKE: ProblemDescription(
        "duplicate version tags",
        "Several tags in the OCI repository match the locked version, and OpenTofu uses only one of them.",
        "Keep only one tag per version in the OCI repository. Duplicates such as `1.2` and `1.2.0` may "
        "point to different packages.",
        severity=Severity.NOTE,
    ),
    ProblemCode.OCI_TAG_UNRESOLVED: ProblemDescription(
        "tag not resolved",
        "`tofu init` cannot look up the version's tag because the registry's response does not follow the OCI "
        "distribution protocol.",
        "Ask the registry administrator to make tag lookups follow the OCI distribution protocol.",
    ),
    ProblemCode.OCI_TAG_GONE: ProblemDescription(
        "tag deleted",
        "The version's tag was deleted from the OCI registry during the audit, so `init` can no longer install it "
        "from there.",
        "Ask the registry administrator why the version's tag was deleted, then run the check again.",
        severity=Severity.ERROR,
    ),
    ProblemCode.OCI_TAG_MOVED: ProblemDescription(
        "tag moved",
        "The version's tag in the OCI registry was moved during the audit, so `init` would install content that "
        "was not checked.",
        "Ask the registry administrator why the version's tag was moved, then run the check again.",
        severity=Severity.ERROR,
    ),
    ProblemCode.OCI_TAG_UNREAD: ProblemDescription(
        "tag not rechecked",
        "Lockwarden could not confirm that the version's tag in the OCI registry still points to the packages "
        "that it checked.",
        "Run the check again when the OCI registry is reachable.",
    ),
    ProblemCode.DIGEST_MISMATCH: ProblemDescription(
        "digest mismatch",
        "A package or metadata file from the OCI registry does not match its digest (checksum), so it is corrupt "
        "or was altered.",
        "Report the digest mismatch to the registry administrator, and do not install from that registry "
        "until the cause is known.",
        severity=Severity.ERROR,
        severity_note="A digest mismatch is an error for a downloaded package, and a warning for metadata.",
    ),
    ProblemCode.DIGEST_UNSUPPORTED: ProblemDescription(
        "unsupported digest",
        "Lockwarden cannot verify a file in the OCI registry because its digest (checksum) is malformed or uses "
        "an unsupported algorithm.",
        "Ask the registry administrator to use SHA-256 digests.",
    ),
    ProblemCode.WRONG_SIZE: ProblemDescription(
        "manifest size mismatch",
        "An OCI manifest does not have the size that the registry declared, so it may have been truncated or altered.",
        "Check whether a proxy is altering responses, or contact the registry administrator.",
    ),
    ProblemCode.LINK_ELSEWHERE: ProblemDescription(
        "external pagination link",
        "The OCI registry's list of tags or repositories is incomplete. Lockwarden did not follow the link to the "
        "next page because it leaves the registry or contains credentials.",
        "Ask the registry administrator to fix the next-page URL in the `Link` response header.",
    ),
    ProblemCode.LINK_LOOP: ProblemDescription(
        "pagination loop",
        "The OCI registry's list of tags or repositories never ends, because one page links back to an earlier page.",
        "Ask the registry administrator to fix the next-page URL in the `Link` response header.",
    ),
    ProblemCode.TOO_MANY_PAGES: ProblemDescription(
        "too many pages",
        "The OCI registry's list of tags or repositories has more pages than Lockwarden will read.",
        "Ask the registry administrator to return more results per page, or to remove old tags and repositories.",
    ),
    ProblemCode.TOO_MANY_TAGS: ProblemDescription(
        "too many tags",
        "The OCI repository has more tags than Lockwarden allows, so its versions could not be listed.",
        "Ask the registry administrator to remove old tags.",
    ),
    ProblemCode.TOO_MANY_REPOSITORIES: ProblemDescription(
        "too many repositories",
        "The OCI registry has too many repositories for Lockwarden to list.",
        "Run `lockwarden check` to verify your locked providers. That command does not need to list the "
        "registry's repositories.",
    ),
}
