"""`resolve` does not choose a release that has a new signer, unless someone has decided on it."""

import re
import subprocess

import pytest
from builders.versioned_releases import LOCK_FILE, make_key, make_release, render_configuration
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, TRUSTED_MIRROR, configure
from end_to_end.support.registries.incidents import POLICY, pin, publish_without_files
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    require_widget,
)
from end_to_end.support.repositories.project_merges import start_merge
from fakes.git_commands import git, prepare_repository
from servers.https import make_world_handler

from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

KNOWN, ROTATED = "new", "newest, other key"
EARLIER = "old, other key"
"""It has the signer of ROTATED."""
SANDBOX_LOCK = f"sandbox/{LOCK_FILE}"
IGNORE = 'ignore {\ncodes = ["change-new-signer"]\nreason = "A new key for each release"\n}\n'


def merge_rotation(project: Project, *, is_ours: bool = False, files: dict[str, str] | None = None) -> None:
    """Both sides have upgraded. The side with the higher version and its new signer also brings `files`."""
    project.publish("old", KNOWN, ROTATED)
    sides = {LOCK_FILE: project.render(KNOWN)}, {LOCK_FILE: project.render(ROTATED), **(files or {})}
    start_merge(project, base={LOCK_FILE: project.render("old")}, ours=sides[is_ours], theirs=sides[not is_ours])


def resolve(project: Project, expected: int) -> str:
    before = project.lock_file.read_text()
    output = project.run("resolve", "--write", "--platform=auto", expected=expected).out
    assert (project.lock_file.read_text() == before) is bool(expected)
    return output


def push(project: Project, side: str, branch: str) -> None:
    git(project.directory, "update-ref", f"refs/remotes/origin/{branch}", side)


@pytest.mark.parametrize("is_ours", [False, True])
def test_refusal_offers_both_versions(project: Project, is_ours: bool) -> None:
    merge_rotation(project, is_ours=is_ours)
    conflict, output = project.lock_file.read_text(), resolve(project, expected=1)
    assert list_codes(output) == ["fix-refused"]
    for command, release in zip(list_commands(output, "resolve"), (KNOWN, ROTATED), strict=True):
        project.lock_file.write_text(conflict)
        project.run(*command)
        assert project.lock_file.read_text() == project.render(release)


def test_rebase_refuses_the_branchs_own_release(project: Project) -> None:
    merge_rotation(project, is_ours=True)
    push(project, "theirs", "main")
    git(project.directory, "merge", "--abort")
    with pytest.raises(subprocess.CalledProcessError):
        git(project.directory, "rebase", "origin/main")
    resolve(project, expected=1)


@pytest.mark.parametrize("decision", ["pin", "ignore", "constraint"])
def test_merged_decision_accepts_the_signer(project: Project, decision: str) -> None:
    files = {
        "pin": {POLICY: pin(project.releases[ROTATED])},
        "ignore": {POLICY: IGNORE},
        "constraint": {"main.tf": require_widget("2.0.0")},
    }
    merge_rotation(project, files=files[decision])
    resolve(project, expected=0)
    assert 'version = "2.0.0"' in " ".join(project.lock_file.read_text().split())


@pytest.mark.parametrize(("side", "branch"), [("theirs", "main"), ("ours", "main"), ("theirs", "release/2")])
def test_long_lived_branch_has_reviewed_its_release(project: Project, side: str, branch: str) -> None:
    merge_rotation(project, is_ours=side == "ours")
    push(project, side, branch)
    git(project.directory, "update-ref", "-d", "refs/heads/theirs")
    assert list_codes(resolve(project, expected=0)) == ["change-new-signer"]
    assert project.lock_file.read_text() == project.render(ROTATED)


@pytest.mark.parametrize("branch", ["topic", "sandbox"])
def test_pushed_topic_branch_has_had_no_review(project: Project, branch: str) -> None:
    merge_rotation(project)
    push(project, "theirs", branch)
    resolve(project, expected=1)


def test_environment_branch_outside_the_merge_does_not_count(project: Project) -> None:
    merge_rotation(project)
    later = git(project.directory, "commit-tree", "-p", "theirs", "-m", "Try it", "theirs^{tree}").strip()
    push(project, later, "sandbox")
    resolve(project, expected=1)


def test_branch_does_not_vouch_for_a_replaced_release(project: Project) -> None:
    merge_rotation(project)
    directory, conflict = project.directory, project.lock_file.read_text()
    # Main locks the same version, but from checksums that the registry no longer has.
    project.lock_file.write_text(re.sub(r"zh:\w+", f"zh:{'f' * 64}", project.render(ROTATED), count=1))
    blob = git(directory, "hash-object", "-w", LOCK_FILE).strip()
    project.lock_file.write_text(conflict)
    listing = f"100644 blob {blob}\t{LOCK_FILE}\n"
    tree = subprocess.run(["git", "mktree"], cwd=directory, input=listing, text=True, capture_output=True, check=True)
    push(project, git(directory, "commit-tree", "-m", "Upgrade", tree.stdout.strip()).strip(), "main")
    resolve(project, expected=1)


