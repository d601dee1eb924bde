"""Tests for changes that edit the lock file header to select the other client's rules.

OpenTofu also reads a `registry.terraform.io/hashicorp` entry as one for its own registry, without hashes. Terraform
does not. With `--base`, the header in the base revision selects the client.
"""

from pathlib import Path

import pytest
from adversarial.checkout import LOCK, Checkout, CheckOutput

OLD = "registry.terraform.io/hashicorp/null"
ENTRY = f'\nprovider "{OLD}" {{\n  version = "1.0.0"\n  hashes = ["zh:{1:064x}"]\n}}\n'
HEADERS = {
    "tofu": '# This file is maintained automatically by "tofu init".\n',
    "terraform": '# This file is maintained automatically by "terraform init".\n',
    "nobody": "",
}
CONFIGURATION = 'terraform {\n  required_providers {\n    null = { source = "hashicorp/null" }\n  }\n}\n'
MOVED, CHANGED = "entry-read-as-opentofus", "lock-file-client-changed"


def make_checkout(directory: Path, before: str) -> Checkout:
    return Checkout.of(directory, {"main.tf": CONFIGURATION, LOCK: HEADERS[before] + ENTRY})


def get_client_findings(result: CheckOutput) -> tuple[bool, list[str]]:
    """Return whether OpenTofu's rules applied to the entry, and the severities of client changes."""
    (file,) = result.report["lock_files"]
    codes = {problem["code"] for provider in file["providers"] for problem in provider["problems"]}
    return MOVED in codes, [problem["severity"] for problem in file["problems"] if problem["code"] == CHANGED]


@pytest.mark.parametrize(
    ("before", "after", "as_opentofu", "severities"),
    [
        ("tofu", "terraform", True, ["warning"]),
        ("tofu", "nobody", True, ["warning"]),
        ("terraform", "tofu", False, ["warning"]),
        ("nobody", "terraform", False, []),
        ("nobody", "tofu", True, ["warning"]),
    ],
)
def test_base_header_selects_client(
    before: str, after: str, as_opentofu: bool, severities: list[str], tmp_path: Path
) -> None:
    repo = make_checkout(tmp_path / "repository", before)
    repo.write({LOCK: HEADERS[after] + ENTRY})
    repo.commit()
    result = repo.check()
    assert get_client_findings(result) == (as_opentofu, severities)
    assert (result.code == 1) is as_opentofu


def test_current_header_applies_without_base_and_flag_wins(tmp_path: Path) -> None:
    repo = make_checkout(tmp_path / "repository", "tofu")
    repo.write({LOCK: HEADERS["terraform"] + ENTRY})
    repo.commit()
    assert get_client_findings(repo.check(base="")) == (False, [])
    assert get_client_findings(repo.check("--client", "terraform")) == (False, ["note"])


def test_address_invalid_for_base_client_is_rejected(tmp_path: Path) -> None:
    repo = make_checkout(tmp_path / "repository", "tofu")
    repo.write({LOCK: HEADERS["terraform"] + ENTRY.replace(OLD, "opentofu.org/builtin/x")})
    repo.commit()
    assert repo.check("--no-config", base="").code == 3
    result = repo.check()
    assert (result.code, result.problems(LOCK)) == (2, ["invalid-provider-source-address"])


def test_untracked_lock_file_uses_base_client(tmp_path: Path) -> None:
    repo = make_checkout(tmp_path / "repository", "tofu")
    repo.git("rm", "--quiet", "--cached", LOCK)
    repo.write({LOCK: HEADERS["terraform"] + ENTRY, ".gitignore": LOCK + "\n"})
    repo.commit()
    as_opentofu, severities = get_client_findings(repo.check("--recursive", "."))
    assert (as_opentofu, severities) == (True, ["warning"])


def test_text_report_explains_client_change(tmp_path: Path) -> None:
    repo = make_checkout(tmp_path / "repository", "tofu")
    repo.write({LOCK: HEADERS["terraform"] + ENTRY})
    repo.commit()
    output = repo.check(form="text").out
    assert "OpenTofu's rules" in output
    assert "header at main specifies" in " ".join(output.split())
    assert "--client terraform" in " ".join(output.split())
