"""The tests of a job's checkout, for a chosen base and for a named one."""

import json
import os
import time

import pytest
from contract.git.base_choices import MAIN, build_server, choose, clone, edit
from contract.git.jobs import describe_event, follow, is_missing, job_variables

from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.git.named_targets import reject_named_target
from lockwarden.core.workspace.git.pull_request_jobs import read_pull_request_job

BOTH, ONLY_NAMED, NEITHER = {"chosen", "named"}, {"named"}, set()
FETCH_TARGET = f"+refs/heads/main:{MAIN}"
HOUR = 3600


@pytest.fixture
def server(work):
    return build_server(work)


def find_refusal(variables, *works, **options):
    job = read_pull_request_job(variables)
    try:
        reject_named_target(job, [work.repository() for work in works], **options)
    except InputError as error:
        return error
    return None


def list_accepted(work, variables):
    """Return the kinds of base that the job may use."""
    chosen = set() if is_missing(choose(work, **variables)) else {"chosen"}
    return chosen | (set() if find_refusal(variables, work) else {"named"})


def set_ages(work, **seconds):
    """Order Git's files explicitly, because steps in a test can be faster than the file system's clock."""
    for name, age in seconds.items():
        moment = time.time() - age
        os.utime(work.folder / ".git" / name, (moment, moment))


def start_job(work, server, system):
    """Fetch and check out only the pull request's head, as the agents do. Return the job's variables."""
    head = server.git("rev-parse", "topic")
    work.git("fetch", "origin", head)
    work.git("checkout", "--force", head)
    set_ages(work, FETCH_HEAD=5, HEAD=4, index=4)
    own = {"Jenkins": {"GIT_COMMIT": head}}.get(system, {})
    return job_variables(system, work) | own


def push_to_topic(server):
    server.git("checkout", "topic")
    edit(server, "later.tf")
    server.git("checkout", "main")


class TestHead:
    @pytest.mark.parametrize("branch", ["main", "develop"], ids=["the target", "another default branch"])
    def test_default_checkout_of_pull_request_target_is_refused(self, home, server, branch):
        work = clone(home, server, f"--branch={branch}")
        variables = describe_event(home, server, "pull_request_target") | {"GITHUB_SHA": work.git("rev-parse", "HEAD")}
        assert list_accepted(work, variables) == NEITHER
        assert find_refusal(variables, work, checks_head=False) is None

        work.git("checkout", "topic")
        assert list_accepted(work, variables) == BOTH

    def test_step_that_switches_to_the_target_is_refused(self, home, server):
        work = clone(home, server, "--branch=topic")
        variables = job_variables("Azure", work)
        work.git("checkout", "main")
        assert list_accepted(work, variables) == NEITHER

    @pytest.mark.parametrize("step", ["cherry-pick origin/topic", "merge --no-commit --no-ff origin/topic"])
    def test_step_may_bring_the_change_to_the_target(self, home, server, step):
        work = clone(home, server)
        work.git(*step.split())
        assert list_accepted(work, describe_event(home, server, "pull_request_target")) == ONLY_NAMED

    def test_target_may_be_checked_out_beside_the_pull_request(self, home, server):
        work, target = clone(home, server, "--branch=topic"), home.clone(server.folder, "target")
        assert find_refusal(describe_event(home, server), target, work) is None

    def test_review_of_a_merged_pull_request_needs_no_head(self, home, server):
        work = clone(home, server)
        for merged_at, expected in ((None, NEITHER), ("2027-01-01T00:00:00Z", BOTH)):
            assert list_accepted(work, describe_event(home, server, merged_at=merged_at)) == expected


