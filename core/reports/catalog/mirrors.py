"""Problem descriptions for network and filesystem mirrors."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

MIRRORS: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.MIRROR_ONLY: ProblemDescription(
        "origin not checked",
        "The hashes match a mirror or local directory. The origin registry and its signatures were not checked.",
        "Run with `--with-origin`, or trust the mirror in the policy. To turn this warning into an error, set `origin "
        "= true` in the policy's `require` block.",
    ),
    ProblemCode.ORIGIN_REQUIRED: ProblemDescription(
        "origin required",
        "The policy sets `origin = true`, but only an untrusted mirror confirmed the hashes.",
        "Run with `--with-origin`, or trust the mirror in the policy.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SAVED_SOURCE_SKIPPED: ProblemDescription(
        "saved mirror skipped",
        "A mirror in the policy's `sources` block is inside the working tree. With `--base`, the mirror is "
        "skipped because a pull request could replace its packages.",
        "Move the mirror outside the working tree.",
    ),
    ProblemCode.SIGNER_NOT_ENFORCED: ProblemDescription(
        "pinned signer not enforced",
        "The OCI index is not signed by the cosign key or identity in the policy. This is only a warning because the "
        "policy does not require that signature.",
        "To require the signature, set `signatures` in a `require` block.",
    ),
    # Network mirrors
    ProblemCode.MIRROR_HASH_MALFORMED: ProblemDescription(
        "malformed mirror hash",
        "The mirror lists hashes without a scheme prefix, so Terraform and OpenTofu reject the package.",
        "Ask the mirror operator to list `h1:` or `zh:` hashes.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MIRROR_HASH_MISMATCH: ProblemDescription(
        "mirror hash mismatch",
        "A hash listed by the mirror does not match the package that it serves.",
        "Do not approve the hash. Ask the mirror operator where it came from.",
        severity=Severity.ERROR,
    ),
    ProblemCode.MIRROR_HASH_OF_FOLDER: ProblemDescription(
        "mirror lists the directory h1",
        "The mirror lists the h1 of the extracted directory, but Terraform and OpenTofu check the h1 of the archive.",
        "Ask the mirror operator to list the archive's h1.",
    ),
    ProblemCode.MIRROR_HASH_SCHEME: ProblemDescription(
        "unknown mirror hash scheme",
        "The mirror lists a hash with a scheme that Terraform and OpenTofu ignore.",
        "No action is needed.",
        severity=Severity.NOTE,
    ),
    ProblemCode.MIRROR_HASH_UNCHECKED: ProblemDescription(
        "mirror hash not checked",
        "A hash listed by the mirror could not be compared with its package.",
        "Fix the cause given in the message and run the check again.",
    ),
    ProblemCode.MIRROR_HASHES_UNSUPPORTED: ProblemDescription(
        "no supported mirror hash",
        "The mirror lists only unsupported hash schemes, so Terraform and OpenTofu reject the package.",
        "Ask the mirror operator to list `h1:` or `zh:` hashes.",
    ),
    ProblemCode.MIRROR_OFFERS_NO_HASH: ProblemDescription(
        "mirror lists no hashes",
        "The mirror lists packages without hashes, so its downloads cannot be checked against its index.",
        "Check the lock file against the origin registry with `--source direct`.",
    ),
    ProblemCode.MIRROR_PLATFORM_MALFORMED: ProblemDescription(
        "invalid mirror platform",
        "The mirror lists archives under invalid platform names. Terraform and OpenTofu never request these archives.",
        "No action is needed.",
        severity=Severity.NOTE,
    ),
    ProblemCode.MIRROR_VERSION_MALFORMED: ProblemDescription(
        "invalid mirror version",
        "The mirror lists invalid versions, which Terraform and OpenTofu ignore.",
        "No action is needed.",
        severity=Severity.NOTE,
    ),
    ProblemCode.MIRROR_HOST_UNUSABLE: ProblemDescription(
        "invalid mirror hostname",
        "Terraform and OpenTofu cannot use the mirror's hostname, so the mirror was not queried.",
        "Use a hostname that contains only letters, digits, hyphens and dots.",
    ),
    ProblemCode.MIRROR_CONTRADICTS_ITSELF: ProblemDescription(
        "incomplete mirror",
        "The mirror's index lists the version, but the matching `VERSION.json` file is missing, so `init` fails.",
        "Ask the mirror operator to sync this version again.",
    ),
    ProblemCode.REGISTRY_INSTEAD_OF_MIRROR: ProblemDescription(
        "registry configured as a mirror",
        "The network mirror URL points to a provider registry.",
        "Use `--source direct`, or a `host` block in the CLI configuration.",
    ),
    ProblemCode.HTML: ProblemDescription(
        "web page instead of JSON",
        "The server returned HTML instead of JSON.",
        "Check the URL, and whether a proxy or login page is intercepting the request.",
    ),
    # Filesystem mirrors
    ProblemCode.TWIN_FOLDERS: ProblemDescription(
        "duplicate provider directories",
        "Several directories match one provider because their names differ only in case or Unicode form.",
        "Keep one of the directories and remove the others.",
    ),
    ProblemCode.SEVERAL_COPIES: ProblemDescription(
        "duplicate packages",
        "The directory has several packages for one platform. Terraform and OpenTofu use only the first.",
        "Remove the duplicate packages, since their contents may differ.",
    ),
    ProblemCode.ENTRIES_PASSED_OVER: ProblemDescription(
        "ignored entries",
        "Terraform and OpenTofu ignore some entries in the mirror directory.",
        "If `init` should use these entries, rename them to match the filesystem mirror layout.",
        severity=Severity.NOTE,
    ),
    ProblemCode.FOLDER_UNREADABLE: ProblemDescription(
        "unreadable directory",
        "The mirror directory cannot be read.",
        "Check that the directory exists and that you have read permission.",
    ),
    ProblemCode.FOLDER_TOO_LARGE: ProblemDescription(
        "directory too large",
        "The search for the provider stopped because the directory has too many entries.",
        "Use the mirror's root, which contains host directories such as `registry.terraform.io`.",
    ),
}
