"""What saving a mirror would add to a policy."""

import pytest
from fakes.mirror_comparisons import ADDRESS, DOWNLOADED, REBUILT, build_review, load_context

from lockwarden.core.review.mirrors.comparison import compare_mirror_for_roots
from lockwarden.core.review.mirrors.saving import adds_location, adds_origin, select_saved_providers

URL = "https://mirror.example/"


@pytest.mark.parametrize(
    ("saved", "expected"),
    [("with_origin = true", (False, True)), (f'mirrors = ["{URL}"]', (True, False))],
)
def test_only_what_the_policy_lacks_is_added(saved: str, expected: tuple[bool, bool]) -> None:
    context = load_context(f'sources {{\nproviders = ["{ADDRESS}"]\n{saved}\n}}\n')
    packages = compare_mirror_for_roots([build_review(DOWNLOADED, REBUILT, context=context)])
    checks = select_saved_providers(packages, packages, ())
    assert (adds_origin(packages, checks), adds_location(URL, packages, checks)) == expected
    # A provider that is not saved adds nothing.
    assert (adds_origin(packages, {}), adds_location(URL, packages, {})) == (False, False)
