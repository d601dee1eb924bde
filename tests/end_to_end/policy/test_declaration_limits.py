"""The ways round an in-house declaration, and the way forward where a declared provider cannot pass."""

import re
import shutil

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, render_configuration
from end_to_end.support.mirrors.company import (
    APPROVALS,
    HOST,
    IN_HOUSE,
    NEW,
    NEWEST,
    OLD,
    PACKED,
    PATCHED,
    POLICY,
    find_codes,
    list_problems,
    render_declaration,
)
from end_to_end.support.repositories.fix_project import MIRROR_URL, list_commands, list_hints, render_rule

pytestmark = pytest.mark.for_coverage

NOT_EXCLUDED = "in-house-not-excluded"
MIRROR = f'network_mirror {{ url = "{MIRROR_URL}" }}'
STARTER = render_rule("require", "signed = true", 'schemes = ["h1", "zh"]', f'platforms = ["{LINUX}", "{DARWIN}"]')


@pytest.fixture
def declared(company):
    company.adopt(IN_HOUSE, rules=render_declaration())
    return company


def configure(company, *methods):
    company.cli_configuration.write_text("\n".join(("provider_installation {", *methods, "}\n")))


def add_rules(company, text):
    with (company.project.directory / POLICY).open("a") as policy:
        policy.write(text)


def add_root(company):
    company.project.write({"new/main.tf": (company.project.directory / "dev/main.tf").read_text()})


def lock_version_that_the_mirror_lacks(company):
    company.lock("dev", NEW)
    del company.mirrored[IN_HOUSE, NEW]
    company.serve()


# The public registry


def test_hint_has_the_line_that_keeps_init_from_the_registry(declared):
    for methods in (("direct {}", MIRROR), (MIRROR, 'direct { exclude = ["other/*"] }')):
        configure(declared, *methods)
        [warning] = list_problems(declared.run("check", "dev"), "warning")
        assert warning["code"] == NOT_EXCLUDED
    [line] = re.findall("`(exclude.*?)`", warning["hint"])
    assert line == f'exclude = ["other/*", "{HOST}/corp/*"]'
    configure(declared, MIRROR, f"direct {{ {line} }}")
    assert not find_codes(declared.run("check", "dev"), "warning")
    assert not declared.list_leaks()


def test_exclusion_is_needed_only_beside_a_mirror_and_on_a_public_host(declared):
    configure(declared, "direct {}")
    assert find_codes(declared.run("check", "dev"), "warning") == {"no-source"}

    configure(declared, MIRROR, "direct {}")
    for name in (POLICY, f"dev/{LOCK_FILE}"):
        path = declared.project.directory / name
        path.write_text(path.read_text().replace(HOST, "terraform.corp.example"))
    result = declared.run("check", "dev", "--no-config", expected=1)
    assert NOT_EXCLUDED not in result.out
    assert "stranger" not in result.out


def test_version_that_no_mirror_has_may_be_a_strangers(declared):
    declared.publish(NEW)
    lock_version_that_the_mirror_lacks(declared)
    for command in ("check", "fix"):
        hint = list_hints(declared.run_text(command, "dev", expected=1).out)[0]
        assert re.match(r"version \S+ may be a stranger's.*delete `.terraform/providers`", hint)
    assert "stranger" not in declared.run("check", "dev", "--offline", expected=1).out

    # With a trusted mirror no approval is missing, but copying the package to the mirror would admit it.
    add_rules(declared, render_rule(f'mirror "{MIRROR_URL}"', "trusted = true"))
    assert "stranger" in list_hints(declared.run_text("check", "dev", expected=None).out)[0]


def test_own_version_is_not_called_a_strangers(declared):
    declared.publish(NEW)
    declared.lock("dev", NEW)
    assert "stranger" not in declared.run("check", "dev", expected=1).out
    declared.approve(NEW, age_days=400)
    lock_version_that_the_mirror_lacks(declared)
    assert "stranger" not in declared.run("check", "dev", expected=1).out
    declared.project.write({f"dev/{LOCK_FILE}": f'provider "{HOST}/{IN_HOUSE}" {{\n  version = "9.0.0"\n}}\n'})
    assert "stranger" not in declared.run("check", "dev", expected=None).out


# Requirements


