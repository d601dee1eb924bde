"""A module in `.terraform` is no part of a change, and is no reason to lower a provider's version."""

import json
import re

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.remote_modules import REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.registries.incidents import deny_versions
from end_to_end.support.repositories.fix_project import Project, list_codes, list_commands, list_hints, require_widget
from end_to_end.support.repositories.pinned_roots import CALL, EDIT, SHARED, PinnedRoots
from end_to_end.support.repositories.rule_changes import POLICY

pytestmark = pytest.mark.for_coverage

INSTALLED = "dev/.terraform/modules/net"
CHECK_HOOK = "check", "--names-follow", "--base=HEAD", "--"
FIX_HOOK = "fix", "--names-follow", "--"
VARIABLE = 'variable "pin" {\n  const = true\n}\n'


@pytest.fixture(scope="module")
def module_site(tmp_path_factory):
    versions = {"1.0.0": {"main.tf": require_widget(">= 1.0")}, "1.1.0": {"main.tf": require_widget("< 2.0")}}
    return build_module_site(versions, tmp_path_factory.mktemp("modules") / "net")


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    """`dev` locks widget 2.0.0, and has installed version 1.0.0 of a module whose call has a range."""
    roots = PinnedRoots.publish(project)
    roots.add("dev", ">= 1.0.0", release="newest")
    record = {"Key": "net", "Source": REGISTRY_MODULE, "Version": "1.0.0", "Dir": ".terraform/modules/net"}
    roots.merge(
        {
            ".gitignore": ".terraform/\n",
            "dev/net.tf": render_call(REGISTRY_MODULE, "~> 1.0"),
            "dev/.terraform/modules/modules.json": json.dumps({"Modules": [record]}),
            f"{INSTALLED}/main.tf": require_widget(">= 1.0"),
        }
    )
    return roots


def stage(roots: PinnedRoots, name: str, text: str) -> str:
    roots.project.write({name: text})
    roots.git("add", name)
    return name


def test_fix_hook_skips_an_output_but_repairs_a_bump(roots: PinnedRoots, module_site) -> None:
    roots.project.publish("old", "new", "newest", sites=[module_site])
    name = stage(roots, "dev/outputs.tf", 'output "a" {\n  value = 1\n}\n')
    for command in ((*FIX_HOOK, name), (*CHECK_HOOK, name), ("fix", "--recursive", "--affected-only")):
        roots.run(*command)
    assert not roots.project.server.journal.requests
    assert not roots.list_changed()

    roots.run(*CHECK_HOOK, stage(roots, "dev/main.tf", require_widget("< 2.0")), expected=1)
    roots.git("reset", "--hard")

    # The installed copy also satisfies the edited call.
    roots.run(*FIX_HOOK, stage(roots, "dev/net.tf", render_call(REGISTRY_MODULE, ">= 1.0")))
    assert roots.list_versions("dev") == ["1.1.0"]


@pytest.mark.parametrize(
    "module",
    [require_widget("PIN").replace('"PIN"', "var.pin"), 'module "inner" {\n  source = "./${var.pin}"\n}\n'],
    ids=["constraint", "nested call"],
)
def test_hook_notices_an_input_that_changes_a_requirement(roots: PinnedRoots, module: str) -> None:
    call = f'module "net" {{\n  source = "{REGISTRY_MODULE}"\n  version = "1.0.0"\n  pin = "2.0.0"\n}}\n'
    children = {f"{INSTALLED}/{version}/main.tf": require_widget(version) for version in ("1.1.0", "2.0.0")}
    roots.merge({"dev/net.tf": call, f"{INSTALLED}/main.tf": VARIABLE + module, **children})
    name = stage(roots, "dev/net.tf", call.replace("2.0.0", "1.1.0"))
    assert "version-not-allowed" in list_codes(roots.run(*CHECK_HOOK, name, expected=1).out)


@pytest.mark.parametrize("command", [("fix", "--no-fetch-modules"), ("fix",), ("upgrade", "widget", EDIT)])
def test_uncompared_copy_lowers_only_a_named_version(roots: PinnedRoots, command: tuple[str, ...]) -> None:
    roots.project.write({f"{INSTALLED}/main.tf": require_widget("~> 1.0")})
    output = roots.run(*command, expected=1).out
    assert "fix-incomplete" in list_codes(output)
    assert not roots.list_changed()

    (hint,) = (hint for hint in list_hints(output) if "widget=1.1.0" in hint)
    assert "get -update" in hint
    roots.run(*list_commands(hint)[0])
    assert roots.list_versions("dev") == ["1.1.0"]


