"""The hints of everyday jobs name a step that finishes the job, and put the safe step first."""

import re

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, list_hashes, render_configuration, render_entry
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, configure
from end_to_end.support.registries.incidents import POLICY, deny_versions, pin
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    LOCKED,
    PLANTED_H1,
    REMOTE_MODULE,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.project_merges import start_merge
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

ROTATED = "newest, other key"
BACKEND = 'terraform {\n  backend "local" {}\n}\n'


def find_hint(output: str, code: str) -> str:
    return list_hints(output.partition(f"[{code}]")[2])[0]


def list_takes(hint: str) -> list[str]:
    return re.findall(r"--take ([^` ]+)", hint)


class TestConflict:
    @pytest.fixture
    def merging(self, project: Project) -> Project:
        project.publish("new", "newest")
        ours, theirs = ({LOCK_FILE: project.render(name)} for name in ("new", "newest"))
        start_merge(project, base={}, ours=ours, theirs=theirs)
        return project

    def test_command_in_the_hint_resolves_it(self, merging: Project) -> None:
        (command,) = list_commands(merging.check(expected=2).err, "resolve")
        merging.run(*command)
        assert merging.lock_file.read_text() == merging.render("newest")

    def test_preview_ends_by_saying_that_it_wrote_nothing(self, merging: Project) -> None:
        last_line = merging.run("resolve", "--platform=auto").out.splitlines()[-1]
        assert last_line.startswith("Nothing was written")
        assert "`--write`" in last_line
        assert "Nothing was written" not in merging.run("resolve", "--platform=auto", "--write").out


