"""`fix` goes by the modules that a fresh `init` would install, not by those on this machine."""

import json

import pytest
from builders.versioned_releases import render_configuration, render_header
from end_to_end.support.modules.remote_modules import GIT_MODULE, REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.repositories.fix_project import Project, list_codes, list_hints, require_widget

pytestmark = pytest.mark.for_coverage

VERSIONS = {
    "1.0.0": {"main.tf": require_widget()},
    "1.1.0": {"main.tf": require_widget() + "removed {\n  from = gadget_item.a\n}\n"},
    "1.2.0": {"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})},
}


@pytest.fixture(scope="module")
def module_site(tmp_path_factory):
    return build_module_site(VERSIONS, tmp_path_factory.mktemp("modules") / "net")


def install_first_version(project: Project, source: str, version: str = "") -> None:
    """The lock file has a provider that the installed copy does not use."""
    record = {"Key": "net", "Source": source, "Version": "1.0.0" if version else "", "Dir": ".terraform/modules/net"}
    project.write(
        {
            "main.tf": render_call(source, version),
            ".terraform/modules/modules.json": json.dumps({"Modules": [record]}),
            ".terraform/modules/net/main.tf": VERSIONS["1.0.0"]["main.tf"],
        }
    )
    project.lock_file.write_text(project.render("old gadget") + project.render("old").removeprefix(render_header()))


@pytest.mark.parametrize(
    ("source", "version"),
    [(REGISTRY_MODULE, "~> 1.0"), (f"{GIT_MODULE}?ref=v1.2.0", "")],
    ids=["newer version", "moved tag"],
)
def test_provider_of_the_current_module_is_kept(project: Project, module_site, source: str, version: str) -> None:
    project.publish("old", "old gadget", sites=[module_site])
    install_first_version(project, source, version)
    assert list_codes(project.assert_unchanged("--prune", expected=0)) == ["module-copy-outdated"] * bool(version)


def test_removed_block_of_the_current_module_is_located_at_the_call(project: Project, module_site) -> None:
    project.publish("old", "old gadget", sites=[module_site])
    install_first_version(project, REGISTRY_MODULE, "< 1.2")
    assert "`removed` block at main.tf:1." in project.assert_unchanged("--prune", expected=0)


def test_provider_is_removed_if_the_current_module_agrees(project: Project, module_site) -> None:
    project.publish("old", sites=[module_site])
    install_first_version(project, REGISTRY_MODULE, "< 1.1")
    project.assert_fixed(project.render("old"), "--prune")


@pytest.mark.parametrize("options", [(), ("--no-fetch-modules",)], ids=["download fails", "no download"])
def test_without_a_download_only_a_pinned_copy_is_trusted(project: Project, options: tuple[str, ...]) -> None:
    project.publish("old", "old gadget")
    install_first_version(project, REGISTRY_MODULE, "~> 1.0")
    output = project.assert_unchanged("--prune", *options, expected=0)
    assert list_codes(output) == ["module-copy-unchecked", "provider-not-required"]
    assert REGISTRY_MODULE in output
    install_first_version(project, REGISTRY_MODULE, "1.0.0")
    project.assert_fixed(project.render("old"), "--prune", *options)


@pytest.mark.parametrize(("ref", "options"), [("a" * 40, ("--prune",)), ("v1.0.0", ())], ids=["commit", "no prune"])
def test_installed_copy_needs_no_download(project: Project, ref: str, options: tuple[str, ...]) -> None:
    project.publish("old", "old gadget")
    install_first_version(project, f"{GIT_MODULE}?ref={ref}")
    project.run("fix", *options)
    assert not any("net.git" in request.path for request in project.server.journal.requests)


def test_repair_follows_the_newest_module_in_the_range(project: Project, module_site) -> None:
    project.publish("old", "old gadget", sites=[module_site])
    install_first_version(project, REGISTRY_MODULE, "~> 1.0")
    project.lock_file.write_text(project.render("old"))
    assert list_codes(project.assert_unchanged("--no-fetch-modules", expected=0)) == ["module-copy-unchecked"]
    assert list_codes(project.run("fix").out) == ["module-copy-outdated"]
    assert "acme/gadget" in project.lock_file.read_text()


def test_newer_module_with_the_same_requirements_needs_no_update(project: Project, module_site) -> None:
    project.publish("old", sites=[module_site])
    install_first_version(project, REGISTRY_MODULE, "< 1.2")
    project.lock_file.write_text(project.render("old"))
    assert list_codes(project.run("upgrade", "widget").out) == []


def test_hints_lead_to_the_update_of_an_installed_module(project: Project, module_site) -> None:
    project.publish("old", "new", "old gadget", sites=[module_site])
    install_first_version(project, REGISTRY_MODULE, "~> 1.0")
    project.write({".terraform/modules/net/main.tf": require_widget("1.1.0"), ".terraform/providers/.keep": ""})
    project.lock_file.write_text(project.render("old"))
    assert "get -update" in project.run("fix").out.splitlines()[-1]
    assert any("get -update" in hint and "lockwarden fix" in hint for hint in list_hints(project.check(expected=1).out))
