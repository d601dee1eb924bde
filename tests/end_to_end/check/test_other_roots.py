"""Where the evidence about a release comes from, what it costs, and what the reports say about it."""

from dataclasses import replace
from unittest.mock import patch

import pytest
from builders.conflicts import conflict_markers
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS, WINDOWS, render_header
from end_to_end.support.commands.write_gate import COMMANDS, DEV, PROD, REPLACED, prepare
from end_to_end.support.mirrors.mirror_settings import MIRROR, TRUSTED_MIRROR
from end_to_end.support.registries.incidents import POLICY, pin
from end_to_end.support.registries.outages import publish_without_windows_package
from end_to_end.support.repositories.fix_project import (
    PLANTED_H1,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    require_widget,
)
from end_to_end.support.tui.tui_state import audit_in_tui_state
from fakes.driver import Driver, drive
from fakes.git_commands import git

from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import GitError
from lockwarden.tui.app import LockwardenApp

pytestmark = pytest.mark.for_coverage

lock, upgrade = COMMANDS["lock"], COMMANDS["upgrade"]
UNKNOWN, ADDED = "replacement-unknown", "replacement-added"
LISTING = "lockwarden.core.workspace.lock_records.list_tracked_files"
REFUSED, WITHHELD = {"fix-refused"}, {"hashes-withheld", "install-fails"}


def assert_refused(result, codes):
    """Every refusal has these codes, so the report must also name the lock file that has the evidence."""
    assert (result.code, set(list_codes(result.out))) == (1, codes)
    assert DEV in result.out


@pytest.mark.parametrize("command", COMMANDS)
def test_refusal_names_the_lock_file_and_ends_when_that_root_accepts(project: Project, command: str) -> None:
    roots = prepare(project, "replaced")
    before = project.read_lock("prod")
    assert_refused(COMMANDS[command](roots), {"lock": WITHHELD}.get(command, REFUSED))
    project.write({DEV: project.render(REPLACED), PROD: before})
    assert COMMANDS[command](roots).code == 0
    assert roots.accepts_linux


@pytest.mark.parametrize("content", [None, "<<<<<<<"])
def test_deleted_hashes_count_until_the_deletion_is_committed(project: Project, content: str | None) -> None:
    roots = prepare(project, "replaced")
    (project.directory / DEV).unlink()
    if content is not None:
        project.write({DEV: content})
    assert f"{DEV} at HEAD" in upgrade(roots).out
    assert not roots.accepts_linux
    project.commit()
    assert upgrade(roots).code == 0


def test_history_shows_a_replacement_that_was_locked_beside_the_original(project: Project) -> None:
    roots = prepare(project, "replaced")
    project.write({DEV: project.render("new", *roots.served.packages[LINUX].hashes)})
    project.commit()
    assert_refused(upgrade(roots), REFUSED)


@pytest.mark.parametrize("version", ["1.0.0", "1.2.0"])
def test_edited_copy_of_the_entry_does_not_explain_it_away(project: Project, version: str) -> None:
    roots = prepare(project, "agrees")
    project.write({f"sandbox/{LOCK_FILE}": project.read_lock("dev").replace("1.1.0", version)})
    project.commit()
    project.publish("old", "new, rebuilt")
    assert_refused(upgrade(roots), REFUSED)


@pytest.mark.parametrize("case", ["edited version", "leftover h1"])
def test_history_explains_the_hashes_of_a_withdrawn_version(project: Project, case: str) -> None:
    roots = prepare(project, case, "h1")
    project.publish("new")
    project.write({PROD: project.render("old")})
    project.commit()
    assert lock(roots).code == 0


@pytest.mark.parametrize(("namespace", "code"), [("hashicorp", 0), ("acme", 1)])
def test_edited_registry_explains_only_what_opentofu_builds_itself(project: Project, namespace: str, code: int) -> None:
    roots = prepare(project, "agrees")
    project.write({DEV: project.render("new, rebuilt").replace("terraform.io/acme", f"opentofu.org/{namespace}")})
    project.commit()
    project.write({DEV: project.read_lock("dev").replace("opentofu.org", "terraform.io"), "prod/main.tf": ""})
    roots.served = project.releases["new"] = replace(roots.served, address=f"registry.terraform.io/{namespace}/widget")
    project.publish("new")
    project.write({POLICY: pin(roots.served).replace("acme/", f"{namespace}/")})
    result = lock(roots)
    assert (result.code, "hashes-withheld" in list_codes(result.out)) == (code, bool(code))


