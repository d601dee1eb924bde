"""One cause is reported once, however many releases it affects."""

import pytest
from builders.audits import audit
from builders.organisations import LINUX_ZH, organisation, repository, unresponsive_origin
from builders.run_results import locked, review_entries
from msgspec.structs import replace

from lockwarden.cli.commands.organisation import render_organisation_report
from lockwarden.core.extras.organisation.reports.builder import build_organisation_report
from lockwarden.core.extras.organisation.reports.html_page import render_organisation_html
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables
from lockwarden.core.values import Severity
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode

OUTAGE = Cause(code=ProblemCode.SOURCE_FAILED, status=503)


def build_tables(*causes: Cause | None, host: str = "registry.example.test") -> OrganisationTables:
    repositories = []
    for index, cause in enumerate(causes):
        address = ProviderAddress.parse(f"{host}/acme/p{index}")
        source = replace(unresponsive_origin(), cause=cause, detail=f"maintenance, request {index}")
        review = review_entries([locked(LINUX_ZH, address=address)], audit(source, address=address))
        repositories.append(repository(f"r{index}", {"lock": review}))
    return OrganisationTables(result=organisation(*repositories))


def test_shared_cause_is_listed_once() -> None:
    tables = build_tables(OUTAGE, OUTAGE, OUTAGE)
    (group,) = tables.grouped_findings
    assert (len(group.releases), group.labels) == (3, ("r0", "r1", "r2"))
    assert len({finding.address for finding in tables.findings}) == 3
    html = render_organisation_html(tables, style="", script="")
    for report in (render_organisation_report(tables, "text"), render_organisation_report(tables, "markdown"), html):
        assert report.count("maintenance") == 1


def test_unfinished_request_is_not_repeated_as_a_note() -> None:
    source = replace(unresponsive_origin(), problems=(), detail="maintenance")
    review = review_entries([locked(LINUX_ZH)], audit(source))
    tables = OrganisationTables(result=organisation(repository("r0", {"lock": review})))
    diagnostics = build_organisation_report(tables).diagnostics
    (incomplete,) = (diagnostic for diagnostic in diagnostics if diagnostic.code is ProblemCode.INCOMPLETE)
    assert "maintenance" in incomplete.message
    assert not any("maintenance" in note for note in incomplete.notes)


@pytest.mark.parametrize("output_format", ["text", "markdown"])
def test_default_registry_host_is_omitted(output_format: str) -> None:
    report = render_organisation_report(build_tables(OUTAGE, OUTAGE, None, host="registry.opentofu.org"), output_format)
    assert "acme/p0" in report
    assert "registry.opentofu.org/" not in report


@pytest.mark.parametrize("causes", [(OUTAGE, replace(OUTAGE, status=429)), (None, None)])
def test_different_or_unknown_causes_stay_separate(causes: tuple[Cause | None, ...]) -> None:
    tables = build_tables(*causes)
    assert {finding.labels for finding in tables.grouped_findings} == {("r0",), ("r1",)}


@pytest.mark.parametrize("output_format", ["text", "markdown"])
def test_error_names_every_failing_root(output_format: str) -> None:
    review = review_entries([locked(LINUX_ZH)], audit(unresponsive_origin()))
    (provider,) = review.providers
    denial = Problem(code=ProblemCode.VERSION_DENIED, severity=Severity.ERROR, message="denied")
    failing = replace(review, providers=(replace(provider, problems=(denial,)),))
    files = {f"{'environments/' * 20}root{index}/lock": failing for index in range(60)}
    tables = OrganisationTables(result=organisation(repository("shop", files)))
    report = render_organisation_report(tables, output_format)
    error = report.partition("version-denied")[2].partition("warning[")[0]
    assert [path for path in files if path not in error] == []
