"""Predicting `init` across several installation methods.

`init` queries every method for versions, then installs from the first one that has the package.
"""

from builders.audits import (
    DARWIN,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    audit,
    h1,
    make_source_result,
    origin_with,
    package,
    zh,
)
from builders.coverage import OCI, archive
from builders.run_results import locked
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceRef, SourceResult, Unlisted
from lockwarden.core.review.coverage.chain import ChainVerdict, evaluate_install_chain
from lockwarden.core.review.coverage.matrix import CoverageMatrix
from lockwarden.core.review.coverage.outcomes import Installability
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

LOCKED = tuple(make(str(platform)) for platform in (LINUX, DARWIN) for make in (zh, h1))
DIRECT = origin_with(LINUX, DARWIN)
BLOCKED_REDIRECT = Problem(code=ProblemCode.REDIRECT_REFUSED, severity=Severity.WARNING, message="it led to plain http")
FAILS, OPEN, WORKS = Installability.FAILS, Installability.OPEN, Installability.WORKS


def available(source: SourceRef) -> SourceResult:
    return make_source_result(source, packages=[archive(str(LINUX))], platforms=[LINUX])


def failing(source: SourceRef, stage: Stage, *problems: Problem) -> SourceResult:
    result = make_source_result(source, outcome=Outcome.NO_ANSWER, detail="it answered 500", platforms=None)
    return replace(result, ended_at=stage, problems=problems)


def missing(source: SourceRef, *, stage: Stage | None = None, unlisted: Unlisted | None = None) -> SourceResult:
    result = make_source_result(source, outcome=Outcome.NOT_THERE, detail="not there", platforms=None)
    return replace(result, ended_at=stage, unlisted=unlisted)


def evaluate_chain(*results: SourceResult, client: Client = Client.OPENTOFU) -> ChainVerdict:
    chained = replace(audit(*results), chain=tuple(result.source.id for result in results))
    (verdict,) = evaluate_install_chain(
        locked(*LOCKED), chained, settings=ClientSettings(client=client), platforms=[LINUX]
    )
    return verdict


def test_explicit_sources_do_not_form_a_chain() -> None:
    assert (
        evaluate_install_chain(
            locked(*LOCKED), audit(available(MIRROR), DIRECT), settings=ClientSettings(), platforms=[LINUX]
        )
        == ()
    )


