"""`check` warns in the last 30 days of an approval that is still needed, and the mirror review renews it."""

from datetime import UTC, datetime, timedelta

import pytest
from builders.versioned_releases import DARWIN, LINUX
from end_to_end.support.mirrors.company import (
    APPROVALS,
    IN_HOUSE,
    NEW,
    OLD,
    PATCHED,
    PROVIDERS,
    REZIPPED,
    list_problems,
    zip_again,
)
from end_to_end.support.repositories.fix_project import MIRROR_URL, render_rule
from end_to_end.support.tui.company_review import open_review, read_records
from end_to_end.support.tui.hint_following import approve

pytestmark = pytest.mark.for_coverage

EXPIRING, EXPIRED = 355, 370
"""Ages in days."""


def list_reminders(result):
    return [problem for problem in list_problems(result, "warning") if problem["code"] == "approval-expiring"]


@pytest.mark.parametrize(("days_left", "count"), [(30, 0), (29, 4), (0, 4)])
def test_warning_is_visible_in_the_last_30_days(company, days_left, count):
    company.adopt(*PROVIDERS, age_days=365 - days_left)
    assert len(list_reminders(company.run("check", "dev"))) == count
    assert ("approval-expiring" in company.run_text("check").out) is bool(count)


def test_warning_gives_the_earliest_last_day(company):
    company.adopt(PATCHED, age_days=EXPIRING)
    soon = datetime.now(UTC).date() + timedelta(days=2)
    path = company.project.directory / APPROVALS
    path.write_text(path.read_text().replace("  reason =", f'  until = "{soon}"\n  reason =', 1))
    [reminder] = list_reminders(company.run("check", "dev"))
    assert str(soon) in reminder["message"]


def test_approval_that_supplies_a_required_signature_is_needed(company):
    key = render_rule(f'signing_key "SHA256:{"A" * 43}"', 'scheme = "sshsig"')
    company.adopt(REZIPPED, rules=key + render_rule("require", 'signatures = ["sshsig"]'), age_days=EXPIRING)
    assert list_reminders(company.run("check", "dev", "--source=direct", expected=1))


def test_hash_that_no_source_serves_is_renewed_on_its_own(company):
    company.adopt(PATCHED, age_days=EXPIRING)
    [reminder] = list_reminders(company.run("check", "dev", "--source=direct"))
    assert "`R`" in reminder["hint"]


@pytest.mark.parametrize("reason", ["upgraded", "trusted", "publisher's archive", "renewed in this change"])
def test_approval_that_is_no_longer_needed_has_no_warning(company, reason):
    rules = render_rule("require", "signed = true")
    if reason == "trusted":
        rules = render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")
    company.adopt(REZIPPED, rules=rules, age_days=EXPIRING)
    options = []
    if reason == "upgraded":
        company.publish(NEW)
        company.approve(NEW)
        company.lock("dev", NEW)
    if reason == "publisher's archive":
        company.mirrored[REZIPPED, OLD] = company.public[REZIPPED, OLD].packages
        company.serve()
    if reason == "renewed in this change":
        company.approve(OLD)
        options = ["--base=origin/main"]
    assert not list_reminders(company.run("check", "dev", *options))


@pytest.mark.parametrize(("name", "age"), [(name, age) for name in PROVIDERS for age in (EXPIRING, EXPIRED)])
def test_renewal_repeats_the_hashes_and_leaves_the_lock_files_alone(company, name, age):
    company.adopt(name, age_days=age)
    if name == PATCHED:
        company.lock("prod", OLD, as_bot=True)
        company.merge()
        company.mirrored[name, OLD][LINUX] = zip_again(company.mirrored[name, OLD][LINUX])
        company.serve()
    old = read_records(company)
    [reminder] = list_reminders(company.run("check", "dev", expected=None))
    assert ("expired" in reminder["message"]) is (age == EXPIRED)

    async def scenario(d):
        await d.press("C")
        await approve(d)

    open_review(company, scenario)
    assert company.git("diff", "--name-only").split() == [APPROVALS]
    renewed = read_records(company)[len(old) :]
    assert len(renewed) == len(old)
    assert all(any(record.hashes <= earlier.hashes for earlier in old) for record in renewed)
    assert not list_reminders(company.run("check", "dev"))
    assert f"approved until {renewed[0].expires_on}" in " ".join(company.run_text("check", "dev").out.split())


def test_renewal_does_not_take_a_swapped_package(company):
    company.adopt(IN_HOUSE, age_days=EXPIRING)
    swapped = company.swap(IN_HOUSE, OLD, DARWIN)

    async def scenario(d):
        await d.press("C")
        await approve(d, "A")

    open_review(company, scenario)
    assert [str(record.platform) for record in read_records(company)[2:]] == [LINUX]
    assert swapped.h1 not in company.git("diff")
