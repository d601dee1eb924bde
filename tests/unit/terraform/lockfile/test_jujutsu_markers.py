"""Jujutsu's own conflict styles get a hint that keeps both sides."""

import pytest

from lockwarden.core.terraform.lockfile.conflict_markers import BrokenMarkersError, split_conflict
from lockwarden.core.terraform.lockfile.conflict_sides import build_markers_error


@pytest.mark.parametrize(
    ("body", "is_jujutsu"),
    [
        ("%%%%%%% diff from: base\n-a\n+b\n+++++++ side\nc\n", True),
        ("+++++++ side\nb\n------- base\na\n+++++++ side\nc\n", True),
        ("b\nc\n", False),
    ],
)
def test_hint_fits_the_tool_that_wrote_the_markers(body: str, is_jujutsu: bool) -> None:
    with pytest.raises(BrokenMarkersError) as raised:
        split_conflict(f"<<<<<<< conflict 1 of 1\n{body}>>>>>>> conflict 1 of 1 ends\n")
    (diagnostic,) = build_markers_error(raised.value, ".terraform.lock.hcl").diagnostics
    assert ("ui.conflict-marker-style git" in diagnostic.hint) is is_jujutsu
    assert ("git checkout" in diagnostic.hint) is not is_jujutsu


def test_similar_line_in_a_git_conflict_is_content() -> None:
    comment = "/*\n+++++++ note\n*/\n"
    assert split_conflict(f"<<<<<<< ours\n{comment}=======\n>>>>>>> theirs\n").ours.text == comment
