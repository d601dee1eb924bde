"""Registry metadata rules, sampling and confidence bounds."""

import json
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

import pytest
from builders.registry_metadata import SAMPLE, SAMPLE_H1, Registry, target
from builders.tables import table

from lockwarden.core.extras.backfill.metadata.checks import MetadataChecker, check_metadata_format, check_version_lists
from lockwarden.core.extras.backfill.metadata.cross_checks import CrossFileChecker
from lockwarden.core.extras.backfill.metadata.model import EMPTY_DIGEST, EMPTY_H1, read_metadata
from lockwarden.core.extras.backfill.metadata.sampling import Sampler, compute_error_bound
from lockwarden.core.values.problem_codes import ProblemCode

NOW = datetime(2026, 11, 29, tzinfo=UTC)
Edit = Callable[[Any], object]


def make_document() -> Any:
    document = json.loads(SAMPLE)
    document["versions"][0]["targets"][1] |= {"h1": SAMPLE_H1, "size": 295}
    return document


def run_checks(
    edit: Edit = lambda document: None, *, namespace: str = "acme", name: str = "widget"
) -> list[tuple[str, str]]:
    document = make_document()
    edit(document)
    metadata = read_metadata(json.dumps(document).encode(), "x")
    rules = MetadataChecker(metadata, namespace=namespace, name=name, now=NOW)
    return [(finding.code.value, finding.message) for finding in rules.check()]


def test_valid_file_has_no_findings() -> None:
    assert run_checks() == []
    assert list(check_metadata_format((), canonical=True)) == []


def get_first_version(document: Any) -> Any:
    return document["versions"][0]


def edit_target(**values: Any) -> Edit:
    return lambda document: get_first_version(document)["targets"][1].update(values)


def edit_version(**values: Any) -> Edit:
    return lambda document: get_first_version(document).update(values)


URL = "https://github.com/other/terraform-provider-widget/releases/download/v1.1.0/"
FILE = "terraform-provider-widget_1.1.0_linux_amd64.zip"


@table(
    ("edit", "code", "expected"),
    [
        (lambda document: document.update(versions=None), "metadata-rule", "no provider versions"),
        (edit_version(version="one"), "metadata-rule", "not a semantic version"),
        (edit_version(version="1.1"), "metadata-rule", "not a semantic version"),
        (edit_version(protocols=["5.0", "7.0"]), "metadata-rule", "unknown plugin protocol “7.0”"),
        (edit_version(targets=[]), "metadata-rule", "lists no platforms"),
        (edit_version(discovered="yesterday"), "metadata-discovered", "UTC"),
        (edit_version(discovered="2026-13-01T00:00:00Z"), "metadata-discovered", "UTC"),
        (edit_version(discovered="2027-01-01T00:00:00Z"), "metadata-discovered", "future"),
        (edit_target(os="darwin", arch="arm64"), "metadata-rule", "darwin_arm64 more than once"),
        (edit_target(arch="riscv64"), "metadata-rule", "not support"),
        (edit_target(os="plan9"), "metadata-rule", "not support"),
        (edit_target(filename=""), "metadata-rule", "`filename`"),
        (edit_target(filename="x.zip"), "metadata-path", "x.zip"),
        (edit_target(download_url=URL + FILE), "metadata-path", "acme/terraform-provider-widget"),
        (edit_target(shasum="A" * 64), "metadata-hash", "is not a lower-case hexadecimal string"),
        (edit_target(shasum="a"), "metadata-hash", "is not 64 characters"),
        (edit_target(shasum=EMPTY_DIGEST), "metadata-empty", "empty"),
        (edit_target(h1=EMPTY_H1), "metadata-empty", "empty"),
        (edit_target(h1="h1:x"), "metadata-hash", "“h1:x”"),
        (edit_target(h1="zh:" + "a" * 64), "metadata-hash", "not a valid h1"),
        (edit_target(size=-1), "metadata-hash", "negative: -1"),
        (edit_target(size=0), "metadata-hash", "`size` is missing"),
        (edit_target(h1=""), "metadata-hash", "`h1` is missing"),
        (edit_target(h1="", size=0), "metadata-unfilled", "1 partly filled"),
        (
            edit_target(shasum="90054e1ebe40f6031baad6922e0ac46995fc3ed82577844eb6051a95b2afb0ca"),
            "metadata-repeated",
            "same shasum",
        ),
        (
            edit_target(h1="h1:AvKi3v2bzP/EAVIqUjdefk7Xk7/ET/2OQ9Jvg+ZLs0Q="),
            "metadata-repeated",
            "same h1",
        ),
        (lambda document: get_first_version(document)["targets"].reverse(), "metadata-order", "platform order"),
        (
            edit_version(shasums_url="https://dl.example.test/else/1.1.0/SHA256SUMS"),
            "metadata-release",
            "2 different directories",
        ),
    ],
)
def test_rule_violation_is_reported(edit: Edit, code: str, expected: str) -> None:
    assert any(actual == code and expected in message for actual, message in run_checks(edit)), run_checks(edit)


def test_urls_without_the_version_are_reported() -> None:
    document = json.loads(json.dumps(make_document()).replace("/v1.1.0/", "/latest/"))
    assert [code for code, _ in run_checks(lambda old: old.update(document))] == ["metadata-release"]
    bare = {"versions": [{"version": "1.0.0", "targets": [{"os": "linux", "arch": "amd64"}]}]}
    assert "metadata-release" not in {code for code, _ in run_checks(lambda old: (old.clear(), old.update(bare)))}


