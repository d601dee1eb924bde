"""The keyword arguments with which `api.fix` selects roots, upgrades and prunes."""

import pytest
from builders.versioned_releases import LINUX, render_configuration
from end_to_end.support.repositories.fix_project import ADDRESS, Project

from lockwarden import api


def test_keywords_reach_the_command(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in project.lockwarden.environment.items():
        monkeypatch.setenv(name, value)
    monkeypatch.chdir(project.directory)
    project.commit()

    def preview(**keywords) -> api.FixResult:
        return api.fix(options=api.Options(platforms=[LINUX]), dry_run=True, **keywords)

    assert b'"1.1.0"' in preview(upgrade_all=True).changed[0].after
    assert not preview(upgrade_all=True, changed_only=True, base="HEAD").changed

    project.write({"main.tf": render_configuration({})})
    assert [str(entry.provider) for entry in preview(prune=True, changed_only=True).pruned] == [ADDRESS]
