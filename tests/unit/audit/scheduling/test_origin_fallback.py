"""An implied origin registry in an audit that stalls or is still running."""

import asyncio

import pytest
from builders.audits import ADDRESS, DARWIN, LINUX, MIRROR, ORIGIN, VERSION, h1, zh
from builders.sources import ScriptedSource
from builders.tables import table
from fakes.simulated_loop import SimulatedLoop
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.scheduling.origin_fallback import find_busy_host, judge_packages
from lockwarden.core.audit.scheduling.scheduler import AuditPlan, run_audit
from lockwarden.core.authentication.evidence.busy_hosts import find_busy_cause
from lockwarden.core.authentication.evidence.events import ProviderPartlyAudited
from lockwarden.core.authentication.evidence.left_out_origin import LeftOutOrigin
from lockwarden.core.authentication.evidence.observations import Document
from lockwarden.core.authentication.evidence.source_answers import (
    Audit,
    HashList,
    Outcome,
    PackageFacts,
    SourceKind,
    SourceResult,
)
from lockwarden.core.system.budget import AuditLimits
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.problem import Problem

PUBLISHED = {LINUX: "linux", DARWIN: "darwin"}


def build_origin(source_type=ScriptedSource, *, complete=True, **options):
    hashes = frozenset(map(zh, PUBLISHED.values()))
    checksums = HashList(scheme="zh", documents=(), hashes=hashes, complete=complete, authenticated=True)
    return source_type(ORIGIN, PUBLISHED, lists=(checksums,), **options)


def run(mirror, origin, *others, report=lambda _: None):
    sources = (mirror, *others, origin)
    release = ReleasePlan(
        address=ADDRESS,
        version=VERSION,
        locked=frozenset(map(h1, mirror.seeds.values())),
        chain=tuple(source.ref.id for source in sources[:-1]),
    )
    plan = AuditPlan(
        releases=(release,),
        sources=sources,
        platforms=PlatformChoice(requested=frozenset({LINUX}), explain=True),
        limits=AuditLimits(seconds=60),
        implied_origin=ORIGIN.id,
    )
    with asyncio.Runner(loop_factory=SimulatedLoop) as runner:
        return runner.run(run_audit(plan, report))[0]


@table(
    ("cause", "location", "has_checksums", "is_busy"),
    [
        ({"host": "files.test", "status": 503}, "", False, False),
        ({"host": "files.test", "status": 429}, "", False, True),
        ({"host": "files.test", "status": 403, "is_rate_limit": True}, "", False, True),
        ({"host": "files.test", "status": 503, "stage": Stage.SIGNATURE}, "", False, True),
        ({"host": ADDRESS.hostname.ascii, "status": 500}, "", False, True),
        ({"host": "files.test", "status": 503}, "", True, True),
        ({"host": "files.test", "status": 403}, "", True, False),
        ({"host": "files.test"}, "", True, False),
        ({"host": "redirected.test", "status": 503}, "https://files.test/a.zip", True, True),
        ({"host": "zips.test", "status": 503}, "https://zips.test/a.zip", True, False),
    ],
)
def test_server_error_shows_a_busy_host_only_after_a_real_response(cause, location, has_checksums, is_busy):
    document = Document(name="SHA256SUMS", url="https://files.test/SHA256SUMS", sha256="0" * 64)
    checksums = HashList(scheme="zh", documents=(document,), hashes=frozenset(), complete=True, authenticated=True)
    failure = Cause(code=ProblemCode.HTTP_STATUS, **cause)
    package = PackageFacts(platform=LINUX, outcome=Outcome.NO_ANSWER, location=location, cause=failure)
    lists = (checksums,) if has_checksums else ()
    origin = SourceResult(source=ORIGIN, outcome=Outcome.ANSWERED, packages=(package,), lists=lists)

    found = find_busy_host(Audit(address=ADDRESS, version=VERSION, source_answers=(origin,)))

    assert found == (failure if is_busy else None)


@table(
    ("cause", "is_busy"),
    [
        ({"host": "files.test"}, True),
        ({"host": "assets.test", "redirected_from": "files.test"}, True),
        ({"host": "blocked.test"}, False),
    ],
)
def test_real_response_may_be_for_another_release(cause, is_busy):
    document = Document(name="SHA256SUMS", url="https://files.test/SHA256SUMS", sha256="0" * 64)
    checksums = HashList(scheme="zh", documents=(document,), hashes=frozenset(), complete=True, authenticated=True)
    origin = SourceResult(source=ORIGIN, outcome=Outcome.ANSWERED, lists=(checksums,))
    other = Audit(address=ADDRESS, version=VERSION, source_answers=(origin,))
    failure = Cause(code=ProblemCode.HTTP_STATUS, status=503, **cause)
    audit = Audit(address=ADDRESS, version=VERSION, source_answers=(), checksums_error=failure)

    assert find_busy_cause(audit, [audit]) is None
    assert find_busy_cause(audit, [other]) == (failure if is_busy else None)


