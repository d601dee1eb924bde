"""Tests for base policies with nested repositories and with `--policy`."""

from __future__ import annotations

from dataclasses import replace

import pytest
from adversarial.changes import (
    FROM_CHANGE,
    LOCK,
    POLICY,
    SIGNED,
    Forge,
    other_key,
    pinning,
    problems_of,
)
from adversarial.parties import Parties
from adversarial.scene import Scene

from lockwarden.core.values.errors import GitError, PolicyError


@pytest.fixture
def forge(scene: Scene, parties: Parties) -> Forge:
    return Forge.of(scene, parties)


class TestRepositoriesInRepositories:
    @pytest.fixture
    def inner(self, forge: Forge, parties: Parties) -> Forge:
        """A nested repository whose provider is signed by a key that the outer policy does not pin."""
        text = other_key(forge, parties)
        forge.commit({POLICY: pinning(parties.author.fingerprint), ".gitignore": "own\n"})
        nested = forge.folder / "own"
        forge.write({LOCK: text}, nested)
        forge.git("init", "-q", "-b", "main", folder=nested)
        forge.git("add", "-A", folder=nested)
        forge.git("commit", "-q", "-m", "own", folder=nested)
        return forge

    def test_one_that_the_outer_one_does_not_track_is_on_its_own(self, inner: Forge) -> None:
        assert inner.check(path="own").code == 0

    def test_what_a_submodule_was_at_the_outer_base_counts_and_no_branch_of_its_own(
        self, inner: Forge, parties: Parties
    ) -> None:
        nested = inner.folder / "own"
        inner.write({POLICY: pinning(parties.author.fingerprint)}, nested)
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
        assert "key-changed" in result.codes("widget"), result.told
        assert "policy-proposed" in problems_of(result)
        nested.rename(inner.folder / "elsewhere")
        inner.commit()
        assert "key-changed" in inner.check(path="elsewhere").codes("widget"), "it follows a submodule that moves"

    def test_a_commit_of_a_submodule_that_is_not_here_is_told_with_how_to_get_it(self, inner: Forge) -> None:
        inner.git("update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},own")
        inner.git("commit", "-q", "-m", "as a submodule")
        with pytest.raises(GitError, match=r"submodule own .*111111111111"):
            inner.check(path="own")

    def test_a_submodule_is_judged_by_the_outer_base_as_well(self, inner: Forge) -> None:
        inner.git("-c", "advice.addEmbeddedRepo=false", "add", "-f", "own")
        inner.git("commit", "-q", "-m", "as a submodule")
        result = inner.check(path="own")
        assert result.code == 1
        assert "key-changed" in result.codes("widget")
        assert result.report["lock_files"][0]["base"]["sides"][0]["present"], "it is compared with its own base"


class TestNamedPolicies:
    """A path inside the working tree is untrusted, even if it resolves to a file outside it."""

    def test_a_folder_that_becomes_a_link_does_not_lead_out_of_reach(self, forge: Forge, parties: Parties) -> None:
        text = other_key(forge, parties)
        forge.commit({LOCK: text, "conf/p.hcl": pinning(parties.author.fingerprint)})
        forge.branch()
        outside = forge.folder.parent / "elsewhere"
        forge.write({"p.hcl": pinning(parties.intruder.fingerprint)}, outside)
        forge.git("rm", "-q", "-r", "conf")
        (forge.folder / "conf").symlink_to(outside)
        forge.commit()
        for name in ("conf/p.hcl", str(forge.folder / "conf" / "p.hcl"), "./conf/../conf/p.hcl"):
            result = forge.check("--policy", name)
            assert result.code == 1, result.told
            assert "key-changed" in result.codes("widget")
        assert "policy-proposed" in problems_of(result)

    @pytest.mark.parametrize(
        ("name", "code"), [("../../p.hcl", 1), ("./../../p.hcl", 1), ("../infra/../../p.hcl", None), ("../p.hcl", None)]
    )
    def test_dots_lead_out_of_reach_from_where_the_operator_stands_and_behind_no_other_name(
        self, forge: Forge, name: str, code: int | None
    ) -> None:
        forge.commit({f"infra/{LOCK}": forge.lock()})
        (forge.folder.parent / "p.hcl").write_text(SIGNED.replace("signed    = true", 'hosts = ["x.example.test"]'))
        subdir_scene = replace(forge.scene, folder=forge.folder / "infra")
        if code is not None:
            assert subdir_scene.run("check", "--base", "main", "--policy", name).code == code
            return
        with pytest.raises(PolicyError, match="base revision main"):
            subdir_scene.run("check", "--base", "main", "--policy", name)

    def test_one_that_the_base_does_not_have_is_refused(self, forge: Forge) -> None:
        forge.commit({LOCK: forge.lock()})
        forge.branch()
        forge.commit({"conf/p.hcl": FROM_CHANGE})
        with pytest.raises(PolicyError, match="base revision main"):
            forge.check("--policy", "conf/p.hcl")
        result = forge.ended("--policy", "conf/p.hcl")
        assert (result.code, "conf/p.hcl" in result.err) == (2, True)
        assert forge.check("--policy", "conf/p.hcl", base="").code == 0

    def test_one_out_of_reach_is_used_as_it_is_in_the_place_of_all_others(self, forge: Forge, parties: Parties) -> None:
        forge.commit({LOCK: forge.lock(), POLICY: pinning("AB" * 20)})
        forge.branch()
        forge.commit({"README": "more\n"})
        outside = forge.folder.parent / "own.hcl"
        outside.write_text(pinning(parties.author.fingerprint))
        assert forge.check().code == 1
        assert forge.check("--policy", outside).code == 0