@pytest.mark.parametrize(
    ("files", "in_copy", "locked"),
    [
        pytest.param({"dev/main.tf": require_widget("< 2.0")}, "~> 1.0", "1.1.0", id="own constraint"),
        pytest.param({"dev/main.tf": require_widget("< 2.0")}, "1.0.0", "2.0.0", id="copy goes further"),
        pytest.param({"dev/shared.tf": CALL, SHARED: require_widget("< 2.0")}, "~> 1.0", "1.1.0", id="local module"),
        pytest.param({POLICY: deny_versions("2.0.0")}, "~> 1.0", "1.1.0", id="ban"),
        pytest.param({"dev/net.tf": render_call(REGISTRY_MODULE, "1.0.0")}, "~> 1.0", "1.1.0", id="pinned module"),
    ],
)
def test_downgrade_needs_another_cause(roots: PinnedRoots, files: dict[str, str], in_copy: str, locked: str) -> None:
    roots.project.write({f"{INSTALLED}/main.tf": require_widget(in_copy), **files})
    roots.run("fix", "--no-fetch-modules", expected=int(locked == "2.0.0"))
    assert roots.list_versions("dev") == [locked]


def test_uncompared_copy_limits_an_upgrade_but_lowers_no_pin(roots: PinnedRoots) -> None:
    roots.project.write({f"{INSTALLED}/main.tf": require_widget("~> 1.0")})
    roots.add("dev", "1.0.0")
    roots.upgrade("widget", EDIT, "--no-fetch-modules")
    assert roots.list_versions("dev") == ["1.1.0"]

    # With a newer module, the way out of this ban could be 2.0.0.
    roots.merge({POLICY: deny_versions("1.1.0")})
    roots.upgrade("widget", EDIT, "--no-fetch-modules", expected=1)
    assert not roots.list_changed()


def test_copy_is_not_blamed_for_a_withdrawn_release(roots: PinnedRoots) -> None:
    roots.project.publish("old", "new")
    codes = list_codes(roots.run("upgrade", "widget", "--no-fetch-modules", expected=1).out)
    assert "fix-refused" in codes
    assert "fix-incomplete" not in codes


def test_resolve_does_not_undo_an_upgrade_for_an_installed_copy(roots: PinnedRoots) -> None:
    project = roots.project
    conflict = f"<<<<<<< ours\n{project.render('new')}=======\n{project.render('newest')}>>>>>>> theirs\n"
    outdated = {f"dev/{LOCK_FILE}": conflict, f"{INSTALLED}/main.tf": require_widget("~> 1.0")}
    project.write(outdated)
    output = roots.run("resolve", "dev", "--write", expected=1).out
    assert list_codes(output) == ["fix-refused"]
    assert "get -update" in list_hints(output)[0]
    assert project.read_lock("dev") == conflict
    (take,) = re.findall(r"`--take ([^`]+)`", output)

    for files, options, version in (
        ({f"{INSTALLED}/main.tf": require_widget(">= 2.0")}, (), "2.0.0"),
        ({}, ("--take", take), "1.1.0"),
        ({"dev/main.tf": require_widget("< 2.0")}, (), "1.1.0"),
    ):
        project.write(outdated | files)
        roots.run("resolve", "dev", "--write", *options)
        assert roots.list_versions("dev") == [version]


def test_hint_leads_a_real_bump_through_the_fix_hook(roots: PinnedRoots) -> None:
    roots.project.write({f"{INSTALLED}/main.tf": require_widget("~> 1.0")})
    hook = "fix", "--no-fetch-modules", "--names-follow", "--"
    name = stage(roots, "dev/net.tf", render_call(REGISTRY_MODULE, ">= 1.0"))
    output = roots.run(*hook, name, expected=1).out
    assert roots.list_versions("dev") == ["2.0.0"]

    roots.run(*list_commands(output)[0])
    roots.run(*hook, name, f"dev/{LOCK_FILE}")
    assert roots.list_versions("dev") == ["1.1.0"]


@pytest.mark.parametrize("hook", [CHECK_HOOK, FIX_HOOK])
def test_hook_warns_if_an_installed_module_excludes_the_locked_version(roots: PinnedRoots, hook) -> None:
    name = stage(roots, "dev/outputs.tf", 'output "a" {\n  value = 1\n}\n')
    assert not roots.run(*hook, name).err
    roots.project.write({f"{INSTALLED}/main.tf": require_widget("~> 1.0")})
    assert list_codes(roots.run(*hook, name).err) == ["version-not-allowed"]
    assert not roots.project.server.journal.requests
    assert not roots.list_changed()

    # A root that the hook verifies has the error instead, and an untouched root has neither.
    assert not list_codes(roots.run(*hook, f"dev/{LOCK_FILE}", expected=1).err)
    roots.merge()
    assert not roots.run(*hook, stage(roots, "README.md", "Text\n")).err