class TestStaleTarget:
    def test_branch_behind_the_named_commit_is_refused_until_it_is_fetched(self, home, server):
        work = clone(home, server, "--branch=topic")
        work.git("update-ref", MAIN, f"{MAIN}~1")
        variables = describe_event(home, server)
        assert list_accepted(work, variables) == NEITHER
        follow(work, find_refusal(variables, work).hint)
        assert list_accepted(work, variables) == BOTH

    @pytest.mark.parametrize("is_in_clone", [True, False])
    def test_force_push_to_the_target_is_no_evidence(self, home, server, is_in_clone):
        replaced = server.git("rev-parse", "topic") if is_in_clone else "2" * 40
        variables = describe_event(home, server, base={"sha": replaced})
        assert list_accepted(clone(home, server, "--branch=topic"), variables) == ONLY_NAMED

    def test_queued_entry_may_build_on_what_the_target_lacks(self, home, server):
        work = clone(home, server, "--branch=staging")
        ahead = {"CI_MERGE_REQUEST_TARGET_BRANCH_SHA": server.git("rev-parse", "develop")}
        assert list_accepted(work, job_variables("GitLab", work) | ahead) == BOTH

    def test_branch_with_the_targets_current_commit_needs_no_fetch(self, home, server):
        work = clone(home, server)
        current = {"CI_MERGE_REQUEST_TARGET_BRANCH_SHA": server.git("rev-parse", "main")}
        assert list_accepted(work, start_job(work, server, "GitLab") | current) == BOTH

    @pytest.mark.parametrize(("system", "in_new_clone"), [("Buildkite", ONLY_NAMED), ("Jenkins", BOTH)])
    def test_reused_clone_is_refused_until_the_target_is_fetched(self, home, server, system, in_new_clone):
        work = clone(home, server)
        assert list_accepted(work, start_job(work, server, system)) == in_new_clone

        push_to_topic(server)
        variables = start_job(work, server, system)
        assert list_accepted(work, variables) == NEITHER
        follow(work, find_refusal(variables, work).hint)
        assert list_accepted(work, variables) == BOTH

        # A step's fetch hides the earlier ones, even if it asks for what the system did.
        work.git("fetch", "origin", "topic")
        assert list_accepted(work, variables) == in_new_clone

    def test_later_build_of_the_same_commit_has_reused_the_clone(self, home, server):
        work = clone(home, server)
        start_job(work, server, "Jenkins")
        set_ages(work, **{"logs/HEAD": HOUR})
        assert list_accepted(work, start_job(work, server, "Jenkins")) == NEITHER

    @pytest.mark.parametrize(("system", "expected"), [("Buildkite", ONLY_NAMED), ("Jenkins", BOTH)])
    def test_step_that_visits_the_target_has_not_reused_the_clone(self, home, server, system, expected):
        work = clone(home, server)
        variables = start_job(work, server, system)
        work.git("checkout", "main")
        work.git("checkout", "-")
        assert list_accepted(work, variables) == expected

    @pytest.mark.parametrize(
        ("system", "expected"), [("GitLab", ONLY_NAMED), ("Buildkite", NEITHER), ("Jenkins", NEITHER)]
    )
    def test_fetch_of_the_own_branch_is_a_steps_unless_the_system_may_do_that(self, home, server, system, expected):
        work = clone(home, server)
        start_job(work, server, system)
        push_to_topic(server)
        work.git("fetch", "origin", "topic")
        work.git("checkout", "FETCH_HEAD")
        set_ages(work, FETCH_HEAD=5, index=4)
        variables = job_variables(system, work) | {"GIT_COMMIT": work.git("rev-parse", "HEAD")}
        assert list_accepted(work, variables) == expected

    def test_only_atlantiss_hook_before_the_workflow_needs_a_fetch(self, home, server):
        work = clone(home, server)
        variables = start_job(work, server, "Atlantis") | {"OUTPUT_STATUS_FILE": "status"}
        assert list_accepted(work, variables) == NEITHER
        assert list_accepted(work, variables | {"COMMAND_HAS_ERRORS": "false"}) == BOTH

    def test_gitlabs_runner_gets_no_branch_with_its_clone(self, home, server):
        work = clone(home, server)
        variables = start_job(work, server, "GitLab")
        assert list_accepted(work, variables) == NEITHER
        assert list_accepted(work, variables | {"GIT_DEPTH": "0"}) == BOTH

    @pytest.mark.parametrize(
        ("system", "variable"),
        [("Atlantis", "OUTPUT_STATUS_FILE"), ("Buildkite", "BUILDKITE_GIT_SKIP_FETCH_EXISTING_COMMITS")],
    )
    def test_job_without_a_fetch_does_not_trust_an_earlier_one(self, home, server, system, variable):
        work = clone(home, server)
        work.git("checkout", server.git("rev-parse", "develop"))
        variables = start_job(work, server, system) | {variable: "true"}
        work.git("fetch", "origin", FETCH_TARGET)
        for ages in ({"HEAD": 2 * HOUR, "FETCH_HEAD": HOUR}, {"FETCH_HEAD": 20, "HEAD": 10}):
            set_ages(work, **ages)
            assert list_accepted(work, variables) == NEITHER

        follow(work, find_refusal(variables, work).hint)
        assert list_accepted(work, variables) == BOTH

    @pytest.mark.parametrize(
        ("variables", "expected"),
        [({}, True), ({"GIT_DEPTH": "0"}, False), ({"FF_USE_GIT_NATIVE_CLONE": "true"}, False)],
    )
    def test_gitlabs_depth_is_advised_only_if_it_can_help(self, home, server, variables, expected):
        work = clone(home, server, "--single-branch", "--branch=topic")
        assert ("GIT_DEPTH" in choose(work, **job_variables("GitLab", work), **variables).remedy) is expected


