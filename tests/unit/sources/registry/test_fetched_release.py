"""Building a source result from a release's fetched documents and packages."""

from pathlib import Path
from typing import Any

from builders.registry_cases import (
    DARWIN,
    DARWIN_FILE,
    DARWIN_H1,
    DARWIN_ZH,
    LINUX,
    LINUX_FILE,
    LINUX_H1,
    LINUX_ZH,
    SUMS,
    VERSION,
    WIDGET,
    archive_facts,
    key_evaluation,
    package_response,
    signed_sums,
    unsigned_sums,
)

from lockwarden.core.authentication.evidence.observations import ReportedByRegistry
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceKind, SourceRef, SourceResult
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.sources.cache.local_packages import StoredPackage
from lockwarden.core.sources.package_task import PackageEvidence
from lockwarden.core.sources.protocols.registry_documents import MAX_PLATFORMS, PackageClaim, UnsignedPackages
from lockwarden.core.sources.registry.fetched_release import FetchedRelease
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import ArchiveError, BadAnswerError, NoAnswerError, NotThereError, Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

BOTH = frozenset({LINUX, DARWIN})
WINDOWS = Platform("windows", "amd64")
ONLY_LINUX = f"{LINUX_ZH.value}  {LINUX_FILE}\n"
ONLY_DARWIN = f"{DARWIN_ZH.value}  {DARWIN_FILE}\n"
DOWN = NoAnswerError("it is down", stage=Stage.METADATA, code=ProblemCode.HTTP_STATUS, hint="try later")
ABSENT = NotThereError("there is none", stage=Stage.METADATA)


def make_release(**overrides: Any) -> FetchedRelease:
    values: dict[str, Any] = {
        "ref": SourceRef(id="direct", kind=SourceKind.DIRECT, location="origin registries"),
        "address": WIDGET,
        "version": VERSION,
        "settings": ClientSettings(),
        "announced": BOTH,
    }
    return FetchedRelease(**(values | overrides))


def downloaded(zh: Hash = LINUX_ZH, error: ArchiveError | None = None) -> PackageEvidence:
    facts = archive_facts() if error is None else None
    package = StoredPackage(zh=zh, size=7, path=Path("package.zip"), facts=facts, archive_error=error)
    return PackageEvidence(package=package, location="https://example.test/package.zip")


def test_checksums_covering_all_platforms_are_complete() -> None:
    release = make_release(responses={LINUX: package_response()}, checksums={LINUX: signed_sums()})
    assert release.coverage.is_complete
    assert release.build_result().lists[0].complete


def test_per_platform_checksums_are_combined() -> None:
    half = make_release(responses={LINUX: package_response()}, checksums={LINUX: signed_sums(ONLY_LINUX)})
    assert half.coverage.uncovered == {DARWIN}
    assert not half.build_result().lists[0].complete
    whole = make_release(
        responses={LINUX: package_response(), DARWIN: package_response(DARWIN)},
        checksums={LINUX: signed_sums(ONLY_LINUX), DARWIN: signed_sums(ONLY_DARWIN)},
    )
    assert whole.build_result().lists[0].complete
    assert len(whole.build_result().lists[0].documents) == 2


def test_unavailable_announced_platform_is_not_covered() -> None:
    """A registry returns 404 for a forbidden package, and each platform may have its own checksum file."""
    lists = {LINUX: signed_sums(ONLY_LINUX)}
    for error in (ABSENT, DOWN):
        release = make_release(responses={LINUX: package_response(), DARWIN: error}, checksums=lists)
        assert not release.coverage.is_complete
        assert not release.coverage.absent


def test_unlisted_platform_with_404_is_absent() -> None:
    responses = {LINUX: package_response(), WINDOWS: ABSENT, DARWIN: ABSENT}
    shared = make_release(announced=BOTH | {WINDOWS}, responses=responses, checksums={LINUX: signed_sums()})
    assert shared.coverage.is_complete
    assert shared.build_result().absent == {WINDOWS}
    linux_only = make_release(
        announced=frozenset({LINUX}), responses=responses, checksums={LINUX: signed_sums(ONLY_LINUX)}
    )
    assert linux_only.coverage.is_complete
    assert linux_only.coverage.absent == {WINDOWS, DARWIN}


