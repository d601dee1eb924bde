"""Modules and providers as public and private registries serve them."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.module_packages import build_zip
from end_to_end.support.modules.remote_modules import (
    GIT_MODULE,
    MODULE_HOST,
    REGISTRY_MODULE,
    build_module_site,
    render_call,
)
from end_to_end.support.repositories.fix_project import Project, list_codes, require_widget
from fakes.git_commands import git

from lockwarden.demo.world import Response

FILES = {"main.tf": require_widget("1.1.0"), "modules/child/main.tf": require_widget("1.1.0")}
DOWNLOAD = "/m/acme/net/cloud/1.0.0/download"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """Version 1.0.0, and a tag v2 that adds a Git submodule and a Git LFS file."""
    directory = tmp_path_factory.mktemp("modules") / "net"
    _, site = build_module_site({"1.0.0": FILES}, directory)
    (directory / ".gitmodules").write_text('[submodule "vendor"]\npath = vendor\nurl = ../vendor\n')
    (directory / "logo.png").write_text("version https://git-lfs.github.com/spec/v1\n")
    git(directory, "add", ".")
    git(directory, "update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},vendor")
    git(directory, "-c", "user.name=Test", "-c", "user.email=test@example.test", "commit", "-m", "Add a submodule")
    git(directory, "tag", "v2")
    git(directory, "repack", "-adq")
    for file in (path for path in (directory / ".git").rglob("*") if path.is_file()):
        site[f"/net.git/{file.relative_to(directory / '.git')}"] = Response.from_bytes(file.read_bytes())
    site["/tarball"] = Response.from_bytes(build_zip({f"net-1/{name}": text.encode() for name, text in FILES.items()}))
    return site


def list_tokens(project: Project) -> set[str | None]:
    requests = project.server.journal.to(MODULE_HOST, "/m/")
    return {
        {name.lower(): value for name, value in dict(item.headers).items()}.get("authorization") for item in requests
    }


def test_module_at_a_commit_id_can_be_locked(project: Project, site) -> None:
    project.publish("old", "new", sites=[(MODULE_HOST, site)])
    project.require("", render_call(f"{REGISTRY_MODULE}//modules/child", "1.0.0"))
    project.commit()
    project.lockwarden.run("modules", "--lock", folder=project.directory)
    commit = dict(site[DOWNLOAD].headers)["X-Terraform-Get"].rpartition("=")[2]
    assert commit in (project.directory / ".lockwarden/modules.hcl").read_text()
    assert list_codes(project.check("--modules", expected=1).out) == ["version-not-allowed"]


@pytest.mark.parametrize(
    ("location", "subdirectory"),
    [
        (f"https://{MODULE_HOST}/tarball//*?archive=zip", "//modules/child"),
        (f"https://{MODULE_HOST}/tarball//*?archive=zip", ""),
        (f"{GIT_MODULE}//modules?ref=v1.0.0", "//child"),
    ],
)
def test_subdirectories_of_registry_and_call_are_joined(project: Project, site, location, subdirectory) -> None:
    download = Response(status=204, headers=(("X-Terraform-Get", location),))
    project.publish("old", sites=[(MODULE_HOST, site | {DOWNLOAD: download})])
    project.require("", render_call(REGISTRY_MODULE + subdirectory, "1.0.0"))
    assert list_codes(project.check("--fetch-modules", expected=1).out) == ["version-not-allowed"]


def test_abbreviated_commit_id_needs_no_tag(project: Project, site) -> None:
    refs = site["/net.git/info/refs"].body.splitlines(keepends=True)
    (tagged,) = (line for line in refs if b"v1.0.0" in line)
    untagged = Response.from_bytes(b"".join(line for line in refs if line != tagged))
    project.publish("old", sites=[(MODULE_HOST, site | {"/net.git/info/refs": untagged})])
    project.require("", render_call(f"{GIT_MODULE}?ref={tagged[:8].decode()}"))
    assert list_codes(project.check("--fetch-modules", expected=1).out) == ["version-not-allowed"]


def test_only_a_module_inside_a_submodule_is_unreadable(project: Project, site) -> None:
    project.publish("old", sites=[(MODULE_HOST, site)])
    project.require("", render_call(f"{GIT_MODULE}?ref=v2") + render_call(f"{GIT_MODULE}//vendor/a?ref=v2", name="b"))
    output = project.check("--fetch-modules", expected=1).out
    assert list_codes(output) == ["version-not-allowed"]
    assert "1 root was only partly read" in output


@pytest.mark.parametrize(("default_host", "sent"), [(MODULE_HOST, "Bearer secret"), ("own.example.test", None)])
def test_terragrunt_token_goes_only_to_the_users_registry(project: Project, site, default_host, sent) -> None:
    project.publish("old", sites=[(MODULE_HOST, site)])
    project.lockwarden.environment.update(
        {"TG_TF_REGISTRY_TOKEN": "secret", "TG_TF_DEFAULT_REGISTRY_HOST": default_host}
    )
    project.write({"terragrunt.hcl": f'terraform {{\n  source = "tfr://{REGISTRY_MODULE}?version=9.0.0"\n}}\n'})
    project.check("--fetch-modules", expected=3)
    assert list_tokens(project) == {sent}


def render_cloud(host: str) -> str:
    return f'terraform {{\n  cloud {{\n    hostname = "{host}"\n  }}\n}}\n'


def test_generic_hostname_in_a_module_source(project: Project, site) -> None:
    project.publish("old", sites=[(MODULE_HOST, site)])
    tokens = {"TF_TOKEN_localterraform_com": "other", "TF_TOKEN_modules_example_test": "own"}
    project.lockwarden.environment.update(tokens)
    project.require("", render_cloud(MODULE_HOST) + render_call("localterraform.com/acme/net/cloud", "1.0.0"))
    assert list_codes(project.check("--modules", expected=1).out) == ["module-not-locked", "version-not-allowed"]
    assert list_tokens(project) == {"Bearer own"}


def test_generic_hostname_in_a_provider_address(project: Project) -> None:
    main = require_widget().replace("acme/widget", "localterraform.com/acme/widget")
    lock = project.render("old").replace("registry.terraform.io", "localterraform.com")
    project.write({"main.tf": render_cloud("tfe.example.test") + main, LOCK_FILE: lock})
    project.commit()
    project.write({"main.tf": render_cloud("registry.terraform.io") + main})
    assert list_codes(project.check("--base=HEAD").out) == ["generic-hostname"]
    project.run("fix", "--upgrade", "widget")
    assert project.lock_file.read_text() == project.render("new").replace("registry.terraform.io", "localterraform.com")


def test_backend_host_does_not_replace_other_hostnames(project: Project) -> None:
    public = project.render("old")
    generic = public[public.index("provider ") :].replace("registry.terraform.io", "localterraform.com")
    project.write({LOCK_FILE: f"{public}\n{generic}"})
    project.require("", render_cloud(MODULE_HOST))
    project.check(expected=None)
    assert project.server.journal.to(MODULE_HOST)
    assert project.server.journal.to("registry.terraform.io")


def test_directory_of_snippets_is_not_a_root(project: Project) -> None:
    generate = 'generate "a" {\n  path = "a.tf"\n  if_exists = "overwrite"\n  contents = file("common/a.tf")\n}\n'
    project.write(
        {
            "live/root.hcl": generate,
            "live/common/a.tf": require_widget("1.1.0") + 'terraform {\n  backend "s3" {}\n}\n',
            "live/app/terragrunt.hcl": 'include {\n  path = find_in_parent_folders("root.hcl")\n}\n',
            f"live/app/{LOCK_FILE}": project.render("old"),
        }
    )
    project.commit()
    project.run("fix", "-r")
    assert project.read_lock("live/app") == project.render("new", constraints="1.1.0")
    assert not (project.directory / "live/common" / LOCK_FILE).exists()
