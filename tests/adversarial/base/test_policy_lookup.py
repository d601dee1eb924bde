"""Tests for base policies with nested repositories and with `--policy`."""

from dataclasses import replace

import pytest
from adversarial.changes import (
    FROM_CHANGE,
    LOCK,
    POLICY,
    SIGNED,
    ReviewRepo,
    file_problems,
    pin_policy,
    serve_with_other_key,
)
from adversarial.parties import Parties
from adversarial.scene import Scene

from lockwarden.core.values.errors import GitError, PolicyError


@pytest.fixture
def repo(scene: Scene, parties: Parties) -> ReviewRepo:
    return ReviewRepo.of(scene, parties)


class TestNestedRepositories:
    @pytest.fixture
    def inner(self, repo: ReviewRepo, parties: Parties) -> ReviewRepo:
        """A nested repository whose provider is signed by a key that the outer policy does not pin."""
        text = serve_with_other_key(repo, parties)
        repo.commit({POLICY: pin_policy(parties.author.fingerprint), ".gitignore": "own\n"})
        nested = repo.folder / "own"
        repo.write({LOCK: text}, nested)
        repo.git("init", "-q", "-b", "main", folder=nested)
        repo.git("add", "-A", folder=nested)
        repo.git("commit", "-q", "-m", "own", folder=nested)
        return repo

    def test_untracked_repository_ignores_outer_policy(self, inner: ReviewRepo) -> None:
        assert inner.check(path="own").code == 0

    def test_submodule_policy_comes_from_commit_in_outer_base(self, inner: ReviewRepo, parties: Parties) -> None:
        nested = inner.folder / "own"
        inner.write({POLICY: pin_policy(parties.author.fingerprint)}, nested)
        inner.git("rm", "-q", POLICY, ".gitignore")
        inner.git("add", "-A", folder=nested)
        inner.git("commit", "-q", "-m", "a pin", folder=nested)
        inner.git("-c", "advice.addEmbeddedRepo=false", "add", "-f", "own")
        inner.git("commit", "-q", "-m", "as a submodule")
        inner.branch()
        assert "key-changed" in inner.check(path="own").codes("widget")
        inner.git("rm", "-q", POLICY, folder=nested)
        inner.git("commit", "-q", "-m", "none, on its main as well", folder=nested)
        inner.commit()
        result = inner.check(path="own")
        assert "key-changed" in result.codes("widget"), result.debug_output
        assert "policy-proposed" in file_problems(result)
        nested.rename(inner.folder / "elsewhere")
        inner.commit()
        assert "key-changed" in inner.check(path="elsewhere").codes("widget"), "it follows a submodule that moves"

    def test_missing_submodule_commit_is_reported(self, inner: ReviewRepo) -> None:
        inner.git("update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},own")
        inner.git("commit", "-q", "-m", "as a submodule")
        with pytest.raises(GitError, match=r"submodule own .*111111111111"):
            inner.check(path="own")

    def test_outer_policy_applies_to_submodule(self, inner: ReviewRepo) -> None:
        inner.git("-c", "advice.addEmbeddedRepo=false", "add", "-f", "own")
        inner.git("commit", "-q", "-m", "as a submodule")
        result = inner.check(path="own")
        assert result.code == 1
        assert "key-changed" in result.codes("widget")
        assert result.report["lock_files"][0]["base"]["sides"][0]["present"], "it is compared with its own base"


class TestPolicyOption:
    """A path inside the working tree is untrusted, even if it resolves to a file outside it."""

    def test_symlinked_directory_cannot_replace_base_policy(self, repo: ReviewRepo, parties: Parties) -> None:
        text = serve_with_other_key(repo, parties)
        repo.commit({LOCK: text, "conf/p.hcl": pin_policy(parties.author.fingerprint)})
        repo.branch()
        outside = repo.folder.parent / "elsewhere"
        repo.write({"p.hcl": pin_policy(parties.intruder.fingerprint)}, outside)
        repo.git("rm", "-q", "-r", "conf")
        (repo.folder / "conf").symlink_to(outside)
        repo.commit()
        for name in ("conf/p.hcl", str(repo.folder / "conf" / "p.hcl"), "./conf/../conf/p.hcl"):
            result = repo.check("--policy", name)
            assert result.code == 1, result.debug_output
            assert "key-changed" in result.codes("widget")
        assert "policy-proposed" in file_problems(result)

    @pytest.mark.parametrize(
        ("name", "code"), [("../../p.hcl", 1), ("./../../p.hcl", 1), ("../infra/../../p.hcl", None), ("../p.hcl", None)]
    )
    def test_only_leading_parent_segments_leave_repository(self, repo: ReviewRepo, name: str, code: int | None) -> None:
        repo.commit({f"infra/{LOCK}": repo.lock()})
        (repo.folder.parent / "p.hcl").write_text(SIGNED.replace("signed    = true", 'hosts = ["x.example.test"]'))
        subdir_scene = replace(repo.scene, folder=repo.folder / "infra")
        if code is not None:
            assert subdir_scene.run("check", "--base", "main", "--policy", name).code == code
            return
        with pytest.raises(PolicyError, match="base revision main"):
            subdir_scene.run("check", "--base", "main", "--policy", name)

    def test_policy_missing_from_base_is_rejected(self, repo: ReviewRepo) -> None:
        repo.commit({LOCK: repo.lock()})
        repo.branch()
        repo.commit({"conf/p.hcl": FROM_CHANGE})
        with pytest.raises(PolicyError, match="base revision main"):
            repo.check("--policy", "conf/p.hcl")
        result = repo.check_main("--policy", "conf/p.hcl")
        assert (result.code, "conf/p.hcl" in result.err) == (2, True)
        assert repo.check("--policy", "conf/p.hcl", base="").code == 0

    def test_external_policy_overrides_repository_policy(self, repo: ReviewRepo, parties: Parties) -> None:
        repo.commit({LOCK: repo.lock(), POLICY: pin_policy("AB" * 20)})
        repo.branch()
        repo.commit({"README": "more\n"})
        outside = repo.folder.parent / "own.hcl"
        outside.write_text(pin_policy(parties.author.fingerprint))
        assert repo.check().code == 1
        assert repo.check("--policy", outside).code == 0
