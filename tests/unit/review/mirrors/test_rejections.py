"""A rejected package has a cause, which the mirror review shows with its release."""

import pytest
from fakes.lock_files import signed
from fakes.mirror_comparisons import (
    CHECKSUMS,
    DOWNLOADED,
    FAITHFUL,
    MAC,
    REBUILT,
    WIDGET,
    build_review,
    change_package,
    load_context,
)
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import SignedBy
from lockwarden.core.review.mirrors.comparison import MirrorStatus, compare_mirror
from lockwarden.core.review.mirrors.groups import group_packages
from lockwarden.core.review.mirrors.rejections import Rejection
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReleaseState
from lockwarden.core.values import Platform
from lockwarden.tui.mirrors.groups import render_groups
from lockwarden.tui.mirrors.render import render_rows
from lockwarden.tui.mirrors.state import MirrorReview

OTHER_KEY = "AB" * 20
PIN = f'signing_key "{OTHER_KEY}" {{\n providers = ["acme/*"]\n}}\n'
REQUIRE = 'require {\n providers = ["acme/*"]\n signatures = ["cosign-key"]\n}\n'
UNPACKED = change_package(FAITHFUL, zh=None)


def remove_signatures(result):
    observations = tuple(pair for pair in result.observations if not isinstance(pair[1], SignedBy))
    lists = tuple(replace(listing, signers=frozenset()) for listing in result.lists)
    return replace(result, observations=observations, lists=lists, signatures=(), keys=())


@pytest.mark.parametrize(
    ("at_origin", "on_mirror", "policy", "expected"),
    [
        (CHECKSUMS, change_package(FAITHFUL, client_refusal="wrong checksum"), PIN, Rejection.INIT_FAILS),
        (CHECKSUMS, FAITHFUL, PIN, Rejection.KEY_NOT_PINNED),
        (DOWNLOADED, UNPACKED, PIN, Rejection.KEY_NOT_PINNED),
        (remove_signatures(CHECKSUMS), FAITHFUL, PIN, Rejection.NO_ACCEPTED_SIGNATURE),
        (CHECKSUMS, FAITHFUL, REQUIRE, Rejection.REQUIREMENT),
        (DOWNLOADED, REBUILT, REQUIRE, Rejection.REQUIREMENT),
        (DOWNLOADED, REBUILT, PIN, None),
        (CHECKSUMS, FAITHFUL, "", None),
    ],
)
def test_cause(at_origin, on_mirror, policy, expected) -> None:
    package = compare_mirror(build_review(at_origin, on_mirror, context=load_context(policy)))[0]
    assert package.rejection is expected
    assert (package.status is MirrorStatus.REJECTED) == (expected is not None)


@pytest.mark.parametrize(
    ("hashes", "expected"),
    [((WIDGET.zh(MAC), REBUILT.packages[0].zh), Rejection.REPLACEMENT), ((REBUILT.packages[0].h1_directory,), None)],
    ids=["bad hash", "unchecked hash"],
)
def test_only_a_bad_hash_suggests_a_replacement(hashes, expected) -> None:
    assert compare_mirror(build_review(CHECKSUMS, FAITHFUL, hashes=hashes))[0].rejection is expected


def test_release_that_was_signed_again() -> None:
    earlier = ReleaseState(version=WIDGET.version, hashes=frozenset(signed(WIDGET)), signers=frozenset({OTHER_KEY}))
    context = replace(EMPTY_CONTEXT, earlier_states={WIDGET.address: (earlier,)})
    review = build_review(CHECKSUMS, FAITHFUL, context=context, hashes=(WIDGET.zh(MAC),))
    assert compare_mirror(review)[0].rejection is Rejection.OTHER_SIGNER


def reject(rejection: Rejection, count: int):
    package = compare_mirror(build_review(CHECKSUMS, FAITHFUL, context=load_context(PIN)))[0]
    platforms = [Platform(rejection.name.lower()[:4], str(number)) for number in range(count)]
    return [replace(package, rejection=rejection, platforms=(platform,)) for platform in platforms]


def test_each_cause_has_a_line_with_its_release() -> None:
    groups = group_packages([*reject(Rejection.KEY_NOT_PINNED, 14), *reject(Rejection.INIT_FAILS, 1)], {})
    assert [line.plain for line in render_groups(groups, 76, 2)] == [
        "✗ 1 is rejected (`init` would fail): acme/widget 1.0.0 (init_0)",
        "✗ 14 are rejected (key not pinned): acme/widget 1.0.0 (14 packages)",
    ]


@pytest.mark.parametrize("rejection", list(Rejection))
def test_row_has_the_release_and_the_cause_of_its_group(rejection: Rejection) -> None:
    packages = reject(rejection, 1)
    (summary,) = render_groups(group_packages(packages, {}), 200, 1)
    cause = summary.plain.partition("(")[2].partition(")")[0]
    (row,) = render_rows(MirrorReview(packages=tuple(packages)), 75)
    assert "acme/widget 1.0.0" in row.plain
    assert cause in row.plain
