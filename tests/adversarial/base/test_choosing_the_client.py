"""Tests for changes that edit the lock file header to select the other client's rules.

OpenTofu also reads a `registry.terraform.io/hashicorp` entry as one for its own registry, without hashes. Terraform
does not. With `--base`, the header in the base revision selects the client.
"""

from __future__ import annotations

from pathlib import Path

import pytest
from adversarial.checkout import LOCK, Checkout, Told

OLD = "registry.terraform.io/hashicorp/null"
ENTRY = f'\nprovider "{OLD}" {{\n  version = "1.0.0"\n  hashes = ["zh:{1:064x}"]\n}}\n'
BY = {
    "tofu": '# This file is maintained automatically by "tofu init".\n',
    "terraform": '# This file is maintained automatically by "terraform init".\n',
    "nobody": "",
}
CONFIGURATION = 'terraform {\n  required_providers {\n    null = { source = "hashicorp/null" }\n  }\n}\n'
MOVED, CHANGED = "entry-read-as-opentofus", "lock-file-client-changed"


def checkout(folder: Path, before: str) -> Checkout:
    return Checkout.of(folder, {"main.tf": CONFIGURATION, LOCK: BY[before] + ENTRY})


def judged(told: Told) -> tuple[bool, list[str]]:
    """Return whether OpenTofu's rules applied to the entry, and the severities of client changes."""
    (file,) = told.report["lock_files"]
    codes = {problem["code"] for provider in file["providers"] for problem in provider["problems"]}
    return MOVED in codes, [problem["severity"] for problem in file["problems"] if problem["code"] == CHANGED]


@pytest.mark.parametrize(
    ("before", "after", "as_opentofu", "severities"),
    [
        ("tofu", "terraform", True, ["warning"]),
        ("tofu", "nobody", True, ["warning"]),
        ("terraform", "tofu", False, ["warning"]),
        ("nobody", "terraform", False, ["warning"]),
        ("nobody", "tofu", True, ["warning"]),
    ],
)
def test_the_client_is_the_one_that_the_base_names(
    before: str, after: str, as_opentofu: bool, severities: list[str], tmp_path: Path
) -> None:
    repo = checkout(tmp_path / "repository", before)
    repo.write({LOCK: BY[after] + ENTRY})
    repo.commit()
    result = repo.check()
    assert judged(result) == (as_opentofu, severities)
    assert (result.code == 1) is as_opentofu


def test_without_a_base_the_file_decides_and_the_operator_always(tmp_path: Path) -> None:
    repo = checkout(tmp_path / "repository", "tofu")
    repo.write({LOCK: BY["terraform"] + ENTRY})
    repo.commit()
    assert judged(repo.check(base="")) == (False, [])
    assert judged(repo.check("--client", "terraform")) == (False, ["note"])


def test_what_the_client_of_the_base_refuses_is_told_as_unreadable(tmp_path: Path) -> None:
    repo = checkout(tmp_path / "repository", "tofu")
    repo.write({LOCK: BY["terraform"] + ENTRY.replace(OLD, "opentofu.org/builtin/x")})
    repo.commit()
    assert repo.check("--no-config", base="").code == 3
    result = repo.check()
    assert (result.code, result.problems(LOCK)) == (2, ["invalid-provider-source-address"])


def test_a_lock_file_that_git_keeps_no_more_is_judged_as_the_base_has_it(tmp_path: Path) -> None:
    repo = checkout(tmp_path / "repository", "tofu")
    repo.git("rm", "--quiet", "--cached", LOCK)
    repo.write({LOCK: BY["terraform"] + ENTRY, ".gitignore": LOCK + "\n"})
    repo.commit()
    as_opentofu, severities = judged(repo.check("--recursive", "."))
    assert (as_opentofu, severities) == (True, ["warning"])


def test_what_the_change_of_the_client_means_is_told_in_words(tmp_path: Path) -> None:
    repo = checkout(tmp_path / "repository", "tofu")
    repo.write({LOCK: BY["terraform"] + ENTRY})
    repo.commit()
    output = repo.check(form="text").out
    assert "OpenTofu's rules" in output
    assert "header at main specifies" in " ".join(output.split())
    assert "--client terraform" in " ".join(output.split())
