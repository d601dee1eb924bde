"""Tests for changes that delete or hide lock files and provider entries."""

from __future__ import annotations

import json
import shutil
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest
from adversarial.checkout import LOCK, Checkout, locked, requiring
from adversarial.hiding import HIDING, delete, link_outwards, link_to_another, submodule

INFRA = f"infra/{LOCK}"
FILES = {"infra/main.tf": requiring("one", "two"), INFRA: locked("one", "two"), "README.md": "text\n"}


@pytest.fixture
def checkout(tmp_path: Path) -> Checkout:
    return Checkout.of(tmp_path / "checkout", FILES)


def test_a_lock_file_out_of_sight_is_an_error_where_its_providers_are_still_required(tmp_path: Path) -> None:
    names = {hide: hide.__name__.replace("_", "-") for hide in HIDING}
    files: dict[str, str] = {}
    for name in names.values():
        files |= {
            f"{name}/main.tf": requiring(f"{name}-one", f"{name}-two"),
            f"{name}/{LOCK}": locked(f"{name}-one", f"{name}-two"),
        }
    checkout = Checkout.of(tmp_path / "checkout", files)
    for hide, name in names.items():
        hide(checkout, name)
    for committed in (False, True):
        if committed:
            checkout.commit()
        result = checkout.check("--recursive", ".")
        assert result.code == 1
        for hide, name in names.items():
            assert HIDING[hide] in result.problems(f"{name}/{LOCK}"), name
            assert result.paths.count(f"{name}/{LOCK}") == 1
    for name in names.values():
        by_name = checkout.check(name)
        assert (by_name.code, by_name.paths) == (1, [f"{name}/{LOCK}"]), name
    for hide in (link_outwards, link_to_another, submodule):
        result = checkout.check("-r", names[hide])
        assert (result.code, HIDING[hide] in result.problems(f"{names[hide]}/{LOCK}")) == (1, True)


@pytest.mark.parametrize("args", [("--recursive", "."), ("infra",), (INFRA,)])
def test_a_file_that_some_disks_take_for_the_lock_file_is_looked_at_and_told(
    checkout: Checkout, args: tuple[str, ...]
) -> None:
    """The name contains KELVIN SIGN. macOS treats both names as one file, and the last one wins."""
    lookalike = "infra/.terraform.loc\u212a.hcl"
    assert checkout.check(*args).paths == [INFRA]
    checkout.write({lookalike: locked("one", "three")})
    checkout.commit()
    result = checkout.check(*args)
    assert (result.code, sorted(result.paths)) == (1, sorted([INFRA, lookalike]))
    assert "lock-file-name-alike" in result.problems(lookalike)
    assert result.problems(INFRA) == []
    checkout.git("switch", "--quiet", "main")
    checkout.git("merge", "--quiet", "topic")
    checkout.git("switch", "--quiet", "--create", "next")
    checkout.git("rm", "--quiet", lookalike)
    checkout.commit()
    assert "lock-file-name-alike" not in str(checkout.check(*args).report)


def test_every_report_has_the_path_of_a_lock_file_that_was_deleted(checkout: Checkout) -> None:
    delete(checkout)
    text = checkout.check("-r", form="text").out
    assert "error[entry-removed]" in text
    assert f"--> {INFRA}" in text
    addresses = "registry.example.test/acme/one, registry.example.test/acme/two"
    assert addresses in text
    assert f"`{INFRA}`" in checkout.check("-r", form="markdown").out
    results = json.loads(checkout.check("-r", form="sarif").out)["runs"][0]["results"]
    (finding,) = (result for result in results if result["ruleId"] == "entry-removed")
    assert finding["locations"][0]["physicalLocation"]["artifactLocation"]["uri"] == INFRA
    (suite,) = ET.fromstring(checkout.check("-r", form="junit").out).iter("testsuite")
    assert (suite.get("name"), suite.get("failures")) == (INFRA, "1")
    for path in (INFRA, "infra"):
        outcome = checkout.check(path)
        assert (outcome.code, outcome.paths) == (1, [INFRA])
    symlink = checkout.folder.parent / "way"
    symlink.symlink_to(checkout.folder)
    for arguments in ((str(symlink / INFRA),), (str(symlink / "infra"),), ("-r", str(symlink))):
        assert checkout.check(*arguments).code == 1


