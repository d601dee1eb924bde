"""Verdicts after a "not found" response. Only a hashed package is evidence against an `h1`."""

from __future__ import annotations

from builders.audits import (
    ADDRESS,
    DARWIN,
    DEFAULT_HOST_ADDRESS,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    answer,
    audit,
    computed,
    h1,
    origin_with,
    package,
    reported,
    zh,
    zh_list,
)
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.evidence.observations import Basis, ListShape
from lockwarden.core.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import Evaluation, Verdict, evaluate_locked_hash
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

STRANGE = h1("nobody made this")
CREDENTIALS = "add a credentials block"


def denied(*, absent: bool = False, listed: bool = True, every: bool = False) -> SourceResult:
    """Build an origin result with a 404 for the macOS package, or for both packages."""
    origin = origin_with(*([] if every else [LINUX]), listed_too=[DARWIN] if listed else [])
    missing = [LINUX, DARWIN] if every else [DARWIN]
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


GONE = answer(ORIGIN, outcome=Outcome.NOT_THERE, detail="no such provider", platforms=None, hint=CREDENTIALS)
HIDDEN = replace(GONE, ended_at=Stage.VERSIONS)
BARE = answer(ORIGIN, outcome=Outcome.NOT_THERE, detail="no such provider", platforms=None)
NO_MIRROR = answer(MIRROR, outcome=Outcome.NOT_THERE, detail="not here", platforms=None)
DOWN_MIRROR = answer(MIRROR, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None)
FULL_MIRROR = answer(MIRROR, (h1("m"), computed(LINUX, source=MIRROR)), platforms=[LINUX])
HALF_MIRROR = replace(
    FULL_MIRROR,
    platforms=frozenset({LINUX, DARWIN}),
    packages=(package(DARWIN, outcome=Outcome.NOT_THERE, detail="404"),),
)
UNPACKED = replace(FULL_MIRROR, packages=(replace(package(LINUX, h1=h1("m")), basis=Basis.DIRECTORY),))


def judged(
    hash_: Hash, *source_answers: SourceResult, pinned: bool = False, address: ProviderAddress = ADDRESS
) -> Evaluation:
    keys = {FINGERPRINT: "line 1"} if pinned else {}
    release = audit(*source_answers, address=address)
    return evaluate_locked_hash(hash_, Evidence(release, frozenset({LINUX}), trusted_keys=keys))


@table(
    ("hash_", "source_answers", "verdict", "expected"),
    [
        # A listed package that cannot be downloaded leaves the hash unchecked.
        (h1("darwin_arm64"), [denied()], Verdict.UNCHECKED, CREDENTIALS),
        (STRANGE, [denied()], Verdict.UNCHECKED, ReasonKind.PACKAGE_FAILED),
        (h1("linux_amd64"), [denied(every=True)], Verdict.UNCHECKED, CREDENTIALS),
        (h1("linux_amd64"), [denied()], Verdict.CONFIRMED, "computed"),
        (STRANGE, [denied(listed=False)], Verdict.UNCHECKED, CREDENTIALS),
        # A package that is neither listed nor served is not part of the release.
        (STRANGE, [denied(listed=False, absent=True)], Verdict.UNEXPLAINED, ReasonKind.NO_EVIDENCE),
        # The signed checksums decide a zh even if the package is unavailable.
        (zh("darwin_arm64"), [denied()], Verdict.CONFIRMED, "signed"),
        (zh("nobody made this"), [denied()], Verdict.DISOWNED, ReasonKind.NOT_IN_SIGNED_LIST),
        # The whole release or provider was not found, so nothing was hashed.
        (STRANGE, [GONE], Verdict.UNCHECKED, CREDENTIALS),
        (zh("nobody made this"), [GONE], Verdict.UNCHECKED, "no such provider"),
        (STRANGE, [BARE], Verdict.UNCHECKED, "address and version"),
        (STRANGE, [GONE, NO_MIRROR], Verdict.UNCHECKED, CREDENTIALS),
        (STRANGE, [GONE, DOWN_MIRROR], Verdict.UNCHECKED, "is reachable"),
        (STRANGE, [GONE, HALF_MIRROR], Verdict.UNCHECKED, ReasonKind.PACKAGE_FAILED),
        (STRANGE, [GONE, FULL_MIRROR], Verdict.UNEXPLAINED, ReasonKind.NO_EVIDENCE),
        (h1("m"), [GONE, FULL_MIRROR], Verdict.CONFIRMED, "computed"),
        # A registry may hide a private provider, and a mirror lists only its own packages.
        (STRANGE, [HIDDEN, FULL_MIRROR], Verdict.UNCHECKED, ReasonKind.PLATFORMS_UNKNOWN),
        (zh("nobody made this"), [HIDDEN, FULL_MIRROR], Verdict.UNCHECKED, CREDENTIALS),
        (STRANGE, [HIDDEN, HALF_MIRROR], Verdict.UNCHECKED, ReasonKind.PACKAGE_FAILED),
        (h1("m"), [HIDDEN, FULL_MIRROR], Verdict.CONFIRMED, "computed"),
        # An unpacked package is no evidence about an archive.
        (zh("nobody made this"), [GONE, UNPACKED], Verdict.UNCHECKED, ReasonKind.PACKAGE_UNPACKED),
        (
            zh("nobody made this"),
            [GONE, HALF_MIRROR],
            Verdict.UNCHECKED,
            ReasonKind.PACKAGE_FAILED,
        ),
        (STRANGE, [GONE, UNPACKED], Verdict.UNEXPLAINED, ReasonKind.NO_EVIDENCE),
    ],
)
def test_a_situation(
    hash_: Hash, source_answers: list[SourceResult], verdict: Verdict, expected: ReasonKind | str
) -> None:
    result = judged(hash_, *source_answers)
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
    assert expected in judged(STRANGE, failed).reasons[-1].text


