"""How the organisation report displays provider names, hashes and counts."""

import re

import pytest
from builders.audits import VERSION, audit, zh
from builders.organisations import LINUX_ZH, mixed_organisation, organisation, repository, signed_origin
from builders.run_results import locked, review_entries

from lockwarden.cli.commands.organisation import render_organisation_report
from lockwarden.core.extras.organisation.reports.result import OrganisationResult
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables
from lockwarden.core.values import ProviderAddress


def render(result: OrganisationResult, output_format: str = "html") -> str:
    return render_organisation_report(OrganisationTables(result=result), output_format)


def test_page_omits_only_unambiguous_default_hosts() -> None:
    full_names = ["registry.terraform.io/acme/both", "registry.opentofu.org/acme/both", "example.test/acme/private"]
    names = [*full_names, "registry.terraform.io/acme/one", "registry.opentofu.org/acme/two"]
    addresses = [ProviderAddress.parse(name) for name in names]
    review = review_entries(
        [locked(LINUX_ZH, zh("planted"), address=address, version=VERSION) for address in addresses],
        *(audit(signed_origin(), address=address) for address in addresses),
    )
    page = render(organisation(repository("app", {".terraform.lock.hcl": review})))
    cells = re.findall(r'<code class="address">(.*?)</code>', page)
    assert {re.sub(r"<[^>]*>", "", cell) for cell in cells} == {*full_names, "acme/one", "acme/two"}


def test_tile_labels_are_pluralised() -> None:
    tiles = re.findall(r"<strong>(\d+)</strong> <span>([^<]*)", render(mixed_organisation()))
    assert {("1", "unsigned provider"), ("1", "signing key"), ("0", "unexplained hashes")} <= set(tiles)


@pytest.mark.parametrize("output_format", ["html", "text"])
def test_finding_states_the_problem_before_the_hash(output_format: str) -> None:
    result = mixed_organisation()
    finding = OrganisationTables(result=result).findings[0].finding
    report = " ".join(render(result, output_format).split())
    assert report.index(finding.reasons[0].text) < report.index(zh("planted").text)
