"""With `--base`, the policy and approvals come from the base revision, whatever the change moves or adds."""

import pytest
from adversarial.changes import (
    APPROVALS,
    FROM_CHANGE,
    LOCK,
    PLANTED,
    POLICY,
    SIGNED,
    ReviewRepo,
    approval_block,
    file_problems,
    pin_policy,
    serve_with_other_key,
)
from adversarial.parties import Parties
from adversarial.scene import Scene


@pytest.fixture
def repo(scene: Scene, parties: Parties) -> ReviewRepo:
    return ReviewRepo.of(scene, parties)


def list_outcomes(result) -> list[tuple[int, int]]:
    return [(root["before"], root["after"]) for root in result.report["rules"]["roots"]]


class TestApprovals:
    def test_approval_added_by_change_is_ignored_and_reported(self, repo: ReviewRepo) -> None:
        repo.commit({LOCK: repo.lock()})
        repo.branch()
        repo.commit({LOCK: repo.lock(PLANTED), APPROVALS: approval_block()})
        result = repo.check()
        assert result.code == 1, result.debug_output
        assert result.verdicts("widget")[PLANTED] == "unexplained"
        problems = file_problems(result)
        assert problems["approvals-proposed"]["severity"] == "note"
        assert list_outcomes(result) == [(1, 0)]
        (row,) = [row for row in result.provider("widget")["hashes"] if row["hash"] == PLANTED]
        assert row["approval"] is None
        assert any("Mallory" in reason and "this change" in reason for reason in row["reasons"]), row["reasons"]
        assert repo.check(base="").code == 0, "without a base, it is the operator's own"

    def test_added_approval_is_ignored_with_external_policy(self, repo: ReviewRepo, parties: Parties) -> None:
        repo.commit({LOCK: repo.lock()})
        repo.branch()
        repo.commit({LOCK: repo.lock(PLANTED), APPROVALS: approval_block(), POLICY: FROM_CHANGE})
        outside = repo.folder.parent / "own.hcl"
        outside.write_text(pin_policy(parties.author.fingerprint) + SIGNED)
        assert repo.check("--policy", outside).code == 1

    def test_approval_added_to_base_after_branching_applies(self, repo: ReviewRepo) -> None:
        repo.commit({LOCK: repo.lock()})
        repo.branch()
        repo.commit({LOCK: repo.lock(PLANTED)})
        assert repo.check().code == 1
        repo.on_main({APPROVALS: approval_block(by="Ada <ada@example.test>")})
        assert repo.check().code == 0

    def test_approval_withdrawn_on_base_is_ignored(self, repo: ReviewRepo) -> None:
        repo.commit({LOCK: repo.lock(PLANTED), APPROVALS: approval_block()})
        repo.branch()
        repo.commit({"README": "more\n"})
        assert repo.check().code == 0
        repo.on_main({APPROVALS: "# none any more\n"})
        assert repo.check().code == 1

    def test_base_policy_can_allow_approvals_from_change(self, repo: ReviewRepo) -> None:
        repo.commit({LOCK: repo.lock(), POLICY: FROM_CHANGE})
        repo.branch()
        repo.commit({LOCK: repo.lock(PLANTED), APPROVALS: approval_block()})
        result = repo.check()
        assert result.code == 0, result.debug_output
        assert file_problems(result)["approvals-changed"]["severity"] == "warning"
        repo.on_main({POLICY: "# nothing\n"})
        assert repo.check().code == 1, "one of two policies is not enough"

    def test_change_cannot_restore_withdrawn_approval(self, repo: ReviewRepo) -> None:
        repo.commit({LOCK: repo.lock(PLANTED), APPROVALS: approval_block(), POLICY: FROM_CHANGE})
        repo.branch()
        repo.commit({"README": "more\n", APPROVALS: approval_block() + approval_block("h1:" + "A" * 43 + "=")})
        assert repo.check().code == 0
        repo.on_main({APPROVALS: "# withdrawn\n"})
        assert repo.check().code == 1, "what the base withdrew stays withdrawn"
        repo.on_main({POLICY: "# nothing\n"})
        assert repo.check().code == 1
        assert repo.check(base="main~2").code == 0, "the change is as it was"