def test_selected_root_shows_an_h1_whose_replacement_was_locked_later(project: Project) -> None:
    roots = prepare(project, "replaced", "h1", is_selected=True)
    project.write({DEV: project.render(REPLACED, project.releases["new"].packages[LINUX].h1)})
    project.commit()
    assert_refused(upgrade(roots), {*REFUSED, "unexplained"})
    assert not roots.accepts_linux


def test_merge_does_not_revive_hashes_that_the_other_side_has_removed(project: Project) -> None:
    roots = prepare(project, "replaced")
    git(project.directory, "switch", "--create", "other")
    project.write({DEV: project.render("old")})
    project.commit()
    git(project.directory, "switch", "-")
    git(project.directory, "merge", "--no-ff", "--no-commit", "other")
    assert COMMANDS["resolve"](roots).code == 0


def test_check_of_a_merge_reads_the_merged_lock_files(project: Project) -> None:
    roots = prepare(project, "replaced")
    project.write({DEV: project.render("old")})
    project.commit()
    git(project.directory, "switch", "--create", "other")
    project.write({DEV: project.render("new")})
    project.commit()
    git(project.directory, "switch", "-")
    git(project.directory, "merge", "--no-ff", "--no-commit", "other")
    project.write({PROD: project.render(REPLACED)})
    assert ADDED in list_codes(roots.run("check", "--base=HEAD").out)


def test_leftover_h1_does_not_hide_a_replacement(project: Project) -> None:
    roots = prepare(project, "replaced", "h1")
    project.write({DEV: drop_zh(project.render("new", project.releases["old"].packages[LINUX].h1, platforms=[LINUX]))})
    assert_refused(lock(roots), WITHHELD)


def test_stray_h1_does_not_contradict_a_package_that_the_root_locks(project: Project) -> None:
    roots = prepare(project, "agrees")
    project.write({DEV: project.render("new", PLANTED_H1)})
    assert upgrade(roots).code == 0


def test_failed_download_leaves_another_roots_h1_unchecked(project: Project) -> None:
    roots = prepare(project, "replaced", "h1")
    publish_without_windows_package(project, REPLACED, "old")
    result = upgrade(roots)
    assert (result.code, list_codes(result.out)) == (3, ["fix-incomplete"])
    assert not roots.accepts_linux


@pytest.mark.parametrize("command", COMMANDS)
def test_h1_that_a_mirror_may_lack_only_warns(project: Project, command: str) -> None:
    result = COMMANDS[command](prepare(project, "partial mirror", "h1", "mirror"))
    assert result.code == 0
    assert DEV in result.out


@pytest.mark.parametrize("case", ["other platforms", "leftover h1", "edited version"])
def test_explained_h1_does_not_warn(project: Project, case: str) -> None:
    assert UNKNOWN not in list_codes(lock(prepare(project, case, "h1", "mirror")).out)


@pytest.mark.parametrize(("mirrored", "code"), [(REPLACED, 1), ("new, without windows", 0)])
@pytest.mark.parametrize("witness", ["history", "origin", "mirror"])
def test_history_or_an_earlier_run_decides_behind_a_mirror(
    project: Project, witness: str, mirrored: str, code: int
) -> None:
    roots = prepare(project, "agrees", "h1", "mirror")
    platforms = [DARWIN, LINUX if code else WINDOWS]
    project.write({DEV: project.render("new", platforms=platforms)})
    if witness == "history":
        project.commit()
    elif witness == "origin":
        project.check("dev")
    else:
        roots.run("check", "--platform=auto", paths=("dev",))
    project.write({DEV: drop_zh(project.read_lock("dev"))})
    project.publish(mirrored=["old", mirrored])
    result = roots.run("upgrade", "widget", "--fresh")
    assert result.code == code
    if code:
        assert_refused(result, {*REFUSED, "mirror-only"})


