"""Which modules a check downloads, and from which hosts, for each option and each kind of base."""

from collections import Counter

import pytest
from end_to_end.support.modules.module_packages import build_zip
from end_to_end.support.modules.remote_modules import MODULE_HOST, render_call
from end_to_end.support.repositories.fix_project import require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, MAIN, POLICY, Team, render_ban

from lockwarden.demo.world import Response

NEW_HOST = "new.example.test"
ARCHIVES = {
    "unaffected": (MODULE_HOST, "/unaffected.zip"),
    "affected": (MODULE_HOST, "/affected.zip"),
    "new host": (NEW_HOST, "/new.zip"),
}
NOTHING = set()
AFFECTED = {"affected"}
KNOWN_HOSTS = {"affected", "unaffected"}
EVERYTHING = set(ARCHIVES)
JOB = {"CI": "true", "GITHUB_BASE_REF": "main"}

# For each option: the downloads without a module lock, and with one at the base.
WITH_A_BASE = {
    "": (AFFECTED, KNOWN_HOSTS),
    "--no-modules": (NOTHING, NOTHING),
    "--fetch-modules": (EVERYTHING, EVERYTHING),
    "--modules": (EVERYTHING, EVERYTHING),
}
WITH_A_TARGET = WITH_A_BASE | {
    "--fetch-known-modules": (AFFECTED, KNOWN_HOSTS),
    "--affected-only": (AFFECTED, AFFECTED),
    "--no-modules --fetch-known-modules": (AFFECTED, AFFECTED),
}
WITHOUT_A_BASE = WITH_A_BASE | {"": (NOTHING, NOTHING)}
TABLE = {
    "topic branch": WITH_A_BASE | {"--offline": (NOTHING, NOTHING), "--no-config": (NOTHING, NOTHING)},
    "job": WITH_A_TARGET,
    "named base": WITH_A_TARGET,
    "no base": WITHOUT_A_BASE,
    "job without its target": WITHOUT_A_BASE | {"--fetch-known-modules": (NOTHING, NOTHING)},
    "merged": WITH_A_BASE | {"": (NOTHING, EVERYTHING)},
}


def render_root(*names):
    urls = (f"https://{host}{path}" for host, path in map(ARCHIVES.get, names))
    calls = (render_call(url).replace('module "', f'module "m{index}', 1) for index, url in enumerate(urls))
    return require_widget() + BACKEND + "".join(calls)


def build_change(project, *, has_module_lock):
    """On main, `prod` calls a module. The change makes `dev` call one on the same host, and one on a new host."""
    archive = Response.from_bytes(build_zip({"main.tf": b"# Empty\n"}))
    sites = {}
    for host, path in ARCHIVES.values():
        sites.setdefault(host, {})[path] = archive
    project.publish("old", sites=sites.items())
    team = Team.create(project, dev="old", prod="old")
    team.merge({"prod/main.tf": render_root("unaffected")})
    if has_module_lock:
        team.run("modules", "--lock", "--recursive")
        team.merge()
    team.git("checkout", "-b", "change")
    project.write({"dev/main.tf": render_root("affected", "new host")})
    project.commit()
    return team


def enter(situation, team):
    """Return the situation's options and variables."""
    if situation == "job without its target":
        team.git("update-ref", "-d", MAIN)
    if situation == "merged":
        team.git("update-ref", MAIN, "HEAD")
    options = {"named base": [f"--base={MAIN}"], "no base": ["--no-base"]}
    return options.get(situation, []), JOB if situation.startswith("job") else {}


@pytest.mark.parametrize("has_module_lock", [False, True], ids=["no module lock", "module lock"])
@pytest.mark.parametrize("situation", TABLE)
def test_downloads(project, situation, has_module_lock):
    team = build_change(project, has_module_lock=has_module_lock)
    arguments, variables = enter(situation, team)
    journal = project.server.journal

    def list_downloads(options):
        start = len(journal.requests)
        command = ("check", "--no-cache", *arguments, *options.split())
        project.lockwarden.run(*command, folder=project.directory, expected=None, **variables)
        requested = {(request.host, request.path) for request in journal.requests[start:]}
        return {name for name, archive in ARCHIVES.items() if archive in requested}

    expected = {options: downloads[has_module_lock] for options, downloads in TABLE[situation].items()}
    assert {options: list_downloads(options) for options in expected} == expected


def test_evaluations_share_their_downloads(project):
    build_change(project, has_module_lock=False)
    project.write({POLICY: render_ban("0.9.0")})
    project.commit()
    start = len(project.server.journal.requests)
    project.lockwarden.run("check", "--no-cache", "--fetch-modules", folder=project.directory, **JOB)

    requested = Counter((request.host, request.path) for request in project.server.journal.requests[start:])
    assert {requested[archive] for archive in ARCHIVES.values()} == {1}