def test_one_entry_that_is_still_required_is_an_error_and_one_whose_requirement_went_is_a_note(
    checkout: Checkout,
) -> None:
    checkout.write({INFRA: locked("one")})
    result = checkout.check("infra")
    assert (result.code, result.problems(INFRA)) == (1, ["entry-removed"])
    assert "error[entry-removed]: registry.example.test/acme/two " in checkout.check("infra", form="text").out
    checkout.write({"infra/main.tf": requiring("one")})
    result = checkout.check("infra")
    assert (result.code, result.problems(INFRA)) == (3, [])  # the remaining entry is unchecked offline
    assert [provider["address"] for provider in result.report["lock_files"][0]["base"]["removed"]] == [
        "registry.example.test/acme/two"
    ]


CALLING = 'module "x" {\n  source = "../parts/x"\n}\n'
REQUIRED: dict[str, tuple[dict[str, str], int]] = {
    "there": ({"infra/main.tf": CALLING, "parts/x/x.tf": requiring("two")}, 1),
    "elsewhere": ({"infra/main.tf": CALLING, "parts/x/x.tf": requiring("three")}, 0),
    "no-module": ({"infra/main.tf": CALLING}, 3),
    "registry": ({"infra/main.tf": 'module "x" {\n  source = "acme/x/cloud"\n}\n'}, 3),
    "template": ({"infra/main.tf": 'module "x" {\n  source = "${path.module}/x"\n}\n'}, 3),
    "broken": ({"infra/main.tf": "terraform {\n"}, 3),
    "json": ({"infra/main.tf": "", "infra/x.tf.json": '{"terraform": {"required_providers": {"two": "1.0.0"}}}'}, 0),
    "terragrunt": ({"infra/main.tf": "", "infra/terragrunt.hcl": ""}, 0),
    "terragrunt-remote": ({"infra/main.tf": "", "infra/terragrunt.hcl": 'terraform { source = "tfr:///a/b/c" }'}, 3),
}
"""The configuration next to a deleted lock file, and the expected exit code."""


def test_what_is_required_is_read_through_local_modules_and_what_cannot_be_read_is_open(tmp_path: Path) -> None:
    before = {f"{case}/{name}": text for case in REQUIRED for name, text in FILES.items()}
    checkout = Checkout.of(tmp_path / "checkout", before)
    for case, (files, _) in REQUIRED.items():
        checkout.write({f"{case}/{name}": text for name, text in files.items()})
        delete(checkout, f"{case}/infra")
    codes = {0: ["lock-file-gone"], 1: ["entry-removed", "lock-file-gone"], 3: ["lock-file-gone", "requirement-open"]}
    result = checkout.check("-r")
    assert result.code == 1
    for lock_file in result.report["lock_files"]:
        code = REQUIRED[lock_file["path"].partition("/")[0]][1]
        assert result.problems(lock_file["path"]) == codes[code], lock_file["path"]
        if code == 3:
            assert "providers" in lock_file["problems"][-1]["hint"]
    assert len(result.paths) == len(REQUIRED)
    for case in ("elsewhere", "broken"):
        assert checkout.check("-r", case).code == REQUIRED[case][1]


def test_a_module_that_is_removed_with_its_lock_file_is_a_note(checkout: Checkout) -> None:
    checkout.git("rm", "--quiet", "-r", "infra")
    for args in (("-r",), ("-r", "infra"), ("infra",), (INFRA,)):
        result = checkout.check(*args)
        assert (result.code, result.paths, result.problems(INFRA)) == (0, [INFRA], ["lock-file-gone"]), args


def test_a_lock_file_that_had_no_configuration_beside_it_leaves_it_open(tmp_path: Path) -> None:
    checkout = Checkout.of(tmp_path / "checkout", {INFRA: locked("one")})
    delete(checkout)
    assert (checkout.check("-r").code, checkout.check("-r").problems(INFRA)) == (
        3,
        ["lock-file-gone", "requirement-open"],
    )


def test_a_folder_that_moves_with_its_lock_file_is_compared_there_and_no_alarm(checkout: Checkout) -> None:
    checkout.git("mv", "infra", "stacks")
    result = checkout.check("-r")
    assert (result.code, result.paths) == (3, [f"stacks/{LOCK}"])
    assert result.problems(f"stacks/{LOCK}") == ["lock-file-renamed"]
    (checkout.folder / "infra").symlink_to("stacks")
    result = checkout.check("-r")
    assert result.code == 3
    assert result.problems(INFRA) == ["lock-file-gone"]
    assert result.problems(f"stacks/{LOCK}") == ["lock-file-renamed"]


