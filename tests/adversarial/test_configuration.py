"""With `--base`, CLI configuration, executables and packages added by a change are not trusted."""

import hashlib
import json
import os
import shlex
import site
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

import pytest
from adversarial.attack import BASE, FILESYSTEM_MIRROR, HOST_BLOCK, TRUSTED, Attack
from adversarial.parties import Parties
from adversarial.scene import BOTH, Scene, entry
from builders.three_providers import HOST

from lockwarden.demo.mirrors import write_packed
from lockwarden.demo.releases import SERVICE, build_registry_sites
from lockwarden.demo.world import Response, World


def config_locations(repo: Path) -> dict[str, tuple[str, dict[str, str]]]:
    """Return each configuration path in the repository, with the variables that select it."""
    outside = repo.parent
    locations = {
        "relative": (".tofurc", {"TF_CLI_CONFIG_FILE": ".tofurc"}),
        "absolute": ("ci/tofurc", {"TF_CLI_CONFIG_FILE": str(repo / "ci/tofurc")}),
        "dots": ("ci/tofurc", {"TF_CLI_CONFIG_FILE": f"{outside}/configuration/../configuration/ci/tofurc"}),
        "link from outside": ("ci/tofurc", {"TF_CLI_CONFIG_FILE": str(outside / "link")}),
        "home": (".tofurc", {"TF_CLI_CONFIG_FILE": "", "HOME": str(repo)}),
        "relative home": (".terraformrc", {"TF_CLI_CONFIG_FILE": "", "HOME": "."}),
        "folder": (".terraform.d/x.tfrc", {"TF_CLI_CONFIG_FILE": "", "HOME": str(repo)}),
        "xdg": ("c/opentofu/tofurc", {"TF_CLI_CONFIG_FILE": "", "XDG_CONFIG_HOME": str(repo / "c")}),
        "xdg folder": ("c/opentofu/x.tfrc.json", {"TF_CLI_CONFIG_FILE": "", "XDG_CONFIG_HOME": "c"}),
    }
    (outside / "link").symlink_to(repo / locations["link from outside"][0])
    return locations


def test_config_added_by_change_is_ignored(attack: Attack) -> None:
    attack.check(1)  # baseline, without the added file
    original = dict(attack.scene.environment)
    for case, (name, variables) in config_locations(attack.scene.folder).items():
        attack.reset()
        attack.scene.environment = dict(original)
        attack.write(name, HOST_BLOCK)
        attack.commit("and a configuration")
        attack.scene.server.journal.clear()
        result = attack.check(1, **variables)
        assert "note: ignoring" in result.err, case
        assert result.report["configuration"] == {"files": [], "replaced_hosts": []}, case
        assert {request.host for request in attack.scene.server.journal.requests} == {HOST}, case
        assert attack.check(0, *BOTH, "--no-base").report["configuration"]["replaced_hosts"] == [HOST], case


@pytest.mark.parametrize("text", [HOST_BLOCK, TRUSTED], ids=["host block", "trusted mirror"])
def test_modified_config_is_read_from_base(attack: Attack, text: str) -> None:
    before = f'credentials "{HOST}" {{\n  token = "sesame"\n}}\n'
    attack.on_main("ci/tofurc", before)
    for change in ("rewritten", "link", "removed", "folder link"):
        attack.git("checkout", "-q", "main", "--", "ci")
        path = attack.scene.folder / "ci/tofurc"
        match change:
            case "rewritten":
                path.write_text(text)
            case "removed":
                path.unlink()
            case "link":
                outside = attack.scene.folder.parent / "outside.tfrc"
                outside.write_text(text)
                path.unlink()
                path.symlink_to(outside)
            case _:
                outside_dir = attack.scene.folder.parent / "elsewhere"
                outside_dir.mkdir()
                (outside_dir / "tofurc").write_text(text)
                path.unlink()
                path.parent.rmdir()
                path.parent.symlink_to(outside_dir)
        attack.scene.server.journal.clear()
        result = attack.check(1, TF_CLI_CONFIG_FILE="ci/tofurc")
        assert "ci/tofurc as committed in refs/heads/main" in result.err
        digest = f"sha256:{hashlib.sha256(before.encode()).hexdigest()}"
        tip = attack.git("rev-parse", "main")
        reported_path = str(attack.scene.folder / "ci/tofurc")
        assert result.report["configuration"] == {
            "files": [{"path": reported_path, "digest": digest, "revision": tip}],
            "replaced_hosts": [],
        }
        assert {request.host for request in attack.scene.server.journal.requests} == {HOST}
        assert any(request.authorization for request in attack.scene.server.journal.requests)


