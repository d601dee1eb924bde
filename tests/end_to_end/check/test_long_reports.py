"""A long report counts the routine rows, and keeps every row that a reviewer must see."""

from datetime import UTC, datetime

import pytest
from builders.versioned_releases import (
    LINUX,
    LOCK_FILE,
    list_hashes,
    make_key,
    make_release,
    render_configuration,
    render_entry,
    render_header,
)
from end_to_end.support.registries.incidents import POLICY, pin
from end_to_end.support.repositories.fix_project import PLANTED_ZH, Project
from end_to_end.support.repositories.rule_changes import APPROVALS

NAMES = [f"acme/part{letter}" for letter in "abcdefghijklm"]
ROUTINE, (FAILING, MAJOR, ROTATED, NEW) = NAMES[:-4], NAMES[-4:]
OWN_H1 = "h1:" + "A" * 43 + "="


@pytest.fixture(scope="module")
def many_releases(key_maker):
    key, next_key = make_key(key_maker, "publisher"), make_key(key_maker, "successor")
    releases = {}
    for name in NAMES:
        address = f"registry.terraform.io/{name}"
        signer, version = next_key if name == ROTATED else key, "2.0.0" if name == MAJOR else "1.1.0"
        releases[f"old {name}"] = make_release(key_maker, key, address, "1.0.0", platforms=[LINUX])
        releases[f"new {name}"] = make_release(key_maker, signer, address, version, platforms=[LINUX])
    return releases


@pytest.fixture
def project(project: Project, many_releases) -> Project:
    project.releases.update(many_releases)
    project.publish(*many_releases)
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    return project


def lock(project: Project, root: str, age: str, names: list[str], extra: dict[str, str] | None = None) -> None:
    text = render_header()
    for name in names:
        release = project.releases[f"{age} {name}"]
        text += render_entry(release, filter(None, [*list_hashes(release, [LINUX]), (extra or {}).get(name)]))
    project.write({f"{root}/{LOCK_FILE}": text, f"{root}/main.tf": render_configuration(dict.fromkeys(names, ""))})


def list_named(report: str) -> set[str]:
    return {name for name in NAMES if name in report}


def test_failing_report_folds_only_routine_upgrades(project: Project) -> None:
    old, new = (project.releases[f"{age} {ROTATED}"] for age in ("old", "new"))
    project.write({POLICY: (pin(old) + pin(new)).replace("acme/widget", ROTATED)})
    lock(project, "dev", "old", NAMES[:-1])
    project.commit()
    lock(project, "dev", "new", NAMES)
    assert list_named(project.check("--base=HEAD", "dev").out) == set(NAMES)

    lock(project, "dev", "new", NAMES, {FAILING: PLANTED_ZH})
    report = project.check("--base=HEAD", "dev", expected=1).out
    assert list_named(report) == {FAILING, MAJOR, ROTATED, NEW, ROUTINE[0]}
    assert f"Other upgrades: {len(ROUTINE) - 1} passed" in report
    assert list_named(project.check("--base=HEAD", "-v", "dev", expected=1).out) == set(NAMES)


def test_only_approved_build_is_never_folded(project: Project) -> None:
    approval = f"""approval "registry.terraform.io/{NAMES[-1]}" {{
  version = "1.1.0"
  hashes  = ["{OWN_H1}"]
  verdict = "unexplained"
  reason  = "Built with the FIPS toolchain"
  by      = "Test"
  at      = "{datetime.now(UTC).date()}T00:00:00Z"
}}
"""
    project.write({APPROVALS: approval})
    for root in ("dev", "prod"):
        lock(project, root, "new", NAMES, {NAMES[-1]: OWN_H1})
    project.commit()
    report = project.check("--no-base", "-r").out
    assert "Other releases: 6 passed" in report
    assert NAMES[-1] in list_named(report)
    assert "<details" not in project.check("--no-base", "--format=markdown", "dev").out.partition(NAMES[-1])[0]
