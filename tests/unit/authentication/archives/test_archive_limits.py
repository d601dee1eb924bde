"""Archive limits, member anomalies and file access errors."""

import os
from pathlib import Path

import pytest
from builders.zips import BINARY, DIRECTORY_MODE, Entry, Zip, codes, inspect, inspect_archive, plain

from lockwarden.api import hash_package
from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.authentication.archives.oddities import OddityCode
from lockwarden.core.values.errors import ArchiveError

PLAIN = Zip(entries=plain()).bytes()


def test_member_count_limit(tmp_path: Path) -> None:
    facts = inspect(tmp_path, Zip(entries=plain()), ArchiveLimits(members=1))
    assert (codes(facts, fatal=True), facts.members, facts.h1_archive) == ({"too-many-members"}, 2, None)


def test_central_directory_size_limit(tmp_path: Path) -> None:
    facts = inspect(tmp_path, Zip(entries=plain()), ArchiveLimits(directory_size=100))
    assert codes(facts, fatal=True) == {"too-many-members"}


def test_declared_size_is_checked_before_inflating(tmp_path: Path) -> None:
    facts = inspect(tmp_path, Zip(entries=plain()), ArchiveLimits(unpacked_size=33))
    assert (codes(facts, fatal=True), facts.unpacked_size) == ({"too-large"}, 0)


BOMB = Entry(name="zeros", content=bytes(64 * 1024 * 1024), deflate=True)


def test_zip_bomb_stops_soon_after_ratio_floor(tmp_path: Path) -> None:
    facts = inspect(tmp_path, Zip(entries=[BOMB]), ArchiveLimits(ratio=100, ratio_floor=8 * 1024 * 1024))
    assert (codes(facts, fatal=True), facts.h1_archive) == ({"ratio"}, None)
    assert facts.unpacked_size <= 10 * 1024 * 1024


def test_zip_bomb_with_false_size_stops_early(tmp_path: Path) -> None:
    bomb = Entry(name="zeros", data=BOMB.stored, size=10, method=8)
    facts = inspect(tmp_path, Zip(entries=[bomb]))
    assert codes(facts, fatal=True) == {"wrong-size"}
    assert facts.unpacked_size <= 2 * 1024 * 1024


def test_size_limit_applies_to_inflated_bytes(tmp_path: Path) -> None:
    bomb = Entry(name="zeros", data=BOMB.stored, size=10, method=8)
    facts = inspect(tmp_path, Zip(entries=[bomb]), ArchiveLimits(unpacked_size=1000))
    assert codes(facts, fatal=True) == {"too-large"}


def test_hashing_can_be_cancelled(tmp_path: Path) -> None:
    path = tmp_path / "package.zip"
    path.write_bytes(PLAIN)
    with pytest.raises(ArchiveError) as caught:
        inspect_archive(path, stop=lambda: True)
    assert caught.value.code == "stopped"


def test_symlink_to_archive_is_followed(tmp_path: Path) -> None:
    (tmp_path / "real.zip").write_bytes(PLAIN)
    (tmp_path / "link.zip").symlink_to("real.zip")
    assert hash_package(tmp_path / "link.zip") == hash_package(tmp_path / "real.zip")


@pytest.mark.parametrize(("kind", "code"), [("missing", "unreadable"), ("pipe", "not-a-file")])
def test_missing_or_non_regular_file_is_rejected(kind: str, code: str, tmp_path: Path) -> None:
    path = tmp_path / kind
    if kind == "pipe":
        os.mkfifo(path)
    with pytest.raises(ArchiveError) as caught:
        hash_package(path)
    assert caught.value.code == code


def test_multiple_executables_are_reported(tmp_path: Path) -> None:
    older = Entry(name="terraform-provider-demo_v1.2.2", content=b"old")
    nested = Entry(name="docs/terraform-provider-demo", content=b"")
    facts = inspect(tmp_path, Zip(entries=plain(older, nested)))
    assert codes(facts) == {"several-executables"}
    assert facts.executables == ("terraform-provider-demo_v1.2.2", BINARY)


def test_unreadable_mode_is_reported(tmp_path: Path) -> None:
    assert codes(inspect(tmp_path, Zip(entries=plain(Entry(name="a", mode=0o100000))))) == {"unreadable-mode"}


def test_anomalies_are_grouped_by_code(tmp_path: Path) -> None:
    links = [Entry(name=f"link{number}", content=b"a", mode=0o120777) for number in range(4)]
    (anomaly,) = inspect(tmp_path, Zip(entries=plain(*links))).oddities
    assert anomaly.code is OddityCode.LINK
    assert anomaly.message.startswith("“link0”")
    assert anomaly.message.endswith("(and 3 more like it)")


def test_group_is_fatal_if_any_anomaly_is_fatal(tmp_path: Path) -> None:
    entries = [Entry(name="a", content=b"x", mode=DIRECTORY_MODE), Entry(name="b/", content=b"x", mode=DIRECTORY_MODE)]
    (anomaly,) = (o for o in inspect(tmp_path, Zip(entries=entries)).oddities if o.fatal)
    assert "“b/”" in anomaly.message
    assert "1 more" in anomaly.message


def test_member_names_are_truncated_and_escaped(tmp_path: Path) -> None:
    facts = inspect(tmp_path, Zip(entries=plain(Entry(name=b"/\xe9" + b"x" * 200))))
    (anomaly,) = facts.oddities
    assert "“/\\xe9" + "x" * 115 + "…”" in anomaly.message
