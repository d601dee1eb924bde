"""Compare the hashes that a network mirror lists with the package that it serves.

Terraform accepts a package if any listed hash matches, and rejects a hash without a scheme. Lockwarden also checks each
hash separately, so that a correct hash cannot hide a wrong one.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from msgspec import Struct

from lockwarden.core.sources.protocols.mirror_documents import MirrorArchive
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.hashes import H1, PREFERRED_SCHEMES
from lockwarden.core.values.problem import Problem

_MAX_PROBLEMS: Final = 20
_MAX_EXAMPLES: Final = 5


class ServedHashes(Struct, frozen=True, kw_only=True):
    """The hashes computed from a mirror's package for one platform."""

    zh: Hash
    h1_archive: Hash | None
    """None if the archive's content cannot be hashed."""
    h1_directory: Hash | None
    unhashable: str = ""
    """Why there is no `h1`."""

    @property
    def matching(self) -> frozenset[Hash]:
        """The hashes that count as a match. Terraform compares an `h1` only with the archive's."""
        return frozenset({self.zh} if self.h1_archive is None else {self.zh, self.h1_archive})


class ExpectedHashes(Struct, frozen=True, kw_only=True):
    """The listed hashes that Terraform checks a package against, and any malformed entries."""

    hashes: tuple[Hash, ...]
    malformed: tuple[str, ...]

    @classmethod
    def from_archives(
        cls, target: MirrorArchive, archives: Iterable[MirrorArchive], *, trust_all: bool
    ) -> ExpectedHashes:
        """Collect the target platform's hashes, or those of all platforms for a trusted mirror."""
        selected = tuple(archives) if trust_all else (target,)
        return cls(
            hashes=tuple(dict.fromkeys(hash_ for archive in selected for hash_ in archive.hashes)),
            malformed=tuple(text for archive in selected for text in archive.malformed),
        )

    def find_matches(self, served: ServedHashes) -> frozenset[Hash]:
        return served.matching.intersection(self.hashes)

    def find_rejection(self, served: ServedHashes) -> str:
        """Return why Terraform would reject the package. Empty if it passes or no hashes are listed."""
        if self.malformed:
            return f"the mirror lists “{_truncate(self.malformed[0])}”, which is not a valid hash"
        if not self.hashes:
            return ""
        supported = [hash_ for hash_ in self.hashes if hash_.scheme in PREFERRED_SCHEMES]
        if not supported:
            return "the mirror lists only hash schemes that `init` does not support (neither `h1:` nor `zh:`)"
        if served.h1_archive is None and any(hash_.scheme == H1 for hash_ in supported):
            return f"the package cannot be checked against the h1 hash that the mirror lists: {served.unhashable}"
        if self.find_matches(served):
            return ""
        if len(supported) == 1:
            return f"the package does not match the hash that the mirror lists ({supported[0]})"
        return "the package matches none of the hashes that the mirror lists"


def explain_hash_mismatch(hash_: Hash, served: ServedHashes) -> str:
    """Return why a listed hash is wrong. Empty if it matches or cannot be checked."""
    if hash_ in served.matching or hash_ == served.h1_directory:
        return ""
    if hash_.flaw:
        return hash_.flaw
    if hash_.scheme == H1 and served.h1_archive is None:
        return ""
    return "the package on the mirror does not match the listed hash"