class TestPolicies:
    def test_editing_or_deleting_policy_does_not_bypass_it(self, repo: ReviewRepo, parties: Parties) -> None:
        text = serve_with_other_key(repo, parties)
        repo.commit({LOCK: text, POLICY: pin_policy(parties.author.fingerprint)})
        repo.branch()
        repo.commit({POLICY: pin_policy(parties.intruder.fingerprint)})
        result = repo.check()
        assert result.code == 1
        assert "key-changed" in result.codes("widget")
        assert list_outcomes(result) == [(1, 0)]
        (repo.folder / POLICY).unlink()
        result = repo.check()
        assert result.code == 1
        assert "removes the policy" in file_problems(result)["policy-proposed"]["message"]

    def test_policy_only_change_passes_and_reports_its_effect(self, repo: ReviewRepo, parties: Parties) -> None:
        repo.commit({LOCK: repo.lock()})
        repo.branch()
        repo.commit({POLICY: pin_policy(parties.author.fingerprint) + SIGNED})
        result = repo.check()
        assert result.code == 0
        problems = file_problems(result)
        assert [code for code, problem in problems.items() if problem["severity"] != "note"] == ["key-pinned"]
        assert "adds the policy .lockwarden.hcl" in problems["policy-proposed"]["message"]
        assert list_outcomes(result) == [(0, 0)]
        repo.commit({POLICY: pin_policy("AB" * 20)})
        assert list_outcomes(repo.check()) == [(0, 1)]

    def test_key_pinned_after_branching_applies(self, repo: ReviewRepo, parties: Parties) -> None:
        text = serve_with_other_key(repo, parties)
        repo.commit({LOCK: text})
        repo.branch()
        repo.commit({"README": "more\n"})
        assert repo.check().code == 0
        repo.on_main({POLICY: pin_policy(parties.author.fingerprint)})
        result = repo.check()
        assert result.code == 1
        assert "key-changed" in result.codes("widget")
        assert "policy-proposed" not in file_problems(result), "the change proposes nothing"

    def test_key_pinned_at_merge_base_applies(self, repo: ReviewRepo, parties: Parties) -> None:
        text = serve_with_other_key(repo, parties)
        repo.commit({LOCK: text, POLICY: pin_policy(parties.author.fingerprint)})
        repo.branch()
        repo.commit({"README": "more\n"})
        repo.on_main({POLICY: pin_policy(parties.intruder.fingerprint)})
        assert repo.check().code == 1

    def test_branching_from_older_commit_does_not_bypass_policy(self, repo: ReviewRepo, parties: Parties) -> None:
        text = serve_with_other_key(repo, parties)
        repo.commit({LOCK: text})
        repo.commit({POLICY: pin_policy(parties.author.fingerprint)})
        repo.git("switch", "-q", "-c", "topic", "main~1")
        repo.commit({"README": "more\n"})
        assert repo.check().code == 1

    def test_policy_comes_from_head_during_merge(self, repo: ReviewRepo, parties: Parties) -> None:
        repo.commit({LOCK: repo.lock(), POLICY: pin_policy(parties.author.fingerprint)})
        repo.branch()
        repo.commit({POLICY: FROM_CHANGE, APPROVALS: approval_block(), LOCK: repo.lock(PLANTED)})
        repo.git("switch", "-q", "main")
        repo.commit({"README": "main\n"})
        repo.git("merge", "-q", "--no-commit", "--no-ff", "topic")
        result = repo.check(base="HEAD")
        assert result.code == 1
        assert {"policy-proposed", "approvals-proposed"} <= set(file_problems(result))


