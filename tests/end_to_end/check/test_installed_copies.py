"""Modified packages in `.terraform/providers`, and the advice to run `init` after a fix."""

import os
import shutil
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE, PLATFORMS
from end_to_end.support.repositories.fix_project import (
    UPGRADE,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
    require_widget,
)
from servers.terraform import Workspace, require_terraform

from lockwarden.core.audit.release_scope import installed_copies
from lockwarden.core.sources.cache.unpacked_packages import inspect_directory
from lockwarden.core.values.platforms import current_platform

MODIFIED = "installed-provider-modified"
HERE = str(current_platform())
pytestmark = [
    pytest.mark.for_coverage,
    pytest.mark.skipif(HERE not in PLATFORMS[:2], reason="no package is locked for this machine"),
]


def install(project: Project, providers: str = ".terraform/providers", name: str = "old") -> Path:
    return project.copy_package(name, project.directory / providers, HERE, is_unpacked=True)


def overwrite_executable(directory: Path, *, extra: bytes = b"") -> None:
    (executable,) = directory.iterdir()
    executable.write_bytes(executable.read_bytes().upper() + extra)


def test_intact_copy_is_not_hashed(project: Project, monkeypatch) -> None:
    install(project)
    monkeypatch.delattr(installed_copies, "inspect_directory")
    assert list_codes(project.check().out) == []


@pytest.mark.parametrize("damage", ["stray file", "missing file", "other size"])
def test_wrong_file_list_names_the_directory(project: Project, damage: str) -> None:
    directory = install(project)
    if damage == "stray file":
        (directory / ".DS_Store").touch()
    elif damage == "missing file":
        next(directory.iterdir()).unlink()
    else:
        overwrite_executable(directory, extra=b"signed")
    output = project.check().out
    assert list_codes(output) == [MODIFIED]
    assert f"delete {directory.relative_to(project.directory)}." in output


def test_copy_explains_a_hash_but_does_not_confirm_it(project: Project) -> None:
    directory = install(project)
    overwrite_executable(directory)
    assert list_codes(project.check().out) == []
    project.lock_file.write_text(project.render("old", inspect_directory(directory).h1.text))
    output = project.check(expected=1).out
    assert list_codes(output) == [MODIFIED, "unexplained"]
    assert all("delete .terraform/providers/" in hint for hint in list_hints(output) if "lockwarden fix" in hint)
    assert list_commands(output)
    assert list_codes(project.run("fix").out) == [MODIFIED]


def test_fix_is_not_advised_for_a_hash_that_it_would_keep(project: Project) -> None:
    directory = install(project)
    (directory / "notes.txt").touch()
    project.lock_file.write_text(drop_zh(project.render("old", inspect_directory(directory).h1.text)))
    output = project.check(expected=1).out
    assert (MODIFIED in list_codes(output), list_commands(output)) == (True, [])


def test_intact_copy_is_not_blamed_for_another_hash(project: Project) -> None:
    install(project)
    project.lock_file.write_text(project.render("old", "h1:" + "A" * 43 + "="))
    assert list_codes(project.check(expected=1).out) == ["unexplained"]


def test_approved_copy_is_not_reported(project: Project) -> None:
    directory = install(project)
    (directory / "patch.txt").touch()
    h1 = inspect_directory(directory).h1.text
    approval = f'version = "1.0.0"\nhashes = ["{h1}"]\nreason = "patched"\nby = "Test"\n'
    approval += f'verdict = "unexplained"\nat = "{datetime.now(UTC):%Y-%m-%d}T00:00:00Z"\n'
    project.write({".lockwarden/approvals.hcl": f'approval "{project.releases["old"].address}" {{\n{approval}}}\n'})
    project.lock_file.write_text(project.render("old", h1))
    assert list_codes(project.check().out) == []


def test_only_the_root_with_the_copy_is_reported(project: Project) -> None:
    project.write({"a/main.tf": require_widget(), f"a/{LOCK_FILE}": project.render("old")})
    (install(project, "a/data/providers") / "stray").touch()
    install(project, "data/providers")
    result = project.lockwarden.run("check", "-r", "--format=json", folder=project.directory, TF_DATA_DIR="data")
    counts = {file["path"]: len(file["providers"][0]["problems"]) for file in result.report["lock_files"]}
    assert counts == {LOCK_FILE: 0, f"a/{LOCK_FILE}": 1}


