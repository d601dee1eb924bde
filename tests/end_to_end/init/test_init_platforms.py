"""`init --platform … --write` adds the requirement to an existing policy."""

import pytest
from builders.versioned_releases import DARWIN, LINUX, WINDOWS, list_hashes, make_key, make_release, render_entry
from end_to_end.support.registries.incidents import POLICY, pin
from end_to_end.support.repositories.fix_project import Project, list_codes, list_commands

from lockwarden.core.trust.policy.edit import add_required_platforms, parse_generated_policy
from lockwarden.core.trust.policy.model import NO_POLICY

pytestmark = pytest.mark.for_coverage


def run(project: Project, *arguments: str, expected: int = 0) -> str:
    result = project.lockwarden.run(*arguments, folder=project.directory, expected=expected)
    return result.out + result.err


def read_policy(project: Project) -> bytes:
    return (project.directory / POLICY).read_bytes()


def list_required(project: Project) -> list[set[str]]:
    return [set(map(str, rule.platforms)) for rule in parse_generated_policy(read_policy(project)).requirements]


@pytest.fixture
def pinned(project: Project) -> Project:
    project.publish("old")
    project.lock_file.write_text(project.render("old", platforms=[LINUX, DARWIN]))
    project.write({POLICY: pin(project.releases["old"])})
    return project


def test_each_platform_is_required_once(pinned: Project) -> None:
    before = read_policy(pinned)
    run(pinned, "init", "--write")
    assert read_policy(pinned) == before

    run(pinned, "init", "--write", f"--platform={LINUX}")
    for _ in range(2):
        run(pinned, "init", "--write", f"--platform={LINUX},{DARWIN}")
    assert read_policy(pinned).startswith(before)
    assert list_required(pinned) == [{LINUX}, {DARWIN}]

    run(pinned, "check")
    pinned.lock_file.write_text(pinned.render("old", platforms=[LINUX]))
    assert "platform-required" in list_codes(run(pinned, "check", expected=1))


def test_platform_is_required_once_the_hint_has_locked_it(pinned: Project) -> None:
    command = "init", "--write", f"--platform={WINDOWS}"
    (lock,) = list_commands(run(pinned, *command))
    assert list_required(pinned) == []
    run(pinned, *lock)
    run(pinned, *command)
    assert list_required(pinned) == [{WINDOWS}]


def test_provider_without_the_package_is_left_out(pinned: Project, key_maker) -> None:
    address, key = "registry.terraform.io/zeta/gadget", make_key(key_maker, "publisher")
    gadget = pinned.releases["old gadget"] = make_release(key_maker, key, address, "1.0.0", platforms=[LINUX])
    pinned.publish("old", "old gadget")
    pinned.lock_file.write_text(pinned.lock_file.read_text() + render_entry(gadget, list_hashes(gadget, [LINUX])))
    run(pinned, "init", "--write", f"--platform={LINUX},{DARWIN}")
    assert list_required(pinned) == [{LINUX}, {DARWIN}]
    run(pinned, "check", "--no-config")


def test_block_needs_no_scheme() -> None:
    (rule,) = parse_generated_policy(add_required_platforms(NO_POLICY, ["*/*/*"], [LINUX], []).data).requirements
    assert (set(map(str, rule.platforms)), rule.schemes) == ({LINUX}, set())
