"""Terraform's entries in a lock file that OpenTofu reads.

Expected values follow OpenTofu's documented handling of `registry.terraform.io/hashicorp/*` since 1.10. It adds an
entry without hashes for its own registry, which changes the set of providers.
"""

from pathlib import Path

import pytest
from builders.audits import LINUX, h1, zh
from builders.reading import SECOND_READER, edited
from builders.reviews import HEADER, entry_text

from lockwarden.core.review.coverage.cells import add_readonly_note
from lockwarden.core.review.coverage.outcomes import Coverage, CoverageOutcome
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.edit import HashChange
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.workspace.files.client_lock_files import read_for_client, reinterpret_for_client

OLD, NEW = "registry.terraform.io/hashicorp/null", "registry.opentofu.org/hashicorp/null"
MOVED = ProviderAddress.parse(NEW)
TERRAFORM_HEADER = HEADER.replace("tofu", "terraform")
REQUIRED = 'terraform {{\n  required_providers {{\n    null = {{\n      source = "{}"\n    }}\n  }}\n}}\n'
A, B, C = h1("a"), h1("b"), zh("c")
CELL = Coverage(platform=LINUX, source="direct", outcome=CoverageOutcome.ACCEPTED, reason="the locked zh matches")


def read(directory: Path, text: str, *, client: Client | None = None, configuration: str = "") -> LockFile:
    if configuration:
        (directory / "main.tf").write_text(configuration)
    file = directory / ".terraform.lock.hcl"
    file.write_text(text, newline="")
    return read_for_client(file, SECOND_READER, client=client)


@pytest.mark.parametrize(
    ("header", "client", "moved"),
    [
        (HEADER, None, [NEW]),
        (HEADER, Client.OPENTOFU, [NEW]),
        (HEADER, Client.TERRAFORM, []),
        (TERRAFORM_HEADER, None, []),
        (TERRAFORM_HEADER, Client.OPENTOFU, [NEW]),
        ("", None, []),
        ("", Client.OPENTOFU, [NEW]),
    ],
)
def test_entry_is_remapped_only_for_opentofu(
    header: str, client: Client | None, moved: list[str], tmp_path: Path
) -> None:
    lock = read(tmp_path, header + entry_text(A, address=OLD), client=client)
    assert [str(provider.address) for provider in lock.moved] == moved
    assert [str(provider.read_as) for provider in lock.providers] == (moved or ["None"])
    assert [str(entry.address) for entry in lock.entries] == [OLD, *moved]
    assert lock.provider(MOVED) is None
    assert (lock.entry(MOVED) is None) is (not moved)


@pytest.mark.parametrize("header", [HEADER, TERRAFORM_HEADER, ""])
@pytest.mark.parametrize("before", [None, Client.OPENTOFU, Client.TERRAFORM])
@pytest.mark.parametrize("client", [None, Client.OPENTOFU, Client.TERRAFORM])
def test_reinterpreting_is_independent_of_previous_client(
    header: str, before: Client | None, client: Client | None, tmp_path: Path
) -> None:
    text = header + entry_text(A, address=OLD)
    expected = read(tmp_path, text, client=client)
    assert reinterpret_for_client(read(tmp_path, text, client=before), SECOND_READER, client=client) == expected


@pytest.mark.parametrize(
    ("blocks", "moved"),
    [
        (entry_text(A, address=OLD) + entry_text(B, address=NEW), []),
        (entry_text(A, address="registry.terraform.io/acme/null"), []),
        (entry_text(A, address="registry.example.test/hashicorp/null"), []),
        (entry_text(A, address=OLD, version="2.0.0", constraints="~> 2.0"), [("2.0.0", "~> 2.0", OLD)]),
    ],
)
def test_only_hashicorp_entry_without_equivalent_is_remapped(
    blocks: str, moved: list[tuple[str, str, str]], tmp_path: Path
) -> None:
    lock = read(tmp_path, HEADER + blocks)
    assert [(str(provider.version), provider.constraints, str(provider.moved_from)) for provider in lock.moved] == moved
    assert all(not provider.hashes for provider in lock.moved)
    assert [provider.read_as is None for provider in lock.providers] == [not moved] * len(lock.providers)