def find_listing_problems(archives: Sequence[MirrorArchive], source: str) -> Iterator[Problem]:
    """Yield the problems that need no download, at most one of each kind."""
    malformed = [(archive, text) for archive in archives for text in archive.malformed[:1]]
    if malformed:
        examples = _format_examples(
            [f"“{_truncate(text)}” for {_truncate(archive.key)}" for archive, text in malformed]
        )
        yield Problem(
            code=ProblemCode.MIRROR_HASH_MALFORMED,
            severity=Severity.ERROR,
            message=f"{source} lists hashes without a scheme prefix such as `h1:` ({examples})",
            hint="ask the mirror's administrator to list `h1:` or `zh:` hashes. Until then, `init` rejects these "
            "packages",
            source=source,
        )
    invalid_platforms = [f"“{_truncate(archive.key)}”" for archive in archives if archive.platform is None]
    if invalid_platforms:
        yield Problem(
            code=ProblemCode.MIRROR_PLATFORM_MALFORMED,
            severity=Severity.NOTE,
            message=f"{source} lists archives under invalid platform names: {_format_examples(invalid_platforms)}",
            hint="ask the mirror's administrator to use platform names such as `linux_amd64`. `init` ignores "
            "invalid platform names",
            source=source,
        )
    unsupported = [
        _truncate(archive.key)
        for archive in archives
        if archive.hashes and not any(hash_.scheme in PREFERRED_SCHEMES for hash_ in archive.hashes)
    ]
    if unsupported:
        yield Problem(
            code=ProblemCode.MIRROR_HASHES_UNSUPPORTED,
            severity=Severity.WARNING,
            message=f"{source} lists only unsupported hash schemes for {_format_examples(unsupported)}",
            hint="ask the mirror's administrator to list `h1:` or `zh:` hashes. Until then, `init` rejects these "
            "packages",
            source=source,
        )
    without_hashes = [
        _truncate(archive.key)
        for archive in archives
        if archive.platform and not archive.hashes and not archive.malformed
    ]
    if without_hashes:
        yield Problem(
            code=ProblemCode.MIRROR_OFFERS_NO_HASH,
            severity=Severity.NOTE,
            message=f"{source} lists no hashes for {_format_examples(without_hashes)}",
            hint="ask the mirror's administrator to list `h1:` or `zh:` hashes. Without them, `init` can check "
            "these packages only against the lock file",
            source=source,
        )


def _format_examples(texts: Sequence[str]) -> str:
    more = f", and {len(texts) - _MAX_EXAMPLES} more" if len(texts) > _MAX_EXAMPLES else ""
    return f"{', '.join(texts[:_MAX_EXAMPLES])}{more}"


def find_hash_problems(archive: MirrorArchive, served: ServedHashes, source: str) -> Iterator[Problem]:
    """Report each listed hash that does not match the package or could not be compared."""
    problems = [problem for hash_ in archive.hashes if (problem := _check_hash(hash_, archive, served, source))]
    yield from problems[:_MAX_PROBLEMS]
    if len(problems) > _MAX_PROBLEMS:
        yield Problem(
            code=ProblemCode.MIRROR_HASH_MISMATCH,
            severity=Severity.ERROR,
            message=f"{source} lists {len(problems)} wrong or unverifiable hashes for {_truncate(archive.key)} "
            f"({len(problems) - _MAX_PROBLEMS} not shown)",
            source=source,
        )


def _check_hash(hash_: Hash, archive: MirrorArchive, served: ServedHashes, source: str) -> Problem | None:
    listing = f"{source} lists {_truncate(hash_.text)} for {_truncate(archive.key)}"
    if hash_.scheme not in PREFERRED_SCHEMES:
        return Problem(
            code=ProblemCode.MIRROR_HASH_SCHEME,
            severity=Severity.NOTE,
            message=f"{listing}: {hash_.flaw}",
            source=source,
        )
    if reason := explain_hash_mismatch(hash_, served):
        return Problem(
            code=ProblemCode.MIRROR_HASH_MISMATCH,
            severity=Severity.ERROR,
            message=f"hash mismatch: {listing}, but {reason}",
            hint="do not approve this hash. Ask the mirror's administrator where it came from",
            source=source,
        )
    if hash_ == served.h1_directory and hash_ != served.h1_archive:
        return Problem(
            code=ProblemCode.MIRROR_HASH_OF_FOLDER,
            severity=Severity.WARNING,
            message=f"{listing}. That is the h1 hash of the unpacked package. `init` computes the h1 from the zip "
            "archive, which gives a different hash for this package",
            hint="ask the mirror's administrator to recompute the h1 hash from the zip archive, without "
            "unpacking it first",
            source=source,
        )
    if hash_ not in served.matching:
        return Problem(
            code=ProblemCode.MIRROR_HASH_UNCHECKED,
            severity=Severity.WARNING,
            message=f"{listing}, but that hash could not be compared with the package: {served.unhashable}",
            source=source,
        )
    return None


def find_mismatched_hashes(archive: MirrorArchive, served: ServedHashes) -> dict[Hash, str]:
    """Map each listed hash that is known to be wrong to the reason."""
    return {hash_: reason for hash_ in archive.hashes if (reason := explain_hash_mismatch(hash_, served))}


def _truncate(text: str) -> str:
    return text if len(text) <= 120 else f"{text[:120]}…"
