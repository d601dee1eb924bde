"""Every format states the limits of a pass in the sentences of `check`."""

import html
import json

import pytest
from builders.organisations import organisation, repository
from fakes.mirrored_roots import beside_origin, serve
from fakes.releases import audit
from fakes.repositories import AMD, WIDGET, Root, audit_roots, entry
from msgspec.structs import replace

from lockwarden.cli.commands.organisation import render_organisation_report
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables
from lockwarden.core.reports.model.summary import summarize_run
from lockwarden.core.reports.text.conclusion import build_conclusion

COMPLETE = beside_origin(WIDGET, serve(WIDGET))


def build_tables(result, *, rests_on_report=False):
    review = audit_roots({"a": Root(entry(WIDGET))}, (result,)).session.review
    (provider,) = review.providers
    rows = tuple(replace(row, rests_on_report=rests_on_report) for row in provider.rows)
    review = replace(review, providers=(replace(provider, rows=rows),))
    return OrganisationTables(result=organisation(repository("infra", {".terraform.lock.hcl": review})))


@pytest.mark.parametrize(
    ("result", "rests_on_report", "words"),
    [
        (COMPLETE, True, "not verified locally"),
        (beside_origin(WIDGET, serve(WIDGET, [AMD])), False, "were compared only on"),
        (audit(WIDGET, serve(WIDGET)), False, "its signatures were not checked"),
    ],
)
def test_limit_is_in_every_format(result, rests_on_report, words):
    tables = build_tables(result, rests_on_report=rests_on_report)
    for output_format in ("text", "markdown", "html", "json"):
        assert words in " ".join(html.unescape(render_organisation_report(tables, output_format)).split())

    (limit,) = json.loads(render_organisation_report(tables, "json"))["limits"]
    run = tables.result.run
    assert f" {limit}." in build_conclusion(run, summarize_run(run), run.exit_code).text


def test_full_pass_has_no_limit():
    assert "limits" not in json.loads(render_organisation_report(build_tables(COMPLETE), "json"))


def test_skipped_configurations_are_a_limit():
    result = build_tables(COMPLETE).result
    tables = OrganisationTables(result=replace(result, run=replace(result.run, skips_configurations=True)))
    (limit,) = json.loads(render_organisation_report(tables, "json"))["limits"]
    assert "--no-config" in limit
