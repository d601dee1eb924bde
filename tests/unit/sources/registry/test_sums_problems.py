"""Matching SHA256SUMS to a release by file name, and reporting problem lines."""

import pytest
from builders.listed_sums import FOREIGN, MANIFEST, collect_sums_problems, observations, trusted_observations
from builders.registry_cases import (
    DARWIN_ZH,
    LINUX,
    LINUX_FILE,
    LINUX_ZH,
    OTHER_ZH,
    SUMS,
    WIDGET_ON_DEFAULT,
    signed_sums,
    unsigned_sums,
)
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import SignedBy
from lockwarden.core.sources.registry.sums_observations import build_zh_list
from lockwarden.core.sources.registry.sums_problems import find_unsigned_sums_problems
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version


def test_signed_checksums_of_other_release_are_rejected() -> None:
    sums = signed_sums(f"{LINUX_ZH.value}  {FOREIGN}\n")
    assert "other 1.0.0" in sums.rejection
    assert "widget 1.0.0" in sums.rejection
    assert trusted_observations(sums) == []
    assert build_zh_list([sums], complete=True) is None
    (problem,) = collect_sums_problems(sums)
    assert (problem.code, problem.severity) == ("sums-of-another-release", Severity.ERROR)
    assert FOREIGN in problem.message
    assert "other 1.0.0" in problem.message


@table("neutral", ["README.md", "sbom.json", MANIFEST, f"{LINUX_FILE}.sbom.json", "widget.zip"])
def test_neutral_file_does_not_hide_release_mismatch(neutral: str) -> None:
    sums = signed_sums(f"{LINUX_ZH.value}  {FOREIGN}\n{OTHER_ZH.value}  {neutral}\n")
    assert sums.release_mismatch
    assert trusted_observations(sums) == []
    assert [problem.code for problem in collect_sums_problems(sums)] == ["sums-of-another-release"]


def test_list_of_foreign_releases_is_truncated() -> None:
    text = "".join(f"{n:064}  terraform-provider-widget_1.2.{n}_linux_amd64.zip\n" for n in range(5))
    assert "widget 1.2.0, widget 1.2.1, widget 1.2.2 and 2 more" in signed_sums(text).rejection


def test_checksums_with_only_foreign_manifest_are_rejected() -> None:
    foreign = "terraform-provider-other_1.0.0_manifest.json"
    sums = signed_sums(f"{OTHER_ZH.value}  {foreign}\n")
    assert "other 1.0.0" in sums.rejection
    (problem,) = collect_sums_problems(sums)
    assert foreign in problem.message


def test_foreign_packages_in_mixed_list_are_untrusted() -> None:
    sums = signed_sums(f"{SUMS}{OTHER_ZH.value}  {FOREIGN}\n")
    assert not sums.rejection
    signed = {digit: observation for digit, observation in observations(sums) if isinstance(observation, SignedBy)}
    assert signed["f"].refused == "SHA256SUMS lists this hash for a package of another release, other 1.0.0"
    assert signed["f"].platform is None
    assert {digit for digit, _ in trusted_observations(sums)} == {"1", "2"}
    zh_list = build_zh_list([sums], complete=True)
    assert zh_list is not None
    assert zh_list.hashes == {LINUX_ZH, DARWIN_ZH}
    (problem,) = collect_sums_problems(sums)
    assert (problem.code, problem.severity) == ("sums-foreign-files", Severity.WARNING)
    assert FOREIGN in problem.message


def test_foreign_manifest_in_mixed_list_warns() -> None:
    foreign = "terraform-provider-other_1.0.0_manifest.json"
    sums = signed_sums(f"{SUMS}{OTHER_ZH.value}  {foreign}\n")
    assert ("f", "signed by") in trusted_observations(sums)
    (problem,) = collect_sums_problems(sums)
    assert (problem.code, problem.severity) == ("sums-foreign-files", Severity.WARNING)
    assert foreign in problem.message


def test_checksums_without_package_names_warn() -> None:
    sums = signed_sums(f"{LINUX_ZH.value}  widget-linux.zip\n{OTHER_ZH.value}  LICENSE\n")
    assert ("1", "signed by") in trusted_observations(sums)
    (problem,) = collect_sums_problems(sums)
    assert (problem.code, problem.severity) == ("sums-of-no-release", Severity.WARNING)
    assert "widget 1.0.0: widget-linux.zip, LICENSE" in problem.message


