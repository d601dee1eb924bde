"""A registry stops serving a pinned key, although the packages are unchanged."""

from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LINUX
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_H1, Project, list_codes, render_rule


def drop_pinned_key(project: Project, release: str, *, has_other_key: bool = True) -> None:
    (pinned,) = project.releases[release].offered
    project.write({".lockwarden.hcl": render_rule(f'signing_key "{pinned.fingerprint}"')})
    offered = project.releases["old, other key"].offered if has_other_key else ()
    project.releases["dropped"] = replace(project.releases[release], offered=offered)
    project.publish("dropped", mirrored=["dropped"])


@pytest.mark.parametrize(
    "options", [(), ("--platform=auto",), ("--platform=auto", "--with-origin", "--source", MIRROR_URL)]
)
def test_only_the_signature_is_reported(project: Project, options: tuple[str, ...]) -> None:
    drop_pinned_key(project, "old")
    assert list_codes(project.run("check", *options, expected=1).out) == ["signature-unknown-issuer"]
    project.assert_unchanged(*options)


def test_release_that_opentofu_would_install_unsigned_still_fails(project: Project) -> None:
    drop_pinned_key(project, "old for tofu", has_other_key=False)
    project.lock_file.write_text(project.render("old for tofu").replace("terraform init", "tofu init"))
    assert list_codes(project.check(expected=1).out) == ["pinned-key-missing"]
    project.assert_unchanged()


def test_planted_hash_and_replaced_package_stay_unexplained(project: Project) -> None:
    drop_pinned_key(project, "linux replaced")
    project.lock_file.write_text(project.render("old", PLANTED_H1))
    verdicts = project.check("--format=json", expected=1).verdicts("widget")
    packages = project.releases["old"].packages
    assert verdicts[PLANTED_H1] == verdicts[packages[LINUX].h1] == "unexplained"
    assert verdicts[packages[DARWIN].h1] == "unchecked"
