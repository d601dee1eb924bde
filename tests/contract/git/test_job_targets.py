"""The base that is chosen in a pull request's job."""

import json
import shlex
import shutil

import pytest
from contract.git.base_choices import MAIN, build_server, choose, clone, edit
from contract.git.jobs import SYSTEMS, describe_event, follow, is_missing, job_variables

from lockwarden.core.workspace.git.automatic_base import find_automatic_base
from lockwarden.core.workspace.git.model import BaseKind
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths


@pytest.fixture
def server(work):
    return build_server(work)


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


class TestHeadOfTheJob:
    @pytest.mark.parametrize("has_event", [True, False])
    def test_default_checkout_of_pull_request_target_lacks_the_head(self, home, server, has_event):
        work, variables = clone(home, server), describe_event(home, server, "pull_request_target")
        if not has_event:
            (home.folder / "event.json").unlink()
        missing = choose(work, **variables)
        assert is_missing(missing)
        assert "pull_request.head.sha" in missing.remedy
        assert choose(work, **variables, PRE_COMMIT="1").revision == "HEAD"

        work.git("checkout", "topic")
        assert choose(work, **variables).revision == MAIN

    def test_job_after_the_merge_needs_no_head(self, home, server):
        variables = describe_event(home, server, "pull_request_target", merged=True)
        assert choose(clone(home, server), **variables).revision == MAIN

    def test_default_branch_may_be_the_head(self, home, server):
        main, earlier = ({"sha": server.git("rev-parse", name)} for name in ("main", "main~1"))
        server.git("branch", "production", "main~1")
        variables = describe_event(home, server, "pull_request_target", head=main, base=earlier)
        assert choose(clone(home, server), **variables | {"GITHUB_BASE_REF": "production"}).name == "origin/production"

    def test_merge_of_an_earlier_push_lacks_the_head(self, home, server):
        work = clone(home, server, "--branch=topic")
        assert is_missing(choose(work, **describe_event(home, server, head={"sha": "2" * 40, "repo": None})))

    def test_shallow_checkout_of_the_target_is_the_jobs_repository(self, home, server):
        work = clone(home, server, "--depth=1")
        assert is_missing(choose(work, **describe_event(home, server)))

        variables = describe_event(home, server, base={"sha": "2" * 40}) | {"GITHUB_REPOSITORY": "acme/infra"}
        assert choose(work, **variables).revision == "HEAD"
        work.git("remote", "set-url", "origin", "https://forge.example/acme/infra")
        assert is_missing(choose(work, **variables))

    @pytest.mark.parametrize("system", ["GitLab", "Azure", "Bitbucket", "Buildkite's queue", "Atlantis"])
    def test_step_may_rebase_the_head_but_not_switch_to_the_target(self, home, server, system):
        work = clone(home, server, "--branch=topic")
        variables = job_variables(system, work)
        work.git("fetch")
        work.git("rebase", MAIN)
        assert choose(work, **variables).edited_paths == {str(work.folder / "topic.tf")}
        work.git("checkout", "main")
        assert is_missing(choose(work, **variables))

    def test_checkout_without_the_head_is_reported_beside_one_with_it(self, home, server):
        first, second = clone(home, server, "--branch=topic"), home.clone(server.folder, "second")
        checkouts = UntrustedPaths((first.folder, second.folder))
        assert is_missing(find_automatic_base(checkouts, first.environ | describe_event(home, server)))


