"""A move from Terraform's registry to OpenTofu's, in `fix` and in `check --base`."""

from dataclasses import replace

import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    PLATFORMS,
    WINDOWS,
    make_key,
    make_release,
    render_configuration,
    render_header,
)
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL, Project, drop_zh, list_codes, list_commands

from lockwarden.core.authentication.keys import official as official_keys
from lockwarden.core.authentication.keys.official import OfficialKey

pytestmark = pytest.mark.for_coverage

NEW_ADDRESS = "registry.opentofu.org/acme/widget"
TOFU, BASE = "--client=tofu", "--base=HEAD"
SWAPPED, NEW_SIGNER, WEAKER = "change-hashes-swapped", "change-new-signer", "change-protection-removed"
CLIENT_CHANGED, SKIPPED, NO_KEY = "lock-file-client-changed", "signing-skipped", "signing-key-missing"


@pytest.fixture(scope="module")
def one_more_platform(key_maker):
    """The same signer's releases with and without a package for Windows."""
    key = make_key(key_maker, "porter")
    return [make_release(key_maker, key, ADDRESS, "1.0.0", platforms=PLATFORMS[:count]) for count in (2, 3)]


def publish_for_tofu(project: Project, name: str, *, has_key: bool = True, old: tuple[str, ...] = ("old",)) -> None:
    release = project.releases[name]
    project.releases["moved"] = replace(release, address=NEW_ADDRESS, offered=release.offered if has_key else ())
    project.publish(*old, "moved")


def move(project: Project, platforms: tuple[str, ...] = (LINUX, DARWIN)) -> None:
    """Commit the lock file, then rewrite it as `tofu init` would."""
    project.commit()
    project.lock_file.write_text(project.render("moved", platforms=platforms).replace("terraform init", "tofu init"))


def pin(project: Project, name: str, address: str) -> str:
    (key,) = project.releases[name].offered
    return f'signing_key "{key.fingerprint}" {{\n  providers = ["{address}"]\n}}\n'


@pytest.mark.parametrize(
    ("name", "codes", "exit_code"),
    [
        ("all replaced", [SWAPPED], 1),
        ("windows replaced", [SWAPPED], 1),
        ("old, other key", [NEW_SIGNER], 1),
        ("new, other key", [NEW_SIGNER], 1),
    ],
)
def test_other_packages_or_signer_need_a_review(project: Project, name: str, codes: list[str], exit_code: int) -> None:
    publish_for_tofu(project, name)
    output = project.assert_unchanged(TOFU)
    assert "fix-refused" in list_codes(output)
    assert ("`tofu init`" in output) is (codes == [SWAPPED])
    move(project)
    assert list_codes(project.check(BASE, TOFU, expected=exit_code).out) == codes
    assert list_codes(project.check(BASE, expected=exit_code).out) == [*codes, CLIENT_CHANGED]


def test_suggested_comparison_works(project: Project) -> None:
    publish_for_tofu(project, "all replaced")
    (command,) = list_commands(project.assert_unchanged(TOFU), "compare-registries")
    project.lockwarden.run(*command, folder=project.directory, expected=1)


def test_keeping_the_old_entry_does_not_avoid_the_comparison(project: Project) -> None:
    publish_for_tofu(project, "all replaced")
    move(project)
    project.lock_file.write_text(project.lock_file.read_text() + project.render("old").removeprefix(render_header()))
    assert SWAPPED in list_codes(project.check(BASE, TOFU, expected=1).out)


@pytest.mark.parametrize(("name", "codes"), [("old", []), ("all replaced", [SWAPPED])])
def test_old_registry_is_not_needed_to_compare_archives(project: Project, name: str, codes: list[str]) -> None:
    project.lock_file.write_text(project.render("old", platforms=[DARWIN]))
    publish_for_tofu(project, name, old=())
    move(project, platforms=(LINUX,))
    assert list_codes(project.check(BASE, TOFU, expected=len(codes)).out) == codes


@pytest.mark.parametrize(
    ("old", "new", "codes"),
    [("old", "old", []), ("old", "windows replaced", [SWAPPED]), ("all replaced", "all replaced", [SWAPPED])],
    ids=["same", "unlocked platform differs", "republished on both"],
)
def test_entry_with_only_an_h1(project: Project, old: str, new: str, codes: list[str]) -> None:
    project.lock_file.write_text(drop_zh(project.render("old", platforms=[DARWIN])))
    publish_for_tofu(project, new, old=(old,))
    move(project, platforms=(LINUX,))
    assert list_codes(project.run("check", BASE, TOFU, expected=len(codes)).out) == codes


@pytest.mark.parametrize("has_key", [True, False])
def test_further_platform_needs_a_signature(project: Project, one_more_platform, has_key: bool) -> None:
    project.releases["old"], project.releases["ported"] = one_more_platform
    project.lock_file.write_text(project.render("old"))
    publish_for_tofu(project, "ported", has_key=has_key)
    move(project, platforms=(LINUX, DARWIN, WINDOWS))
    assert (SWAPPED in list_codes(project.check(BASE, TOFU, expected=int(not has_key)).out)) is not has_key


def test_same_packages_without_a_key_pass_with_a_warning(project: Project) -> None:
    publish_for_tofu(project, "old", has_key=False)
    project.commit()
    project.run("fix", TOFU)
    assert list_codes(project.check(BASE).out) == [CLIENT_CHANGED, SKIPPED]
    assert NO_KEY in list_codes(project.check(BASE, "--client=terraform", expected=1).out)
    strict = project.lockwarden.run("check", BASE, folder=project.directory, OPENTOFU_ENFORCE_GPG_VALIDATION="true")
    assert (strict.code, NO_KEY in list_codes(strict.out)) == (1, True)


