"""Removing an entry is an error if the provider is still required, and incomplete if that is unknown."""

import pytest
from builders.audits import ADDRESS, LINUX, zh
from builders.review_contexts import build_context, side
from builders.reviews import entry, entry_text, lock_file
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.review.changes.removal_rules import (
    check_removed_entries,
    check_unreadable_removal,
    find_formerly_declared,
)
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.configuration.inputs.downloads import CallFailure, RemoteCall, UnreadCause
from lockwarden.core.terraform.configuration.requirements import (
    NOTHING_REQUIRED,
    ConfigurationRequirements,
    ProviderRequirement,
    UnreadCall,
)
from lockwarden.core.terraform.configuration.unknowns.unread_parts import UnreadPart
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.problem import Problem, Suppression
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

OPENTOFU, TERRAFORM = (
    ProviderAddress.parse(f"registry.{host}/acme/moved") for host in ("opentofu.org", "terraform.io")
)
EMPTY = lock_file()


def require(*addresses: ProviderAddress) -> ConfigurationRequirements:
    return ConfigurationRequirements(
        requirements=frozenset({ProviderRequirement(addresses=frozenset(addresses))}), has_configuration=True
    )


def check_removal(
    required: ConfigurationRequirements,
    *,
    after: LockFile = EMPTY,
    address: ProviderAddress = ADDRESS,
    had_config: bool = True,
) -> list[Problem]:
    removed = [entry(zh("a"), address=str(address))]
    return list(check_removed_entries(removed, after, required, base="origin/main", had_configuration=had_config))


def test_removing_required_provider_is_an_error() -> None:
    (problem,) = check_removal(require(ADDRESS))
    assert (problem.code, problem.severity) == ("entry-removed", Severity.ERROR)
    assert str(ADDRESS) in problem.message
    assert "origin/main" in problem.message


def test_removing_unrequired_provider_is_not_reported() -> None:
    assert check_removal(require(OPENTOFU)) == []
    assert check_removal(ConfigurationRequirements()) == []


@pytest.mark.parametrize(
    ("required", "had_config", "reason"),
    [
        (
            ConfigurationRequirements(has_configuration=True, gaps=("it is broken",)),
            True,
            "required: it is broken",
        ),
        (
            ConfigurationRequirements(has_configuration=True, gaps=("one", "two", "three")),
            True,
            "required: one (and 2 other reasons)",
        ),
        (ConfigurationRequirements(), False, "no configuration"),
    ],
)
def test_unknown_requirement_is_a_warning(required: ConfigurationRequirements, had_config: bool, reason: str) -> None:
    (problem,) = check_removal(required, had_config=had_config)
    assert (problem.code, problem.severity) == ("requirement-open", Severity.WARNING)
    assert reason in problem.message
    assert problem.hint


def test_removals_from_emptied_file_are_grouped() -> None:
    addresses = [ProviderAddress.parse(f"registry.example.test/acme/p{number:02}") for number in range(14)]
    needed, uncertain = addresses[:13], addresses[13]
    removed = [entry(zh("a"), address=str(address)) for address in addresses]
    required = ConfigurationRequirements(
        requirements=require(*needed).requirements, has_configuration=True, gaps=("it is broken",)
    )
    error, warning = check_removed_entries(removed, EMPTY, required, base="main", had_configuration=True)
    assert (error.code, warning.code) == ("entry-removed", "requirement-open")
    listed = ", ".join(map(str, needed[:12]))
    assert "13 providers" in error.message
    assert f"{listed} and 1 more" in error.message
    assert str(uncertain) in warning.message

    remaining = lock_file(entry_text(zh("a"), address=str(OPENTOFU)))
    problems = list(check_removed_entries(removed, remaining, required, base="main", had_configuration=True))
    assert [problem.code for problem in problems] == ["entry-removed"] * 13 + ["requirement-open"]

    unknown = ConfigurationRequirements(has_configuration=True, gaps=("one", "two"))
    (grouped,) = check_removed_entries(removed[:2], EMPTY, unknown, base="main", had_configuration=True)
    assert "2 providers" in grouped.message
    assert f"{addresses[0]}, {addresses[1]}" in grouped.message
    assert "one (and 1 other reason)" in grouped.message


