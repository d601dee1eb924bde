"""`--with-origin` is suggested only where it can work, and a bundle wherever the origin may be out of reach."""

import pytest
from fakes.releases import DIRECT, MIRROR, audit, mirror, origin, release, silent
from msgspec.structs import replace

from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.pending_checks import (
    list_source_problems,
    suggest_next_check,
    suggest_origin_check,
)
from lockwarden.core.values import Action, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.hints import suggests

LINUX = "linux_amd64"
WIDGET = release("registry.opentofu.org/acme/widget", "1.0.0", platforms=(LINUX,))
MIRRORED = mirror(WIDGET, LINUX)
BUNDLE = "`lockwarden bundle "
FAILURE = Problem(
    code=ProblemCode.SOURCE_FAILED, severity=Severity.WARNING, message="", cause=Cause(code=ProblemCode.SOURCE_FAILED)
)
UNREACHABLE = replace(silent(DIRECT, "timed out"), problems=(FAILURE,))


@pytest.mark.parametrize(
    ("fields", "offers_origin", "offers_bundle"),
    [
        ({}, True, True),
        ({"is_offline": True}, False, True),
        ({"address": ProviderAddress.parse("terraform.local/acme/widget")}, True, False),
    ],
)
def test_mirror_only_audit(fields, offers_origin: bool, offers_bundle: bool) -> None:
    hint = suggest_origin_check(replace(audit(WIDGET, MIRRORED), **fields))
    assert (suggests(hint, Action.ADD_ORIGIN), "--evidence" in hint) == (offers_origin, offers_bundle)


@pytest.mark.parametrize(("other", "offers_bundle"), [(MIRRORED, True), (silent(MIRROR, "timed out"), False)])
def test_unreachable_origin(other, offers_bundle: bool) -> None:
    result = audit(WIDGET, UNREACHABLE, other)
    assert (BUNDLE in next(list_source_problems(result)).hint) is offers_bundle
    assert (BUNDLE in suggest_next_check(WIDGET.h1(LINUX), Evidence(result))) is offers_bundle


def test_other_problems_of_a_reachable_origin_keep_their_hints() -> None:
    reachable = replace(origin(WIDGET), problems=(FAILURE,))
    assert list(list_source_problems(audit(WIDGET, reachable, MIRRORED))) == [FAILURE]
