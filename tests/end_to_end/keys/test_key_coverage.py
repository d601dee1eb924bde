"""`keys` tells the hashes that a key has signed from those that are locked."""

import re

import pytest
from builders.versioned_releases import LOCK_FILE, render_entry, render_header
from end_to_end.support.repositories.fix_project import Project


@pytest.mark.parametrize(("locked", "expected"), [("old", "3"), ("darwin replaced", "2"), ("all replaced", "none")])
def test_counts_the_signed_hashes_that_are_locked(project: Project, locked: str, expected: str) -> None:
    release = project.releases[locked]
    hashes = [package.zh for package in release.packages.values()]
    project.lock_file.write_text(render_header() + render_entry(release, hashes, ""))
    output = project.lockwarden.run("keys", folder=project.directory, expected=0).out
    assert re.findall(r"(\w+) of them locked", output) == [expected]
    output = project.lockwarden.run("check", "--explain", release.address, folder=project.directory).out
    assert re.findall(r"(\w+) of them locked", output) == [expected]


def test_text_sorts_the_releases_and_json_does_not(project: Project) -> None:
    project.publish("old", "new", "newest")
    locked = {"a": "new", "b": "newest", "c": "old"}
    project.write({f"{root}/{LOCK_FILE}": project.render(name) for root, name in locked.items()})
    versions = [project.releases[name].version for name in locked.values()]

    output = project.lockwarden.run("keys", *locked, folder=project.directory, expected=0).out
    assert re.findall(r"signed \S+ (\S+):", output) == [versions[2], versions[0], versions[1]]
    report = project.lockwarden.run("keys", "--format=json", *locked, folder=project.directory, expected=0).out
    assert list(dict.fromkeys(re.findall(r'"version": "(\d\.\d\.0)"', report)))[-3:] == versions
