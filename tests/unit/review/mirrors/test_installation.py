"""Which of a filled mirror's packages `init` installs, and which of them have failed."""

import pytest
from builders.reading import parse
from builders.review_contexts import make_review_context
from fakes.lock_files import HEADER, block
from fakes.releases import DIRECT, audit, mirror, origin, release, silent
from msgspec.structs import replace

from lockwarden.core.review.mirrors.installation import has_package_failed, is_accepted_by_init
from lockwarden.core.review.mirrors.selection import find_release_blocker
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.review import Review
from lockwarden.core.values import ClientSettings, Hash, ProblemCode, Severity
from lockwarden.core.values.problem import Problem

LINUX, MAC = "linux_amd64", "darwin_arm64"
ADDRESS = "registry.opentofu.org/acme/widget"
WIDGET = release(ADDRESS, "1.0.0", platforms=(LINUX, MAC))
DOWNLOADED = origin(WIDGET, downloaded=[LINUX, MAC])
ARCHIVE, OTHER = mirror(WIDGET, LINUX).packages[0], mirror(WIDGET, LINUX, build="rebuilt").packages[0]
UNPACKED = replace(ARCHIVE, zh=None, h1_archive=None)
H1, ZH = ARCHIVE.h1_directory, ARCHIVE.zh
UNKNOWN_SCHEME = Hash.parse("future:hash")


def build_review(hashes, source=DOWNLOADED, context=EMPTY_CONTEXT) -> Review:
    lock_file = parse((HEADER + block(ADDRESS, "1.0.0", hashes)).encode(), path=".terraform.lock.hcl")
    review = Review.start(lock_file, settings=ClientSettings(), platforms=[], context=context)
    return review.with_audit(audit(WIDGET, source))


def has_failed(review: Review, package, *, is_verified: bool) -> bool:
    return has_package_failed(review, review.providers[0], package, is_verified=is_verified)


@pytest.mark.parametrize(
    ("package", "hashes", "is_accepted"),
    [
        (ARCHIVE, [H1], True),
        (ARCHIVE, [ZH, WIDGET.h1(MAC)], True),
        (OTHER, [ZH, H1], False),
        (OTHER, [ZH], False),
        (OTHER, [UNKNOWN_SCHEME], True),
        (UNPACKED, [H1], True),
        (UNPACKED, [ZH, WIDGET.h1(MAC)], False),
        pytest.param(UNPACKED, [OTHER.zh], True, id="a zh is disregarded for a directory"),
        pytest.param(replace(ARCHIVE, h1_directory=None), [ZH], False, id="damaged"),
        pytest.param(replace(ARCHIVE, h1_archive=OTHER.h1_archive), [H1], False, id="only the unpacked h1 is locked"),
    ],
)
def test_package_that_init_accepts(package, hashes, is_accepted: bool) -> None:
    assert is_accepted_by_init(build_review(hashes).providers[0].entry, package) is is_accepted


@pytest.mark.parametrize("source", [DOWNLOADED, silent(DIRECT, "timed out")], ids=["passed", "outage"])
@pytest.mark.parametrize("is_verified", [False, True])
def test_only_an_error_fails_a_package(source, is_verified: bool) -> None:
    assert not has_failed(build_review([H1], source), ARCHIVE, is_verified=is_verified)
    error = Problem(code=ProblemCode.NOT_SIGNED, severity=Severity.ERROR, message="")
    context = replace(make_review_context(), problems=(error,))
    assert has_failed(build_review([H1], source, context), ARCHIVE, is_verified=is_verified)


def test_bad_hash_fails_its_own_package_and_the_unverified_ones() -> None:
    review = build_review([H1, OTHER.h1_directory])
    assert has_failed(review, OTHER, is_verified=True)
    assert has_failed(review, ARCHIVE, is_verified=False)
    assert not has_failed(review, ARCHIVE, is_verified=True)


def test_verified_package_fails_only_if_all_its_locked_hashes_are_bad() -> None:
    assert not has_failed(build_review([OTHER.h1_directory]), ARCHIVE, is_verified=True)
    assert not has_failed(build_review([H1, OTHER.zh]), replace(ARCHIVE, zh=OTHER.zh), is_verified=True)


def test_entry_without_a_known_hash_does_not_fail_a_package_that_another_root_has_verified() -> None:
    review = build_review([UNKNOWN_SCHEME])
    assert ProblemCode.ACCEPTS_ANY_PACKAGE in {problem.code for problem in review.providers[0].problems}
    assert not has_failed(review, ARCHIVE, is_verified=True)
    assert has_failed(review, ARCHIVE, is_verified=False)


def test_error_is_the_reason_even_after_an_unchecked_rule() -> None:
    unchecked = Problem(code=ProblemCode.DENIED_KEY_UNCHECKED, severity=Severity.WARNING, message="")
    error = Problem(code=ProblemCode.VERSION_DENIED, severity=Severity.ERROR, message="")
    review = build_review([H1], context=replace(make_review_context(), problems=(unchecked, error)))
    assert find_release_blocker(review, review.providers[0]) == error
