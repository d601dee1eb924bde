"""`keys` tells the hashes that a key has signed from those that are locked."""

import re

import pytest
from builders.versioned_releases import render_entry, render_header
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
