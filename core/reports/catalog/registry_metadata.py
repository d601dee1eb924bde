"""Problem descriptions for registry metadata audits."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

REGISTRY_METADATA: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.METADATA_UNREADABLE: ProblemDescription(
        "unreadable metadata",
        "A metadata file was not checked because it is invalid, is a symlink or cannot be read.",
        "Restore the file from the registry's repository.",
        severity=Severity.ERROR,
    ),
    ProblemCode.METADATA_FORM: ProblemDescription(
        "non-standard metadata format",
        "The file's formatting, key names or key order differ from the registry's canonical output.",
        "Find out which tool wrote the file, and reformat it in a separate commit.",
        severity_note="An error for duplicate or wrongly capitalised keys, which are ambiguous.",
    ),
    ProblemCode.METADATA_RULE: ProblemDescription(
        "invalid metadata",
        "The file fails the registry's validation, for example because of an invalid version, platform or "
        "download URL.",
        "Re-index the version in the registry.",
        severity=Severity.ERROR,
    ),
    ProblemCode.METADATA_PATH: ProblemDescription(
        "provider name mismatch",
        "A download URL or file name does not match the provider in the metadata file's path.",
        "Confirm that the provider has moved, or correct the URL.",
    ),
    ProblemCode.METADATA_TWIN: ProblemDescription(
        "metadata path collision",
        "Two metadata paths differ only in case, so only one of them is published.",
        "Remove the file that is not being published.",
        severity=Severity.ERROR,
    ),
    ProblemCode.METADATA_HASH: ProblemDescription(
        "invalid hash or size",
        "`shasum`, `h1` or `size` is malformed, or only one of `h1` and `size` is set.",
        "Download the package and recompute its `shasum`, `h1` and `size`.",
        severity=Severity.ERROR,
    ),
    ProblemCode.METADATA_EMPTY: ProblemDescription(
        "hash of empty content",
        "A hash matches empty content, which suggests that a missing file was hashed.",
        "Recompute the hash from the package.",
        severity=Severity.ERROR,
    ),
    ProblemCode.METADATA_UNFILLED: ProblemDescription(
        "missing h1 hashes",
        "Some packages have no `h1` and `size`, so OpenTofu 1.12 and later cannot install them.",
        "Run `lockwarden registry backfill`.",
    ),
    ProblemCode.METADATA_REPEATED: ProblemDescription(
        "same hash for two platforms",
        "Two targets of one version have the same `shasum` or `h1`, which can crash Terraform and OpenTofu.",
        "Find out which platform the package is for, and correct the other target.",
        severity=Severity.ERROR,
    ),
    ProblemCode.METADATA_ORDER: ProblemDescription(
        "unsorted metadata",
        "Versions or platforms are not sorted as the registry sorts them.",
        "Find out which tool wrote the file, and restore the order.",
    ),
    ProblemCode.METADATA_RELEASE: ProblemDescription(
        "inconsistent release URLs",
        "A version's URLs point to several directories, or to a directory whose path lacks the version number.",
        "Check that all URLs belong to this release.",
    ),
    ProblemCode.METADATA_DISCOVERED: ProblemDescription(
        "invalid discovery time",
        "A `discovered` timestamp is invalid or in the future.",
        "Correct or remove the field.",
    ),
    ProblemCode.METADATA_CONTRADICTION: ProblemDescription(
        "conflicting metadata",
        "The same URL has two checksums, or the same checksum has two h1 hashes or sizes.",
        "Recompute the package's hashes and size, then correct the wrong entry.",
        severity=Severity.ERROR,
    ),
    ProblemCode.METADATA_LISTED: ProblemDescription(
        "blacklisted or failed version",
        "A published version is also listed in `versions_blacklist.json` or `versions_errors`.",
        "Find out why the version is on that list. The blacklist does not remove versions that are already published.",
        severity_note="A note if it is only in `versions_errors`.",
    ),
    ProblemCode.METADATA_KEY: ProblemDescription(
        "registry key problem",
        "A key file is invalid, cannot be read, is a symlink or does not match any provider.",
        "Ask the publisher to resubmit the key, or remove the file.",
        severity=Severity.ERROR,
        severity_note="A warning for an expired or unused key, and a note for a provider without keys.",
    ),
    ProblemCode.METADATA_SAMPLE_DIFFERS: ProblemDescription(
        "sample mismatch",
        "A sampled package was downloaded again and does not match its metadata.",
        "Find the backfill run that wrote the wrong value, and recompute all of its results.",
        severity=Severity.ERROR,
    ),
    ProblemCode.METADATA_SAMPLE_OPEN: ProblemDescription(
        "sample not checked",
        "Some sampled packages could not be downloaded, or there was nothing to sample.",
        "Retry with the same `--seed` when the servers are available.",
    ),
    ProblemCode.METADATA_SAMPLED: ProblemDescription(
        "sample result",
        "This reports how many sampled packages matched their metadata, with an upper bound on the error rate.",
        "Increase `--sample` for a more precise estimate of the error rate.",
        severity=Severity.NOTE,
    ),
}
