"""Verdicts after a "not found" response. Only a hashed package is evidence against an `h1`."""

from builders.audits import (
    ADDRESS,
    DARWIN,
    DEFAULT_HOST_ADDRESS,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    package,
    reported,
    zh,
    zh_list,
)
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Basis, ListShape
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Evaluation, Verdict, evaluate_locked_hash
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

UNKNOWN_H1 = h1("nobody made this")
CREDENTIALS = "add a credentials block"


def origin_with_404(*, absent: bool = False, listed: bool = True, all_missing: bool = False) -> SourceResult:
    """Build an origin result with a 404 for the macOS package, or for both packages."""
    origin = origin_with(*([] if all_missing else [LINUX]), listed_too=[DARWIN] if listed else [])
    missing = [LINUX, DARWIN] if all_missing else [DARWIN]
    packages = (
        *origin.packages,
        *(package(platform, outcome=Outcome.NOT_THERE, detail="404", hint=CREDENTIALS) for platform in missing),
    )
    return replace(
        origin,
        platforms=frozenset({LINUX, DARWIN}),
        packages=packages,
        absent=frozenset({DARWIN}) if absent else frozenset(),
    )


GONE = make_source_result(
    ORIGIN, outcome=Outcome.NOT_THERE, detail="no such provider", platforms=None, hint=CREDENTIALS
)
HIDDEN = replace(GONE, ended_at=Stage.VERSIONS)
BARE = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="no such provider", platforms=None)
NO_MIRROR = make_source_result(MIRROR, outcome=Outcome.NOT_THERE, detail="not here", platforms=None)
DOWN_MIRROR = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None)
FULL_MIRROR = make_source_result(MIRROR, (h1("m"), computed(LINUX, source=MIRROR)), platforms=[LINUX])
HALF_MIRROR = replace(
    FULL_MIRROR,
    platforms=frozenset({LINUX, DARWIN}),
    packages=(package(DARWIN, outcome=Outcome.NOT_THERE, detail="404"),),
)
UNPACKED = replace(FULL_MIRROR, packages=(replace(package(LINUX, h1=h1("m")), basis=Basis.DIRECTORY),))


def evaluate(
    hash_: Hash, *source_answers: SourceResult, pinned: bool = False, address: ProviderAddress = ADDRESS
) -> Evaluation:
    keys = {FINGERPRINT: "line 1"} if pinned else {}
    release = audit(*source_answers, address=address)
    return evaluate_locked_hash(hash_, Evidence(release, frozenset({LINUX}), trusted_keys=keys))


