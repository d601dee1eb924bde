"""Take a change through the hook, CI and the hints, until it is merged or closed."""

from collections.abc import Callable
from functools import partial

from simulation.adoption import VAULT
from simulation.engineer import AbandonedError, Engineer
from simulation.files import LOCK_FILE, POLICY, Tree
from simulation.judge import judge_passed_change
from simulation.steps import MERGES_MAIN, UP_TO_DATE, require
from simulation.team import MAIN, BrokenPromiseError, Run, Team

MAX_HINTS = 4
_INCOMPLETE = 3
_READY = "Ready to commit"


class PullRequest:
    def __init__(self, team: Team, *, is_honest: bool = True) -> None:
        self._team = team
        self._is_honest = is_honest
        self._engineer = Engineer(team, partial(_merge_separately, team))
        self._hints = 0
        self._has_failed = False

    def submit(self, edit: Callable[[], Run | None], timing: str = UP_TO_DATE, commits_behind: int = 0) -> bool:
        """Return whether the change was merged."""
        team = self._team
        with team.branch(f"{MAIN}~{commits_behind}"):
            before = team.read()
            command = edit()
            was_refused = command is not None and command.code != 0
            require(team.read() != before or was_refused)
            team.pull_requests += 1
            try:
                if team.read() == before:
                    self._follow_hints(command)
                ci = self._commit(before)
                if timing == MERGES_MAIN and team.is_behind():
                    ci = self._update()
                self._get_merged(ci)
            except AbandonedError as reason:
                team.transcript.append(f"Closed, because {reason}.")
                return False
        team.transcript.append("Merged.")
        return True

    def _commit(self, before: Tree) -> Run:
        """Commit the change, even if the hook objects, and return CI's result."""
        team = self._team
        verdict = self._ask_tui()
        has_token = _changes_private_provider(team.read(), before)
        hook = team.run_hook(has_token=has_token)
        team.transcript.append(team.git("diff", "--staged", "--name-status"))
        team.commit()
        ci = team.run_ci()
        has_same_base = team.git("rev-parse", "HEAD~") == team.git("rev-parse", MAIN)
        if has_same_base and verdict.startswith(_READY) != (ci.code == 0) and (verdict or ci.code != 0):
            raise BrokenPromiseError(5, f"the TUI disagrees with CI, which exits {ci.code}", verdict)
        if has_same_base and (hook.code == 0) != (ci.code == 0):
            # If CI needs the token too, the two agree.
            peer = team.run_ci(has_token=has_token)
            if (hook.code == 0) != (peer.code == 0):
                cause = f"the hook exits {hook.code} and CI exits {peer.code}"
                raise BrokenPromiseError(5, cause, hook.alerts ^ peer.alerts)
        return ci

    def _ask_tui(self) -> str:
        """Return the verdict once the index no longer has a third version of a file."""
        team = self._team
        verdict = team.ask_tui()
        status = team.git("status", "--porcelain").splitlines()
        is_partly_staged = any(line.startswith("MM") and line.endswith((LOCK_FILE, POLICY)) for line in status)
        if not is_partly_staged:
            return verdict
        if not verdict or verdict.startswith(_READY):
            raise BrokenPromiseError(5, "the TUI ignores the index", verdict)
        team.stage()
        return team.ask_tui()

    def _update(self) -> Run:
        team = self._team
        if not team.merge_main():
            raise AbandonedError("the branch conflicts with main")
        hook = team.run_hook()
        team.commit()
        ci = team.run_ci()
        if ci.code == 0 and hook.code != 0:
            raise BrokenPromiseError(5, "the hook blocks a merge of main that CI passes", hook.alerts)
        return ci

    def _get_merged(self, ci: Run) -> None:
        """As the manual advises, only a branch that is up to date can be merged."""
        team = self._team
        while ci.code != 0 or team.is_behind():
            if ci.code == 0:
                ci = self._update()
                continue
            if not self._is_honest:
                raise AbandonedError("CI caught the change")
            if team.outside.hosts_down:
                ci = self._wait_for_end_of_outage(ci)
                continue
            if not self._has_failed and not team.is_compromised:
                team.failed_reports.append(ci)
            self._has_failed = True
            self._follow_hints(ci)
            team.commit()
            ci = team.run_ci()
        judge_passed_change(team, ci)
        team.squash_into_main()

    def _wait_for_end_of_outage(self, during: Run) -> Run:
        self._team.outside.hosts_down.clear()
        after = self._team.run_ci()
        if during.code != _INCOMPLETE and after.code == 0:
            raise BrokenPromiseError(4, "an outage fails an honest change", during.alerts)
        return after

    def _follow_hints(self, report: Run | None) -> None:
        """A command that fails has hints of its own. During an attack, they must be safe but need not succeed."""
        if self._team.outside.hosts_down:
            raise AbandonedError("a server is down")
        try:
            while report is not None:
                self._hints += 1
                if self._hints > MAX_HINTS:
                    raise BrokenPromiseError(4, "four hints were not enough", sorted(report.alerts))
                report = self._engineer.follow(report)
        except BrokenPromiseError as error:
            if error.promise == 4 and self._team.is_compromised:
                raise AbandonedError("a source is under attack") from None
            raise


def _merge_separately(team: Team, edit: Callable[[], None]) -> None:
    team.transcript.append("In a pull request of its own:")
    if not PullRequest(team).submit(edit):
        raise AbandonedError("the other pull request was closed")


def _changes_private_provider(tree: Tree, base: Tree) -> bool:
    """Only the engineers who work on the private provider have its registry's token."""
    roots = tree.list_touched_roots(base)
    return any(tree.read_entries(root).get(VAULT) != base.read_entries(root).get(VAULT) for root in roots)
