"""A hint offers `--edit-constraints` only as a command that works. Otherwise it names the line to edit."""

import pytest
from end_to_end.support.commands.upgrades import follow
from end_to_end.support.registries.incidents import deny_versions
from end_to_end.support.repositories.fix_project import Project, list_commands, require_widget
from end_to_end.support.repositories.pinned_roots import CALL, EDIT, SHARED, PinnedRoots
from end_to_end.support.repositories.rule_changes import POLICY
from end_to_end.support.repositories.unknown_constraints import S3_MODULE

pytestmark = pytest.mark.for_coverage

GENERATED = "// GENERATED AUTOMATICALLY DO NOT EDIT\n" + require_widget("1.0.0")


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    return PinnedRoots.publish(project)


@pytest.mark.parametrize(
    ("arguments", "ban"),
    [
        ("check", "1.0.0"),
        ("fix", "1.0.0"),
        ("upgrade widget", "1.0.0"),
        ("upgrade widget", "2.0.0"),
        (f"upgrade widget=1.1.0 {EDIT}", "2.0.0"),
    ],
)
def test_command_names_the_roots_that_share_the_pin(roots: PinnedRoots, arguments: str, ban: str) -> None:
    roots.share("dev", "prod eu")
    roots.add("alone")
    roots.merge({POLICY: deny_versions(ban)})
    run, directory = roots.project.lockwarden.run, roots.project.directory / "dev"
    (command,) = list_commands(run(*arguments.split(), folder=directory, expected=None).out)
    run(*command, folder=directory, expected=0)
    assert roots.list_versions("dev", "prod eu", "alone") == ["1.1.0", "1.1.0", "1.0.0"]


@pytest.mark.parametrize(
    "files",
    [
        pytest.param({SHARED: GENERATED}, id="generated"),
        pytest.param({"dev/s3.tf": S3_MODULE}, id="partly read"),
        pytest.param({"prod/bad.tf": 'module "m" {\n  source = "no address"\n}\n'}, id="invalid module source"),
        pytest.param({"prod/s3.tf": S3_MODULE}, id="shared with a partly read root"),
        pytest.param({"example/main.tf": CALL + require_widget("1.0.0")}, id="example"),
    ],
)
def test_line_is_named_if_the_edit_would_be_refused(roots: PinnedRoots, files: dict[str, str]) -> None:
    roots.share("dev", "prod")
    roots.merge({POLICY: deny_versions("1.0.0"), **files})
    assert EDIT not in roots.run("upgrade", "widget=1.1.0", "dev", expected=1).out
    output = roots.run("check", "dev", expected=1).out
    assert EDIT not in output
    assert f"{SHARED}:" in output
    roots.project.write({SHARED: require_widget("1.1.0")})
    follow(roots, output)
    assert roots.list_versions("dev") == ["1.1.0"]


@pytest.mark.parametrize("source", ["acme/network/aws", "git::https://git.example.test/m.git"])
def test_module_that_was_only_not_downloaded_keeps_the_offer(roots: PinnedRoots, source: str) -> None:
    roots.add("dev", "1.0.0", f'module "m" {{\n  source = "{source}"\n}}\n')
    roots.merge({POLICY: deny_versions("1.0.0")})
    assert EDIT in roots.run("check", expected=1).out


@pytest.mark.parametrize("arguments", ["check", "upgrade widget=1.1.0"])
def test_command_leaves_out_the_root_that_it_cannot_edit(roots: PinnedRoots, arguments: str) -> None:
    roots.add("dev")
    roots.add("prod")
    roots.merge({POLICY: deny_versions("1.0.0"), "prod/main.tf": GENERATED})
    (command,) = (words for words in list_commands(roots.run(*arguments.split(), expected=1).out) if EDIT in words)
    roots.run(*command)
    assert roots.list_versions("dev", "prod") == ["1.1.0", "1.0.0"]
