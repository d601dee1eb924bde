"""The Platforms tab."""

import pytest
from fakes.lock_files import TIME
from fakes.releases import MIRROR
from fakes.reviews import audited, not_audited

from lockwarden.core.review.editing.write_warnings import build_provider_matrix
from lockwarden.tui.render.platforms import render_platforms


def render(review, provider, width=200):
    matrix = build_provider_matrix(review, provider, provider.entry)
    return list(render_platforms(provider, provider.entry, matrix, width, with_hints=True))


def test_platform_has_the_result_of_its_worst_source_and_problems_come_first():
    review = audited()
    lines = [line.plain for line in render(review, review.get_provider(TIME.address))]
    marks = {line.split()[1]: line[0] for line in lines if not line.startswith(" ")}

    assert (marks["darwin_arm64"], marks["linux_amd64"]) == ("✗", "✓")
    assert list(marks)[-1] == "linux_amd64"
    assert any(MIRROR.id in line for line in lines)


def test_pending_provider_gets_no_tick():
    review = not_audited()
    assert not any("✓" in line.plain for line in render(review, review.providers[0]))


@pytest.mark.parametrize("width", [34, 76])
def test_lines_fit_width(width):
    review = audited()
    assert max(line.cell_length for provider in review.providers for line in render(review, provider, width)) <= width