def test_custom_filename_covers_platform() -> None:
    release = make_release(
        announced=frozenset({LINUX}),
        responses={LINUX: package_response(filename="widget.zip")},
        checksums={LINUX: signed_sums(f"{LINUX_ZH.value}  widget.zip\n")},
    )
    assert release.coverage.is_complete


def test_badly_signed_checksums_add_no_coverage() -> None:
    bad = signed_sums(SUMS, key_evaluation(SignatureState.BAD))
    release = make_release(
        responses={LINUX: package_response(), DARWIN: package_response(DARWIN)},
        checksums={LINUX: signed_sums(ONLY_LINUX), DARWIN: bad},
    )
    assert not release.coverage.is_complete
    assert release.build_result().lists[0].hashes == {LINUX_ZH}


def test_unsigned_checksums_are_ignored_if_others_are_signed() -> None:
    release = make_release(
        responses={LINUX: package_response(), DARWIN: package_response(DARWIN)},
        checksums={LINUX: signed_sums(ONLY_LINUX), DARWIN: unsigned_sums(ONLY_DARWIN)},
        downloads={DARWIN: downloaded(DARWIN_ZH)},
        checked={DARWIN: None},
    )
    result = release.build_result()
    assert result.lists[0].complete
    assert result.lists[0].authenticated
    assert result.lists[0].hashes == {LINUX_ZH}
    assert not any(observation.vouches for hash_, observation in result.observations if hash_ != LINUX_ZH)
    assert "sums-unsigned-beside-signed" in {problem.code for problem in result.problems}
    assert "unsigned" in result.packages[0].detail


def test_platforms_are_union_of_all_documents() -> None:
    plan9 = Platform("plan9", "386")
    claims = UnsignedPackages(claims=(PackageClaim(platform=plan9, hashes=(), size=1),))
    release = make_release(
        announced=frozenset({LINUX}),
        responses={LINUX: package_response(packages=claims)},
        checksums={LINUX: signed_sums()},
    )
    assert release.coverage.platforms == frozenset({LINUX, DARWIN, plan9})
    unannounced = make_release(announced=None, responses={LINUX: package_response()}, checksums={LINUX: signed_sums()})
    assert unannounced.coverage.platforms == BOTH
    assert unannounced.coverage.is_complete
    assert make_release(
        announced=None, responses={LINUX: package_response(packages=claims)}
    ).coverage.platforms == frozenset({plan9})


def test_checksums_over_platform_limit_add_no_platforms() -> None:
    text = "".join(
        f"{number:064}  terraform-provider-widget_1.0.0_linux_a{number}.zip\n" for number in range(MAX_PLATFORMS)
    )
    release = make_release(responses={LINUX: package_response()}, checksums={LINUX: signed_sums(text)})
    assert release.coverage.platforms == BOTH


def test_single_platform_checksums_are_incomplete_without_platform_list() -> None:
    """Some registries publish one checksum file per platform."""
    release = make_release(
        announced=None, responses={LINUX: package_response()}, checksums={LINUX: signed_sums(ONLY_LINUX)}
    )
    assert release.coverage.platforms is None
    assert not release.coverage.is_complete
    named = f"{LINUX_ZH.value}  widget.zip\n"
    none = make_release(
        announced=None,
        responses={LINUX: package_response(filename="widget.zip")},
        checksums={LINUX: signed_sums(named)},
    )
    assert none.coverage.platforms is None
    assert not none.coverage.is_complete


