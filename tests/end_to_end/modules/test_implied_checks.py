"""A plain `check` reads the affected modules and verifies a committed module lock, but an outage only warns."""

import pytest
from end_to_end.support.modules.module_checks import HEADER, LOCK
from end_to_end.support.modules.module_packages import HOST
from end_to_end.support.modules.module_team import registry_call, summarize_text
from end_to_end.support.repositories.fix_project import list_codes, require_widget
from servers.https import ConnectionFault, FaultMode

ENTRY = 'provider "registry.terraform.io/acme/widget" {\n  version = "1.0.0"\n}\n'


@pytest.fixture
def team(module_team):
    return module_team


@pytest.fixture
def moved(team):
    """The registry serves other code for a version that the committed module lock records."""
    team.start(registry_call("vpc"))
    team.publish("vpc", "1.0.0", "# moved")
    return team


def test_committed_module_lock_is_checked(moved):
    assert moved.run("check").code == 1


@pytest.mark.parametrize("option", ["--no-modules", "--offline", "--no-base"])
def test_options_that_imply_no_request(moved, option):
    moved.requested.clear()
    assert moved.run("check", option).code == 0
    assert not moved.requested


@pytest.mark.parametrize("options", [(), ("--fetch-known-modules",)])
def test_named_base_implies_the_check_of_the_module_lock(moved, options):
    assert moved.run("check", "--base=main", *options).code == 1


@pytest.mark.parametrize(
    "call",
    [
        pytest.param(registry_call("vpc"), id="registry"),
        pytest.param(f'module "vpc" {{\n  source = "https://{HOST}/m/acme/vpc/aws/1.0.0/download.zip"\n}}\n', id="zip"),
    ],
)
@pytest.mark.parametrize("options", [(), ("--base=main",)])
def test_change_cannot_choose_a_host(team, call, options):
    team.start("", "# No calls", is_locked=False)
    team.git("checkout", "main")
    team.root("dev", call)
    team.lock()
    entry = (team.top / LOCK).read_text()
    team.root("dev", "")
    team.write({LOCK: entry.replace(HOST, "modules.example.test")})
    team.commit()
    team.git("checkout", "-B", "change")
    team.root("dev", call)
    team.write({LOCK: entry})
    team.commit()
    team.requested.clear()

    result = team.run("check", *options)

    assert not team.requested
    assert summarize_text(result) == (0, {"module-unresolved", "module-change-unchecked"})
    assert team.run("check", "--modules", *options).code == 0
    assert team.requested


def test_host_that_only_the_bases_module_lock_names_is_known(moved):
    moved.git("checkout", "main")
    moved.root("dev", "")
    moved.root("prod", "")
    moved.commit()
    moved.root("dev", registry_call("vpc"))
    assert moved.run("check").code == 1


def test_change_can_neither_delete_nor_rewrite_the_module_lock(moved):
    moved.relock("vpc")
    moved.commit()
    assert "module-relocked" in summarize_text(moved.run("check"))[1]
    moved.git("rm", LOCK)
    moved.commit()
    assert moved.run("check").code == 1


def test_invalid_module_lock_is_a_missing_base_only_if_it_is_the_targets(team):
    def check_in_job():
        team.commit()
        return team.lockwarden.run("check", folder=team.top, CI="true", GITHUB_BASE_REF="main")

    team.start(registry_call("vpc"))
    team.git("update-ref", "refs/remotes/origin/main", "HEAD")
    valid = team.read_lock()
    team.write({LOCK: f"{valid}<<<<<<< HEAD\n=======\n>>>>>>> main\n"})
    broken = check_in_job()
    assert (broken.code, list_codes(broken.out)) == (2, [])
    assert LOCK in broken.err

    team.git("update-ref", "refs/remotes/origin/main", "HEAD")
    team.write({LOCK: valid})
    repaired = check_in_job()
    assert (repaired.code, list_codes(repaired.out)) == (3, ["base-missing"])


def test_module_bump_that_needs_a_provider_fails(team):
    team.start(registry_call("vpc"), is_locked=False)
    team.publish("vpc", "2.0.0", require_widget())
    team.root("dev", registry_call("vpc", "2.0.0"))
    assert team.run("check").code == 1
    assert team.run("check", "--no-modules").code == 0


def test_outage_only_warns_even_for_a_new_entry(team):
    team.start(registry_call("vpc"))
    team.root("dev", registry_call("eks"))
    team.lock()
    team.commit()
    team.down, team.down_status = "/m/acme", 401
    result = team.run("check")
    assert result.code == 0, result.out
    assert "module-unresolved" in summarize_text(result)[1]
    warnings = team.run("check", "--format=json").report["module_warnings"]
    assert {(item["code"], item["path"]) for item in warnings} == {
        ("module-unresolved", "dev/main.tf"),
        ("module-unresolved", "prod/main.tf"),
    }
    assert team.run("check", "--modules").code == 3


def test_entry_without_a_call_matters_only_to_the_whole_repository(team):
    team.start(registry_call("db"))
    team.root("dev", registry_call("vpc"))
    team.lock()
    team.root("dev", registry_call("db"))
    team.commit()
    assert summarize_text(team.run("check")) == (3, {"module-lock-unchecked"})
    assert team.run("check", "prod").code == 0


