"""A command that is pasted from a report into a shell repairs its finding, and writes no other root."""

import html
import json
import re
import shlex
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from builders.ci_reports import read_annotations, read_code_quality
from builders.versioned_releases import LOCK_FILE, render_configuration
from end_to_end.support.modules.module_checks import HEADER as MODULE_LOCK_HEADER
from end_to_end.support.modules.module_checks import LOCK as MODULE_LOCK
from end_to_end.support.modules.module_checks import OCI, Repository, Sources, install_modules
from end_to_end.support.modules.module_packages import call
from end_to_end.support.repositories.checkouts import run_shell
from end_to_end.support.repositories.fix_project import PLANTED_ZH, list_codes, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, MAIN, POLICY, Team
from markdown_it import MarkdownIt
from servers.warm import install_forked_command

CHANGE = ("check", "-r", "--affected-only", f"--base={MAIN}")
STALE = "envs/stale"
HOSTILE_NAMES = ("two words", 'it\'s "quoted"', "$(touch pwned)", "--prune", "100%0A{a}&<b>")


def read_markdown(text):
    spans = re.findall(r"<code>(.*?)</code>", MarkdownIt().render(text))
    return [f"`{html.unescape(span)}`" for span in spans]


def read_sarif(text):
    messages = (result["message"]["text"] for result in json.loads(text)["runs"][0]["results"])
    return [message.format() for message in messages]


READERS = {
    "text": lambda text: [text],
    "markdown": read_markdown,
    "github": lambda text: [entry.message for entry in read_annotations(text)],
    "gitlab": lambda text: [entry.message for entry in read_code_quality(text)],
    "sarif": read_sarif,
    "junit": lambda text: list(ET.fromstring(text).itertext()),
}
"""Each returns the texts that a reader of the format sees."""


def find_commands(texts):
    pattern = r"`(lockwarden (?:fix|lock|upgrade|modules --lock)\b[^`]*)`"
    return list(dict.fromkeys(command for text in texts for command in re.findall(pattern, text)))


def read_advice(team, arguments=CHANGE):
    """Return the texts of each format."""
    files = {name: team.project.directory.parent / f"report.{name}" for name in READERS}
    team.run(*arguments, *(f"--report={name}:{file}" for name, file in files.items()), expected=None)
    return {name: READERS[name](file.read_text()) for name, file in files.items()}


def start(project, roots, files=None):
    """The stale root would move to 1.1.0 and lose an entry if a command reached it."""
    project.publish("old", "new", "old gadget")
    team = Team.create(project, **dict.fromkeys(roots, "old"))
    gadget = project.render("old gadget").partition("\n\n")[2]
    stale = {
        f"{STALE}/main.tf": require_widget("1.1.0") + BACKEND,
        f"{STALE}/{LOCK_FILE}": project.render("old") + gadget,
    }
    team.merge(stale | (files or {}))
    return team


def name_roots(count):
    return [f"envs/r{number:03}" for number in range(count)]


def assert_every_format_repairs(team, roots):
    team.git("add", "--all")
    advice = {**read_advice(team), "hook": [team.run_hook(expected=None).out]}
    formats_by_commands = {}
    for name, texts in advice.items():
        formats_by_commands.setdefault(tuple(find_commands(texts)), []).append(name)

    programs = install_forked_command(team.project.directory.with_name("programs"))
    for commands, formats in formats_by_commands.items():
        assert commands, formats
        run_shell(team, "\n".join((f"PATH={shlex.quote(str(programs))}:$PATH", *commands)))
        written = team.git("ls-files", "-z", "--modified", "--others").strip("\0").split("\0")
        assert sorted(written) == sorted(f"{root}/{LOCK_FILE}" for root in roots), formats
        assert list_codes(team.run(*CHANGE).out) == [], formats
        team.git("checkout", "--", ".")
        team.git("clean", "-fdq")


def plant_hash(team, root):
    team.lock(root, "old", PLANTED_ZH)


def require_new_version(team, root):
    team.project.write({f"{root}/main.tf": require_widget("1.1.0") + BACKEND})


def add_unused_entry(team, root):
    gadget = team.project.render("old gadget").partition("\n\n")[2]
    team.project.write({f"{root}/{LOCK_FILE}": team.project.render("old") + "\n" + gadget})


@pytest.mark.each_once
@pytest.mark.parametrize("count", [1, 4])
@pytest.mark.parametrize("edit", [plant_hash, require_new_version, add_unused_entry])
def test_command_repairs_only_the_affected_roots(project, edit, count):
    roots = name_roots(count)
    team = start(project, roots)
    for root in roots:
        edit(team, root)
    assert_every_format_repairs(team, roots)


