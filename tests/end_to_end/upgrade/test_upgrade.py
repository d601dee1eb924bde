"""`lockwarden upgrade`, and the report that it shares with `fix` and `lock`."""

import errno
import sys
from pathlib import Path

import jsonschema
import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    PLATFORMS,
    WINDOWS,
    list_hashes,
    make_key,
    make_release,
    render_configuration,
    render_entry,
)
from end_to_end.support.commands.upgrades import SCHEMA, render_gadget
from end_to_end.support.modules.remote_modules import MODULE_HOST, REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.registries.incidents import deny_key, deny_versions, pin, pin_publisher
from end_to_end.support.registries.release_dates import publish as publish_with_ages
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    PLANTED_ZH,
    Project,
    list_codes,
    list_commands,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team

pytestmark = pytest.mark.for_coverage

GADGET = "registry.terraform.io/acme/gadget"
COMMANDS = {"upgrade": ("upgrade",), "fix": ("fix", "--upgrade")}


@pytest.fixture
def team(two_roots: Team) -> Team:
    """Adds `both`, which also has a bad gadget entry, `legacy`, which must stay, and `other`, which has no widget."""
    project = two_roots.project
    project.publish("old", "new", "old gadget", "new gadget")
    gadget = render_gadget(project, PLANTED_ZH)
    two_roots.merge(
        {
            "both/main.tf": render_configuration({"acme/widget": "", "acme/gadget": "1.1.0"}),
            f"both/{LOCK_FILE}": project.render("old") + gadget,
            "legacy/main.tf": require_widget("< 1.1.0"),
            f"legacy/{LOCK_FILE}": project.render("old", constraints="< 1.1.0"),
            "other/main.tf": render_configuration({"acme/gadget": ""}) + render_call(REGISTRY_MODULE, "1.0.0"),
            f"other/{LOCK_FILE}": gadget,
        }
    )
    return two_roots


def test_only_the_named_provider_is_changed_and_requested(team: Team) -> None:
    output = team.run("upgrade", "acme/widget").out
    assert team.git("diff", "--name-only").split() == [f"{root}/{LOCK_FILE}" for root in ("both", "dev", "prod/app")]
    assert render_gadget(team.project, PLANTED_ZH).strip() in team.project.read_lock("both")
    requests = team.project.server.journal.requests
    assert not [request.url for request in requests if "gadget" in request.path or request.host == MODULE_HOST]
    row, hold, _, _, result = output.splitlines()
    assert row.startswith("✓ acme/widget  1.0.0 → 1.1.0  3 roots  same signer")
    assert hold.strip() == "1 root stays on 1.0.0: `< 1.1.0` at legacy/main.tf:3"
    assert result.endswith("Other providers were not checked.")


def test_hold_names_the_line_of_the_constraint(project: Project) -> None:
    project.publish("old", "new")
    requirement = 'widget = {\nsource = "acme/widget"\nversion = "1.0.0"\n}'
    project.write({"main.tf": f"terraform {{\nrequired_providers {{\n{requirement}\n}}\n}}\n"})
    project.lock_file.write_text(project.render("old", constraints="1.0.0"))
    assert "`1.0.0` at main.tf:5" in project.run("upgrade", "widget").out


def test_result_line_counts_a_warning_about_the_edit_once(two_roots: Team) -> None:
    two_roots.project.publish("old", "linux only")
    for lock_file in two_roots.project.directory.rglob(LOCK_FILE):
        lock_file.write_text(two_roots.project.render("old", platforms=PLATFORMS))
    lines = two_roots.run("upgrade", "widget").out.splitlines()
    assert sum(line.startswith("warning") for line in lines) == 1
    assert lines[-1].startswith("Passed: 1 warning.")


def test_paths_limit_the_roots_and_a_dry_run_writes_nothing(team: Team) -> None:
    team.project.write({"widget/README.md": "A directory with the provider's name."})
    assert "Would change 1 lock file" in team.run("upgrade", "widget", "dev", "--dry-run").out
    assert team.git("diff", "--name-only") == ""
    team.run("upgrade", "widget=1.1.0", "prod")
    assert team.git("diff", "--name-only").split() == [f"prod/app/{LOCK_FILE}"]


def test_all_upgrades_every_provider(team: Team) -> None:
    edits = team.run("upgrade", "--all", "both", "--format=json").report["edits"]
    assert [(item["address"], item["kind"]) for item in edits["releases"]] == [
        (GADGET, "upgraded"),
        (ADDRESS, "upgraded"),
    ]
    assert not edits["only_named_providers"]


def test_modules_are_read_for_a_root_that_locks_only_one_of_the_named_providers(team: Team) -> None:
    team.run("upgrade", "widget", "gadget", expected=None)
    assert team.project.server.journal.to(MODULE_HOST)


def test_no_module_is_read_for_a_root_without_a_lock_file(team: Team) -> None:
    team.project.write({"new/main.tf": require_widget() + BACKEND + render_call(REGISTRY_MODULE, "1.0.0")})
    team.run("upgrade", "widget")
    assert not team.project.server.journal.to(MODULE_HOST)