class TestRefusedMerge:
    def refuse(self, project: Project, policy: str, *, ours: str, theirs: str, constraint: str = "") -> str:
        """Merge a branch that has the constraint, and return the hint of the refusal."""
        their_files = {LOCK_FILE: theirs, "main.tf": require_widget(constraint)}
        start_merge(project, base={POLICY: policy}, ours={LOCK_FILE: ours}, theirs=their_files)
        output = project.run("resolve", "--platform=auto", expected=1).out
        assert output.splitlines()[-1] == "Nothing was written."
        return find_hint(output, "fix-refused")

    def test_pin_waits_for_a_readable_file_and_the_named_version_works(self, project: Project) -> None:
        project.publish("new", ROTATED)
        policy = pin(project.releases["new"])
        hint = self.refuse(project, policy, ours=project.render("new"), theirs=project.render(ROTATED))
        assert hint.index("--take ") < hint.index("`lockwarden pin ")
        assert list_takes(hint) == [f"{ADDRESS}=1.1.0"]
        project.run("resolve", "--platform=auto", "--write", "--take", *list_takes(hint))
        assert project.lock_file.read_text() == project.render("new")

    @pytest.mark.parametrize(
        ("constraint", "denied", "extra"),
        [(">= 2.0", "", ()), (">= 3.0", "", ()), ("", "1.1.0", ()), ("", "", (PLANTED_H1,))],
        ids=["excluded", "both excluded", "denied", "planted hash"],
    )
    def test_unusable_version_is_not_named(
        self, project: Project, constraint: str, denied: str, extra: tuple[str, ...]
    ) -> None:
        project.publish("new", "newest")
        policy = deny_versions("2.0.0")
        if denied:
            policy += deny_versions(denied)
        ours = project.render("new", *extra, platforms=project.releases["new"].packages)
        hint = self.refuse(project, policy, ours=ours, theirs=project.render("newest"), constraint=constraint)
        assert "--take" not in hint
        # No other command can read the file until the markers are gone.
        assert "editor" in hint.partition("`lockwarden ")[0]

    def test_version_that_the_merged_policy_denies_is_not_named(self, project: Project) -> None:
        project.publish("new", ROTATED)
        policy = pin(project.releases["new"])
        theirs = {LOCK_FILE: project.render(ROTATED), POLICY: policy + deny_versions("1.1.0")}
        start_merge(project, base={POLICY: policy}, ours={LOCK_FILE: project.render("new")}, theirs=theirs)
        assert "--take" not in find_hint(project.run("resolve", "--platform=auto", expected=1).out, "fix-refused")

    def test_each_root_gets_a_command_for_its_own_versions(self, project: Project) -> None:
        project.publish("old", "new", "newest")
        ours = {f"dev/{LOCK_FILE}": project.render("new"), f"prod/{LOCK_FILE}": project.render("old")}
        theirs = dict.fromkeys(ours, project.render("newest"))
        base = {POLICY: deny_versions("2.0.0"), "dev/main.tf": require_widget(), "prod/main.tf": require_widget()}
        start_merge(project, base=base | dict.fromkeys(ours, ""), ours=ours, theirs=theirs)
        output = project.run("resolve", "--platform=auto", "dev", "prod", expected=1).out
        report = project.run("resolve", "--platform=auto", "dev", "prod", "--format=json", expected=1).out
        assert list_commands(report, "resolve") == list_commands(output, "resolve")
        for command in list_commands(output, "resolve"):
            project.run(*command)
        assert (project.read_lock("dev"), project.read_lock("prod")) == (project.render("new"), project.render("old"))

    @pytest.mark.parametrize("on_mirror", ["new", "new, rebuilt"])
    def test_origin_is_advised_only_for_hashes_that_the_mirror_has(self, project: Project, on_mirror: str) -> None:
        """Any other hashes may belong to a stranger's release under an in-house provider's name."""
        configure(project, NETWORK_MIRROR)
        project.publish("old", "new", mirrored=["old", on_mirror])
        ours, theirs = ({LOCK_FILE: project.render(name)} for name in ("old", "new"))
        policy = pin(project.releases["new"]) + render_rule("sources", "with_origin = false")
        start_merge(project, base={POLICY: policy, LOCK_FILE: ""}, ours=ours, theirs=theirs)
        output = project.lockwarden.run("resolve", "--write", folder=project.directory, expected=3).out
        is_same_release = on_mirror == "new"
        assert ("--with-origin" in find_hint(output, "fix-incomplete")) is is_same_release
        if is_same_release:
            project.lockwarden.run("resolve", "--write", "--with-origin", folder=project.directory, expected=0)
            assert '"1.1.0"' in project.lock_file.read_text()

    def test_missing_version_is_added_to_the_mirror_before_the_older_one_is_kept(self, project: Project) -> None:
        configure(project, NETWORK_MIRROR)
        project.publish("new", "newest", mirrored=["new"])
        ours, theirs = ({LOCK_FILE: drop_zh(project.render(name))} for name in ("newest", "new"))
        start_merge(project, base={}, ours=ours, theirs=theirs)
        output = project.lockwarden.run("resolve", "--write", folder=project.directory, expected=3).out
        hint = find_hint(output, "fix-incomplete")
        assert hint.index("mirror") < hint.index("in-house") < hint.index("older") < hint.index("--take")
        assert "--with-origin" not in hint

        project.publish("new", "newest", mirrored=["new", "newest"])
        project.lockwarden.run("resolve", "--write", folder=project.directory, expected=0)
        assert '"2.0.0"' in project.lock_file.read_text()

    @pytest.mark.parametrize("choices", [("acme/gadget=ours", "acme/widget=theirs"), ("ours", "acme/widget=higher")])
    def test_command_repeats_the_choices_for_other_providers(self, project: Project, choices) -> None:
        project.publish("new", "newest", "old gadget", "new gadget")
        gadgets = (project.releases[name] for name in ("old gadget", "new gadget"))
        old_gadget, new_gadget = (render_entry(gadget, list_hashes(gadget, LOCKED)) for gadget in gadgets)
        configuration = render_configuration({"acme/widget": "", "acme/gadget": ""})
        ours, theirs = project.render("new") + old_gadget, project.render("newest") + new_gadget
        base = {POLICY: deny_versions("2.0.0"), "main.tf": configuration}
        start_merge(project, base=base, ours={LOCK_FILE: ours}, theirs={LOCK_FILE: theirs})
        takes = (f"--take={choice}" for choice in choices)
        (command,) = list_commands(project.run("resolve", "--platform=auto", *takes, expected=1).out, "resolve")
        project.run(*command)
        versions = r'version *= "(.*)"'
        assert sorted(re.findall(versions, project.lock_file.read_text())) == sorted(re.findall(versions, ours))

    def test_other_version_is_named_after_a_refused_choice(self, project: Project) -> None:
        project.publish("new", "newest")
        self.refuse(project, deny_versions("2.0.0"), ours=project.render("new"), theirs=project.render("newest"))
        output = project.run("resolve", "--platform=auto", "--take=theirs", expected=1).out
        assert list_takes(find_hint(output, "fix-refused")) == ["theirs", f"{ADDRESS}=1.1.0"]


class TestNewPublisher:
    @pytest.mark.parametrize("command", ["check", "fix", "lock"])
    @pytest.mark.parametrize(("allowed", "is_lookalike"), [("hashicorp", False), ("acrne", True)])
    def test_way_in_is_named_except_for_a_lookalike(
        self, project: Project, command: str, allowed: str, is_lookalike: bool
    ) -> None:
        rule = render_rule(
            "require", f'namespaces = ["{allowed}"]', 'platforms = ["windows_amd64"]', 'schemes = ["h1"]'
        )
        project.write({POLICY: rule})
        output = project.run(command, expected=1).out
        assert ("pins its signing key" in find_hint(output, "namespace-not-allowed")) is not is_lookalike
        assert ("typosquatting" in output) is is_lookalike
        assert "change the policy" not in output

    def test_withheld_hash_of_a_lookalike_is_not_told_to_change_the_policy(self, project: Project) -> None:
        project.lock_file.write_text(project.render("old", platforms=[LINUX]))
        project.write({POLICY: render_rule("require", 'namespaces = ["acrne"]')})
        output = project.run("lock", "--platform", DARWIN, "-v", expected=1).out
        assert "change the policy" not in output

    def test_refusal_of_a_new_entry_has_the_way_in(self, project: Project) -> None:
        project.lock_file.unlink()
        project.write({POLICY: render_rule("require", 'namespaces = ["hashicorp"]')})
        output = project.run("fix", "--client=terraform", expected=1).out
        assert "pins its signing key" in find_hint(output, "fix-refused")


