"""When a module that was not read makes the result incomplete."""

import pytest

from lockwarden.core.review.checks.unread_modules import (
    Fetching,
    makes_incomplete,
    report_not_fetched,
    report_not_read,
    select_changed_calls,
)
from lockwarden.core.terraform.configuration.inputs.downloads import CallFailure, RemoteCall, UnreadCause
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, UnreadCall
from lockwarden.core.values import Client

FAILED, UNSUPPORTED, COMPUTED = UnreadCause.DOWNLOAD_FAILED, UnreadCause.UNSUPPORTED, UnreadCause.COMPUTED


def unread(origin: str, cause: UnreadCause | None = None) -> UnreadCall:
    call = RemoteCall(source="acme/net/aws", client=Client.TERRAFORM)
    failure = cause and CallFailure(cause=cause, reason="HTTP 401", hint="set a token")
    return UnreadCall(call=call, path="main.tf", line=4, origin=origin, failure=failure)


@pytest.mark.parametrize(
    ("fetching", "if_unchanged", "if_changed"),
    [
        (Fetching.OFF, set(), set()),
        (Fetching.BY_DEFAULT, set(), {FAILED, UNSUPPORTED, COMPUTED}),
        (Fetching.REQUESTED, {FAILED}, {FAILED, UNSUPPORTED, COMPUTED}),
    ],
)
def test_causes_that_make_the_result_incomplete(fetching: Fetching, if_unchanged: set, if_changed: set) -> None:
    for is_changed, expected in ((False, if_unchanged), (True, if_changed)):
        assert {cause for cause in UnreadCause if makes_incomplete(cause, fetching, is_changed=is_changed)} == expected


def test_call_is_changed_if_no_base_has_it() -> None:
    calls = [unread("ours"), unread("theirs"), unread("new")]
    sides = [ConfigurationRequirements(unread_calls=(call,)) for call in calls[:2]]
    assert select_changed_calls(calls, sides) == calls[2:]
    assert select_changed_calls(calls, []) == []


@pytest.mark.parametrize("cause", [FAILED, UNSUPPORTED, COMPUTED])
def test_unread_call_is_an_incomplete_finding(cause: UnreadCause) -> None:
    problem = report_not_read(unread("", cause), "app/main.tf", is_changed=True)
    assert (problem.code.is_incomplete, problem.path, problem.line) == (True, "app/main.tf", 4)
    assert (problem.hint == "set a token") == (cause is FAILED)


def test_modules_on_an_unreachable_host_share_one_finding() -> None:
    failure = CallFailure(cause=FAILED, reason="timed out", host="git.test", is_host_down=True)
    calls = (RemoteCall(source=f"git::https://git.test/{name}", client=Client.TERRAFORM) for name in "ab")
    unread_calls = (UnreadCall(call=call, path="main.tf", line=4, failure=failure) for call in calls)
    assert len({report_not_read(call, "main.tf", is_changed=False) for call in unread_calls}) == 1


def test_call_that_was_not_tried_is_only_a_warning() -> None:
    problem = report_not_fetched(unread(""), "main.tf")
    assert (problem.code, problem.code.is_incomplete) == ("module-change-unchecked", False)
