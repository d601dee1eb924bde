"""`check` compares lock files with their configuration, in every report format."""

import io
import json
import subprocess
import zipfile
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from builders.three_providers import ThreeProviders
from servers.installed import Lockwarden

from lockwarden.core.values.platforms import current_platform
from lockwarden.demo.releases import Release

pytestmark = pytest.mark.usefixtures("served")
LOCK_FILE = ".terraform.lock.hcl"
PLATFORM = str(current_platform())


@pytest.fixture
def release(three_providers: ThreeProviders) -> Release:
    return three_providers.releases[0]


def render_entry(release: Release, platform: str = PLATFORM) -> str:
    hashes = f'[\n    "{release.packages[platform].h1}",\n  ]'
    return f'provider "{release.address}" {{\n  version = "{release.version}"\n  hashes = {hashes}\n}}\n'


def render_root(release: Release, version: str = ">= 0.1") -> str:
    entry = f'a = {{ source = "{release.address}", version = "{version}" }}'
    return f'terraform {{\n  required_providers {{\n    {entry}\n  }}\n  backend "local" {{}}\n}}\n'


def commit(tmp_path: Path, files: dict[str, str]) -> Path:
    root = tmp_path / "repository"
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    for command in ("init -q", "add .", "-c user.name=Test -c user.email=test@example.test commit -qm Base"):
        subprocess.run(["git", *command.split()], cwd=root, check=True)
    return root


def test_stale_version_fails_at_the_requirement(lockwarden: Lockwarden, release: Release, tmp_path: Path) -> None:
    root = (
        commit(tmp_path, {f"app/{LOCK_FILE}": render_entry(release), "app/main.tf": render_root(release, "99")}) / "app"
    )
    result = lockwarden.run("check", *(f"--report={name}:{name}" for name in ("json", "sarif", "junit")), folder=root)
    assert result.code == 1
    assert "main.tf:3" in result.out
    (problem,) = json.loads((root / "json").read_text())["lock_files"][0]["problems"]
    assert (problem["code"], problem["path"], problem["line"]) == ("version-not-allowed", "main.tf", 3)
    location = json.loads((root / "sarif").read_text())["runs"][0]["results"][0]["locations"][0]["physicalLocation"]
    assert location == {"artifactLocation": {"uri": "app/main.tf"}, "region": {"startLine": 3}}
    assert "main.tf:3" in ET.parse(root / "junit").findtext(".//failure", "")
    assert lockwarden.run("check", "--no-config", folder=root).code == 0


def test_rejected_platform_fails_only_if_named(lockwarden: Lockwarden, release: Release, tmp_path: Path) -> None:
    root = commit(tmp_path, {LOCK_FILE: render_entry(release, min(release.packages.keys() - {PLATFORM}))})
    result = lockwarden.run("check", folder=root)
    assert result.code == 0
    assert PLATFORM in result.out.rpartition("Passed")[2]
    assert lockwarden.run("check", "--platform=auto", f"--platform={PLATFORM}", folder=root).code == 1


@pytest.mark.parametrize("code", ["install-fails", "h1-missing"])
def test_platform_warning_reaches_sarif_and_junit(
    lockwarden: Lockwarden, release: Release, tmp_path: Path, code: str
) -> None:
    package = release.packages[PLATFORM]
    other = release.packages[min(release.packages.keys() - {PLATFORM})]
    locked = package.zh if code == "h1-missing" else other.h1
    root = commit(tmp_path, {LOCK_FILE: render_entry(release).replace(str(package.h1), str(locked))})
    output = lockwarden.run("check", "--format=sarif", "--report=junit:junit", folder=root, expected=0).out
    assert (code, "warning") in [
        (result["ruleId"], result["level"]) for result in json.loads(output)["runs"][0]["results"]
    ]
    assert PLATFORM in ET.parse(root / "junit").findtext(".//testcase/system-out", "")


def test_roots_without_a_lock_file_are_grouped(lockwarden: Lockwarden, release: Release, tmp_path: Path) -> None:
    files = {f"{name}/main.tf": render_root(release) for name in ("locked", "missing", "ignored", "source", "build")}
    files |= {f"{name}/{LOCK_FILE}": render_entry(release) for name in ("locked", "ignored")}
    files |= {
        ".gitignore": f"ignored/{LOCK_FILE}\nbuild/\n",
        "terragrunt.hcl": "",
        "unit/terragrunt.hcl": 'terraform { source = "../source" }',
        "examples/main.tf": 'provider "a" {}',
        "library/main.tf": 'resource "a_b" "c" {}',
    }
    root = commit(tmp_path, files)
    result = lockwarden.run("check", "-r", "--base=HEAD", folder=root)
    assert (result.code, result.out.count("[lock-file-missing]")) == (0, 2), "the ignored file has its own hint"
    (root / ".lockwarden.hcl").write_text('require {\n  providers = ["*/*/*"]\n  lock_file = true\n}\n')
    report = json.loads(lockwarden.run("check", "-r", "--format=json", "--report=junit:junit", folder=root).out)
    assert report["exit_code"] == 1
    assert [problem["path"] for problem in report["unlocked_roots"]] == [
        "ignored/main.tf",
        "missing/main.tf",
        "unit/terragrunt.hcl",
    ]
    assert ET.parse(root / "junit").getroot().get("failures") == "3"


def test_removal_beside_a_remote_module_can_be_allowed(
    lockwarden: Lockwarden, release: Release, tmp_path: Path
) -> None:
    root = commit(tmp_path, {LOCK_FILE: render_entry(release), "main.tf": 'module "a" { source = "acme/a/cloud" }'})
    (root / LOCK_FILE).write_text("")
    assert lockwarden.run("check", "--base=HEAD", folder=root).code == 3
    assert lockwarden.run("check", "--base=HEAD", f"--allow-removal={release.address}", folder=root).code == 0


def test_damaged_plugin_cache_is_named(lockwarden: Lockwarden, release: Release, tmp_path: Path, home: Path) -> None:
    root = commit(tmp_path, {LOCK_FILE: render_entry(release)})
    package = home / release.address / release.version / PLATFORM
    with zipfile.ZipFile(io.BytesIO(release.packages[PLATFORM].archive)) as archive:
        archive.extractall(package)
    assert "plugin-cache-damaged" not in lockwarden.run("check", folder=root, TF_PLUGIN_CACHE_DIR=str(home)).out
    next(package.glob("terraform-provider-*")).write_bytes(b"")
    result = lockwarden.run("check", folder=root, TF_PLUGIN_CACHE_DIR=str(home))
    assert result.code == 0
    assert "warning[plugin-cache-damaged]" in result.out
    assert str(package) in result.out


def test_modules_installed_in_tf_data_dir_are_read(lockwarden: Lockwarden, release: Release, tmp_path: Path) -> None:
    source = "git::https://git.example.test/vpc.git"
    files = {
        LOCK_FILE: render_entry(release),
        "main.tf": f'module "vpc" {{\n  source = "{source}"\n}}\n',
        "data/modules/modules.json": json.dumps({"Modules": [{"Key": "vpc", "Source": source, "Dir": "data/vpc"}]}),
        "data/vpc/main.tf": render_root(release, "99"),
    }
    root = commit(tmp_path, files)
    assert lockwarden.run("check", folder=root).code == 0
    assert "version-not-allowed" in lockwarden.run("check", folder=root, expected=1, TF_DATA_DIR="data").out
