"""A diagnostic that merges several roots or problems loses none of them."""

import pytest
from builders.audits import ADDRESS, LINUX, audit, origin_with, zh
from builders.run_results import locked, make_run_result, review_entries
from msgspec.structs import replace

from lockwarden.core.reports.model.result import NO_LOCK_FILE, FileResult, RunResult
from lockwarden.core.reports.text.diagnostics import build_diagnostics
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.hints import suggest_creating
from lockwarden.core.values.problem import Problem


def render_roots(**problems: Problem) -> str:
    files = tuple(
        FileResult(path=f"{root}/.terraform.lock.hcl", problems=(problem,), checked="configuration")
        for root, problem in problems.items()
    )
    return render_text_report(RunResult(sources=(), files=files))


def make_problem(path: str) -> Problem:
    return Problem(
        code=ProblemCode.PROVIDER_NOT_LOCKED,
        severity=Severity.ERROR,
        message=f"LONG {path}",
        short_message="SHORT",
        facts=("the same in every root",),
        path=path,
        line=1,
    )


@pytest.mark.parametrize(("directory", "names_roots"), [("prod", False), ("modules/network", True)])
def test_roots_are_named_if_a_location_does_not_show_them(directory: str, names_roots: bool) -> None:
    report = render_roots(dev=make_problem("dev/main.tf"), prod=make_problem(f"{directory}/main.tf"))
    assert ("2 roots: dev, prod" in report) is names_roots


def test_short_message_is_used_only_for_several_roots() -> None:
    dev, prod = make_problem("dev/main.tf"), make_problem("prod/main.tf")
    assert "]: SHORT\n" in render_roots(dev=dev, prod=prod)
    assert "]: LONG dev/main.tf\n" in render_roots(dev=dev)


@pytest.mark.parametrize(
    ("severity", "count", "listed"), [(Severity.ERROR, 7, 7), (Severity.WARNING, 4, 4), (Severity.WARNING, 5, 3)]
)
def test_merged_problems_of_one_release_name_it_once(severity: Severity, count: int, listed: int) -> None:
    problems = tuple(
        Problem(code=ProblemCode.REGISTRY_WARNING, severity=severity, message=f"EXAMPLE {index}", subject=str(index))
        for index in range(count)
    )
    review = review_entries([locked(zh("linux_amd64"))], audit(replace(origin_with(LINUX), problems=problems)))
    (diagnostic,) = (part for part in render_text_report(make_run_result(review)).split("\n\n") if "EXAMPLE" in part)
    assert diagnostic.count(f"{ADDRESS} 1.2.3") == 1
    assert diagnostic.count("EXAMPLE") == listed


CREATE = suggest_creating("create it")


def list_hints(hints: dict[str, str], code=ProblemCode.LOCK_FILE_MISSING, *, verbose: bool = False) -> tuple[str, ...]:
    """Return the hints of the one diagnostic for these roots, each of which has its own hint."""
    roots = []
    for root, hint in hints.items():
        problem = Problem(code=code, severity=Severity.WARNING, message="MESSAGE", hint=hint)
        roots.append(FileResult(path=f"{root}/main.tf", problems=(problem,), checked=NO_LOCK_FILE))
    (diagnostic,) = build_diagnostics(RunResult(sources=(), files=(), unlocked_roots=tuple(roots)), {}, verbose=verbose)
    return diagnostic.hints


@pytest.mark.parametrize(
    "code", [ProblemCode.LOCK_FILE_MISSING, ProblemCode.REQUIREMENTS_INCOMPLETE, ProblemCode.PROVIDER_NOT_LOCKED]
)
def test_each_remedy_names_its_own_roots(code: ProblemCode) -> None:
    assert list_hints({"a": "INIT", "b": CREATE, "c": "INIT", "d": CREATE}, code) == (
        "INIT (for a, c)",
        "run `lockwarden fix b d` to create it (for b, d)",
    )


def test_shared_remedy_needs_no_list_of_roots() -> None:
    assert list_hints({"a": CREATE, "b": CREATE}) == ("run `lockwarden fix a b` to create it",)


def test_root_without_a_remedy_neither_hides_nor_gets_another_root_s() -> None:
    assert list_hints({"a": "", "b": "INIT"}) == ("INIT (for b)",)


def test_root_that_a_search_skips_is_named_in_its_command() -> None:
    hints = dict.fromkeys("abcd", CREATE) | {"e": suggest_creating("create it", names_each_root=True)}
    assert list_hints(hints) == (
        "run `lockwarden fix -r` to create it (for a, b, c and 1 more)",
        "run `lockwarden fix e` to create it (for e)",
    )


@pytest.mark.parametrize(("verbose", "count"), [(False, 10), (True, 30)])
def test_no_more_hints_than_listed_roots(verbose: bool, count: int) -> None:
    assert len(list_hints({f"root{number}": f"ADD {number}" for number in range(30)}, verbose=verbose)) == count