def merge_beside_another_root(project: Project, files: dict[str, str]) -> None:
    """Both sides have added the provider since they left main, which also has `files`."""
    project.publish(EARLIER, KNOWN, ROTATED)
    sides = [{LOCK_FILE: project.render(name)} for name in (KNOWN, ROTATED)]
    start_merge(project, base={LOCK_FILE: "", **files}, ours=sides[0], theirs=sides[1])
    push(project, "ours~", "main")


def test_another_root_of_the_long_lived_branch_vouches_for_the_key(project: Project) -> None:
    merge_beside_another_root(project, {SANDBOX_LOCK: project.render(EARLIER)})
    resolve(project, expected=0)
    assert project.lock_file.read_text() == project.render(ROTATED)


def test_another_root_that_only_the_merge_brings_does_not_vouch(project: Project) -> None:
    project.publish(EARLIER, KNOWN, ROTATED)
    theirs = {LOCK_FILE: project.render(ROTATED), SANDBOX_LOCK: project.render(EARLIER)}
    start_merge(project, base={LOCK_FILE: ""}, ours={LOCK_FILE: project.render(KNOWN)}, theirs=theirs)
    push(project, "ours", "main")
    assert list_codes(resolve(project, expected=1)) == ["fix-refused"]


@pytest.mark.parametrize("flaw", ["replaced", "exempt"])
def test_another_root_that_check_would_not_trust_does_not_vouch(project: Project, flaw: str) -> None:
    locked = project.render(EARLIER)
    files = {
        "replaced": {SANDBOX_LOCK: re.sub(r"zh:\w+", f"zh:{'f' * 64}", locked, count=1)},
        "exempt": {SANDBOX_LOCK: locked, POLICY: IGNORE.replace("reason", 'paths = ["sandbox"]\nreason')},
    }
    merge_beside_another_root(project, files[flaw])
    assert list_codes(resolve(project, expected=1)) == ["fix-refused"]


def test_failed_request_for_another_roots_release_is_no_finding(project: Project) -> None:
    merge_beside_another_root(project, {SANDBOX_LOCK: project.render(EARLIER)})
    publish_without_files(project, [EARLIER, KNOWN, ROTATED], [EARLIER], status=503)
    assert list_codes(resolve(project, expected=3)) == ["fix-incomplete"]


@pytest.mark.parametrize(
    ("base", "is_withdrawn", "expected"), [(EARLIER, True, 0), ("old", True, 1), (EARLIER, False, 1)]
)
def test_earlier_release_vouches_only_in_place_of_a_withdrawn_one(
    project: Project, base: str, is_withdrawn: bool, expected: int
) -> None:
    project.publish(base, ROTATED, *([] if is_withdrawn else [KNOWN]))
    files = [{LOCK_FILE: project.render(name)} for name in (base, KNOWN, ROTATED)]
    start_merge(project, base=files[0], ours=files[1], theirs=files[2])
    push(project, "ours", "main")
    resolve(project, expected=expected)


def commit_releases(project: Project, branch: str, *names: str) -> None:
    prepare_repository(project.directory)
    git(project.directory, "checkout", "-B", branch)
    for name in names:
        project.write({LOCK_FILE: project.render(name)})
        project.commit()


def test_picked_commits_parent_does_not_stand_in(project: Project) -> None:
    project.publish(EARLIER, ROTATED)
    commit_releases(project, "main", KNOWN)
    commit_releases(project, "topic", EARLIER, ROTATED)
    git(project.directory, "checkout", "main")
    with pytest.raises(subprocess.CalledProcessError):
        git(project.directory, "cherry-pick", "topic")
    assert list_codes(resolve(project, expected=1)) == ["fix-refused"]


def test_going_back_to_a_release_that_main_has_locked_needs_no_decision(project: Project) -> None:
    project.publish("old", ROTATED)
    commit_releases(project, "main", "old", ROTATED)
    commit_releases(project, "topic", "old")
    git(project.directory, "checkout", "main")
    project.write({LOCK_FILE: re.sub(r' *"h1:.*\n', "", project.render(ROTATED), count=1)})
    project.commit()
    with pytest.raises(subprocess.CalledProcessError):
        git(project.directory, "merge", "topic")
    resolve(project, expected=0)
    assert project.lock_file.read_text() == project.render("old")


