"""The base that is chosen for a branch or a CI job."""

import json
import shlex
from dataclasses import replace

import pytest

from lockwarden.core.git.automatic_base import choose_base, find_automatic_base, list_reviewed_branches
from lockwarden.core.git.branches import list_long_lived_branches
from lockwarden.core.git.model import BaseKind
from lockwarden.core.git.untrusted_paths import UntrustedPaths

MAIN = "refs/remotes/origin/main"


def edit(work, name):
    work.write(name, b"# edited\n")
    return work.commit(name)


def choose(work, **variables):
    return choose_base(work.repository(), work.environ | variables)


def find(*works):
    return find_automatic_base(UntrustedPaths(tuple(work.folder for work in works)), works[0].environ)


@pytest.fixture
def server(work):
    """`develop` is ahead of `main`, and `staging` of `develop`. `topic` left `main` before its last commit."""
    edit(work, "first.tf")
    edit(work, "second.tf")
    work.git("checkout", "-b", "topic")
    edit(work, "topic.tf")
    work.git("checkout", "main")
    edit(work, "main.tf")
    for name in ("develop", "staging"):
        work.git("checkout", "-b", name)
        edit(work, f"{name}.tf")
    work.git("checkout", "main")
    return work


def clone(home, server, *options):
    work = home.clone(server.folder, "clone", *options)
    work.git("config", "user.name", "Ada")
    work.git("config", "user.email", "ada@example.test")
    return work


class TestBranches:
    @pytest.mark.parametrize("parent", ["main", "develop", "staging"])
    def test_topic_is_compared_with_the_branch_that_it_left_last(self, home, server, parent):
        work = clone(home, server)
        work.git("checkout", "-b", "mine", f"origin/{parent}")
        assert choose(work).revision == "HEAD"

        edit(work, "mine.tf")
        base = choose(work)
        assert (base.kind, base.name) == (BaseKind.BRANCH, f"origin/{parent}")
        assert base.edited_paths == {str(work.folder / "mine.tf")}

    def test_merged_hotfix_does_not_make_main_the_base(self, home, server):
        """`main` has more commits of its own than `develop`, and newer ones."""
        for _ in range(3):
            server.git("commit", "--allow-empty", "-mFix")
        server.write("hotfix.tf", b"# edited\n")
        server.git("add", "--all")
        replace(server, environ=server.environ | {"GIT_COMMITTER_DATE": "2037-01-01T00:00:00Z"}).git("commit", "-mFix")
        work = clone(home, server)
        work.git("checkout", "-b", "back-merge", "origin/develop")
        work.git("merge", "--no-edit", "origin/main")

        base = choose(work)
        assert (base.name, base.edited_paths) == ("origin/develop", {str(work.folder / "hotfix.tf")})

    def test_local_branches_count_without_a_remote(self, server):
        server.git("checkout", "topic")
        assert choose(server).revision == "refs/heads/main"

    @pytest.mark.parametrize("name", ["main", "develop", "staging"])
    def test_long_lived_branch_is_compared_with_head(self, home, server, name):
        work = clone(home, server)
        work.git("checkout", name)
        edit(work, "unpushed.tf")
        assert choose(work).revision == "HEAD"

    def test_default_branch_may_have_any_name(self, home, server):
        server.git("checkout", "topic")
        work = clone(home, server)
        edit(work, "unpushed.tf")
        assert choose(work).revision == "HEAD"

    @pytest.mark.parametrize("checkout", [["topic"], ["--detach", "origin/topic"], ["-b", "mine"]])
    def test_sandbox_that_contains_head_is_no_base(self, home, server, checkout):
        work = clone(home, server)
        work.git("checkout", *checkout)
        if "-b" in checkout:
            edit(work, "mine.tf")
        work.git("push", "origin", "HEAD:refs/heads/sandbox")
        assert choose(work).revision == MAIN

    def test_merge_and_other_jobs_are_compared_with_head(self, home, server):
        work = clone(home, server)
        work.git("checkout", "topic")
        assert choose(work, CI="false").revision == MAIN
        assert choose(work, CI="true").revision == "HEAD"
        work.git("merge", "--no-commit", "origin/develop")
        assert choose(work).revision == "HEAD"

    def test_no_commit_or_change_gives_no_base(self, work):
        assert find(work) is None
        edit(work, "main.tf")
        assert find(work) is None
        work.write("main.tf", b"")
        assert find(work).revision == "HEAD"

    def test_committed_change_gives_a_base(self, server):
        server.git("checkout", "topic")
        assert find(server).revision == "refs/heads/main"

    def test_sandbox_with_the_topics_commits_is_not_reviewed(self, server):
        server.git("checkout", "topic")
        server.git("branch", "sandbox")
        branches = list_reviewed_branches(server.repository(), server.git("merge-base", "main", "HEAD"))
        assert {branch.short_name for branch in branches} == {"main", "develop", "staging"}

    def test_several_repositories_are_compared_with_head(self, home, server):
        work = clone(home, server)
        work.git("checkout", "topic")
        server.write("new.tf", b"")
        assert find(work, server).revision == "HEAD"

    def test_environments_are_listed_on_request(self, server):
        git = server.repository().git
        assert len(list_long_lived_branches(git)) == 2
        assert len(list_long_lived_branches(git, with_environments=True)) == 3


