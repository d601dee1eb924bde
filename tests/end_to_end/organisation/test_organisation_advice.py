"""Repositories that lock the same hashes can need different advice."""

import json
import re
from functools import partial

from builders.versioned_releases import LINUX
from end_to_end.support.repositories.fix_project import DARWIN, Project, require_widget
from end_to_end.support.repositories.organisations import LOCK, Clones

UPGRADE = re.compile(r"upgrade acme/widget=1\.1\.0(?! --edit-constraints)")


def test_upgrade_is_advised_only_where_the_constraint_allows_it(project: Project, tmp_path) -> None:
    project.publish("old, darwin only", "new")
    clones = Clones(folder=tmp_path / "clones", environment=project.lockwarden.environment)
    lock_file = project.render("old, darwin only", platforms=[DARWIN])
    for name, constraint in (("allows", ">= 1.0"), ("forbids", "< 1.1")):
        clones.make(name, {"main.tf": require_widget(constraint), LOCK: lock_file})

    for names in (("allows", "forbids"), ("forbids", "allows")):
        run = partial(project.lockwarden.run, "organisation", *names, "--platform", LINUX, folder=clones.folder)
        blocks = [block for block in run().out.split("\n\n") if UPGRADE.search(block)]
        assert {("allows" in block, "forbids" in block) for block in blocks} == {(True, False)}
        findings = [
            finding for finding in json.loads(run("--format=json").out)["findings"] if UPGRADE.search(str(finding))
        ]
        assert {("allows" in str(item["where"]), len(item["where"])) for item in findings} == {(True, 1)}
