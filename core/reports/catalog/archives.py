"""Problem descriptions for invalid or ambiguous zip archives."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

ARCHIVES: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.ARCHIVE_ABSOLUTE_NAME: ProblemDescription(
        "absolute path",
        "An archive entry has an absolute path.",
        "Ask the publisher to rebuild the archive with relative paths.",
    ),
    ProblemCode.ARCHIVE_BACKSLASH_NAME: ProblemDescription(
        "backslash in path",
        "An archive path contains a backslash, which Windows treats as a separator.",
        "Ask the publisher to rebuild the archive with forward slashes.",
    ),
    ProblemCode.ARCHIVE_CASE_COLLISION: ProblemDescription(
        "case collision",
        "Two archive paths differ only in case. One overwrites the other on case-insensitive filesystems.",
        "Inspect both files, and ask the publisher to rename or remove one.",
    ),
    ProblemCode.ARCHIVE_CHECKSUM: ProblemDescription(
        "CRC mismatch",
        "A file in the archive does not match its CRC-32 checksum.",
        "Replace the package with a fresh copy from the origin registry. If that also fails, report it to "
        "the publisher.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_CLIMBING_NAME: ProblemDescription(
        "path traversal",
        "An archive path uses `..` to escape the extraction directory.",
        "Do not extract the package. Report it to the publisher or mirror operator.",
    ),
    ProblemCode.ARCHIVE_CONFLICTING_NAMES: ProblemDescription(
        "conflicting paths",
        "The archive uses the same path for a file and a directory.",
        "Ask the publisher to rename or remove one of the entries.",
    ),
    ProblemCode.ARCHIVE_DUPLICATE_NAME: ProblemDescription(
        "duplicate entry",
        "Two archive entries have the same path, so different tools may extract different contents.",
        "List the entries with `unzip -l`, and ask the publisher to remove the duplicate.",
    ),
    ProblemCode.ARCHIVE_EMPTY_ARCHIVE: ProblemDescription(
        "empty archive",
        "The archive has no entries.",
        "Ask the publisher or mirror operator to upload the package again.",
    ),
    ProblemCode.ARCHIVE_ENCRYPTED: ProblemDescription(
        "encrypted archive",
        "An archive entry is encrypted.",
        "Ask the publisher for an unencrypted package.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_FOLDER_WITH_CONTENT: ProblemDescription(
        "directory entry with data",
        "A directory entry in the archive contains file data.",
        "Ask the publisher to rebuild the archive with a standard zip tool.",
        severity_note="An error if it prevents computing the h1 hash.",
    ),
    ProblemCode.ARCHIVE_JUNK_PREFIX: ProblemDescription(
        "data before the archive",
        "The file has extra data before the start of the zip archive.",
        "Do not approve the package. Compare the package's checksum with the one at the origin "
        "registry to see if it was altered.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_LINE_FEED_IN_NAME: ProblemDescription(
        "newline in path",
        "An archive path contains a newline, so no h1 hash can be computed.",
        "Ask the publisher to rename the file.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_LINK: ProblemDescription(
        "symlink in archive",
        "The archive contains a symlink. Terraform and OpenTofu extract it as a regular file that contains "
        "the target path.",
        "Ask the publisher to replace the symlink with the file itself.",
    ),
    ProblemCode.ARCHIVE_LOCAL_HEADER: ProblemDescription(
        "zip header mismatch",
        "An entry's local header differs from the central directory.",
        "Do not approve the package. Ask the publisher to rebuild it with a standard zip tool.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_MISSING_CHECKSUM: ProblemDescription(
        "missing CRC",
        "An archive entry has no CRC-32 checksum.",
        "Ask the publisher to rebuild the archive with a standard zip tool.",
    ),
    ProblemCode.ARCHIVE_NUL_IN_NAME: ProblemDescription(
        "NUL byte in path",
        "An archive path contains a NUL byte.",
        "Do not extract the package. Report it to the publisher or mirror operator.",
    ),
    ProblemCode.ARCHIVE_OVERLAP: ProblemDescription(
        "overlapping entries",
        "Several archive entries share the same bytes, a technique used in zip bombs.",
        "Do not extract the package. Report it to the publisher or mirror operator.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_RATIO: ProblemDescription(
        "zip bomb",
        "The archive's compression ratio exceeds the limit, which is typical of a zip bomb.",
        "Do not extract the package. Report it to the publisher or mirror operator.",
    ),
    ProblemCode.ARCHIVE_SEVERAL_END_RECORDS: ProblemDescription(
        "multiple end records",
        "The archive has several end-of-central-directory records, so different tools may extract different contents.",
        "Do not approve the package. Compare the package's checksum with the one at the origin "
        "registry to see if it was altered.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_SEVERAL_EXECUTABLES: ProblemDescription(
        "multiple executables",
        "More than one file in the archive could be the provider executable.",
        "Inspect each `terraform-provider-*` file, and ask the publisher to ship only one.",
    ),
    ProblemCode.ARCHIVE_SPECIAL_FILE: ProblemDescription(
        "special file",
        "The archive contains a special file, such as a device or named pipe.",
        "Ask the publisher to include only regular files and directories.",
    ),
    ProblemCode.ARCHIVE_SPECIAL_MODE: ProblemDescription(
        "special permissions",
        "A file in the archive has special permission bits, such as setuid.",
        "Check the permissions with `zipinfo`, and ask the publisher to clear those bits.",
    ),
    ProblemCode.ARCHIVE_TOO_LARGE: ProblemDescription(
        "archive too large",
        "The archive's extracted size exceeds the limit.",
        "Check the file sizes with `unzip -l`, and ask the publisher whether they are expected.",
    ),
    ProblemCode.ARCHIVE_TOO_LONG_NAME: ProblemDescription(
        "file name too long",
        "A name in the archive exceeds the filesystem's length limit.",
        "Ask the publisher to shorten the name.",
    ),
    ProblemCode.ARCHIVE_TOO_MANY_MEMBERS: ProblemDescription(
        "too many entries",
        "The number of archive entries exceeds the limit.",
        "List the entries with `unzip -l`, and ask the publisher whether they are expected.",
    ),
    ProblemCode.ARCHIVE_TRAILING_BYTES: ProblemDescription(
        "data after the archive",
        "The file has extra data after the end of the zip archive.",
        "Compare the package's checksum with the one at the origin registry to see if data was appended.",
    ),
    ProblemCode.ARCHIVE_UNLISTED_BYTES: ProblemDescription(
        "data between entries",
        "The archive contains data that does not belong to any entry.",
        "Compare the package's checksum with the one at the origin registry, and ask the publisher what the data is.",
        severity_note="An error if it prevents computing the h1 hash.",
    ),
    ProblemCode.ARCHIVE_UNKNOWN_METHOD: ProblemDescription(
        "unsupported compression",
        "An archive entry uses a compression method that Terraform and OpenTofu do not support.",
        "Ask the publisher to rebuild the archive with Deflate compression.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_UNNAMED_FILE: ProblemDescription(
        "unnamed file", "An archive entry has an empty name.", "Ask the publisher to remove the entry."
    ),
    ProblemCode.ARCHIVE_UNREADABLE_MODE: ProblemDescription(
        "file without read permission",
        "A file in the archive is not readable by its owner.",
        "Ask the publisher to use mode 0644, or 0755 for the executable.",
    ),
    ProblemCode.ARCHIVE_UNUSED_DATA: ProblemDescription(
        "unused data",
        "An archive entry has extra data after the end of its compressed stream.",
        "Compare the package's checksum with the one at the origin registry, and ask the publisher what the data is.",
    ),
    ProblemCode.ARCHIVE_WRONG_DATA: ProblemDescription(
        "corrupt data",
        "An archive entry cannot be decompressed.",
        "Replace the package with a fresh copy from the origin registry. If that also fails, report it to "
        "the publisher.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_WRONG_SIZE: ProblemDescription(
        "entry size mismatch",
        "An archive entry's size differs from the size in its header.",
        "Replace the package with a fresh copy from the origin registry. If that also fails, report it to "
        "the publisher.",
        severity=Severity.ERROR,
    ),
}