def test_unsigned_upgrade_in_a_move_names_the_command_that_restores_the_version(project: Project) -> None:
    for name in ("old", "new"):
        project.releases[f"unsigned {name}"] = replace(project.releases[name], address=NEW_ADDRESS, offered=())
    project.releases["moved"] = project.releases["unsigned new"]
    project.publish("old", "unsigned old", "moved")
    move(project)
    (command,) = list_commands(project.check(BASE, expected=1).out, "upgrade")
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert f'"{NEW_ADDRESS}" {{\n  version = "1.0.0"' in project.lock_file.read_text()
    assert list_codes(project.check(BASE).out) == [CLIENT_CHANGED, SKIPPED]


def test_move_names_no_version_that_the_new_registry_lacks(project: Project) -> None:
    publish_for_tofu(project, "new", has_key=False)
    move(project)
    output = project.check(BASE, expected=1).out
    assert WEAKER in list_codes(output)
    assert not list_commands(output, "upgrade")


@pytest.mark.parametrize(("name", "code"), [("linux replaced", SWAPPED), ("new", WEAKER)])
def test_other_packages_without_a_key_fail(project: Project, name: str, code: str) -> None:
    publish_for_tofu(project, name, has_key=False)
    project.assert_unchanged(TOFU)
    move(project)
    assert list_codes(project.check(BASE, expected=1).out) == [code, CLIENT_CHANGED, NO_KEY]
    assert list_codes(project.check(BASE, TOFU, expected=1).out) == [code, SKIPPED]


def test_move_does_not_let_in_a_new_provider_without_a_key(project: Project) -> None:
    project.lock_file.write_text(render_header())
    publish_for_tofu(project, "old", has_key=False)
    move(project)
    assert list_codes(project.check(BASE, expected=1).out) == [CLIENT_CHANGED, NO_KEY]


def test_pin_of_the_old_address_still_applies(project: Project) -> None:
    project.write({".lockwarden.hcl": pin(project, "old", ADDRESS)})
    publish_for_tofu(project, "old, other key", old=())
    move(project)
    assert list_codes(project.check(BASE, TOFU, expected=1).out) == [NEW_SIGNER, WEAKER]


def test_lapsed_pin_is_reported(project: Project) -> None:
    project.write({".lockwarden.hcl": pin(project, "old", ADDRESS)})
    publish_for_tofu(project, "old")
    project.commit()
    assert list_codes(project.run("fix", TOFU).out) == [WEAKER]
    assert list_codes(project.check(BASE, TOFU).out) == [WEAKER]


def test_pin_of_the_new_address_accepts_its_signer(project: Project) -> None:
    project.write({".lockwarden.hcl": pin(project, "old", ADDRESS) + pin(project, "old, other key", NEW_ADDRESS)})
    publish_for_tofu(project, "old, other key")
    project.commit()
    project.run("fix", TOFU)
    assert list_codes(project.check(BASE, TOFU).out) == []


@pytest.fixture
def rebuilt(project: Project, key_maker) -> str:
    """Treat `acme` like `hashicorp`, which OpenTofu builds itself. Return the fingerprint of the rebuild's key."""
    key = make_key(key_maker, "rebuilder")
    project.releases["rebuilt"] = make_release(key_maker, key, ADDRESS, "1.0.0", rebuilt=PLATFORMS)
    publish_for_tofu(project, "rebuilt")
    return key.fingerprint


def make_official(monkeypatch: pytest.MonkeyPatch, fingerprint: str) -> None:
    key = OfficialKey("OpenTofu", fingerprint)
    monkeypatch.setitem(official_keys.OFFICIAL_KEYS, ("registry.opentofu.org", "acme"), key)


def test_official_rebuild_needs_no_review(project: Project, rebuilt: str, monkeypatch) -> None:
    project.commit()
    make_official(monkeypatch, "0" * 40)
    project.assert_unchanged(TOFU)
    make_official(monkeypatch, rebuilt)
    project.run("fix", TOFU)
    assert list_codes(project.check(BASE, TOFU).out) == []


def test_mirror_cannot_show_an_official_rebuild(project: Project, rebuilt: str, monkeypatch) -> None:
    make_official(monkeypatch, rebuilt)
    project.publish("old", "moved", mirrored=["old", "moved"])
    output = project.assert_unchanged(TOFU, "--source", MIRROR_URL)
    assert "--with-origin" in output.partition("fix-refused")[2].partition("\n\n")[0]
    project.run("fix", TOFU, "--source", MIRROR_URL, "--with-origin")


def test_move_does_not_downgrade(project: Project) -> None:
    project.lock_file.write_text(project.render("new"))
    project.write({"main.tf": render_configuration({"acme/widget": ">= 1.0"})})
    publish_for_tofu(project, "old", old=("new",))
    (command,) = list_commands(project.assert_unchanged(TOFU))
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert f'"{NEW_ADDRESS}" {{\n  version     = "1.0.0"' in project.lock_file.read_text()


def test_withdrawn_version_vouches_for_no_signer(project: Project) -> None:
    project.check()  # The cache now has the old signer, which may be another one than on the new registry.
    publish_for_tofu(project, "new, other key", old=())
    assert list_commands(project.assert_unchanged(TOFU), "pin")


def test_entry_that_the_base_already_has_is_not_a_move(project: Project) -> None:
    publish_for_tofu(project, "old", has_key=False)
    both = project.render("moved") + project.render("old").removeprefix(render_header())
    project.lock_file.write_text(both)
    project.commit()
    project.lock_file.write_text(both.replace("terraform init", "tofu init"))
    assert NO_KEY in list_codes(project.check(BASE, expected=1).out)
