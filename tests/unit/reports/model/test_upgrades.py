"""The summary of an upgrade, as the JSON report and the text show it."""

import json

import pytest
from builders.audits import ADDRESS, DARWIN, LINUX, audit, h1, origin_with, zh
from builders.review_contexts import make_review_context, side
from builders.run_results import locked, make_run_result, review_entries
from builders.sample_reviews import GOOD_HASHES, unreachable_review
from msgspec.structs import replace

from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.builder import build_report
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.review.listing.release_notes import find_release_notes
from lockwarden.core.values import ProblemCode, ProviderAddress, Version

MAC_HASHES = (zh(str(DARWIN)), h1(str(DARWIN)))
ORIGIN = origin_with(LINUX, DARWIN)
GITHUB = "https://github.com/acme/terraform-provider-widget/releases"


def bump(path, old="1.2.2", *, hashes=GOOD_HASHES, old_hashes=GOOD_HASHES, origin=ORIGIN, address=ADDRESS, **old_entry):
    """Review a root that moves from `old` to 1.2.3."""
    version = Version.parse(old)
    before = replace(locked(*old_hashes, version=version, address=address), **old_entry)
    base = side(before, audits=[audit(ORIGIN, version=version, address=address)])
    entry = locked(*hashes, address=address)
    return review_entries([entry], audit(origin, address=address), path=path, standards=make_review_context(base))


def stay(path, version):
    entry = locked(*GOOD_HASHES, version=Version.parse(version))
    return review_entries(
        [entry], audit(ORIGIN, version=entry.version), path=path, standards=make_review_context(side(entry))
    )


def list_upgrades(*reviews):
    return json.loads(render_json_report(make_run_result(*reviews))).get("upgrades", [])


def download_from(location):
    return replace(ORIGIN, packages=tuple(replace(package, location=location) for package in ORIGIN.packages))


def test_one_upgrade_names_every_old_version():
    reviews = bump("a", "0.9.0"), bump("b", "1.2.2")
    [upgrade] = list_upgrades(*reviews)
    assert (upgrade["old_versions"], upgrade["paths"], upgrade["signer"]) == (["0.9.0", "1.2.2"], ["a", "b"], "same")
    assert upgrade["major"]
    assert "0.9.0, 1.2.2 → 1.2.3  major" in render_text_report(make_run_result(*reviews))
    assert make_run_result(*reviews).exit_code == 0


def test_plain_upgrade_has_no_other_facts():
    [upgrade] = list_upgrades(bump("a"))
    unchanged = "gained_platforms", "lost_platforms", "constraint_changes", "older_versions"
    assert not any(upgrade[name] for name in ("major", "release_notes", "newer_version", *unchanged))
    assert list_upgrades(stay("a", "1.2.3")) == []


def test_changed_platforms_and_constraints_of_any_root_are_named():
    both = (*GOOD_HASHES, *MAC_HASHES)
    [upgrade] = list_upgrades(bump("a"), bump("b", hashes=both), bump("c", old_hashes=both, constraints="~> 1.2.0"))
    assert upgrade["gained_platforms"] == upgrade["lost_platforms"] == [str(DARWIN)]
    assert upgrade["constraint_changes"] == [{"before": "~> 1.2.0", "after": ">= 1.0.0"}]


@pytest.mark.parametrize(("count", "text"), [(1, "old0 stays on"), (2, "old0, old1 stay on"), (3, "3 roots stay on")])
def test_only_roots_on_an_older_version_stay_behind(count, text):
    behind = [stay(f"old{number}", "1.0.0") for number in range(count)]
    reviews = bump("a"), stay("same", "1.2.3"), stay("newer", "2.0.0"), *behind
    [upgrade] = list_upgrades(*reviews)
    assert upgrade["older_versions"] == [{"version": "1.0.0", "paths": [review.lock_file.path for review in behind]}]
    assert f"{text} 1.0.0" in render_text_report(make_run_result(*reviews)).replace(" and ", ", ")


@pytest.mark.parametrize(
    ("listed", "newer"), [(["1.2.2", "1.2.3"], None), (["1.10.0", "1.3.0", "2.0.0-beta1"], "1.10.0")]
)
def test_newer_version_is_the_newest_stable_one(listed, newer):
    origin = replace(ORIGIN, versions=tuple((Version.parse(version), frozenset()) for version in listed))
    assert list_upgrades(bump("a", origin=origin))[0]["newer_version"] == newer