@table(("hint", "suffix"), [("try later", "; try later"), ("", "")])
def test_hint_is_tentative_if_another_download_failed(hint: str, suffix: str) -> None:
    origin = origin_with(listed_too=[LINUX, DARWIN])
    failed = package(LINUX, outcome=Outcome.NO_ANSWER, detail="503", hint=hint)
    skipped = package(DARWIN, outcome=Outcome.NOT_ASKED, detail="")
    reasons = judged(STRANGE, replace(origin, packages=(failed, skipped))).reasons
    assert reasons[-1].text.endswith(f"darwin_arm64, which may match this hash{suffix}")


def test_a_release_that_no_source_has_leaves_pinned_keys_nothing_to_refuse() -> None:
    assert judged(STRANGE, GONE, pinned=True).verdict is Verdict.UNCHECKED
    assert judged(STRANGE, GONE, FULL_MIRROR, pinned=True).verdict is Verdict.UNEXPLAINED


def test_what_may_be_hidden_may_have_the_signature_of_a_pinned_key() -> None:
    assert judged(STRANGE, HIDDEN, FULL_MIRROR, pinned=True).verdict is Verdict.UNCHECKED


def test_the_public_registries_hide_nothing() -> None:
    result = judged(STRANGE, HIDDEN, FULL_MIRROR, address=DEFAULT_HOST_ADDRESS)
    assert result.verdict is Verdict.UNEXPLAINED


def unasked(hint: str = "") -> SourceResult:
    return answer(ORIGIN, outcome=Outcome.NOT_ASKED, detail="", platforms=None, hint=hint)


LATER = [Platform("linux", "arm64"), Platform("linux", "386"), Platform("freebsd", "amd64"), WINDOWS]
WITHDRAWN = replace(GONE, hint="choose a listed version")
FAILED = replace(
    origin_with(LINUX, listed_too=[DARWIN]),
    packages=(package(DARWIN, outcome=Outcome.NO_ANSWER, detail="503", hint="try later"),),
)


@table(
    ("hash_", "source_answers", "kind", "hint"),
    [
        (STRANGE, [unasked("leave --offline out")], ReasonKind.SOURCE_NOT_QUERIED, "leave --offline out"),
        (STRANGE, [unasked()], ReasonKind.SOURCE_NOT_QUERIED, "is reachable"),
        (
            STRANGE,
            [replace(unasked("renew the token"), outcome=Outcome.NO_ANSWER)],
            ReasonKind.SOURCE_FAILED,
            "renew the token",
        ),
        # The evidence points to a wrong version rather than a wrong hash.
        (STRANGE, [WITHDRAWN, FULL_MIRROR], ReasonKind.NO_EVIDENCE, "choose a listed version"),
        (STRANGE, [BARE, FULL_MIRROR], ReasonKind.NO_EVIDENCE, "address and version"),
        (
            STRANGE,
            [HIDDEN, FULL_MIRROR],
            ReasonKind.PLATFORMS_UNKNOWN,
            f"every package of this release; {CREDENTIALS}",
        ),
        (zh("x"), [GONE, UNPACKED], ReasonKind.PACKAGE_UNPACKED, "archive"),
        # The hint must not suggest a download that was already attempted.
        (STRANGE, [GONE, HALF_MIRROR], ReasonKind.PACKAGE_FAILED, "package can be downloaded"),
        (
            STRANGE,
            [HIDDEN, replace(HALF_MIRROR, packages=())],
            ReasonKind.PACKAGE_NOT_DOWNLOADED,
            "which checks the package for darwin_arm64",
        ),
        (
            STRANGE,
            [origin_with(LINUX, listed_too=LATER)],
            ReasonKind.PACKAGE_NOT_DOWNLOADED,
            "every platform",
        ),
        (
            STRANGE,
            [replace(origin_with(LINUX, listed_too=LATER), platforms=None)],
            ReasonKind.PLATFORMS_UNKNOWN,
            "every platform",
        ),
        # The checksum list is enough to decide a zh.
        (zh("x"), [replace(origin_with(LINUX), lists=())], ReasonKind.CHECKSUMS_UNUSABLE, "resolve the problems"),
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
    *reasons, last = judged(hash_, *source_answers).reasons
    assert kind in {reason.kind for reason in reasons}
    assert hint in last.text


def test_hint_prefers_the_claimed_platform() -> None:
    claimed = (STRANGE, reported(platform=DARWIN, shape=ListShape.PACKAGES))
    origin = origin_with(LINUX, listed_too=[DARWIN, WINDOWS])
    pending = replace(origin, observations=(*origin.observations, claimed))
    assert "which checks the package for darwin_arm64" in judged(STRANGE, pending).reasons[-1].text
    failed = package(DARWIN, outcome=Outcome.NO_ANSWER, detail="503", hint="the server is broken; try later")
    attempted = replace(pending, packages=(*pending.packages, failed))
    assert judged(STRANGE, attempted).reasons[-1].text == "the server is broken; try later"
