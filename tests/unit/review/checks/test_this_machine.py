"""When a failing `init` on this machine is an error, although no setting requires the platform."""

import pytest
from builders.audits import DARWIN, LINUX, MIRROR, ORIGIN, audit, computed, h1, make_source_result, zh
from builders.coverage import archive
from builders.reviews import entry, entry_text, lock_file
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, PackageFacts
from lockwarden.core.review.changes.model import BaseSide, SideRole
from lockwarden.core.review.checks import this_machine
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.model.context import RequiredPlatforms, ReviewContext
from lockwarden.core.values import ClientSettings, Hash, Severity, Version

HERE, MAC = h1("here"), h1("mac")
GOOD = (archive("here", LINUX), archive("mac", DARWIN))
BROKEN = tuple(replace(package, client_refusal="no executable") for package in GOOD)
OLD = (archive("old here", LINUX), archive("old mac", DARWIN))
ERROR = [str(LINUX)]


@pytest.fixture(autouse=True)
def on_linux(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(this_machine, "current_platform", lambda: LINUX)


def publish(packages: tuple[PackageFacts, ...], version: str = "1.2.3") -> Audit:
    observations = [(hash_, computed(package.platform)) for package in packages for hash_ in package.hashes]
    result = make_source_result(ORIGIN, *observations, packages=packages)
    return replace(audit(result), version=Version.parse(version))


def side(*hashes: Hash, old: tuple[PackageFacts, ...] | None = None, role: SideRole = SideRole.BASE) -> BaseSide:
    """With `old`, the side locks an earlier version that has those packages."""
    version = "1.2.3" if old is None else "1.0.0"
    audits = (publish(old, version),) if old else ()
    locked = lock_file(entry_text(*hashes, version=version)) if hashes else lock_file()
    return BaseSide(name="main", commit="a" * 40, lock_file=locked, audits=audits, role=role)


def list_errors(release: Audit, *sides: BaseSide, context: ReviewContext | None = None) -> list[str]:
    """Return the platforms on which an entry with only the Mac's hash is an error."""
    context = (context or ReviewContext(required_platforms=RequiredPlatforms())).with_sides(sides)
    platforms = frozenset({LINUX, DARWIN})
    review = review_provider(entry(MAC), release, settings=ClientSettings(), platforms=platforms, context=context)
    errors = (problem for problem in review.problems if problem.severity is Severity.ERROR)
    return [error.subject for error in errors if error.code == "install-fails"]


@pytest.mark.parametrize(
    ("sides", "expected"),
    [
        pytest.param([side(HERE, MAC)], ERROR, id="hash removed"),
        pytest.param([side(h1("old here"), old=OLD)], ERROR, id="upgrade"),
        pytest.param([side(h1("old mac"), zh("old here"), old=OLD)], ERROR, id="only the zh was locked"),
        pytest.param([side(h1("old mac"), old=OLD)], [], id="never locked"),
        pytest.param([side(h1("old here"), old=())], [], id="old release unknown"),
        pytest.param([side(MAC)], [], id="unchanged"),
        pytest.param([side()], [], id="new entry"),
        pytest.param([], [], id="no base"),
        pytest.param([side(HERE, MAC), side(MAC, role=SideRole.MERGED)], [], id="lost by the merged side"),
        pytest.param([side(HERE, MAC), side(MAC, role=SideRole.REPLACED)], ERROR, id="lost before a force push"),
    ],
)
def test_change_must_not_lose_this_platform(sides: list[BaseSide], expected: list[str]) -> None:
    assert list_errors(publish(GOOD), *sides) == expected


def test_platform_on_which_init_failed_before_is_not_lost() -> None:
    broken_here = (replace(OLD[0], client_refusal="no executable"), OLD[1])
    assert list_errors(publish(GOOD), side(h1("old mac"), zh("old here"), old=broken_here)) == []


@pytest.mark.parametrize(("packages", "expected"), [(BROKEN, ERROR), ((BROKEN[0], GOOD[1]), []), ((), [])])
def test_release_that_is_rejected_everywhere_fails_without_a_base(packages: tuple, expected: list[str]) -> None:
    assert list_errors(publish(packages)) == expected


@pytest.mark.parametrize(
    ("required", "expected"),
    [
        (None, []),
        (RequiredPlatforms(frozenset({DARWIN})), []),
        (RequiredPlatforms(frozenset({LINUX})), ERROR),
        (RequiredPlatforms(all_published=True), ERROR),
    ],
)
def test_named_platforms_replace_the_rule(required: RequiredPlatforms | None, expected: list[str]) -> None:
    assert list_errors(publish(GOOD), side(HERE, MAC), context=ReviewContext(required_platforms=required)) == expected


def test_change_that_is_only_shown_does_not_fail() -> None:
    context = ReviewContext(required_platforms=RequiredPlatforms())
    context = replace(context, change=replace(context.change, view_only=True))
    assert list_errors(publish(GOOD), side(HERE, MAC), context=context) == []
    assert list_errors(publish(BROKEN), side(HERE, MAC), context=context) == ERROR


@pytest.mark.parametrize(("mirrored", "expected"), [(GOOD, []), (GOOD[1:], ERROR)])
def test_saved_mirror_may_serve_a_platform_that_the_publisher_dropped(mirrored: tuple, expected: list[str]) -> None:
    missing = PackageFacts(platform=LINUX, outcome=Outcome.NOT_THERE)
    origin = replace(publish((missing, GOOD[1])).source_answers[0], platforms=frozenset({DARWIN}))
    release = replace(audit(origin, make_source_result(MIRROR, packages=mirrored)), chain=(ORIGIN.id,))
    assert list_errors(release, side(h1("old here"), old=OLD)) == expected
