"""A provider's entry is pruned after `apply`, in a root that also calls a module that the check cannot read."""

import re

import pytest
from end_to_end.support.modules.module_checks import HEADER
from end_to_end.support.modules.module_team import HOST, JSON_HEADERS, registry_call
from end_to_end.support.repositories.fix_project import require_widget
from servers.https import ConnectionFault, FaultMode

from lockwarden.demo.world import Response

ENTRY = 'provider "registry.terraform.io/acme/widget" {\n  version = "1.0.0"\n}\n'
LOCK_FILE, POLICY = "dev/.terraform.lock.hcl", ".lockwarden.hcl"
CALL = registry_call("vpc")
GIT_CALL = f'module "vpc" {{\n  source = "git::https://{HOST}/vpc.git?ref=v1.0.0"\n}}\n'
WARNS, INCOMPLETE, ALLOWED = (0, "removal-unconfirmed"), (3, "requirement-open"), (0, "removal-allowed")


@pytest.fixture
def team(module_team):
    module_team.write({"dev/main.tf": CALL, LOCK_FILE: HEADER + ENTRY})
    module_team.down, module_team.down_status = "/m/acme", 401
    return module_team


def commit(team, *changes):
    for files in changes:
        team.write(files)
        team.commit()


def prune(team):
    team.git("checkout", "-b", "prune")
    commit(team, {LOCK_FILE: HEADER})


def check(team, *options):
    result = team.run("check", "-v", *options)
    (code,) = (code for _, code in (WARNS, INCOMPLETE, ALLOWED) if f"[{code}]" in result.out)
    return result.code, code


@pytest.mark.parametrize(("later_call", "expected"), [(CALL, WARNS), (registry_call("vpc", "2.0.0"), INCOMPLETE)])
def test_declaration_that_an_earlier_merge_removed(team, later_call, expected):
    caller = 'module "local" {\n  source = "../local"\n}\n'
    commit(team, {"dev/local.tf": caller, "local/main.tf": require_widget()})
    team.git("checkout", "-b", "undeclare")
    commit(team, {"local/main.tf": "# Nothing\n"})
    team.git("checkout", "main")
    team.git("merge", "--no-ff", "--no-edit", "undeclare")
    commit(team, {"dev/main.tf": "# An edit\n" + later_call}, {"prod/main.tf": "# Another root\n"})
    prune(team)
    assert check(team) == expected


@pytest.mark.parametrize(("status", "expected"), [(403, WARNS), (429, INCOMPLETE), (503, INCOMPLETE)])
@pytest.mark.parametrize(("call", "path"), [(CALL, "/m/acme"), (GIT_CALL, "/vpc.git")], ids=["registry", "git"])
def test_busy_host_is_no_excuse(team, call, path, status, expected):
    team.write({"dev/main.tf": call})
    team.down = path
    commit(team, {"dev/versions.tf": require_widget()}, {"dev/versions.tf": "# Nothing\n"})
    prune(team)
    team.down_status = status
    assert check(team) == expected


@pytest.mark.parametrize(("fault", "expected"), [(FaultMode.RESET, INCOMPLETE), (FaultMode.STALL, WARNS)])
def test_host_that_drops_the_connection_is_no_excuse_unlike_a_blocked_one(team, fault, expected):
    commit(team, {"dev/versions.tf": require_widget()}, {"dev/versions.tf": "# Nothing\n"})
    prune(team)

    def respond(host, path, headers):
        if fault is FaultMode.RESET and path.startswith("/.well-known/"):
            return Response(status=200, headers=JSON_HEADERS, body=b'{"modules.v1": "/m/"}')
        raise ConnectionFault(fault)

    team.server.serve(respond)
    assert check(team) == expected


def test_declaration_on_a_side_branch_or_in_the_change_does_not_count(team):
    there_and_back = {"dev/versions.tf": require_widget()}, {"dev/versions.tf": "# Nothing\n"}
    team.commit()
    team.git("checkout", "-b", "side")
    commit(team, *there_and_back)
    team.git("checkout", "main")
    team.git("merge", "--no-ff", "--no-edit", "side")
    prune(team)
    commit(team, *there_and_back)
    assert check(team) == INCOMPLETE


def test_ignore_block_from_the_hint_applies_once_it_is_merged(team):
    team.commit()
    prune(team)
    settings = re.findall(r"`((?:codes|providers) = [^`]*)`", team.run("check").out)
    policy = {POLICY: "\n".join(("ignore {", *settings, 'reason = "Applied"', "}\n"))}
    team.write(policy)
    assert check(team) == INCOMPLETE

    team.git("checkout", "main")
    team.commit()
    team.git("rebase", "main", "prune")
    assert check(team) == ALLOWED
    team.git("rm", LOCK_FILE)
    assert check(team, "--base=main") == ALLOWED


def test_root_cannot_move_into_the_paths_of_the_block(team):
    settings = 'codes = ["requirement-open"]', 'providers = ["registry.terraform.io/acme/widget"]', 'reason = "Applied"'
    commit(team, {POLICY: "\n".join(("ignore {", *settings, 'paths = ["sandbox/**"]', "}\n"))})
    prune(team)
    team.git("mv", "dev", "sandbox")
    team.commit()
    assert check(team) == INCOMPLETE