class TestUnsignedClaims:
    """A fabricated platform in `packages`, with different responses from its download endpoint."""

    PLAN9 = Platform("plan9", "amd64")
    PLANTED = Hash(f"zh:{'e' * 64}")

    def release(self, plan9_response: Any = None, checksums: Any = None) -> FetchedRelease:
        claims = [
            PackageClaim(platform=platform, hashes=(zh,), size=7)
            for platform, zh in ((LINUX, LINUX_ZH), (DARWIN, DARWIN_ZH), (self.PLAN9, self.PLANTED))
        ]
        response = package_response(packages=UnsignedPackages(claims=tuple(claims)))
        return make_release(
            responses={LINUX: response} | ({} if plan9_response is None else {self.PLAN9: plan9_response}),
            checksums={LINUX: signed_sums()} | ({} if checksums is None else {self.PLAN9: checksums}),
        )

    def refusals(self, release: FetchedRelease) -> list[str]:
        return [
            observation.refused for hash_, observation in release.build_result().observations if hash_ == self.PLANTED
        ]

    def test_unresolved_platform_leaves_checksums_incomplete(self) -> None:
        for pending in (
            self.release(),
            self.release(DOWN),
            self.release(package_response(self.PLAN9), DOWN),
            self.release(package_response(self.PLAN9, os="linux")),
        ):
            assert pending.coverage.unresolved == {self.PLAN9}
            assert not pending.coverage.is_complete
            (rejection,) = self.refusals(pending)
            assert "could read" in rejection

    def test_resolved_platform_contradicts_claim(self) -> None:
        for resolved in (
            self.release(ABSENT),
            self.release(package_response(self.PLAN9, filename="plan9.zip"), signed_sums()),
            self.release(package_response(self.PLAN9), unsigned_sums(f"{'e' * 64}  plan9.zip\n")),
        ):
            assert resolved.coverage.is_complete
            assert any(term in self.refusals(resolved)[0] for term in ("does not list", "unsigned"))
            assert all(self.refusals(resolved))
            assert "reported-hashes-contradict-sums" in {problem.code for problem in resolved.build_result().problems}

    def test_unusable_platform_checksums_leave_release_incomplete(self) -> None:
        bad = signed_sums(f"{'e' * 64}  plan9.zip\n", key_evaluation(SignatureState.BAD))
        release = self.release(package_response(self.PLAN9), bad)
        assert not release.coverage.is_complete
        assert not any(
            observation.vouches for hash_, observation in release.build_result().observations if hash_ == self.PLANTED
        )

    def test_claims_do_not_complete_single_platform_checksums(self) -> None:
        claims = UnsignedPackages(claims=(PackageClaim(platform=LINUX, hashes=(LINUX_ZH,), size=7),))
        release = make_release(
            announced=None,
            responses={LINUX: package_response(packages=claims)},
            checksums={LINUX: signed_sums(ONLY_LINUX)},
        )
        assert release.coverage.platforms == {LINUX}
        assert not release.coverage.is_complete


def test_response_for_other_release_is_rejected() -> None:
    claims = UnsignedPackages(claims=(PackageClaim(platform=LINUX, hashes=(LINUX_H1,), size=1),))
    mismatched = package_response(filename="terraform-provider-widget_1.0.1_linux_amd64.zip", packages=claims)
    result = make_release(responses={LINUX: mismatched}, checked={LINUX: None}).build_result()
    assert result.observations == ()
    assert result.packages[0].outcome is Outcome.NO_ANSWER
    assert "widget 1.0.1" in result.packages[0].detail
    (problem,) = result.problems
    assert (problem.code, problem.severity) == ("answer-for-other-release", Severity.ERROR)
    assert "widget 1.0.0 for linux_amd64" in problem.message
    assert not mismatched.usable


def test_response_with_other_platforms_file_is_rejected() -> None:
    name = "terraform-provider-widget_1.0.0_darwin_arm64.zip"
    release = make_release(
        responses={LINUX: package_response(filename=name)}, checked={LINUX: None}, checksums={DARWIN: signed_sums()}
    )
    assert "darwin_arm64" in release.describe_package(LINUX).detail
    assert not release.coverage.matching_responses


def test_response_for_other_platform_is_rejected() -> None:
    claims = UnsignedPackages(claims=(PackageClaim(platform=LINUX, hashes=(LINUX_H1,), size=1),))
    release = make_release(responses={LINUX: package_response(os="plan9", packages=claims)}, checked={LINUX: None})
    result = release.build_result()
    assert result.observations == ()
    assert result.packages[0].outcome is Outcome.NO_ANSWER
    assert "instead of linux_amd64" in result.packages[0].client_refusal
    assert {problem.code for problem in result.problems} == {"answer-for-other-platform"}


def test_reported_hashes_are_untrusted_without_checksums() -> None:
    claims = UnsignedPackages(claims=(PackageClaim(platform=DARWIN, hashes=(DARWIN_H1,), size=1),))
    release = make_release(
        responses={LINUX: package_response(), DARWIN: package_response(DARWIN, packages=claims)},
        checksums={LINUX: signed_sums(ONLY_LINUX), DARWIN: DOWN},
    )
    reports = [observation for hash_, observation in release.build_result().observations if hash_ == DARWIN_H1]
    (report,) = reports
    assert isinstance(report, ReportedByRegistry)
    assert not report.vouches
    assert "not be checked" in report.refused


