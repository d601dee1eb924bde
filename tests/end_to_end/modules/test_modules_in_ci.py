"""Module checks in a fresh checkout that has no provider lock file."""

import json
from collections.abc import Mapping
from pathlib import Path

import pytest
from end_to_end.support.modules.module_checks import (
    GIT,
    LOCK,
    OCI,
    Repository,
    Sources,
    check_modules,
    codes,
    edit_locked_files,
    install_modules,
)
from end_to_end.support.modules.module_packages import HOST, build_zip, call
from end_to_end.support.repositories.pull_requests import PullRequest
from servers.https import HttpsServer
from servers.installed import Lockwarden

from lockwarden.demo.world import Response


@pytest.fixture
def sources(https_server: HttpsServer, tmp_path: Path) -> Sources:
    return Sources(server=https_server, git=Repository(tmp_path / "vpc.git"))


def test_moved_tag_nested_in_a_terragrunt_source_fails(
    sources: Sources, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    sources.push({"unit/main.tf": call("inner", f"{GIT}?ref=v1.0.0").encode()})
    files = {
        "terragrunt.hcl": f'terraform {{ source = "{OCI}//${{path_relative_to_include()}}?tag=1.0.0" }}',
        "unit/terragrunt.hcl": "include { path = find_in_parent_folders() }",
    }
    tree = PullRequest.on(tmp_path / "tree", lockwarden, files)
    lockwarden.run("modules", "-r", "--lock", folder=tree.folder, expected=0)
    added = codes(check_modules(tree, "-r", "--base=HEAD", expected=0))
    assert added == {"terragrunt": ["module-lock-added"], "terragrunt.inner": ["module-lock-added"]}
    sources.git.commit_files({"main.tf": "# moved"})
    assert codes(check_modules(tree, "unit", expected=1)) == {"terragrunt.inner": ["module-moved"]}


def test_lock_records_the_whole_package_of_the_installed_revision(
    sources: Sources, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    source = f"{OCI}?tag=1.0.0"
    tree = PullRequest.on(tmp_path / "tree", lockwarden, {"main.tf": call("m", source)})
    install_modules(tree.folder, {"m": source}, {"m": {"main.tf": "# one"}})
    sources.push({"main.tf": b"# two"})
    lockwarden.run("modules", "--lock", folder=tree.folder, expected=3)
    assert not (tree.folder / LOCK).exists()
    sources.push({"main.tf": b"# one", ".hidden": b"x"})
    lockwarden.run("modules", "--lock", folder=tree.folder, expected=0)
    assert ".hidden" in (tree.folder / LOCK).read_text()

    # Earlier releases could write an entry without dotfiles.
    edit_locked_files(tree.folder, lambda entry: {"main.tf": dict(entry.files)["main.tf"]})
    install_modules(tree.folder, {"m": source}, {"m": {".hidden": "x"}})
    assert codes(check_modules(tree, expected=0)) == {}
    install_modules(tree.folder, {"m": source}, {"m": {".hidden": "edited"}})
    assert codes(check_modules(tree, expected=1)) == {"m": ["module-changed"]}


def test_new_release_is_an_upgrade_unless_the_locked_one_changed(
    https_server: HttpsServer, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    releases = {"1.0.0": b"# one"}

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if path.endswith("/download"):
            return Response(status=204, headers=(("X-Terraform-Get", f"https://{HOST}{path}.zip"),))
        if path.endswith(".zip"):
            return Response(status=200, body=build_zip({"main.tf": releases[path.split("/")[-2]]}))
        versions = {"modules": [{"versions": [{"version": version} for version in releases]}]}
        return Response(
            status=200, body=json.dumps(versions if path.endswith("/versions") else {"modules.v1": "/m/"}).encode()
        )

    https_server.serve(respond)
    main = f'module "m" {{\nsource = "{HOST}/acme/vpc/aws"\nversion = "~> 1.0"\n}}\n'
    tree = PullRequest.on(tmp_path / "tree", lockwarden, {"main.tf": main})
    lockwarden.run("modules", "--lock", folder=tree.folder, expected=0)
    tree.commit("Lock modules")
    releases.update({"1.1.0": b"# two", "1.2.0": b"# three"})
    result = check_modules(tree, expected=1)
    assert codes(result) == {"m": ["module-upgraded"]}
    assert "1.0.0 → 1.2.0" in str(result.report)
    (tree.folder / LOCK).unlink()
    lockwarden.run("modules", "--lock", folder=tree.folder, expected=0)
    assert codes(check_modules(tree, "--base=HEAD", expected=0)) == {"m": ["module-upgraded"]}
    releases["1.0.0"] = b"# replaced"
    assert codes(check_modules(tree, "--base=HEAD", expected=1)) == {"m": ["module-relocked"]}
