"""A registry is one source in the result line, even if `direct` and `--with-origin` both reach it."""

from dataclasses import replace
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE, render_configuration
from end_to_end.support.mirrors.mirror_settings import configure
from end_to_end.support.repositories.fix_project import ADDRESS, MIRROR_URL


@pytest.mark.parametrize("direct", [f'exclude = ["{ADDRESS}"]', 'include = ["registry.terraform.io/*/*"]'])
def test_registry_is_counted_once(project, direct):
    project.publish("old", "old gadget", mirrored=["old"])
    mirror = f'network_mirror {{\n url = "{MIRROR_URL}"\n include = ["{ADDRESS}"]\n}}'
    configure(project, mirror, f"direct {{\n {direct}\n}}")
    entries = project.render("old gadget") + "\n" + project.render("old").partition("\n\n")[2]
    project.write({LOCK_FILE: entries, "main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})})

    result_line = project.check("--with-origin").out.splitlines()[-1]
    assert "against registry.terraform.io and mirror.example.test (" in result_line
    assert "registry.terraform.io confirmed" not in result_line
    sources = project.check("--with-origin", "--format=json").report["sources"]
    assert {source["id"] for source in sources} == {"direct", "origin", "mirror.example.test"}


def test_proxy_is_not_named_as_the_registry(project):
    project.releases["proxied"] = replace(project.releases["old"], address="registry.example.test/acme/widget")
    project.publish("proxied")
    services = '{ "providers.v1" = "https://registry.example.test/v1/providers/" }'
    configuration = Path(project.lockwarden.environment["TF_CLI_CONFIG_FILE"])
    configuration.write_text(f'host "registry.terraform.io" {{\n  services = {services}\n}}\n')
    assert "against registry.example.test" in project.check().out.splitlines()[-1]
