"""The starter policy of a company that has a mirror, its own builds and an in-house provider."""

import re
import shutil
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS, make_key, make_release, render_configuration
from end_to_end.support.mirrors.company import (
    APPROVALS,
    HOST,
    IN_HOUSE,
    MAC_BUILD,
    NEW,
    NEWEST,
    OLD,
    PATCHED,
    POLICY,
    PROVIDERS,
    REZIPPED,
    ROOTS,
    Company,
    find_codes,
    list_problems,
)
from end_to_end.support.repositories.fix_project import list_codes, list_commands, render_rule

from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProviderAddress
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.releases import sign_release

pytestmark = pytest.mark.for_coverage

INIT = ("init", "-r", "--write", "--with-origin", "--platform", LINUX, "--platform", DARWIN)


def write_policy(company: Company, expected: int = 0) -> Policy:
    company.run_text(*INIT, expected=expected)
    top = company.project.directory
    return read_policy((top / POLICY).read_bytes(), path=POLICY, folder=top)


def list_required_platforms(policy: Policy, name: str) -> set[str]:
    rules = policy.requirements_for(ProviderAddress.parse(f"{HOST}/{name}"))
    return {str(platform) for rule in rules for platform in rule.platforms}


def drop_lines(company: Company, *hashes: str) -> None:
    for root in ROOTS:
        lines = company.project.read_lock(root).splitlines(keepends=True)
        kept = (line for line in lines if not any(hash_ in line for hash_ in hashes))
        company.project.write({f"{root}/{LOCK_FILE}": "".join(kept)})


@pytest.mark.parametrize("names", [PROVIDERS, (MAC_BUILD, PATCHED)], ids=["h1", "h1 and zh"])
def test_approved_builds_count_for_their_platforms(company: Company, names: tuple[str, ...]) -> None:
    company.start(*names)
    company.approve(OLD)
    assert list_required_platforms(write_policy(company), "any/provider") == {LINUX, DARWIN}
    company.run("check")


@pytest.mark.parametrize("is_approved", [False, True], ids=["not approved", "not locked"])
def test_unusable_mac_build_leaves_out_only_its_provider(company: Company, is_approved: bool) -> None:
    company.start(MAC_BUILD, REZIPPED)
    if is_approved:
        company.approve(OLD)
        drop_lines(company, company.mirrored[MAC_BUILD, OLD][DARWIN].h1)
    policy = write_policy(company, expected=0 if is_approved else 1)
    assert list_required_platforms(policy, REZIPPED) == {LINUX, DARWIN}
    assert list_required_platforms(policy, MAC_BUILD) == {LINUX}


def test_approval_justifies_no_pin(company: Company) -> None:
    company.start(PATCHED)
    company.approve(OLD)
    drop_lines(company, "zh:", *(package.h1 for package in company.public[PATCHED, OLD].packages.values()))
    policy = write_policy(company)
    assert not policy.keys
    assert not any(rule.signed for rule in policy.requirements)


def test_provider_that_is_added_later_is_compared_with_its_origin(company: Company) -> None:
    company.start(IN_HOUSE)
    assert f"{HOST}/{IN_HOUSE}" in company.run_text(*INIT).err
    company.names += (PATCHED,)
    company.publish(OLD)
    company.project.write({"dev/main.tf": render_configuration(dict.fromkeys(company.names, ""))})

    assert "fix-refused" in find_codes(company.run("fix", "dev", expected=1))
    assert PATCHED not in company.project.read_lock("dev")


def test_policy_that_only_saves_the_mirror_is_extended_once(company: Company) -> None:
    company.adopt(PATCHED, IN_HOUSE)
    path = company.project.directory / POLICY
    saved = path.read_text()
    assert write_policy(company).keys
    extended = path.read_text()
    assert extended.startswith(saved)
    company.run("check")

    company.run_text(*INIT, expected=0)
    assert path.read_text() == extended


