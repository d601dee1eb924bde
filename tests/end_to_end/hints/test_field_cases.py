"""Mistakes and layouts from real repositories. Each test follows the hint, or tries the case that it must not cover."""

import re
import shlex
import subprocess
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    list_hashes,
    render_configuration,
    render_entry,
    render_header,
)
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, WITH_ORIGIN, configure
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    PLANTED_H1,
    PLANTED_ZH,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, MAIN, POLICY, Team, render_ban

from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

PROVIDER_BLOCK = 'provider "widget" {}\n'
HASHES = re.compile(r"(?s)  hashes = \[.*?\]\n")


# An entry that was locked wrongly


def find_intact_lock_file(output: str) -> str:
    return re.search(r"`hashes` from (\S+) at the base", output)[1]


def add_mislocked_root(team: Team, cause: str) -> None:
    team.git("switch", "--create", "topic")
    team.lock("new", "all replaced")
    if cause == "plugin cache":
        team.project.write(
            {f"new/{LOCK_FILE}": render_header() + render_entry(team.project.releases["old"], [PLANTED_H1])}
        )


@pytest.mark.parametrize(("cause", "is_committed"), [("plugin cache", True), ("other registry", False)])
def test_mislocked_entry_is_locked_again(two_roots: Team, cause: str, is_committed: bool) -> None:
    add_mislocked_root(two_roots, cause)
    if is_committed:
        two_roots.project.commit()
    before = two_roots.project.read_lock("new")
    for command in ("fix", "check"):
        output = two_roots.run(command, "new", expected=1).out
        assert "plugin cache" in list_hints(output)[0]
        assert not re.search("deny|republished", output)
    assert two_roots.project.read_lock("new") == before

    if is_committed:
        intact = two_roots.git("show", f"{MAIN}:{find_intact_lock_file(output)}")
        two_roots.project.write({f"new/{LOCK_FILE}": HASHES.sub(HASHES.search(intact)[0], before)})
    else:
        two_roots.project.write({f"new/{LOCK_FILE}": HASHES.sub("", before)})
        two_roots.run(*list_commands(output)[0])
    assert str(two_roots.project.releases["old"].packages[LINUX].h1) in two_roots.project.read_lock("new")

    # Both hooks and CI accept the result.
    two_roots.git("add", "--all")
    two_roots.run_hook()
    two_roots.run("fix", "--names-follow", "--", f"new/{LOCK_FILE}")
    two_roots.project.commit()
    two_roots.review()


