"""A scheduled job keeps its previous result only if a failed request may have caused a warning."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from lockwarden.core.commands.repair_plans.results.outages import has_outage
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode


@pytest.mark.parametrize(
    ("warnings", "codes", "expected"),
    [
        ((), [], False),
        ((), [ProblemCode.CHANGE_NEAR_NAME], False),
        ((), [ProblemCode.CHANGE_NEAR_NAME, ProblemCode.INCOMPLETE], True),
        (("the old release was not compared",), [], True),
    ],
)
def test_look_alike_name_is_no_sign_of_an_outage(warnings, codes, expected):
    releases = Mock(audits={})
    releases.list_version_errors.return_value = [SimpleNamespace(code=None, status=503)]
    fix = SimpleNamespace(warnings=warnings, problems=[SimpleNamespace(code=code) for code in codes])
    target = SimpleNamespace(requirements=SimpleNamespace(unread_calls=()))
    job = SimpleNamespace(fixes=[fix], target=target, releases=releases)

    assert has_outage([job], ExitCode.OK) == expected