@pytest.mark.parametrize("count", [1, 4])
def test_terragrunt_units_that_share_a_module(project, count):
    units = name_roots(count)
    files = {"modules/app/main.tf": require_widget()}
    for unit in units:
        files[f"{unit}/terragrunt.hcl"] = 'terraform {\n  source = "../../modules/app"\n}\n'
        files[f"{unit}/{LOCK_FILE}"] = project.render("old")
    team = start(project, [], files)
    project.write({"modules/app/main.tf": require_widget("1.1.0")})
    assert_every_format_repairs(team, units)


def test_directory_names_stay_paths(project):
    team = start(project, HOSTILE_NAMES)
    for root in HOSTILE_NAMES:
        require_new_version(team, root)
    assert_every_format_repairs(team, HOSTILE_NAMES)


def start_with_shared_module(project, roots, files=None):
    calls = {f"{root}/call.tf": 'module "shared" {\n  source = "../../shared"\n}\n' for root in roots}
    team = start(project, roots, {"shared/main.tf": "", **calls, **(files or {})})
    project.write({"shared/main.tf": render_configuration({"acme/gadget": ""})})
    return team


def test_shared_module_has_one_command_for_all_its_roots(project):
    roots = name_roots(5)
    advice = read_advice(start_with_shared_module(project, roots))
    for name, texts in advice.items():
        assert find_commands(texts) == [f"lockwarden fix {' '.join(roots)}"], name


def test_long_command_searches_and_says_so_in_every_format(project):
    advice = read_advice(start_with_shared_module(project, name_roots(90)))
    for name, texts in advice.items():
        assert find_commands(texts) == ["lockwarden fix -r envs"], name
        assert any("`-r`" in text for text in texts), name


def test_command_just_below_the_limit_is_whole_in_every_format(project):
    roots = name_roots(80)
    advice = read_advice(start_with_shared_module(project, roots))
    for name, texts in advice.items():
        assert find_commands(texts) == [f"lockwarden fix {' '.join(roots)}"], name


def test_check_without_a_base_keeps_its_short_command(project):
    team = start(project, name_roots(4))
    for root in name_roots(4):
        require_new_version(team, root)
    commands = find_commands(read_advice(team, ("check", "-r"))["text"])
    assert "lockwarden fix -r envs" in commands


def test_errors_that_share_a_remedy_each_have_a_command_in_their_annotation(project):
    team = start(project, ["envs/a", "envs/b"])
    require_new_version(team, "envs/a")
    project.write({"envs/b/main.tf": require_widget("> 1.0.0") + BACKEND})
    for message in read_advice(team)["github"]:
        (command,) = find_commands([message])
        assert "envs/" in command


def test_fix_hook_names_each_root(project):
    roots = name_roots(4)
    team = start(project, roots)
    for root in roots:
        add_unused_entry(team, root)
    team.git("add", "--all")
    output = team.run("fix", "--names-follow", "--", *(f"{root}/{LOCK_FILE}" for root in roots), expected=None).out
    assert find_commands([output]) == [f"lockwarden fix --prune {' '.join(roots)}"]


def test_command_that_is_given_its_roots_names_them_again(project):
    roots = name_roots(4)
    team = start(project, roots)
    for root in roots:
        add_unused_entry(team, root)
    assert find_commands([team.run("fix", *roots, expected=None).out]) == [f"lockwarden fix --prune {' '.join(roots)}"]


def test_new_root_at_the_top_does_not_search_the_other_roots(project):
    team = start(project, [])
    project.write({"main.tf": require_widget() + BACKEND})
    team.git("add", "--all")
    commands = {command for texts in read_advice(team).values() for command in find_commands(texts)}
    run_shell(team, "\n".join(commands))
    assert team.git("ls-files", "--modified", "--others").split() == [LOCK_FILE]


def test_new_root_shares_the_command_of_the_other_roots(project):
    team = start(project, ["envs/a"])
    project.write({"main.tf": require_widget() + BACKEND})
    commands = find_commands([team.run("check", "--no-base", expected=1).out])
    assert f"lockwarden fix . {STALE}" in commands
    assert "lockwarden fix" not in commands


def test_options_of_a_check_in_a_subdirectory_work_at_the_top(project):
    team = start(project, ["envs/a"], {"envs/ci.hcl": ""})
    project.copy_package("old", project.directory.parent / "mirror")
    plant_hash(team, "envs/a")
    options = ("--policy=ci.hcl", "--source=direct", "--source=../../mirror", "--format=gitlab")
    report = project.lockwarden.run(*CHANGE, *options, folder=project.directory / "envs", expected=1).out
    commands = find_commands(READERS["gitlab"](report))
    assert commands[0] == "lockwarden fix --policy envs/ci.hcl --source direct --source ../mirror envs/a"
    run_shell(team, commands[0])
    assert PLANTED_ZH not in project.read_lock("envs/a")


