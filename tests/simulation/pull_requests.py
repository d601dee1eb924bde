"""Take a change through Git, the hooks, CI and the hints, until it is merged or closed."""

import re
import subprocess
from collections.abc import Callable, Sequence
from functools import partial

from simulation.adoption import VAULT
from simulation.engineer import AbandonedError, Engineer
from simulation.files import LOCK_FILE, Tree, join
from simulation.hook_judge import HookJudge, require_only_warnings
from simulation.judge import judge_honest_change, judge_passed_change, judge_unchanged_entries
from simulation.reports import Run
from simulation.sides import Sides
from simulation.steps import Choices, Step, require
from simulation.team import BrokenPromiseError, Team
from simulation.tui_header import PLACES, Header

MAX_HINTS = 4
_INVALID_INPUT = 2
_INCOMPLETE = 3
HABITS = {
    "branch": ("is up to date", "falls behind", "merges main", "merges main first", "is rebased"),
    "commit": ("everything", "git commit PATH", "a staged part"),
    "push": (False, True),
}
"""The ways in which an engineer uses Git. Each pull request chooses among them."""


class PullRequest:
    def __init__(self, team: Team, choices: Choices, *, is_honest: bool = True) -> None:
        self._team = team
        self._repository = team.repository
        self._choices = choices
        self._is_honest = is_honest
        self._engineer = Engineer(team, partial(_merge_separately, team), self._update_branch)
        self._hints = 0
        self._has_failed = False
        self._has_token = True

        self._commits_behind = 0
        self._branch = HABITS["branch"][0]
        if earlier_commits := min(3, self._repository.count_commits(self._repository.main) - 1):
            self._branch = choices.pick("branch", HABITS["branch"], (8, 2, 2, 1, 1))
        if self._branch != "is up to date":
            self._commits_behind = choices.pick("behind", range(1, earlier_commits + 1))
        self._pushes = self._repository.has_remote and choices.flip("push", odds_against=2)

    def submit(self, edit: Callable[[], Run | None]) -> bool:
        """Return whether the change was merged."""
        team = self._team
        with self._repository.branch(self._commits_behind):
            try:
                if self._branch == "merges main first":
                    self._start_with_a_merge()
                self._make_change(edit)
                ci = self._commit_change()
                if self._branch in {"merges main", "is rebased"} and self._repository.is_behind():
                    self._update_branch()
                    ci = self._push()
                self._get_merged(ci)
            except AbandonedError as reason:
                team.transcript.append(f"Closed, because {reason}.")
                if self._is_honest:
                    team.given_up[str(reason)] += 1
                return False
        team.transcript.append("Merged.")
        return True

    def _start_with_a_merge(self) -> None:
        self._team.append("NOTES.md", "Work in progress.\n")
        self._repository.commit()
        if self._pushes:
            self._team.git("push", "origin", "HEAD")
        self._update_branch()

    def _make_change(self, edit: Callable[[], Run | None]) -> None:
        team = self._team
        before = team.read()
        command = edit()
        was_refused = command is not None and command.code != 0
        require(team.read() != before or was_refused)
        team.pull_requests += 1
        if team.read() == before:
            self._follow_hints(command)
        self._has_token = _changes_private_provider(team.read(), before)

    # Commits

    def _commit_change(self) -> Run:
        """Commit the change, even if the hook objects, and return CI's result."""
        team = self._team
        place = self._choices.pick("opens_tui", PLACES, (0, 2, 1, 1))  # A story saves time by not always opening it.
        header = None
        if place == "before git add":
            header = Header.read(team, has_token=self._has_token)
            # What is already staged is a commit of its own, for which the header must be right.
            if team.git("diff", "--staged", "--name-only"):
                self._judge_commit(self._commit(header=header), "the commit of a staged part")
                header = None
        team.git("add", "--all")
        paths = team.git("diff", "--staged", "--name-only", "--no-renames").splitlines()
        team.transcript.append("Changed: " + " ".join(paths))

        # Some engineers commit the configuration, and notice only then that the lock files are missing.
        configuration = [path for path in paths if not path.endswith(LOCK_FILE)]
        habit = "everything"
        if configuration and configuration != paths:
            habit = self._choices.pick("commit", HABITS["commit"], (2, 1, 1))
        if habit == "git commit PATH":
            self._judge_commit(self._commit("--", *configuration), "`git commit PATH`")
        elif habit == "a staged part":
            team.git("reset", "--", *set(paths).difference(configuration))
            hook = self._commit(header=self._read_header(place))
            self._judge_commit(hook, "the commit of a staged part")
        if habit != "everything":
            self._repository.commit()
            return self._push()

        hook = self._commit(header=header or self._read_header(place))
        ci = self._push()
        peer = ci
        if team.git("rev-parse", "HEAD~") != team.git("rev-parse", self._repository.main):
            peer = team.run_ci(base="HEAD~")
        self._judge_commit(hook, "a commit", ci=peer)
        return ci

    def _commit(self, *arguments: str, header: Header | None = None) -> Run:
        command = ("commit", "--allow-empty", "--message=Change")
        has_committed, hook = self._git_with_hooks(*command, *arguments)
        if header is not None:
            header.compare(is_accepted=has_committed)
        if not has_committed:
            self._team.git(*command, *arguments)
        return hook

    def _git_with_hooks(self, *arguments: str) -> tuple[bool, Run | None]:
        has_succeeded, hook = self._team.git_with_hooks(*arguments, has_token=self._has_token)
        if hook is not None:
            require_only_warnings(hook)
        return has_succeeded, hook

    def _judge_commit(self, hook: Run, action: str, ci: Run | None = None) -> None:
        ci = self._find_disagreement(hook, "HEAD~", ci)
        if ci is None:
            return
        if hook.code == 0:
            raise BrokenPromiseError(5, f"the hook passes {action} that CI fails", ci.codes)
        raise BrokenPromiseError(5, f"the hook blocks {action} that CI passes", hook.codes)

    def _judge_merge_or_push(self, hook: Run, sides: Sides, ci: Run | None = None) -> None:
        judge = HookJudge(self._team, sides, hook, has_token=self._has_token)
        judge.require_documented_result()
        judge.require_no_false_alarm()
        # A limit: the hook does not know the rules of main that the branch has not merged.
        if self._repository.is_behind():
            ci = None
        ci = self._find_disagreement(hook, self._repository.find_merge_base(), ci)
        if ci is None:
            return
        if hook.code == 0:
            judge.require_reason_to_pass(ci)
        else:
            judge.require_reason_to_block()

    def _find_disagreement(self, hook: Run, base: str, ci: Run | None) -> Run | None:
        """Return CI's result for the base, unless it agrees with the hook. Pass `ci` if CI has already run."""
        if ci is not None and (hook.code == 0) == (ci.code == 0):
            return None
        # If CI needs the token too, or reads no remote modules either, the two agree.
        ci = self._team.run_ci(base=base, has_token=self._has_token, reads_modules=False)
        # CI must not pass when it finds nothing to check. The hook has no reason to block an unrelated commit.
        if ci.code == _INVALID_INPUT and not self._team.in_ci.lock_files:
            return None
        if (hook.code == 0) == (ci.code == 0):
            return None
        return ci

    def _read_header(self, place: str) -> Header | None:
        team = self._team
        if place == "at the top":
            return Header.read(team, has_token=self._has_token)
        tree = team.read()
        locked = [root for root in tree.roots if join(root, LOCK_FILE) in tree.files]
        if place != "in one root" or not locked:
            return None
        touched = set(tree.list_touched_roots(team.main))
        return Header.read(team, root=max(locked, key=touched.__contains__), has_token=self._has_token)

    def _push(self) -> Run:
        """Push the branch, even if the hook objects, and return CI's result."""
        team = self._team
        if not self._pushes:
            return self._run_ci()
        command = ("push", "--force", "origin", "HEAD")
        sides = Sides.of_push(self._repository)
        has_pushed, hook = self._git_with_hooks(*command)
        if not has_pushed:
            team.git(*command)
        ci = self._run_ci()
        if hook is not None:
            self._judge_merge_or_push(hook, sides, ci)
        return ci

    def _run_ci(self) -> Run:
        ci = self._team.run_ci()
        if self._repository.is_behind():
            return ci
        if not ci.is_plain:
            judge_unchanged_entries(self._team, ci)
        if self._is_honest:
            judge_honest_change(self._team, ci)
        return ci

    # Updates from main

    def _update_branch(self) -> None:
        if self._branch == "is rebased":
            self._rebase()
        else:
            self._merge_main()

    def _merge_main(self) -> None:
        team = self._team
        has_merged, hook = self._git_with_hooks("merge", "--no-ff", self._repository.main)
        resolutions = []
        if hook is None and not has_merged:
            resolutions = self._resolve_conflicts()
            hook = self._commit()
        elif not has_merged:
            team.git("commit", "--no-edit")
        sides = Sides.of_merge(self._repository)
        self._judge_merge_or_push(hook, sides)
        for resolution in resolutions:
            HookJudge(team, sides, resolution, has_token=True).require_no_false_alarm()

    def _rebase(self) -> None:
        """Git runs no hook for the rebased commits."""
        command = ["rebase", self._repository.main]
        while True:
            self._team.transcript.append(f"$ git {' '.join(command)}")
            try:
                self._team.git(*command)
            except subprocess.CalledProcessError:
                self._resolve_conflicts()
                command = ["rebase", "--continue"]
            else:
                return

    def _resolve_conflicts(self) -> list[Run]:
        team = self._team
        paths = team.git("diff", "--name-only", "--diff-filter=U").splitlines()
        if not paths or _list_lock_files_with_markers(team.read(), paths) != paths:
            raise AbandonedError("the branch has a conflict that is not between two versions of a lock file")
        runs = [self._resolve_conflict(path) for path in paths]
        if _list_lock_files_with_markers(team.read(), paths):
            raise AbandonedError("`resolve` cannot settle a conflict")
        team.git("add", "--", *paths)
        return runs

    def _resolve_conflict(self, path: str) -> Run:
        """Asked to choose between the team's build and a newer release, the engineer takes the release."""
        command = ("resolve", "--write", *self._team.options)
        run = self._team.run(*command, path)
        if choice := re.search(r"no longer need your build, [^`]*`[^`]*--take (\S+)", " ".join(run.text.split())):
            return self._team.run(*command, "--take", choice[1], path)
        return run

    # Hints

    def _get_merged(self, ci: Run) -> None:
        """As the manual advises, only a branch that is up to date can be merged."""
        team = self._team
        while ci.code != 0 or self._repository.is_behind():
            if ci.code == 0:
                self._update_branch()
                ci = self._push()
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
            self._repository.commit()
            ci = self._push()
        judge_passed_change(team, ci)
        self._repository.squash_into_main()
        team.main = team.in_ci

    def _wait_for_end_of_outage(self, during: Run) -> Run:
        self._team.outside.hosts_down.clear()
        after = self._run_ci()
        if during.code != _INCOMPLETE and after.code == 0:
            raise BrokenPromiseError(4, "an outage fails an honest change", during.codes)
        return after

    def _follow_hints(self, report: Run | None) -> None:
        """A command that fails has hints of its own. During an attack, they must be safe but need not succeed."""
        if self._team.outside.hosts_down:
            raise AbandonedError("a server is down")
        try:
            while report is not None:
                self._hints += 1
                if self._hints > MAX_HINTS:
                    raise BrokenPromiseError(4, "four hints were not enough", sorted(report.codes))
                report = self._engineer.follow(report)
        except BrokenPromiseError as error:
            if error.promise == 4 and self._team.is_compromised:
                raise AbandonedError("a source is under attack") from None
            raise


def _merge_separately(team: Team, edit: Callable[[], None]) -> None:
    team.transcript.append("In a pull request of its own:")
    if not PullRequest(team, Choices(Step("edit of the rules"))).submit(edit):
        raise AbandonedError("the other pull request was closed")


def _list_lock_files_with_markers(tree: Tree, paths: Sequence[str]) -> list[str]:
    return [path for path in paths if path.endswith(LOCK_FILE) and "<<<<<<<" in tree.files.get(path, "")]


def _changes_private_provider(tree: Tree, base: Tree) -> bool:
    """Only the engineers who work on the private provider have its registry's token."""
    roots = tree.list_touched_roots(base)
    return any(tree.read_entries(root).get(VAULT) != base.read_entries(root).get(VAULT) for root in roots)
