"""How many packages it takes to explain the hashes of other roots."""

from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS, WINDOWS, make_key, make_release
from end_to_end.support.commands.write_gate import DEV, PROD, prepare
from end_to_end.support.mirrors.company import zip_again
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    PLANTED_H1,
    Project,
    drop_zh,
    list_codes,
    require_widget,
)

pytestmark = pytest.mark.for_coverage

INTEL_MAC = "darwin_amd64"
RARE = [f"{system}_{processor}" for system in ("freebsd", "openbsd") for processor in ("386", "amd64", "arm", "arm64")]


def test_six_roots_behind_a_repacking_mirror(project: Project, key_maker) -> None:
    key = make_key(key_maker, "many platforms")
    for name, version in (("old", "1.0.0"), ("new", "1.1.0")):
        release = make_release(key_maker, key, ADDRESS, version, platforms=[*PLATFORMS, INTEL_MAC, *RARE])
        repacked = {platform: zip_again(package) for platform, package in release.packages.items()}
        project.releases |= {name: release, f"{name}, repacked": replace(release, packages=repacked)}
    project.publish(mirrored=["old, repacked", "new, repacked"])
    for number, platforms in enumerate([[DARWIN], [INTEL_MAC], [DARWIN, INTEL_MAC]]):
        project.write({f"dev/{number}/{LOCK_FILE}": project.render("new", platforms=platforms)})
    for number, platforms in enumerate([[LINUX], [LINUX, DARWIN], [LINUX, WINDOWS]]):
        locked = drop_zh(project.render("old", platforms=platforms))
        project.write({f"prod/{number}/{LOCK_FILE}": locked, f"prod/{number}/main.tf": require_widget()})
    project.commit()

    project.run("upgrade", "widget", "-r", "prod", f"--source={MIRROR_URL}")
    assert project.releases["new"].packages[LINUX].h1 in project.read_lock("prod/0")
    assert len(project.list_downloads()) <= 11


def test_unmatched_h1_costs_each_package_of_one_version(project: Project) -> None:
    roots = prepare(project, "agrees")
    project.write({DEV: drop_zh(project.render("new", PLANTED_H1, platforms=[]))})
    project.commit()
    project.write({PROD: project.render("new", platforms=[LINUX])})
    assert list_codes(roots.run("check", "--base=HEAD").out) == ["replacement-added"]
    assert sorted(project.list_downloads()) == sorted(map(roots.served.package_path, PLATFORMS))


def test_mirror_is_searched_once_for_all_roots(project: Project) -> None:
    roots = prepare(project, "agrees", source="mirror")
    counts = []
    for letter in "ABC":
        unmatched = f"h1:{letter * 42}A="
        project.write({f"{letter}/{LOCK_FILE}": drop_zh(project.render("new", unmatched, platforms=[]))})
        project.commit()
        before = len(project.list_downloads())
        roots.run("upgrade", "widget", "--dry-run", "--no-cache")
        counts.append(len(project.list_downloads()) - before)
    assert counts[0] >= len(PLATFORMS)
    assert len(set(counts)) == 1


@pytest.mark.parametrize("platforms", [[], [DARWIN]])
def test_mirror_is_searched_for_a_zh_that_would_cause_a_refusal(project: Project, platforms: list[str]) -> None:
    roots = prepare(project, "agrees", source="mirror")
    checksums = "".join(f'    "{roots.served.packages[name].zh}",\n' for name in (DARWIN, WINDOWS))
    project.write({DEV: drop_zh(project.render("new", platforms=platforms)).replace("  ]", checksums + "  ]")})
    assert roots.run("upgrade", "widget").code == 0
    assert roots.accepts_linux