class TestFork:
    """The fork's `main` has the pull request's commit."""

    @pytest.fixture
    def work_in_fork(self, home, server):
        fork = home.clone(server.folder, "ada/infra", "--bare")
        fork.git("update-ref", "refs/heads/main", "topic")
        return clone(home, fork)

    def describe_gitlab(self, work, server):
        projects = {"CI_PROJECT_ID": "2", "CI_MERGE_REQUEST_PROJECT_ID": "1"}
        return job_variables("GitLab", work) | projects | {"CI_MERGE_REQUEST_PROJECT_URL": server.folder.as_uri()}

    @pytest.mark.parametrize("step", ["status", "fetch", "fetch origin topic", f"update-ref -d {MAIN}"])
    def test_forks_branch_is_refused_until_the_parents_is_fetched(self, server, work_in_fork, step):
        work, variables = work_in_fork, self.describe_gitlab(work_in_fork, server)
        work.git(*step.split())
        assert list_accepted(work, variables) == NEITHER

        follow(work, find_refusal(variables, work).hint)
        assert work.git("rev-parse", MAIN) == server.git("rev-parse", "main")
        assert find_refusal(variables, work) is None
        work.git("fetch", "origin", "develop")
        assert find_refusal(variables, work) is None

        work.git("fetch", "--depth", "50", "origin")
        work.git("fetch", "origin", "develop")
        assert find_refusal(variables, work)

    def test_author_cannot_choose_an_old_commit_of_the_target(self, server, work_in_fork):
        work, fork_point = work_in_fork, server.git("merge-base", "main", "topic")
        work.git("push", "--force", "origin", f"{fork_point}:refs/heads/main")
        work.git("fetch")
        known = {"CI_MERGE_REQUEST_DIFF_BASE_SHA": fork_point}
        assert list_accepted(work, self.describe_gitlab(work, server) | known) == NEITHER

    @pytest.mark.parametrize(
        "steps",
        [
            ["remote add parent {url}", "fetch parent", f"update-ref {MAIN} parent/main", "fetch origin develop"],
            ["remote set-url origin {url}", "fetch"],
        ],
        ids=["copied", "new URL"],
    )
    def test_step_may_get_the_parents_branch_in_another_way(self, server, work_in_fork, steps):
        for step in steps:
            work_in_fork.git(*step.format(url=server.folder).split())
        assert find_refusal(self.describe_gitlab(work_in_fork, server), work_in_fork) is None

    def test_url_that_names_neither_repository_is_no_evidence(self, home, server):
        head, base = (
            {"sha": server.git("rev-parse", revision), "repo": {"full_name": name}}
            for revision, name in (("topic", "ada/infra"), ("main~1", "acme/infra"))
        )
        work, variables = clone(home, server, "--branch=topic"), describe_event(home, server, head=head, base=base)
        assert list_accepted(work, variables) == ONLY_NAMED
        work.git("remote", "set-url", "origin", "git@forge.example:Ada/infra.git")
        assert list_accepted(work, variables) == NEITHER

    def test_jenkins_is_not_advised_a_strategy_that_keeps_the_fork_as_origin(self, work_in_fork):
        fork = {"CHANGE_FORK": "ada", "CHANGE_URL": "https://bitbucket.org/acme/infra/pull-requests/1"}
        variables = {"CHANGE_TARGET": "main", "WORKSPACE": str(work_in_fork.folder)} | fork
        assert find_refusal(variables, work_in_fork).hint.startswith("run `git fetch https://bitbucket.org/acme/infra ")

    @pytest.mark.parametrize("commit", ["", "1" * 40])
    def test_second_repository_in_the_workspace_is_believed(self, home, work_in_fork, commit):
        fork = {"CHANGE_FORK": "ada", "CHANGE_URL": "https://bitbucket.org/acme/infra/pull-requests/1"}
        variables = {"CHANGE_TARGET": "main", "GIT_COMMIT": commit, "WORKSPACE": str(home.folder)} | fork
        assert find_refusal(variables, work_in_fork) is None


