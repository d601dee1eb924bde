"""Problem descriptions for OCI registries."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

OCI: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.OCI_WRONG_KIND: ProblemDescription(
        "not a provider package",
        "The tag points to an artifact that is not a provider package.",
        "Check `repository_template`, or push the provider in OpenTofu's OCI format.",
    ),
    ProblemCode.OCI_INDEX_REFUSED: ProblemDescription(
        "invalid OCI index",
        "OpenTofu would reject the image index that the tag points to.",
        "Ask the publisher to push the package again in OpenTofu's OCI format.",
    ),
    ProblemCode.OCI_PACKAGE_REFUSED: ProblemDescription(
        "invalid OCI package",
        "OpenTofu would reject the package listed in the image index.",
        "Ask the publisher to push the package again in OpenTofu's OCI format.",
    ),
    ProblemCode.OCI_FOREIGN_URLS: ProblemDescription(
        "external URLs in manifest",
        "The manifest lists content URLs outside the registry. They were not followed.",
        "Ask the publisher why the manifest has a `urls` field.",
    ),
    ProblemCode.OCI_REPOSITORY_ADDRESS: ProblemDescription(
        "no repository for the provider",
        "`repository_template` cannot map the provider address to a valid OCI repository name.",
        "Add the provider to this mirror's `exclude` list.",
    ),
    ProblemCode.OCI_TAG_MISSING: ProblemDescription(
        "tag missing",
        "The version is in the registry's tag list, but not under the exact tag that OpenTofu requests.",
        "Push the same content under the tag given in the message.",
    ),
    ProblemCode.OCI_TAGS_ALIKE: ProblemDescription(
        "duplicate version tags",
        "Several tags match the version, and OpenTofu uses only one.",
        "Remove the duplicate packages, since their contents may differ.",
        severity=Severity.NOTE,
    ),
    ProblemCode.OCI_TAG_UNRESOLVED: ProblemDescription(
        "tag not resolved",
        "The registry's response for the tag does not follow the OCI distribution protocol.",
        "Report the error to the registry operator.",
    ),
    ProblemCode.OCI_TAG_GONE: ProblemDescription(
        "tag deleted",
        "The tag was deleted during the audit.",
        "Find out who deleted the tag, then run the check again.",
        severity=Severity.ERROR,
    ),
    ProblemCode.OCI_TAG_MOVED: ProblemDescription(
        "tag moved",
        "The tag was moved during the audit, so `init` would install content that was not checked.",
        "Find out who moved the tag, then run the check again.",
        severity=Severity.ERROR,
    ),
    ProblemCode.OCI_TAG_UNREAD: ProblemDescription(
        "tag not rechecked",
        "Lockwarden could not confirm that the tag still points to the audited content.",
        "Run the check again.",
    ),
    ProblemCode.DIGEST_MISMATCH: ProblemDescription(
        "digest mismatch",
        "The registry served content that does not match the requested digest.",
        "Do not use this registry until the mismatch has been investigated.",
        severity=Severity.ERROR,
        severity_note="A warning if it affects metadata and no package was downloaded.",
    ),
    ProblemCode.DIGEST_UNSUPPORTED: ProblemDescription(
        "unsupported digest",
        "The registry identifies content by an invalid or unsupported digest.",
        "Ask the registry operator to use SHA-256 digests.",
    ),
    ProblemCode.WRONG_SIZE: ProblemDescription(
        "manifest size mismatch",
        "A manifest's size differs from the size declared by the registry.",
        "Check whether a proxy is altering responses, or contact the registry operator.",
    ),
    ProblemCode.LINK_ELSEWHERE: ProblemDescription(
        "external pagination link",
        "A registry listing links to its next page at another location. The link was not followed.",
        "Ask the registry operator to fix the `Link` header.",
    ),
    ProblemCode.LINK_LOOP: ProblemDescription(
        "pagination loop",
        "A registry listing links back to an earlier page.",
        "Ask the registry operator to fix the `Link` header.",
    ),
    ProblemCode.TOO_MANY_PAGES: ProblemDescription(
        "too many pages",
        "A registry listing exceeds the page limit.",
        "Ask the registry operator to increase the page size or remove old entries.",
    ),
    ProblemCode.TOO_MANY_TAGS: ProblemDescription(
        "too many tags",
        "The repository's tag list exceeds the limit and was not used.",
        "Ask the registry operator to remove old tags.",
    ),
    ProblemCode.TOO_MANY_REPOSITORIES: ProblemDescription(
        "too many repositories",
        "The registry's catalogue exceeds the repository limit.",
        "Specify the repository directly.",
    ),
}
