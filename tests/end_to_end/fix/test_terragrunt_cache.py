"""After a write, one printed command keeps Terragrunt from restoring its cached lock files."""

import json
import os
import shutil
import subprocess
from contextlib import suppress

import pytest
from builders.versioned_releases import LOCK_FILE, WINDOWS
from end_to_end.support.repositories.fix_project import PLANTED_ZH, UPGRADE, require_widget
from fakes.git_commands import git

CACHED = f".terragrunt-cache/unit/source/{LOCK_FILE}"


def add_unit(project, name=".", source="", *extra):
    settings = 'terraform_binary = "terraform"\n'
    if source:
        settings += f'terraform {{\n  source = "{source}"\n}}\n'
    locked = project.render("old", *extra)
    files = {"terragrunt.hcl": settings, "main.tf": require_widget(), LOCK_FILE: locked, CACHED: locked}
    project.write({f"{name}/{path}": text for path, text in files.items()})
    project.write({".gitignore": ".terragrunt-cache\n"})


def list_advice(output):
    return [line for line in output.splitlines() if " cp " in line]


def follow_advice(project, output):
    (command,) = list_advice(output)
    subprocess.run(["/bin/sh", "-c", command], cwd=project.directory, check=True)


def is_current(project, unit="."):
    return (project.directory / unit / CACHED).read_text() == project.read_lock(unit)


@pytest.mark.parametrize(
    ("source", "is_advised"),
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
def test_only_a_unit_that_is_its_own_source_needs_the_copy(project, source, is_advised):
    add_unit(project, "app", source, PLANTED_ZH)
    project.write({"module/versions.tf": ""})
    assert bool(list_advice(project.run("fix", "app").out)) is is_advised
    assert PLANTED_ZH not in project.read_lock("app")


@pytest.mark.parametrize("command", [("fix", *UPGRADE), ("fix", *UPGRADE, "-q"), ("lock", f"--platform={WINDOWS}")])
def test_one_command_covers_every_unit(project, command):
    units = (".", "live/app", "it's $(touch x)", "-", "{}", "shared")
    for unit in units:
        add_unit(project, unit)
    (project.directory / "shared" / LOCK_FILE).unlink()
    (project.directory / "shared" / LOCK_FILE).symlink_to(f"../{LOCK_FILE}")
    project.commit()
    assert not list_advice(project.run(*command, "-r", "--dry-run").out)

    output = project.run(*command, "-r").out
    assert not any(is_current(project, unit) for unit in units)
    follow_advice(project, output)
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
def test_one_command_covers_units_with_and_without_a_subdirectory(project, other):
    copy = add_unit_with_subdirectory(project, "it's")
    add_unit(project, other, "", PLANTED_ZH)
    follow_advice(project, project.run("fix", "it's", other).out)
    assert copy.read_text() == project.render("old")
    assert is_current(project, other)


def test_no_advice_for_a_subdirectory_that_is_a_symlink(project):
    directory = add_unit_with_subdirectory(project, "app").parent
    directory.rename(project.directory / "elsewhere")
    directory.symlink_to(project.directory / "elsewhere")
    assert not list_advice(project.run("fix", "app").out)


def test_long_command_leaves_the_result_on_the_screen(project):
    units = [f"live/production/eu-west-1/service-{number}" for number in range(12)]
    for unit in units:
        add_unit(project, unit)
    output = project.run("fix", *UPGRADE, *units).out
    assert output.index(" cp ") < output.index("Passed") < output.rindex("Terragrunt")
    follow_advice(project, output)
    assert all(is_current(project, unit) for unit in units)


def test_json_stays_one_document(project):
    add_unit(project, ".", "", PLANTED_ZH)
    result = project.run("fix", "--format=json")
    assert json.loads(result.out)
    follow_advice(project, result.err)
    assert is_current(project)


@pytest.mark.parametrize("state", ["absent", "current", "symlink", "no unit"])
def test_no_advice_without_an_outdated_copy(project, state):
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
    assert not list_advice(project.run("fix").out)


def test_command_writes_through_no_symlink(project):
    add_unit(project, ".", "", PLANTED_ZH)
    (project.directory / ".terragrunt-cache" / LOCK_FILE).symlink_to("../main.tf")
    follow_advice(project, project.run("fix").out)
    assert (project.directory / "main.tf").read_text() == require_widget()


def test_resolve_advises_only_after_a_write(project):
    project.publish("old", "new", "newest")
    add_unit(project)
    project.commit()
    for switch, release in ((("-c", "other"), "new"), (("-",), "newest")):
        git(project.directory, "switch", *switch)
        project.lock_file.write_text(project.render(release))
        git(project.directory, "commit", "-am", release)
    with suppress(subprocess.CalledProcessError):
        git(project.directory, "merge", "other")
    assert not list_advice(project.run("resolve", "--platform=auto").out)
    follow_advice(project, project.run("resolve", "--platform=auto", "--write").out)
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

    follow_advice(project, project.run("fix", "app").out)
    run_terragrunt_init(project, "app", mirror)
    assert project.read_lock("app") == project.render("old")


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

    output = project.run("fix", *UPGRADE, "app", "db").out
    assert output.index(" cp ") < output.index("`terragrunt init`")
    follow_advice(project, output)
    for unit, release in (("app", "new"), ("db", "new"), ("other", "old")):
        run_terragrunt_init(project, unit, mirror)
        assert project.read_lock(unit) == project.render(release)
    assert all(state.exists() for state in states)