@table(
    ("required", "had_configuration", "expected"),
    [
        ((require(ADDRESS), NOTHING_REQUIRED), True, "the configuration still requires providers"),
        ((NOTHING_REQUIRED, require(ADDRESS)), True, "the configuration still requires providers"),
        (
            (ConfigurationRequirements(gaps=("one", "two"), has_configuration=True), NOTHING_REQUIRED),
            True,
            "required: one",
        ),
        ((NOTHING_REQUIRED, NOTHING_REQUIRED), False, "no configuration"),
        # The configuration was deleted with the lock file, or requires no providers.
        ((NOTHING_REQUIRED, NOTHING_REQUIRED), True, ""),
        ((ConfigurationRequirements(has_configuration=True), NOTHING_REQUIRED), False, ""),
    ],
)
def test_unreadable_base_warns_if_providers_may_be_required(
    required: tuple[ConfigurationRequirements, ...], had_configuration: bool, expected: str
) -> None:
    problem = check_unreadable_removal(required, base="main", had_configuration=had_configuration)
    assert (problem is not None) is bool(expected)
    if problem is not None:
        assert (problem.code, problem.severity) == ("requirement-open", Severity.WARNING)
        assert "main is unreadable" in problem.message
        assert expected in problem.message


def test_requirement_of_other_client_is_a_warning() -> None:
    removed = [entry(zh("a"), address=str(ADDRESS))]
    (problem,) = check_removed_entries(
        removed, EMPTY, require(OPENTOFU), base="main", had_configuration=True, by_other_client=require(ADDRESS)
    )
    assert problem.code == "requirement-open"
    assert "Terraform and OpenTofu read different files" in problem.message


def test_other_default_registry_satisfies_requirement_without_host() -> None:
    moved = lock_file(entry_text(zh("a"), address=str(OPENTOFU)))
    assert check_removal(require(OPENTOFU, TERRAFORM), after=moved, address=TERRAFORM) == []
    assert [problem.code for problem in check_removal(require(TERRAFORM), after=moved, address=TERRAFORM)] == [
        "entry-removed"
    ]
    assert [problem.code for problem in check_removal(require(OPENTOFU, TERRAFORM), address=TERRAFORM)] == [
        "entry-removed"
    ]
    assert [problem.code for problem in check_removal(require(ADDRESS), after=moved)] == ["entry-removed"]


@pytest.mark.parametrize("code", [ProblemCode.LOCK_FILE_NOT_LOOKED_AT, ProblemCode.REQUIREMENT_OPEN])
def test_uncertain_removal_is_incomplete_unless_there_are_errors(code: ProblemCode) -> None:
    problem = Problem(code=code, severity=Severity.WARNING, message="m")
    context = build_context(sides=(side(entry(zh("a"))),), problems=(problem,))
    review = Review.start(EMPTY, settings=ClientSettings(), platforms=[LINUX], context=context)
    assert (review.exit_code, review.status) == (ExitCode.INCOMPLETE, "Not everything was checked")
    error = Problem(code=ProblemCode.ENTRY_REMOVED, severity=Severity.ERROR, message="m")
    worse = build_context(sides=context.sides, problems=(problem, error))
    assert review.with_context(worse).exit_code is ExitCode.FINDINGS


CALL = UnreadCall(call=RemoteCall(source="acme/vpc/aws", client=Client.TERRAFORM), path="main.tf", line=1, origin="vpc")
FAILED_CALL = replace(CALL, failure=CallFailure(cause=UnreadCause.DOWNLOAD_FAILED, reason="HTTP 401"))
PARTLY_READ = ConfigurationRequirements(has_configuration=True, gaps=("a module",), unread_calls=(FAILED_CALL,))
DECLARED = replace(require(ADDRESS), unread_calls=(CALL,))
UNDECLARED = replace(DECLARED, requirements=frozenset())
OTHER_CALL = replace(UNDECLARED, unread_calls=(replace(CALL, origin="another version"),))
BLOCK = {"find_ignore": {ADDRESS: Suppression(reason="Applied", rule=".lockwarden.hcl:1")}.get}


