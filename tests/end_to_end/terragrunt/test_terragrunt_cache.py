"""A write also updates the lock files that Terragrunt has cached, and would otherwise restore."""

import asyncio
import json
import os
import shutil
import subprocess
from contextlib import suppress

import pytest
from builders.configurations.blocks import INCLUDE
from builders.versioned_releases import LOCK_FILE, WINDOWS
from end_to_end.support.repositories.fix_project import PLANTED_ZH, UPGRADE, require_widget
from fakes.git_commands import git
from servers.in_process import run_in_process

from lockwarden import api
from lockwarden.core.commands.loading.state import Selection
from lockwarden.core.review.gate.by_hand import permit_by_hand

pytestmark = pytest.mark.for_coverage

CACHED = f".terragrunt-cache/unit/source/{LOCK_FILE}"


def add_unit(project, name=".", source="", *extra):
    settings = 'terraform_binary = "terraform"\n'
    if source:
        settings += f'terraform {{\n  source = "{source}"\n}}\n'
    locked = project.render("old", *extra)
    files = {"terragrunt.hcl": settings, "main.tf": require_widget(), LOCK_FILE: locked, CACHED: locked}
    project.write({f"{name}/{path}": text for path, text in files.items()})
    project.write({".gitignore": ".terragrunt-cache\n"})


def mentions_cache(output):
    return "Terragrunt's cached lock file" in output


def is_current(project, unit="."):
    return (project.directory / unit / CACHED).read_text() == project.read_lock(unit)


@pytest.mark.parametrize(
    ("source", "is_updated"),
    [
        ("", True),
        (".", True),
        (".///", True),
        (".//?ref=a/b", True),
        ("${get_terragrunt_dir()}///", True),
        ('${get_env("SOURCE")}', True),
        ("../module", False),
        ("../module///", False),
        ("..//app", False),
    ],
)
def test_only_a_unit_that_is_its_own_source_needs_the_copy(project, source, is_updated):
    add_unit(project, "app", source, PLANTED_ZH)
    project.write({"module/versions.tf": ""})
    assert mentions_cache(project.run("fix", "app").out) is is_updated
    assert is_current(project, "app") is is_updated
    assert PLANTED_ZH not in project.read_lock("app")


@pytest.mark.parametrize("command", [("fix", *UPGRADE), ("fix", *UPGRADE, "-q"), ("lock", f"--platform={WINDOWS}")])
def test_write_updates_every_unit(project, command):
    units = (".", "live/app", "it's $(touch x)", "-", "{}", "shared")
    for unit in units:
        add_unit(project, unit)
    (project.directory / "shared" / LOCK_FILE).unlink()
    (project.directory / "shared" / LOCK_FILE).symlink_to(f"../{LOCK_FILE}")
    project.commit()
    assert not mentions_cache(project.run(*command, "-r", "--dry-run").out)

    assert mentions_cache(project.run(*command, "-r").out)
    assert project.read_lock(".") != project.render("old")
    assert all(is_current(project, unit) for unit in units)


def add_unit_with_subdirectory(project, name):
    """Return the cached lock file of a unit whose configuration is in `tf`."""
    add_unit(project, name, ".//tf", PLANTED_ZH)
    unit = project.directory / name
    for path in (unit / "main.tf", unit / CACHED):
        (path.parent / "tf").mkdir()
        path.rename(path.parent / "tf" / path.name)
    return (unit / CACHED).parent / "tf" / LOCK_FILE


@pytest.mark.parametrize("other", [".", "db"])
def test_write_updates_units_with_and_without_a_subdirectory(project, other):
    copy = add_unit_with_subdirectory(project, "it's")
    add_unit(project, other, "", PLANTED_ZH)
    project.run("fix", "it's", other)
    assert copy.read_text() == project.render("old")
    assert is_current(project, other)


def test_subdirectory_that_is_a_symlink_is_not_followed(project):
    directory = add_unit_with_subdirectory(project, "app").parent
    directory.rename(project.directory / "elsewhere")
    directory.symlink_to(project.directory / "elsewhere")
    assert not mentions_cache(project.run("fix", "app").out)
    assert PLANTED_ZH in project.read_lock("elsewhere")


def test_fix_updates_the_copy_after_a_pull_unless_it_is_a_dry_run_or_the_hook(project):
    add_unit(project)
    project.commit()
    project.lock_file.write_text(project.render("new"))
    git(project.directory, "add", ".")
    project.run("fix", "--dry-run")
    project.run("fix", "--names-follow", "--", LOCK_FILE)
    assert not is_current(project)
    assert mentions_cache(project.run("fix").out)
    assert is_current(project)