def test_gitlab_has_one_entry_for_each_roots_changed_key_and_keeps_a_planted_hash(project):
    project.publish("old", "new, other key")
    team = Team.create(project, dev="old", prod="old")
    team.merge({POLICY: team.render_pins("old")})
    team.lock("dev", "new, other key")
    team.lock("prod", "new, other key", PLANTED_ZH)

    entries = read_code_quality(team.run(*CHANGE, "--format=gitlab", expected=1).out)

    found = sorted((str(Path(entry.file).parent), entry.code) for entry in entries)
    assert found == [("dev", "key-changed"), ("prod", "key-changed"), ("prod", "unexplained")]


def test_many_stale_roots_do_not_widen_the_command_of_another_finding(project):
    team = start_with_shared_module(project, name_roots(90))
    project.write({"envs/planted/main.tf": require_widget() + BACKEND})
    plant_hash(team, "envs/planted")
    for name, texts in read_advice(team).items():
        assert "lockwarden fix envs/planted" in find_commands(texts), name


UPGRADE = "lockwarden upgrade acme/widget=1.1.0 --edit-constraints"


def start_with_denied_pin(project, callers):
    """The callers share the pin in a module. The root `own` has the same pin in its own file."""
    project.publish("old", "new")
    team = Team.create(project, **dict.fromkeys([*callers, "own"], "old"))
    files = {f"{root}/call.tf": call("shared", "../../shared") for root in callers}
    files["shared/main.tf"] = require_widget("1.0.0")
    files["own/main.tf"] = require_widget("1.0.0") + BACKEND
    files[POLICY] = render_rule("deny", 'versions = "= 1.0.0"', 'reason = "broken"')
    team.merge(files)
    return team


def test_upgrade_of_a_shared_pin_names_all_its_roots(project):
    team = start_with_denied_pin(project, ["envs/a", "envs/b"])
    advice = read_advice(team, ("check", "-r", f"--base={MAIN}"))
    expected = {f"{UPGRADE} envs/a envs/b", f"{UPGRADE} own"}
    for name in ("gitlab", "sarif", "junit"):
        assert {command for command in find_commands(advice[name]) if "upgrade" in command} == expected, name
    run_shell(team, "\n".join(expected))
    team.run("check", "-r", expected=0)


def test_upgrade_of_a_symlinked_pin_names_all_its_roots(project):
    team = start_with_denied_pin(project, ["envs/a", "envs/b"])
    for root in ("envs/a", "envs/b"):
        (project.directory / root / "call.tf").unlink()
        (project.directory / root / "versions.tf").symlink_to("../../shared/main.tf")
        project.write({f"{root}/main.tf": BACKEND})
    team.merge({})
    advice = read_advice(team, ("check", "-r", "envs"))
    assert {tuple(find_commands(texts)) for texts in advice.values()} == {(f"{UPGRADE} envs/a envs/b",)}
    run_shell(team, f"{UPGRADE} envs/a envs/b")
    team.run("check", "-r", "envs")


@pytest.mark.parametrize("name", ["github", "gitlab", "sarif"])
def test_command_from_a_subdirectory_names_every_root_from_the_top(project, name):
    start_with_denied_pin(project, ["envs/a", "envs/b"])
    report = project.lockwarden.run("check", "a", f"--format={name}", folder=project.directory / "envs").out
    assert find_commands(READERS[name](report)) == [f"{UPGRADE} envs/a envs/b"]


def test_warning_about_a_shared_pin_names_all_its_roots(project):
    team = start_with_denied_pin(project, ["envs/a", "envs/b"])
    project.publish("old, darwin only", "new")
    project.write({POLICY: ""})
    for root in ("envs/a", "envs/b"):
        project.write({f"{root}/{LOCK_FILE}": project.render("old, darwin only", platforms=["darwin_arm64"])})
    project.write({"envs/current/main.tf": require_widget("") + BACKEND})
    team.lock("envs/current", "new")
    report = team.run("check", "-r", "envs", "--format=gitlab").out
    (command,) = find_commands(READERS["gitlab"](report))
    assert command.endswith(" envs/a envs/b")


def test_upgrade_that_is_too_long_for_a_report_leads_to_the_whole_command(project):
    roots = [root + "x" * 200 for root in name_roots(5)]
    team = start_with_denied_pin(project, roots)
    command = f"{UPGRADE} {roots[-1]}"
    commands = find_commands(read_advice(team, ("check", "-r"))["gitlab"])
    assert commands == [f"{UPGRADE} {root}" for root in (*roots, "own")]
    # The other roots are left out too if the check has not selected them.
    assert find_commands(read_advice(team, ("check", roots[-1]))["gitlab"]) == [command]

    refusal = team.run(*command.split()[1:], expected=1).out
    assert not team.git("status", "--porcelain")
    run_shell(team, find_commands([refusal])[0])
    team.run("check", *roots, expected=0)


