"""Check that the same URL or checksum describes the same package in every metadata file.

This lets namespaces that share packages, such as `hashicorp/X` and `opentofu/X`, validate each other.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from typing import Final

from lockwarden.core.registry_metadata.findings import MetadataFinding
from lockwarden.core.registry_metadata.model import ProviderMetadata, Target
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

_DIGEST: Final = 12
"""Long enough to avoid collisions at the scale of a registry."""
_Seen = tuple[bytes, int, int, int]
"""A value's digest, and the indexes of its file, version and target."""


class AcrossFiles:
    """Compares files incrementally, storing only digests to limit memory use."""

    def __init__(self) -> None:
        self._files: list[str] = []
        self._paths: dict[str, str] = {}
        self._zh_of_url: dict[bytes, _Seen] = {}
        self._h1_of_zh: dict[bytes, _Seen] = {}
        self._size_of_zh: dict[bytes, _Seen] = {}

    def findings(self, path: str, metadata: ProviderMetadata) -> Iterator[MetadataFinding]:
        """Yield conflicts between this file and those checked earlier."""
        file_index = len(self._files)
        self._files.append(path)
        other = self._paths.setdefault(path.lower(), path)
        if other != path:
            yield MetadataFinding(
                code=ProblemCode.METADATA_TWIN,
                severity=Severity.ERROR,
                message=f"this path differs from {other} only in case, so only one of them is published",
                hint="remove the file that is not being published",
            )
        for version_index, version in enumerate(metadata.listed):
            for target_index, target in enumerate(version.packages):
                for description, earlier_index in self._differing(target, (file_index, version_index, target_index)):
                    yield MetadataFinding(
                        code=ProblemCode.METADATA_CONTRADICTION,
                        severity=Severity.ERROR,
                        message=f"{version.version} {target.platform}: {description} in {self._files[earlier_index]}",
                        hint="recompute the value from the package and correct the wrong entry",
                        version=version_index,
                        target=target_index,
                    )

    def _differing(self, target: Target, where: tuple[int, int, int]) -> Iterator[tuple[str, int]]:
        url, zh = _short(target.download_url), _short(target.shasum)
        checks = [("the same URL has a different shasum", self._zh_of_url, url, zh)]
        if target.h1:
            checks.append(("the same shasum has a different h1", self._h1_of_zh, zh, _short(target.h1)))
        if target.size:
            checks.append(("the same shasum has a different size", self._size_of_zh, zh, _short(str(target.size))))
        for description, index, key, value in checks:
            seen = index.setdefault(key, (value, *where))
            if seen[0] != value:
                yield description, seen[1]


def _short(text: str) -> bytes:
    return hashlib.sha256(text.encode("utf-8", "surrogatepass")).digest()[:_DIGEST]
