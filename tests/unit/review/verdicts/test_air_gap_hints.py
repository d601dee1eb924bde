"""`--with-origin` is suggested only where it can work, and a bundle wherever the origin may be out of reach."""

import pytest
from fakes.releases import DIRECT, MIRROR, audit, mirror, origin, release, silent
from msgspec.structs import replace

from lockwarden.core.review.hints.planner import plan_entry
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.pending_checks import suggest_next_check, suggest_origin_check
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Action, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.hints import suggests
from lockwarden.core.values.problem import Problem

LINUX = "linux_amd64"
WIDGET = release("registry.opentofu.org/acme/widget", "1.0.0", platforms=(LINUX,))
MIRRORED = mirror(WIDGET, LINUX)
BUNDLE = "`lockwarden bundle "
FAILURE = Problem(
    code=ProblemCode.SOURCE_FAILED, severity=Severity.WARNING, message="", cause=Cause(code=ProblemCode.SOURCE_FAILED)
)
UNREACHABLE = replace(silent(DIRECT, "timed out"), problems=(FAILURE,))


def plan_failure(result):
    entry = LockedProvider(address=result.address, version=result.version, constraints="", hashes=(), line=1)
    provider = ProviderReview(entry=entry, audit=result, rows=(), problems=(FAILURE,), counts={})
    return plan_entry(provider, EMPTY_CONTEXT).problems[0]


@pytest.mark.parametrize(
    ("fields", "offers_origin", "offers_bundle"),
    [
        ({}, True, True),
        ({"is_offline": True}, False, True),
        ({"address": ProviderAddress.parse("terraform.local/acme/widget")}, True, False),
        ({"address": ProviderAddress.parse("terraform.local/acme/widget"), "is_offline": True}, False, True),
    ],
)
def test_mirror_only_audit(fields, offers_origin: bool, offers_bundle: bool) -> None:
    hint = suggest_origin_check(replace(audit(WIDGET, MIRRORED), **fields))
    assert (suggests(hint, Action.ADD_ORIGIN), "--evidence" in hint) == (offers_origin, offers_bundle)
    assert ("in_house" in hint) is ("address" in fields)


@pytest.mark.parametrize(("other", "offers_bundle"), [(MIRRORED, True), (silent(MIRROR, "timed out"), False)])
def test_unreachable_origin(other, offers_bundle: bool) -> None:
    result = audit(WIDGET, UNREACHABLE, other)
    assert (BUNDLE in plan_failure(result).hint) is offers_bundle
    assert (BUNDLE in suggest_next_check(WIDGET.h1(LINUX), Evidence(result))) is offers_bundle


def test_other_problems_of_a_reachable_origin_keep_their_hints() -> None:
    reachable = replace(origin(WIDGET), problems=(FAILURE,))
    assert plan_failure(audit(WIDGET, reachable, MIRRORED)) == FAILURE
