"""Problem descriptions for invalid or ambiguous zip archives."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

ARCHIVES: Final[Mapping[ProblemCode, ProblemDescription]] = {
    ProblemCode.ARCHIVE_ABSOLUTE_NAME: ProblemDescription(
        "absolute path",
        "A file in the package's zip archive has an absolute path, so some tools may extract it outside the "
        "target directory.",
        "Ask the publisher to rebuild the archive with relative paths.",
    ),
    ProblemCode.ARCHIVE_BACKSLASH_NAME: ProblemDescription(
        "backslash in path",
        "A path in the package's zip archive contains a backslash, so it is extracted differently on Windows.",
        "Ask the publisher to rebuild the archive with forward slashes.",
    ),
    ProblemCode.ARCHIVE_CASE_COLLISION: ProblemDescription(
        "case collision",
        "Two paths in the package's zip archive differ only in case. One file overwrites the other on "
        "case-insensitive filesystems.",
        "Inspect the files whose names differ only in case, and ask the publisher to rename or remove one of them.",
    ),
    ProblemCode.ARCHIVE_CHECKSUM: ProblemDescription(
        "CRC mismatch",
        "A file in the package's zip archive does not match its CRC-32 checksum, so the package is corrupt or was "
        "altered.",
        "Download the package again from the origin registry. If that copy is also corrupt, report it to the "
        "publisher.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_CLIMBING_NAME: ProblemDescription(
        "path traversal",
        "A path in the package's zip archive contains `..`, which can escape the extraction directory.",
        "Do not extract the package. Report it to the publisher or mirror administrator.",
    ),
    ProblemCode.ARCHIVE_CONFLICTING_NAMES: ProblemDescription(
        "conflicting paths",
        "The package's zip archive uses the same path for a file and a directory, so they cannot both be extracted.",
        "Ask the publisher to rename the file or directory so that their paths differ.",
    ),
    ProblemCode.ARCHIVE_DUPLICATE_NAME: ProblemDescription(
        "duplicate entry",
        "Two entries in the package's zip archive have the same path, so different tools may extract different "
        "contents.",
        "List the package's files with `unzip -l`, and ask the publisher to remove the duplicate.",
    ),
    ProblemCode.ARCHIVE_EMPTY_ARCHIVE: ProblemDescription(
        "empty archive",
        "The package's zip archive is empty, so there is nothing to install.",
        "Ask the publisher or mirror administrator to upload the package again.",
    ),
    ProblemCode.ARCHIVE_ENCRYPTED: ProblemDescription(
        "encrypted archive",
        "A file in the package's zip archive is encrypted, so Lockwarden cannot hash its contents.",
        "Ask the publisher for an unencrypted package.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_FOLDER_WITH_CONTENT: ProblemDescription(
        "directory entry with data",
        "A directory entry in the package's zip archive contains data, which only file entries should have.",
        "Ask the publisher to rebuild the archive with a standard zip tool.",
        severity_note="This warning becomes an error if the extra data prevents Lockwarden from computing the "
        "package's h1 hash.",
    ),
    ProblemCode.ARCHIVE_JUNK_PREFIX: ProblemDescription(
        "data before the archive",
        "The package has extra data before the start of its zip archive, so different tools may read it differently.",
        "Do not approve the package. To see whether it was altered, compare its checksum with the origin registry's.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_LINE_FEED_IN_NAME: ProblemDescription(
        "newline in path",
        "A path in the package's zip archive contains a newline, so no h1 hash can be computed.",
        "Ask the publisher to remove the newline from the file name.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_LINK: ProblemDescription(
        "symlink in archive",
        "The package's zip archive contains a symlink. Terraform and OpenTofu extract it as a regular file that "
        "contains the target path.",
        "Ask the publisher to replace the symlink with the file itself.",
    ),
    ProblemCode.ARCHIVE_LOCAL_HEADER: ProblemDescription(
        "zip header mismatch",
        "The package's zip archive describes a file differently in its file list and in the file's own header. "
        "Different tools may extract different contents.",
        "Do not approve the package. Ask the publisher to rebuild it with a standard zip tool.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_MISSING_CHECKSUM: ProblemDescription(
        "missing CRC",
        "A file in the package's zip archive has no CRC-32 checksum, so zip tools cannot check it for corruption.",
        "Ask the publisher to rebuild the archive with a standard zip tool.",
    ),
    ProblemCode.ARCHIVE_NUL_IN_NAME: ProblemDescription(
        "NUL byte in path",
        "A path in the package's zip archive contains a NUL byte, which is not valid in a file name.",
        "Do not extract the package. Report it to the publisher or mirror administrator.",
    ),
    ProblemCode.ARCHIVE_OVERLAP: ProblemDescription(
        "overlapping entries",
        "A file in the package's zip archive overlaps another file or the archive's file list. Zip bombs "
        "use this technique.",
        "Do not extract the package. Report it to the publisher or mirror administrator.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_RATIO: ProblemDescription(
        "zip bomb",
        "The package's compression ratio exceeds Lockwarden's limit, which is typical of a zip bomb.",
        "Do not extract the package. Report it to the publisher or mirror administrator.",
    ),
    ProblemCode.ARCHIVE_SEVERAL_END_RECORDS: ProblemDescription(
        "multiple end records",
        "The package's zip archive has more than one end-of-archive record, so different tools may extract "
        "different contents.",
        "Do not approve the package. To see whether it was altered, compare its checksum with the origin registry's.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_SEVERAL_EXECUTABLES: ProblemDescription(
        "multiple executables",
        "Several files in the package are named `terraform-provider-*`. Only the first one that matches the "
        "provider's name will run.",
        "Inspect each `terraform-provider-*` file, and ask the publisher to ship only one.",
    ),
    ProblemCode.ARCHIVE_SPECIAL_FILE: ProblemDescription(
        "special file",
        "The package's zip archive contains a special file, such as a device or named pipe.",
        "Ask the publisher to include only regular files and directories in the package.",
    ),
    ProblemCode.ARCHIVE_SPECIAL_MODE: ProblemDescription(
        "special permissions",
        "A file in the package's zip archive has special permission bits, such as setuid.",
        "List the file permissions with `zipinfo`, and ask the publisher to clear special bits such as setuid.",
    ),
    ProblemCode.ARCHIVE_TOO_LARGE: ProblemDescription(
        "archive too large",
        "Lockwarden did not compute the package's h1 hash because its extracted size exceeds the limit.",
        "List the file sizes with `unzip -l`, and ask the publisher why the package is so large.",
    ),
    ProblemCode.ARCHIVE_TOO_LONG_NAME: ProblemDescription(
        "file name too long",
        "A file name in the package's zip archive is too long for common filesystems.",
        "Ask the publisher to shorten the file name.",
    ),
    ProblemCode.ARCHIVE_TOO_MANY_MEMBERS: ProblemDescription(
        "too many entries",
        "Lockwarden did not compute the package's h1 hash because its zip archive has too many files and directories.",
        "List the package's files with `unzip -l`, and ask the publisher why there are so many.",
    ),
    ProblemCode.ARCHIVE_TRAILING_BYTES: ProblemDescription(
        "data after the archive",
        "The package has extra data after the end of its zip archive. The h1 hash does not cover that data.",
        "Compare the package's checksum with the one at the origin registry to see if data was appended.",
    ),
    ProblemCode.ARCHIVE_UNLISTED_BYTES: ProblemDescription(
        "data between entries",
        "The package's zip archive contains data that does not belong to any file. The h1 hash does not cover "
        "that data.",
        "Compare the package's checksum with the origin registry's, and ask the publisher why the archive "
        "contains extra data.",
        severity_note="This warning becomes an error if the extra data prevents Lockwarden from computing the "
        "package's h1 hash.",
    ),
    ProblemCode.ARCHIVE_UNKNOWN_METHOD: ProblemDescription(
        "unsupported compression",
        "A file in the package's zip archive uses a compression method that Terraform and OpenTofu do not support.",
        "Ask the publisher to rebuild the archive with Deflate compression.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_UNNAMED_FILE: ProblemDescription(
        "unnamed file",
        "A file in the package's zip archive has no usable name, so the package cannot be extracted.",
        "Ask the publisher to remove the unnamed file from the package.",
    ),
    ProblemCode.ARCHIVE_UNREADABLE_MODE: ProblemDescription(
        "file without read permission",
        "A file in the package's zip archive lacks read permission for its owner, so it may be unreadable once "
        "extracted.",
        "Ask the publisher to set the package's file permissions to 0644, or 0755 for the executable.",
    ),
    ProblemCode.ARCHIVE_UNUSED_DATA: ProblemDescription(
        "unused data",
        "A file in the package's zip archive has extra bytes after its compressed data. The h1 hash does not "
        "cover those bytes.",
        "Compare the package's checksum with the origin registry's, and ask the publisher why the archive "
        "contains extra data.",
    ),
    ProblemCode.ARCHIVE_WRONG_DATA: ProblemDescription(
        "corrupt data",
        "A file in the package's zip archive is corrupt and cannot be decompressed.",
        "Download the package again from the origin registry. If that copy is also corrupt, report it to the "
        "publisher.",
        severity=Severity.ERROR,
    ),
    ProblemCode.ARCHIVE_WRONG_SIZE: ProblemDescription(
        "entry size mismatch",
        "A file in the package's zip archive does not have its declared size, so the package is corrupt or was "
        "altered.",
        "Download the package again from the origin registry. If that copy is also corrupt, report it to the "
        "publisher.",
        severity=Severity.ERROR,
    ),
}
