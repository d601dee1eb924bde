"""Approving a provider that no registry has."""

import socket

import httpx
import pytest
from builders.versioned_releases import LINUX, render_configuration
from end_to_end.support.mirrors.company import (
    IN_HOUSE,
    NEW,
    OLD,
    PATCHED,
    POLICY,
    ROOTS,
    find_codes,
    render_declaration,
)
from end_to_end.support.repositories.fix_project import render_rule
from end_to_end.support.tui.company_review import choose_latest, give_reason, open_review, read_records
from end_to_end.support.tui.hint_following import approve
from end_to_end.support.tui.live_review import BACKEND, follow_disk

from lockwarden.demo.transport import WorldTransport
from lockwarden.tui.mirrors.screen import MirrorScreen

pytestmark = pytest.mark.for_coverage

MADE_UP_HOST = "terraform.corp.example"


@pytest.fixture
def on_made_up_host(company, monkeypatch):
    respond = WorldTransport.handle_async_request

    async def resolve(transport, request):
        if request.url.host == MADE_UP_HOST:
            raise httpx.ConnectError("unknown host") from socket.gaierror(socket.EAI_NONAME, "unknown host")
        return await respond(transport, request)

    monkeypatch.setattr(WorldTransport, "handle_async_request", resolve)
    for module in ("mirrors.company", "tui.company_review"):
        monkeypatch.setattr(f"end_to_end.support.{module}.HOST", MADE_UP_HOST)
    company.start(IN_HOUSE)
    configuration = render_configuration({IN_HOUSE: ""}).replace(IN_HOUSE, f"{MADE_UP_HOST}/{IN_HOUSE}")
    company.project.write({f"{root}/main.tf": configuration + BACKEND for root in ROOTS})
    company.merge()
    return company


def test_provider_on_a_made_up_host_is_renewed_upgraded_and_protected(on_made_up_host):
    company = on_made_up_host
    company.approve(OLD, age_days=355)

    async def renew(d):
        await d.press("C")
        await approve(d, "A")

    open_review(company, renew)
    assert "approval-expiring" not in find_codes(company.run("check"), "warning")
    company.merge()
    company.publish(NEW)

    async def upgrade(d):
        await choose_latest(d, IN_HOUSE)
        await approve(d, "A")

    open_review(company, upgrade, "dev")
    assert {str(record.version) for record in read_records(company)} == {OLD, NEW}
    company.merge()
    company.run("check")

    company.swap(IN_HOUSE, NEW, LINUX)
    company.run("upgrade", "--all", "prod", expected=1)

    async def promote(d):
        await choose_latest(d, IN_HOUSE)
        await d.press("A")
        assert "REPLACEMENT" in d.text
        assert all(package.approved for package in d.screen.compared.selection)

    open_review(company, promote, "prod")


@pytest.mark.parametrize(("name", "can_pass"), [(IN_HOUSE, True), (PATCHED, False)])
def test_preview_warns_if_the_saved_mirror_confirms_a_refused_package(company, name, can_pass):
    company.start(name)

    async def scenario(d):
        await d.press("C")
        await d.settle()
        await give_reason(d, "A", "G", "space")
        await d.until_shown("Leave out")
        assert ("can then pass" in d.prose) is can_pass

    open_review(company, scenario, with_origin=True)


def test_approved_provider_is_no_older_problem(company):
    company.adopt(IN_HOUSE)
    company.approve(OLD, age_days=0)

    async def scenario(d):
        await d.until_shown("Ready to commit")
        assert "older finding" not in d.lines[0]

    open_review(company, scenario)


def test_upgrade_without_the_mirror_does_not_blame_the_address(company):
    company.adopt(IN_HOUSE)
    company.publish(NEW)
    company.cli_configuration.write_text("")
    assert "required_providers" not in company.run_text("upgrade", "--all", "dev", expected=1).out
    company.configure_client()
    company.run("upgrade", "--all", "dev")


def test_review_suggests_the_declaration_if_the_policy_expects_a_registry(on_made_up_host):
    company, origin = on_made_up_host, render_rule("sources", "with_origin = true")
    company.project.write({POLICY: origin})
    company.merge()

    async def scenario(d):
        await d.press("C")
        await d.reach(MirrorScreen)
        await d.press("enter")
        await d.settle()
        assert [(package.can_be_approved, "in_house" in package.hint) for package in d.screen.compared.packages] == [
            (False, True)
        ] * 2

        await d.press("escape")
        company.project.write({POLICY: origin + render_declaration()})
        await follow_disk(d)
        await d.press("C")
        await approve(d, "A")

    open_review(company, scenario)
    company.run("check")