@pytest.mark.parametrize(
    ("configuration", "needed"),
    [
        (REQUIRED.format("hashicorp/null"), True),
        (REQUIRED.format("registry.terraform.io/hashicorp/null"), False),
        (REQUIRED.format("registry.opentofu.org/hashicorp/null"), True),
        (REQUIRED.format("acme/other"), False),
        ("", True),
        (REQUIRED.format("acme/other") + 'module "a" {\n  source = "./not-there"\n}\n', True),
    ],
)
def test_remapped_entry_warns_and_fails_only_if_required(configuration: str, needed: bool, tmp_path: Path) -> None:
    lock = read(tmp_path, HEADER + entry_text(A, address=OLD), configuration=configuration)
    assert bool(lock.moved) is needed
    assert str(lock.providers[0].read_as) == NEW
    review = Review.start(lock, settings=ClientSettings(), platforms=[LINUX])
    problems = [
        (str(provider.address), str(p.code), str(p.severity))
        for provider in review.providers
        for p in provider.problems
    ]
    warning = (OLD, "entry-read-as-opentofus", "warning")
    assert problems == [warning, *([(NEW, "entry-read-as-opentofus", "error")] if needed else [])]
    assert (review.exit_code is ExitCode.FINDINGS) is needed


def test_both_addresses_required(tmp_path: Path) -> None:
    """Observed with tofu 1.12.6: `init -lockfile=readonly` exits 0, and `init` keeps both entries."""
    both = "".join(f'    p{i} = {{\n      source = "{source}"\n    }}\n' for i, source in enumerate((OLD, NEW)))
    configuration = f"terraform {{\n  required_providers {{\n{both}  }}\n}}\n"
    lock = read(tmp_path, HEADER + entry_text(A, address=OLD), configuration=configuration)
    assert reinterpret_for_client(lock, SECOND_READER, client=None) == lock
    review = Review.start(lock, settings=ClientSettings(), platforms=[LINUX])
    (problem,) = [problem for provider in review.providers for problem in provider.problems]
    assert str(problem.severity) == "error"
    assert "lockwarden lock" in problem.hint
    assert add_readonly_note(CELL, lock.moved[0]) == CELL


def test_implied_entry_has_no_changes_or_missing_hash_error(tmp_path: Path) -> None:
    lock = read(tmp_path, HEADER + entry_text(A, address=OLD))
    (moved,) = lock.moved
    result = review_provider(moved, None, settings=ClientSettings(), platforms=frozenset({LINUX}))
    assert [str(problem.code) for problem in result.problems] == ["entry-read-as-opentofus"]
    assert result.changes == ()


@pytest.mark.parametrize("header", [HEADER, TERRAFORM_HEADER])
def test_new_block_is_inserted_in_sorted_order(header: str, tmp_path: Path) -> None:
    text = header + entry_text(A, address="registry.example.test/a/b") + entry_text(B, address=OLD, constraints="1.2.3")
    lock = read(tmp_path, text, client=Client.OPENTOFU)
    expected = (
        header
        + entry_text(A, address="registry.example.test/a/b")
        + entry_text(A, C, address=NEW, constraints="1.2.3")
        + entry_text(B, address=OLD, constraints="1.2.3")
    )
    assert edited(lock, {MOVED: HashChange(add=frozenset({A, C}))}).decode() == expected


@pytest.mark.parametrize(("ending", "line_end"), [("\n", "\n"), ("", "\n"), ("\r\n", "\r\n")])
def test_new_block_is_appended_to_non_canonical_file(ending: str, line_end: str, tmp_path: Path) -> None:
    block = entry_text(A, address=OLD).rstrip("\n")
    text = (HEADER + "# ours\n" + block).replace("\n", line_end) + ending
    lock = read(tmp_path, text)
    no_change = {lock.providers[0].address: HashChange()}
    result = edited(lock, {MOVED: HashChange(add=frozenset({C})), **no_change})
    added = entry_text(C, address=NEW).replace("\n", line_end)
    assert result.decode() == text + ("" if ending else line_end) + added


def test_no_block_is_added_without_hashes(tmp_path: Path) -> None:
    lock = read(tmp_path, HEADER + entry_text(A, address=OLD))
    assert edited(lock, {MOVED: HashChange(drop=frozenset({A}))}) == lock.data
