"""Where the blocks that a user has appended to a policy may go instead."""

import pytest

from lockwarden.core.commands.committing.model import FileEdit
from lockwarden.core.commands.committing.placement import iter_placements

OLD, OTHER, NEW = (f'# Why {name}\nsigning_key "{name}" {{\n}}\n' for name in "ABC")
MIRROR = 'mirror "https://mirror.example.test/" {\n}\n'


def place(before, after, on_target="", name=".lockwarden.hcl"):
    edit = FileEdit(name, before.encode(), after.encode())
    return [data.decode() for data in iter_placements(edit, on_target.encode())]


def test_blocks_keep_their_comments():
    before = f"{OLD}\n{OTHER}"
    assert place(before, f"{before}\n{NEW}") == [f"{OLD}\n{NEW}\n{OTHER}", f"{NEW}\n{OLD}\n{OTHER}"]
    assert place(OLD, OLD + MIRROR) == [f"{MIRROR}\n{OLD}"]


@pytest.mark.parametrize(
    "case",
    [
        (OLD, NEW + OLD),
        (OLD + MIRROR, OLD + MIRROR + MIRROR),
        (OLD, OLD + MIRROR, MIRROR),
        (f"/*\n# */\n{OLD}", f"/*\n# */\n{OLD}{NEW}"),
        (OLD, OLD + NEW, "", ".lockwarden/approvals.hcl"),
    ],
    ids=["not appended", "order matters", "order matters on the target", "inside a comment", "no policy"],
)
def test_no_other_place(case):
    assert place(*case) == []
