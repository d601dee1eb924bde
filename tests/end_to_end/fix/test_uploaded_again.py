"""A release that its publisher has uploaded again: one report for one cause, and a command that leaves it."""

import json

import pytest
from builders.versioned_releases import PLATFORMS
from end_to_end.support.registries.incidents import find_named_versions, list_problems, run_after_pin
from end_to_end.support.repositories.fix_project import (
    PLANTED_H1,
    PLANTED_ZH,
    Project,
    list_codes,
    list_commands,
    list_hints,
)
from servers.https import make_world_handler

from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

STALE, SWAPPED, BASE = "shasum-contradicts-sums", "change-hashes-swapped", "--base=HEAD"


def serve_stale_metadata(project: Project, fields: tuple[str, ...] = ("shasum", "packages")) -> None:
    """The checksums file and the packages are new, but the registry's responses describe the first upload."""
    old = project.releases["old"]
    packages = {
        platform: {"hashes": [package.zh, package.h1], "package_size": len(package.archive) + 1}
        for platform, package in old.packages.items()
    }
    world = project.publish("all replaced", "new")
    for platform in PLATFORMS:
        path = old.metadata_path(platform)
        stale = {"shasum": old.packages[platform].zh.removeprefix("zh:"), "packages": packages}
        metadata = json.loads(world.respond(old.host, path).body) | {field: stale[field] for field in fields}
        world = world.with_responses(old.host, {path: Response.from_json(metadata)})
    project.server.serve(make_world_handler(world))


def test_stale_registry_is_reported_once_with_one_command(project: Project) -> None:
    project.lock_file.write_text(project.render("old", platforms=PLATFORMS))
    serve_stale_metadata(project)
    output = project.check(expected=1).out
    assert list_codes(output) == ["disowned", STALE]
    assert output.splitlines()[-1].startswith("Failed: 2 errors. ")
    assert f"platforms: {', '.join(sorted(PLATFORMS))}" in output
    assert len(list_commands(output, "upgrade")) == 1
    assert find_named_versions(output) == {"1.1.0"}
    assert "deny {" not in output

    # No finding is lost: the short report names each code, and the others list every finding.
    codes = {STALE, "reported-hashes-contradict-sums", "package-size-differs"}
    assert all(code in output for code in codes)
    assert codes <= set(list_problems(project, expected=1))
    assert list_codes(project.check("-v", expected=1).out).count(STALE) == len(PLATFORMS)


@pytest.mark.parametrize(("planted", "heading"), [(PLANTED_ZH, "error[disowned]"), (PLANTED_H1, "warning[unchecked]")])
def test_planted_hash_does_not_join_the_stale_ones(project: Project, planted: str, heading: str) -> None:
    project.lock_file.write_text(project.render("old", planted, platforms=PLATFORMS))
    serve_stale_metadata(project)
    blocks = project.check(expected=1).out.split("\n\n")
    (own,) = (block for block in blocks if planted in block)
    assert own.startswith(heading)
    assert own.count("-->") == 1
    assert own.count("is unusable") <= 1


@pytest.mark.parametrize(("field", "code"), [("shasum", STALE), ("packages", "reported-hashes-contradict-sums")])
def test_entry_with_the_new_hashes_has_one_error(project: Project, field: str, code: str) -> None:
    project.lock_file.write_text(project.render("all replaced", platforms=PLATFORMS))
    serve_stale_metadata(project, (field,))
    output = project.check(expected=1).out
    assert list_codes(output) == [code]
    assert "deny {" not in output


def test_comparison_shows_the_stale_registry(project: Project) -> None:
    project.lock_file.write_text(project.render("all replaced"))
    serve_stale_metadata(project)
    assert f"✗ {STALE} at registry.terraform.io" in project.run("compare-registries", expected=1).out
    (file,) = project.run("compare-registries", "--format=json", expected=1).report["lock_files"]
    assert STALE in {problem["code"] for problem in file["comparisons"][0]["second"]["problems"]}


@pytest.mark.parametrize(("others", "offers_accepting"), [(["new"], False), ([], True)])
def test_accepting_is_offered_only_without_another_version(project: Project, others, offers_accepting: bool) -> None:
    project.publish("darwin replaced", *others)
    hints = " ".join(list_hints(project.check(expected=1).out))
    assert ("To accept" in hints) is offers_accepting
    assert "deny {" in hints


def test_relocked_release_keeps_its_error_and_names_another_version(project: Project) -> None:
    project.publish("all replaced", "new")
    project.commit()
    project.lock_file.write_text(project.render("all replaced"))
    output = project.check(BASE, expected=1).out
    assert set(list_codes(output)) == {SWAPPED}

    (command,) = list_commands(output, "upgrade")
    run_after_pin(project, *command)
    assert project.lock_file.read_text() == project.render("new")
    project.check(BASE)


def test_swap_of_an_intact_release_names_no_other_version(project: Project) -> None:
    project.publish("old", "new")
    project.commit()
    project.lock_file.write_text(project.render("old", PLANTED_H1, platforms=[]))
    output = project.check(BASE, expected=1).out
    assert SWAPPED in list_codes(output)
    assert not find_named_versions(output)