@pytest.mark.parametrize("is_cache", [True, False])
def test_symlink_is_followed_only_to_the_same_layout(project: Project, is_cache: bool) -> None:
    target = install(project, "cache")
    (target / "stray").touch()
    link = project.directory / ".terraform/providers" / target.relative_to(project.directory / "cache")
    if not is_cache:
        target = target.rename(project.directory / "documents")
    link.parent.mkdir(parents=True)
    link.symlink_to(target)
    assert (str(target.resolve()) in project.check().out) is is_cache


def test_unreadable_copy_is_not_reported(project: Project) -> None:
    (install(project) / "link").symlink_to("nowhere")
    assert list_codes(project.check().out) == []


@pytest.mark.parametrize(
    ("installed", "arguments", "is_advised"),
    [
        (["old"], UPGRADE, True),
        ([], UPGRADE, False),
        (["old", "new"], UPGRADE, False),
        (["old"], (*UPGRADE, "--dry-run"), False),
        (["new"], ("--platform=all",), False),
    ],
)
def test_init_is_advised_after_an_upgrade(project: Project, installed, arguments, is_advised: bool) -> None:
    for name in installed:
        install(project, name=name)
    assert ("Run `terraform init` to" in project.run("fix", *arguments).out) is is_advised


@pytest.mark.parametrize("sources", [(), ("--source=direct",)])
def test_mirror_is_filled_before_init_if_fix_has_bypassed_it(project: Project, sources) -> None:
    install(project, name="old")
    assert ("fill-mirror" in project.run("fix", *UPGRADE, *sources).out) is bool(sources)


def install_with_terragrunt(project: Project, source: str, used_at: int, name: str = "old") -> Path:
    manifest = f"{source}/.terragrunt-module-manifest"
    project.write({"terragrunt.hcl": 'terraform_binary = "terraform"\n', manifest: ""})
    os.utime(project.directory / manifest, (used_at, used_at))
    return install(project, f"{source}/.terraform/providers", name)


def test_only_the_copy_that_terragrunt_used_last_is_checked(project: Project) -> None:
    (install_with_terragrunt(project, ".terragrunt-cache/unit/b/modules/app", used_at=2) / "stray").touch()
    install_with_terragrunt(project, ".terragrunt-cache/unit/a", used_at=1)
    install(project)
    assert list_codes(project.check().out) == [MODIFIED]
    assert list_codes(project.run("fix").out) == [MODIFIED]
    install_with_terragrunt(project, ".terragrunt-cache/unit/c", used_at=3)
    assert list_codes(project.check().out) == []
    output = project.run("fix", *UPGRADE).out
    assert "Run `terragrunt init` to" in output


def test_symlinked_terragrunt_cache_is_not_searched(project: Project) -> None:
    (install_with_terragrunt(project, "elsewhere/unit/a", used_at=1) / "stray").touch()
    (project.directory / ".terragrunt-cache").symlink_to("elsewhere")
    assert list_codes(project.check().out) == []


@pytest.mark.parametrize("is_shared", [False, True])
def test_advice_ends_the_loop_with_real_terragrunt(project: Project, tmp_path, is_shared: bool) -> None:
    variables = {"TG_TF_PATH": require_terraform()}
    if is_shared:
        variables["TG_DOWNLOAD_DIR"] = str(tmp_path / "downloads")
    environment = {**project.lockwarden.environment, **variables}
    terragrunt = Workspace(folder=project.directory, program=require_terraform("terragrunt"), environment=environment)
    run = partial(project.lockwarden.run, folder=project.directory, **variables)
    (project.directory / "main.tf").unlink()
    project.write(
        {"terragrunt.hcl": 'terraform {\n  source = "./modules//app"\n}\n', "modules/app/main.tf": require_widget()}
    )

    terragrunt.run("init")
    (executable,) = tmp_path.rglob("terraform-provider-widget*")
    executable.with_name("stray").touch()
    terragrunt.run("init")
    assert list_codes(run("check", expected=1).out) == [MODIFIED, "unexplained"]

    shutil.rmtree(executable.parent)
    run("fix", expected=0)
    terragrunt.run("init")
    assert list_codes(run("check", expected=0).out) == []


def test_copy_that_is_a_source_is_reported_once(project: Project) -> None:
    (install(project) / "stray").touch()
    output = project.check("--source=direct", "--source=.terraform/providers", expected=1).out
    assert MODIFIED not in list_codes(output)
