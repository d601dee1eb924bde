"""The app's controllers, which load, audit and write files for the screens.

Loads and audit results pass through `Updater` in `updates.py`, which computes the next state in a thread.

A screen only prepares edits. When the user confirms them, the dialog's callback passes a `PreparedWrite` to
`WriteController` in `write.py`, which also writes decisions and reverts writes. The controller checks that the files
are unchanged, saves them, records what undo needs and reports a failure.

`WriteQueue` in `write_queue.py` runs these writes one at a time, and pauses the poll meanwhile. Its workers belong to
the app, so no key or screen can cancel them. It publishes a `WriteStatus`, from which screens show the progress and
refuse the keys that conflict (`tui/state/write_status.py`). `quit.py` waits for the queue. Only a second quit or a
signal stops it.

Exports of a report or a key only create a file, so they bypass the queue. `tests/unit/project/test_tui_writers.py`
fails if any other code saves directly.
"""