@table(
    ("required", "history", "arguments", "code"),
    [
        (PARTLY_READ, [DECLARED], {}, ProblemCode.REMOVAL_UNCONFIRMED),
        (replace(PARTLY_READ, unread_calls=(CALL,)), [DECLARED], {}, ProblemCode.REMOVAL_UNCONFIRMED),
        (PARTLY_READ, [UNDECLARED, UNDECLARED, DECLARED, OTHER_CALL], {}, ProblemCode.REMOVAL_UNCONFIRMED),
        (PARTLY_READ, [], {}, ProblemCode.REQUIREMENT_OPEN),
        (PARTLY_READ, [], {"is_history_cut": True}, ProblemCode.REQUIREMENT_OPEN),
        (PARTLY_READ, [UNDECLARED], {}, ProblemCode.REQUIREMENT_OPEN),
        (PARTLY_READ, [require(ADDRESS)], {}, ProblemCode.REQUIREMENT_OPEN),
        (PARTLY_READ, [UNDECLARED, OTHER_CALL, DECLARED], {}, ProblemCode.REQUIREMENT_OPEN),
        (PARTLY_READ, [DECLARED], {"by_other_client": require(ADDRESS)}, ProblemCode.REQUIREMENT_OPEN),
        (replace(PARTLY_READ, unread_calls=()), [DECLARED], {}, ProblemCode.REQUIREMENT_OPEN),
        (
            replace(PARTLY_READ, unread_parts=(UnreadPart(reason="a computed path"),)),
            [DECLARED],
            {},
            ProblemCode.REQUIREMENT_OPEN,
        ),
        (replace(PARTLY_READ, requirements=DECLARED.requirements), [DECLARED], {}, ProblemCode.ENTRY_REMOVED),
        (replace(PARTLY_READ, unread_calls=()), [], BLOCK, ProblemCode.REMOVAL_ALLOWED),
        (replace(PARTLY_READ, requirements=DECLARED.requirements), [], BLOCK, ProblemCode.ENTRY_REMOVED),
    ],
)
def test_removal_only_warns_if_its_declaration_went_and_the_calls_are_unchanged(required, history, arguments, code):
    declared = find_formerly_declared([entry()], required, history)
    problems = check_removed_entries(
        [entry(zh("a"))], EMPTY, required, base="main", had_configuration=True, formerly_declared=declared, **arguments
    )
    (problem,) = problems
    assert problem.code is code
    if required is PARTLY_READ and "by_other_client" not in arguments:
        assert "HTTP 401" in problem.message


@table("is_host_busy", [True, False])
def test_removal_waits_for_a_module_only_if_its_host_is_busy(is_host_busy: bool) -> None:
    failure = replace(FAILED_CALL.failure, is_outage=True, is_host_busy=is_host_busy)
    required = replace(PARTLY_READ, unread_calls=(FAILED_CALL, replace(CALL, failure=failure)))
    assert find_formerly_declared([entry()], required, [DECLARED]) == (set() if is_host_busy else {ADDRESS})


@table(
    ("declared", "recorded", "is_explained"),
    [
        ("~> 1.2", "~> 1.2", True),
        (">= 1.2", ">= 1.2.0", True),
        (">= 1.2", ">= 1.1.0, >= 1.2.0", False),
        ("", ">= 1.1.0", False),
        ("", "", True),
        ("~> 1.2", "1.2.3", True),
        ("~> 1.2", "~> 1.1, < 2.0.0", True),
        (None, ">= 1.1.0", True),
    ],
)
def test_further_recorded_term_shows_that_a_module_needs_the_entry(declared, recorded, is_explained) -> None:
    constraints = None if declared is None else frozenset(filter(None, [declared]))
    requirement = ProviderRequirement(addresses=frozenset({ADDRESS}), constraints=constraints)
    history = [replace(DECLARED, requirements=frozenset({requirement})), DECLARED]
    assert bool(find_formerly_declared([entry(constraints=recorded)], PARTLY_READ, history)) is is_explained


def test_unreadable_constraints_show_nothing() -> None:
    assert find_formerly_declared([replace(entry(), constraints="soon")], PARTLY_READ, [DECLARED]) == {ADDRESS}


def test_history_is_read_only_up_to_the_last_declaration() -> None:
    history = iter([UNDECLARED, DECLARED, OTHER_CALL])
    assert find_formerly_declared([entry()], PARTLY_READ, history) == {ADDRESS}
    assert list(history) == [OTHER_CALL]


@table("is_history_cut", [True, False])
def test_only_a_shallow_clone_is_told_to_fetch(is_history_cut: bool) -> None:
    (problem,) = check_removed_entries(
        [entry(zh("a"))], EMPTY, PARTLY_READ, base="main", had_configuration=True, is_history_cut=is_history_cut
    )
    assert ("git fetch --unshallow" in problem.hint) is is_history_cut