def test_no_lock_file_is_created(team: Team) -> None:
    team.project.write({"new/main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""}) + BACKEND})
    assert "without a lock file (new)" in team.run("upgrade", "widget").err
    assert not (team.project.directory / "new" / LOCK_FILE).exists()


def test_refusal_in_a_root_without_a_lock_file_recommends_fix(project: Project) -> None:
    project.publish("old", "new, darwin only")
    project.lock_file.unlink()
    command = list_commands(project.run("fix", expected=1).out)[-1]
    assert command[:3] == ["fix", "--upgrade", "acme/widget=1.0.0"]


def test_withdrawn_version_takes_its_platforms_from_the_other_providers(project: Project) -> None:
    project.publish("new", "old gadget")
    pin_publisher(project)
    gadget = project.releases["old gadget"]
    project.write({"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})})
    project.lock_file.write_text(project.render("old") + render_entry(gadget, list_hashes(gadget, [LINUX, DARWIN])))
    project.run("upgrade", "widget", "--platform=auto")
    assert str(project.releases["new"].packages[DARWIN].h1) in project.lock_file.read_text()


def test_reports_for_a_bot(team: Team, tmp_path: Path) -> None:
    body = tmp_path / "body.md"
    report = team.run("upgrade", "widget", "--format=json", f"--report=markdown:{body}").report
    jsonschema.validate(report, SCHEMA)
    (release,) = report["edits"]["releases"]
    assert (release["old_versions"], release["version"], release["signer"]) == (["1.0.0"], "1.1.0", "same")
    assert release["signers"] == [team.fingerprint("new")]
    old, new = (set(list_hashes(team.project.releases[name], [LINUX, DARWIN])) for name in ("old", "new"))
    assert release["added_hashes"] == sorted(map(str, new - old))
    assert [hold["location"] for hold in report["edits"]["holds"]] == ["legacy/main.tf:3"]
    assert report["lock_files"][0]["skipped_providers"] == [GADGET]
    assert "upgrade `acme/widget` to `1.1.0`" in body.read_text().splitlines()[0]


def test_pinned_new_signer_is_shown_and_compared(team: Team) -> None:
    team.project.publish("old", "new, other key")
    team.merge({POLICY: team.render_pins("old", "new, other key")})
    row = team.run("upgrade", "widget", "dev").out.splitlines()[0]
    assert team.fingerprint("new, other key")[-16:] in row
    assert "a different key from 1.0.0" in row


def test_downgrade_is_not_counted_as_a_repair(two_roots: Team) -> None:
    two_roots.lock("dev", "new")
    output = two_roots.run("fix", "--upgrade", "widget=1.0.0").out
    assert "1.1.0 → 1.0.0  downgrade" in output
    assert "1 downgraded" in output


@pytest.mark.parametrize("command", [("upgrade", "widget", "-v"), ("lock", f"--platform={WINDOWS}", "--diff")])
def test_roots_with_the_same_change_share_one_diff(two_roots: Team, command: tuple[str, ...]) -> None:
    assert '"h1:' not in two_roots.run(*command[:-1], "--dry-run").out
    added = [line for line in two_roots.run(*command).out.splitlines() if line.startswith('+    "h1:')]
    assert added
    assert len(added) == len(set(added))


def prepare_new_signer(project: Project, _: Path) -> list[str]:
    project.publish("old", "new, other key")
    return []


def prepare_unpinned_signer(project: Project, _: Path) -> list[str]:
    project.publish("old", "new, other key")
    project.write({POLICY: pin(project.releases["old"])})
    return []


def prepare_republished_release(project: Project, _: Path) -> list[str]:
    project.publish("old", "new, rebuilt")
    project.write({"next/main.tf": require_widget(), f"next/{LOCK_FILE}": project.render("new")})
    return ["-r"]


def prepare_denied_version(project: Project, _: Path) -> list[str]:
    project.write({POLICY: deny_versions("1.1.0")})
    return []


def prepare_denied_key(project: Project, _: Path) -> list[str]:
    project.publish("old", "new, other key")
    project.write({POLICY: deny_key(project.releases["new, other key"])})
    return []


def prepare_young_release(project: Project, _: Path) -> list[str]:
    publish_with_ages(project, old=100, new=1)
    project.write({POLICY: render_rule("require", "min_age_days = 7")})
    return []


def prepare_forbidding_module(project: Project, directory: Path) -> list[str]:
    site = build_module_site({"1.0.0": {"main.tf": require_widget("1.0.0")}}, directory / "module")
    project.publish("old", "new", sites=[site])
    project.require("", render_call(f"https://{MODULE_HOST}/1.0.0.zip"))
    project.lock_file.write_text(project.render("old", constraints="1.0.0"))
    return []


def prepare_lost_platform(project: Project, _: Path) -> list[str]:
    project.publish("old", "new", mirrored=["old", "linux only"])
    return [f"--source={MIRROR_URL}"]


def prepare_swapped_package(project: Project, _: Path) -> list[str]:
    project.lock_file.write_text(project.render("old", platforms=[DARWIN]))
    project.publish("old", mirrored=["linux replaced", "new"])
    return [f"--source={MIRROR_URL}"]


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize(
    "prepare",
    [
        prepare_new_signer,
        prepare_unpinned_signer,
        prepare_republished_release,
        prepare_denied_version,
        prepare_denied_key,
        prepare_young_release,
        prepare_forbidding_module,
        prepare_lost_platform,
        prepare_swapped_package,
    ],
)
def test_both_commands_refuse(project: Project, tmp_path: Path, command: str, prepare) -> None:
    options = prepare(project, tmp_path)
    before = project.lock_file.read_text()
    name, *words = COMMANDS[command]
    assert "fix-refused" in list_codes(project.run(name, *words, "widget=1.1.0", *options, expected=1).out)
    assert project.lock_file.read_text() == before


# Wrong guesses


@pytest.mark.parametrize(
    ("arguments", "meant"),
    [
        (["update"], "`lockwarden upgrade PROVIDER`"),
        (["status"], "`lockwarden check`"),
        (["sbom"], "`lockwarden check --format cyclonedx`"),
        (["frobnicate"], "is not a command or a path"),
        (["upgrade"], "`--all`"),
        (["check", "acme/widget"], "`lockwarden check --explain acme/widget`"),
        (["keys", "widget"], "`lockwarden list widget`"),
        (["fix", "acme/widget=1.1.0"], "`lockwarden upgrade acme/widget=1.1.0`"),
        (["fix", "-upgrade"], "`lockwarden upgrade --all`"),
        (["check", "hashicorp/aws"], "check the path"),
        (["lock", "--platform=macos_arm64"], "did you mean darwin_arm64?"),
        (["check", "--platform=darwin_aarch64"], "did you mean darwin_arm64?"),
        (["upgrade", "widget", "--platform=darwin_aarch64"], "did you mean darwin_arm64?"),
    ],
)
def test_wrong_guess_is_a_usage_error(project: Project, arguments: list[str], meant: str) -> None:
    before = project.lock_file.read_text()
    result = project.lockwarden.run(*arguments, folder=project.directory, expected=2)
    assert meant in result.err
    assert "terraform init" not in result.out + result.err
    assert project.lock_file.read_text() == before


def test_unusual_platform_that_a_release_has_is_locked(project: Project, key_maker) -> None:
    key = make_key(key_maker, "publisher")
    release = project.releases["odd"] = make_release(
        key_maker, key, ADDRESS, "1.0.0", platforms=[LINUX, "linux_aarch64"]
    )
    project.publish("odd")
    project.lock_file.write_text(project.render("odd", platforms=[LINUX]))
    project.run("lock", "--platform=linux_aarch64")
    assert str(release.packages["linux_aarch64"].h1) in project.lock_file.read_text()


def test_directory_named_upgrade_needs_a_path(two_roots: Team) -> None:
    two_roots.git("mv", "dev", "upgrade")
    assert "Passed" in two_roots.run("./upgrade").out
    assert "Passed" not in two_roots.run("upgrade", expected=2).out
    assert two_roots.git("diff", "--name-only") == ""
    assert "Upgraded 2 lock files" in two_roots.run("upgrade", "acme/widget").out


@pytest.mark.parametrize(
    ("words", "expected"),
    [("upgrade ac", "acme/widget"), ("fix --upgrade wi", "widget"), ("explain disow", "disowned")],
)
def test_completion(project: Project, words: str, expected: str) -> None:
    project.write({f"evil/{LOCK_FILE}": 'provider "registry.terraform.io/acme/$(id)" {}\n'})
    request = {"COMP_WORDS": f"lockwarden {words}", "COMP_CWORD": str(len(words.split()))}
    result = project.lockwarden.run_subprocess(
        folder=project.directory, _LOCKWARDEN_COMPLETE="bash_complete", **request
    )
    assert result.out.split() == [f"plain,{expected}"]


@pytest.mark.parametrize("command", [("upgrade", "widget"), ("lock", "--platform=windows_amd64")])
def test_files_are_named_if_the_report_cannot_be_printed(
    project: Project, command: tuple[str, ...], monkeypatch
) -> None:
    def fail_on_stdout(stream, text: str) -> None:
        if stream is sys.stdout:
            raise OSError(errno.ENOSPC, "No space left on device")
        stream.write(text)

    project.publish("old", "new")
    project.lock_file.write_text(project.render("old"))
    monkeypatch.setattr("lockwarden.cli.shared.output._write", fail_on_stdout)
    assert project.lock_file.name not in project.run(*command, "--dry-run", expected=2).err
    assert project.lock_file.name in project.run(*command, expected=2).err
    assert project.lock_file.read_text() != project.render("old")