class TestGitHubsEvents:
    def describe_stack(self, home, server, name):
        """`staging` is stacked on `develop`, whose target is `main`. GitHub's merge builds on the lower layer."""
        server.git("checkout", "-b", "merged", "develop")
        server.git("merge", "--no-ff", "-m", "Merge", "staging")
        head, lower, trunk = (
            {"ref": ref, "sha": server.git("rev-parse", ref)} for ref in ("staging", "develop", "main")
        )
        variables = describe_event(home, server, name, head=head, base=lower, stack={"base": trunk})
        return variables | {"GITHUB_SHA": server.git("rev-parse", "merged"), "GITHUB_REF": "refs/pull/2/merge"}

    @pytest.mark.parametrize(("name", "base_ref"), [("pull_request", "main"), ("pull_request_review", "")])
    def test_stack_is_compared_with_its_trunk(self, home, server, name, base_ref):
        variables = self.describe_stack(home, server, name) | {"GITHUB_BASE_REF": base_ref}
        work = clone(home, server, "--branch=merged")
        assert choose(work, **variables).revision == MAIN
        assert list_accepted(work, variables) == BOTH

        work.git("update-ref", MAIN, f"{MAIN}~1")
        assert list_accepted(work, variables) == NEITHER

    def test_merge_with_an_earlier_target_is_no_evidence_against_a_fetched_branch(self, home, server):
        variables = self.describe_stack(home, server, "pull_request")
        head, base = ({"ref": ref, "sha": server.git("rev-parse", ref)} for ref in ("staging", "main"))
        describe_event(home, server, head=head, base=base)
        work = clone(home, server, "--branch=merged")
        follow(work, find_refusal(variables, work).hint)
        assert find_refusal(variables, work) is None

        # A mirror that lags behind the event's own base is still refused.
        server.git("update-ref", "refs/heads/main", "main~1")
        work.git("fetch", "origin", FETCH_TARGET)
        assert find_refusal(variables, work)

    def test_lower_layer_does_not_stand_in_for_the_trunk(self, home, server):
        variables = self.describe_stack(home, server, "pull_request")
        assert is_missing(choose(clone(home, server, "--depth=2", "--branch=merged"), **variables))

    @pytest.mark.parametrize("name", ["pull_request_review", "pull_request_review_comment"])
    def test_review_is_a_pull_requests_job(self, home, server, name):
        work = clone(home, server, "--branch=topic")
        variables = describe_event(home, server, name, base={"ref": "main"}) | {"GITHUB_BASE_REF": ""}
        assert choose(work, **variables).revision == MAIN

        (home.folder / "event.json").write_text(json.dumps({}))
        assert is_missing(choose(work, **variables | {"GITHUB_SHA": work.git("rev-parse", "HEAD")}))
