"""If its report cannot be printed, a command still writes all of its files, and names them on stderr."""

import os
import re
import tempfile
from pathlib import Path

import pytest
from builders.registry_metadata import Registry, target
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.support.mirrors.company import APPROVALS, PATCHED, POLICY
from end_to_end.support.modules.module_packages import HOST, ZIP, MemoryRepository, add_module, call, serve
from end_to_end.support.repositories.fix_project import require_widget
from servers.installed import COMMAND_TIMEOUT, Lockwarden
from servers.warm import start_forked

pytestmark = pytest.mark.skipif(not Path("/dev/full").exists(), reason="this system has no /dev/full")


def run_with_full_stdout(lockwarden: Lockwarden, folder: Path, *arguments: str | Path) -> set[Path]:
    """Return the paths that stderr lists."""
    with tempfile.TemporaryFile() as stderr, Path(os.devnull).open() as stdin, Path("/dev/full").open("w") as full:
        streams = (stdin.fileno(), full.fileno(), stderr.fileno())
        process = start_forked(arguments, folder=folder, environment=lockwarden.environment, streams=streams)
        assert process.wait(COMMAND_TIMEOUT) == 2
        stderr.seek(0)
        errors = stderr.read().decode()
    assert "No space left on device" in errors
    return {(folder / name).resolve() for name in re.findall(r"^  (\S+)$", errors, re.MULTILINE)}


def assert_writes(project, names: list[str], *arguments: str | Path) -> None:
    paths = {(project.directory / name).resolve() for name in names}
    assert run_with_full_stdout(project.lockwarden, project.directory, *arguments) == paths
    assert all(path.exists() for path in paths)


def test_pin_writes_every_policy(project):
    for root in "ab":
        files = {"main.tf": require_widget(), LOCK_FILE: project.render("old"), POLICY: "# Ours\n"}
        project.write({f"{root}/{name}": text for name, text in files.items()})
    fingerprint, policies = project.releases["old"].offered[0].fingerprint, [f"a/{POLICY}", f"b/{POLICY}"]
    assert_writes(project, policies, "pin", "acme/widget", fingerprint, "a", "b")
    assert all(fingerprint in (project.directory / name).read_text() for name in policies)
    assert_writes(project, [], "pin", "acme/widget", fingerprint, "a", "b")


def test_init(project):
    assert_writes(project, [], "init")
    assert_writes(project, [POLICY], "init", "--write")
    assert_writes(project, [], "init", "--write")
    project.write({POLICY: "# Ours\n"})
    assert_writes(project, [POLICY], "init", "--write")


def test_approve(company, tmp_path):
    company.start(PATCHED)
    archive = tmp_path / f"terraform-provider-widget_1.0.0_{LINUX}.zip"
    archive.write_bytes(company.mirrored[PATCHED, "1.0.0"][LINUX].archive)
    assert_writes(company.project, [APPROVALS], "approve", f"{PATCHED}=1.0.0", archive, "--reason", "Our patch")


def test_bundle(project):
    assert_writes(project, ["evidence.tar"], "bundle", "--output=evidence.tar")


def test_fill_mirror(project):
    assert_writes(project, [], "fill-mirror", "--output=mirror", "--dry-run")
    assert_writes(project, ["mirror"], "fill-mirror", "--output=mirror")


def test_module_commands(project):
    shelf, source = MemoryRepository(), f"oci://{HOST}/mods/vpc"
    digest = add_module(shelf, ZIP)
    serve(project.server, shelf)
    project.write({"a.tf": call("a", source), "b.tf": call("b", source)})
    assert_writes(project, ["a.tf", "b.tf"], "modules", "--pin", "--write")
    assert all(digest in (project.directory / name).read_text() for name in ("a.tf", "b.tf"))
    assert_writes(project, ["vpc"], "get", source, "vpc")


def test_backfill(backfilled):
    backfilled.serve(Registry([target("widget")]))
    backfilled.backfill("--step=run", expected=0)
    arguments = "registry", "backfill", ".", "--step=apply", "--journal", backfilled.journal
    (written,) = run_with_full_stdout(backfilled.lockwarden, backfilled.folder, *arguments)
    assert "h1:" in written.read_text()