class TestJobWithoutGit:
    def find(self, home, path, **variables):
        job = {"GITHUB_BASE_REF": "main", "GITHUB_SHA": "1" * 40, "GITHUB_WORKSPACE": str(home.folder / "clone")}
        paths = [str(path)]
        return find_automatic_base(UntrustedPaths.from_paths(paths), home.environ | job | variables, paths)

    def test_archive_is_reported_only_in_the_workspace(self, home, server):
        work = clone(home, server)
        shutil.rmtree(work.folder / ".git")
        assert is_missing(self.find(home, work.folder / "main.tf"))
        assert self.find(home, work.folder, PRE_COMMIT="1") is None
        assert self.find(home, home.folder / "elsewhere") is None

    def test_repository_around_the_workspace_does_not_count(self, home, server):
        (server.folder / "workspace").mkdir()
        assert is_missing(self.find(home, server.folder / "workspace", GITHUB_WORKSPACE=f"{server.folder}/workspace"))

    def test_another_repository_in_the_workspace_needs_no_target(self, home, server):
        work = clone(home, server)
        assert self.find(home, work.folder) is None

    def test_clone_that_git_cannot_read_is_reported(self, home, server):
        work = clone(home, server)
        assert is_missing(self.find(home, work.folder, PATH=""))
        (work.folder / ".git/HEAD").unlink()
        assert is_missing(self.find(home, work.folder))


class TestReusedClone:
    def test_buildkite_must_have_fetched_the_target_in_this_job(self, home, server):
        work = clone(home, server, "--branch=topic")
        variables = job_variables("Buildkite", work)
        newer = edit(server, "newer.tf")
        work.git("fetch", "origin", "topic")
        follow(work, choose(work, **variables).remedy)
        assert (choose(work, **variables).revision, work.git("rev-parse", MAIN)) == (MAIN, newer)

        work.git("fetch", "origin", "topic")
        assert is_missing(choose(work, **variables))

    def test_fetch_that_leaves_the_branch_behind_does_not_count(self, home, server):
        work = clone(home, server, "--branch=topic")
        edit(server, "newer.tf")
        work.git("fetch", str(server.folder), "main")
        assert is_missing(choose(work, **job_variables("Buildkite", work)))

    @pytest.mark.parametrize(
        ("mode", "branch", "expected"),
        [("strict", "topic", MAIN), ("optimistic", "topic", MAIN), ("off", "topic", ""), ("strict", "main", "")],
    )
    def test_buildkites_agent_can_fetch_the_target(self, home, server, mode, branch, expected):
        work = clone(home, server, "--branch=topic")
        variables = {"BUILDKITE_GIT_FETCH_BASE_BRANCH": mode, "BUILDKITE_BRANCH": branch}
        assert choose(work, **job_variables("Buildkite", work), **variables).revision == expected

    def test_commit_of_buildkites_queue_needs_no_fetch(self, home, server):
        work = clone(home, server, "--branch=develop")
        ahead = {"BUILDKITE_MERGE_QUEUE_BASE_COMMIT": server.git("rev-parse", "main")}
        assert choose(work, **job_variables("Buildkite's queue", work), **ahead).revision == MAIN

    def test_gitlabs_runner_must_have_fetched_the_target_with_the_commit(self, home, server):
        work = clone(home, server, "--branch=topic")
        variables, pipeline = job_variables("GitLab", work), "+refs/pipelines/1:refs/pipelines/1"
        server.git("update-ref", "refs/pipelines/1", "topic")
        work.git("fetch", "origin", pipeline)
        assert is_missing(choose(work, **variables))

        work.git("fetch", "origin", pipeline, "+refs/heads/*:refs/remotes/origin/*")
        assert choose(work, **variables).revision == MAIN

    def test_gitlab_step_that_fetches_another_branch_does_not_vouch_for_the_target(self, home, server):
        work = clone(home, server, "--branch=topic")
        variables = job_variables("GitLab", work)
        work.git("fetch", "origin", "topic")
        missing = choose(work, **variables)
        assert is_missing(missing)
        assert is_missing(choose(work, **variables, GIT_DEPTH="50"))
        assert choose(work, **variables, GIT_DEPTH="0").revision == MAIN

        follow(work, missing.remedy)
        assert choose(work, **variables).revision == MAIN

        work.git("fetch", "origin", "deleted", expected=128)
        assert is_missing(choose(work, **variables))


