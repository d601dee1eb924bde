"""`fix` never makes a repository worse, a second run changes nothing, and the cache does not affect the result.

Set FIX_CASES to run more seeds than the default sample.
"""

import os
import random
import shutil
from dataclasses import dataclass, replace
from pathlib import Path

import pytest
from builders.thorough import THOROUGH
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    PLATFORMS,
    WINDOWS,
    render_configuration,
    render_header,
)
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_H1,
    PLANTED_ZH,
    UPGRADE,
    Project,
    drop_zh,
    render_rule,
)
from servers.https import make_world_handler

from lockwarden.demo.releases import HashesShape
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

SEEDS = range(int(os.environ.get("FIX_CASES", "1000" if THOROUGH else "4")))
BACKEND = 'terraform {\n  backend "local" {}\n}\n'
OLD_RELEASES = (*["old"] * 8, "darwin replaced", "linux replaced", "old, other key", None)
NEW_RELEASES = (*["new"] * 6, "linux only", "new, other key", "new, rebuilt", "new, darwin replaced", None)
POLICIES = (
    *[""] * 4,
    render_rule("require", f'platforms = ["{DARWIN}"]'),
    render_rule("require", f'platforms = ["{WINDOWS}"]', 'schemes = ["h1"]'),
    render_rule("require", 'schemes = ["zh"]'),
    render_rule("require", "signed = true"),
    render_rule("require", "origin = true"),
    render_rule("require", "lock_file = true"),
    render_rule(f'mirror "{MIRROR_URL}"', "trusted = true") + render_rule("sources", f'mirrors = ["{MIRROR_URL}"]'),
    render_rule('signing_key "FINGERPRINT"'),
)
SOURCES = ((), (), (f"--source={MIRROR_URL}",), (f"--source={MIRROR_URL}", "--with-origin"))


@dataclass
class Case:
    roots: list[str]
    options: list[str]
    """Options for `check` and `fix`."""
    upgrade: tuple[str, ...]


def generate_entry(rng: random.Random, project: Project, *releases: str) -> str:
    planted = rng.choice([(), (), (), (), (PLANTED_H1,), (PLANTED_ZH,)])
    platforms = rng.sample(PLATFORMS, rng.randint(1, 3))
    text = project.render(rng.choice(releases), *planted, platforms=platforms).removeprefix(render_header())
    return drop_zh(text) if rng.random() < 0.25 else text


def generate_sources(rng: random.Random, project: Project) -> None:
    if rng.random() < 0.3:
        for name, release in project.releases.items():
            project.releases[name] = replace(release, extra_hashes=HashesShape.PACKAGES)
    published = list(filter(None, (rng.choice(OLD_RELEASES), rng.choice(NEW_RELEASES)))) or ["new"]
    mirrored = list(filter(None, (rng.choice(OLD_RELEASES), rng.choice(NEW_RELEASES))))
    gadgets = ["old gadget", "new gadget"]
    world = project.publish(
        *published,
        *gadgets,
        mirrored=[*mirrored, *gadgets] if rng.random() < 0.9 else (),
        mirror_lists_hashes=rng.random() < 0.5,
    )
    if rng.random() < 0.2:
        release = project.releases[rng.choice(published)]
        failure = Response.from_status(rng.choice((403, 404)))
        world = world.with_responses(release.host, {release.package_path(rng.choice(list(release.packages))): failure})
        project.server.serve(make_world_handler(world))


def generate_root(rng: random.Random, project: Project, root: str, *, is_locked: bool) -> None:
    constraints = {"acme/widget": rng.choice(("", "", "1.0.0", "1.1.0"))}
    entries = generate_entry(rng, project, "old", "old", "new")
    if rng.random() < 0.4:
        constraints["acme/gadget"] = rng.choice(("", "", "1.1.0"))
        entries = generate_entry(rng, project, "old gadget") + entries
    project.write({f"{root}/main.tf": BACKEND + render_configuration(constraints)})
    if is_locked:
        project.write({f"{root}/{LOCK_FILE}": render_header() + entries})