@pytest.mark.parametrize(("winner", "is_mains"), [("newest", False), (ROTATED, True)])
def test_release_that_cannot_matter_is_not_requested(project: Project, winner: str, is_mains: bool) -> None:
    sides = [{LOCK_FILE: project.render(name)} for name in (KNOWN, winner)]
    start_merge(project, base={LOCK_FILE: project.render("old")}, ours=sides[0], theirs=sides[1])
    push(project, "theirs" if is_mains else "ours~", "main")
    project.publish("old", KNOWN, winner)
    resolve(project, expected=0)
    assert project.server.journal.requests
    assert not [request for request in project.server.journal.requests if "1.0.0" in request.path]


def test_branch_that_lags_behind_does_not_bring_back_a_retired_key(project: Project, key_maker) -> None:
    retired, current = make_key(key_maker, "retired"), make_key(key_maker, "current")
    signers = {"1.0.0": retired, "1.1.0": current, "1.2.0": current, "1.3.0": retired}
    project.releases = {version: make_release(key_maker, key, ADDRESS, version) for version, key in signers.items()}
    project.publish("1.0.0", "1.1.0", "1.3.0")
    # Both branches have the withdrawn 1.2.0, but only main has had the rotation in 1.1.0.
    commit_releases(project, "develop", "1.0.0", "1.2.0")
    git(project.directory, "checkout", "--detach", "develop~")
    commit_releases(project, "main", "1.1.0", "1.2.0")
    git(project.directory, "checkout", "--detach", "develop~")
    commit_releases(project, "topic", "1.3.0")
    push(project, "develop", "develop")
    push(project, "main", "main")
    with pytest.raises(subprocess.CalledProcessError):
        git(project.directory, "merge", "main")
    assert list_codes(resolve(project, expected=1)) == ["fix-refused"]


def merge_behind_a_mirror(project: Project, key_maker, *, failing: str, status: int = 503) -> None:
    """The registry does not serve the signature of the release `failing`."""
    # Behind a mirror, only a well-known name is sent to its registry.
    name, key, other = "datadog/datadog", make_key(key_maker, "publisher"), make_key(key_maker, "stranger")
    project.releases = {
        label: make_release(key_maker, signer, f"registry.terraform.io/{name}", version)
        for label, signer, version in ((EARLIER, key, "1.0.0"), (KNOWN, key, "1.1.0"), (ROTATED, other, "2.0.0"))
    }
    files = {SANDBOX_LOCK: project.render(EARLIER), "main.tf": render_configuration({name: ""})}
    merge_beside_another_root(project, files)
    world, release = project.publish(*project.releases, mirrored=project.releases), project.releases[failing]
    outage = world.with_responses(release.host, {release.signature_path: Response.from_status(status)})
    project.server.serve(make_world_handler(outage))
    configure(project, NETWORK_MIRROR)


def test_failed_request_behind_a_mirror_does_not_vouch(project: Project, key_maker) -> None:
    merge_behind_a_mirror(project, key_maker, failing=EARLIER)
    conflict, output = project.lock_file.read_text(), resolve(project, expected=3)
    assert "fix-incomplete" in list_codes(output)
    for command, release in zip(list_commands(output, "resolve"), (KNOWN, ROTATED), strict=True):
        project.lock_file.write_text(conflict)
        project.run(*command)
        assert project.lock_file.read_text() == project.render(release)


@pytest.mark.parametrize(("status", "expected"), [(403, 0), (503, 3)], ids=["blocked", "busy"])
def test_only_a_blocked_registry_for_the_discarded_release_stops_nothing(project, key_maker, status, expected) -> None:
    merge_behind_a_mirror(project, key_maker, failing=KNOWN, status=status)
    # `init` locks no `zh` from a mirror. Once the file is staged, the sides come from its markers.
    project.write({LOCK_FILE: drop_zh(project.lock_file.read_text())})
    git(project.directory, "add", LOCK_FILE)
    resolve(project, expected=expected)


def test_failed_request_does_not_hide_the_new_signer(project: Project) -> None:
    merge_rotation(project)
    publish_without_files(project, [KNOWN, ROTATED], [KNOWN], status=503)
    assert "fix-incomplete" in list_codes(resolve(project, expected=3))


def test_mirror_that_confirms_the_discarded_hashes_does_not_hide_the_new_signer(project: Project) -> None:
    project.publish(KNOWN, ROTATED)
    sides = [{LOCK_FILE: drop_zh(project.render(name))} for name in (KNOWN, ROTATED)]
    start_merge(project, base={POLICY: TRUSTED_MIRROR}, ours=sides[0], theirs=sides[1])
    world, known = project.publish(KNOWN, ROTATED, mirrored=[KNOWN, ROTATED]), project.releases[KNOWN]
    project.server.serve(
        make_world_handler(world.with_responses(known.host, {known.signature_path: Response.from_status(503)}))
    )
    output = project.run("resolve", "--platform=auto", f"--source={MIRROR_URL}", "--with-origin", expected=3).out
    assert "fix-incomplete" in list_codes(output)