class TestForks:
    """The fork's `main` has the pull request's commit."""

    @pytest.fixture
    def fork(self, home, server):
        fork = home.clone(server.folder, "ada/infra", "--bare")
        fork.git("update-ref", "refs/heads/main", "topic")
        return fork

    def describe_github(self, home, server):
        sides = {"head": ("topic", "ada/infra"), "base": ("main", "acme/infra")}
        pull_request = {
            side: {"sha": server.git("rev-parse", ref), "repo": {"full_name": name, "clone_url": str(server.folder)}}
            for side, (ref, name) in sides.items()
        }
        return describe_event(home, server, **pull_request)

    def describe_gitlab(self, server):
        return {
            "CI_MERGE_REQUEST_TARGET_BRANCH_NAME": "main",
            "CI_COMMIT_SHA": server.git("rev-parse", "topic"),
            "CI_PROJECT_ID": "2",
            "CI_MERGE_REQUEST_PROJECT_ID": "1",
            "CI_MERGE_REQUEST_PROJECT_URL": server.folder.as_uri(),
        }

    @pytest.mark.parametrize("system", ["GitHub", "GitLab"])
    @pytest.mark.parametrize("options", [[], ["--depth=1"]], ids=["complete", "shallow"])
    def test_advised_fetch_gets_the_real_target(self, home, server, fork, system, options):
        variables = self.describe_github(home, server) if system == "GitHub" else self.describe_gitlab(server)
        server.git("branch", "--delete", "--force", "topic")
        server.git("-c", "gc.reflogExpireUnreachable=now", "gc", "--prune=now")
        work = clone(home, fork, *options)
        missing = choose(work, **variables)
        assert is_missing(missing)

        follow(work, missing.remedy)
        base = choose(work, **variables)
        assert (base.name, base.edited_paths) == ("upstream/main", {str(work.folder / "topic.tf")})

    def test_full_fetch_of_the_fork_does_not_renew_the_target(self, home, server, fork):
        variables = self.describe_gitlab(server) | {"GIT_DEPTH": "0"}
        work = clone(home, fork)
        follow(work, choose(work, **variables).remedy)
        assert choose(work, **variables).name == "upstream/main"
        work.git("fetch", "origin")
        assert is_missing(choose(work, **variables))

    def test_pipeline_in_the_parent_project_uses_origin(self, home, server):
        work = clone(home, server, "--branch=topic")
        assert choose(work, **self.describe_gitlab(server) | {"CI_PROJECT_ID": "1"}).revision == MAIN

    @pytest.mark.parametrize(
        ("url", "is_at_named_commit", "expected"),
        [
            ("https://forge.example/acme/infra", False, MAIN),
            ("git@forge.example:Acme/Infra.git", False, MAIN),
            ("https://forge.example/ada/infra", True, ""),
            ("https://forge.example/not-acme/infra", False, ""),
            ("/mirrors/17", True, MAIN),
        ],
    )
    def test_url_tells_githubs_fork_from_its_parent(self, home, server, url, is_at_named_commit, expected):
        variables = self.describe_github(home, server)
        if not is_at_named_commit:
            edit(server, "newer.tf")
        work = clone(home, server, "--branch=topic")
        work.git("remote", "set-url", "origin", url)
        assert choose(work, **variables).revision == expected

    def test_atlantis_must_clone_the_parent(self, home, server, fork):
        work = clone(home, fork)
        owners = {"BASE_REPO_OWNER": "acme", "HEAD_REPO_OWNER": "ada"}
        variables = job_variables("Atlantis", work) | owners | {"BASE_REPO_NAME": "infra", "HEAD_REPO_NAME": "infra"}
        missing = choose(work, **variables)
        assert is_missing(missing)
        assert "git fetch" not in missing.remedy

        work.git("remote", "set-url", "origin", str(server.folder))
        work.git("fetch")
        assert choose(work, **variables).edited_paths == {str(work.folder / "topic.tf")}

    def test_jenkins_fetches_from_upstream_or_else_from_the_pull_requests_repository(self, home, server, fork):
        work = clone(home, fork)
        url = "https://bitbucket.org/acme/infra"
        variables = job_variables("Jenkins", work) | {"CHANGE_FORK": "ada", "CHANGE_URL": f"{url}/pull-requests/1"}
        assert f"git fetch {url} " in choose(work, **variables).remedy

        work.git("remote", "add", "upstream", str(server.folder))
        follow(work, choose(work, **variables).remedy)
        assert choose(work, **variables).name == "upstream/main"