def test_policy_with_more_than_a_mirror_gains_only_pins_and_the_named_platforms(company: Company) -> None:
    company.adopt(PATCHED, rules=render_rule("require", "signed = true"))
    company.run_text(*INIT, expected=0)
    blocks = re.findall(r"^[-+](\w+) ", company.git("diff"), re.MULTILINE)
    assert blocks.count("require") == 1
    assert set(blocks) - {"sources"} == {"signing_key", "require"}


def test_invalid_policy_is_left_alone(company: Company) -> None:
    company.adopt(PATCHED, rules="{")
    company.run_text(*INIT, expected=2)
    assert not company.git("status", "--porcelain")


# A stranger publishes the in-house provider's name


def publish_in_house_name(company: Company, key_maker: KeyMaker, platforms=(LINUX, DARWIN, WINDOWS)) -> set[str]:
    """Return the hashes of the stranger's packages."""
    key = make_key(key_maker, "stranger")
    releases = {
        (IN_HOUSE, version): make_release(key_maker, key, f"{HOST}/{IN_HOUSE}", version, platforms=platforms)
        for version in (OLD, NEW)
    }
    company.public = company.public | releases
    company.serve()
    return {hash_ for release in releases.values() for item in release.packages.values() for hash_ in item.hashes}


def locks_any(company: Company, hashes: set[str]) -> bool:
    texts = [path.read_text() for path in company.project.directory.rglob(LOCK_FILE)]
    return any(hash_ in text for text in texts for hash_ in hashes)


@pytest.mark.parametrize("approval", [{}, {"names_platform": False}, None], ids=["approved", "no platform", "none"])
def test_no_write_adds_a_strangers_hashes(company: Company, key_maker: KeyMaker, approval: dict | None) -> None:
    company.start(IN_HOUSE)
    company.publish(NEW)
    if approval is not None:
        company.approve(OLD, **approval)
        company.approve(NEW, **approval)
    write_policy(company)
    company.merge()
    strangers = publish_in_house_name(company, key_maker)
    top = company.project.directory
    shutil.copytree(top / "dev", top / "new", ignore=shutil.ignore_patterns(LOCK_FILE))

    assert "hashes-withheld" in list_codes(company.run_text("lock", "dev", expected=1).out)
    for command in (("fix", "dev"), ("fix", "new"), ("upgrade", "tool", "dev")):
        company.run(*command, expected=1 if approval is None else 0)
        assert not locks_any(company, strangers), command


def test_release_for_other_platforms_needs_a_pin(company: Company, key_maker: KeyMaker) -> None:
    company.adopt(IN_HOUSE)
    hashes = publish_in_house_name(company, key_maker, [WINDOWS])
    company.cli_configuration.write_text("")
    company.run_text("lock", "--platform", WINDOWS, expected=1)
    assert not locks_any(company, hashes)

    with (company.project.directory / POLICY).open("a") as policy:
        policy.write(render_rule(f'signing_key "{company.public[IN_HOUSE, OLD].offered[0].fingerprint}"'))
    company.run_text("lock", "--platform", WINDOWS)
    assert locks_any(company, hashes)


def test_company_can_publish_its_own_packages(company: Company, key_maker: KeyMaker) -> None:
    company.adopt(IN_HOUSE)
    publish_in_house_name(company, key_maker)
    release = company.public[IN_HOUSE, OLD]
    release = replace(release, packages=release.packages | company.mirrored[IN_HOUSE, OLD])
    key = release.offered[0]
    company.public[IN_HOUSE, OLD] = sign_release(release, maker=key_maker, key=key, at=datetime.now(UTC))
    company.serve()
    company.run_text("lock")
    assert locks_any(company, set(release.packages[WINDOWS].hashes))


def test_own_mac_build_does_not_make_the_publisher_a_stranger(company: Company) -> None:
    company.adopt(MAC_BUILD)
    drop_lines(company, "zh:")
    company.run_text("lock")
    assert locks_any(company, {company.public[MAC_BUILD, OLD].packages[LINUX].zh})

    company.publish(NEW)
    company.approve(NEW)
    company.run("upgrade", "relay")
    assert locks_any(company, {company.public[MAC_BUILD, NEW].packages[LINUX].zh})


