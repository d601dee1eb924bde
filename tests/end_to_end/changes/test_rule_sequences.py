"""Whatever a change does to the rules, the comparison agrees with real checks, and the exit code stays the same.

Set RULE_CASES to run more seeds than the default sample.
"""

import os
import random
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.thorough import THOROUGH
from builders.versioned_releases import DARWIN, LINUX, WINDOWS
from end_to_end.support.repositories.fix_project import ADDRESS, PLANTED_H1, Project, render_rule, require_widget
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, POLICY, Team, list_effects

SEEDS = range(int(os.environ.get("RULE_CASES", "200" if THOROUGH else "4")))
RELEASES = ("old", "new, other key")
ROOTS = ("envs/a", "envs/b", "tools")
RULE_FILES = (POLICY, POLICY, f"envs/{POLICY}", APPROVALS)
JSON = ("--format", "json")


class Generator:
    def __init__(self, team: Team, seed: int) -> None:
        self.team, self.random = team, random.Random(seed)

    def lock(self, root: str) -> None:
        planted = [PLANTED_H1] if self.random.random() < 0.25 else []
        platforms = self.random.choice(([LINUX], [LINUX, DARWIN]))
        self.team.lock(root, self.random.choice(RELEASES), *planted, platforms=platforms)

    def edit_rules(self) -> None:
        name = self.random.choice(RULE_FILES)
        path = self.team.project.directory / name
        if path.exists() and self.random.random() < 0.2:
            path.unlink()
        elif name == APPROVALS:
            self.team.project.write({name: self.render_approval()})
        else:
            self.team.project.write({name: "".join(self.random.sample(self.list_blocks(), self.random.randint(0, 2)))})

    def list_blocks(self) -> list[str]:
        key = self.team.fingerprint(self.random.choice(RELEASES))
        return [
            *map(self.team.render_pins, RELEASES),
            render_rule("deny", f'signing_key = "{key}"', 'reason = "leaked"'),
            render_rule("deny", f'versions = "{self.random.choice(("< 1.1.0", "1.1.0"))}"', 'reason = "bad"'),
            render_rule("require", f'platforms = ["{self.random.choice((DARWIN, WINDOWS))}"]', 'schemes = ["h1"]'),
            render_rule("require", "lock_file = true"),
            render_rule("require", "signed = true"),
            render_rule("require", f"min_age_days = {self.random.choice((1, 30))}"),
            render_rule("sources", "trust_registry_hashes = true"),
            render_rule("ignore", 'codes = ["unexplained", "key-changed", "roots-will-fail"]', 'reason = "quiet"'),
        ]

    def render_approval(self) -> str:
        return (
            f'approval "{ADDRESS}" {{\nversion = "{self.random.choice(("1.0.0", "1.1.0"))}"\n'
            f'hashes = ["{PLANTED_H1}"]\nverdict = "unexplained"\nby = "Ada"\n'
            f'at = "{datetime.now(UTC):%Y-%m-%dT00:00:00Z}"\nreason = "own build"\n}}\n'
        )


def check_each_root(team: Team) -> dict[str, int]:
    """Return the exit codes of real checks without a base."""
    codes = {root: team.run("check", root, expected=None).code for root in ROOTS}
    problems = team.run("check", "--recursive", *JSON, expected=None).report["unlocked_roots"]
    return {**codes, "bare": int(any(problem["severity"] == "error" for problem in problems))}


@pytest.mark.parametrize("seed", SEEDS)
def test_comparison_agrees_with_real_checks_and_admits_nothing(project: Project, seed: int) -> None:
    project.publish(*RELEASES)
    team = Team.create(project)
    generator = Generator(team, seed)
    for root in ROOTS:
        generator.lock(root)
    for _ in range(2):
        generator.edit_rules()
    team.merge({"bare/main.tf": require_widget() + BACKEND})

    # Half of the changes also edit a lock file. The old rules are then tried on the edited file.
    if seed % 2:
        generator.lock(generator.random.choice(ROOTS))
    before = check_each_root(team)
    without_new_rules = team.review(expected=None).code
    for _ in range(2):
        generator.edit_rules()
    team.git("add", "--all")
    team.git("commit", "--allow-empty", "-m", "Change")
    report = team.review(*JSON, expected=None).report
    after = check_each_root(team)

    assert report["exit_code"] == without_new_rules
    rules = report.get("rules", {"roots": []})
    effects = list_effects({"rules": rules})
    for root, code in after.items():
        assert (effects.get(root) == "will-fail") == (code == 1 and before[root] != 1), root
        assert (effects.get(root) == "will-pass") == (code == 0 and before[root] != 0), root
    for outcome in rules["roots"]:
        root = str(Path(outcome["path"]).parent)
        assert (outcome["before"], outcome["after"]) == (before[root], after[root])