class NeverOpens(ScriptedSource):
    async def open(self, *_, **__):
        await asyncio.Event().wait()


@pytest.mark.parametrize("stalls_at", ["metadata", "package"])
def test_origin_that_uses_up_the_time_leaves_the_mirror_its_own(stalls_at):
    origin = build_origin(NeverOpens) if stalls_at == "metadata" else build_origin(stall=asyncio.Event())

    audit = run(ScriptedSource(MIRROR, PUBLISHED), origin)

    (mirrored,) = audit.source_answers
    assert {package.platform for package in mirrored.packages if package.h1s} == {LINUX, DARWIN}
    assert (audit.left_out_origin, audit.problems, audit.chain) == (LeftOutOrigin.REQUEST_FAILED, (), ())


def test_stalled_mirror_still_times_out():
    audit = run(ScriptedSource(MIRROR, PUBLISHED, stall=asyncio.Event()), build_origin())
    assert [problem.code for problem in audit.problems] == ["audit-out-of-time"]


def test_timeout_does_not_hide_other_files_that_were_already_found():
    origin = build_origin()

    def stall_after_the_first_package(_):
        if origin.checked and origin.stall is None:
            origin.stall = asyncio.Event()

    audit = run(ScriptedSource(MIRROR, PUBLISHED | {LINUX: "own"}), origin, report=stall_after_the_first_package)

    assert audit.has_implied_origin
    assert [problem.code for problem in audit.problems] == ["audit-out-of-time"]


def test_incomplete_checksums_leave_the_order_of_two_mirrors():
    second = ScriptedSource(replace(MIRROR, id="second"), PUBLISHED)
    audit = run(ScriptedSource(MIRROR, PUBLISHED), build_origin(complete=False), second)
    assert (audit.left_out_origin, audit.chain) == (LeftOutOrigin.UNSOUND, (MIRROR.id, "second"))


def test_progress_shows_no_mismatch_before_the_files_are_compared():
    events = []
    run(ScriptedSource(MIRROR, {LINUX: "own"}), build_origin(), report=events.append)

    partial = [event.audit for event in events if isinstance(event, ProviderPartlyAudited)]
    after_download = [audit for audit in partial if audit.source_answers[0].package(LINUX).h1s]
    assert after_download[0].origin is None
    assert after_download[-1].origin.package(LINUX).h1s == {h1("linux")}


@pytest.mark.parametrize(
    ("code", "severity", "has_cause", "expected"),
    [
        (ProblemCode.SIGNING_KEY_EXPIRED, Severity.WARNING, True, None),
        (ProblemCode.TOO_MANY_SIGNERS, Severity.WARNING, False, None),
        (ProblemCode.SIGNING_KEY_EXPIRED, Severity.ERROR, True, LeftOutOrigin.UNSOUND),
        (ProblemCode.TIMEOUT, Severity.WARNING, True, LeftOutOrigin.REQUEST_FAILED),
    ],
)
@pytest.mark.parametrize("build", ["linux", "own"])
def test_registrys_own_fault_neither_fails_the_mirror_nor_hides_its_build(code, severity, has_cause, expected, build):
    audit = run(ScriptedSource(MIRROR, {LINUX: build}), build_origin())
    mirrored, origin = audit.source_answers
    problem = Problem(code=code, severity=severity, message="", cause=Cause(code=code) if has_cause else None)
    audit = replace(audit, source_answers=(mirrored, replace(origin, problems=(problem,))))
    assert judge_packages(audit, {LINUX}, (), ()) is (None if build == "own" else expected)


@pytest.mark.parametrize(
    ("kind", "locked", "expected"),
    [
        (SourceKind.NETWORK_MIRROR, {h1("own"), zh("own")}, LeftOutOrigin.OWN_ARCHIVE),
        (SourceKind.NETWORK_MIRROR, {h1("own"), zh("linux"), zh("darwin")}, None),
        (SourceKind.OCI_MIRROR, {h1("own"), zh("own")}, None),
    ],
)
def test_origin_stays_beside_an_approved_build_unless_it_would_disown_its_zh(kind, locked, expected):
    audit = run(ScriptedSource(replace(MIRROR, kind=kind), {LINUX: "own", DARWIN: "darwin"}), build_origin())
    assert judge_packages(audit, {LINUX}, {h1("own")}, locked) is expected


@pytest.mark.parametrize(("served", "differs"), [("linux", True), ("damaged", False)])
def test_only_a_package_in_the_checksums_shows_what_is_published(served, differs):
    origin = build_origin()
    origin.seeds = {LINUX: served}
    audit = run(ScriptedSource(MIRROR, {LINUX: "own"}), origin)
    assert audit.has_implied_origin is differs
