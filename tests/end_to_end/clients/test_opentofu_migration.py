"""`check` and `lock` on a Terraform lock file that is used with OpenTofu.

Since 1.10, OpenTofu derives a `registry.opentofu.org/hashicorp/X` entry from `registry.terraform.io/hashicorp/X`, with
the same version and no hashes. `tofu providers lock` writes that entry next to the old one.
"""

from collections.abc import Mapping
from pathlib import Path

import pytest
from builders.three_providers import HOST, ThreeProviders
from end_to_end.support.mirrors.discovered_config import run
from servers.https import HttpsServer
from servers.installed import Lockwarden

from lockwarden.demo.world import Response

OLD, NEW = "registry.terraform.io/hashicorp/one", "registry.opentofu.org/hashicorp/one"
ON_LINUX = ("--platform", "linux_amd64")


@pytest.fixture
def workspace(https_server: HttpsServer, three_providers: ThreeProviders, tmp_path: Path) -> Path:
    """Serve hashicorp/one from both default registries and lock only the Terraform address."""
    world = three_providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return world.respond(HOST, path.replace("/hashicorp/", "/acme/"))

    https_server.serve(respond)
    (release, *_) = three_providers.releases
    rows = "".join(f'    "{zh}",\n' for zh in sorted(package.zh for package in release.packages.values()))
    directory = tmp_path / "configuration"
    directory.mkdir()
    (directory / "main.tf").write_text(
        'terraform {\n  required_providers {\n    one = { source = "hashicorp/one" }\n  }\n}\n'
    )
    (directory / ".terraform.lock.hcl").write_text(
        '# This file is maintained automatically by "terraform init".\n# Manual edits may be lost in future updates.\n'
        f'\nprovider "{OLD}" {{\n  version = "1.4.0"\n  hashes = [\n{rows}  ]\n}}\n'
    )
    return directory


def test_terraform_entry_is_migrated_for_opentofu(lockwarden: Lockwarden, workspace: Path) -> None:
    lock_file = workspace / ".terraform.lock.hcl"
    before = lock_file.read_text()
    as_terraform = run(lockwarden, "check", *ON_LINUX, "--format", "json", folder=workspace)
    (provider,) = as_terraform.report["lock_files"][0]["providers"]
    codes = [problem["code"] for problem in provider["problems"]]
    assert (as_terraform.code, provider["address"], codes) == (0, OLD, ["unofficial-key"])

    as_opentofu = run(lockwarden, "check", "--client", "opentofu", *ON_LINUX, "--format", "json", folder=workspace)
    old, new = as_opentofu.report["lock_files"][0]["providers"]
    assert (as_opentofu.code, old["address"], new["address"], new["moved_from"]) == (1, OLD, NEW, OLD)
    assert [(problem["code"], problem["severity"]) for problem in (*old["problems"], *new["problems"])] == [
        ("entry-read-as-opentofus", "warning"),
        ("unofficial-key", "warning"),
        ("entry-read-as-opentofus", "error"),
        ("unofficial-key", "warning"),
    ]
    readonly = "-lockfile=readonly"
    assert [cell["outcome"] for cell in new["coverage"] if cell["platform"] == "linux_amd64"] == ["accepts anything"]
    assert all(readonly in cell["reason"] for cell in (*old["coverage"], *new["coverage"]))

    result = run(lockwarden, "lock", "--client", "opentofu", *ON_LINUX, folder=workspace)
    assert result.code == 0
    assert f"instead of {OLD}" in result.out
    assert readonly in result.out.partition("\n\n")[0]
    after = lock_file.read_text()
    head, blocks = before.split("\n\n", 1)
    new_block, old_block = after.removeprefix(head + "\n\n").split("\n\n", 1)
    assert old_block.startswith(blocks.removesuffix("  ]\n}\n").split("  hashes")[0])
    assert new_block.startswith(f'provider "{NEW}" {{\n  version = "1.4.0"\n  hashes = [\n')
    assert '"h1:' in new_block
    recheck = run(lockwarden, "check", "--client", "opentofu", *ON_LINUX, folder=workspace)
    assert (recheck.code, "-lockfile=readonly" in recheck.out) == (0, False)
