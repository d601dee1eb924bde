"""Why an audit went on without an origin registry that it had added by itself."""

from lockwarden.core.values.text.labels import LabelledEnum


class LeftOutOrigin(LabelledEnum):
    """Each label completes the sentence "The origin registry was left out, because"."""

    UNREACHABLE = "unreachable", "it cannot be reached from this machine"
    NO_GPG = "no-gpg", "`gpg` is not available to verify its signatures"
    REQUEST_FAILED = "request-failed", "a request to it or to its download host failed"
    UNSOUND = "unsound", "its checksums, signature or packages could not be verified"
    NOT_PUBLISHED = "not-published", "it does not have this provider"
    VERSION_NOT_LISTED = "version-not-listed", "it does not list this version, which was withdrawn or never published"
    NOT_MIRRORED = "not-mirrored", "the mirror does not serve a package that `init` needs"
    ADDED_PLATFORM = "added-platform", "the mirror serves a build for a platform that the publisher does not support"
    ZIPPED_AGAIN = "zipped-again", "the mirror serves the published files in another, unsigned zip"
    ACCEPTED = "accepted", "the base has already locked the repository's own packages"
    OWN_ARCHIVE = "own-archive", "the `zh` of an approved build is locked, and the publisher has not signed that hash"
