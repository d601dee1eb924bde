"""A pin for `acme/*` means registry.opentofu.org. That is an error, unless the repository has OpenTofu roots too."""

import shutil

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import Project, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import POLICY


@pytest.fixture
def pinned(project: Project) -> Project:
    project.publish("old", "old for tofu")
    fingerprint = project.releases["old for tofu"].offered[0].fingerprint
    policy = f'signing_key "{fingerprint}" {{\n  providers = ["acme/*"]\n}}\n'
    project.write({POLICY: policy, "app/main.tf": require_widget(), f"app/{LOCK_FILE}": project.render("old")})
    project.commit()
    return project


def add_opentofu_root(project: Project) -> None:
    lock_file = project.render("old for tofu").replace("terraform init", "tofu init")
    project.write({"tofu/main.tf": require_widget(), f"tofu/{LOCK_FILE}": lock_file})


def test_change_cannot_add_the_root_that_excuses_it(pinned: Project) -> None:
    add_opentofu_root(pinned)
    assert list_codes(pinned.check("app", "--base=HEAD", expected=1).out) == ["pattern-misses-host"]
    pinned.commit()
    assert list_codes(pinned.check("app", "--base=HEAD").out) == ["pattern-misses-host"]


def test_roots_below_the_policy_count_outside_git(pinned: Project) -> None:
    shutil.rmtree(pinned.directory / ".git")
    pinned.check("app", expected=1)
    add_opentofu_root(pinned)
    pinned.check("app")
