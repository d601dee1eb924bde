"""Restore deleted lock files from the base revision."""

from functools import partial
from pathlib import Path

from lockwarden.core.values.errors import SaveError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.workspace.changes.edited_files import EditedFile, FileKind
from lockwarden.tui.screens.file_edits import FileEdit, Proposal
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.state.view import View


def list_restorable(view: View) -> list[EditedFile]:
    """Return the selected row's deleted lock files whose content the base has."""
    if view.row is None or view.session.edit is None:
        return []
    edits = (view.files.sessions[path].edit for path in dict.fromkeys(view.row.paths))
    return [edit for edit in edits if edit is not None and edit.kind is FileKind.LOCK_FILE and edit.before]


def restore_lock_files(app: ReviewApp, view: View) -> None:
    propose = partial(_propose, app, list_restorable(view))
    app.policy_controller.preview("the restoration of the lock file", propose)


def _propose(app: ReviewApp, deleted: list[EditedFile]) -> Proposal:
    edits = []
    for file in deleted:
        path = Path(file.path)
        if not path.parent.is_dir():
            raise SaveError(
                f"the directory {path.parent} was deleted too, and a lock file is of no use without its configuration",
                hint=f"restore the whole directory from {file.base} with `git restore`",
            )
        save = partial(app.setup.store.save_new, path)
        edits.append(FileEdit(path, None, file.before or b"", save, is_lock_file=True))
    notes = (
        f"Restores {format_count(len(edits), 'lock file')} from {deleted[0].base}",
        "The hashes are checked after the write",
    )
    return Proposal(edits, notes)
