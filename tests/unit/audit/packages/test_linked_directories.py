"""A symlink to a directory of the package is hashed by its text."""

from hashlib import sha256

import pytest

from lockwarden.core.audit.packages.directory_trees import read_package_tree
from lockwarden.core.sources.cache.unpacked_packages import hash_directory_files
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError


@pytest.fixture
def package(tmp_path):
    package = tmp_path / "package"
    for name in ("inner", "examples", ".git/hooks"):
        (package / name).mkdir(parents=True)
    (package / "inner/main.tf").write_text("content")
    (package / "self").symlink_to(".")
    (package / ".git/detour").symlink_to("../inner")
    return package


@pytest.mark.parametrize(
    ("text", "hashed"),
    [("../inner", "../inner"), ("./../inner/", "./../inner/"), ("..", ".."), ("../inner/main.tf", "content")],
)
def test_installed_and_upstream_links_have_the_same_digest(package, text, hashed):
    (package / "examples/link").symlink_to(text)
    expected = sha256(hashed.encode())
    assert dict(hash_directory_files(package, exclude=".git"))[b"examples/link"] == expected.digest()
    assert read_package_tree(package, name="").digests["examples/link"] == expected.hexdigest()


@pytest.mark.parametrize("text", ["..", "self/..", "../package/inner", "{package}/inner", ".git/hooks", ".git/detour"])
def test_link_through_files_that_are_not_hashed_is_refused(package, text):
    (package / "link").symlink_to(text.format(package=package))
    with pytest.raises(ArchiveError) as error:
        hash_directory_files(package, exclude=".git")
    assert error.value.code is ArchiveFault.LINK_TO_FOLDER
