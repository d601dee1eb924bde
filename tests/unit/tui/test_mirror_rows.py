"""The mirror review folds the identical packages, and offers to save only what the policy lacks."""

import pytest
from fakes.mirror_comparisons import ADDRESS, DOWNLOADED, FAITHFUL, REBUILT, build_review, load_context
from msgspec.structs import replace

from lockwarden.core.review.mirrors.comparison import compare_mirror, compare_mirror_for_roots
from lockwarden.core.values import Platform
from lockwarden.tui.mirrors.render import render_next_step, render_rows
from lockwarden.tui.mirrors.rows import FoldedPackages, find_row, list_rows
from lockwarden.tui.mirrors.state import MirrorReview

URL = "https://mirror.example/providers/"


def list_packages(identical_count: int):
    identical = compare_mirror(build_review(DOWNLOADED, FAITHFUL))[0]
    platforms = (Platform.parse(f"linux_cpu{number}") for number in range(identical_count))
    copies = (replace(identical, platforms=(platform,)) for platform in platforms)
    return compare_mirror(build_review(DOWNLOADED, REBUILT))[0], *copies


def test_identical_packages_share_one_row_until_it_is_opened() -> None:
    different, *identical = packages = list_packages(68)
    review = MirrorReview(packages=packages)
    rows = list_rows(review)
    assert rows == [different, FoldedPackages(tuple(identical))]
    assert len(list(render_rows(review, 75))) == 2
    assert find_row(rows, identical[40]) == 1
    assert len(review.selection) == 68

    opened = list_rows(replace(review, lists_identical=True))
    assert opened == list(packages)
    assert find_row(opened, rows[1]) == 1


@pytest.mark.parametrize("mark", ["denial", "doubt"])
def test_marked_package_is_never_folded(mark: str) -> None:
    *others, last = list_packages(9)
    marked = replace(last, **{mark: "needs a look"})
    assert list_rows(MirrorReview(packages=(*others, marked)))[-1] == marked


def test_few_identical_packages_keep_their_rows() -> None:
    packages = list_packages(4)
    assert list_rows(MirrorReview(packages=packages)) == list(packages)


@pytest.mark.parametrize(
    ("saved", "offers_origin", "offers_url"),
    [
        ('mirrors = ["https://other.example/"]', True, True),
        ("with_origin = true", False, True),
        (f'mirrors = ["{URL}"]', True, False),
        (f'mirrors = ["{URL}"]\nwith_origin = true', False, False),
    ],
)
def test_only_what_the_policy_lacks_is_offered(saved: str, offers_origin: bool, offers_url: bool) -> None:
    context = load_context(f'sources {{\nproviders = ["{ADDRESS}"]\n{saved}\n}}\n')
    packages = compare_mirror_for_roots([build_review(DOWNLOADED, REBUILT, context=context)])
    review = MirrorReview(packages=tuple(packages), location=URL)
    text = " ".join(line.plain for line in render_next_step(review, True, 200, is_writing=False))
    assert ("with_origin" in text, URL in text) == (offers_origin, offers_url)
