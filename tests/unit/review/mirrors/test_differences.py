"""Whether a mirror has changed a provider's executable."""

import pytest
from fakes.mirror_comparisons import EXECUTABLE, FILES, ORIGINAL, OTHER
from msgspec.structs import replace

from lockwarden.core.review.contents.package_diff import MAX_FILES, PackageFile, PackageTree, diff_packages
from lockwarden.core.review.mirrors.differences import summarize_differences


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        ({"LICENSE": OTHER}, False),
        ({EXECUTABLE: replace(ORIGINAL, mode=0o755)}, False),
        ({"LICENSE": OTHER, EXECUTABLE: OTHER}, True),
        ({"./terraform-provider-widget": OTHER}, True),
        ({EXECUTABLE.upper(): OTHER}, True),
        ({**dict.fromkeys(map(str, range(MAX_FILES)), OTHER), EXECUTABLE: OTHER}, None),
    ],
)
def test_changed_executable(edits: dict[str, PackageFile], expected: bool | None) -> None:
    diff = diff_packages(PackageTree(name="origin", files=FILES), PackageTree(name="mirror", files=FILES | edits))
    differences = summarize_differences(diff)
    assert differences.changes_executable is expected
    assert (differences.differing, differences.total) == (len(edits), len(FILES | edits))