@table(
    ("hash_", "source_answers", "verdict", "expected"),
    [
        # A listed package that cannot be downloaded leaves the hash unchecked.
        (h1("darwin_arm64"), [origin_with_404()], Verdict.UNCHECKED, CREDENTIALS),
        (UNKNOWN_H1, [origin_with_404()], Verdict.UNCHECKED, ReasonKind.PACKAGE_FAILED),
        (h1("linux_amd64"), [origin_with_404(all_missing=True)], Verdict.UNCHECKED, CREDENTIALS),
        (h1("linux_amd64"), [origin_with_404()], Verdict.CONFIRMED, "computed"),
        (UNKNOWN_H1, [origin_with_404(listed=False)], Verdict.UNCHECKED, CREDENTIALS),
        # A package that is neither listed nor served is not part of the release.
        (UNKNOWN_H1, [origin_with_404(listed=False, absent=True)], Verdict.UNEXPLAINED, ReasonKind.NO_EVIDENCE),
        # The signed checksums decide a zh even if the package is unavailable.
        (zh("darwin_arm64"), [origin_with_404()], Verdict.CONFIRMED, "signed"),
        (zh("nobody made this"), [origin_with_404()], Verdict.DISOWNED, ReasonKind.NOT_IN_SIGNED_LIST),
        # The whole release or provider was not found, so nothing was hashed.
        (UNKNOWN_H1, [GONE], Verdict.UNCHECKED, CREDENTIALS),
        (zh("nobody made this"), [GONE], Verdict.UNCHECKED, "no such provider"),
        (UNKNOWN_H1, [BARE], Verdict.UNCHECKED, "address and version"),
        (UNKNOWN_H1, [GONE, NO_MIRROR], Verdict.UNCHECKED, CREDENTIALS),
        (UNKNOWN_H1, [GONE, DOWN_MIRROR], Verdict.UNCHECKED, "is reachable"),
        (UNKNOWN_H1, [GONE, HALF_MIRROR], Verdict.UNCHECKED, ReasonKind.PACKAGE_FAILED),
        (UNKNOWN_H1, [GONE, FULL_MIRROR], Verdict.UNEXPLAINED, ReasonKind.NO_EVIDENCE),
        (h1("m"), [GONE, FULL_MIRROR], Verdict.CONFIRMED, "computed"),
        # A registry may hide a private provider, and a mirror lists only its own packages.
        (UNKNOWN_H1, [HIDDEN, FULL_MIRROR], Verdict.UNCHECKED, ReasonKind.PLATFORMS_UNKNOWN),
        (zh("nobody made this"), [HIDDEN, FULL_MIRROR], Verdict.UNCHECKED, CREDENTIALS),
        (UNKNOWN_H1, [HIDDEN, HALF_MIRROR], Verdict.UNCHECKED, ReasonKind.PACKAGE_FAILED),
        (h1("m"), [HIDDEN, FULL_MIRROR], Verdict.CONFIRMED, "computed"),
        # An unpacked package is no evidence about an archive.
        (zh("nobody made this"), [GONE, UNPACKED], Verdict.UNCHECKED, ReasonKind.PACKAGE_UNPACKED),
        (
            zh("nobody made this"),
            [GONE, HALF_MIRROR],
            Verdict.UNCHECKED,
            ReasonKind.PACKAGE_FAILED,
        ),
        (UNKNOWN_H1, [GONE, UNPACKED], Verdict.UNEXPLAINED, ReasonKind.NO_EVIDENCE),
    ],
)
def test_verdict_when_not_found(
    hash_: Hash, source_answers: list[SourceResult], verdict: Verdict, expected: ReasonKind | str
) -> None:
    result = evaluate(hash_, *source_answers)
    assert result.verdict is verdict
    if isinstance(expected, ReasonKind):
        assert expected in {reason.kind for reason in result.reasons}
    else:
        assert any(expected in reason.text for reason in result.reasons)


@table(
    ("outcome", "hint", "expected"),
    [
        (Outcome.NOT_ASKED, "", "downloads the package for darwin_arm64"),
        (Outcome.NO_ANSWER, "try later", "try later"),
        (Outcome.NO_ANSWER, "", "package can be downloaded"),
        (Outcome.NOT_THERE, "", "package can be downloaded"),
        (Outcome.NOT_THERE, CREDENTIALS, CREDENTIALS),
        (Outcome.ANSWERED, "", "administrator"),
    ],
)
def test_hint_matches_package_outcome(outcome: Outcome, hint: str, expected: str) -> None:
    origin = origin_with(LINUX, listed_too=[DARWIN])
    failed = replace(origin, packages=(*origin.packages, package(DARWIN, outcome=outcome, detail="why", hint=hint)))
    assert expected in evaluate(UNKNOWN_H1, failed).reasons[-1].text


@table(("hint", "suffix"), [("try later", "; try later"), ("", "")])
def test_hint_is_tentative_if_another_download_failed(hint: str, suffix: str) -> None:
    origin = origin_with(listed_too=[LINUX, DARWIN])
    failed = package(LINUX, outcome=Outcome.NO_ANSWER, detail="503", hint=hint)
    skipped = package(DARWIN, outcome=Outcome.NOT_ASKED, detail="")
    reasons = evaluate(UNKNOWN_H1, replace(origin, packages=(failed, skipped))).reasons
    assert reasons[-1].text.endswith(f"darwin_arm64, which may match this hash{suffix}")


def test_missing_release_is_unchecked_with_pinned_key() -> None:
    assert evaluate(UNKNOWN_H1, GONE, pinned=True).verdict is Verdict.UNCHECKED
    assert evaluate(UNKNOWN_H1, GONE, FULL_MIRROR, pinned=True).verdict is Verdict.UNEXPLAINED


def test_hidden_provider_is_unchecked_with_pinned_key() -> None:
    assert evaluate(UNKNOWN_H1, HIDDEN, FULL_MIRROR, pinned=True).verdict is Verdict.UNCHECKED


def test_public_registry_404_is_authoritative() -> None:
    result = evaluate(UNKNOWN_H1, HIDDEN, FULL_MIRROR, address=DEFAULT_HOST_ADDRESS)
    assert result.verdict is Verdict.UNEXPLAINED