def test_copy_that_cannot_be_replaced_is_reported(project, monkeypatch):
    def deny(*_arguments, **_options):
        raise PermissionError(13, "Permission denied")

    add_unit(project, "app", "", PLANTED_ZH)
    monkeypatch.setattr("lockwarden.core.workspace.cached_lock_files.stage_file", deny)
    output = project.run("fix", "app").out
    assert "app: Permission denied" in output
    assert "Updated Terragrunt" not in output
    assert not is_current(project, "app")


@pytest.mark.parametrize("writer", ["fix", "add_hashes"])
def test_api_updates_the_copy(project, writer):
    add_unit(project)
    results = []

    def write():
        results.append(getattr(api, writer)(".", api.Options(platforms=(WINDOWS,))))

    run_in_process(write, folder=project.directory, environment=project.lockwarden.environment)
    assert project.read_lock(".") != project.render("old")
    assert is_current(project)
    assert any(map(mentions_cache, results[0].notices))


def test_tui_updates_the_copy_after_a_fix_and_its_undo(project):
    add_unit(project)
    setup = project.build_setup(project.publish("old", "new"))
    selection = Selection(paths=(str(project.lock_file),), recursive=False)
    result = asyncio.run(setup.fixes.preview(selection, setup.sources, setup.platforms, ["widget"]))
    setup.fixes.save(result.changed)
    assert (project.directory / CACHED).read_text() == project.render("new")

    (file,) = result.changed
    setup.save(project.lock_file, permit_by_hand(file.before), expected=file.after)
    assert (project.directory / CACHED).read_text() == project.render("old")


def test_json_stays_one_document(project):
    add_unit(project, ".", "", PLANTED_ZH)
    result = project.run("fix", "--format=json")
    assert json.loads(result.out)
    assert mentions_cache(result.err)
    assert is_current(project)


@pytest.mark.parametrize("state", ["absent", "current", "symlink", "no unit"])
def test_nothing_is_updated_without_an_outdated_copy(project, state):
    add_unit(project, ".", "", PLANTED_ZH)
    copy = project.directory / CACHED
    if state == "no unit":
        (project.directory / "terragrunt.hcl").unlink()
    else:
        copy.unlink()
    if state == "current":
        copy.write_text(project.render("old"))
    if state == "symlink":
        copy.symlink_to(project.directory / "main.tf")
    assert not mentions_cache(project.run("fix").out)
    assert (project.directory / "main.tf").read_text() == require_widget()
    assert copy.exists() is (state != "absent")


def test_nothing_else_in_the_cache_changes(project):
    add_unit(project, ".", "", PLANTED_ZH)
    copy = project.directory / CACHED
    others = [copy.with_name("hard link"), copy.with_name("terraform.tfstate")]
    os.link(copy, others[0])
    others[1].write_text("{}")
    before = [path.read_bytes() for path in others]
    project.run("fix")
    assert is_current(project)
    assert [path.read_bytes() for path in others] == before
    assert set(copy.parent.iterdir()) == {copy, *others}


def test_resolve_updates_only_after_a_write(project):
    project.publish("old", "new", "newest")
    add_unit(project)
    project.commit()
    for switch, release in ((("-c", "other"), "new"), (("-",), "newest")):
        git(project.directory, "switch", *switch)
        project.lock_file.write_text(project.render(release))
        git(project.directory, "commit", "-am", release)
    with suppress(subprocess.CalledProcessError):
        git(project.directory, "merge", "other")
    assert not mentions_cache(project.run("resolve", "--platform=auto").out)
    assert mentions_cache(project.run("resolve", "--platform=auto", "--write").out)
    assert is_current(project)


def run_terragrunt_init(project, unit, mirror):
    environment = {**project.lockwarden.environment, "PATH": os.environ["PATH"], "CHECKPOINT_DISABLE": "1"}
    command = [shutil.which("terragrunt"), "init", f"-plugin-dir={mirror}"]
    subprocess.run(command, cwd=project.directory / unit, env=environment, check=True)


