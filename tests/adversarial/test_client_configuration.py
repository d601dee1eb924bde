"""Each lock file is audited with the configuration and credentials that its own client would use."""

import os
from pathlib import Path
from unittest.mock import patch

import pytest
from adversarial.attack import BASE, TRUSTED, Attack
from adversarial.parties import Parties
from adversarial.scene import BOTH, PLATFORMS, Scene, entry, packages
from builders.three_providers import HOST, MIRROR
from fakes.driver import Driver, drive

from lockwarden.cli.interactive.launch import LaunchOptions, build_app
from lockwarden.core.audit.process_runtime import build_guarded_runtime
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.values.platforms import current_platform
from lockwarden.demo.mirrors import MirroredRelease
from lockwarden.demo.releases import Release
from lockwarden.demo.world import Response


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
    scene.serve(
        release, at_mirror=[MirroredRelease(address=release.address, version="1.0.0", packages=release.packages)]
    )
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
    assert project.run_main("config", "--client", "terraform").code == 0
    assert project.run_main("check", *BOTH).code == 2
    assert project.run_main("config").code == 2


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


@pytest.mark.parametrize("source", ["direct", MIRROR])
def test_netrc_login_is_sent_only_with_terraform_package_downloads(project: Scene, home: Path, source: str) -> None:
    write(home / ".netrc", "default login me password pw")
    project.check("--source", source, "--no-cache", *BOTH, expected=0)
    assert list_authorizations(project) == set()
    result = project.check("legacy", "--source", source, *BOTH, expected=0)
    sent = {
        (Path(request.path).suffix, request.authorization)
        for request in project.server.journal.requests
        if request.authorization
    }
    assert sent == {(".zip", "Basic bWU6cHc=")}
    assert "bWU6cHc=" not in result.out + result.err


def test_module_download_sends_netrc_login_but_not_to_a_redirect_target(scene: Scene, home: Path) -> None:
    write(home / ".netrc", f"machine {HOST} login me password pw")
    write(scene.folder / "main.tf", f'module "vpc" {{ source = "https://{HOST}/vpc.zip" }}\n')
    redirect = Response(status=302, headers=(("Location", f"{MIRROR}vpc.zip"),))
    scene.server.serve(lambda host, *_: redirect if host == HOST else Response.from_bytes(b"archive"))
    scene.run("modules", "--resolve")
    sent = [(request.host, request.authorization or None) for request in scene.server.journal.requests]
    assert sent == [(HOST, "Basic bWU6cHc="), ("mirror.example.test", None)]


def test_base_ignores_the_default_netrc_entry(scene: Scene, parties: Parties, home: Path) -> None:
    write(home / ".netrc", "default login me password pw")
    Attack(scene, parties).check(1, *BASE, "--client", "terraform")
    assert scene.requested_paths(".zip")
    assert list_authorizations(scene) == set()


def test_netrc_in_the_repository_is_read_from_the_base(scene: Scene, parties: Parties) -> None:
    attack = Attack(scene, parties)
    login = f"machine {attack.honest.files_host} login me password pw"
    attack.write("netrc", login)
    assert "netrc" in attack.check_rejected(NETRC="netrc")
    attack.on_main("netrc", login)
    attack.write("netrc", f"{login}-changed")
    attack.check(1, *BASE, "--client", "terraform")
    assert list_authorizations(scene) == {"Basic bWU6cHc="}


def test_namespace_with_underscore_passes_a_policy_saved_with_a_bom(scene: Scene, parties: Parties) -> None:
    release = parties.sign(Release(address=f"{HOST}/my_org/widget", version="1.0.0", packages=packages("widget")))
    scene.serve(release)
    scene.lock(entry(release))
    for namespace, code in (("my_org", 0), ("other_org", 1)):
        policy = f'\ufeffrequire {{ # ours\r\n  providers = ["{HOST}/my_org/*"]\r\n  namespaces = ["{namespace}"]\r\n}}'
        write(scene.folder / ".lockwarden.hcl", policy)
        scene.check("--client", "terraform", *BOTH, expected=code)


def test_tui_uses_each_clients_sources_and_tokens(project: Scene, home: Path) -> None:
    write(home / ".tofurc", TRUSTED + 'credentials "mirror.example.test" { token = "tofu" }\n')
    write(home / ".terraformrc", f'credentials "{HOST}" {{ token = "terraform" }}\n')
    paths = (project.lock_file, project.folder / "legacy" / project.lock_file.name)
    options = parse_audit_options(RawOptions(platform=PLATFORMS), directory=project.folder, current=current_platform())
    with patch.dict(os.environ, project.environment, clear=True):
        runtime = build_guarded_runtime(options, map(str, paths))
        drive(build_app(LaunchOptions(paths=paths, options=options, runtime=runtime)), Driver.settle)
    assert list_authorizations(project) == {"Bearer tofu", "Bearer terraform"}
