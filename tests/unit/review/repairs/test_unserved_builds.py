"""A failed request can hide that a bad hash is that of a mirror's own build."""

import pytest
from builders.audits import LINUX, MIRROR, audit, h1, make_source_result, origin_with
from builders.reviews import review
from msgspec.structs import replace

from lockwarden.core.review.repairs.unserved_builds import find_own_build_failure
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

TIMEOUT = Problem(code=ProblemCode.AUDIT_OUT_OF_TIME, severity=Severity.WARNING, message="")


@pytest.mark.parametrize("has_timed_out", [False, True])
@pytest.mark.parametrize("has_mirror", [False, True])
def test_timeout_may_hide_a_mirrors_package(has_mirror: bool, has_timed_out: bool) -> None:
    mirrors = [make_source_result(MIRROR, platforms=[LINUX])] * has_mirror
    release = replace(audit(origin_with(LINUX), *mirrors), problems=(TIMEOUT,) * has_timed_out)
    (provider,) = review([h1("own build")], release).providers
    assert (find_own_build_failure(provider) is not None) is (has_mirror and has_timed_out)
