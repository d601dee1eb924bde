"""Problem descriptions for package downloads, directories and container images."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.reports.catalog.description import ProblemDescription
from lockwarden.core.values import ProblemCode, Severity

PACKAGES: Final[Mapping[ProblemCode, ProblemDescription]] = {
    # Downloaded packages
    ProblemCode.NO_EXECUTABLE: ProblemDescription(
        "no provider executable",
        "The package has no executable with the provider's name, so the provider cannot start.",
        "Ask the publisher to include a `terraform-provider-TYPE` executable.",
    ),
    ProblemCode.PROVIDER_NOT_EXECUTABLE: ProblemDescription(
        "provider cannot start",
        "On Linux or macOS, the file that the client would start has no execute bit, or is a zip. `init` succeeds, "
        "because hashes do not cover permissions, but every later command fails.",
        "Restore the bit in an unpacked copy, or remove the zip from its directory. For a published zip, ask the "
        "publisher for a new release.",
    ),
    ProblemCode.TWO_H1: ProblemDescription(
        "two h1 hashes",
        "The package has different h1 hashes when zipped and when extracted, because its archive has directory "
        "entries or unusual paths. `init` locks the hash of the extracted files.",
        "No action is needed.",
        severity=Severity.NOTE,
    ),
    ProblemCode.PACKAGE_NOT_AN_ARCHIVE: ProblemDescription(
        "invalid package archive",
        "The package is not a readable zip archive, so its h1 hash cannot be computed.",
        "Check the package's download URL, and whether a proxy or login page is intercepting the request.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PACKAGE_FAILED: ProblemDescription(
        "package download or hashing failed",
        "The package could not be downloaded or hashed.",
        "Check that this machine can download or read the package, then run the check again.",
    ),
    ProblemCode.STORE_FAILED: ProblemDescription(
        "package not stored",
        "The package could not be written to disk.",
        "Free up disk space for Lockwarden's cache directory, or pass `--no-cache`. "
        "If the message names the temporary directory, set `TMPDIR` to a larger one, or pass `--jobs 1`.",
    ),
    ProblemCode.LONG_BODY: ProblemDescription(
        "download larger than declared",
        "The server sent more data than the declared package size.",
        "Run the command again. If the download is still too large, check whether a proxy is altering it.",
    ),
    ProblemCode.URL_MISSING: ProblemDescription(
        "missing download URL",
        "The registry or mirror did not provide a download URL for a package, checksum file or signature.",
        "Ask the registry or mirror administrator to add the missing download URL to the release.",
    ),
    # Local packages
    ProblemCode.PACKAGE_BROKEN_LINK: ProblemDescription(
        "broken symlink",
        "The package contains a symlink whose target does not exist.",
        "Replace the broken symlink with the file that it should point to.",
    ),
    ProblemCode.PACKAGE_CHANGED: ProblemDescription(
        "package changed during hashing",
        "A file in the package was modified while it was being read.",
        "Wait until no other process is writing to the package, then run the check again.",
    ),
    ProblemCode.PACKAGE_LINE_FEED_IN_NAME: ProblemDescription(
        "newline in file name",
        "A file name in the package contains a newline, so no h1 hash can be computed.",
        "Ask the publisher to remove the newline from the file name.",
    ),
    ProblemCode.PACKAGE_LINK_TO_FOLDER: ProblemDescription(
        "symlink to a directory",
        "The package contains a symlink to a directory, which Terraform and OpenTofu cannot hash.",
        "Replace the symlink with the directory itself.",
    ),
    ProblemCode.PACKAGE_NOT_A_FILE: ProblemDescription(
        "package is not a file",
        "A local path that should be a provider's zip archive is not a regular file.",
        "Put the provider's zip archive at the reported path.",
    ),
    ProblemCode.PACKAGE_NOT_A_FOLDER: ProblemDescription(
        "package is not a directory",
        "A local path that should contain an extracted provider package is not a directory.",
        "Replace the file named in the message with a directory that contains the extracted provider package.",
    ),
    ProblemCode.PACKAGE_SPECIAL_FILE: ProblemDescription(
        "special file in package",
        "The package contains a special file, such as a device or named pipe.",
        "Remove the special file from the package directory, and find out who created it.",
    ),
    ProblemCode.PACKAGE_STOPPED: ProblemDescription(
        "hashing cancelled",
        "Hashing of a local package was cancelled, so the package was not checked.",
        "Run the check again and let it finish.",
    ),
    ProblemCode.PACKAGE_TOO_LARGE: ProblemDescription(
        "package too large",
        "The local package exceeds Lockwarden's size limit and was not checked.",
        "Check that the package's directory or zip archive contains only the provider's files.",
    ),
    ProblemCode.PACKAGE_TOO_MANY_FILES: ProblemDescription(
        "too many files",
        "The package directory has more files than Lockwarden allows, so it was not checked.",
        "Remove the files that do not belong to the provider package.",
    ),
    ProblemCode.PACKAGE_UNREADABLE: ProblemDescription(
        "unreadable package",
        "Lockwarden cannot read a local package, or cannot make a temporary copy of it.",
        "Check that you have permission to read the package's files, and that the disk is not full.",
    ),
    # Container images
    ProblemCode.IMAGE_UNUSABLE: ProblemDescription(
        "invalid image",
        "The provider's container image was not checked because its metadata is invalid, it has too many "
        "layers, or a layer's format is unsupported.",
        "Ask the publisher to rebuild and push the provider's container image.",
    ),
    ProblemCode.IMAGE_DIGEST_MISMATCH: ProblemDescription(
        "layer digest mismatch",
        "A layer of the provider's container image does not match its digest (checksum), so it is corrupt or was "
        "altered.",
        "Report the mismatched image layer to the registry administrator. Do not install from that registry "
        "until the cause is known.",
        severity=Severity.ERROR,
    ),
    ProblemCode.IMAGE_BROKEN_LINK: ProblemDescription(
        "broken link in image",
        "The provider's container image has a symlink or hard link that points to a missing file or forms a loop.",
        "Ask the publisher to replace the broken link in the container image with a regular file.",
    ),
    ProblemCode.IMAGE_BROKEN_TAR: ProblemDescription(
        "invalid layer",
        "A layer of the provider's container image is not a valid tar archive.",
        "Ask the publisher to rebuild and push the provider's container image.",
    ),
    ProblemCode.IMAGE_CLIMBING_NAME: ProblemDescription(
        "path traversal in image",
        "A path in the provider's container image contains `..`, which can escape the extraction directory.",
        "Do not use the provider's container image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_CONFLICTING_NAMES: ProblemDescription(
        "conflicting paths in image",
        "The provider's container image uses the same path for a file and a directory.",
        "Ask the publisher to rename the file or directory so that their paths differ.",
    ),
    ProblemCode.IMAGE_LEAVING_LINK: ProblemDescription(
        "escaping link in image",
        "A symlink in the provider's container image has an absolute target or points outside the image.",
        "Do not use the provider's container image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_LINE_FEED_IN_NAME: ProblemDescription(
        "newline in image path",
        "A path in the provider's container image contains a newline, so no h1 hash can be computed.",
        "Ask the publisher to remove the newline from the file name.",
    ),
    ProblemCode.IMAGE_LINK_TO_FOLDER: ProblemDescription(
        "directory symlink in image",
        "The provider's container image has a symlink to a directory, which Terraform and OpenTofu cannot hash.",
        "Ask the publisher to replace the symlink with the directory itself.",
    ),
    ProblemCode.IMAGE_NUL_IN_NAME: ProblemDescription(
        "NUL byte in image path",
        "A path in the provider's container image contains a NUL byte, which is not valid in a file name.",
        "Do not use the provider's container image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_RATIO: ProblemDescription(
        "decompression bomb",
        "A layer of the provider's container image expands more than Lockwarden allows, which is typical of a "
        "decompression bomb.",
        "Do not use the provider's container image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_SPECIAL_FILE: ProblemDescription(
        "special file in image",
        "The provider's container image has a special file, such as a device or named pipe.",
        "Ask the publisher to remove the special file from the container image.",
    ),
    ProblemCode.IMAGE_STOPPED: ProblemDescription(
        "image hashing cancelled",
        "Hashing of the provider's container image was cancelled, so the image was not checked.",
        "Run the check again and let it finish.",
    ),
    ProblemCode.IMAGE_THROUGH_LINK: ProblemDescription(
        "write through a symlink",
        "Extracting the provider's container image would write through a symlink, which could overwrite other files.",
        "Do not use the provider's container image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_TOO_LARGE: ProblemDescription(
        "image too large",
        "The extracted size of the provider's container image exceeds Lockwarden's limit.",
        "Ask the publisher for a smaller container image that has only the provider's files.",
    ),
    ProblemCode.IMAGE_TOO_LONG_NAME: ProblemDescription(
        "file name too long in image",
        "A file name in the provider's container image is too long for common filesystems.",
        "Ask the publisher to shorten the file name.",
    ),
    ProblemCode.IMAGE_TOO_MANY_LAYERS: ProblemDescription(
        "too many layers",
        "The provider's container image has more layers than Lockwarden allows.",
        "Ask the publisher to rebuild the container image with fewer layers.",
    ),
    ProblemCode.IMAGE_TOO_MANY_MEMBERS: ProblemDescription(
        "too many image entries",
        "The provider's container image is too complex to hash. It exceeds one of Lockwarden's limits, such "
        "as the number of files or symlinks.",
        "Ask the publisher for a smaller container image that has only the provider's files.",
    ),
    ProblemCode.IMAGE_UNREADABLE: ProblemDescription(
        "unreadable layer",
        "A downloaded layer of the provider's container image cannot be read from disk.",
        "Check the cache directory's permissions, then run the check again.",
    ),
    ProblemCode.IMAGE_WRONG_DATA: ProblemDescription(
        "corrupt layer",
        "A layer of the provider's container image cannot be decompressed, or does not match the image's metadata.",
        "Do not use the provider's container image. Ask the publisher to investigate the corrupt layer and push "
        "the image again.",
    ),
    ProblemCode.WRONG_PLATFORM: ProblemDescription(
        "image platform mismatch",
        "The provider's container image is listed for one platform, but its own metadata names a different "
        "platform or none.",
        "Ask the publisher to push the container image under the correct platform.",
    ),
}