CIRCLECI = {"CIRCLE_PULL_REQUEST": "https://forge.example/pull/1", "CIRCLE_BRANCH": "topic"}
GITLAB_PUSH = {"CI_PIPELINE_SOURCE": "push", "CI_OPEN_MERGE_REQUESTS": "acme/infra!1", "CI_COMMIT_BRANCH": "topic"}


class TestUnnamedTarget:
    @pytest.mark.parametrize("variables", [CIRCLECI, GITLAB_PUSH], ids=["CircleCI", "GitLab"])
    def test_hint_leads_to_a_usable_base(self, home, server, variables):
        server.git("config", "uploadpack.allowFilter", "true")
        work = clone(home, server, "--depth=1", "--branch=topic", "--filter=blob:none")
        work.git("checkout", "--detach")
        missing = choose(work, **variables)
        assert is_missing(missing)
        assert f"`--base {MAIN}`" in missing.remedy

        follow(work, missing.remedy)
        assert work.read_at(MAIN, "main.tf") == b"# edited\n"

    def test_hint_names_the_default_branch(self, home, server):
        server.git("checkout", "develop")
        work = clone(home, server, "--branch=topic")
        assert "--base refs/remotes/origin/develop" in choose(work, **CIRCLECI).remedy
        assert "--base refs/remotes/origin/live" in choose(work, **GITLAB_PUSH, CI_DEFAULT_BRANCH="live").remedy

    def test_hint_prefers_a_branch_that_exists(self, home, server):
        server.git("branch", "--move", "main", "trunk")
        work = clone(home, server, "--branch=topic")
        work.git("remote", "set-head", "origin", "--delete")
        assert "--base refs/remotes/origin/trunk" in choose(work, **CIRCLECI).remedy

    def test_other_branches_and_pipelines_are_exempt(self, home, server):
        work = clone(home, server, "--branch=topic")
        for variables in (
            CIRCLECI | {"CIRCLE_BRANCH": "staging"},
            CIRCLECI | {"CIRCLE_PULL_REQUEST": ""},
            CIRCLECI | {"CIRCLE_BRANCH": "", "CIRCLE_TAG": "v1"},
            CIRCLECI | {"PRE_COMMIT": "1"},
            GITLAB_PUSH | {"CI_COMMIT_BRANCH": "release/1.2"},
            GITLAB_PUSH | {"CI_DEFAULT_BRANCH": "topic"},
            GITLAB_PUSH | {"CI_COMMIT_REF_PROTECTED": "true"},
            GITLAB_PUSH | {"CI_PIPELINE_SOURCE": "schedule"},
            GITLAB_PUSH | {"CI_OPEN_MERGE_REQUESTS": ""},
            GITLAB_PUSH | {"CI_COMMIT_BRANCH": "", "CI_COMMIT_TAG": "v1"},
        ):
            assert choose(work, **variables, CI="true").revision == "HEAD", variables

    def test_default_branch_of_the_clone_is_exempt_in_a_subdirectory_too(self, home, server):
        server.git("checkout", "topic")
        work = clone(home, server)
        job = CIRCLECI | {"CIRCLE_SHA1": work.git("rev-parse", "HEAD"), "CIRCLE_WORKING_DIRECTORY": "~/../clone/dev"}
        checkouts, paths = UntrustedPaths((work.folder,)), [str(work.folder / "dev")]
        assert find_automatic_base(checkouts, work.environ | job, paths) is None
        assert is_missing(find_automatic_base(UntrustedPaths(), work.environ | job, paths))