def test_starter_policy_accepts_only_an_approved_build(declared):
    add_rules(declared, STARTER)
    add_root(declared)
    declared.run("fix", "new")
    declared.merge()
    assert not find_codes(declared.run("check", "new"), "warning")
    declared.run("check", "new", "--base=HEAD", "--changed-only", "--offline")

    (declared.project.directory / APPROVALS).unlink()
    assert find_codes(declared.run("check", "new", expected=1)) == {"not-approved"}


def test_requirement_applies_unless_every_policy_declares_the_provider(declared):
    add_rules(declared, STARTER)
    declared.merge()
    declared.project.write({"../all.hcl": render_rule("require", "lock_file = true")})
    assert "scheme-required" in declared.run("organisation", ".", "--policy=../all.hcl", expected=1).out
    declared.project.write({"../all.hcl": render_declaration()})
    declared.run("organisation", ".", "--policy=../all.hcl")


# Hints


def test_new_root_is_offered_the_newest_approved_versions(company):
    company.adopt(IN_HOUSE, PATCHED, rules=render_declaration() + render_declaration().replace("corp", "acme"))
    company.publish(NEW)
    company.approve(NEW, names_platform=False)
    company.publish(NEWEST)
    add_rules(company, f'deny {{\n providers = ["{PATCHED}"]\n versions = "{NEW}"\n reason = "bad"\n}}\n')
    add_root(company)
    expected = ["fix", "--upgrade", f"{PATCHED}={OLD}", "--upgrade", f"{IN_HOUSE}={NEW}", "new"]
    for options in ((), expected[1:3]):
        assert list_commands(company.run_text("fix", "new", *options, expected=1).out)[-1] == expected
    company.run(*expected)
    assert not list_commands(company.run_text("upgrade", IN_HOUSE, "new", expected=1).out)


@pytest.mark.parametrize("obstacle", ["expired", "removed", "only for Macs", "constraint"])
def test_unusable_approved_version_is_not_offered(company, obstacle):
    company.adopt(IN_HOUSE, rules=render_declaration(), age_days=400 if obstacle == "expired" else 1)
    add_root(company)
    if obstacle == "removed":
        del company.mirrored[IN_HOUSE, OLD]
    if obstacle == "only for Macs":
        path = company.project.directory / APPROVALS
        path.write_text(path.read_text().partition("}\n")[2])
    if obstacle == "constraint":
        company.project.write({"new/main.tf": render_configuration({IN_HOUSE: f"> {OLD}"})})
    company.publish(NEW)
    assert not list_commands(company.run_text("fix", "new", f"--platform={LINUX}", expected=1).out)


def test_existing_root_is_not_offered_a_downgrade(declared):
    declared.publish(NEW)
    declared.approve(NEW)
    declared.lock("dev", NEW)
    declared.publish(NEWEST)
    add_rules(declared, render_rule("deny", f'versions = "{NEW}"', 'reason = "bad"'))
    assert f"{IN_HOUSE}={OLD}" not in declared.run_text("fix", "dev", expected=1).out


def test_hint_for_a_vendored_provider_names_the_skipped_directory(company):
    company.adopt(IN_HOUSE, layout=PACKED)
    company.project.write({POLICY: render_declaration()})
    company.cli_configuration.write_text("")
    shutil.copytree(company.mirror, company.project.directory / "dev/terraform.d/plugins")
    company.merge()
    assert not find_codes(company.run("check", "dev"), "warning")
    assert "terraform.d/plugins" in list_hints(company.run_text("check", "dev", "--base=HEAD", expected=3).out)[0]
    assert "terraform.d/plugins" not in company.run_text("check", "prod", "--base=HEAD", expected=3).out
    with_copy = ("check", "dev", "--base=HEAD", "--source=direct", f"--source={company.mirror}")
    company.run(*with_copy)

    (company.project.directory / APPROVALS).unlink()
    company.merge()
    assert "terraform.d/plugins" in list_hints(company.run_text("check", "dev", "--base=HEAD", expected=1).out)[0]
    assert "terraform.d/plugins" not in company.run(*with_copy, expected=1).out

    # A change can create the directory, so that must not silence the warning about a stranger.
    shutil.rmtree(f"{company.mirror}/{HOST}")
    assert re.search("stranger.*terraform.d/plugins", company.run_text(*with_copy, expected=1).out)
