"""Behind a mirror, a package that is new in the repository needs the publisher's or a person's word."""

from dataclasses import replace
from functools import partial
from shutil import rmtree
from subprocess import CalledProcessError
from types import SimpleNamespace

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE
from end_to_end.support.mirrors.company import APPROVALS, NEW, OLD, OPENTOFU_HOST, POLICY, find_codes, zip_again
from end_to_end.support.mirrors.mirror_settings import configure
from end_to_end.support.mirrors.office import ADDED, KNOWN, ROOT_FILES, WITHOUT_ORIGIN
from end_to_end.support.repositories.fix_project import list_codes, list_hints
from end_to_end.support.tui.company_review import choose_latest, give_reason, open_review, select
from fakes.git_commands import git

from lockwarden.demo.mirrors import write_packed

pytestmark = pytest.mark.for_coverage

BASE = "--base=HEAD"
ZIP = f"{LINUX}.zip"


def copy_root(office, *names):
    office.project.write({f"copy/{name}": (office.project.directory / name).read_text() for name in names})


def assert_not_written(office, *command, expected):
    before = office.project.lock_file.read_text()
    result = office.run(*command, expected=expected)
    assert office.project.lock_file.read_text() == before
    return result.out


def use_download_host(office):
    """Serve the files from another host than the registry, which has always responded before them."""
    office.releases = {
        version: replace(release, download_host="downloads.example.test")
        for version, release in office.releases.items()
    }


def start_merge(office, theirs, ours):
    """Leave a conflict between two branches, each of which locks these packages of one version."""
    directory = office.project.directory
    for branch, start, (version, platforms) in (("theirs", "HEAD", theirs), ("ours", "HEAD~", ours)):
        git(directory, "checkout", "-b", branch, start)
        office.lock(*(office.mirrored[version][platform].h1 for platform in platforms), version=version)
        office.project.commit()
    with pytest.raises(CalledProcessError):
        git(directory, "merge", "theirs")


class TestBusyOrigin:
    @pytest.fixture(autouse=True)
    def _swap(self, office):
        office.build(LINUX, NEW)
        office.project.commit()

    @pytest.mark.parametrize(
        ("failing", "status", "expected"),
        [
            ("", 429, 3),
            ("SHA256SUMS", 429, 3),
            ("/versions", 503, 3),
            (".sig", 502, 3),
            (ZIP, 503, 3),
            ("", 503, 0),
            (ZIP, 403, 0),
        ],
    )
    def test_only_a_busy_host_stops_a_new_release(self, office, failing, status, expected):
        office.failing, office.status = failing, status
        office.run("upgrade", "--all", expected=expected)
        assert (NEW in office.project.lock_file.read_text()) is (expected == 0)
        office.lock(version=NEW)
        assert ("origin-busy" in find_codes(office.check(BASE, expected=expected), "warning")) is (expected == 3)

    def test_download_host_that_serves_no_checksums_is_a_firewall(self, office):
        use_download_host(office)
        office.failing = "SHA256SUMS"
        office.run("upgrade", "--all")
        office.check(BASE)

    def test_release_that_the_base_locks_passes(self, office):
        office.failing, office.status = "", 429
        copy_root(office, *ROOT_FILES)
        office.check("-r", BASE)

    def test_lock_does_not_complete_the_release(self, office):
        office.lock(office.mirrored[NEW][DARWIN].h1, version=NEW)
        office.failing = ZIP
        assert "origin-busy" in list_codes(assert_not_written(office, "lock", f"--platform={LINUX}", expected=1))

    def test_hint_leads_past_a_firewall(self, office):
        office.failing = ZIP
        assert "with_origin = false" in office.run("upgrade", "--all", expected=3).out
        office.project.write({POLICY: WITHOUT_ORIGIN})
        office.project.commit()
        office.run("upgrade", "--all")
        office.check(BASE)

    @pytest.mark.parametrize("failing", [ZIP, f"{NEW}/SHA256SUMS"])
    def test_resolve_does_not_choose_the_release(self, office, failing):
        use_download_host(office)
        start_merge(office, theirs=(NEW, [LINUX, DARWIN]), ours=(OLD, [LINUX]))
        office.failing = failing
        assert "--take" in assert_not_written(office, "resolve", "--write", expected=3)


