"""Check that the same URL or checksum describes the same package in every metadata file.

This lets namespaces that share packages, such as `hashicorp/X` and `opentofu/X`, validate each other.
"""

import hashlib
from collections.abc import Iterator
from typing import Final

from lockwarden.core.extras.backfill.metadata.findings import MetadataFinding
from lockwarden.core.extras.backfill.metadata.model import ProviderMetadata, Target
from lockwarden.core.values import ProblemCode, Severity

_DIGEST_BYTES: Final = 12
"""Long enough to avoid collisions at the scale of a registry."""
_Seen = tuple[bytes, int, int, int]
"""A value's digest, and the indexes of its file, version and target."""


class CrossFileChecker:
    """Compares files incrementally, storing only digests to limit memory use."""

    def __init__(self) -> None:
        self._files: list[str] = []
        self._paths: dict[str, str] = {}
        self._zh_by_url: dict[bytes, _Seen] = {}
        self._h1_by_zh: dict[bytes, _Seen] = {}
        self._size_by_zh: dict[bytes, _Seen] = {}

    def check(self, path: str, metadata: ProviderMetadata) -> Iterator[MetadataFinding]:
        """Yield conflicts between this file and those checked earlier."""
        file_index = len(self._files)
        self._files.append(path)
        other = self._paths.setdefault(path.lower(), path)
        if other != path:
            yield MetadataFinding(
                code=ProblemCode.METADATA_TWIN,
                severity=Severity.ERROR,
                message=f"this file's path differs from {other} only in letter case, so the registry publishes only "
                "one of the two",
                hint="check which of the two metadata files the registry serves, and remove the other",
            )
        for version_index, version in enumerate(metadata.listed_versions):
            for target_index, target in enumerate(version.packages):
                for description, earlier_index in self._find_conflicts(
                    target, (file_index, version_index, target_index)
                ):
                    yield MetadataFinding(
                        code=ProblemCode.METADATA_CONTRADICTION,
                        severity=Severity.ERROR,
                        message=f"{version.version} {target.platform}: {description} in {self._files[earlier_index]}",
                        hint="recompute the package's hashes and size, then correct the wrong entry",
                        version=version_index,
                        target=target_index,
                    )

    def _find_conflicts(self, target: Target, position: tuple[int, int, int]) -> Iterator[tuple[str, int]]:
        url, zh = _hash_text(target.download_url), _hash_text(target.shasum)
        checks = [("the same download URL is listed with a different shasum", self._zh_by_url, url, zh)]
        if target.h1:
            description = "a package with the same shasum is listed with a different h1"
            checks.append((description, self._h1_by_zh, zh, _hash_text(target.h1)))
        if target.size:
            description = "a package with the same shasum is listed with a different size"
            checks.append((description, self._size_by_zh, zh, _hash_text(str(target.size))))
        for description, index, key, value in checks:
            seen = index.setdefault(key, (value, *position))
            if seen[0] != value:
                yield description, seen[1]


def _hash_text(text: str) -> bytes:
    return hashlib.sha256(text.encode("utf-8", "surrogatepass")).digest()[:_DIGEST_BYTES]
