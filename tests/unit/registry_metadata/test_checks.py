"""Registry metadata rules, sampling and confidence bounds."""

from __future__ import annotations

import json
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

import pytest
from builders.registry_metadata import SAMPLE, SAMPLE_H1, Registry, target
from builders.tables import table

from lockwarden.core.registry_metadata.checks import MetadataChecker, check_metadata_format, check_version_lists
from lockwarden.core.registry_metadata.cross_checks import CrossFileChecker
from lockwarden.core.registry_metadata.model import EMPTY_DIGEST, EMPTY_H1, read_metadata
from lockwarden.core.registry_metadata.sampling import Sampler, compute_error_bound
from lockwarden.core.values.problem_codes import ProblemCode

NOW = datetime(2026, 11, 29, tzinfo=UTC)
Edit = Callable[[Any], object]


def complete() -> Any:
    document = json.loads(SAMPLE)
    document["versions"][0]["targets"][1] |= {"h1": SAMPLE_H1, "size": 295}
    return document


def found(
    edit: Edit = lambda document: None, *, namespace: str = "acme", name: str = "widget"
) -> list[tuple[str, str]]:
    document = complete()
    edit(document)
    metadata = read_metadata(json.dumps(document).encode(), "x")
    rules = MetadataChecker(metadata, namespace=namespace, name=name, now=NOW)
    return [(finding.code.value, finding.message) for finding in rules.check()]


def test_a_good_file_has_no_finding() -> None:
    assert found() == []
    assert list(check_metadata_format((), canonical=True)) == []


def first(document: Any) -> Any:
    return document["versions"][0]


def of_target(**values: Any) -> Edit:
    return lambda document: first(document)["targets"][1].update(values)


def of_version(**values: Any) -> Edit:
    return lambda document: first(document).update(values)


URL = "https://github.com/other/terraform-provider-widget/releases/download/v1.1.0/"
FILE = "terraform-provider-widget_1.1.0_linux_amd64.zip"


@table(
    ("edit", "code", "expected"),
    [
        (lambda document: document.update(versions=None), "metadata-rule", "no provider versions"),
        (of_version(version="one"), "metadata-rule", "not a semantic version"),
        (of_version(version="1.1"), "metadata-rule", "not a semantic version"),
        (of_version(protocols=["5.0", "7.0"]), "metadata-rule", "unknown plugin protocol “7.0”"),
        (of_version(targets=[]), "metadata-rule", "lists no platforms"),
        (of_version(discovered="yesterday"), "metadata-discovered", "UTC"),
        (of_version(discovered="2026-13-01T00:00:00Z"), "metadata-discovered", "UTC"),
        (of_version(discovered="2027-01-01T00:00:00Z"), "metadata-discovered", "future"),
        (of_target(os="darwin", arch="arm64"), "metadata-rule", "darwin_arm64 more than once"),
        (of_target(arch="riscv64"), "metadata-rule", "not support"),
        (of_target(os="plan9"), "metadata-rule", "not support"),
        (of_target(filename=""), "metadata-rule", "`filename`"),
        (of_target(filename="x.zip"), "metadata-path", "x.zip"),
        (of_target(download_url=URL + FILE), "metadata-path", "acme/terraform-provider-widget"),
        (of_target(shasum="A" * 64), "metadata-hash", "is not a lower-case hexadecimal string"),
        (of_target(shasum="a"), "metadata-hash", "is not 64 characters"),
        (of_target(shasum=EMPTY_DIGEST), "metadata-empty", "empty"),
        (of_target(h1=EMPTY_H1), "metadata-empty", "empty"),
        (of_target(h1="h1:x"), "metadata-hash", "“h1:x”"),
        (of_target(h1="zh:" + "a" * 64), "metadata-hash", "not a valid h1"),
        (of_target(size=-1), "metadata-hash", "negative: -1"),
        (of_target(size=0), "metadata-hash", "`size` is missing"),
        (of_target(h1=""), "metadata-hash", "`h1` is missing"),
        (of_target(h1="", size=0), "metadata-unfilled", "1 partly filled"),
        (
            of_target(shasum="90054e1ebe40f6031baad6922e0ac46995fc3ed82577844eb6051a95b2afb0ca"),
            "metadata-repeated",
            "same shasum",
        ),
        (
            of_target(h1="h1:AvKi3v2bzP/EAVIqUjdefk7Xk7/ET/2OQ9Jvg+ZLs0Q="),
            "metadata-repeated",
            "same h1",
        ),
        (lambda document: first(document)["targets"].reverse(), "metadata-order", "platform order"),
        (
            of_version(shasums_url="https://dl.example.test/else/1.1.0/SHA256SUMS"),
            "metadata-release",
            "2 different directories",
        ),
    ],
)
def test_each_rule_has_its_finding(edit: Edit, code: str, expected: str) -> None:
    assert any(actual == code and expected in message for actual, message in found(edit)), found(edit)