@pytest.mark.parametrize("is_signed", [True, False])
def test_busy_host_hides_no_change_of_the_signer(office, signed_by_stranger, is_signed):
    office.releases[NEW] = signed_by_stranger[NEW] if is_signed else replace(office.releases[NEW], offered=())
    office.project.commit()
    office.failing, office.status = f"{OLD}/SHA256SUMS", 429
    office.run("upgrade", "--all", expected=3 if is_signed else 1)
    office.lock(version=NEW)
    office.check(BASE, expected=3 if is_signed else 1)


@pytest.mark.parametrize("hazard", ["swapped package", "new signer", "unpublished platform"])
@pytest.mark.parametrize("command", [("upgrade", "--all"), ("check", BASE)], ids=lambda command: command[0])
def test_no_single_failed_request_lets_a_release_in(office, signed_by_stranger, hazard, command):
    """The write gate's table cannot have these hazards, because its provider is not a public one."""
    if hazard == "new signer":
        office.releases[NEW] = signed_by_stranger[NEW]
    elif hazard == "swapped package":
        office.build(LINUX, NEW)
    else:
        office.build(ADDED, NEW)
        office.build(ADDED)
    use_download_host(office)
    office.project.commit()
    if command[0] == "check":
        office.lock(version=NEW)

    assert_not_written(office, *command, expected=1)
    # A registry that fails the first request has given no real response, and looks like a firewall.
    for path in sorted(path for path in set(office.list_outside_requests()) if not path.endswith("/terraform.json")):
        rmtree(office.project.lockwarden.environment["XDG_CACHE_HOME"], ignore_errors=True)
        office.failing, before = path, office.project.lock_file.read_text()
        assert office.run(*command, expected=None).code in {1, 3}, path
        assert office.project.lock_file.read_text() == before, path


@pytest.mark.parametrize("is_committed", [False, True], ids=["unpublished platform", "committed mirror"])
class TestOwnBuilds:
    @pytest.fixture(autouse=True)
    def _build(self, office, is_committed):
        self.platform = DARWIN if is_committed else ADDED
        self.old = office.build(self.platform)
        office.build(self.platform, NEW)
        self.commit = partial(TestCommittedMirror.commit, office) if is_committed else office.project.commit

    def test_rollback_finds_the_build_in_the_history(self, office):
        self.commit()
        office.lock(version=NEW)
        office.project.commit()
        office.run("upgrade", f"{KNOWN}={OLD}")
        assert self.old.h1 in office.list_locked("h1")
        office.check()

    def test_build_moves_to_the_other_registry(self, office):
        self.commit()
        mirrored = office.mirrored
        office.use(host=OPENTOFU_HOST)
        office.mirrored = mirrored
        office.lock()
        if self.platform == DARWIN:
            TestCommittedMirror.fill(office)
        office.check()


