"""The fix hook reuses what it read to select the roots. No repair may rest on a read that is outdated."""

import json
from unittest.mock import patch

import pytest
from builders.versioned_releases import render_configuration
from end_to_end.support.modules.remote_modules import REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.repositories.fix_project import LOCK_FILE, Project, require_widget
from fakes.git_commands import git

from lockwarden.core.workspace.layout import file_trees

pytestmark = pytest.mark.for_coverage

VERSIONS = {
    "1.0.0": {"main.tf": require_widget()},
    "1.1.0": {"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})},
}
RECORD = {"Key": "net", "Source": REGISTRY_MODULE, "Version": "1.0.0", "Dir": ".terraform/modules/net"}
INSTALLED = {
    ".terraform/modules/modules.json": json.dumps({"Modules": [RECORD]}),
    ".terraform/modules/net/main.tf": require_widget(),
}


@pytest.fixture(scope="module")
def module_site(tmp_path_factory):
    return build_module_site(VERSIONS, tmp_path_factory.mktemp("modules") / "net")


def start(project: Project, files: dict[str, str]) -> None:
    project.write({".gitignore": ".terraform/\n", LOCK_FILE: project.render("old"), **files})
    project.commit()
    git(project.directory, "branch", "-M", "main")


def stage(project: Project, files: dict[str, str]) -> None:
    project.write(files)
    git(project.directory, "add", ".")


def run_hook(project: Project, expected: int = 0) -> str:
    names = git(project.directory, "diff", "--cached", "--name-only").split()
    arguments = "fix", "--names-follow", "--", *names
    return project.lockwarden.run(*arguments, folder=project.directory, expected=expected, PRE_COMMIT="1").out


def test_bump_reads_the_root_once(project: Project) -> None:
    project.publish("old", "new")
    start(project, {"main.tf": require_widget()})
    stage(project, {"main.tf": require_widget("1.1.0")})
    with patch.object(file_trees, "read_requirements_from_disk", wraps=file_trees.read_requirements_from_disk) as read:
        run_hook(project)
    assert project.lock_file.read_text() == project.render("new", constraints="1.1.0")
    assert read.call_count == 1


@pytest.mark.parametrize(
    ("version", "installed"),
    [("1.1.0", {}), ("1.1.0", INSTALLED), ("~> 1.0", INSTALLED)],
    ids=["not installed", "other version installed", "outdated copy in the range"],
)
def test_repair_uses_the_downloaded_module(project: Project, module_site, version: str, installed) -> None:
    project.publish("old", "old gadget", sites=[module_site])
    start(project, {"main.tf": render_call(REGISTRY_MODULE, "1.0.0"), **installed})
    stage(project, {"main.tf": render_call(REGISTRY_MODULE, version)})
    run_hook(project)
    assert "acme/gadget" in project.lock_file.read_text()


def test_merge_is_repaired_with_the_modules_of_both_sides(project: Project, module_site) -> None:
    project.publish("old", "new", "old gadget", sites=[module_site])
    start(project, {"main.tf": require_widget(), "net.tf": render_call(REGISTRY_MODULE, "1.0.0")})
    git(project.directory, "switch", "-c", "topic")
    project.write({"net.tf": render_call(REGISTRY_MODULE, "1.1.0")})
    project.commit()
    git(project.directory, "switch", "main")
    project.write({"main.tf": require_widget("1.1.0")})
    project.commit()
    git(project.directory, "merge", "--no-commit", "topic")

    run_hook(project)

    text = project.lock_file.read_text()
    assert "acme/gadget" in text
    assert project.render("new", constraints="1.1.0").partition("provider ")[2] in text
