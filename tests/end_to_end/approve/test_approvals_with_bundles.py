"""Approvals behind an air gap, where a bundle stands in for the registry and `--source` names the mirror."""

import pytest
from builders.versioned_releases import DARWIN, LINUX
from end_to_end.support.mirrors.company import IN_HOUSE, MAC_BUILD, OLD, PATCHED, REZIPPED, find_codes, list_problems
from end_to_end.support.repositories.fix_project import MIRROR_URL, render_rule

pytestmark = pytest.mark.for_coverage


def record(company, path, *options):
    company.run_text("bundle", "dev", "-o", str(path), "--sign-key", str(path.with_name("id")), *options)


def list_options(path):
    return "--evidence", str(path), "--evidence-signers", str(path.with_name("signers")), f"--source={MIRROR_URL}"


def test_recorded_mirror_does_not_hide_a_swap_on_the_live_one(company, bundle):
    company.adopt(IN_HOUSE)
    record(company, bundle)
    company.run("check", "dev", *list_options(bundle))
    company.swap(IN_HOUSE, OLD, LINUX)
    result = company.run("check", "dev", *list_options(bundle), expected=1)
    assert find_codes(result) == {"install-fails"}


def test_recorded_mirror_does_not_hide_a_reverted_patch(company, bundle):
    company.adopt(PATCHED)
    record(company, bundle)
    company.mirrored[PATCHED, OLD][LINUX] = company.public[PATCHED, OLD].packages[LINUX]
    company.serve()
    assert "approved-build-missing" in find_codes(company.run("check", "dev", *list_options(bundle), expected=1))


def test_row_names_no_mirror_that_serves_another_build(company):
    company.adopt(PATCHED)
    assert "on mirror.example.test" in company.run_text("check", "dev").out.splitlines()[0].partition(";")[0]
    company.mirrored[PATCHED, OLD][DARWIN] = company.public[PATCHED, OLD].packages[DARWIN]
    company.serve()
    (row,) = (line for line in company.run_text("check", "dev", expected=1).out.splitlines() if line.startswith("✗"))
    assert "on mirror.example.test" not in row.partition(";")[0]


@pytest.mark.parametrize("name", [PATCHED, REZIPPED])
def test_untrusted_bundle_reports_only_an_unapproved_mismatch(company, bundle, name):
    fingerprint = company.public[name, OLD].offered[0].fingerprint
    company.adopt(name, rules=render_rule(f'signing_key "{fingerprint}"'))
    record(company, bundle)
    assert not find_codes(company.run("check", "dev", "--evidence", str(bundle), expected=3))
    company.swap(name, OLD, LINUX)
    record(company, bundle)
    assert "other-bytes" in find_codes(company.run("check", "dev", "--evidence", str(bundle), expected=1))


def test_hint_leads_to_a_bundle_that_covers_an_in_house_provider(company, bundle):
    company.adopt(IN_HOUSE, PATCHED)
    record(company, bundle, "--source=direct")
    result = company.run("check", "dev", *list_options(bundle), expected=3)
    (warning,) = (problem for problem in list_problems(result, "warning") if problem["code"] == "not-at-origin")
    assert "without `--source`" in warning["hint"]
    record(company, bundle)
    company.run("check", "dev", *list_options(bundle))


def test_row_names_an_approved_build_that_was_not_downloaded(company, bundle):
    company.adopt(MAC_BUILD)
    assert DARWIN not in company.run_text("check", "dev").out
    record(company, bundle)
    assert f"not downloaded for {DARWIN}" in company.run_text("check", "dev", *list_options(bundle)).out

    with_mac = f"--platform=auto,{DARWIN}"
    record(company, bundle, with_mac)
    assert "not downloaded" not in company.run_text("check", "dev", *list_options(bundle), with_mac).out
    company.swap(MAC_BUILD, OLD, DARWIN)
    company.run("check", "dev", *list_options(bundle), with_mac, expected=1)