def trust_mirror(company: Company, name: str, rules: str = "") -> None:
    company.start(name)
    trust = render_rule(f'mirror "{company.mirror}"', "trusted = true")
    company.project.write({POLICY: render_rule("sources", "with_origin = true") + trust + rules})
    company.merge()


def test_trusted_mirror_does_not_vouch_for_a_stranger(company: Company, key_maker: KeyMaker) -> None:
    trust_mirror(company, IN_HOUSE)
    company.publish(NEW)
    strangers = publish_in_house_name(company, key_maker)
    top = company.project.directory
    shutil.copytree(top / "dev", top / "new", ignore=shutil.ignore_patterns(LOCK_FILE))

    assert "hashes-withheld" in find_codes(company.run("fix", "dev"), "warning")
    for command in (("lock", "dev"), ("fix", "new"), ("upgrade", "tool", "dev")):
        company.run_text(*command, expected=1)
        assert not locks_any(company, strangers), command

    company.run_text("lock", "dev", "--source=direct", expected=None)
    company.run("upgrade", "tool", "dev", "--source=direct", expected=1)
    company.run("fix", "new", "--upgrade", f"{IN_HOUSE}={OLD}", expected=1)
    assert not locks_any(company, strangers)


@pytest.mark.parametrize("name", [PATCHED, REZIPPED, MAC_BUILD])
def test_trusted_mirror_of_a_known_publisher_can_upgrade(company: Company, name: str) -> None:
    trust_mirror(company, name)
    company.publish(NEW)
    company.run("upgrade", name)
    assert locks_any(company, {company.public[name, NEW].packages[LINUX].zh})


def test_pin_lets_a_new_root_lock_a_trusted_patched_build(company: Company) -> None:
    key = company.public[PATCHED, OLD].offered[0]
    trust_mirror(company, PATCHED, render_rule(f'signing_key "{key.fingerprint}"'))
    company.publish(NEW)
    company.project.write({"new/main.tf": render_configuration({PATCHED: NEW})})
    company.run("fix", "new")
    assert company.mirrored[PATCHED, NEW][LINUX].h1 in company.project.read_lock("new")


def test_new_root_follows_the_roots_that_accept_the_publisher(company: Company) -> None:
    trust_mirror(company, PATCHED)
    company.project.write({"new/main.tf": render_configuration({PATCHED: OLD})})
    company.run("fix", "new")
    assert company.mirrored[PATCHED, OLD][LINUX].h1 in company.project.read_lock("new")


@pytest.mark.parametrize("name", [REZIPPED, MAC_BUILD])
def test_trusted_copy_of_the_publishers_files_needs_no_pin(company: Company, name: str) -> None:
    trust_mirror(company, name)
    company.publish(NEW)
    company.project.write({"new/main.tf": render_configuration({name: NEW})})
    company.run("fix", "new", "--platform", LINUX, "--platform", DARWIN)
    assert company.public[name, NEW].packages[LINUX].zh in company.project.read_lock("new")


def list_only_next_version(company: Company, name: str) -> None:
    """Leave the old version only on the mirror, and the new one only in the registry."""
    company.publish(NEW)
    company.mirrored[name, NEW] = {}
    company.public = {key: release for key, release in company.public.items() if key != (name, OLD)}
    company.serve()


@pytest.mark.parametrize("is_approved", [True, False])
def test_strangers_higher_version_is_neither_advised_nor_locked(company: Company, key_maker, is_approved) -> None:
    company.adopt(IN_HOUSE)
    if not is_approved:
        (company.project.directory / APPROVALS).unlink()
    strangers = publish_in_house_name(company, key_maker)
    list_only_next_version(company, IN_HOUSE)

    checked = company.run("check", expected=0 if is_approved else 1)
    assert not any(NEW in problem.get("hint", "") for problem in list_problems(checked))
    for target in ("--all", f"tool={NEW}"):
        assert "--source direct" not in company.run_text("upgrade", target, expected=None).out

    company.cli_configuration.write_text("")
    assert "fix-refused" in find_codes(company.run("upgrade", "--all", expected=1))
    # Without the mirror's response, only the approval tells this version from a withdrawn one.
    if is_approved:
        assert "fix-refused" in find_codes(company.run("upgrade", "--all", "--source=direct", expected=1))
    assert not locks_any(company, strangers)