def edit_a_version(rng: random.Random, project: Project) -> None:
    """Bump the first entry of some lock files without updating its hashes, as a careless bot would."""
    for path in sorted(project.directory.glob(f"*/{LOCK_FILE}")):
        if rng.random() < 0.1:
            path.write_text(path.read_text().replace('"1.0.0"', '"1.1.0"', 1))


def generate_case(seed: int, project: Project) -> Case:
    rng = random.Random(seed)
    generate_sources(rng, project)
    shutil.rmtree(project.directory)
    fingerprint = project.releases["old"].offered[0].fingerprint
    project.write({".lockwarden.hcl": rng.choice(POLICIES).replace("FINGERPRINT", fingerprint)})
    roots = [f"root{number}" for number in range(rng.randint(1, 3))]
    for root in roots:
        generate_root(rng, project, root, is_locked=root == roots[0] or rng.random() < 0.8)
    edit_a_version(rng, project)
    project.commit()
    edit_a_version(rng, project)

    options = [f"--platform={LINUX}", "--platform=auto", *rng.choice(SOURCES)]
    if rng.random() < 0.25:
        options.append("--trust-registry-hashes")
    return Case(roots, options, rng.choice(((), UPGRADE)))


def read_lock_files(directory: Path) -> dict[str, str]:
    return {path.parent.name: path.read_text() for path in directory.glob(f"*/{LOCK_FILE}")}


def list_errors(report: dict) -> set[tuple[str, str]]:
    errors = {(root["path"], root["code"]) for root in report.get("unlocked_roots", ()) if root["severity"] == "error"}
    for file in report["lock_files"]:
        providers = file["providers"]
        problems = [*file["problems"], *(problem for provider in providers for problem in provider["problems"])]
        errors |= {(file["path"], problem["code"]) for problem in problems if problem["severity"] == "error"}
        rows = (row for provider in providers for row in provider["hashes"])
        errors |= {(file["path"], row["hash"]) for row in rows if row["verdict"] in {"disowned", "unexplained"}}
    return errors


def find_h1_hashes(project: Project, text: str) -> dict[str, str]:
    widgets = (release for release in project.releases.values() if release.address.endswith("/widget"))
    packages = (package for release in widgets for package in release.packages.items())
    return {platform: package.h1 for platform, package in packages if package.h1 in text}


@pytest.mark.parametrize("seed", SEEDS)
def test_fix_is_safe(project: Project, tmp_path: Path, seed: int) -> None:
    case = generate_case(seed, project)
    copy = shutil.copytree(project.directory, tmp_path / "copy")

    def run(command: str, *arguments: str, directory: Path = project.directory):
        return project.lockwarden.run(command, *case.options, *arguments, folder=directory)

    original = read_lock_files(project.directory)
    before = run("check", "-r", "--no-cache", "--format=json")
    fixed = run("fix", "-r", *case.upgrade)  # The first run that uses the cache.
    written = read_lock_files(project.directory)
    after = run("check", "-r", "--no-cache", "--format=json")

    assert fixed.code in {0, 1, 3}, fixed.err
    # Once another root locks a version, `check` can tell that an untouched file has that version's hashes.
    untouched = (root for root, text in original.items() if written[root] == text)
    explained = {(f"{root}/{LOCK_FILE}", "hashes-of-another-version") for root in untouched}
    assert list_errors(after.report) <= list_errors(before.report) | explained, fixed.out
    assert fixed.code != 0 or after.code == 0, fixed.out
    for root, text in original.items():
        old, new = find_h1_hashes(project, text), find_h1_hashes(project, written[root])
        warnings = "".join(line for line in fixed.out.splitlines() if "warning: " in line or " removed " in line)
        for platform in old.keys() - new.keys():
            assert any(word in warnings for word in (platform, old[platform], "could not be matched")), fixed.out

    warm = run("check", "-r", "--format=json")
    assert warm.code == after.code, fixed.out

    repeated = run("fix", "-r", *case.upgrade)
    assert read_lock_files(project.directory) == written, fixed.out + repeated.out

    warm_and_reordered = run("fix", *reversed(case.roots), *case.upgrade, directory=copy)
    assert (warm_and_reordered.code, read_lock_files(copy)) == (fixed.code, written), fixed.out + warm_and_reordered.out
