"""A wrong or empty hint must break promise 4, even if it resembles one that the engineer follows."""

from dataclasses import replace

import pytest

from simulation.adoption import adopt, release, start_team
from simulation.engineer import Engineer, run_command
from simulation.files import APPROVALS, POLICY, WIDGET
from simulation.setups import THIS_PLATFORM, SetUp
from simulation.team import BrokenPromiseError

ADDRESS = SetUp().qualify(WIDGET)
LATEST_HINT = "check the version. The latest version is 1.3.0"
MISMATCH_HINT = "before you approve this hash, find out why the package differs from the origin registry's"
NO_ACTION = "no hint names an action"


@pytest.fixture
def deleted_version():
    """Yield a team, and the real refusal of its upgrade to a deleted version."""
    with start_team(SetUp(), uses_real_client=False) as team:
        adopt(team)
        team.outside.store(replace(team.outside.published[ADDRESS, "1.2.0"], is_listed=False, has_files=False))
        release(team, WIDGET, "1.3.0")
        yield team, run_command(team, ["upgrade", f"{WIDGET}=1.2.0", "dev/app"])


@pytest.fixture
def unapproved_build():
    """Yield a team, and the real report on its mirror's own build of the locked version."""
    with start_team(SetUp(source="directory and origin"), uses_real_client=False) as team:
        adopt(team)
        packages = dict(team.outside.published[ADDRESS, "1.1.0"].release.packages)
        packages[THIS_PLATFORM] = team.outside.build(ADDRESS, "1.1.0", "the team")[THIS_PLATFORM]
        team.outside.copy_to_mirror(ADDRESS, "1.1.0", packages)
        yield team, team.run("check", *team.options, "dev/app")


def follow_hints(team, report):
    engineer = Engineer(team, merge_separately=pytest.fail, update_branch=pytest.fail)
    if refused := engineer.follow(report):
        assert engineer.follow(refused) is None


def find_cause(team, report):
    with pytest.raises(BrokenPromiseError) as caught:
        follow_hints(team, report)
    assert caught.value.promise == 4
    return caught.value.cause


def reword(report, old, new):
    assert old in report.text
    return replace(report, text=report.text.replace(old, new))


def test_only_a_true_hint_leads_to_the_latest_version(deleted_version):
    team, report = deleted_version
    causes = {
        "": NO_ACTION,
        "check the version": NO_ACTION,
        "The latest version is 1.3.0": NO_ACTION,
        "check the version. The latest version is 1.1.0": "a hint names the wrong latest version",
        "check the version. The latest version is 1.2.0": "a hint names the wrong latest version",
        "check the version. The latest version is 1.4.0": "a hint names the wrong latest version",
        f"run `lockwarden upgrade {WIDGET}=1.2.0 dev/app`": "a hint doubts a version that the engineer did not choose",
    }
    assert {hint: find_cause(team, reword(report, LATEST_HINT, hint)) for hint in causes} == causes
    assert find_cause(team, reword(report, "no registry or mirror in use has", "the policy denies")) == NO_ACTION

    follow_hints(team, report)
    assert team.read().read_entries("dev/app")[ADDRESS].version == "1.3.0"

    release(team, WIDGET, "1.2.0")
    assert find_cause(team, report) == "a hint doubts a version that exists"


def test_latest_version_may_skip_a_denied_release(deleted_version):
    team, report = deleted_version
    release(team, WIDGET, "1.4.0")
    team.append(POLICY, f'deny {{\n  providers = ["{ADDRESS}"]\n  versions = "1.4.0"\n  reason = "Advisory"\n}}\n')
    follow_hints(team, run_command(team, report.arguments))
    assert team.read().read_entries("dev/app")[ADDRESS].version == "1.3.0"


def test_only_a_true_hint_gets_the_mirror_restored(unapproved_build):
    team, report = unapproved_build
    for hint in ("", "find out why", "before you approve this hash, find out why the mirror is slow"):
        assert find_cause(team, reword(report, MISMATCH_HINT, hint)) == NO_ACTION
    for heading in ("warning[other-bytes]", "error[disowned]"):
        assert find_cause(team, reword(report, "error[other-bytes]", heading)) == NO_ACTION
    for old, new in (("1.1.0", "1.0.0"), (THIS_PLATFORM, "windows_amd64")):
        assert find_cause(team, reword(report, old, new)) == "a hint asks about a package that does not differ"

    follow_hints(team, report)
    assert team.run(*report.arguments).code == 0
    assert find_cause(team, report) == "a hint asks about a package that does not differ"


def test_mismatch_hint_is_wrong_if_the_branch_or_main_has_an_approval(unapproved_build):
    team, report = unapproved_build
    package = team.outside.read_mirrored(ADDRESS, "1.1.0", THIS_PLATFORM)
    team.write(APPROVALS, f'approval "{ADDRESS}" {{\n  hashes = ["{package.h1}"]\n}}\n')
    assert find_cause(team, report) == "a hint asks about a package that is already approved"

    team.main = team.read()
    (team.top / APPROVALS).unlink()
    assert find_cause(team, report) == "a hint asks about a package that is already approved"