@table(
    ("results", "expected", "source", "message"),
    [
        ((available(MIRROR), DIRECT), WORKS, "mirror", "would use mirror"),
        (
            (available(MIRROR), failing(ORIGIN, Stage.VERSIONS)),
            FAILS,
            "direct",
            "version list from registry.example.test",
        ),
        ((available(MIRROR), missing(ORIGIN, stage=Stage.DISCOVERY)), FAILS, "direct", "not there"),
        (
            (available(MIRROR), replace(DIRECT, problems=(replace(BLOCKED_REDIRECT, code="versions-invalid"),))),
            FAILS,
            "direct",
            "plain",
        ),
        ((available(MIRROR), missing(ORIGIN, stage=Stage.VERSIONS)), WORKS, "mirror", "would use"),
        ((available(MIRROR), failing(ORIGIN, Stage.SUMS)), WORKS, "mirror", "would use"),
        (
            (failing(ORIGIN, Stage.SUMS), available(MIRROR)),
            FAILS,
            "direct",
            "registry.example.test (SHA256SUMS): it answered 500",
        ),
        # The failure affects only other platforms, which `init` does not request.
        (
            (
                replace(failing(ORIGIN, Stage.SUMS), packages=(package(LINUX, outcome=Outcome.NOT_THERE),)),
                available(MIRROR),
            ),
            WORKS,
            "mirror",
            "would use",
        ),
        (
            (available(MIRROR), failing(ORIGIN, Stage.VERSIONS, BLOCKED_REDIRECT)),
            OPEN,
            "direct",
            "could not be checked",
        ),
        ((failing(ORIGIN, Stage.SUMS, BLOCKED_REDIRECT), available(MIRROR)), OPEN, "direct", "could not be checked"),
        (
            (available(MIRROR), make_source_result(ORIGIN, outcome=Outcome.NOT_ASKED, platforms=None)),
            OPEN,
            "direct",
            "no usable response",
        ),
        (
            (make_source_result(ORIGIN, outcome=Outcome.NOT_ASKED, platforms=None), available(MIRROR)),
            OPEN,
            "direct",
            "could not be checked",
        ),
        (
            (missing(FOLDER), make_source_result(ORIGIN, outcome=Outcome.NOT_ASKED, platforms=None)),
            OPEN,
            "direct",
            "could not be checked",
        ),
        (
            (failing(ORIGIN, Stage.SUMS), make_source_result(MIRROR, outcome=Outcome.NOT_ASKED, platforms=None)),
            FAILS,
            "direct",
            "registry.example.test (SHA256SUMS): it answered 500",
        ),
        (
            (
                make_source_result(FOLDER, platforms=[DARWIN]),
                make_source_result(MIRROR, outcome=Outcome.NOT_ASKED, platforms=None),
            ),
            OPEN,
            "mirror",
            "could not be checked",
        ),
        ((failing(FOLDER, Stage.FOLDER), DIRECT), FAILS, "folder", "version list from folder"),
        ((missing(FOLDER), DIRECT), WORKS, "direct", "would use"),
        ((make_source_result(FOLDER, platforms=[DARWIN]), DIRECT), WORKS, "direct", "would use"),
        (
            (make_source_result(FOLDER, platforms=[DARWIN]), make_source_result(MIRROR, platforms=[DARWIN])),
            FAILS,
            "",
            "for this platform",
        ),
        ((missing(FOLDER), missing(MIRROR)), FAILS, "", "1.2.3; not there; not there"),
        ((missing(MIRROR, unlisted=Unlisted(failure="404")), DIRECT), FAILS, "mirror", "404"),
        (
            (missing(MIRROR, unlisted=Unlisted(platforms=frozenset({DARWIN}))), DIRECT),
            WORKS,
            "direct",
            "would use",
        ),
        ((missing(MIRROR, unlisted=Unlisted(platforms=frozenset({LINUX}))), DIRECT), OPEN, "mirror", "did not check"),
        ((missing(MIRROR), DIRECT), OPEN, "mirror", "did not check"),
        ((missing(ORIGIN), available(MIRROR)), OPEN, "direct", "did not check"),
        ((missing(OCI, stage=Stage.VERSIONS), DIRECT), FAILS, "oci", "has no tag for version 1.2.3"),
        ((failing(OCI, Stage.VERSIONS), DIRECT), FAILS, "oci", "version list from oci"),
        ((failing(OCI, Stage.INDEX), DIRECT), FAILS, "oci", "oci (mirror index)"),
        ((DIRECT, failing(OCI, Stage.INDEX)), WORKS, "direct", "would use"),
        ((DIRECT, missing(OCI, stage=Stage.VERSIONS)), WORKS, "direct", "would use"),
        ((make_source_result(OCI, platforms=[DARWIN]), DIRECT), WORKS, "direct", "would use"),
        (
            (make_source_result(MIRROR, packages=[package(LINUX, outcome=Outcome.NO_ANSWER, detail="503")]), DIRECT),
            FAILS,
            "mirror",
            "package from mirror: 503",
        ),
        (
            (make_source_result(MIRROR, packages=[archive("other")], platforms=[LINUX]), DIRECT),
            FAILS,
            "mirror",
            "archive differs",
        ),
    ],
)
def test_deciding_installation_method(
    results: tuple[SourceResult, ...], expected: Installability, source: str, message: str
) -> None:
    verdict = evaluate_chain(*results)
    assert (verdict.installability, verdict.source) == (expected, source), verdict
    assert message in verdict.reason
    assert bool(verdict.hint) is (expected is not WORKS)


def test_terraform_skips_oci_mirror() -> None:
    assert evaluate_chain(failing(OCI, Stage.VERSIONS), DIRECT, client=Client.TERRAFORM).installability is WORKS


def test_matrix_summarizes_the_chain() -> None:
    results = (available(MIRROR), failing(ORIGIN, Stage.VERSIONS))
    chained = replace(audit(*results), chain=("mirror", "direct"))
    table = CoverageMatrix.from_audit(locked(*LOCKED), chained, settings=ClientSettings(), platforms=[LINUX])
    assert table.worst is FAILS
    assert "linux_amd64" in table.summary
    assert "version list from registry.example.test" in table.summary