class TestUpgradeArguments:
    @pytest.mark.parametrize("version", ["1.1.0", "v1.1.0", "1.1"])
    def test_separate_version(self, project: Project, version: str) -> None:
        (hint,) = list_hints(project.run("upgrade", "acme/widget", version, expected=2).err)
        project.run("upgrade", re.findall(r"`([^`]*)`", hint)[-1])
        assert project.lock_file.read_text() == project.render("new")

    def test_directory_without_a_provider(self, project: Project) -> None:
        project.write({"envs/dev/main.tf": require_widget(), f"envs/dev/{LOCK_FILE}": project.render("old")})
        error = project.run("upgrade", "envs/dev", expected=2).err
        assert "`--all`" in error
        (command,) = list_commands(error)
        assert command == ["upgrade", "PROVIDER", "envs/dev"]
        project.run("upgrade", "widget", "envs/dev")
        assert (project.read_lock("."), project.read_lock("envs/dev")) == (project.render("old"), project.render("new"))

    def test_directory_before_a_provider_is_not_told_to_upgrade_all(self, project: Project) -> None:
        project.write({"dev/main.tf": require_widget()})
        (hint,) = list_hints(project.run("upgrade", "dev", "acme/widget", expected=2).err)
        assert "--all" not in hint
        assert ADDRESS in hint

    @pytest.mark.parametrize("name", ["acme/gadget", "1password"])
    def test_unknown_provider_still_gets_the_choices(self, project: Project, name: str) -> None:
        assert list_hints(project.run("upgrade", name, expected=2).err) == [f"choose one of: {ADDRESS}"]

    def test_name_of_two_providers_gets_both_choices(self, project: Project) -> None:
        namesake = ADDRESS.replace("/acme/", "/other/")
        lock = project.render("old")
        project.write({LOCK_FILE: lock + "\n" + lock.replace(ADDRESS, namesake)})
        hints = list_hints(project.run("upgrade", "widget", expected=2).err)
        assert hints == [f"choose one of: {ADDRESS}, {namesake}"]


def test_upgrade_names_the_moved_lock_files_without_a_configuration(project: Project) -> None:
    (project.directory / "main.tf").unlink()
    project.lock_file.unlink()
    project.write({f"moved/{LOCK_FILE}": project.render("old"), f"current/{LOCK_FILE}": project.render("new")})
    project.commit()
    report = project.run("upgrade", "widget", "-r", "--dry-run", "--format=json").report
    noted = [file["path"] for file in report["lock_files"] if file["problems"]]
    assert noted == [f"moved/{LOCK_FILE}"]
    assert "No configuration was found for 1 lock file (moved)" in project.run("upgrade", "widget", "-r").out


def test_hook_does_not_name_an_option_that_the_user_never_typed(project: Project) -> None:
    project.publish("old", "new", "old gadget")
    gadget = project.releases["old gadget"]
    unchanged = render_entry(gadget, list_hashes(gadget, LOCKED))
    configuration = render_configuration({"acme/widget": "", "acme/gadget": ""})
    project.write({"main.tf": configuration, LOCK_FILE: project.render("old") + unchanged})
    project.commit()
    project.write({LOCK_FILE: project.render("new", PLANTED_H1) + unchanged})
    git(project.directory, "add", ".")
    from_hook = project.check("--names-follow", "--base=HEAD", "--", LOCK_FILE, expected=1).out
    assert "1 unchanged provider skipped, not verified." in from_hook
    assert "(`--changed-only`)" in project.check("--changed-only", "--base=HEAD", expected=1).out


@pytest.mark.parametrize(("arguments", "expected"), [(["-r"], 0), (["dev"], 2)])
def test_deleted_lock_file_is_restored_before_it_is_created(
    project: Project, arguments: list[str], expected: int
) -> None:
    project.write({"dev/main.tf": require_widget() + BACKEND})
    result = project.check(*arguments, expected=expected)
    (hint,) = list_hints(result.out + result.err)
    assert hint.index("restore it from Git") < hint.index("`lockwarden fix")


def test_changed_module_gets_the_option_for_untrusted_changes_first(project: Project) -> None:
    project.commit()
    project.require("", REMOTE_MODULE)
    output = project.check("--base=HEAD", "--no-modules").out
    hint = find_hint(output, "module-change-unchecked")
    assert re.findall(r"--fetch[\w-]+", hint) == re.findall(r"--fetch[\w-]+", output)
    assert re.findall(r"--fetch[\w-]+", hint) == ["--fetch-known-modules", "--fetch-modules"]


@pytest.mark.parametrize("is_denied", [True, False])
def test_no_hint_advises_apply_for_a_denied_provider_without_a_warning(project: Project, is_denied: bool) -> None:
    project.write({"main.tf": BACKEND})
    if is_denied:
        project.write({POLICY: render_rule("deny", 'reason = "malicious"')})
    output = project.check(expected=int(is_denied)).out
    assert "provider-not-required" in list_codes(output)
    assert {"`state rm`" in hint for hint in list_hints(output) if "`apply`" in hint} == {is_denied}