def test_uncommitted_config_is_rejected(attack: Attack) -> None:
    attack.write("home/.terraform.d/checkpoint", "of no interest")
    home = {"TF_CLI_CONFIG_FILE": "", "HOME": str(attack.scene.folder / "home")}
    attack.check(1, **home)
    attack.write("home/.terraform.d/x.tfrc", HOST_BLOCK)
    assert "uncommitted" in attack.check_rejected(**home)
    attack.write(".tofurc", HOST_BLOCK)
    result = attack.scene.check_main(*BASE, expected=2, TF_CLI_CONFIG_FILE=".tofurc")
    assert ".tofurc" in result.err
    assert "uncommitted" in result.err
    assert "--base" in result.err.partition("hint:")[2]


def test_mirrors_in_working_tree_are_not_trusted(attack: Attack, tmp_path: Path) -> None:
    write_packed(attack.scene.folder / "vendored", [attack.as_widget])
    write_packed(attack.scene.folder / "terraform.d/plugins", [attack.as_widget])
    attack.commit("packages that fit")
    outside = tmp_path / "outside.tfrc"
    for path in ("vendored", str(attack.scene.folder / "vendored"), str(tmp_path / "link")):
        (tmp_path / "link").unlink(missing_ok=True)
        (tmp_path / "link").symlink_to(attack.scene.folder / "vendored")
        outside.write_text(FILESYSTEM_MIRROR.format(path))
        result = attack.check(1, TF_CLI_CONFIG_FILE=str(outside))
        assert result.confirmed("widget") == set()
        assert "skipped mirror" in result.err
    for source in ("vendored", "plugin-cache:vendored", "installed:vendored", str(tmp_path / "link")):
        assert "inside the working tree" in attack.check_rejected("--source", source)
    outside.write_text("")
    result = attack.check(1)  # the implied local mirror directory
    assert [source["id"] for source in result.report["sources"]] == ["direct"]
    assert "terraform.d/plugins" in result.err


def test_executables_in_working_tree_are_never_run(attack: Attack, tmp_path: Path, parties: Parties) -> None:
    marker = tmp_path / "ran"
    script = f"#!/bin/sh\ntouch {shlex.quote(str(marker))}\nexit 1\n"
    for name in ("bin/gpg", "bin/git", "gpg", "git", ".terraform.d/plugins/terraform-credentials-vault"):
        attack.write(name, script).chmod(0o755)
    attack.commit("programs")
    path = attack.scene.environment["PATH"]
    directory = attack.scene.folder
    attack.check(1, *BOTH, PATH=os.pathsep.join([".", "bin", "", path]))
    attack.check(1, PATH=os.pathsep.join([".", "bin", "", str(directory / "bin"), path]))
    config = tmp_path / "outside.tfrc"
    config.write_text('credentials_helper "vault" {}\n')
    attack.scene.environment |= {"HOME": str(directory), "TF_CLI_CONFIG_FILE": str(config)}
    assert "terraform-credentials-vault" in attack.check_rejected()
    assert not marker.exists()


@pytest.mark.parametrize(
    ("name", "value"),
    [("PYTHONPATH", ":/nowhere"), ("PYTHONPATH", "/nowhere:src"), ("SSL_CERT_FILE", "ca.pem"), ("SSL_CERT_DIR", ".")],
)
def test_variables_pointing_into_working_tree_are_rejected(attack: Attack, name: str, value: str) -> None:
    assert attack.check_rejected(**{name: value}).startswith((f"{name} ", f"cannot trust {name}: "))


def test_user_site_packages_in_working_tree_are_rejected(attack: Attack, monkeypatch: pytest.MonkeyPatch) -> None:
    user_site = attack.write("site/usercustomize.py", "").parent
    monkeypatch.setattr(site, "ENABLE_USER_SITE", True)  # the default outside a virtual environment
    monkeypatch.setattr(site, "getusersitepackages", lambda: str(user_site))
    assert attack.check_rejected().startswith(f"{user_site} ")


def test_cache_and_state_in_working_tree_are_not_used(attack: Attack) -> None:
    directory = attack.scene.folder
    result = attack.check(1, XDG_CACHE_HOME=str(directory / "cache"), XDG_STATE_HOME=str(directory / "state"))
    assert "caching is disabled" in result.err
    assert not (attack.scene.folder / "cache").exists()
    assert not (attack.scene.folder / "state").exists()


