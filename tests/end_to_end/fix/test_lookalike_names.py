"""`fix` warns about a look-alike name, as `check --base` does, because `init` may come before any check."""

import json

import pytest
from builders.versioned_releases import LOCK_FILE, make_key, make_release, render_configuration
from end_to_end.support.repositories.fix_project import list_codes, render_rule
from fakes.driver import drive

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.screens.file_diff import FileDiffScreen

pytestmark = pytest.mark.for_coverage

CODE = "change-near-name"
NAMESPACES = ("hashicorp", "hashicrop", "datadog", "datad0g", "elastic")


@pytest.fixture(scope="module")
def namesakes(key_maker):
    key = make_key(key_maker, "namesake")
    return {name: make_release(key_maker, key, f"registry.terraform.io/{name}/widget", "1.0.0") for name in NAMESPACES}


@pytest.fixture
def world(project, namesakes):
    project.releases = project.releases | namesakes
    project.lock_file.unlink()
    return project.publish(*NAMESPACES)


def require(project, namespace):
    project.write({"main.tf": render_configuration({f"{namespace}/widget": ""})})


def start_with(project, namespace):
    require(project, namespace)
    project.write({LOCK_FILE: project.render(namespace)})


@pytest.mark.usefixtures("world")
@pytest.mark.parametrize("options", [(), ("--dry-run",)])
@pytest.mark.parametrize(
    ("committed", "required", "warns"),
    [("datadog", "datad0g", True), ("elastic", "hashicrop", True), ("elastic", "datadog", True)],
)
def test_new_name_is_compared_with_the_committed_and_the_official_ones(project, committed, required, warns, options):
    start_with(project, committed)
    project.commit()
    require(project, required)

    assert (CODE in list_codes(project.run("fix", *options).out)) == warns
    assert (f"/{required}/" in project.lock_file.read_text()) == (not options)


@pytest.mark.usefixtures("world")
def test_new_root_outside_a_repository_gets_the_warning(project):
    require(project, "hashicrop")
    report = json.loads(project.run("fix", "--format=json").out)
    assert CODE in json.dumps(report)


@pytest.mark.usefixtures("world")
@pytest.mark.parametrize("is_known", [True, False])
def test_new_root_is_compared_with_the_other_roots(project, is_known):
    for root, namespace in {"one": "datadog", "two": "elastic" if is_known else "datadog"}.items():
        configuration = render_configuration({f"{namespace}/widget": ""})
        project.write({f"{root}/main.tf": configuration, f"{root}/{LOCK_FILE}": project.render(namespace)})
    project.commit()
    project.write({"new/main.tf": render_configuration({"elastic/widget": ""})})

    assert (CODE in list_codes(project.run("fix", "new").out)) is not is_known
    assert (CODE in list_codes(project.check("new", "--base=HEAD").out)) is not is_known


@pytest.mark.usefixtures("world")
def test_corrected_spelling_gets_no_warning(project):
    project.commit()
    start_with(project, "datad0g")
    require(project, "datadog")
    assert CODE not in list_codes(project.run("fix").out)


@pytest.mark.usefixtures("world")
def test_restored_lock_file_gets_no_warning(project):
    start_with(project, "hashicrop")
    project.commit()
    project.lock_file.unlink()
    assert CODE not in list_codes(project.run("fix").out)


@pytest.mark.usefixtures("world")
def test_policy_can_ignore_the_warning(project):
    require(project, "hashicrop")
    project.write({".lockwarden.hcl": render_rule("ignore", f'codes = ["{CODE}"]', 'reason = "our fork"')})
    assert CODE not in list_codes(project.run("fix").out)


def test_preview_in_the_tui_has_the_warning(project, world, monkeypatch):
    start_with(project, "datadog")
    project.commit()
    require(project, "datad0g")
    monkeypatch.chdir(project.directory)

    async def scenario(d):
        await d.press("f")
        await d.reach(FileDiffScreen)
        assert "looks like datadog" in d.prose

    drive(LockwardenApp(project.build_setup(world, paths=(".",))), scenario, size=(80, 24))