def test_second_mirror_shows_which_platform_an_h1_belongs_to(project: Project, tmp_path) -> None:
    roots = prepare(project, "replaced", "h1", "mirror")
    project.copy_package("new", tmp_path / "second")
    roots.sources += (str(tmp_path / "second"),)
    assert_refused(lock(roots), {*WITHHELD, "mirror-only"})
    assert not roots.accepts_linux


def test_unpacked_mirror_is_not_compared_with_checksums(project: Project, tmp_path) -> None:
    roots = prepare(project, "other platforms")
    for name in ("old", "new"):
        project.copy_package(name, tmp_path / "unpacked", is_unpacked=True)
    roots.sources = (str(tmp_path / "unpacked"),)
    assert upgrade(roots).code == 0


@pytest.mark.parametrize(("source", "is_added"), [("mirror", True), ("origin", False)])
def test_user_can_vouch_only_for_a_mirror(project: Project, source: str, is_added: bool) -> None:
    roots = prepare(project, "replaced", "zh", source)
    roots.lock_only_macos().run("lock", "--accept-unmatched-mirror")
    assert roots.accepts_linux is is_added


@pytest.mark.parametrize("was_published", [False, True])
def test_h1_from_a_trusted_mirror_may_be_an_own_build(project: Project, was_published: bool) -> None:
    roots = prepare(project, "agrees", "h1")
    if was_published:
        project.check("dev")
    project.write({f"dev/{POLICY}": TRUSTED_MIRROR})
    project.publish("old", REPLACED)
    roots.served = project.releases[REPLACED]
    assert UNKNOWN in list_codes(lock(roots).out)
    assert roots.accepts_linux is not was_published


def test_replacement_that_only_the_cache_shows_warns(project: Project) -> None:
    roots = prepare(project, "agrees")
    project.check("dev")
    project.write({DEV: project.render("old")})
    project.commit()
    project.publish("old", REPLACED)
    assert list_codes(lock(roots).out) == [UNKNOWN]
    project.write({DEV: project.render(REPLACED)})
    assert list_codes(lock(roots).out) == []


def test_failure_to_read_the_other_roots_warns(project: Project) -> None:
    with patch(LISTING, side_effect=GitError("git failed", code="too-large")):
        assert list_codes(lock(prepare(project, "agrees")).out) == [UNKNOWN]


@pytest.mark.parametrize("source", ["origin", "mirror"])
def test_roots_that_agree_cost_no_download(project: Project, source: str) -> None:
    assert upgrade(prepare(project, "other platforms", "zh", source)).code == 0
    assert [path for path in project.list_downloads() if LINUX not in path] == []


def test_other_roots_are_not_read_if_no_package_is_added(project: Project) -> None:
    prepare(project, "other platforms")
    with patch("lockwarden.core.audit.replacements.release_evidence.LockRecords") as records:
        project.run("lock", "dev")
        project.run("fix", "dev")
        project.check("dev", "--base=HEAD")
    assert not records.called


@pytest.mark.parametrize(
    ("case", "scheme", "source", "warns"),
    [
        ("replaced", "zh", "origin", True),
        ("replaced", "h1", "origin", True),
        ("replaced", "zh", "mirror", True),
        ("edited version", "zh", "origin", False),
        ("approved build", "h1", "origin", False),
        ("partial mirror", "h1", "mirror", False),
    ],
)
def test_check_and_the_tui_warn_about_an_added_replacement(project: Project, case, scheme, source, warns) -> None:
    roots = prepare(project, case, scheme, source)
    promoted = drop_zh(project.render(REPLACED if case == "replaced" else "new", platforms=[LINUX]))
    project.write({PROD: promoted, DEV: promoted})  # The change cannot remove the evidence.
    result = roots.run("check", "--base=HEAD")
    fails = (case, scheme, source) == ("replaced", "zh", "origin")
    assert (result.code, ADDED in list_codes(result.out)) == (int(fails), warns)
    (provider,) = audit_in_tui_state(roots.open_tui()).session.review.providers
    assert (ProblemCode.REPLACEMENT_ADDED in {problem.code for problem in provider.problems}) is warns


