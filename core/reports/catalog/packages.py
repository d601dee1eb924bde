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
    ProblemCode.TWO_H1: ProblemDescription(
        "two h1 hashes",
        "The archive and the extracted directory have different h1 hashes because of directory entries or "
        "unusual paths. `init` records the directory's hash.",
        "No action is needed.",
        severity=Severity.NOTE,
    ),
    ProblemCode.PACKAGE_NOT_AN_ARCHIVE: ProblemDescription(
        "invalid package archive",
        "The download is not an archive that can be hashed.",
        "Check the URL, and whether a proxy or login page is intercepting the request.",
        severity=Severity.ERROR,
    ),
    ProblemCode.PACKAGE_FAILED: ProblemDescription(
        "package failed",
        "The package could not be downloaded or hashed.",
        "Fix the cause given in the message and run the check again.",
    ),
    ProblemCode.STORE_FAILED: ProblemDescription(
        "package not stored",
        "The package could not be written to disk.",
        "Free some space in the cache directory, or disable the cache.",
    ),
    ProblemCode.LONG_BODY: ProblemDescription(
        "download larger than declared",
        "The server sent more data than the declared package size.",
        "Try again. If it persists, check your proxy.",
    ),
    ProblemCode.URL_MISSING: ProblemDescription(
        "missing download URL",
        "The source's response is missing a download URL.",
        "Ask the source's operator to fix the release metadata.",
    ),
    # Local packages
    ProblemCode.PACKAGE_BROKEN_LINK: ProblemDescription(
        "broken symlink",
        "The package contains a symlink whose target does not exist.",
        "Replace the symlink with the file itself.",
    ),
    ProblemCode.PACKAGE_CHANGED: ProblemDescription(
        "package changed during hashing",
        "A file in the package was modified while it was being read.",
        "Wait for other processes to finish writing, then run the check again.",
    ),
    ProblemCode.PACKAGE_LINE_FEED_IN_NAME: ProblemDescription(
        "newline in file name",
        "A file name in the package contains a newline, so no h1 hash can be computed.",
        "Ask the publisher to rename the file.",
    ),
    ProblemCode.PACKAGE_LINK_TO_FOLDER: ProblemDescription(
        "symlink to a directory",
        "The package contains a symlink to a directory, which Terraform and OpenTofu cannot hash.",
        "Replace the symlink with the directory itself.",
    ),
    ProblemCode.PACKAGE_NOT_A_FILE: ProblemDescription(
        "package is not a file",
        "A path named like a package archive is not a regular file.",
        "Put the provider's zip archive at that path.",
    ),
    ProblemCode.PACKAGE_NOT_A_FOLDER: ProblemDescription(
        "package is not a directory",
        "A path named like an unpacked package is not a directory.",
        "Put the extracted provider package at that path.",
    ),
    ProblemCode.PACKAGE_SPECIAL_FILE: ProblemDescription(
        "special file in package",
        "The package contains a special file, such as a device or named pipe.",
        "Remove the file and find out how it got there.",
    ),
    ProblemCode.PACKAGE_STOPPED: ProblemDescription(
        "hashing cancelled", "Hashing was cancelled before it finished.", "Run the check again."
    ),
    ProblemCode.PACKAGE_TOO_LARGE: ProblemDescription(
        "package too large",
        "The local package exceeds the size limit and was not checked.",
        "Check that the path contains only the provider package.",
    ),
    ProblemCode.PACKAGE_TOO_MANY_FILES: ProblemDescription(
        "too many files",
        "The number of entries in the package directory exceeds the limit.",
        "Remove the files that do not belong to the provider package.",
    ),
    ProblemCode.PACKAGE_UNREADABLE: ProblemDescription(
        "unreadable package", "The local package cannot be read.", "Check its file permissions."
    ),
    # Container images
    ProblemCode.IMAGE_UNUSABLE: ProblemDescription(
        "invalid image",
        "The image's manifest, configuration and layers are inconsistent.",
        "Ask the publisher to rebuild and push the image.",
    ),
    ProblemCode.IMAGE_DIGEST_MISMATCH: ProblemDescription(
        "layer digest mismatch",
        "An image layer does not match its digest.",
        "Do not use this registry until the mismatch has been investigated.",
        severity=Severity.ERROR,
    ),
    ProblemCode.IMAGE_BROKEN_LINK: ProblemDescription(
        "broken link in image",
        "The image contains a dangling or circular link.",
        "Ask the publisher to replace the link with the file itself.",
    ),
    ProblemCode.IMAGE_BROKEN_TAR: ProblemDescription(
        "invalid layer",
        "An image layer is not a valid tar archive.",
        "Ask the publisher to rebuild and push the image.",
    ),
    ProblemCode.IMAGE_CLIMBING_NAME: ProblemDescription(
        "path traversal in image",
        "A path in the image escapes its root directory.",
        "Do not use the image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_CONFLICTING_NAMES: ProblemDescription(
        "conflicting paths in image",
        "The image uses the same path for a file and a directory.",
        "Ask the publisher to rename or remove one of the entries.",
    ),
    ProblemCode.IMAGE_LEAVING_LINK: ProblemDescription(
        "escaping link in image",
        "A link in the image points outside its root directory.",
        "Do not use the image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_LINE_FEED_IN_NAME: ProblemDescription(
        "newline in image path",
        "A path in the image contains a newline, so no h1 hash can be computed.",
        "Ask the publisher to rename the file.",
    ),
    ProblemCode.IMAGE_LINK_TO_FOLDER: ProblemDescription(
        "directory symlink in image",
        "The image contains a symlink to a directory, which Terraform and OpenTofu cannot hash.",
        "Ask the publisher to replace the symlink with the directory itself.",
    ),
    ProblemCode.IMAGE_NUL_IN_NAME: ProblemDescription(
        "NUL byte in image path",
        "A path in the image contains a NUL byte.",
        "Do not use the image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_RATIO: ProblemDescription(
        "decompression bomb",
        "An image layer's compression ratio exceeds the limit, which is typical of a decompression bomb.",
        "Do not use the image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_SPECIAL_FILE: ProblemDescription(
        "special file in image",
        "The image contains a special file, such as a device or named pipe.",
        "Ask the publisher to remove the file.",
    ),
    ProblemCode.IMAGE_STOPPED: ProblemDescription(
        "image hashing cancelled", "Hashing of the image was cancelled before it finished.", "Run the check again."
    ),
    ProblemCode.IMAGE_THROUGH_LINK: ProblemDescription(
        "write through a symlink",
        "Extracting the image would write a file through a symlink.",
        "Do not use the image. Report it to the publisher.",
    ),
    ProblemCode.IMAGE_TOO_LARGE: ProblemDescription(
        "image too large",
        "The image's extracted size exceeds the limit.",
        "Ask the publisher for an image that contains only the provider.",
    ),
    ProblemCode.IMAGE_TOO_LONG_NAME: ProblemDescription(
        "image file name too long",
        "A name in the image exceeds the filesystem's length limit.",
        "Ask the publisher to shorten the name.",
    ),
    ProblemCode.IMAGE_TOO_MANY_LAYERS: ProblemDescription(
        "too many layers", "The number of image layers exceeds the limit.", "Ask the publisher to squash the layers."
    ),
    ProblemCode.IMAGE_TOO_MANY_MEMBERS: ProblemDescription(
        "too many image entries",
        "The image exceeds the limit on entries or on their total path length.",
        "Ask the publisher for an image that contains only the provider.",
    ),
    ProblemCode.IMAGE_UNREADABLE: ProblemDescription(
        "unreadable layer",
        "A downloaded layer cannot be read from disk.",
        "Check the cache directory's permissions, then run the check again.",
    ),
    ProblemCode.IMAGE_WRONG_DATA: ProblemDescription(
        "corrupt layer",
        "A layer cannot be decompressed or does not match the image configuration.",
        "Do not use the image until the publisher has explained the mismatch.",
    ),
    ProblemCode.WRONG_PLATFORM: ProblemDescription(
        "image platform mismatch",
        "The image's configuration declares a different platform.",
        "Ask the publisher to push the image under the correct platform.",
    ),
}