@pytest.mark.parametrize(
    ("address", "location", "expected"),
    [
        (str(ADDRESS), f"{GITHUB}/download/widget-1.2.3/a.zip", f"{GITHUB}/tag/widget-1.2.3"),
        (str(ADDRESS), f"https://example.test/{GITHUB}/download/v1.2.3/a.zip", ""),
        (str(ADDRESS), f"{GITHUB}/download/v1.2.3/../../a.zip", ""),
        (str(ADDRESS), "https://github.com.example.test/acme/widget/releases/download/v1.2.3/a.zip", ""),
        ("registry.example.test/hashicorp/aws", "https://example.test/a.zip", ""),
        ("registry.terraform.io/acme/aws", "https://example.test/a.zip", ""),
        ("registry.terraform.io/hashicorp/vsphere", "https://example.test/a.zip", ""),
        (
            "registry.opentofu.org/hashicorp/aws",
            "https://github.com/opentofu/terraform-provider-aws/releases/download/v1.2.3/a.zip",
            "https://github.com/hashicorp/terraform-provider-aws/releases/tag/v1.2.3",
        ),
    ],
)
def test_release_notes_are_never_guessed(address, location, expected):
    assert find_release_notes(audit(download_from(location), address=ProviderAddress.parse(address))) == expected


def test_proxy_cannot_choose_the_release_notes():
    proxy = replace(download_from(f"{GITHUB}/download/v1.2.3/a.zip"), proxy="proxy.example.test")
    assert find_release_notes(audit(proxy)) == ""


@pytest.mark.parametrize(("count", "links"), [(10, 10), (11, 1)])
def test_long_list_keeps_only_the_links_of_major_upgrades(count, links):
    origin = download_from(f"{GITHUB}/download/v1.2.3/a.zip")
    addresses = [ProviderAddress.parse(f"registry.example.test/acme/p{number}") for number in range(count - 1)]
    reviews = [bump(address.type, origin=origin, address=address) for address in addresses]
    text = render_text_report(make_run_result(bump("major", "0.1.0", origin=origin), *reviews))
    assert text.count(f"{GITHUB}/tag/v1.2.3") == links


def test_providers_with_the_same_remedy_share_one_block_of_advice():
    addresses = [ProviderAddress.parse(f"registry.example.test/acme/p{number}") for number in range(6)]
    both = (*GOOD_HASHES, *MAC_HASHES)
    result = make_run_result(*(bump(address.type, old_hashes=both, address=address) for address in addresses))
    [advice] = build_report(result).diagnostics
    assert advice.code is ProblemCode.CHANGE_PROTECTION_REMOVED
    assert f"--platform {DARWIN}" in advice.hints[0]
    assert [note.split(":")[0] for note in advice.notes[-2:]] == ["affects 6 providers", "affects 6 roots"]
    assert len(build_report(result, verbose=True).diagnostics) >= len(addresses)


@pytest.mark.parametrize("is_same_error", [False, True])
@pytest.mark.parametrize("count", [3, 30])
def test_short_report_names_every_root_with_an_error(count, is_same_error):
    roots = [f"root-{number}-x" for number in range(count)]
    reviews = [bump(root, hashes=(*GOOD_HASHES, h1("same" if is_same_error else root))) for root in roots]
    errors = render_text_report(make_run_result(*reviews)).partition("lock files changed")[0]
    assert [root for root in roots if root not in errors] == []


def test_providers_that_gain_the_same_platform_share_a_row():
    reviews = []
    for number in range(6):
        address = ProviderAddress.parse(f"registry.example.test/acme/p{number}")
        reviews.append(bump(f"root{number % 2}", "1.2.3", hashes=(*GOOD_HASHES, *MAC_HASHES), address=address))
    [row] = build_report(make_run_result(*reviews)).overview[0].items
    assert row.name.startswith("6 providers in root0")
    assert row.name.endswith(f"h1 added for {DARWIN}")


def test_only_a_finding_about_an_unaffected_root_is_marked_as_old():
    failing = bump("a", hashes=(*GOOD_HASHES, h1("planted")))
    for review, is_old in ((failing, True), (unreachable_review(), False)):
        result = make_run_result(review)
        result = RunResult(sources=result.sources, files=(replace(result.files[0], is_unaffected=True),))
        assert {diagnostic.is_old for diagnostic in build_report(result).diagnostics} == {is_old}
