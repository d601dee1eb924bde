"""A hook may pass a removal that CI questions only if an earlier push made that removal."""

from types import SimpleNamespace

import pytest

from simulation.adoption import adopt, start_team
from simulation.files import LOCK_FILE
from simulation.hook_judge import HookJudge
from simulation.reports import Alert
from simulation.setups import SetUp
from simulation.sides import Sides
from simulation.team import BrokenPromiseError

ROOT = "dev/app"


def test_only_the_removal_of_an_earlier_push_is_excused():
    with start_team(SetUp(), uses_real_client=False) as team:
        adopt(team)
        hook = team.run("check", ROOT)
        (team.top / ROOT / "main.tf").unlink()
        with_entries = team.read()
        team.write(f"{ROOT}/{LOCK_FILE}", "")
        without_entries = team.read()
        team.write(f"{ROOT}/{LOCK_FILE}", "# A later edit\n")

        def judge(before, code):
            sides = Sides("a push", before, team.read(), default_branch=None)
            ci = SimpleNamespace(alerts=[Alert(code, ROOT, "")])
            HookJudge(team, sides, hook, has_token=True).require_reason_to_pass(ci)

        judge(without_entries, "requirement-open")
        for before, code in ((with_entries, "requirement-open"), (without_entries, "entry-removed")):
            with pytest.raises(BrokenPromiseError):
                judge(before, code)