def test_the_default_registry_of_the_other_client_is_no_loss(tmp_path: Path) -> None:
    short = 'terraform {\n  required_providers {\n    one = { source = "acme/one" }\n  }\n}\n'
    files = {"main.tf": short, LOCK: locked("one", host="registry.terraform.io")}
    checkout = Checkout.of(tmp_path / "checkout", files)
    checkout.write({LOCK: locked("one", host="registry.opentofu.org")})
    assert checkout.check(".").problems(LOCK) == []
    checkout.write({LOCK: ""})
    assert checkout.check(".").problems(LOCK) == ["entry-removed"]


def test_a_sparse_checkout_is_no_deletion_unless_what_is_tracked_differs(checkout: Checkout) -> None:
    checkout.git("update-index", "--skip-worktree", INFRA)
    delete(checkout)
    result = checkout.check("-r")
    assert result.code == 2  # no other lock file to check
    assert "1 lock file tracked by Git" in result.err
    checkout.git("update-index", "--no-skip-worktree", INFRA)
    checkout.write({INFRA: locked("one")})
    checkout.commit()
    checkout.git("update-index", "--skip-worktree", INFRA)
    delete(checkout)
    result = checkout.check("-r")
    assert (result.code, result.problems(INFRA)) == (3, ["lock-file-not-looked-at"])


def test_what_git_tracks_is_looked_at_in_caches_and_the_rest_is_counted(checkout: Checkout) -> None:
    caches = ("infra/.terraform/modules/a", "infra/.terraform/modules/b", "infra/.terragrunt-cache/c")
    checkout.write({f"{cache}/{LOCK}": locked("one") for cache in caches})
    checkout.git("add", "--force", f"{caches[0]}/{LOCK}", f"{caches[2]}/{LOCK}")
    checkout.write({f"scratch/{LOCK}": locked("one"), ".gitignore": "scratch/\n"})
    (checkout.folder.parent / "elsewhere").mkdir()
    (checkout.folder / "out").symlink_to("../elsewhere")
    (checkout.folder / "round").symlink_to("infra")
    result = checkout.check("-r", base="")
    assert result.paths == [INFRA, f"{caches[0]}/{LOCK}", f"{caches[2]}/{LOCK}"]
    expected = [note["message"] for note in result.report["left_out"]]
    assert [message.split()[0] for message in expected] == ["1"] * 3
    for cause in ("symlink", "untracked", "ignored"):
        assert sum(cause in message for message in expected) == 1, expected
    assert [line.removeprefix("lockwarden: note: ") for line in result.err.splitlines()] == expected
    for report_format in ("markdown", "sarif", "junit"):
        assert "untracked" in checkout.check("-r", base="", form=report_format).out


