"""The base that is chosen for a branch."""

import shlex
from dataclasses import replace

import pytest
from contract.git.base_choices import MAIN, build_server, choose, clone, edit, find

from lockwarden.core.workspace.git.automatic_base import list_reviewed_branches
from lockwarden.core.workspace.git.branches import list_long_lived_branches
from lockwarden.core.workspace.git.model import BaseKind


@pytest.fixture
def server(work):
    return build_server(work)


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

    def test_branch_that_was_tried_on_staging_keeps_its_base(self, home, server):
        server.git("checkout", "staging")
        server.git("merge", "--no-edit", "topic")
        server.git("checkout", "main")
        work = clone(home, server)
        work.git("checkout", "topic")
        edit(work, "later.tf")
        assert choose(work).name == "origin/main"

        repository = work.repository()
        fork_point = repository.find_merge_base(repository.resolve_commit(MAIN)).id
        assert {branch.short_name for branch in list_reviewed_branches(repository, fork_point)} == {"main", "develop"}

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
    def test_long_lived_branch_is_compared_with_its_remote_until_it_is_pushed(self, home, server, name):
        work = clone(home, server)
        work.git("checkout", name)
        assert choose(work).revision == "HEAD"

        edit(work, "unpushed.tf")
        base = choose(work)
        assert (base.kind, base.name, base.applies_rules) == (BaseKind.PUSHED, f"origin/{name}", False)
        assert base.edited_paths == {str(work.folder / "unpushed.tf")}
        assert choose(work, CI="true").revision == "HEAD"

        work.git("update-ref", f"refs/remotes/origin/{name}", "HEAD")
        assert choose(work).revision == "HEAD"

    def test_long_lived_branch_does_not_answer_for_what_another_has_pushed(self, home, server):
        work = clone(home, server)
        work.git("merge", "--ff-only", "origin/develop")
        assert choose(work).revision == "HEAD"
        edit(work, "unpushed.tf")
        assert choose(work).edited_paths == {str(work.folder / "unpushed.tf")}

    def test_merge_into_a_long_lived_branch_does_not_answer_for_the_merged_upgrades(self, home, server):
        edit(server, ".terraform.lock.hcl")
        work = clone(home, server, "--branch=staging")
        work.git("merge", "--no-edit", "origin/main")
        assert choose(work).name == "origin/main"

        work.write(".terraform.lock.hcl", b"# my own edit\n")
        work.commit("Edit")
        assert str(work.folder / ".terraform.lock.hcl") in choose(work).edited_paths

    def test_long_lived_branch_that_is_behind_or_has_no_remote_is_compared_with_head(self, home, server):
        work = clone(home, server)
        work.git("reset", "--hard", "HEAD~1")
        assert choose(work).revision == "HEAD"
        server.git("checkout", "staging")
        assert choose(server).revision == "HEAD"

    def test_default_branch_may_have_any_name(self, home, server):
        server.git("checkout", "topic")
        work = clone(home, server)
        edit(work, "unpushed.tf")
        base = choose(work)
        assert (base.kind, base.name) == (BaseKind.PUSHED, "origin/topic")

    @pytest.mark.parametrize("team", ["origin", "upstream"])
    def test_main_of_a_contributor_has_had_no_review(self, home, server, team):
        work = clone(home, server, "--branch=topic", f"--origin={team}")
        work.git("update-ref", "refs/remotes/ada/main", "HEAD")
        work.git("symbolic-ref", "refs/remotes/ada/HEAD", "refs/remotes/ada/main")
        assert choose(work).name == f"{team}/main"
        assert not [tip for tip in list_long_lived_branches(work.repository().git) if "ada" in tip.ref]

    def test_nearest_of_upstream_and_origin_is_the_base(self, home, server):
        work = clone(home, server)
        work.git("checkout", "-b", "mine")
        work.git("update-ref", "refs/remotes/upstream/main", edit(work, "theirs.tf"))
        edit(work, "mine.tf")
        assert choose(work).name == "upstream/main"

    def test_any_remote_counts_if_origin_has_only_topic_branches(self, home, server):
        work = clone(home, server, "--branch=topic", "--origin=company")
        work.git("update-ref", "refs/remotes/origin/topic", "HEAD")
        assert choose(work).name == "company/main"

    def test_any_remote_counts_without_the_usual_ones(self, home, server):
        work = clone(home, server, "--branch=topic", "--origin=company")
        assert choose(work).name == "company/main"

    @pytest.mark.parametrize("separator", ["\u2028", "\u2029", "\x85"])
    def test_branch_name_may_have_a_line_separator(self, home, server, separator):
        name = f"fix{separator}typo"
        server.git("branch", name, "topic")
        work = clone(home, server, f"--branch={name}")
        assert choose(work).revision == MAIN
        assert work.repository().resolve_commit("@{upstream}").ref == f"refs/remotes/origin/{name}"

    def test_clone_without_the_trees_of_the_base_says_so(self, home, server):
        server.git("config", "uploadpack.allowFilter", "true")
        work = clone(home, server, "--branch=topic", "--filter=tree:0")
        missing = find(work)
        assert (missing.kind, missing.revision) == (BaseKind.BRANCH, "")
        work.git(*shlex.split(missing.remedy.split("`")[1])[1:])
        assert find(work).revision == MAIN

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