def test_hashes_are_not_copied_from_a_root_with_another_bad_hash(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    two_roots.merge()
    two_roots.git("switch", "--create", "topic")
    two_roots.lock("new", "all replaced")
    assert find_intact_lock_file(two_roots.run("check", "new", expected=1).out) == f"prod/app/{LOCK_FILE}"


@pytest.mark.parametrize("base", ["has the bad hash", "lacks a zh", "has no zh"])
def test_possible_evidence_of_a_replacement_is_kept(two_roots: Team, base: str) -> None:
    whole = two_roots.project.render("old")
    locks = {
        "has the bad hash": (whole, two_roots.project.render("old", PLANTED_H1)),
        "lacks a zh": [
            whole.replace(f'    "{two_roots.project.releases["old"].packages[name].zh}",\n', "")
            for name in (LINUX, DARWIN)
        ],
        "has no zh": (drop_zh(whole), drop_zh(whole)),
    }[base]
    two_roots.merge({f"dev/{LOCK_FILE}": locks[0], f"prod/app/{LOCK_FILE}": locks[1]})
    add_mislocked_root(two_roots, "plugin cache")
    output = two_roots.run("check", "new", expected=1).out
    assert "plugin cache" not in output
    assert "keep the old hashes" in output


def test_package_of_a_mirror_is_not_blamed_on_the_plugin_cache(two_roots: Team) -> None:
    project = two_roots.project
    project.publish("old", mirrored=["all replaced"])
    configure(project, NETWORK_MIRROR)
    add_mislocked_root(two_roots, "other registry")
    assert "plugin cache" not in two_roots.run("check", "new", "--with-origin", expected=1).out


# The other client's `init`


def test_lock_file_is_restored_after_the_other_clients_init(two_roots: Team) -> None:
    project = two_roots.project
    project.publish("old", "old for tofu")
    release = project.releases["old for tofu"]
    before = render_header().replace("terraform init", "tofu init") + render_entry(
        release, list_hashes(release, [LINUX])
    )
    two_roots.merge({f"dev/{LOCK_FILE}": before})
    two_roots.git("switch", "--create", "topic")
    two_roots.lock("dev", "old")
    project.commit()

    (hint,) = (hint for hint in list_hints(two_roots.run("check", "dev", expected=None).out) if "accident" in hint)
    assert "`terraform init`" in hint
    two_roots.git(*shlex.split(re.search(r"`git (restore .*?)`", hint)[1]))
    assert project.read_lock("dev") == before


# A directory of files that roots link to


def share_providers(team: Team, *linkers: str) -> None:
    team.project.write({"shared/providers.tf": require_widget() + PROVIDER_BLOCK})
    for linker in linkers:
        (team.project.directory / linker).mkdir(parents=True, exist_ok=True)
        (team.project.directory / linker / "providers.tf").symlink_to(
            "../" * (linker.count("/") + 1) + "shared/providers.tf"
        )


def test_directory_that_a_root_links_to_is_no_root(two_roots: Team) -> None:
    two_roots.merge({POLICY: render_ban("1.1.0")})
    two_roots.project.write({"dev/main.tf": BACKEND})
    share_providers(two_roots, "dev")
    assert list_codes(two_roots.run("check").out) == ["denial-unchecked"]
    two_roots.run("fix")
    assert not (two_roots.project.directory / "shared" / LOCK_FILE).exists()


@pytest.mark.parametrize("denied", ["1.1.0", "< 1.0.0"], ids=["newest", "not selected today"])
def test_new_denial_reaches_a_directory_that_a_root_links_to(two_roots: Team, denied: str) -> None:
    two_roots.project.write({"dev/main.tf": BACKEND})
    share_providers(two_roots, "dev")
    two_roots.merge()
    assert "shared" not in two_roots.run("check").out + two_roots.run("organisation", ".").out

    two_roots.project.write({POLICY: render_ban(denied)})
    assert list_codes(two_roots.run("check").out) == ["denial-unchecked"]
    output = two_roots.review().out
    assert list_codes(output) == ["denial-unchecked"]
    assert "fails today" not in output
    assert "2 of 2" in output
    two_roots.git("add", "--all")
    assert list_codes(two_roots.run_hook(expected=0).out) == ["denial-unchecked"]
    two_roots.merge()
    assert list_codes(two_roots.run("check").out) == ["denial-unchecked"]
    output = two_roots.run("organisation", ".").out
    assert "denial-unchecked" in output
    assert not any(text in output for text in ("lock-file-missing", "root without a lock file"))

    two_roots.project.write({"shared/providers.tf": require_widget("1.0.0") + PROVIDER_BLOCK})
    two_roots.run("fix")
    assert list_codes(two_roots.run("check").out) == []


def test_mirror_is_complete_without_a_directory_that_a_root_links_to(two_roots: Team, tmp_path) -> None:
    two_roots.project.write({"dev/main.tf": BACKEND})
    share_providers(two_roots, "dev")
    two_roots.merge({POLICY: render_ban("1.1.0")})
    output = two_roots.run("fill-mirror", "--output", str(tmp_path / "mirror"), "--platform", LINUX).out
    assert "denial-unchecked" in output
    assert "Missing for" not in output


def test_denied_provider_fails_the_root_and_warns_in_the_directory_that_it_links_to(two_roots: Team) -> None:
    two_roots.project.write({"dev/main.tf": BACKEND})
    share_providers(two_roots, "dev")
    two_roots.merge({POLICY: render_ban(">= 0.0.0")})
    assert set(list_codes(two_roots.run("check", expected=1).out)) == {"version-denied", "denial-unchecked"}

    two_roots.merge({POLICY: render_rule("require", 'namespaces = ["other"]')})
    output = two_roots.run("check", expected=1).out
    assert set(list_codes(output)) == {"namespace-not-allowed"}
    assert "shared/" not in output


@pytest.mark.parametrize(
    ("linker", "files", "unlocked"),
    [
        ("dev", {"dev/main.tf": BACKEND, "shared/backend.tf": BACKEND}, "shared"),
        ("modules/net", {}, "shared"),
        ("lib", {"dev/call.tf": 'module "lib" {\n  source = "../lib"\n}\n'}, "shared"),
        ("new", {}, "new"),
    ],
)
def test_link_hides_no_root(two_roots: Team, linker: str, files: dict[str, str], unlocked: str) -> None:
    share_providers(two_roots, linker)
    two_roots.project.write(files)
    output = two_roots.run("check").out
    assert list_codes(output) == ["lock-file-missing"]
    assert re.findall(r"--> (\w+)/\w+\.tf", output) == [unlocked]


def test_directories_that_link_to_each_other_stay_roots(two_roots: Team) -> None:
    share_providers(two_roots, "new")
    two_roots.project.write({"new/locals.tf": "locals {}\n"})
    (two_roots.project.directory / "shared/locals.tf").symlink_to("../new/locals.tf")
    assert "2 root modules have no committed lock file" in two_roots.run("check").out


# A new provider with fewer platforms


def add_gadget(team: Team, *platforms: str) -> None:
    project = team.project
    project.publish("old", "old gadget")
    gadget = project.releases["old gadget"]
    entries = render_entry(gadget, list_hashes(gadget, platforms)) + project.render("old").removeprefix(render_header())
    configuration = render_configuration({"acme/gadget": "", "acme/widget": ""}) + BACKEND
    project.write({"dev/main.tf": configuration, f"dev/{LOCK_FILE}": render_header() + entries})


def test_new_provider_with_fewer_h1_hashes_gets_a_note(two_roots: Team) -> None:
    add_gadget(two_roots, LINUX)
    output = two_roots.run("check", "dev").out
    assert "note[fewer-platforms]" in output
    assert all(LINUX in path for path in two_roots.project.list_downloads() if "gadget" in path)
    two_roots.run(*list_commands(output)[0])
    assert "fewer-platforms" not in two_roots.run("check", "dev").out


@pytest.mark.parametrize("reason", ["option", "policy", "not new"])
def test_fewer_h1_hashes_need_no_note(two_roots: Team, reason: str) -> None:
    if reason == "policy":
        two_roots.merge({POLICY: render_rule("require", f'platforms = ["{LINUX}"]')})
    add_gadget(two_roots, LINUX)
    if reason == "not new":
        two_roots.merge()
    options = ["--platform", f"auto,{LINUX}"] if reason == "option" else []
    assert "fewer-platforms" not in two_roots.run("check", "dev", "--base=HEAD", *options).out


# A blocked download host


@pytest.mark.parametrize("status", [200, 403, 451])
def test_blocked_download_host_is_named(two_roots: Team, status: int) -> None:
    project, host = two_roots.project, "downloads.example.test"
    for name in ("old", "new"):
        project.releases[name] = replace(project.releases[name], download_host=host)
    world = project.publish("old", "new")
    page = Response(status=status, body=b"<html>Blocked by policy</html>")
    project.server.serve(lambda name, path, _: page if name == host else world.respond(name, path))
    two_roots.lock("prod/app", "new")
    commands = [("check", "dev"), ("check", "prod"), ("upgrade", "acme/widget", "dev")]
    if status != 200:
        commands.append(("pin", "acme/widget", two_roots.fingerprint("old"), "dev"))
    for command in commands:
        result = two_roots.run(*command, expected=1 if status == 200 else 3)
        hints = list_hints(result.out + result.err)
        assert hints
        assert all(host in hint.partition("publisher")[0] for hint in hints), hints

    project.publish("old", "new")
    two_roots.run("check", "dev")


# A patch in a rebase


@pytest.mark.parametrize("approval", ["in the branch", "merged", "expired"])
def test_rebase_offers_only_the_versions_that_resolve_takes(two_roots: Team, approval: str) -> None:
    project = two_roots.project
    project.publish("old", "new", mirrored=["linux replaced", "new"])
    configure(project, NETWORK_MIRROR)
    patch = project.releases["linux replaced"].packages[LINUX]
    day = "2020-01-01" if approval == "expired" else datetime.now(UTC).date()
    approvals = {
        APPROVALS: f'approval "{ADDRESS}" {{\nversion = "1.0.0"\nhashes = ["{patch.h1}", "{patch.zh}"]\n'
        f'verdict = "different"\nby = "CI"\nat = "{day}T00:00:00Z"\nreason = "Patch"\nplatform = "{LINUX}"\n}}\n'
    }
    two_roots.merge({POLICY: WITH_ORIGIN, **({} if approval == "in the branch" else approvals)})
    two_roots.git("branch", "topic")
    two_roots.lock("dev", "new")
    two_roots.merge()
    two_roots.git("switch", "topic")
    project.write({f"dev/{LOCK_FILE}": render_header() + render_entry(project.releases["old"], [str(patch.h1)])})
    project.write(approvals)
    project.commit()
    with pytest.raises(subprocess.CalledProcessError):
        two_roots.git("rebase", MAIN)

    conflict = project.read_lock("dev")
    output = two_roots.run("resolve", "dev", expected=1).out
    commands = list_commands(output, "resolve")
    assert ("must be merged first" in output) is (approval == "in the branch")
    assert len(commands) == (2 if approval == "merged" else 1)
    for command in commands:
        project.write({f"dev/{LOCK_FILE}": conflict})
        two_roots.run(*command)


# A path outside Git


def test_path_outside_git_is_checked_in_a_run_of_its_own(two_roots: Team, tmp_path) -> None:
    two_roots.git("switch", "--create", "topic")
    two_roots.lock("dev", "new")
    two_roots.project.commit()
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / LOCK_FILE).write_text(two_roots.project.render("old"))
    (hint,) = list_hints(two_roots.run("check", "dev", str(outside), expected=3).out)
    assert hint.startswith("check that path in a run of its own")
    two_roots.run("check", "dev")
    two_roots.run("check", str(outside))