class TestMovedLockFile:
    """The change tries to move the lock file away from the policy in `prod`."""

    @pytest.fixture
    def nested(self, repo: ReviewRepo, parties: Parties) -> ReviewRepo:
        text = serve_with_other_key(repo, parties)
        pin = pin_policy(parties.author.fingerprint)
        repo.commit({f"prod/{LOCK}": text, f"prod/{POLICY}": pin, "prod/main.tf": "# it\n", "other/main.tf": "# it\n"})
        repo.branch()
        return repo

    def assert_policy_applies(self, repo: ReviewRepo, path: str) -> None:
        result = repo.check(path=path)
        assert result.code == 1, result.debug_output
        assert "key-changed" in result.codes("widget"), result.debug_output

    def test_policy_follows_moved_file(self, nested: ReviewRepo) -> None:
        self.assert_policy_applies(nested, "prod")
        nested.git("mv", f"prod/{LOCK}", f"other/{LOCK}")
        nested.commit()
        self.assert_policy_applies(nested, "other")

    def test_policy_follows_file_padded_to_hide_rename(self, nested: ReviewRepo) -> None:
        text = "# padding\n" * 2_000 + (nested.folder / f"prod/{LOCK}").read_text()
        nested.git("rm", "-q", f"prod/{LOCK}")
        nested.commit({f"other/{LOCK}": text})
        self.assert_policy_applies(nested, "other")

    def test_policy_follows_file_disguised_as_other_rename(self, nested: ReviewRepo) -> None:
        padding = "# padding\n" * 200
        nested.git("switch", "-q", "main")
        nested.commit({f"lax/{LOCK}": padding, "lax/main.tf": "# it\n"})
        nested.git("switch", "-q", "-C", "topic")
        text = padding + (nested.folder / f"prod/{LOCK}").read_text()
        nested.git("rm", "-q", f"prod/{LOCK}", f"lax/{LOCK}")
        nested.commit({f"other/{LOCK}": text})
        self.assert_policy_applies(nested, "other")

    def test_policy_applies_if_file_becomes_symlink(self, nested: ReviewRepo) -> None:
        nested.git("mv", f"prod/{LOCK}", f"other/{LOCK}")
        (nested.folder / f"prod/{LOCK}").symlink_to(f"../other/{LOCK}")
        nested.commit()
        self.assert_policy_applies(nested, "prod")

    def test_policy_applies_if_directory_becomes_symlink(self, nested: ReviewRepo) -> None:
        text = (nested.folder / f"prod/{LOCK}").read_text()
        nested.git("rm", "-q", "-r", "prod")
        (nested.folder / "prod").symlink_to("other")
        nested.commit({f"other/{LOCK}": text})
        self.assert_policy_applies(nested, "prod")
        self.assert_policy_applies(nested, f"prod/{LOCK}")
        self.assert_policy_applies(nested, "other")

    def test_directory_symlinked_outside_repository_fails(self, nested: ReviewRepo) -> None:
        outside = nested.folder.parent / "elsewhere"
        nested.write({LOCK: (nested.folder / f"prod/{LOCK}").read_text()}, outside)
        nested.git("rm", "-q", "-r", "prod")
        (nested.folder / "prod").symlink_to(outside)
        nested.commit()
        result = nested.check_main(path="prod")
        assert result.code == 1
        assert "lock-file-displaced" in {problem["code"] for problem in result.report["lock_files"][0]["problems"]}

    def test_policy_applies_if_directory_becomes_submodule(self, nested: ReviewRepo) -> None:
        module = nested.folder.parent / "module"
        module.mkdir()
        nested.git("init", "-q", "-b", "main", folder=module)
        nested.write({LOCK: (nested.folder / f"prod/{LOCK}").read_text(), POLICY: FROM_CHANGE}, module)
        nested.git("add", "-A", folder=module)
        nested.git("commit", "-q", "-m", "theirs", folder=module)
        nested.git("rm", "-q", "-r", "prod")
        nested.git("-c", "protocol.file.allow=always", "submodule", "-q", "add", str(module), "prod")
        nested.commit()
        self.assert_policy_applies(nested, "prod")
        self.assert_policy_applies(nested, f"{nested.folder / 'prod'}")

    def test_destination_policy_also_applies(self, nested: ReviewRepo) -> None:
        nested.git("switch", "-q", "main")
        nested.commit({f"other/{POLICY}": SIGNED.replace("signed    = true", 'hosts = ["elsewhere.example.test"]')})
        nested.git("switch", "-q", "-c", "another")
        nested.git("mv", f"prod/{LOCK}", f"other/{LOCK}")
        nested.commit()
        self.assert_policy_applies(nested, "other")
        assert "host-not-allowed" in nested.check(path="other").codes("widget")