@pytest.mark.parametrize(
    ("version", "stem", "code", "severity"),
    [
        ("1.0.0", "Widget_1.0.0", "sums-release-spelled-otherwise", Severity.NOTE),
        ("1.0.0+b.1", "widget_1.0.0.b.1", "sums-release-spelled-otherwise", Severity.NOTE),
        ("1.0.0-rc+1", "widget_1.0.0-rc.1", "sums-release-ambiguous", Severity.WARNING),
    ],
)
def test_release_name_variant_is_accepted_and_reported(version: str, stem: str, code: str, severity: Severity) -> None:
    sums = replace(
        signed_sums(f"{LINUX_ZH.value}  terraform-provider-{stem}_linux_amd64.zip\n"), version=Version.parse(version)
    )
    assert ("1", "signed by") in trusted_observations(sums)
    assert sums.platforms == {LINUX}
    (problem,) = collect_sums_problems(sums)
    assert (problem.code, problem.severity) == (code, severity)
    assert stem in problem.message


class TestMixedSignedAndUnsigned:
    def test_unsigned_list_adds_no_hashes(self) -> None:
        signed, unsigned = (
            signed_sums(f"{LINUX_ZH.value}  {LINUX_FILE}\n"),
            unsigned_sums(f"{SUMS}{'9' * 64}  LICENSE\n"),
        )
        assert trusted_observations(signed, unsigned) == [
            ("1", "signed by"),
            ("1", "reported by registry"),
            ("1", "reported by registry"),
        ]
        zh_list = build_zh_list([signed, unsigned], complete=True)
        assert zh_list is not None
        assert zh_list.authenticated
        assert zh_list.hashes == {LINUX_ZH}
        assert zh_list.documents == (signed.document,)
        (problem,) = find_unsigned_sums_problems([signed, unsigned], source="direct")
        assert (problem.code, problem.severity) == ("sums-unsigned-beside-signed", Severity.ERROR)
        assert "2 extra hashes" in problem.message

    def test_unsigned_list_causes_no_conflict(self) -> None:
        unsigned = unsigned_sums(f"{OTHER_ZH.value}  {LINUX_FILE}\n")
        assert ("1", "signed by") in trusted_observations(signed_sums(), unsigned)
        (problem,) = find_unsigned_sums_problems([signed_sums(), unsigned], source="direct")
        assert "1 extra hash" in problem.message

    def test_identical_unsigned_list_is_not_reported(self) -> None:
        assert not list(find_unsigned_sums_problems([signed_sums(), unsigned_sums()], source="direct"))
        assert not list(find_unsigned_sums_problems([unsigned_sums()], source="direct"))


@table(
    ("text", "code", "message"),
    [
        (f"# checksums\n{SUMS}", "sums-bad-line", "line 1 does not start with a SHA-256 digest"),
        (f"<html>\n{SUMS}", "sums-bad-line", "line 1 does not start with a SHA-256 digest"),
        (f"\ufeff{SUMS}", "sums-byte-order-mark", "byte order mark"),
        (f"{SUMS}\n", "sums-empty-line", "line 3"),
        (f"{LINUX_ZH.value} *{LINUX_FILE}\n", "sums-binary-marker", LINUX_FILE),
        (f"{LINUX_ZH.value}  {LINUX_FILE} x\n", "sums-extra-words", "line 1"),
    ],
)
def test_problem_lines_are_reported_once(text: str, code: str, message: str) -> None:
    sums = signed_sums(text)
    (problem,) = collect_sums_problems(sums)
    assert problem.code == code
    assert message in problem.message
    assert ("1", "signed by") in trusted_observations(sums)


def test_html_checksums_are_reported() -> None:
    (problem,) = collect_sums_problems(signed_sums("\n<!DOCTYPE html>\n<p>Log in</p>\n"))
    assert "HTML" in problem.message
    assert "proxy" in problem.hint


def test_many_bad_lines_and_long_names_are_truncated() -> None:
    (problem,) = collect_sums_problems(signed_sums("x\n" * 9))
    assert problem.message.endswith("and 4 more")
    names = "".join(f"{number:064}  terraform-provider-{'x' * 200}{number}\n" for number in range(8))
    (problem,) = collect_sums_problems(signed_sums(names))
    assert problem.message.endswith("and 3 more")
    assert len(problem.message) < 800
    (_, problem) = collect_sums_problems(signed_sums("".join(f"{number:064}  a b\n" for number in range(1))))
    assert "line 1 of" in problem.message
    (_, _, extra_fields) = collect_sums_problems(
        signed_sums("".join(f"{number:064} *f{number} b\n" for number in range(8)))
    )
    assert "lines 1, 2, 3, 4, 5, …" in extra_fields.message


def test_conclusion_has_key_id_on_default_registry() -> None:
    sums = signed_sums(address=WIDGET_ON_DEFAULT)
    assert sums.conclusion.key_id == "A" * 16
