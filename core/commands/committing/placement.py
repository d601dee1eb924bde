"""Find other places for the blocks that the user has appended to a policy. This does no I/O.

Every writer appends, and Git cannot merge two edits at the same place. So if the target or the branch's author has
appended a block too, the user's blocks must go further up, on both branches.
"""

from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from pathlib import PurePosixPath
from typing import Final

from lockwarden.core.commands.committing.model import FileEdit
from lockwarden.core.terraform.hcl.parser import read_hcl
from lockwarden.core.terraform.hcl.syntax import HclItem, SyntaxProblem, decode_config_text
from lockwarden.core.terraform.hcl.writing import append_hcl_block
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.trust.policy.read import DENY, SIGNING_KEY

_UNORDERED_KINDS: Final = frozenset({SIGNING_KEY, DENY})
"""Among the blocks of another kind, such as `mirror`, the first match can win."""
_MAX_PLACES: Final = 20


def iter_placements(edit: FileEdit, on_target: bytes) -> Iterator[bytes]:
    """Yield the edited policy with its new blocks above one of the old ones, the lowest place first."""
    before, after = edit.before, edit.after
    if PurePosixPath(edit.name).name != POLICY_FILE_NAME or not before or not after or not after.startswith(before):
        return
    added = after.removeprefix(before).strip()
    old_blocks, new_blocks = _read_blocks(before), _read_blocks(added)
    other_kinds = {block.keys[0] for block in (*old_blocks, *_read_blocks(on_target))}
    if not new_blocks or ({block.keys[0] for block in new_blocks} & other_kinds) - _UNORDERED_KINDS:
        return

    lines = before.splitlines(keepends=True)
    for block in reversed(old_blocks[-_MAX_PLACES:]):
        start = block.line - 1
        while start > 0 and lines[start - 1].lstrip().startswith((b"#", b"//")):  # They belong to the block.
            start -= 1
        moved = append_hcl_block(b"".join(lines[:start]), f"{added.decode()}\n\n") + b"".join(lines[start:])
        # The place may be inside a comment or a block.
        if _count_blocks(moved) == _count_blocks(after):
            yield moved


def _count_blocks(data: bytes) -> Counter[tuple[str, ...]]:
    return Counter(block.keys for block in _read_blocks(data))


def _read_blocks(data: bytes) -> tuple[HclItem, ...]:
    with suppress(SyntaxProblem):
        return read_hcl(decode_config_text(data))
    return ()