def test_edited_copy_only_warns_on_a_laptop(team):
    team.start(registry_call("vpc"))
    team.install("dev", "vpc", is_edited=True)
    assert summarize_text(team.run("check")) == (0, {"module-changed"})
    assert team.lockwarden.run("check", folder=team.top, CI="true").code == 1


def test_blocked_host_costs_one_probe(team):
    team.start(registry_call("vpc"))
    team.root("dev", registry_call("eks"))
    team.lock()
    requested = []

    def stall(host, path, headers):
        requested.append(path)
        raise ConnectionFault(FaultMode.STALL)

    team.server.serve(stall)
    assert team.run("check").code == 0
    assert requested == ["/.well-known/terraform.json"]


@pytest.mark.parametrize(
    ("declaration", "version", "options", "expected"),
    [
        pytest.param(require_widget(), "1.0.0", (), (0, "removal-unconfirmed"), id="with its declaration"),
        pytest.param("", "1.0.0", (), (3, "requirement-open"), id="only a module can have required it"),
        pytest.param(require_widget(), "2.0.0", (), (3, "requirement-open"), id="the call has changed"),
        pytest.param(require_widget(), "1.0.0", ("--base=main",), (3, "requirement-open"), id="named base"),
    ],
)
def test_removal_beside_an_unreadable_module(team, declaration, version, options, expected):
    team.start(registry_call("vpc"), is_locked=False)
    team.write({"dev/main.tf": declaration + registry_call("vpc"), "dev/.terraform.lock.hcl": HEADER + ENTRY})
    team.git("checkout", "main")
    team.commit()
    team.root("dev", registry_call("vpc", version))
    team.down, team.down_status = "/m/acme", 401

    result = team.run("check", *options)

    assert result.code == expected[0]
    assert expected[1] in list_codes(result.out)
    assert "401" in result.out


@pytest.mark.parametrize(("new_release", "expected"), [("", 0), (require_widget(), 1)], ids=["unused", "required"])
def test_hook_in_a_job_reads_the_module_whose_upgrade_drops_an_entry(team, new_release, expected):
    team.publish("vpc", "1.0.0", require_widget())
    team.publish("vpc", "2.0.0", new_release)
    team.write({"dev/main.tf": registry_call("vpc"), "dev/.terraform.lock.hcl": HEADER + ENTRY})
    team.commit()
    team.git("update-ref", "refs/remotes/origin/main", "HEAD")
    team.git("checkout", "-b", "bump")
    team.root("dev", registry_call("vpc", "2.0.0"))
    team.commit()

    job = {"CI": "true", "GITHUB_BASE_REF": "main"}
    hook = ("--names-follow", "--base", "HEAD", "--", "dev/main.tf", "dev/.terraform.lock.hcl")
    assert team.lockwarden.run("check", folder=team.top, **job).code == expected
    assert team.lockwarden.run("check", *hook, folder=team.top, PRE_COMMIT="1", **job).code == expected


class TestBranchThatIsBehind:
    @pytest.fixture
    def behind(self, team):
        """Main has upgraded the module, and deleted the entry of the release that the branch still calls."""
        team.start(registry_call("vpc"))
        team.write({"NOTES.md": "An edit"})
        team.commit()
        team.git("checkout", "main")
        team.publish("vpc", "1.1.0")
        team.root("dev", registry_call("vpc", "1.1.0"))
        (team.top / LOCK).unlink()
        team.lock()
        team.commit()
        team.git("checkout", "change")
        return team

    def test_old_entry_applies_unless_the_modules_were_asked_for(self, behind):
        assert summarize_text(behind.run("check", "--base=main")) == (0, set())
        assert summarize_text(behind.run("check", "--base=main", "--modules")) == (1, {"module-not-locked"})

    @pytest.mark.parametrize("root", ["new", "prod"])
    def test_old_entry_covers_no_new_call(self, behind, root):
        behind.root(root, registry_call("vpc"))
        result = behind.run("check", "--base=main")
        assert summarize_text(result) == (1, {"module-not-locked"})
        assert f"{root}/main.tf" in result.out
        assert "dev/main.tf" not in result.out

    def test_old_entry_covers_a_moved_root(self, behind):
        behind.git("mv", "dev", "stage")
        assert summarize_text(behind.run("check", "--base=main")) == (0, set())

    def test_old_entry_of_a_nested_module_covers_only_the_old_parent(self, team):
        team.start(registry_call("eks"))
        team.git("checkout", "main")
        team.root("dev", "")
        team.drop("vpc")
        team.commit()
        team.git("checkout", "change")
        assert summarize_text(team.run("check", "--base=main")) == (0, set())
        team.root("new", registry_call("eks"))
        assert summarize_text(team.run("check", "--base=main")) == (1, {"module-not-locked"})

    def test_old_entry_still_detects_a_moved_release(self, behind):
        behind.publish("vpc", "1.0.0", "# moved")
        assert behind.run("check", "--base=main").code == 1

    def test_old_entry_cannot_be_locked_again(self, behind):
        behind.publish("vpc", "1.0.0", "# moved")
        (behind.top / LOCK).unlink()
        behind.lock()
        behind.commit()
        assert behind.run("check", "--base=main").code == 1

    def test_module_lock_that_main_has_added_since_is_not_required(self, team):
        team.start(registry_call("vpc"), is_locked=False)
        team.write({"NOTES.md": "An edit"})
        team.commit()
        team.git("checkout", "main")
        team.lock()
        team.commit()
        team.git("checkout", "change")
        assert summarize_text(team.run("check")) == (0, set())
