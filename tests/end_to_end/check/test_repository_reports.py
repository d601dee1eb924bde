"""Reports for many roots stay short, and the commands that they suggest work when they are pasted."""

import re
import shlex
import shutil
import socket
import zipfile
from io import BytesIO

import pytest
from end_to_end.support.registries.incidents import pin_publisher
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    DARWIN,
    LINUX,
    LOCK_FILE,
    MIRROR_URL,
    PLANTED_ZH,
    UPGRADE,
    Project,
    list_codes,
    list_commands,
    require_widget,
)


def write_roots(project: Project, count: int, lock: str | None, constraint: str = "", prefix: str = "envs") -> None:
    project.lock_file.unlink(missing_ok=True)
    (project.directory / "main.tf").unlink(missing_ok=True)
    for number in range(count):
        project.write({f"{prefix}/r {number}/main.tf": require_widget(constraint) + 'provider "widget" {}\n'})
        if lock is not None:
            project.write({f"{prefix}/r {number}/{LOCK_FILE}": lock})


def run(project: Project, *arguments: str, expected: int | None = None):
    options = {} if expected is None else {"expected": expected}
    return project.lockwarden.run(*arguments, folder=project.directory, **options)


def follow_hint(project: Project, output: str) -> None:
    """Run the first suggested command. Each unreadable file has its own."""
    commands = re.findall(r"`lockwarden ((?:upgrade|fix|lock)\b[^`]*)`", output)
    for command in commands if "cannot be read" in output else commands[:1]:
        run(project, *shlex.split(command), expected=0)


def test_reports_for_100_roots_are_short(project: Project) -> None:
    write_roots(project, 100, project.render("old"))
    assert len(run(project, "check", "-r", expected=0).out.splitlines()) <= 25
    assert len(run(project, "check", "-r", "-v", expected=0).out.splitlines()) > 100

    write_roots(project, 100, project.render("old"), ">= 1.1")
    bumped = run(project, "check", "-r", expected=1).out
    assert len(bumped.splitlines()) <= 60
    assert list_codes(bumped) == ["version-not-allowed"]

    write_roots(project, 100, project.render("old"))
    write_roots(project, 20, project.render("old", constraints="1.0.0"), "1.0.0")
    project.write({f"envs/r 98/{LOCK_FILE}": project.render("linux replaced")})
    project.write({"envs/r 99/main.tf": require_widget(">= 9.0")})
    fixed = run(project, "fix", "-r", *UPGRADE, expected=1).out.splitlines()
    assert len(fixed) <= 60
    assert "79 upgraded, 20 held by a constraint, 1 needs review" in fixed[-1]
    assert any("`1.0.0`" in line and "envs/r 0/main.tf:" in line for line in fixed)


@pytest.mark.parametrize(("options", "has_diffs"), [((), False), (("-v",), True), (("--dry-run",), False)])
def test_fix_prints_diffs_of_several_files_on_request(project: Project, options, *, has_diffs: bool) -> None:
    write_roots(project, 2, project.render("old"))
    assert ('+  version = "1.1.0"' in run(project, "fix", "-r", *UPGRADE, *options, expected=0).out) is has_diffs


@pytest.mark.parametrize("count", [1, 2, 5])
@pytest.mark.parametrize("problem", ["h1", "constraint", "missing", "unnormalised", "planted", "withdrawn"])
def test_suggested_command_solves_the_problem(project: Project, problem: str, count: int) -> None:
    locks = {
        "h1": project.render("old", platforms=[LINUX]),
        "missing": None,
        "unnormalised": project.render("old", constraints=">=1.0"),
        "planted": project.render("old", PLANTED_ZH),
    }
    constraint = ">= 1.1" if problem == "constraint" else ""
    write_roots(project, count, locks.get(problem, project.render("old")), constraint)
    if problem == "withdrawn":
        project.publish("new")
        pin_publisher(project)
    check = ("check", "-r", "--platform", DARWIN, "--platform", "auto")
    before = run(project, *check)
    follow_hint(project, before.out + before.err)
    assert list_codes(run(project, *check, expected=0).out) == []


def test_suggested_command_keeps_the_client_and_the_sources(project: Project) -> None:
    project.publish("old", mirrored=["old", "new"])  # Only the mirror has the new version.
    write_roots(project, 2, project.render("old"), ">= 1.1")
    options = ("--client", "terraform", "--source", MIRROR_URL)
    output = run(project, "check", "-r", *options, expected=1).out
    assert shlex.join(options) in output
    follow_hint(project, output)
    assert "1.1.0" in project.read_lock("envs/r 1")


def test_missing_lock_file_of_a_named_root_suggests_fix(project: Project) -> None:
    write_roots(project, 1, None)
    follow_hint(project, run(project, "check", "envs/r 0", expected=2).err)
    run(project, "check", "envs/r 0", expected=0)


def test_key_rotation_is_one_error_that_hides_no_planted_hash(project: Project) -> None:
    project.publish("new, other key")
    old, new = (project.releases[name].offered[0].fingerprint for name in ("old", "new, other key"))
    policy = f'signing_key "{old}" {{\n  providers = ["{ADDRESS}"]\n}}\n'
    project.write({".lockwarden.hcl": policy, LOCK_FILE: project.render("new, other key", PLANTED_ZH)})
    output = project.check(expected=1).out
    assert list_codes(output) == ["key-changed", "unexplained"]
    assert PLANTED_ZH in output

    project.write({LOCK_FILE: project.render("new, other key")})
    output = project.check(expected=1).out
    assert list_codes(output) == ["key-changed"]
    assert old in output
    assert new in output
    run(project, *list_commands(output, "pin")[0], expected=0)
    project.check()


def test_dead_proxy_is_named_without_its_password(project: Project) -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{unused.getsockname()[1]}"
        project.lockwarden.environment["HTTPS_PROXY"] = f"http://user:s3cr3t@{address}"
        output = project.check(expected=3).out
    assert f"the proxy {address} refused" in output
    assert "s3cr3t" not in output


def test_damaged_plugin_cache_is_not_offered_for_approval(project: Project, tmp_path) -> None:
    provider = tmp_path / "plugins" / ADDRESS
    with zipfile.ZipFile(BytesIO(project.releases["linux replaced"].packages[LINUX].archive)) as archive:
        archive.extractall(provider / "1.0.0" / LINUX)
    sources = ("--source", "direct", "--source", f"plugin-cache:{tmp_path / 'plugins'}")
    output = project.check(*sources, expected=1).out
    assert "approve" not in output
    shutil.rmtree(re.search(r"Delete (\S+),", output)[1])
    project.check(*sources)


@pytest.mark.parametrize("arguments", [(), ("-r",), ("envs/r 0",)])
def test_generated_policy_passes_the_whole_repository(project: Project, arguments: tuple[str, ...]) -> None:
    project.publish("old", "new, other key")
    write_roots(project, 2, project.render("old"))
    project.write({f"envs/r 1/{LOCK_FILE}": project.render("new, other key", platforms=[LINUX])})
    project.commit()
    run(project, "init", "--write", *arguments, expected=0)
    assert (project.directory / ".lockwarden.hcl").read_text().count("signing_key") == 2
    run(project, "check", "-r", expected=0)


def test_plain_command_covers_the_repository_from_its_top(project: Project) -> None:
    write_roots(project, 2, project.render("old"))
    run(project, expected=2)  # Outside a repository, the search could cover a whole home directory.
    project.commit()
    assert "2 roots" in run(project, expected=0).out
