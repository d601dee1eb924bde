"""The package cache's size limit, and eviction on a full disk."""

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from lockwarden.core.sources.cache.package_files import MIN_FREE_DISK, evict
from lockwarden.core.sources.cache.size_limit import parse_cache_size
from lockwarden.core.values.errors import InputError


@pytest.mark.parametrize(
    ("text", "size"), [("0", 0), ("500MB", 500_000_000), (" 2 GiB ", 2_147_483_648), ("1.5g", 1_500_000_000)]
)
def test_size(text: str, size: int) -> None:
    assert parse_cache_size(text) == size


@pytest.mark.parametrize("text", ["", "10", "-1GB", "1e3MB", "GB", "2 GB of packages", "9" * 400 + "GB"])
def test_invalid_size(text: str) -> None:
    with pytest.raises(InputError):
        parse_cache_size(text)


@pytest.mark.parametrize(("missing", "kept"), [(0, [0, 1, 2]), (150, [2]), (10_000, [])])
def test_oldest_packages_make_room_on_a_full_disk(tmp_path: Path, monkeypatch, missing: int, kept: list[int]) -> None:
    for number in range(3):
        path = tmp_path / f"{number:064}.zip"
        path.write_bytes(bytes(100))
        os.utime(path, (number, number))
    disk = SimpleNamespace(f_frsize=1, f_blocks=100 * MIN_FREE_DISK, f_bavail=MIN_FREE_DISK - missing)
    monkeypatch.setattr(os, "statvfs", lambda _: disk)
    evict(tmp_path, limit=1000)
    assert sorted(int(path.stem) for path in tmp_path.iterdir()) == kept
