"""Problem descriptions for origin registry responses and SHA256SUMS files."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

REGISTRY: Final[Mapping[ProblemCode, ProblemDescription]] = {
    # Registry responses
    ProblemCode.ANSWER_FOR_OTHER_RELEASE: ProblemDescription(
        "response for the wrong release",
        "The registry returned a file from a different release, so the response was not trusted.",
        "Ask the registry operator to correct the download metadata.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ANSWER_FOR_OTHER_PLATFORM: ProblemDescription(
        "response for the wrong platform",
        "The registry returned a package for a different platform, so the response was not trusted.",
        "Ask the registry operator to correct the download metadata.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ANSWER_WITHOUT_DIGEST: ProblemDescription(
        "missing package checksum",
        "The registry's response has no SHA-256 checksum for the package, so `init` rejects it.",
        "Ask the registry operator to provide the `shasum` field.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ANSWER_MALFORMED: ProblemDescription(
        "malformed response",
        "The response does not follow the registry protocol.",
        "Check whether a proxy or login page is intercepting the request, or contact the registry operator.",
    ),
    ProblemCode.PROTOCOL_UNSUPPORTED: ProblemDescription(
        "unsupported plugin protocol",
        "This provider version uses a plugin protocol that Terraform and OpenTofu do not support.",
        "Choose a newer version of the provider.",
    ),
    ProblemCode.TOO_MANY_SIGNING_KEYS: ProblemDescription(
        "too many signing keys",
        "The registry lists more signing keys than the limit, so some were ignored.",
        "Ask the registry operator to remove unused keys.",
    ),
    ProblemCode.PACKAGES_INCOMPLETE: ProblemDescription(
        "platform missing from package list",
        "The registry's `packages` field omits the platform, so OpenTofu rejects the package.",
        "Ask the registry operator to add the platform.",
    ),
    ProblemCode.PACKAGE_SIZE_INVALID: ProblemDescription(
        "invalid package size",
        "The registry's `packages` field has an invalid size, so OpenTofu rejects the package.",
        "Ask the registry operator to correct the size.",
    ),
    ProblemCode.PACKAGE_SIZE_DIFFERS: ProblemDescription(
        "package size mismatch",
        "The package's size differs from the registry's `packages` field, so OpenTofu rejects it.",
        "Ask the registry operator to re-index the release.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PACKAGE_NOT_LISTED: ProblemDescription(
        "package not listed",
        "SHA256SUMS has no entry for the package, so no signature covers it and `init` rejects it.",
        "Ask the registry operator for a SHA256SUMS file that includes the package.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PACKAGE_LISTED_OTHERWISE: ProblemDescription(
        "package file name mismatch",
        "The registry and SHA256SUMS use different file names for the package, so `init` rejects it.",
        "Ask the registry operator to correct the file name.",
    ),
    ProblemCode.SHASUM_CONTRADICTS_SUMS: ProblemDescription(
        "registry checksum differs from SHA256SUMS",
        "The registry's response and SHA256SUMS list different checksums for the package. One is stale or "
        "has been altered.",
        "Do not use the release until the registry operator has explained the mismatch.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PACKAGE_CONTRADICTS_SHASUM: ProblemDescription(
        "package checksum mismatch",
        "The downloaded package does not match the registry's checksum.",
        "Do not use the package. Check whether a proxy altered the download, and report it to the registry operator.",
        severity=Severity.ERROR,
    ),
    ProblemCode.REPORTED_HASHES_CONTRADICT_SUMS: ProblemDescription(
        "registry hashes differ from SHA256SUMS",
        "The hashes reported by the registry do not match SHA256SUMS. One list is stale or has been altered.",
        "Compare both hash lists with the publisher's original release.",
        severity=Severity.ERROR,
    ),
    ProblemCode.REPORTED_HASHES_UNREADABLE: ProblemDescription(
        "invalid registry hashes",
        "Some hashes reported by the registry cannot be parsed and were ignored.",
        "Ask the registry operator to correct the malformed hashes.",
    ),
    ProblemCode.REGISTRY_WARNING: ProblemDescription(
        "registry warning",
        "The registry returned a warning about this provider.",
        "Check whether the registry's warning affects your configuration.",
        severity=Severity.NOTE,
    ),
    ProblemCode.VERSIONS_INVALID: ProblemDescription(
        "invalid version list",
        "The registry's version list is invalid, so `init` cannot install the provider.",
        "Ask the registry operator to correct the version list.",
    ),
    ProblemCode.VERSION_WITHDRAWN: ProblemDescription(
        "version not listed",
        "The registry does not list the locked version. It was withdrawn, or came from another registry.",
        "Choose a listed version and run `init -upgrade`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PROVIDER_UNKNOWN: ProblemDescription(
        "provider not found",
        "The source does not have the provider.",
        "Check the address. If the provider is private, configure credentials for the host.",
    ),
    ProblemCode.PLATFORM_UNKNOWN: ProblemDescription(
        "platform not found",
        "The registry has no package of this release for the platform.",
        "Omit the platform, or choose a version that supports it.",
    ),
    ProblemCode.NO_PROVIDER_REGISTRY: ProblemDescription(
        "no provider registry",
        "The host does not offer a provider registry.",
        "Check the host in the provider address. If it is a mirror, pass its URL with `--source`.",
    ),
    ProblemCode.REGISTRY_PROTOCOL_UNKNOWN: ProblemDescription(
        "unsupported registry protocol",
        "The host offers only an unsupported version of the provider registry protocol.",
        "Upgrade Lockwarden, or ask the registry operator to offer `providers.v1`.",
    ),
    ProblemCode.HOST_BLOCK_UNUSABLE: ProblemDescription(
        "invalid host block",
        "A `host` block in the CLI configuration has an unusable service URL.",
        "Fix the block, or remove it to use service discovery.",
    ),
    # SHA256SUMS files
    ProblemCode.SUMS_CONFLICT: ProblemDescription(
        "conflicting checksums",
        "SHA256SUMS lists several checksums for one file. Lockwarden trusts none of them, but `init` uses the first.",
        "Ask the registry operator which checksum is correct.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SUMS_OF_ANOTHER_RELEASE: ProblemDescription(
        "SHA256SUMS for the wrong release",
        "SHA256SUMS lists only packages from a different release.",
        "Do not trust these checksums. Ask the registry operator to correct `shasums_url`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SUMS_OF_NO_RELEASE: ProblemDescription(
        "unidentified release in SHA256SUMS",
        "The file names in SHA256SUMS do not identify a release.",
        "Ask the publisher to name packages `terraform-provider-TYPE_VERSION_OS_ARCH.zip`.",
    ),
    ProblemCode.SUMS_FOREIGN_FILES: ProblemDescription(
        "unrelated files in SHA256SUMS",
        "SHA256SUMS also lists files from other providers or versions, and `init` locks those hashes too.",
        "Ask the publisher why these files are included.",
    ),
    ProblemCode.SUMS_RELEASE_SPELLED_OTHERWISE: ProblemDescription(
        "non-standard release name",
        "The file names in SHA256SUMS use a non-standard spelling of the provider name or version.",
        "No action is needed.",
        severity=Severity.NOTE,
    ),
    ProblemCode.SUMS_RELEASE_AMBIGUOUS: ProblemDescription(
        "ambiguous release names",
        "The file names in SHA256SUMS could belong to another version, because some Git hosts replace `+` with `.`.",
        "Compare the checksums with the publisher's original release.",
    ),
    ProblemCode.SUMS_BAD_LINE: ProblemDescription(
        "invalid line in SHA256SUMS",
        "SHA256SUMS has an invalid line, so Terraform and OpenTofu discard the whole list.",
        "Ask the publisher to list one checksum and one file name per line.",
    ),
    ProblemCode.SUMS_BYTE_ORDER_MARK: ProblemDescription(
        "byte order mark in SHA256SUMS",
        "SHA256SUMS starts with a byte order mark, so Terraform and OpenTofu discard the whole list.",
        "Ask the publisher to save the file without a BOM.",
    ),
    ProblemCode.SUMS_EMPTY_LINE: ProblemDescription(
        "empty line in SHA256SUMS",
        "SHA256SUMS has an empty line, which crashes Terraform and OpenTofu.",
        "Ask the publisher to remove the empty line.",
    ),
    ProblemCode.SUMS_BINARY_MARKER: ProblemDescription(
        "binary markers in SHA256SUMS",
        "File names in SHA256SUMS start with `*`, so Terraform and OpenTofu cannot find them.",
        "Ask the publisher to run `sha256sum` without `-b`.",
    ),
    ProblemCode.SUMS_EXTRA_WORDS: ProblemDescription(
        "extra fields in SHA256SUMS",
        "Some SHA256SUMS lines have text after the file name, which is ignored.",
        "No action is needed.",
        severity=Severity.NOTE,
    ),
    ProblemCode.SUMS_UNSIGNED_BESIDE_SIGNED: ProblemDescription(
        "extra unsigned SHA256SUMS",
        "The registry serves both a signed and an unsigned SHA256SUMS. The unsigned file has extra hashes, which "
        "Lockwarden does not trust but `init` may accept.",
        "Ask the registry operator where the unsigned file came from.",
        severity=Severity.ERROR,
    ),
    ProblemCode.SUMS_TOO_LARGE: ProblemDescription(
        "SHA256SUMS too large",
        "SHA256SUMS exceeds the line or size limit and was not used.",
        "Ask the registry operator whether `shasums_url` points to the right file.",
    ),
    ProblemCode.TOO_MANY_SIGNERS: ProblemDescription(
        "too many signers",
        "The release has too many checksums and signing keys to list every signer for every hash.",
        "Run `lockwarden keys` to see every signer, and ask the registry operator why there are so many.",
    ),
}