@pytest.mark.parametrize("case", ["replaced", "other platforms"])
def test_key_waits_for_the_search_and_names_the_other_root(project: Project, case: str) -> None:
    roots = prepare(project, case, "h1").lock_only_macos()

    async def scenario(driver: Driver) -> None:
        await driver.until(lambda: driver.review.list_suggestions(driver.review.providers))
        await driver.press("A")
        await driver.until(lambda: driver.review.changes)
        added = {hash_.text for change in driver.review.changes.values() for hash_ in change.add}
        assert added.isdisjoint(roots.served.packages[LINUX].hashes) is (case == "replaced")
        if case == "replaced":
            await driver.until_shown("may have been replaced")

    app = LockwardenApp(roots.open_tui())
    app.reaction_seconds = 0
    drive(app, scenario)


# One way to load, and one to advise


def test_lock_fails_for_a_version_that_the_configuration_excludes(project: Project) -> None:
    project.require(">= 1.1.0")
    assert "version-not-allowed" in list_codes(project.run("lock", expected=1).out)


@pytest.mark.parametrize("arguments", [("lock", "-r"), ("lock", "prod"), ("fix", "prod")])
def test_shared_lock_file_follows_the_pin_of_each_root(project: Project, arguments: tuple[str, ...]) -> None:
    roots = prepare(project, "agrees").lock_only_macos()
    project.write({"stage/main.tf": require_widget(), f"stage/{POLICY}": pin(project.releases["new, other key"])})
    (project.directory / "stage" / LOCK_FILE).symlink_to(f"../{PROD}")
    assert "key-changed" in list_codes(project.run(*arguments, expected=1).out)
    assert not roots.accepts_linux
    project.write({f"stage/{POLICY}": pin(roots.served)})
    project.run(*arguments)
    assert roots.accepts_linux


def test_lock_and_the_tui_advise_from_the_history(project: Project) -> None:
    project.commit()
    both = project.render("old", *project.releases["linux replaced"].packages[LINUX].hashes)
    project.write({LOCK_FILE: both})
    project.commit()
    app = LockwardenApp(project.build_setup(project.publish("linux replaced")))
    report = project.run("lock", expected=1).out
    assert (list_codes(report), list_commands(report, "fix")) == (["disowned", "unexplained"], [])

    async def scenario(driver: Driver) -> None:
        await driver.until(lambda: driver.review.context.hints.committed_entries)
        await app.loader.reload_now()
        assert app.files.reload_count == 0
        project.write({LOCK_FILE: both + "\n"})
        await app.loader.reload_now()
        await driver.until(lambda: driver.review.context.hints.committed_entries)

    drive(app, scenario)


@pytest.mark.parametrize(
    ("mirrored", "policy", "is_resolved"),
    [("new, without windows", "", True), ("new, without windows", TRUSTED_MIRROR, False), (REPLACED, "", False)],
)
def test_resolve_never_drops_a_shared_hash_that_the_mirror_lacks(project: Project, mirrored, policy, is_resolved):
    ours = project.render("new", platforms=[LINUX, WINDOWS]).removeprefix(render_header())
    theirs = project.render("new", PLANTED_H1, platforms=PLATFORMS).removeprefix(render_header())
    conflict = render_header() + conflict_markers(ours, theirs)
    project.write({LOCK_FILE: conflict, POLICY: policy})
    project.publish(mirrored=[mirrored])
    result = project.lockwarden.run("resolve", "--write", MIRROR, folder=project.directory)
    if is_resolved:
        assert (result.code, list_codes(result.out)) == (3, ["mirror-only", "unchecked"])
    else:
        assert (result.code, list_codes(result.out)) == (1, ["fix-refused"])
    assert project.lock_file.read_text() == (project.render("new", platforms=PLATFORMS) if is_resolved else conflict)