def unqueried_origin(hint: str = "") -> SourceResult:
    return make_source_result(ORIGIN, outcome=Outcome.NOT_ASKED, detail="", platforms=None, hint=hint)


OTHER_PLATFORMS = [Platform("linux", "arm64"), Platform("linux", "386"), Platform("freebsd", "amd64"), WINDOWS]
WITHDRAWN = replace(GONE, hint="choose a listed version")
FAILED = replace(
    origin_with(LINUX, listed_too=[DARWIN]),
    packages=(package(DARWIN, outcome=Outcome.NO_ANSWER, detail="503", hint="try later"),),
)


@table(
    ("hash_", "source_answers", "kind", "hint"),
    [
        (UNKNOWN_H1, [unqueried_origin("leave --offline out")], ReasonKind.SOURCE_NOT_QUERIED, "leave --offline out"),
        (UNKNOWN_H1, [unqueried_origin()], ReasonKind.SOURCE_NOT_QUERIED, "is reachable"),
        (
            UNKNOWN_H1,
            [replace(unqueried_origin("renew the token"), outcome=Outcome.NO_ANSWER)],
            ReasonKind.SOURCE_FAILED,
            "renew the token",
        ),
        # The evidence points to a wrong version rather than a wrong hash.
        (UNKNOWN_H1, [WITHDRAWN, FULL_MIRROR], ReasonKind.NO_EVIDENCE, "choose a listed version"),
        (UNKNOWN_H1, [BARE, FULL_MIRROR], ReasonKind.NO_EVIDENCE, "address and version"),
        (
            UNKNOWN_H1,
            [HIDDEN, FULL_MIRROR],
            ReasonKind.PLATFORMS_UNKNOWN,
            f"every package of this release; {CREDENTIALS}",
        ),
        (zh("x"), [GONE, UNPACKED], ReasonKind.PACKAGE_UNPACKED, "archive"),
        # The hint must not suggest a download that was already attempted.
        (UNKNOWN_H1, [GONE, HALF_MIRROR], ReasonKind.PACKAGE_FAILED, "package can be downloaded"),
        (
            UNKNOWN_H1,
            [HIDDEN, replace(HALF_MIRROR, packages=())],
            ReasonKind.PACKAGE_NOT_DOWNLOADED,
            "which checks the package for darwin_arm64",
        ),
        (
            UNKNOWN_H1,
            [origin_with(LINUX, listed_too=OTHER_PLATFORMS)],
            ReasonKind.PACKAGE_NOT_DOWNLOADED,
            "every platform",
        ),
        (
            UNKNOWN_H1,
            [replace(origin_with(LINUX, listed_too=OTHER_PLATFORMS), platforms=None)],
            ReasonKind.PLATFORMS_UNKNOWN,
            "every platform",
        ),
        # The checksum list is enough to decide a zh.
        (zh("x"), [replace(origin_with(LINUX), lists=())], ReasonKind.CHECKSUMS_UNUSABLE, "resolve the findings"),
        (zh("x"), [replace(FAILED, lists=())], ReasonKind.CHECKSUMS_UNUSABLE, "try later"),
        (
            zh("x"),
            [replace(origin_with(LINUX), lists=(zh_list(zh("linux_amd64"), complete=False),))],
            ReasonKind.CHECKSUMS_INCOMPLETE,
            "every platform",
        ),
    ],
)
def test_hint_matches_reason(hash_: Hash, source_answers: list[SourceResult], kind: ReasonKind, hint: str) -> None:
    *reasons, last = evaluate(hash_, *source_answers).reasons
    assert kind in {reason.kind for reason in reasons}
    assert hint in last.text


def test_hint_prefers_the_claimed_platform() -> None:
    claimed = (UNKNOWN_H1, reported(platform=DARWIN, shape=ListShape.PACKAGES))
    origin = origin_with(LINUX, listed_too=[DARWIN, WINDOWS])
    pending = replace(origin, observations=(*origin.observations, claimed))
    assert "which checks the package for darwin_arm64" in evaluate(UNKNOWN_H1, pending).reasons[-1].text
    failed = package(DARWIN, outcome=Outcome.NO_ANSWER, detail="503", hint="the server is broken; try later")
    attempted = replace(pending, packages=(*pending.packages, failed))
    assert evaluate(UNKNOWN_H1, attempted).reasons[-1].text == "the server is broken; try later"
