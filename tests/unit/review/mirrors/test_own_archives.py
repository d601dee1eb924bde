"""Which of a mirror's packages stay selected once the user has named their own archives."""

from base64 import b64encode
from hashlib import sha256
from zipfile import ZipFile

import pytest
from fakes.mirror_comparisons import DOWNLOADED, EXECUTABLE, FILES, OTHER, REBUILT, build_review
from msgspec.structs import replace

from lockwarden.core.commands.mirrors.own_archives import hash_own_archives
from lockwarden.core.review.contents.package_diff import PackageTree, diff_packages
from lockwarden.core.review.mirrors.comparison import MirrorStatus, compare_mirror
from lockwarden.core.review.mirrors.own_archives import (
    BuildMatch,
    compare_build,
    compare_hash,
    name_build,
    name_builds,
    stays_selected,
)
from lockwarden.core.system.typed_paths import split_typed_paths
from lockwarden.core.values import Hash, Platform, Version
from lockwarden.core.values.errors import InputError, LockwardenError

PACKAGE = compare_mirror(build_review(DOWNLOADED, REBUILT))[0]
NAME, H1 = name_build(PACKAGE), PACKAGE.on_mirror.h1_directory
ARCHIVE = f"terraform-provider-{NAME.address.type}_{NAME.version}_{NAME.platform}.zip"
BUILDS = {
    BuildMatch.SAME: {NAME: H1},
    BuildMatch.DIFFERENT: {NAME: Hash("h1:" + "A" * 43 + "=")},
    BuildMatch.NOT_COMPARED: {
        NAME._replace(platform=Platform("plan9", "arm")): H1,
        NAME._replace(version=Version.parse("9.9.9")): H1,
    },
}


def diff_file(path):
    return diff_packages(
        PackageTree(name="origin", files=FILES), PackageTree(name="mirror", files=FILES | {path: OTHER})
    )


@pytest.mark.parametrize("match", BuildMatch)
@pytest.mark.parametrize(
    ("changes", "diff", "has_publishers_executable"),
    [
        ({}, diff_file("NOTICE"), True),
        ({"status": MirrorStatus.REPACKAGED}, None, True),
        ({"approved": True, "due": "soon"}, diff_file("NOTICE"), True),
        ({"approved": True, "due": "soon"}, diff_file(EXECUTABLE), False),
        ({}, diff_file(EXECUTABLE), False),
        ({}, None, False),
        ({}, LockwardenError("the download failed"), False),
        ({"status": MirrorStatus.MIRROR_ONLY}, None, False),
        ({"is_for_other_platform": True}, diff_file("NOTICE"), False),
    ],
)
def test_another_executable_must_be_the_same(match, changes, diff, has_publishers_executable):
    package = replace(PACKAGE, **changes)
    diffs = {} if diff is None else {package.identity: diff}
    assert compare_build(package, BUILDS[match]) is match
    assert stays_selected(package, BUILDS[match], diffs) is (has_publishers_executable or match is BuildMatch.SAME)


@pytest.mark.parametrize("match", [BuildMatch.SAME, BuildMatch.DIFFERENT, BuildMatch.NOT_COMPARED])
def test_both_hashes_of_a_package_compare_like_the_package(match):
    provider, hashes = PACKAGE.provider, {H1, PACKAGE.on_mirror.zh}
    builds = {name: h1 for name, h1 in BUILDS[match].items() if name.version == NAME.version}
    assert [compare_hash(provider, row, builds) for row in provider.rows if row.hash in hashes] == [match] * 2


def test_hash_is_named_like_its_package():
    (row,) = (row for row in PACKAGE.provider.rows if row.hash == H1)
    assert name_builds(PACKAGE.provider, row) == [NAME]


def write_archive(directory, name=ARCHIVE):
    directory.mkdir(exist_ok=True)
    with ZipFile(directory / name, "w") as archive:
        archive.writestr("terraform-provider-widget", "ours")


def hash_typed(text):
    return hash_own_archives(split_typed_paths(text), [NAME], lambda: False)


@pytest.mark.parametrize(
    "text", ["my dist", " 'my dist' ", r"my\ dist/*.zip", f'"my dist/{ARCHIVE}" "my dist"', "~/my dist"]
)
def test_archives_are_found_by_their_names(text, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    write_archive(tmp_path / "my dist")
    (tmp_path / "my dist" / ARCHIVE.replace(str(NAME.version), "9.9.9")).write_text("not read")
    listing = f"{sha256(b'ours').hexdigest()}  terraform-provider-widget\n"
    assert hash_typed(text) == {NAME: Hash("h1:" + b64encode(sha256(listing.encode()).digest()).decode())}


@pytest.mark.parametrize("text", ["a b", "missing", "a missing", "renamed", "damaged", "nested", "'a", "a\0"])
def test_an_unusable_field_compares_nothing(text, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for directory in ("a", "b", "damaged"):
        write_archive(tmp_path / directory)
    write_archive(tmp_path / "renamed", "widget.zip")
    (tmp_path / "damaged" / ARCHIVE).write_text("not a zip")
    (tmp_path / "nested" / ARCHIVE).mkdir(parents=True)
    with pytest.raises(InputError):
        hash_typed(text)


def test_a_package_without_an_h1_is_not_called_different():
    assert compare_build(replace(PACKAGE, on_mirror=None), BUILDS[BuildMatch.SAME]) is BuildMatch.NOT_COMPARED
