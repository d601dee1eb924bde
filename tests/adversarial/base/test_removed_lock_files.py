"""Tests for changes that delete or hide lock files and provider entries."""

import json
import shutil
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest
from adversarial.checkout import LOCK, Checkout, config_text, lock_text
from adversarial.hidden_lock_files import HIDING, delete, link_outwards, link_to_another, submodule

INFRA = f"infra/{LOCK}"
FILES = {"infra/main.tf": config_text("one", "two"), INFRA: lock_text("one", "two"), "README.md": "text\n"}


@pytest.fixture
def checkout(tmp_path: Path) -> Checkout:
    return Checkout.of(tmp_path / "checkout", FILES)


def test_hidden_lock_file_fails_if_providers_are_required(tmp_path: Path) -> None:
    names = {hide: hide.__name__.replace("_", "-") for hide in HIDING}
    files: dict[str, str] = {}
    for name in names.values():
        files |= {
            f"{name}/main.tf": config_text(f"{name}-one", f"{name}-two"),
            f"{name}/{LOCK}": lock_text(f"{name}-one", f"{name}-two"),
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
def test_case_folding_lookalike_is_checked_and_reported(checkout: Checkout, args: tuple[str, ...]) -> None:
    """The name contains KELVIN SIGN. macOS treats both names as one file, and the last one wins."""
    lookalike = "infra/.terraform.loc\u212a.hcl"
    assert checkout.check(*args).paths == [INFRA]
    checkout.write({lookalike: lock_text("one", "three")})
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


def test_deleted_lock_file_appears_in_every_report_format(checkout: Checkout) -> None:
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


def test_removed_entry_is_an_error_only_if_still_required(
    checkout: Checkout,
) -> None:
    checkout.write({INFRA: lock_text("one")})
    result = checkout.check("infra")
    assert (result.code, result.problems(INFRA)) == (1, ["entry-removed"])
    assert "error[entry-removed]: registry.example.test/acme/two " in checkout.check("infra", form="text").out
    checkout.write({"infra/main.tf": config_text("one")})
    result = checkout.check("infra")
    assert (result.code, result.problems(INFRA)) == (3, [])  # the remaining entry is unchecked offline
    assert [provider["address"] for provider in result.report["lock_files"][0]["base"]["removed"]] == [
        "registry.example.test/acme/two"
    ]


MODULE_CALL = 'module "x" {\n  source = "../parts/x"\n}\n'
REQUIRED: dict[str, tuple[dict[str, str], int]] = {
    "there": ({"infra/main.tf": MODULE_CALL, "parts/x/x.tf": config_text("two")}, 1),
    "elsewhere": ({"infra/main.tf": MODULE_CALL, "parts/x/x.tf": config_text("three")}, 1),
    "nowhere": ({"infra/main.tf": MODULE_CALL, "parts/x/x.tf": ""}, 0),
    "no-module": ({"infra/main.tf": MODULE_CALL}, 3),
    "registry": ({"infra/main.tf": 'module "x" {\n  source = "acme/x/cloud"\n}\n'}, 3),
    "template": ({"infra/main.tf": 'module "x" {\n  source = "${path.module}/x"\n}\n'}, 3),
    "broken": ({"infra/main.tf": "terraform {\n"}, 3),
    "json": ({"infra/main.tf": "", "infra/x.tf.json": '{"terraform": {"required_providers": {"two": "1.0.0"}}}'}, 1),
    "terragrunt": ({"infra/main.tf": "", "infra/terragrunt.hcl": ""}, 0),
    "terragrunt-remote": ({"infra/main.tf": "", "infra/terragrunt.hcl": 'terraform { source = "tfr:///a/b/c" }'}, 3),
}
"""The configuration next to a deleted lock file, and the expected exit code."""


def test_deleted_lock_file_result_depends_on_requirements(tmp_path: Path) -> None:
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
    for case in ("nowhere", "broken"):
        assert checkout.check("-r", case).code == REQUIRED[case][1]


def test_removing_module_with_its_lock_file_passes(checkout: Checkout) -> None:
    checkout.git("rm", "--quiet", "-r", "infra")
    for args in (("-r",), ("-r", "infra"), ("infra",), (INFRA,)):
        result = checkout.check(*args)
        assert (result.code, result.paths, result.problems(INFRA)) == (0, [INFRA], ["lock-file-gone"]), args


def test_deleting_lock_file_without_config_passes(tmp_path: Path) -> None:
    checkout = Checkout.of(tmp_path / "checkout", {INFRA: lock_text("one")})
    delete(checkout)
    assert (checkout.check("-r").code, checkout.check("-r").problems(INFRA)) == (0, ["lock-file-gone"])


def test_moved_directory_is_reported_as_rename(checkout: Checkout) -> None:
    checkout.git("mv", "infra", "stacks")
    result = checkout.check("-r")
    assert (result.code, result.paths) == (3, [f"stacks/{LOCK}"])
    assert result.problems(f"stacks/{LOCK}") == ["lock-file-renamed"]
    (checkout.folder / "infra").symlink_to("stacks")
    result = checkout.check("-r")
    assert result.code == 3
    assert result.problems(INFRA) == ["lock-file-gone"]
    assert result.problems(f"stacks/{LOCK}") == ["lock-file-renamed"]


def test_switching_default_registry_is_not_a_removal(tmp_path: Path) -> None:
    short = 'terraform {\n  required_providers {\n    one = { source = "acme/one" }\n  }\n}\n'
    files = {"main.tf": short, LOCK: lock_text("one", host="registry.terraform.io")}
    checkout = Checkout.of(tmp_path / "checkout", files)
    checkout.write({LOCK: lock_text("one", host="registry.opentofu.org")})
    assert checkout.check(".").problems(LOCK) == []
    checkout.write({LOCK: ""})
    assert checkout.check(".").problems(LOCK) == ["entry-removed"]


def test_sparse_checkout_is_not_a_deletion(checkout: Checkout) -> None:
    checkout.git("update-index", "--skip-worktree", INFRA)
    delete(checkout)
    result = checkout.check("-r")
    assert result.code == 2  # no other lock file to check
    assert "1 lock file tracked by Git" in result.err
    checkout.git("update-index", "--no-skip-worktree", INFRA)
    checkout.write({INFRA: lock_text("one")})
    checkout.commit()
    checkout.git("update-index", "--skip-worktree", INFRA)
    delete(checkout)
    result = checkout.check("-r")
    assert (result.code, result.problems(INFRA)) == (3, ["lock-file-not-looked-at"])


def test_tracked_cache_files_are_checked_and_skips_reported(checkout: Checkout) -> None:
    caches = ("infra/.terraform/modules/a", "infra/.terraform/modules/b", "infra/.terragrunt-cache/c")
    checkout.write({f"{cache}/{LOCK}": lock_text("one") for cache in caches})
    checkout.git("add", "--force", f"{caches[0]}/{LOCK}", f"{caches[2]}/{LOCK}")
    checkout.write({f"scratch/{LOCK}": lock_text("one"), ".gitignore": "scratch/\n"})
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


def test_ignore_rule_timeout_is_reported_and_skips_nothing(checkout: Checkout, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockwarden.core.workspace.files.tracked_lock_files._IGNORE_TIMEOUT", 0.0)
    checkout.write({f"scratch/{LOCK}": lock_text("one"), ".gitignore": "scratch/\n"})
    result = checkout.check("-r", base="")
    assert result.paths == [INFRA, f"scratch/{LOCK}"]
    assert "ignore rules could not be applied" in result.err


@pytest.mark.parametrize(("client", "hiding"), [("terraform", ".tofu"), ("tofu", ".tf")])
def test_requirement_only_other_client_reads_is_incomplete(tmp_path: Path, client: str, hiding: str) -> None:
    header = f'# This file is maintained automatically by "{client} init".\n'
    files = {"infra/main.tf": config_text("one", "two"), INFRA: header + lock_text("one", "two")}
    checkout = Checkout.of(tmp_path / "checkout", files)
    if hiding == ".tofu":
        checkout.git("mv", "infra/main.tf", "infra/main.tofu")
    else:
        checkout.write({"infra/main.tofu": config_text("one")})
    checkout.write({INFRA: header + lock_text("one")})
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
    def test_update_that_removes_lock_entries_fails(self, outer: Checkout, act: str) -> None:
        inner = Checkout(folder=outer.folder / "sub")
        if act == "delete":
            delete(inner)
        else:
            inner.write({INFRA: lock_text("one")})
        inner.git("add", "--all")
        inner.git("commit", "-q", "-m", "less")
        # The pull request controls the submodule's URL, and therefore its branches.
        inner.git("branch", "-q", "-f", "main", "HEAD")
        outer.commit()
        result = outer.check("-r", ".")
        assert (result.code, result.paths.count(f"sub/{INFRA}")) == (1, 1)
        assert "entry-removed" in result.problems(f"sub/{INFRA}")
        assert outer.check("sub/infra").code == 1

    def test_unchanged_submodule_has_no_problems(self, outer: Checkout) -> None:
        result = outer.check("-r", ".")
        assert result.problems(f"sub/{INFRA}") == []


def test_submodule_replaced_by_files_is_incomplete(tmp_path: Path) -> None:
    other = Checkout.of(tmp_path / "other", {LOCK: lock_text("one", "two"), "main.tf": config_text("one", "two")})
    checkout = Checkout.of(tmp_path / "checkout", {"README.md": "text\n"})
    checkout.git("submodule", "--quiet", "add", str(other.folder), "infra")
    checkout.commit()
    checkout.git("branch", "--force", "main")
    checkout.git("rm", "--quiet", "--cached", "infra")
    shutil.rmtree(checkout.folder / "infra")
    checkout.write({INFRA: lock_text("one"), "infra/main.tf": config_text("one", "two")})
    checkout.commit()
    for args in (("--recursive",), ("infra",)):
        result = checkout.check(*args, "--no-config")
        assert result.code == 3
        assert result.problems(INFRA) == ["lock-file-not-looked-at"]
        assert "submodule" in result.report["lock_files"][0]["base"]["sides"][0]["unreadable"]
    assert checkout.check("--recursive").problems(INFRA) == ["lock-file-not-looked-at", "provider-not-locked"]


def test_lock_file_replaced_by_directory_is_rejected(checkout: Checkout) -> None:
    delete(checkout, "infra")
    checkout.write({f"{INFRA}/more.txt": "text\n"})
    checkout.commit()
    for args in (("--recursive",), ("infra",), (INFRA,)):
        result = checkout.check(*args)
        assert result.code == 2
        (file,) = result.report["lock_files"]
        assert file["path"] == INFRA
        assert file["problems"][0]["message"] == f"{INFRA} is not a regular file"


def test_removed_entry_in_child_module_still_fails(tmp_path: Path) -> None:
    """A child module may also be used as a root module, and a module call is easy to add."""
    called = {"main.tf": 'module "x" {\n  source = "./infra/"\n}\n', "broken.tf": "infra = ("}
    checkout = Checkout.of(tmp_path / "checkout", FILES | called)
    checkout.write({INFRA: lock_text("one")})
    result = checkout.check("-r")
    assert (result.code, result.problems(INFRA)) == (1, ["entry-removed", "lock-file-unused"])
    problem = result.report["lock_files"][0]["problems"][0]
    assert "main.tf" in problem["hint"]
    assert "module" in problem["hint"]


def test_hint_ignores_module_call_added_by_change(checkout: Checkout) -> None:
    checkout.write({INFRA: lock_text("one"), "main.tf": 'module "x" {\n  source = "./infra"\n}\n'})
    problem = checkout.check("-r").report["lock_files"][0]["problems"][0]
    assert problem["code"] == "entry-removed"
    assert "module" not in problem["hint"]
