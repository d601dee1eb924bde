"""Approvals behind an OCI mirror, where OpenTofu needs the `zh` of each package."""

import pytest
from builders.versioned_releases import DARWIN, LINUX
from end_to_end.support.mirrors.company import NETWORK, NEW, OCI, OLD, PATCHED, POLICY, REZIPPED, ROOTS, find_codes
from end_to_end.support.repositories.fix_project import render_rule
from end_to_end.support.tui.company_review import open_review
from end_to_end.support.tui.hint_following import approve

pytestmark = pytest.mark.for_coverage


@pytest.mark.parametrize("name", [PATCHED, REZIPPED])
def test_package_that_init_has_locked_is_approved_without_trust(tofu_company, name):
    company = tofu_company
    company.start(name, layout=OCI)
    company.run("check", "--with-origin", expected=1)

    async def scenario(d):
        await d.press("C")
        await approve(d, "A")

    open_review(company, scenario, with_origin=True)
    company.run("check", "--base=origin/main", "--with-origin", expected=1)
    company.run_text("init", "-r", "--write")
    assert "signing_key" in (company.project.directory / POLICY).read_text()
    company.run("check")
    company.run("check", "--source=direct")


def test_approved_zh_stays_disowned_without_an_oci_mirror(tofu_company):
    company = tofu_company
    company.adopt(PATCHED, layout=OCI)
    company.project.write({POLICY: render_rule("sources", "with_origin = true")})
    company.run("check")
    company.layout = NETWORK
    company.configure_client()
    company.serve()
    assert '"verdict": "disowned"' in company.run("check", expected=1).out


def test_approval_of_a_bare_hash_covers_only_a_zh_that_the_mirror_serves(tofu_company):
    tofu_company.adopt(PATCHED, layout=OCI, verdict="unexplained")
    tofu_company.run("check")
    tofu_company.run("check", "--source=direct", expected=1)


def test_expired_approval_covers_no_zh(tofu_company):
    tofu_company.adopt(REZIPPED, layout=OCI, age_days=400)
    tofu_company.run("check", "--source=direct", expected=1)


@pytest.mark.parametrize("name", [PATCHED, REZIPPED])
def test_bump_without_the_zh_fails_until_fix_adds_it(tofu_company, name):
    company = tofu_company
    company.adopt(name, layout=OCI)
    company.publish(NEW)
    company.approve(NEW)
    company.merge()
    company.lock("dev", NEW, as_bot=True)
    assert "install-fails" in find_codes(company.run_ci(expected=1))
    company.run("fix", "dev", "--base=origin/main")
    assert all(package.zh in company.project.read_lock("dev") for package in company.mirrored[name, NEW].values())
    company.run_ci()


@pytest.mark.parametrize("layout", [NETWORK, OCI])
@pytest.mark.parametrize("platform", [LINUX, DARWIN])
def test_trusted_mirror_cannot_replace_an_approved_build(tofu_company, layout, platform):
    company = tofu_company
    company.layout = layout
    company.adopt(PATCHED, layout=layout, rules=render_rule(f'mirror "{company.mirror}"', "trusted = true"))
    company.swap(PATCHED, OLD, platform)
    assert "install-fails" in find_codes(company.run("check", expected=1))
    for root in ROOTS:
        company.lock(root, OLD)
    assert "replacement-added" in find_codes(company.run_ci(expected=1))

    company.git("checkout", ".")
    company.approve(OLD)
    company.merge()
    company.run("fix", "-r")
    company.run_ci()


def test_trusted_mirror_needs_no_approval_for_a_new_version(tofu_company):
    company = tofu_company
    company.layout = OCI
    company.adopt(PATCHED, layout=OCI, rules=render_rule(f'mirror "{company.mirror}"', "trusted = true"))
    company.publish(NEW)
    company.run("upgrade", PATCHED)
    assert NEW in company.project.read_lock("dev")
    company.run_ci()


def test_fix_removes_an_approved_zh_only_if_it_sees_that_the_mirror_is_not_oci(tofu_company):
    company = tofu_company
    company.adopt(REZIPPED, layout=OCI)
    company.project.write({POLICY: render_rule("sources", "with_origin = true")})
    company.merge()
    company.run("fix", "dev", "--source=direct", expected=1)
    assert not company.git("status", "--short")

    company.layout = NETWORK
    company.configure_client()
    company.serve()
    company.run("fix", "dev")
    assert company.mirrored[REZIPPED, OLD][LINUX].zh not in company.project.read_lock("dev")