@pytest.mark.needs("terragrunt")
@pytest.mark.needs("terraform")
@pytest.mark.parametrize("source", [".///", "${get_terragrunt_dir()}///", ".//tf"])
def test_terragrunt_does_not_restore_a_planted_hash(project, tmp_path, source):
    mirror, unit = tmp_path / "mirror", project.directory / "app"
    project.copy_package("old", mirror)
    if source.endswith("tf"):
        add_unit_with_subdirectory(project, "app")
    else:
        add_unit(project, "app", source, PLANTED_ZH)
    shutil.rmtree(unit / ".terragrunt-cache")
    run_terragrunt_init(project, "app", mirror)

    project.run("fix", "app")
    run_terragrunt_init(project, "app", mirror)
    assert project.read_lock("app") == project.render("old")


@pytest.mark.needs("terragrunt")
@pytest.mark.needs("terraform")
def test_terragrunt_does_not_restore_a_planted_hash_from_its_download_dir(project, tmp_path):
    mirror, unit = tmp_path / "mirror", project.directory / "app"
    project.copy_package("old", mirror)
    add_unit(project, "app", "", PLANTED_ZH)
    shutil.rmtree(unit / ".terragrunt-cache")
    parent = 'terraform_binary = "terraform"\ndownload_dir = "${get_parent_terragrunt_dir()}/cache"\n'
    project.write({"root.hcl": parent, "app/terragrunt.hcl": INCLUDE})
    project.commit()
    run_terragrunt_init(project, "app", mirror)
    assert (project.directory / "cache").exists()

    assert mentions_cache(project.run("fix", "app").out)
    run_terragrunt_init(project, "app", mirror)
    assert project.read_lock("app") == project.render("old")


@pytest.mark.parametrize("directory", ["../db/.terragrunt-cache", "../db/.terragrunt-cache/unit", "..", r"a\u0000b"])
def test_download_dir_does_not_lead_to_another_units_files(project, directory):
    add_unit(project, "app", "", PLANTED_ZH)
    add_unit(project, "db", "", PLANTED_ZH)
    project.write({"app/terragrunt.hcl": f'download_dir = "{directory}"\n'})
    assert not mentions_cache(project.run("fix", "app").out)
    assert PLANTED_ZH in project.read_lock("db")
    assert is_current(project, "db")


@pytest.mark.needs("terragrunt")
@pytest.mark.needs("terraform")
@pytest.mark.parametrize("has_shared_cache", [False, True])
def test_terragrunt_keeps_the_upgrade_and_the_local_state(project, tmp_path, has_shared_cache):
    cache, mirror = project.directory, tmp_path / "mirror"
    if has_shared_cache:
        cache = tmp_path / "shared cache"
        project.lockwarden.environment["TG_DOWNLOAD_DIR"] = str(cache)
    for release in ("old", "new"):
        project.copy_package(release, mirror)

    for unit, source in (("moved", ""), ("db", "."), ("other", "")):
        add_unit(project, unit, source)
        shutil.rmtree(project.directory / unit / ".terragrunt-cache")
        run_terragrunt_init(project, unit, mirror)
    # The cache's name depends on the unit's path, so this unit gets a second one.
    (project.directory / "moved").rename(project.directory / "app")
    run_terragrunt_init(project, "app", mirror)
    states = [path.with_name("terraform.tfstate") for path in cache.rglob(".terraform")]
    assert len(states) == 4
    for state in states:
        state.write_text('{"version": 4, "serial": 1, "lineage": "a", "resources": []}')

    project.run("fix", *UPGRADE, "app", "db")
    for unit, release in (("app", "new"), ("db", "new"), ("other", "old")):
        run_terragrunt_init(project, unit, mirror)
        assert project.read_lock(unit) == project.render(release)
    assert all(state.exists() for state in states)


@pytest.mark.needs("terragrunt")
@pytest.mark.needs("terraform")
def test_shared_cache_is_found_through_the_symlink_that_the_shell_shows(project, tmp_path_factory):
    outside = tmp_path_factory.mktemp("outside")
    (outside / "link").symlink_to(project.directory)
    project.copy_package("old", outside / "mirror")
    add_unit(project, "app", "", PLANTED_ZH)
    add_unit(project, "db")
    project.lockwarden.environment.update(TG_DOWNLOAD_DIR=str(outside / "cache"), PWD=str(outside / "link/app"))
    run_terragrunt_init(project, "app", outside / "mirror")
    (copy,) = (outside / "cache").rglob(LOCK_FILE)
    assert PLANTED_ZH in copy.read_text()

    project.lockwarden.environment["PWD"] = str(outside / "link/db")
    project.lockwarden.run("fix", "../app", folder=project.directory / "db", expected=0)
    assert copy.read_text() == project.read_lock("app")
    assert PLANTED_ZH not in copy.read_text()