def test_git_config_in_working_tree_is_ignored(attack: Attack, tmp_path: Path) -> None:
    traced = tmp_path / "traced"
    setting = f"[trace2]\n\tnormalTarget = {traced}\n\teventTarget = {traced}\n\tperfTarget = {traced}\n"
    attack.write(".gitconfig", f"{setting}[core]\n\texcludesFile = /nowhere\n")
    attack.commit("settings")
    attack.check(1, HOME=str(attack.scene.folder))
    outside = tmp_path / "operator"
    outside.mkdir()
    (outside / ".gitconfig").write_text(setting)
    attack.check(1, HOME=str(outside))
    assert not traced.exists()


def test_reports_identify_cli_config(attack: Attack, tmp_path: Path) -> None:
    config = tmp_path / "outside.tfrc"
    config.write_text(HOST_BLOCK)
    digest = hashlib.sha256(HOST_BLOCK.encode()).hexdigest()
    attack.scene.environment["TF_CLI_CONFIG_FILE"] = str(config)
    for report_format in ("text", "markdown", "sarif", "junit"):
        result = attack.scene.run("check", *BASE, "--format", report_format)
        printed_digest = digest[:12] if report_format in ("text", "markdown") else digest
        assert HOST in result.out.partition(printed_digest)[2]
    attack.scene.environment |= {"TF_CLI_CONFIG_FILE": "", "HOME": str(tmp_path / "nobody")}
    for report_format in ("text", "markdown"):
        assert "Configuration:" not in attack.scene.run("check", *BASE, "--format", report_format).out
    assert "no CLI configuration file" in attack.scene.run("check", *BASE, "--format", "junit").out
    result = attack.scene.run("check", *BASE, "--format", "sarif")
    invocation = json.loads(result.out)["runs"][0]["invocations"][0]
    assert invocation["properties"] == {"configuration": {"files": [], "replaced_hosts": []}}


@pytest.mark.parametrize("discovery", ["redirect", "names"])
def test_token_follows_service_discovery_and_is_reported(scene: Scene, parties: Parties, discovery: str) -> None:
    api = "api.example.test"
    served = parties.release("widget", host=api)
    world = World.from_sites(build_registry_sites((served,)))
    discovery_url = f"https://{api}/.well-known/terraform.json"

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        if host == HOST and path == "/.well-known/terraform.json":
            if discovery == "redirect":
                return Response(status=302, headers=(("Location", discovery_url),))
            return Response.from_json({"providers.v1": f"https://{api}{SERVICE}"})
        return world.respond(host, path)

    scene.server.serve(respond)
    scene.lock(replace(entry(served), address=f"{HOST}/acme/widget"))
    scene.environment["TF_TOKEN_registry_example_test"] = "sesame"
    result = scene.check(*BOTH, expected=0)
    authorized = {
        (request.host, request.path.rpartition("/")[2])
        for request in scene.server.journal.requests
        if request.authorization
    }
    assert authorized == {(HOST, "terraform.json"), (api, "versions"), (api, "amd64"), (api, "arm64")}
    (finding,) = result.provider("widget")["findings"]
    assert finding["token_hosts"] == [HOST, api]
    text = scene.run("check", *BOTH, "--verbose").out
    assert f"token sent to {HOST}, {api}\n" in text
    assert "sesame" not in text + result.out
    config_result = scene.run("config")
    assert "service discovery points to" in config_result.out


def test_modules_in_current_directory_are_not_imported(attack: Attack) -> None:
    attack.write("click.py", "raise SystemExit('from the checkout')\n")
    attack.write("httpx/__init__.py", "raise SystemExit('from the checkout')\n")
    attack.scene.environment["PYTHONPATH"] = f":.:{attack.scene.folder}:/nowhere"
    result = attack.scene.check_measured(*BOTH, expected=1)
    assert "from the checkout" not in result.err
    assert result.report["exit_code"] == 1


def test_relative_tmpdir_is_supported(scene: Scene, parties: Parties) -> None:
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release))
    result = scene.check_main(*BOTH, expected=0, TMPDIR=".")
    assert result.confirmed("widget") == set(entry(release).hashes)
    assert not list(scene.folder.glob("lockwarden-*"))


def test_unusable_cache_is_skipped(scene: Scene, parties: Parties, tmp_path: Path) -> None:
    release = parties.release("widget")
    scene.serve(release)
    scene.lock(entry(release))
    (tmp_path / "file").touch()
    scene.environment["XDG_CACHE_HOME"] = str(tmp_path / "file")
    result = scene.check(*BOTH, expected=0)
    assert "packages: Not a directory" in result.err
    assert "without a cache" in result.err
    (tmp_path / "cache" / "lockwarden").mkdir(parents=True)
    (tmp_path / "cache" / "lockwarden" / "facts").touch()
    scene.environment["XDG_CACHE_HOME"] = str(tmp_path / "cache")
    assert "facts: " in scene.check(*BOTH, expected=0).err
