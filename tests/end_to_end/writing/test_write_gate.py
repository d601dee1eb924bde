"""Every writer against every hazard. Each case asserts the hashes that the lock file accepts afterwards."""

import pytest
from builders.versioned_releases import DARWIN, LINUX
from end_to_end.support.commands.gate_table import EXPECTED, WRITERS, prepare
from end_to_end.support.commands.write_gate import read_accepted_hashes
from end_to_end.support.repositories.fix_project import Project

pytestmark = pytest.mark.for_coverage


@pytest.mark.parametrize("writer", WRITERS)
@pytest.mark.parametrize("hazard", EXPECTED)
def test_writer_against_hazard(project: Project, hazard: str, writer: str) -> None:
    case = prepare(project, hazard)
    kind, arrange, write = WRITERS[writer]
    before = read_accepted_hashes(project)
    linux, own = case.old.packages[LINUX].h1, case.offered.packages[LINUX].h1
    outcomes = {
        "unchanged": before,
        "linux added": before | {linux},
        "own build added": before | {own},
        "linux and own build added": before | {linux, own},
        "offered": {*case.their_hashes, case.offered.packages[DARWIN].h1},
        "in conflict": set(),
    }
    arrange(case)
    write(case)
    assert read_accepted_hashes(project) == outcomes[EXPECTED[hazard][kind]]