def test_approval_of_an_earlier_version_keeps_the_stranger_out(company: Company, key_maker: KeyMaker) -> None:
    company.adopt(IN_HOUSE)
    company.publish(NEWEST)
    company.run("upgrade", "tool")
    (company.project.directory / "prod" / LOCK_FILE).unlink()
    company.merge()
    strangers = publish_in_house_name(company, key_maker)
    list_only_next_version(company, IN_HOUSE)

    refusals = list_problems(company.run("fix", "prod", expected=1))
    assert not any(NEW in problem.get("hint", "") for problem in refusals)
    for root in ROOTS:
        command = ("fix", root, "--upgrade", f"{IN_HOUSE}={NEW}")
        assert "--source direct" not in company.run_text(*command, expected=1).out
        assert "fix-refused" in find_codes(company.run(*command, "--source=direct", expected=1))
    assert not locks_any(company, strangers)


def test_pin_accepts_the_registrys_version(company: Company, key_maker: KeyMaker) -> None:
    company.adopt(IN_HOUSE)
    hashes = publish_in_house_name(company, key_maker)
    list_only_next_version(company, IN_HOUSE)
    with (company.project.directory / POLICY).open("a") as policy:
        policy.write(render_rule(f'signing_key "{company.public[IN_HOUSE, NEW].offered[0].fingerprint}"'))

    assert "--source direct" in company.run_text("upgrade", f"tool={NEW}", expected=1).out
    company.run("upgrade", f"tool={NEW}", "--source=direct")
    assert locks_any(company, hashes)


def test_trusted_mirrors_zh_is_not_taken_for_the_registrys(company: Company, key_maker: KeyMaker) -> None:
    trust_mirror(company, IN_HOUSE)
    zh = company.mirrored[IN_HOUSE, OLD][LINUX].zh
    company.project.write({f"dev/{LOCK_FILE}": company.project.read_lock("dev").replace("  ]", f'    "{zh}",\n  ]')})
    strangers = publish_in_house_name(company, key_maker)
    list_only_next_version(company, IN_HOUSE)
    company.run("upgrade", "tool", "dev", "--source=direct", expected=1)
    assert not locks_any(company, strangers)


@pytest.mark.parametrize("name", [PATCHED, MAC_BUILD])
def test_approved_build_of_a_public_provider_does_not_block_a_new_root(company: Company, name: str) -> None:
    company.adopt(name)
    company.publish(NEW)
    company.approve(NEW)
    company.project.write({"new/main.tf": render_configuration({name: NEW})})
    company.run("fix", "new", "--source=direct", "--platform", LINUX)
    assert company.public[name, NEW].packages[LINUX].zh in company.project.read_lock("new")


# The registry does not list the mirror's version


def test_own_version_can_be_locked_once_it_is_approved(company: Company, key_maker: KeyMaker) -> None:
    company.adopt(IN_HOUSE)
    publish_in_house_name(company, key_maker)
    list_only_next_version(company, IN_HOUSE)
    company.publish(NEWEST)
    assert "fix-refused" in find_codes(company.run("upgrade", "tool", expected=1))

    company.approve(NEWEST)
    company.run("upgrade", "tool")
    assert find_codes(company.run("check"), "warning") == {"not-at-origin"}

    company.swap(IN_HOUSE, NEWEST, LINUX)
    company.lock("dev", NEWEST)
    assert "version-withdrawn" in find_codes(company.run("check", "dev", expected=1))


@pytest.mark.parametrize("name", [REZIPPED, MAC_BUILD])
def test_earlier_approval_does_not_hide_a_withdrawal(company: Company, name: str) -> None:
    company.adopt(name)
    list_only_next_version(company, name)
    assert "version-withdrawn" in find_codes(company.run("check", expected=1))

    company.publish(NEW)
    company.approve(NEW)
    (pin,) = list_commands(company.run_text("upgrade", name, expected=1).out, "pin")
    company.project.lockwarden.run(*pin, folder=company.project.directory, expected=0)
    company.run("upgrade", name)