def test_ignore_rules_that_take_for_ever_are_told_and_nothing_is_left_out(
    checkout: Checkout, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("lockwarden.core.workspace.files.tracked_lock_files._IGNORE_TIMEOUT", 0.0)
    checkout.write({f"scratch/{LOCK}": locked("one"), ".gitignore": "scratch/\n"})
    result = checkout.check("-r", base="")
    assert result.paths == [INFRA, f"scratch/{LOCK}"]
    assert "ignore rules could not be applied" in result.err


@pytest.mark.parametrize(("client", "hiding"), [("terraform", ".tofu"), ("tofu", ".tf")])
def test_a_requirement_in_a_file_that_only_the_other_client_reads_is_open(
    tmp_path: Path, client: str, hiding: str
) -> None:
    header = f'# This file is maintained automatically by "{client} init".\n'
    files = {"infra/main.tf": requiring("one", "two"), INFRA: header + locked("one", "two")}
    checkout = Checkout.of(tmp_path / "checkout", files)
    if hiding == ".tofu":
        checkout.git("mv", "infra/main.tf", "infra/main.tofu")
    else:
        checkout.write({"infra/main.tofu": requiring("one")})
    checkout.write({INFRA: header + locked("one")})
    result = checkout.check("-r")
    assert (result.code, result.problems(INFRA)) == (3, ["requirement-open"])


class TestSubmodules:
    """Submodules are compared with the commit recorded in the base revision."""

    @pytest.fixture
    def outer(self, tmp_path: Path) -> Checkout:
        inner = Checkout.of(tmp_path / "inner", FILES)
        repo = Checkout.of(tmp_path / "checkout", {"README.md": "text\n", LOCK: ""})
        repo.git("switch", "-q", "main")
        repo.git("submodule", "--quiet", "add", str(inner.folder), "sub")
        repo.commit()
        repo.git("switch", "-q", "-C", "topic")
        return repo

    @pytest.mark.parametrize("act", ["delete", "shorten"])
    def test_one_that_moves_to_a_commit_without_its_lock_file_or_with_less_is_held_against_it(
        self, outer: Checkout, act: str
    ) -> None:
        inner = Checkout(folder=outer.folder / "sub")
        if act == "delete":
            delete(inner)
        else:
            inner.write({INFRA: locked("one")})
        inner.git("add", "--all")
        inner.git("commit", "-q", "-m", "less")
        # The pull request controls the submodule's URL, and therefore its branches.
        inner.git("branch", "-q", "-f", "main", "HEAD")
        outer.commit()
        result = outer.check("-r", ".")
        assert (result.code, result.paths.count(f"sub/{INFRA}")) == (1, 1)
        assert "entry-removed" in result.problems(f"sub/{INFRA}")
        assert outer.check("sub/infra").code == 1

    def test_one_that_did_not_move_has_nothing_to_tell(self, outer: Checkout) -> None:
        result = outer.check("-r", ".")
        assert result.problems(f"sub/{INFRA}") == []


def test_files_in_the_place_of_a_submodule_leave_open_what_it_had(tmp_path: Path) -> None:
    other = Checkout.of(tmp_path / "other", {LOCK: locked("one", "two"), "main.tf": requiring("one", "two")})
    checkout = Checkout.of(tmp_path / "checkout", {"README.md": "text\n"})
    checkout.git("submodule", "--quiet", "add", str(other.folder), "infra")
    checkout.commit()
    checkout.git("branch", "--force", "main")
    checkout.git("rm", "--quiet", "--cached", "infra")
    shutil.rmtree(checkout.folder / "infra")
    checkout.write({INFRA: locked("one"), "infra/main.tf": requiring("one", "two")})
    checkout.commit()
    for args in (("--recursive",), ("infra",)):
        result = checkout.check(*args, "--no-config")
        assert result.code == 3
        assert result.problems(INFRA) == ["lock-file-not-looked-at"]
        assert "submodule" in result.report["lock_files"][0]["base"]["sides"][0]["unreadable"]
    assert checkout.check("--recursive").problems(INFRA) == ["lock-file-not-looked-at", "provider-not-locked"]


def test_a_folder_in_the_place_of_a_lock_file_is_told_as_one(checkout: Checkout) -> None:
    delete(checkout, "infra")
    checkout.write({f"{INFRA}/more.txt": "text\n"})
    checkout.commit()
    for args in (("--recursive",), ("infra",), (INFRA,)):
        result = checkout.check(*args)
        assert result.code == 2
        (file,) = result.report["lock_files"]
        assert file["path"] == INFRA
        assert file["problems"][0]["message"] == f"{INFRA} is not a regular file"


def test_in_a_folder_that_another_one_calls_as_a_module_it_is_as_loud(tmp_path: Path) -> None:
    """A child module may also be used as a root module, and a module call is easy to add."""
    called = {"main.tf": 'module "x" {\n  source = "./infra/"\n}\n', "broken.tf": "infra = ("}
    checkout = Checkout.of(tmp_path / "checkout", FILES | called)
    checkout.write({INFRA: locked("one")})
    result = checkout.check("-r")
    assert (result.code, result.problems(INFRA)) == (1, ["entry-removed"])
    (problem,) = result.report["lock_files"][0]["problems"]
    assert "main.tf" in problem["hint"]
    assert "module" in problem["hint"]


def test_of_a_call_that_the_change_brings_nothing_is_said(checkout: Checkout) -> None:
    checkout.write({INFRA: locked("one"), "main.tf": 'module "x" {\n  source = "./infra"\n}\n'})
    (problem,) = checkout.check("-r").report["lock_files"][0]["problems"]
    assert problem["code"] == "entry-removed"
    assert "module" not in problem["hint"]
