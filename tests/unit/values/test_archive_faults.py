"""Problem codes for archive errors in packages and container images."""

import pytest

from lockwarden.core.values.archive_faults import ArchiveFault, image_code, package_code
from lockwarden.core.values.problem_codes import ProblemCode


@pytest.mark.parametrize(
    ("fault", "for_package", "for_image"),
    [
        (ArchiveFault.BROKEN_LINK, ProblemCode.PACKAGE_BROKEN_LINK, ProblemCode.IMAGE_BROKEN_LINK),
        (ArchiveFault.WRONG_DATA, ProblemCode.PACKAGE_FAILED, ProblemCode.IMAGE_WRONG_DATA),
        (ArchiveFault.CHANGED, ProblemCode.PACKAGE_CHANGED, ProblemCode.PACKAGE_FAILED),
    ],
)
def test_inapplicable_fault_maps_to_package_failed(
    fault: ArchiveFault, for_package: ProblemCode, for_image: ProblemCode
) -> None:
    assert (package_code(fault), image_code(fault)) == (for_package, for_image)
