"""A moved tag is not accepted under a new spelling of its version, and is not pinned."""

import json
import os
import shutil
import subprocess

import pytest
from end_to_end.support.modules.module_checks import Sources, install_modules
from end_to_end.support.modules.module_packages import HOST
from end_to_end.support.modules.module_team import registry_call, summarize

GIT = f"git::https://{HOST}/vpc.git?ref=v1.0.0"


def render_calls(source, *names):
    return "".join(f'module "{name}" {{\n  source = "{source}"\n}}\n' for name in names)


@pytest.mark.parametrize("constraint", ["~> 1.0.0", ">= 0.9"])
@pytest.mark.parametrize("has_moved", [False, True])
def test_range_that_selects_a_named_release_is_a_relock(module_team, constraint, has_moved):
    module_team.releases["vpc"]["0.9.0"] = module_team.releases["vpc"]["1.0.0"]
    module_team.start(registry_call("vpc"))
    if has_moved:
        module_team.publish("vpc", "1.0.0", "# moved")
    module_team.root("dev", registry_call("vpc", constraint))
    module_team.relock("vpc")
    expected = (1, {"module-relocked"}) if has_moved else (0, set())
    assert summarize(module_team.run_ci()) == expected
    assert summarize(module_team.run_hook()) == expected


@pytest.mark.parametrize(
    ("constraint", "moved", "down", "expected"),
    [
        pytest.param("~> 1.1.0", "1.1.0", "", (1, {"module-relocked"}), id="moved"),
        pytest.param("1.1.0", "1.1.0", "", (1, {"module-relocked"}), id="moved, and now named"),
        pytest.param("1.2.0", "", "", (0, set()), id="newer release"),
        pytest.param("~> 1.0.0", "", "", (0, set()), id="older release"),
        pytest.param("~> 1.1.0", "1.1.0", "/1.2.0/", (3, {"module-lock-unchecked"}), id="outage"),
    ],
)
def test_new_version_is_compared_with_the_entry_of_a_range(module_team, constraint, moved, down, expected):
    module_team.publish("vpc", "1.1.0")
    module_team.start(registry_call("vpc", "~> 1.0"))
    module_team.publish("vpc", "1.2.0")
    if moved:
        module_team.publish("vpc", moved, "# moved")
    module_team.root("dev", registry_call("vpc", constraint))
    module_team.relock("vpc")
    module_team.down = down
    assert summarize(module_team.run_ci()) == expected


def install_with_terraform(team, *options):
    """Return the text of the module `vpc`, as Terraform installs it in `dev`."""
    environment = {**team.lockwarden.environment, "PATH": os.environ["PATH"], "CHECKPOINT_DISABLE": "1"}
    environment["GIT_SSL_CAINFO"] = environment["SSL_CERT_FILE"]
    subprocess.run([shutil.which("terraform"), "get", *options], cwd=team.top / "dev", env=environment, check=True)
    return (team.top / "dev/.terraform/modules/vpc/main.tf").read_text()


@pytest.mark.needs("terraform")
def test_terraform_installs_the_moved_release_for_a_range(module_team):
    module_team.start(registry_call("vpc"))
    module_team.publish("vpc", "1.0.0", "# moved")
    module_team.root("dev", registry_call("vpc", "~> 1.0.0"))
    module_team.relock("vpc")
    assert summarize(module_team.run_ci()) == (1, {"module-relocked"})
    assert "# moved" in install_with_terraform(module_team)


@pytest.mark.needs("terraform")
def test_moved_tag_is_pinned_once_terraform_has_installed_it(module_team):
    module_team.upstream.commit_files({"main.tf": "# reviewed\n"})
    module_team.start(render_calls(GIT, "vpc"), is_locked=False)
    assert install_with_terraform(module_team) == "# reviewed\n"
    commit = module_team.upstream.commit_files({"main.tf": "# moved\n"})
    assert module_team.run("modules", "--pin", "--write", "dev").code == 3
    assert count_pins(module_team, commit) == 0

    assert install_with_terraform(module_team, "-update") == "# moved\n"
    assert module_team.run("modules", "--pin", "--write", "dev").code == 0
    assert count_pins(module_team, commit) == 1


def test_range_that_selects_another_release_passes(module_team):
    module_team.start(registry_call("vpc"))
    module_team.publish("vpc", "1.0.1")
    module_team.root("dev", registry_call("vpc", "~> 1.0.0"))
    module_team.relock("vpc")
    assert summarize(module_team.run_ci()) == (0, set())


def install_checkout(team):
    """Install two calls of one tag in `dev`. As with the clients, only the first copy has `.git`."""
    commit = team.upstream.commit_files({"main.tf": "# reviewed\n"})
    team.start(render_calls(GIT, "a", "b"), render_calls(GIT.replace(".git?", ".git//.?"), "a"), is_locked=False)
    records = [{"Key": key, "Source": GIT, "Dir": f".terraform/modules/{key}"} for key in "ab"]
    files = {"modules.json": json.dumps({"Modules": records}), "a/.git/HEAD": commit}
    files |= {"a/main.tf": "# edited here\n", "b/main.tf": "# edited here\n"}
    team.write({f"dev/.terraform/modules/{name}": text for name, text in files.items()})
    return commit


def count_pins(team, commit):
    return sum((team.top / root / "main.tf").read_text().count(commit) for root in ("dev", "prod"))


@pytest.mark.parametrize("has_moved", [False, True])
def test_one_checkout_decides_for_every_call_of_its_tag(module_team, has_moved):
    commit = install_checkout(module_team)
    if has_moved:
        commit = module_team.upstream.commit_files({"main.tf": "# moved\n"})
    assert module_team.run("modules", "--pin", "--write", "-r").code == (3 if has_moved else 0)
    assert count_pins(module_team, commit) == (0 if has_moved else 3)


@pytest.mark.parametrize("has_moved", [False, True])
def test_tui_pins_no_moved_tag(module_team, has_moved):
    commit = install_checkout(module_team)
    if has_moved:
        commit = module_team.upstream.commit_files({"main.tf": "# moved\n"})
    module_team.run_tui("r", "P", "y", base="")
    assert count_pins(module_team, commit) == (0 if has_moved else 2)


def test_revision_in_the_module_lock_is_pinned_despite_an_old_copy(module_team):
    install_checkout(module_team)
    commit = module_team.upstream.commit_files({"main.tf": "# accepted\n"})
    module_team.root("prod", render_calls(GIT, "a"))
    installed, aside = module_team.top / "dev/.terraform", module_team.top.with_name("aside")
    installed.rename(aside)
    assert module_team.lock().code == 0
    aside.rename(installed)
    module_team.run("modules", "--pin", "--write", "-r")
    assert count_pins(module_team, commit) == 3


@pytest.mark.parametrize("upstream", ["same", "moved", "package unavailable"])
def test_copy_without_a_commit_is_compared_by_its_files(module_team, https_server, upstream):
    sources = Sources(https_server, module_team.upstream)
    source = f"oci://{HOST}/mods/vpc?tag=1.0.0"
    digest = sources.push({"main.tf": b"# moved" if upstream == "moved" else b"# reviewed"})
    if upstream == "package unavailable":
        sources.shelf.blobs.clear()
    module_team.root("dev", render_calls(source, "a"))
    install_modules(module_team.top / "dev", {"a": source}, {"a": {"main.tf": "# reviewed"}})
    result = module_team.run("modules", "--pin", "--write", "dev")
    assert result.code == (0 if upstream == "same" else 3)
    assert (digest in (module_team.top / "dev/main.tf").read_text()) is (upstream == "same")
