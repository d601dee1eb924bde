"""The warnings of `upgrade` and `fix` have codes, so that a script can find them and a policy can ignore them."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE, render_configuration, render_header
from end_to_end.support.commands.write_gate import prepare
from end_to_end.support.registries.incidents import POLICY, pin
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, list_codes, list_commands

pytestmark = pytest.mark.for_coverage

NOT_QUERIED = "mirror-not-queried"
MIRROR = f'network_mirror {{ url = "{MIRROR_URL}" }}'


def install_from(project: Project, *methods: str) -> None:
    path = project.directory.parent / "mirror.tfrc"
    path.write_text("\n".join(("provider_installation {", *methods, "}\n")))
    project.lockwarden.environment["TF_CLI_CONFIG_FILE"] = str(path)


def assert_warns_until_ignored(project: Project, code: str, *arguments: str) -> None:
    for is_ignored in (False, True):
        if is_ignored:
            project.write({POLICY: f'ignore {{ codes = ["{code}"] reason = "Known" }}\n'})
        text = project.run(*arguments, "--dry-run").out
        report = json.loads(project.run(*arguments, "--dry-run", "--format=json").out)
        providers = (provider for file in report["lock_files"] for provider in file["providers"])
        problem = next(item for provider in providers for item in provider["problems"] if item["code"] == code)

        assert bool(problem.get("ignored")) is is_ignored
        assert list_codes(text).count(code) == text.count(problem["message"]) == int(not is_ignored), text
        # Older scripts read the text from the list of edits.
        assert (problem["message"] in json.dumps(report["edits"])) is not is_ignored


@pytest.mark.parametrize("command", [("upgrade", "widget"), ("fix",)])
def test_replacement_that_cannot_be_ruled_out(project: Project, command: tuple[str, ...]) -> None:
    prepare(project, "replaced", "h1", "mirror").require_new_version()
    assert_warns_until_ignored(project, "replacement-unknown", *command, "prod", f"--source={MIRROR_URL}")


def test_first_signer_after_an_unsigned_version(project: Project) -> None:
    project.releases["unsigned"] = replace(project.releases["old for tofu"], offered=())
    project.publish("unsigned", "new for tofu")
    project.lock_file.write_text(project.render("unsigned").replace("terraform init", "tofu init"))
    assert_warns_until_ignored(project, "change-signer-unknown", "upgrade", "widget")


def test_new_namespace_without_a_pin(project: Project) -> None:
    project.releases["fork"] = replace(project.releases["old"], address="registry.terraform.io/fork/widget")
    project.publish("old", "fork")
    project.write({POLICY: pin(project.releases["old"]), "main.tf": render_configuration({"fork/widget": ""})})
    assert "change-protection-removed" in list_codes(project.run("fix").out)


def test_unqueried_mirror_is_reported_once_and_gets_no_request(project: Project) -> None:
    install_from(project, MIRROR)
    project.publish("old", "new", "old gadget", "new gadget")
    both = project.render("old gadget") + project.render("old").removeprefix(render_header())
    project.write({f"b/{LOCK_FILE}": both, "b/main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})})
    assert_warns_until_ignored(project, NOT_QUERIED, "upgrade", "--all", "-r", "--source=direct")
    assert not any("mirror" in request.headers["host"] for request in project.server.journal.requests)


@pytest.mark.parametrize(
    ("methods", "arguments"),
    [
        ([MIRROR], ["upgrade", "widget"]),
        (["direct {}", MIRROR], ["upgrade", "widget", "--source=direct"]),
        ([MIRROR, MIRROR.replace("mirror.", "second.")], ["upgrade", "widget", f"--source={MIRROR_URL}"]),
        ([MIRROR], ["fix", "--source=direct", "--platform=windows_amd64"]),
    ],
)
def test_no_warning_if_init_needs_nothing_new_from_an_unqueried_mirror(project: Project, methods, arguments) -> None:
    install_from(project, *methods)
    project.publish("old", "new", mirrored=["old", "new"])
    assert NOT_QUERIED not in list_codes(project.run(*arguments).out)
    assert project.lock_file.read_text() != project.render("old")


def test_queried_mirror_that_lacks_the_release_has_its_own_finding(project: Project) -> None:
    install_from(project, MIRROR)
    project.publish("old", "new", mirrored=["old"])
    arguments = ("upgrade", "widget", "--source=direct", f"--source={MIRROR_URL}")
    codes = list_codes(project.lockwarden.run(*arguments, folder=project.directory).out)
    assert '"1.1.0"' in project.lock_file.read_text()
    assert codes == ["install-fails"]


def test_mirror_is_that_of_the_lock_files_client(project: Project) -> None:
    install_from(project, MIRROR)
    environment = project.lockwarden.environment
    Path(environment.pop("TF_CLI_CONFIG_FILE")).rename(Path(environment["HOME"], ".terraformrc"))
    Path(environment["HOME"], ".tofurc").touch()
    project.publish("old", "new")
    assert NOT_QUERIED in list_codes(project.run("upgrade", "widget", "--source=direct").out)


def test_hint_fills_a_mirror_directory(project: Project, tmp_path) -> None:
    project.copy_package("old", tmp_path / "mirror")
    install_from(project, f'filesystem_mirror {{ path = "{tmp_path / "mirror"}" }}')
    project.publish("old", "new")
    project.require("1.1.0")
    (fill,) = list_commands(project.run("fix", "--source=direct").out)
    project.run(*fill)
    assert list_codes(project.check("--with-origin").out) == []


def test_only_a_directory_falls_back_to_a_later_method(project: Project, tmp_path) -> None:
    project.publish("old", "new", mirrored=["old", "new"])
    project.copy_package("old", tmp_path / "mirror")
    directory = f'filesystem_mirror {{ path = "{tmp_path / "mirror"}" }}'
    for first, warns in ((MIRROR.replace("mirror.", "first."), True), (directory, False)):
        for later, source in (("direct {}", "direct"), (MIRROR, MIRROR_URL)):
            install_from(project, first, later)
            output = project.run("upgrade", "widget", f"--source={source}", "--dry-run").out
            assert (NOT_QUERIED in list_codes(output)) is warns


def test_edited_version_is_new_to_the_mirror(project: Project) -> None:
    install_from(project, MIRROR)
    project.publish("old", "new")
    project.write({LOCK_FILE: project.render("old").replace("1.0.0", "1.1.0")})
    assert NOT_QUERIED in list_codes(project.run("fix", "--source=direct").out)


@pytest.mark.parametrize(
    ("method", "options", "mentions"),
    [("direct {}", ["--source=direct"], 1), (MIRROR, ["--source=direct"], 1), ("direct {}", [], 0)],
)
def test_initialised_root_gets_the_warning_or_a_reminder(project: Project, method: str, options, mentions: int) -> None:
    install_from(project, method)
    project.publish("old", "new")
    (project.directory / ".terraform/providers").mkdir(parents=True)
    assert project.run("upgrade", "widget", *options).out.count("fill-mirror") == mentions
