"""A diagnostic that merges several roots or problems loses none of them."""

from __future__ import annotations

import pytest
from builders.audits import ADDRESS, LINUX, audit, origin_with, zh
from builders.run_results import locked, make_run_result, review_entries
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.values import ProblemCode, Severity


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