def test_downloaded_package_has_both_hashes() -> None:
    release = make_release(
        responses={LINUX: package_response()},
        checksums={LINUX: signed_sums()},
        downloads={LINUX: downloaded()},
        checked={LINUX: None},
    )
    result = release.build_result()
    assert result.packages[0].hashes == {LINUX_ZH, LINUX_H1}
    assert not result.packages[0].client_refusal
    assert not result.problems


def test_invalid_archive_reports_reason() -> None:
    release = make_release(
        responses={LINUX: package_response()},
        checksums={LINUX: signed_sums()},
        downloads={LINUX: downloaded(error=ArchiveError("it is a web page", code=ArchiveFault.HTML))},
        checked={LINUX: None},
    )
    assert "it is a web page" in release.build_result().packages[0].client_refusal


def test_package_reports_first_failure() -> None:
    later = BadAnswerError("another", stage=Stage.SUMS, code=ProblemCode.NO_ANSWER)
    checked = dict.fromkeys((LINUX, DARWIN))
    release = make_release(
        responses={LINUX: DOWN, DARWIN: package_response(DARWIN)},
        checksums={DARWIN: signed_sums()},
        downloads={DARWIN: later},
        checked=checked,
    )
    result = release.build_result()
    assert [(package.outcome, package.detail) for package in result.packages] == [
        (Outcome.NO_ANSWER, "it is down"),
        (Outcome.NO_ANSWER, "another"),
    ]
    assert [package.client_refusal for package in result.packages] == ["", "another"]
    assert [(problem.code, problem.hint, problem.severity) for problem in result.problems] == [
        ("http-status", "try later", Severity.WARNING),
        ("no-answer", "", Severity.WARNING),
    ]


def test_missing_package_is_not_found() -> None:
    (package,) = make_release(responses={LINUX: ABSENT}, checked={LINUX: None}).build_result().packages
    assert (package.outcome, package.detail) == (Outcome.NOT_THERE, "there is none")


def test_absent_platform_is_not_a_release_failure() -> None:
    assert make_release(responses={LINUX: ABSENT}).first_failure is None
    assert make_release(responses={LINUX: ABSENT, DARWIN: DOWN}).first_failure is DOWN
    assert make_release(responses={LINUX: package_response()}, checksums={LINUX: DOWN}).first_failure is DOWN
    missing_list = NotThereError("no list", stage=Stage.SUMS)
    assert (
        make_release(responses={LINUX: package_response()}, checksums={LINUX: missing_list}).first_failure
        is missing_list
    )


def test_release_rejection_takes_precedence() -> None:
    release = make_release(
        rejection="the list of versions is odd",
        responses={LINUX: package_response()},
        checksums={LINUX: signed_sums()},
        downloads={LINUX: downloaded()},
        checked={LINUX: None},
    )
    assert release.build_result().packages[0].client_refusal == "the list of versions is odd"


def test_shared_document_is_reported_once() -> None:
    listed = signed_sums(f"{SUMS}\n")
    release = make_release(
        responses={LINUX: package_response(), DARWIN: package_response(DARWIN)},
        checksums={LINUX: listed, DARWIN: signed_sums(f"{SUMS}\n")},
    )
    result = release.build_result()
    assert len(result.signatures) == 1
    assert len(result.keys) == 1
    assert [problem.code for problem in result.problems] == ["sums-empty-line"]
    assert len(result.observations) == 4


def test_result_is_independent_of_response_order() -> None:
    responses: dict[Platform, Any] = {LINUX: package_response(), DARWIN: package_response(DARWIN), WINDOWS: DOWN}
    lists: dict[Platform, Any] = {LINUX: signed_sums(ONLY_LINUX), DARWIN: signed_sums(ONLY_DARWIN)}
    downloads = {LINUX: downloaded(), DARWIN: downloaded(DARWIN_ZH)}

    def build(order: list[Platform]) -> SourceResult:
        return make_release(
            responses={platform: responses[platform] for platform in order},
            checksums={platform: lists[platform] for platform in order if platform in lists},
            downloads={platform: downloads[platform] for platform in order if platform in downloads},
            checked=dict.fromkeys(order),
        ).build_result()

    assert build([LINUX, DARWIN, WINDOWS]) == build([WINDOWS, DARWIN, LINUX]) == build([DARWIN, WINDOWS, LINUX])
