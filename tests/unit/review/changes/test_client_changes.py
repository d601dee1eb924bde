"""Findings for a lock file header that switches between Terraform and OpenTofu.

The base revision's header selects the client, so a change cannot choose the rules that it is checked with.
"""

from builders.reading import parse
from builders.reviews import HEADER
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.review.changes.client_changes import check_client_change
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.clients import Client
from lockwarden.core.values.severity import Severity

TOFU, TERRAFORM = Client.OPENTOFU, Client.TERRAFORM
HEADERS = {TOFU: HEADER, TERRAFORM: HEADER.replace("tofu", "terraform"), None: "# Ours.\n"}


def make_lock(header: Client | None, *, client: Client | None = None) -> LockFile:
    return parse(HEADERS[header].encode(), path=".terraform.lock.hcl", client=client)


def make_side(header: Client | None, *, name: str = "main", present: bool = True) -> BaseSide:
    return BaseSide(name=name, commit="0" * 40, lock_file=make_lock(header) if present else None, client=header)


@table("renamed_from", ["", "old/.terraform.lock.hcl"])
def test_git_restores_only_a_file_that_has_not_moved(renamed_from: str) -> None:
    side = replace(make_side(TOFU), renamed_from=renamed_from)
    (problem,) = check_client_change((side,), make_lock(TERRAFORM), override=None)
    assert ("git restore" in problem.hint) is not bool(renamed_from)


@table(
    ("old", "new", "client", "expected"),
    [
        (
            TOFU,
            TERRAFORM,
            TOFU,
            "names Terraform. At main, it named OpenTofu",
        ),
        (TERRAFORM, TOFU, TERRAFORM, "names OpenTofu. At main, it named Terraform"),
        (
            None,
            TERRAFORM,
            TERRAFORM,
            "names Terraform. At main, it named neither",
        ),
    ],
)
def test_client_change_is_a_warning(old: Client | None, new: Client | None, client: Client, expected: str) -> None:
    (problem,) = check_client_change((make_side(old),), make_lock(new, client=client), override=None)
    assert problem.severity is Severity.WARNING
    assert expected in problem.message
    assert ("OpenTofu's rules" if client is TOFU else "Terraform's rules") in problem.message
    assert ("as the lock file header at" in problem.message) is (old is not None)
    assert f"--client {client.other}" in problem.hint


@table(
    ("old", "new", "host", "is_reported"),
    [
        (TOFU, None, "registry.opentofu.org", False),
        (TERRAFORM, None, "registry.terraform.io", False),
        (TOFU, None, "example.test", False),
        (None, TERRAFORM, "registry.terraform.io", False),
        (TOFU, None, "registry.terraform.io", True),
        (None, TOFU, "registry.terraform.io", True),
        (None, TOFU, "example.test", True),
        (TOFU, TERRAFORM, "registry.opentofu.org", True),
    ],
)
def test_addresses_stand_in_for_a_missing_header(old, new, host, is_reported) -> None:
    def lock(header):
        text = f'{HEADERS[header]}provider "{host}/acme/widget" {{\n  version = "1.0.0"\n}}\n'
        return parse(text.encode(), path=".terraform.lock.hcl")

    before = BaseSide(name="main", commit="0" * 40, lock_file=lock(old), client=old)
    assert bool(list(check_client_change((before,), lock(new), override=None))) is is_reported


def test_client_change_with_override_is_a_note() -> None:
    (problem,) = check_client_change((make_side(TOFU),), make_lock(TERRAFORM, client=TERRAFORM), override=TERRAFORM)
    assert problem.severity is Severity.NOTE
    assert "Terraform's rules" in problem.message
    assert "--client" in problem.message


@table(
    "sides",
    [
        (),
        (make_side(TERRAFORM),),
        (make_side(TOFU, name="ours"), make_side(TERRAFORM, name="theirs")),
        (make_side(None, present=False),),
    ],
)
def test_no_finding_if_a_side_matches_or_file_is_new(sides: tuple[BaseSide, ...]) -> None:
    assert list(check_client_change(sides, make_lock(TERRAFORM), override=None)) == []


def test_unreadable_base_still_identifies_its_client() -> None:
    unreadable = make_side(TOFU, present=False)
    problems = check_client_change(
        (make_side(None, name="ours"), unreadable), make_lock(TERRAFORM, client=TOFU), override=None
    )
    assert ["At main, it named OpenTofu" in problem.message for problem in problems] == [True]


def test_other_client_is_suggested_unless_the_option_confirms_the_header() -> None:
    for override in Client:
        (problem,) = check_client_change((make_side(TERRAFORM),), make_lock(TOFU, client=override), override=override)
        assert bool(problem.hint) is (override is TERRAFORM)