class TestUnpublishedPlatform:
    def test_it_needs_a_merged_approval(self, office):
        office.project.commit()
        before = office.project.lock_file.read_text()
        office.build(ADDED)
        assert find_codes(office.check(BASE, expected=1)) == {"unpublished-platform"}

        office.approve(ADDED)
        assert "merge the approval" in list_hints(office.run("check", BASE, expected=1).out)[0]

        office.project.write({LOCK_FILE: before})
        office.project.commit()
        office.run("fix", f"--platform={ADDED}")
        assert office.mirrored[OLD][ADDED].h1 in office.list_locked("h1")
        office.check(BASE)

    @pytest.mark.parametrize("command", ["lock", "fix"])
    def test_no_write_adds_it(self, office, command):
        office.project.commit()
        office.build(ADDED)
        git(office.project.directory, "checkout", "--", LOCK_FILE)
        assert "press `C`" in assert_not_written(office, command, f"--platform={ADDED}", expected=1)

    def test_check_does_not_suggest_locking_it(self, office):
        office.project.commit()
        office.build(ADDED)
        git(office.project.directory, "checkout", "--", LOCK_FILE)
        assert "To add" not in office.run("check", f"--platform={ADDED}", expected=None).out

    @pytest.mark.parametrize("is_locked", [False, True])
    def test_mirror_review_approves_it(self, office, is_locked):
        office.project.commit()
        own = office.build(ADDED)
        if not is_locked:
            git(office.project.directory, "checkout", "--", LOCK_FILE)
        approvals = office.project.directory / APPROVALS

        async def scenario(driver):
            await select(driver, KNOWN)
            await driver.press("C")
            await driver.settle()
            if not is_locked:
                await driver.press("enter")
                await driver.settle()
            await give_reason(driver, "A")
            await driver.until_shown("Write")
            await driver.press("y")
            await driver.until(approvals.exists)

        open_review(SimpleNamespace(project=office.project, world=office.build_world()), scenario)
        git(office.project.directory, "add", APPROVALS, POLICY)
        git(office.project.directory, "commit", "-m", "Approve")
        office.run("lock", f"--platform={ADDED}")
        assert own.h1 in office.list_locked("h1")
        office.check(BASE)

    def test_upgrade_names_the_review_of_the_next_build(self, office):
        office.build(ADDED, NEW)
        office.build(ADDED)
        office.project.commit()
        assert "press `u`" in assert_not_written(office, "upgrade", "--all", expected=1)

    def test_resolve_adds_no_build_that_the_check_rejects(self, office):
        office.build(ADDED)
        office.build(ADDED, NEW)
        office.lock(office.mirrored[OLD][LINUX].h1)
        office.project.commit()
        start_merge(office, theirs=(OLD, [LINUX, ADDED]), ours=(NEW, [LINUX]))
        office.run("resolve", "--write", expected=1)
        assert office.list_locked("h1") == {office.mirrored[NEW][LINUX].h1}

    def test_build_that_the_base_locks_may_spread(self, office):
        own = office.build(ADDED)
        office.project.commit()
        copy_root(office, "main.tf")
        office.run("fix", "copy", f"--upgrade=datadog/datadog={OLD}", f"--platform={ADDED}", f"--platform={LINUX}")
        assert own.h1 in office.project.read_lock("copy")
        office.check("-r", BASE)

    def test_blocked_download_does_not_hide_it(self, office):
        office.project.commit()
        office.zip_again(LINUX)
        office.build(ADDED)
        office.failing, office.status = ".zip", 403
        assert find_codes(office.check(BASE, expected=1)) == {"unpublished-platform"}

    def test_it_passes_if_the_release_cannot_be_read(self, office):
        office.project.commit()
        office.build(ADDED)
        office.failing = ""
        office.check(BASE)

    def test_publishers_package_may_serve_another_platform(self, office):
        office.mirrored[OLD][ADDED] = office.mirrored[OLD].pop(DARWIN)
        office.lock(office.mirrored[OLD][LINUX].h1)
        office.project.commit()
        office.lock()
        assert "unpublished-platform" not in list_codes(office.run("check", BASE, expected=None).out)


@pytest.mark.parametrize("is_committed", [False, True], ids=["unpublished platform", "committed mirror"])
def test_next_build_can_be_approved_in_the_tui(office, is_committed):
    platform = LINUX if is_committed else ADDED
    own = office.build(platform, NEW)
    office.build(platform)
    if is_committed:
        TestCommittedMirror.commit(office)
    else:
        office.project.commit()

    async def scenario(driver):
        await choose_latest(driver, KNOWN)
        await give_reason(driver, "A")
        await driver.until_shown("Write")
        await driver.press("y")
        await driver.until(lambda: own.h1 in office.project.lock_file.read_text())

    open_review(SimpleNamespace(project=office.project, world=office.build_world()), scenario)
    git(office.project.directory, "add", APPROVALS, POLICY)
    git(office.project.directory, "commit", "-m", "Approve")
    office.check()