def test_hashicorp_providers_may_use_opentofu_repositories() -> None:
    url = "https://github.com/opentofu/terraform-provider-widget/releases/download/v1.1.0/"
    moved = json.loads(json.dumps(make_document()).replace("https://dl.example.test/acme/widget/v1.1.0/", url))
    assert run_checks(lambda old: old.update(moved), namespace="hashicorp") == []
    assert {code for code, _ in run_checks(lambda old: old.update(moved))} == {"metadata-path"}
    assert "metadata-path" not in {code for code, _ in run_checks(edit_target(download_url="https://[x/" + FILE))}


def test_version_order_and_interrupted_backfill_are_reported() -> None:
    targets = [target("w", version, h1=SAMPLE_H1, size=1) for version in ("1.3.0", "1.4.0")]
    targets += [target("w", version) for version in ("1.2.0", "1.1.0", "what")]
    metadata = read_metadata(Registry(targets).file("acme", "w"), "x")
    rules = MetadataChecker(metadata, namespace="acme", name="w", now=NOW)
    messages = [finding.message for finding in rules.check()]
    assert "1.4.0 is listed after 1.3.0" in messages[0]
    assert "3 of 5 versions" in messages[1]
    assert "interrupted at version 1.2.0" in messages[1]
    fresh = read_metadata(Registry([target("w", "1.1.0"), target("w", "1.0.0")]).file("acme", "w"), "x")
    (only, *_) = MetadataChecker(fresh, namespace="acme", name="w", now=NOW).check()
    assert "2 of 2 versions" in only.message
    assert "interrupted" not in only.message


def test_listed_version_that_is_failed_or_blocked_is_reported() -> None:
    document = make_document()
    document["versions_errors"].append({"version": "v1.1.0"})
    metadata = read_metadata(json.dumps(document).encode(), "x")
    findings = list(check_version_lists(metadata, ["1.1.0", "9.9.9"]))
    assert [(finding.severity.value, finding.version) for finding in findings] == [("note", 0), ("warning", 0)]
    assert list(check_version_lists(read_metadata(b"{}", "x"), ["1.1.0"])) == []
    assert [finding.code for finding in check_metadata_format(("odd",), canonical=False)] == [
        ProblemCode.METADATA_FORM
    ] * 2


def test_cross_file_conflicts_are_reported() -> None:
    checker = CrossFileChecker()
    good = read_metadata(json.dumps(make_document()).encode(), "x")
    assert list(checker.check("providers/a/acme/widget.json", good)) == []
    assert list(checker.check("providers/o/other/widget.json", good)) == []
    differing = make_document()
    differing["versions"][0]["targets"][0] |= {"size": 297}
    differing["versions"][0]["targets"][1] |= {"h1": EMPTY_H1, "size": 0}
    findings = list(checker.check("providers/a/Acme/widget.json", read_metadata(json.dumps(differing).encode(), "x")))
    assert [finding.code.value for finding in findings] == ["metadata-twin", *["metadata-contradiction"] * 2]
    assert "different size in providers/a/acme/widget.json" in findings[1].message
    assert "different h1" in findings[2].message
    rebuilt = make_document()
    rebuilt["versions"][0]["targets"][0] |= {"shasum": "b" * 64, "h1": None, "size": None}
    (only,) = checker.check("providers/n/new/widget.json", read_metadata(json.dumps(rebuilt).encode(), "x"))
    assert "different shasum" in only.message


def make_sampler(number: int, seed: str) -> Sampler:
    result = Sampler(number, seed)
    for name, versions in {"small": 2, "middle": 12, "large": 150}.items():
        targets = [target(name, f"1.{minor}.0", h1=SAMPLE_H1, size=5) for minor in range(versions)]
        result.add(
            name, f"acme/{name}", read_metadata(Registry([*targets, target(name, "0.1.0")]).file("acme", name), "x")
        )
        result.add(name, f"acme/{name}", read_metadata(Registry(targets).file("acme", name), "x"))
    malformed = target("odd", h1=SAMPLE_H1, size=5, shasum="odd")
    result.add("odd", "acme/odd", read_metadata(Registry([malformed]).file("acme", "odd"), "x"))
    return result


def test_sample_is_deterministic_and_stratified() -> None:
    original, again, other = (make_sampler(41, seed) for seed in ("7", "7", "8"))
    assert original.total == 164
    sample = original.draw()
    assert sample == again.draw()
    assert sample != other.draw()
    assert len({package.url for package in sample}) == 41
    by_path = {name: sum(package.path == name for package in sample) for name in ("small", "middle", "large")}
    assert by_path["large"] in range(36, 40)
    assert by_path["middle"] in range(2, 5)
    assert len(make_sampler(1000, "7").draw()) == 164
    assert len(make_sampler(1, "7").draw()) == 1
    assert Sampler(5, "7").draw() == ()


def test_error_bound_matches_clopper_pearson() -> None:
    # Expected values come from the rule of three and from tables of one-sided 95% intervals.
    assert compute_error_bound(0, 300) == pytest.approx(1 - 0.05 ** (1 / 300))
    assert compute_error_bound(0, 300) < 0.01
    assert compute_error_bound(0, 3000) < 0.001
    assert compute_error_bound(1, 10) == pytest.approx(0.3942, abs=1e-4)
    assert compute_error_bound(2, 20) == pytest.approx(0.2826, abs=1e-4)
    assert compute_error_bound(3, 3) == 1.0
    assert compute_error_bound(9, 10) == pytest.approx(0.9949, abs=1e-4)
    assert compute_error_bound(0, 0) == 1.0