def test_urls_that_do_not_name_the_version_are_told() -> None:
    document = json.loads(json.dumps(complete()).replace("/v1.1.0/", "/latest/"))
    assert [code for code, _ in found(lambda old: old.update(document))] == ["metadata-release"]
    bare = {"versions": [{"version": "1.0.0", "targets": [{"os": "linux", "arch": "amd64"}]}]}
    assert "metadata-release" not in {code for code, _ in found(lambda old: (old.clear(), old.update(bare)))}


def test_the_registrys_own_providers_lie_in_its_own_repositories() -> None:
    url = "https://github.com/opentofu/terraform-provider-widget/releases/download/v1.1.0/"
    moved = json.loads(json.dumps(complete()).replace("https://dl.example.test/acme/widget/v1.1.0/", url))
    assert found(lambda old: old.update(moved), namespace="hashicorp") == []
    assert {code for code, _ in found(lambda old: old.update(moved))} == {"metadata-path"}
    assert "metadata-path" not in {code for code, _ in found(of_target(download_url="https://[x/" + FILE))}


def test_the_order_of_versions_and_the_trace_of_a_backfill_that_ended_are_told() -> None:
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


def test_lists_of_failed_and_unwanted_versions_are_held_against_those_that_are_there() -> None:
    document = complete()
    document["versions_errors"].append({"version": "v1.1.0"})
    metadata = read_metadata(json.dumps(document).encode(), "x")
    findings = list(check_version_lists(metadata, ["1.1.0", "9.9.9"]))
    assert [(finding.severity.value, finding.version) for finding in findings] == [("note", 0), ("warning", 0)]
    assert list(check_version_lists(read_metadata(b"{}", "x"), ["1.1.0"])) == []
    assert [finding.code for finding in check_metadata_format(("odd",), canonical=False)] == [
        ProblemCode.METADATA_FORM
    ] * 2


def test_files_are_held_against_each_other() -> None:
    checker = CrossFileChecker()
    good = read_metadata(json.dumps(complete()).encode(), "x")
    assert list(checker.check("providers/a/acme/widget.json", good)) == []
    assert list(checker.check("providers/o/other/widget.json", good)) == []
    differing = complete()
    differing["versions"][0]["targets"][0] |= {"size": 297}
    differing["versions"][0]["targets"][1] |= {"h1": EMPTY_H1, "size": 0}
    findings = list(checker.check("providers/a/Acme/widget.json", read_metadata(json.dumps(differing).encode(), "x")))
    assert [finding.code.value for finding in findings] == ["metadata-twin", *["metadata-contradiction"] * 2]
    assert "different size in providers/a/acme/widget.json" in findings[1].message
    assert "different h1" in findings[2].message
    rebuilt = complete()
    rebuilt["versions"][0]["targets"][0] |= {"shasum": "b" * 64, "h1": None, "size": None}
    (only,) = checker.check("providers/n/new/widget.json", read_metadata(json.dumps(rebuilt).encode(), "x"))
    assert "different shasum" in only.message


def sampler(number: int, seed: str) -> Sampler:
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


def test_a_sample_is_the_same_for_its_seed_and_takes_of_each_stratum_its_share() -> None:
    original, again, other = (sampler(41, seed) for seed in ("7", "7", "8"))
    assert original.total == 164
    sample = original.draw()
    assert sample == again.draw()
    assert sample != other.draw()
    assert len({package.url for package in sample}) == 41
    by_path = {name: sum(package.path == name for package in sample) for name in ("small", "middle", "large")}
    assert by_path["large"] in range(36, 40)
    assert by_path["middle"] in range(2, 5)
    assert len(sampler(1000, "7").draw()) == 164
    assert len(sampler(1, "7").draw()) == 1
    assert Sampler(5, "7").draw() == ()


def test_the_confidence_is_that_of_clopper_and_pearson() -> None:
    # Expected values come from the rule of three and from tables of one-sided 95% intervals.
    assert compute_error_bound(0, 300) == pytest.approx(1 - 0.05 ** (1 / 300))
    assert compute_error_bound(0, 300) < 0.01
    assert compute_error_bound(0, 3000) < 0.001
    assert compute_error_bound(1, 10) == pytest.approx(0.3942, abs=1e-4)
    assert compute_error_bound(2, 20) == pytest.approx(0.2826, abs=1e-4)
    assert compute_error_bound(3, 3) == 1.0
    assert compute_error_bound(9, 10) == pytest.approx(0.9949, abs=1e-4)
    assert compute_error_bound(0, 0) == 1.0