class TestCommittedMirror:
    @staticmethod
    def fill(office):
        write_packed(office.project.directory / "packages", office.list_copies())
        configure(office.project, 'filesystem_mirror { path = "packages" }')

    @classmethod
    def commit(cls, office):
        cls.fill(office)
        office.project.commit()

    @pytest.mark.parametrize(("is_swapped", "expected"), [(True, 1), (False, 0)])
    def test_new_release_is_compared(self, office, is_swapped, expected):
        if is_swapped:
            office.build(LINUX, NEW)
        self.commit(office)
        office.run("upgrade", "--all", expected=expected)
        assert (NEW in office.project.lock_file.read_text()) is not is_swapped
        office.lock(version=NEW)
        assert ("other-bytes" in find_codes(office.check(expected=expected))) is is_swapped

        office.failing = ""
        office.check()

    @pytest.mark.parametrize("command", ["lock", "fix"])
    def test_new_platform_is_compared(self, office, command):
        office.build(DARWIN)
        office.lock(office.mirrored[OLD][LINUX].h1)
        self.commit(office)
        assert_not_written(office, command, f"--platform={DARWIN}", expected=1)
        office.lock()
        assert "other-bytes" in find_codes(office.check(expected=1))

    @pytest.mark.parametrize(("is_swapped", "expected"), [(True, 1), (False, 0)])
    def test_only_the_new_platform_beside_an_old_patch_is_compared(self, office, is_swapped, expected):
        if is_swapped:
            office.build(DARWIN)
        office.lock(office.build(LINUX).h1)
        self.commit(office)
        office.run("lock", f"--platform={DARWIN}", expected=expected)
        assert (office.mirrored[OLD][DARWIN].h1 in office.list_locked("h1")) is not is_swapped
        office.lock()
        office.check(expected=expected)

    def test_check_suggests_locking_a_new_platform(self, office):
        office.lock(office.mirrored[OLD][DARWIN].h1)
        self.commit(office)
        assert "To add 1 hash" in office.run("check", expected=None).out

    def test_tui_leaves_a_new_platform_to_a_command_that_compares_it(self, office):
        office.lock(office.mirrored[OLD][DARWIN].h1)
        self.commit(office)

        async def scenario(driver):
            await select(driver, KNOWN)
            await driver.press("a")
            await driver.until_shown("not compared")

        open_review(SimpleNamespace(project=office.project, world=office.build_world()), scenario)
        office.run("fix", f"--platform={LINUX}")
        assert office.mirrored[OLD][LINUX].h1 in office.list_locked("h1")
        office.check()

    def test_patch_that_the_base_locks_is_left_alone(self, office):
        own = office.build(LINUX)
        self.commit(office)
        assert_not_written(office, "lock", expected=0)
        copy_root(office, "main.tf")
        office.run("fix", "copy", f"--upgrade=datadog/datadog={OLD}")
        assert own.h1 in office.project.read_lock("copy")

        office.check("-r")
        assert office.list_outside_requests() == []

    def test_new_signer_is_refused(self, office, signed_by_stranger):
        office.releases[NEW] = signed_by_stranger[NEW]
        self.commit(office)
        assert_not_written(office, "upgrade", "--all", expected=1)
        office.lock(version=NEW)
        assert "change-new-signer" in find_codes(office.check(expected=1))


@pytest.mark.parametrize(("signed_version", "expected"), [(NEW, 3), (OLD, 1)])
def test_key_file_shows_the_signer_although_the_origin_is_left_out(office, signed_version, expected):
    office.use(host=OPENTOFU_HOST)
    key, signature = office.releases[OLD].offered[0], office.releases[signed_version].signature
    office.releases = {version: replace(release, offered=()) for version, release in office.releases.items()}
    office.releases[NEW] = replace(office.releases[NEW], signature=signature)
    pin = f'signing_key "{key.fingerprint}" {{\n public_key = "key.asc"\n providers = ["{office.address}"]\n}}\n'
    office.project.write({POLICY: pin, "key.asc": key.armor})
    office.project.commit()

    office.mirrored[NEW][LINUX] = zip_again(office.mirrored[NEW][LINUX])
    office.lock(version=NEW)
    codes = find_codes(office.check(BASE, expected=expected))
    assert ("change-protection-removed" in codes) is (signed_version != NEW)
