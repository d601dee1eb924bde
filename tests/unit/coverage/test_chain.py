"""Predicting `init` across several installation methods.

`init` queries every method for versions, then installs from the first one that has the package.
"""

from __future__ import annotations

from builders.audits import DARWIN, FOLDER, LINUX, MIRROR, ORIGIN, answer, audit, h1, origin_with, package, zh
from builders.coverage import OCI, archive
from builders.run_results import locked
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.coverage.chain import ChainVerdict, evaluate_install_chain
from lockwarden.core.coverage.matrix import CoverageMatrix
from lockwarden.core.coverage.outcomes import Installability
from lockwarden.core.evidence.source_answers import Outcome, Problem, SourceRef, SourceResult, Unlisted
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

LOCKED = tuple(make(str(platform)) for platform in (LINUX, DARWIN) for make in (zh, h1))
DIRECT = origin_with(LINUX, DARWIN)
OURS = Problem(code=ProblemCode.REDIRECT_REFUSED, severity=Severity.WARNING, message="it led to plain http")
FAILS, OPEN, WORKS = Installability.FAILS, Installability.OPEN, Installability.WORKS


def has(source: SourceRef) -> SourceResult:
    return answer(source, packages=[archive(str(LINUX))], platforms=[LINUX])


def silent(source: SourceRef, stage: Stage, *problems: Problem) -> SourceResult:
    result = answer(source, outcome=Outcome.NO_ANSWER, detail="it answered 500", platforms=None)
    return replace(result, ended_at=stage, problems=problems)


def lacks(source: SourceRef, *, stage: Stage | None = None, unlisted: Unlisted | None = None) -> SourceResult:
    result = answer(source, outcome=Outcome.NOT_THERE, detail="not there", platforms=None)
    return replace(result, ended_at=stage, unlisted=unlisted)


def chain(*said: SourceResult, client: Client = Client.OPENTOFU) -> ChainVerdict:
    chained = replace(audit(*said), chain=tuple(result.source.id for result in said))
    (verdict,) = evaluate_install_chain(
        locked(*LOCKED), chained, settings=ClientSettings(client=client), platforms=[LINUX]
    )
    return verdict


def test_sources_that_were_named_one_by_one_are_no_chain() -> None:
    assert (
        evaluate_install_chain(
            locked(*LOCKED), audit(has(MIRROR), DIRECT), settings=ClientSettings(), platforms=[LINUX]
        )
        == ()
    )