def test_only_an_absolute_path_inside_the_checkout_becomes_relative(project):
    team = start(project, ["envs/a"], {"ci.hcl": ""})
    mirror = project.directory.parent / "mirror"
    project.copy_package("old", mirror)
    plant_hash(team, "envs/a")
    policy = project.directory.resolve() / "ci.hcl"
    options = f"--policy={policy}", "--source=direct", f"--source={mirror}"
    advice = read_advice(team, (*CHANGE, *options, str(project.directory.resolve())))
    expected = ["--policy", "ci.hcl", "--source", "direct", "--source", str(mirror), "envs/a"]
    for name in ("github", "gitlab", "sarif", "junit"):
        command = find_commands(advice[name])[0]
        assert shlex.split(command) == ["lockwarden", "fix", *expected], name


def test_every_format_has_one_command_which_writes_nothing_without_the_runners_policy(project):
    team = start(project, ["envs/a"])
    require_new_version(team, "envs/a")
    team.git("add", "--all")
    policy = project.directory.parent / "runner.hcl"
    policy.write_text("")
    advice = read_advice(team, (*CHANGE, f"--policy={policy}"))
    policy.unlink()

    ((command,),) = {tuple(find_commands(texts)) for texts in advice.values()}
    team.run(*shlex.split(command)[1:], expected=2)
    assert not team.git("diff", "--name-only")


def test_command_for_a_new_ban_keeps_the_policy_that_has_it(project):
    team = start(project, ["envs/a"], {"envs/new/main.tf": require_widget("") + BACKEND, "ci/policy.hcl": ""})
    project.write({"ci/policy.hcl": render_rule("deny", 'versions = "= 1.1.0"', 'reason = "broken"')})
    command = "lockwarden fix --policy ci/policy.hcl envs/new"
    advice = read_advice(team, (*CHANGE, "--policy=ci/policy.hcl"))
    assert {name: find_commands(texts) for name, texts in advice.items()} == {name: [command] for name in READERS}

    arguments = (*CHANGE, "--policy=../ci/policy.hcl", "--format=gitlab")
    from_subdirectory = project.lockwarden.run(*arguments, folder=project.directory / "envs").out
    assert find_commands(READERS["gitlab"](from_subdirectory)) == [command]

    run_shell(team, command)
    assert re.findall(r'version += "(.*)"', project.read_lock("envs/new")) == ["1.0.0"]


def test_command_with_a_hidden_token_is_rejected_as_it_is(project):
    token = "Zk3Qx9Lm7Tr2Vb8Wn4Hs"
    team = start(project, ["envs/a"])
    require_new_version(team, "envs/a")
    advice = read_advice(team, (*CHANGE, "--source=direct", f"--source=https://mirror.example.test/{token}/"))
    before = project.read_lock("envs/a")
    for name in READERS:
        assert token not in "".join(advice[name]), name
        team.run(*find_commands(advice[name])[0].split()[1:], expected=2)
    assert project.read_lock("envs/a") == before


@pytest.mark.parametrize(("upstream", "is_locked"), [(b"# reviewed", True), (b"# changed", False)])
def test_module_command_sees_the_reviewed_copy_in_another_root(project, https_server, tmp_path, upstream, is_locked):
    source = f"{OCI}?tag=1.0.0"
    files = {MODULE_LOCK: MODULE_LOCK_HEADER, ".gitignore": ".terraform/\n", "envs/b/call.tf": call("vpc", source)}
    team = start(project, ["envs/a", "envs/b"], files)
    install_modules(project.directory / "envs/b", {"vpc": source}, {"vpc": {"main.tf": "# reviewed"}})
    Sources(server=https_server, git=Repository(tmp_path / "vpc.git")).push({"main.tf": upstream})
    project.write({"envs/a/call.tf": call("vpc", source)})

    advice = read_advice(team, (*CHANGE, "--modules"))
    (command,) = {find_commands(texts)[0] for texts in advice.values()}
    team.run(*command.split()[1:], expected=None)
    assert (source in (project.directory / MODULE_LOCK).read_text()) is is_locked


def test_only_a_plain_fix_also_names_the_roots_of_other_findings(project):
    team = start(project, ["envs/a", "envs/b"])
    plant_hash(team, "envs/a")
    require_new_version(team, "envs/b")
    add_unused_entry(team, "envs/b")
    commands = set(find_commands(read_advice(team)["text"]))
    assert commands == {"lockwarden fix envs/a envs/b", "lockwarden fix --prune envs/b"}