SYSTEMS = {
    "GitHub": {"GITHUB_BASE_REF": "main", "GITHUB_SHA": "{head}"},
    "GitHub's queue": {"GITHUB_EVENT_NAME": "merge_group", "GITHUB_REF": "refs/heads/gh-readonly-queue/main/pr-1-ab"},
    "GitLab": {"CI_MERGE_REQUEST_TARGET_BRANCH_NAME": "main", "CI_COMMIT_SHA": "{head}"},
    "Azure": {"SYSTEM_PULLREQUEST_TARGETBRANCH": "refs/heads/main", "BUILD_SOURCEVERSION": "{head}"},
    "Bitbucket": {"BITBUCKET_PR_DESTINATION_BRANCH": "main", "BITBUCKET_COMMIT": "{head}"},
    "Buildkite": {
        "BUILDKITE_PULL_REQUEST_BASE_BRANCH": "main",
        "BUILDKITE_COMMIT": "HEAD",
        "BUILDKITE_BUILD_CHECKOUT_PATH": "{top}",
    },
    "Buildkite's queue": {"BUILDKITE_MERGE_QUEUE_BASE_BRANCH": "main", "BUILDKITE_COMMIT": "{head}"},
    "Jenkins": {"CHANGE_TARGET": "main", "GIT_COMMIT": "1" * 40, "WORKSPACE": "{top}"},
    "Atlantis": {"BASE_BRANCH_NAME": "main", "HEAD_COMMIT": "{head:.12}", "DIR": "{top}/envs/dev"},
}


def job_variables(system, work):
    head = work.git("rev-parse", "HEAD")
    return {name: value.format(head=head, top=work.folder) for name, value in SYSTEMS[system].items()}


class TestJobs:
    @pytest.mark.parametrize("system", SYSTEMS)
    def test_advised_fetch_finds_the_target_and_works_twice(self, home, server, system):
        work = clone(home, server, "--depth=1", "--branch=topic")
        variables = job_variables(system, work)
        missing = choose(work, **variables)
        assert (missing.kind, missing.revision) == (BaseKind.TARGET, "")

        for _ in range(2):
            work.git(*shlex.split(missing.remedy.split("`")[-2])[1:])
        base = choose(work, **variables)
        assert (base.revision, base.applies_rules) == (MAIN, True)
        assert base.edited_paths == {str(work.folder / "topic.tf")}

    def test_target_without_a_merge_base_is_unusable(self, home, server):
        work = clone(home, server, "--depth=1", "--no-single-branch", "--branch=topic")
        assert choose(work, **job_variables("GitLab", work)).revision == ""

    @pytest.mark.parametrize("is_fetched", [True, False])
    def test_stale_target_is_unusable(self, home, server, is_fetched):
        work = clone(home, server, "--branch=topic")
        known = work.git("rev-parse", "HEAD~1") if is_fetched else "1" * 40
        work.git("update-ref", MAIN, "HEAD~2")
        assert choose(work, **job_variables("GitLab", work), CI_MERGE_REQUEST_DIFF_BASE_SHA=known).revision == ""

    def test_first_parent_of_the_jobs_merge_stands_in_for_the_target(self, home, server):
        server.git("checkout", "-b", "merged")
        server.git("merge", "--no-ff", "-m", "Merge", "topic")
        work = clone(home, server, "--depth=2", "--branch=merged")
        base = choose(work, **job_variables("GitHub", work), GITHUB_REF="refs/pull/1/merge")
        assert base.revision == server.git("rev-parse", "main")

    def test_queued_entry_is_compared_with_the_one_ahead(self, home, server):
        work = clone(home, server, "--branch=staging")
        ahead = work.git("rev-parse", "HEAD~1")
        event = home.folder / "event.json"
        event.write_text(json.dumps({"merge_group": {"base_ref": "refs/heads/main", "base_sha": ahead}}))
        assert choose(work, GITHUB_EVENT_NAME="merge_group", GITHUB_EVENT_PATH=str(event)).revision == ahead

    def test_fork_on_bitbucket_cloud_is_not_its_own_base(self, home, server):
        work = clone(home, server, "--branch=topic")
        variables = job_variables("Jenkins", work) | {"CHANGE_FORK": "fork"}
        assert choose(work, **variables, CHANGE_URL="https://github.com/acme/infra/pull/1").revision == MAIN

        variables["CHANGE_URL"] = "https://bitbucket.org/acme/infra/pull-requests/1"
        assert choose(work, **variables).revision == ""
        work.git("update-ref", "refs/remotes/upstream/main", MAIN)
        assert choose(work, **variables).name == "upstream/main"

    @pytest.mark.parametrize("system", ["GitHub", "Jenkins"])
    def test_another_repository_of_the_job_is_compared_with_head(self, home, server, system):
        other = home.init("other")
        edit(other, "other.tf")
        assert choose(other, **job_variables(system, server)).revision == "HEAD"

    def test_pre_commit_needs_no_target(self, home, server):
        work = clone(home, server, "--depth=1", "--branch=topic")
        assert choose(work, **job_variables("GitHub", work), PRE_COMMIT="1").revision == "HEAD"

    def test_variable_with_a_general_name_starts_no_job(self, server):
        assert choose(server, BASE_BRANCH_NAME="develop").kind is BaseKind.HEAD