@table(
    ("results", "expected", "source", "message"),
    [
        ((has(MIRROR), DIRECT), WORKS, "mirror", "would use mirror"),
        ((has(MIRROR), silent(ORIGIN, Stage.VERSIONS)), FAILS, "direct", "version list from registry.example.test"),
        ((has(MIRROR), lacks(ORIGIN, stage=Stage.DISCOVERY)), FAILS, "direct", "not there"),
        ((has(MIRROR), replace(DIRECT, problems=(replace(OURS, code="versions-invalid"),))), FAILS, "direct", "plain"),
        ((has(MIRROR), lacks(ORIGIN, stage=Stage.VERSIONS)), WORKS, "mirror", "would use"),
        ((has(MIRROR), silent(ORIGIN, Stage.SUMS)), WORKS, "mirror", "would use"),
        (
            (silent(ORIGIN, Stage.SUMS), has(MIRROR)),
            FAILS,
            "direct",
            "registry.example.test (SHA256SUMS): it answered 500",
        ),
        # The failure affects only other platforms, which `init` does not request.
        (
            (replace(silent(ORIGIN, Stage.SUMS), packages=(package(LINUX, outcome=Outcome.NOT_THERE),)), has(MIRROR)),
            WORKS,
            "mirror",
            "would use",
        ),
        ((has(MIRROR), silent(ORIGIN, Stage.VERSIONS, OURS)), OPEN, "direct", "could not be checked"),
        ((silent(ORIGIN, Stage.SUMS, OURS), has(MIRROR)), OPEN, "direct", "could not be checked"),
        (
            (has(MIRROR), answer(ORIGIN, outcome=Outcome.NOT_ASKED, platforms=None)),
            OPEN,
            "direct",
            "no usable response",
        ),
        (
            (answer(ORIGIN, outcome=Outcome.NOT_ASKED, platforms=None), has(MIRROR)),
            OPEN,
            "direct",
            "could not be checked",
        ),
        (
            (lacks(FOLDER), answer(ORIGIN, outcome=Outcome.NOT_ASKED, platforms=None)),
            OPEN,
            "direct",
            "could not be checked",
        ),
        (
            (silent(ORIGIN, Stage.SUMS), answer(MIRROR, outcome=Outcome.NOT_ASKED, platforms=None)),
            FAILS,
            "direct",
            "registry.example.test (SHA256SUMS): it answered 500",
        ),
        (
            (
                answer(FOLDER, platforms=[DARWIN]),
                answer(MIRROR, outcome=Outcome.NOT_ASKED, platforms=None),
            ),
            OPEN,
            "mirror",
            "could not be checked",
        ),
        ((silent(FOLDER, Stage.FOLDER), DIRECT), FAILS, "folder", "version list from folder"),
        ((lacks(FOLDER), DIRECT), WORKS, "direct", "would use"),
        ((answer(FOLDER, platforms=[DARWIN]), DIRECT), WORKS, "direct", "would use"),
        (
            (answer(FOLDER, platforms=[DARWIN]), answer(MIRROR, platforms=[DARWIN])),
            FAILS,
            "",
            "for this platform",
        ),
        ((lacks(FOLDER), lacks(MIRROR)), FAILS, "", "1.2.3; not there; not there"),
        ((lacks(MIRROR, unlisted=Unlisted(failure="404")), DIRECT), FAILS, "mirror", "404"),
        (
            (lacks(MIRROR, unlisted=Unlisted(platforms=frozenset({DARWIN}))), DIRECT),
            WORKS,
            "direct",
            "would use",
        ),
        ((lacks(MIRROR, unlisted=Unlisted(platforms=frozenset({LINUX}))), DIRECT), OPEN, "mirror", "did not check"),
        ((lacks(MIRROR), DIRECT), OPEN, "mirror", "did not check"),
        ((lacks(ORIGIN), has(MIRROR)), OPEN, "direct", "did not check"),
        ((lacks(OCI, stage=Stage.VERSIONS), DIRECT), FAILS, "oci", "has no tag for version 1.2.3"),
        ((silent(OCI, Stage.VERSIONS), DIRECT), FAILS, "oci", "version list from oci"),
        ((silent(OCI, Stage.INDEX), DIRECT), FAILS, "oci", "oci (mirror index)"),
        ((DIRECT, silent(OCI, Stage.INDEX)), WORKS, "direct", "would use"),
        ((DIRECT, lacks(OCI, stage=Stage.VERSIONS)), WORKS, "direct", "would use"),
        ((answer(OCI, platforms=[DARWIN]), DIRECT), WORKS, "direct", "would use"),
        (
            (answer(MIRROR, packages=[package(LINUX, outcome=Outcome.NO_ANSWER, detail="503")]), DIRECT),
            FAILS,
            "mirror",
            "package from mirror: 503",
        ),
        (
            (answer(MIRROR, packages=[archive("other")], platforms=[LINUX]), DIRECT),
            FAILS,
            "mirror",
            "archive differs",
        ),
    ],
)
def test_deciding_installation_method(
    results: tuple[SourceResult, ...], expected: Installability, source: str, message: str
) -> None:
    verdict = chain(*results)
    assert (verdict.installability, verdict.source) == (expected, source), verdict
    assert message in verdict.reason
    assert bool(verdict.hint) is (expected is not WORKS)


def test_terraform_drops_an_oci_mirror_and_goes_on_with_the_others() -> None:
    assert chain(silent(OCI, Stage.VERSIONS), DIRECT, client=Client.TERRAFORM).installability is WORKS


def test_matrix_summarizes_the_chain() -> None:
    results = (has(MIRROR), silent(ORIGIN, Stage.VERSIONS))
    chained = replace(audit(*results), chain=("mirror", "direct"))
    table = CoverageMatrix.from_audit(locked(*LOCKED), chained, settings=ClientSettings(), platforms=[LINUX])
    assert table.worst is FAILS
    assert "linux_amd64" in table.summary
    assert "version list from registry.example.test" in table.summary
