"""A registry stops serving a pinned key, although the packages are unchanged."""

from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LINUX
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_H1,
    Project,
    list_codes,
    list_hints,
    render_rule,
)

pytestmark = pytest.mark.for_coverage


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


@pytest.mark.parametrize(("command", "constraint"), [(("upgrade", "widget"), ""), (("fix",), ">= 1.1")])
def test_refusal_names_the_unlisted_key_as_check_does(project: Project, command, constraint: str) -> None:
    """The next release has a new signer, but the registry still lists only the pinned key."""
    (pinned,) = project.releases["old"].offered
    (signer,) = project.releases["new, other key"].offered
    project.write({".lockwarden.hcl": render_rule(f'signing_key "{pinned.fingerprint}"')})
    project.releases["unlisted"] = replace(project.releases["new, other key"], offered=(pinned,))
    project.publish("old", "unlisted")
    project.require(constraint)

    output = project.run(*command, expected=1).out
    assert project.read_lock(".") == project.render("old")

    project.lock_file.write_text(project.render("unlisted"))
    checked = project.run("check", expected=1).out
    assert signer.fingerprint[-16:] in checked
    assert signer.fingerprint[-16:] in output
    assert list_hints(output)[0].split(". ")[0] == list_hints(checked)[0].split(". ")[0]


def test_unsigned_release_is_still_refused_for_its_missing_signature(project: Project) -> None:
    drop_pinned_key(project, "old for tofu", has_other_key=False)
    project.lock_file.write_text(project.render("old for tofu", PLANTED_H1).replace("terraform init", "tofu init"))
    assert "pinned key" in project.assert_unchanged()