class TestUnreadableBaseFiles:
    """A fix for an unreadable policy or approvals file can be reviewed, but the check never passes."""

    @pytest.mark.parametrize("broken", ["require {\n", "a link"])
    def test_policy_fix_is_incomplete_and_not_yet_applied(
        self, repo: ReviewRepo, parties: Parties, broken: str
    ) -> None:
        repo.write({LOCK: repo.lock(), "real.hcl": SIGNED})
        if broken == "a link":
            (repo.folder / POLICY).symlink_to("real.hcl")
        else:
            repo.write({POLICY: broken})
        repo.commit()
        repo.branch()
        (repo.folder / POLICY).unlink()
        repo.commit({POLICY: pin_policy(parties.author.fingerprint) + FROM_CHANGE})
        result = repo.check_main()
        assert result.code == 3, result.debug_output
        problem = file_problems(result)["base-standards-unreadable"]
        assert "main" in problem["message"]
        assert ".lockwarden.hcl" in problem["message"]
        assert "separate pull request" in problem["hint"]
        assert "modifies the policy .lockwarden.hcl" in file_problems(result)["policy-proposed"]["message"]
        assert [policy["proposed"] for policy in result.report["lock_files"][0]["standards"]["policies"]] == [True]
        repo.commit({LOCK: repo.lock(PLANTED), APPROVALS: approval_block()})
        assert repo.check().code == 1, "nothing of the change helps meanwhile"
        (repo.folder / POLICY).unlink()
        problems = file_problems(repo.check())
        assert broken == "a link" or "removes the policy .lockwarden.hcl" in problems["policy-proposed"]["message"]

    def test_broken_merge_base_policy_still_enforces_tip_policy(self, repo: ReviewRepo, parties: Parties) -> None:
        repo.commit({LOCK: repo.lock(), POLICY: "require {\n"})
        repo.branch()
        repo.commit({"README": "more\n", POLICY: SIGNED})
        repo.on_main({POLICY: SIGNED})
        assert repo.check().code == 3
        repo.on_main({POLICY: pin_policy(parties.intruder.fingerprint)})
        assert "key-changed" in repo.check().codes("widget")
        repo.git("merge", "-q", "-X", "theirs", "main")
        assert "base-standards-unreadable" not in file_problems(repo.check())

    def test_broken_merge_base_policy_blocks_new_approvals(self, repo: ReviewRepo) -> None:
        repo.commit({LOCK: repo.lock(), POLICY: "require {\n"})
        repo.branch()
        repo.commit({LOCK: repo.lock(PLANTED), APPROVALS: approval_block(), POLICY: SIGNED})
        repo.on_main({POLICY: FROM_CHANGE})
        assert repo.check().code == 1

    def test_broken_approvals_file_blocks_new_approvals(self, repo: ReviewRepo) -> None:
        repo.commit({LOCK: repo.lock(), APPROVALS: "approval {\n", POLICY: FROM_CHANGE})
        repo.branch()
        repo.commit({APPROVALS: "# repaired\n"})
        result = repo.check()
        assert result.code == 3, result.debug_output
        assert "approvals.hcl" in file_problems(result)["base-standards-unreadable"]["message"]
        (repo.folder / APPROVALS).unlink()
        detail = file_problems(repo.check())["approvals-proposed"]["message"]
        assert "removes the approvals file .lockwarden/approvals.hcl" in detail
        repo.commit({LOCK: repo.lock(PLANTED), APPROVALS: approval_block()})
        assert repo.check().code == 1
        repo.on_main({APPROVALS: "# repaired\n"})
        assert repo.check().code == 1, "what was withdrawn is not known where the branch left"
