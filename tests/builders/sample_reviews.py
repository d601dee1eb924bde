"""Sample reviews shared by the tests of all report formats."""

from fakes.hostile import EVERYTHING, hostile
from msgspec.structs import replace

from builders.audits import ADDRESS, DARWIN, LINUX, ORIGIN, audit, h1, make_source_result, origin_with, package, zh
from builders.reading import parse
from builders.review_contexts import approval, make_review_context, side
from builders.run_results import KEY, SIGNATURE, locked, make_run_result, review_entries
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

GADGET = ProviderAddress.parse("registry.example.test/acme/gadget")
GOOD_HASHES = (zh("linux_amd64"), h1("linux_amd64"))
"""The hashes of the only package in `origin_with(LINUX)`."""
UNKNOWN_H1 = h1("nobody made this")
ATTACKS = (
    "@everyone",
    "#123",
    "GH-123",
    "owner/name#7",
    "1234567890abcdef1234567890abcdef12345678",
    "deadbeef",
    "https://evil.example.test/",
    "www.evil.example.test",
    "someone@evil.example.test",
    "[text](https://evil.example.test)",
    "![image](https://evil.example.test/pixel.png)",
    "<img src=x onerror=alert(1)>",
    "</details><script>alert(1)</script>",
    "<!-- hidden -->",
    "a | b | c",
    "`code`",
    "``` fence",
    "**bold** _so_ ~~gone~~",
    "$x$ :tada: &amp; &#64;",
    "- item",
    "1. item",
    "# heading",
    "--- ===",
    "\\",
    "\\\\](https://evil.example.test/)",
    "[a](b)",
    "##vso[task.setvariable variable=x]y ##[error]no ##teamcity[message text='x']",
    ":: ::error::no",
    "{0} {{1}}",
    "]]></failure><testcase/>",
    "line\nbreak\r\n\x00\x1b[31m\x7f\u202e\u2028\ufffe\ud800",
)
ATTACK = " ".join(ATTACKS)


def origin() -> SourceResult:
    """An origin with one signed package and its signing key."""
    return replace(origin_with(LINUX), keys=(KEY,), signatures=(SIGNATURE,))


def clean_review(context: ReviewContext = EMPTY_CONTEXT) -> Review:
    """A review with no findings."""
    return review_entries([locked(*GOOD_HASHES)], audit(origin()), standards=context)


def swapped(line: int = 1) -> Review:
    """One provider has a replaced `h1` at the same version, and a second provider passes."""
    before = side(locked(*GOOD_HASHES), locked(*GOOD_HASHES, address=GADGET))
    entries = [locked(*GOOD_HASHES, address=GADGET, line=line + 20), locked(GOOD_HASHES[0], UNKNOWN_H1, line=line)]
    return review_entries(
        entries,
        audit(origin(), address=GADGET),
        audit(origin()),
        standards=make_review_context(before),
        path="a b/.terraform.lock.hcl",
    )


def unreachable_review() -> Review:
    """The origin did not respond, so every hash is unchecked."""
    down = make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="connection refused", platforms=None)
    return review_entries([locked(*GOOD_HASHES)], audit(down))


def partial_review() -> Review:
    """Every locked hash is confirmed, but another requested package failed to download."""
    result = origin_with(LINUX)
    missing = package(DARWIN, outcome=Outcome.NO_ANSWER, detail="status 503")
    return review_entries([locked(*GOOD_HASHES)], audit(replace(result, packages=(*result.packages, missing))))


def unreadable(path: str = "broken/.terraform.lock.hcl") -> FileResult:
    """A lock file that cannot be read."""
    problem = Problem(
        code=ProblemCode.UNSUPPORTED_ARGUMENT, severity=Severity.ERROR, message="no such thing", hint="go", line=7
    )
    return FileResult(path=path, problems=(problem,))


def attacked(attack: str = ATTACK) -> RunResult:
    """A run with terminal, Markdown, XML, SARIF and CI log injections in every untrusted field."""
    world = hostile()
    review = Review.start(
        parse(world.data, path=f"{EVERYTHING}.hcl"),
        settings=ClientSettings(),
        platforms=[LINUX],
        context=make_review_context(
            side(name=attack, renamed_from=attack),
            problems=[
                Problem(
                    code=ProblemCode.APPROVALS_CHANGED,
                    severity=Severity.ERROR,
                    message=attack,
                    hint=attack,
                    source=attack,
                )
            ],
        ),
    )
    for provider_audit in world.audits:
        review = review.with_audit(provider_audit)
    problem = Problem(
        code=ProblemCode.REGISTRY_WARNING, severity=Severity.ERROR, message=attack, hint=attack, source=attack
    )
    with_problems = replace(origin(), problems=(problem, replace(problem, severity=Severity.NOTE)))
    unresponsive = make_source_result(
        replace(ORIGIN, id=attack), outcome=Outcome.NO_ANSWER, detail=f"{attack} {EVERYTHING}", platforms=None
    )
    other = review_entries([locked(UNKNOWN_H1)], audit(with_problems, unresponsive), path=attack)
    record = approval(UNKNOWN_H1, by=attack, reason=attack)
    accepted = review_entries(
        [locked(*GOOD_HASHES, UNKNOWN_H1)],
        audit(origin()),
        path=attack,
        standards=make_review_context(approvals=[record]),
    )
    broken = FileResult(
        path=attack,
        problems=(
            Problem(
                code=ProblemCode.LOCK_FILE_UNREADABLE, severity=Severity.ERROR, message=attack, hint=attack, line=1
            ),
        ),
    )
    return RunResult(
        sources=(ORIGIN,),
        files=(FileResult(path=review.lock_file.path, review=review), *make_run_result(other, accepted).files, broken),
    )


def widget_label(result: Review) -> str:
    """Return the default provider's address and version as reports show them."""
    return f"{ADDRESS} {result.get_provider(ADDRESS).entry.version}"
