"""Each lock file is audited with the configuration and credentials that its own client would use."""

from __future__ import annotations

from pathlib import Path

import pytest
from adversarial.attack import TRUSTED, Attack
from adversarial.parties import Parties
from adversarial.scene import BOTH, Scene, entry
from builders.three_providers import HOST, MIRROR

from lockwarden.demo.mirrors import Mirrored


@pytest.fixture
def home(scene: Scene, tmp_path: Path) -> Path:
    path = tmp_path / "user"
    path.mkdir()
    scene.environment |= {"HOME": str(path), "TF_CLI_CONFIG_FILE": "", "XDG_CONFIG_HOME": str(path / "xdg")}
    return path


@pytest.fixture
def project(scene: Scene, parties: Parties) -> Scene:
    """An OpenTofu lock file in the root and a Terraform lock file in `legacy`."""
    release = parties.release("widget")
    scene.serve(release, at_mirror=[Mirrored(address=release.address, version="1.0.0", packages=release.packages)])
    scene.lock(entry(release))
    write(scene.folder / "legacy" / scene.lock_file.name, read_with_terraform_header(scene))
    return scene


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def read_with_terraform_header(scene: Scene) -> str:
    return scene.lock_file.read_text().replace("tofu init", "terraform init")


def list_authorizations(scene: Scene) -> set[str]:
    return {request.authorization for request in scene.server.journal.requests if request.authorization}


@pytest.mark.parametrize(
    ("arguments", "token"),
    [
        (["."], "tofurc"),
        (["legacy"], "terraformrc"),
        (["--client", "terraform"], "terraformrc"),
        (["legacy", "--client", "opentofu"], "tofurc"),
    ],
)
def test_token_comes_from_the_selected_clients_file(
    project: Scene, home: Path, arguments: list[str], token: str
) -> None:
    for name in ("tofurc", "terraformrc"):
        write(home / f".{name}", f'credentials "{HOST}" {{ token = "{name}" }}\n')
    project.check(*arguments, *BOTH, expected=0)
    assert list_authorizations(project) == {f"Bearer {token}"}


@pytest.mark.parametrize("name", [".tofurc", "xdg/opentofu/tofurc", "xdg/opentofu/credentials.tfrc.json"])
def test_broken_opentofu_file_does_not_affect_terraform(project: Scene, home: Path, name: str) -> None:
    write(home / name, "provider_installation {")
    assert project.check("legacy", *BOTH, expected=0).err == ""
    assert project.ended("config", "--client", "terraform").code == 0
    assert project.ended("check", *BOTH).code == 2
    assert project.ended("config").code == 2


def test_mixed_repository_uses_both_configurations(project: Scene, home: Path) -> None:
    write(home / ".tofurc", TRUSTED)
    write(home / ".terraformrc", "")
    report = project.check("--recursive", *BOTH, expected=0).report
    sources = [[finding["source"] for finding in file["providers"][0]["findings"]] for file in report["lock_files"]]
    assert sources == [["mirror.example.test"], ["direct"]]
    assert [Path(file["path"]).name for file in report["configuration"]["files"]] == [".tofurc", ".terraformrc"]


def test_mirrors_of_both_clients_on_one_host_are_reported_separately(project: Scene, home: Path) -> None:
    write(home / ".tofurc", TRUSTED)
    write(home / ".terraformrc", TRUSTED.replace(MIRROR, f"{MIRROR}other/"))
    report = project.check_any("--recursive", *BOTH).report
    assert [source["location"] for source in report["sources"]] == [MIRROR, f"{MIRROR}other/"]


def test_changed_header_does_not_select_another_configuration(scene: Scene, parties: Parties, home: Path) -> None:
    attack = Attack(scene, parties)
    write(home / ".tofurc", "")
    write(home / ".terraformrc", TRUSTED)
    write(scene.lock_file, read_with_terraform_header(scene))
    assert [source["id"] for source in attack.check(1).report["sources"]] == ["direct"]
