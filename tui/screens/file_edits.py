"""Edits to lock files, policies and approvals that the user previews and confirms together."""

from collections.abc import Awaitable, Callable, Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from msgspec import Struct

from lockwarden.core.reports.model.diffs import DiffLine, compute_diff, compute_file_diffs
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.model import Approvals
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import LockwardenError, PartlyWrittenError
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.text import format_relative_path
from lockwarden.tui.state.history import ApprovedHash, WrittenFile
from lockwarden.tui.state.ports import ContextStore

_MAX_NAMED_EDITS = 3


class WriteStep(NamedTuple):
    save: Callable[[], None]
    """Blocks and may raise LockwardenError. Only the write queue may call it.

    It writes all of `files` or none, unless it raises RollbackError.
    """
    files: Sequence[WrittenFile]


class PreparedWrite(Struct, frozen=True, kw_only=True):
    """The edits of one confirmed write, and the callbacks that run after it."""

    name: str
    """See `Write` for this field, `approved` and `edits_constraints`."""
    steps: Sequence[WriteStep]
    message: str
    """Shown once every file is written."""
    has_next_step: bool = False
    """Whether the message names a step that no screen repeats, so that it must stay until the user presses a key."""
    approved: ApprovedHash | None = None
    edits_constraints: bool = False
    reload: Callable[[], Awaitable[None]] | None = None
    """Reads a screen's own data again if any file was written."""
    before_reload: Callable[[], object] | None = None
    """Runs as soon as every file is written. `on_written` follows the reload, which can take seconds."""
    on_written: Callable[[], object] | None = None
    on_failed: Callable[[LockwardenError], object] | None = None
    """Replaces the dialog about a failure."""

    @property
    def files(self) -> list[WrittenFile]:
        return [file for step in self.steps for file in step.files]


class FileEdit(Struct, frozen=True):
    path: Path
    before: bytes | None
    """None if the file does not exist."""
    after: bytes
    save: Callable[[bytes], None]
    """Writes the file, unless it has changed on disk. Blocks and may raise LockwardenError."""
    is_lock_file: bool = False
    rule_edits: tuple[str, ...] = ()
    """See `WrittenFile`."""

    def to_step(self) -> WriteStep:
        file = WrittenFile(
            path=self.path,
            before=self.before,
            after=self.after,
            is_lock_file=self.is_lock_file,
            rule_edits=self.rule_edits,
        )
        return WriteStep(partial(self.save, self.after), [file])


class Proposal(NamedTuple):
    """Edits to preview, with the notes above their diff."""

    edits: Sequence[FileEdit]
    notes: tuple[str, ...]
    on_written: Callable[[], object] | None = None
    with_other_keys: Proposal | None = None
    """For a pin, the edits that also pin the keys that it would lock out."""
    pins: frozenset[str] = frozenset()
    """The fingerprints of those keys."""


def get_content(file: Policy | Approvals) -> bytes | None:
    """Return None for a file that does not exist. Undo then deletes it, and does not leave an empty one."""
    if not file.path:
        return None
    return file.data


def group_by_path(reviews: Iterable[Review], get_path: Callable[[Review], Path]) -> dict[Path, list[Review]]:
    """Group the reviews by the policy or approvals file that they share."""
    groups: dict[Path, list[Review]] = {}
    for review in reviews:
        groups.setdefault(get_path(review), []).append(review)
    return groups


def edit_policies(
    store: ContextStore,
    reviews: Iterable[Review],
    edit: Callable[[Policy, Path, Sequence[Review]], bytes],
    names: Sequence[str],
) -> list[FileEdit]:
    """Apply `edit` once to each policy that governs one of the reviews. `names` are its `rule_edits`. Blocks."""
    edits = []
    for path, governed in group_by_path(reviews, lambda review: store.get_policy_path(review.lock_file)).items():
        lock_file, policy = governed[0].lock_file, governed[0].context.rules.editable_policy
        save = partial(store.save_policy, lock_file, before=policy)
        edits.append(FileEdit(path, get_content(policy), edit(policy, path, governed), save, rule_edits=tuple(names)))
    return edits


def name_approval(entry: LockedProvider, hash_: Hash) -> str:
    """The name has no reason or date, because the user may change those for another try."""
    return f"the approval of {format_provider_name(entry.address)} {entry.version} ({hash_})"


def diff_edits(edits: Sequence[FileEdit]) -> tuple[DiffLine, ...]:
    if len(edits) == 1:
        return compute_diff(edits[0].before or b"", edits[0].after)
    return diff_with_names(edits)


def diff_with_names(edits: Iterable[FileEdit]) -> tuple[DiffLine, ...]:
    return compute_file_diffs((format_relative_path(edit.path), edit.before or b"", edit.after) for edit in edits)


def name_edits(edits: Sequence[FileEdit]) -> str:
    return name_files([edit.path for edit in edits])


def name_files(paths: Sequence[Path]) -> str:
    """Return the files' paths, or their number if there are many."""
    if len(paths) > _MAX_NAMED_EDITS:
        return format_count(len(paths), "file")
    return ", ".join(map(format_relative_path, paths))


def add_written_files(error: LockwardenError, written: Sequence[WrittenFile]) -> LockwardenError:
    """If a write of several files fails, say which have changed. A long list would push the failure off the screen."""
    if not written:
        return error
    names = summarize_names((format_relative_path(file.path) for file in written), _MAX_NAMED_EDITS)
    return PartlyWrittenError(f"wrote {names}. The next file failed: {error.message}", hint=error.hint)
