"""Keys and dialogs. A key means what was on the screen when it was pressed.

The app applies these rules to every dialog. Each ends with what a new screen needs.

1. `waiting_dialogs.py`, called by `LockwardenApp.push_screen`: A dialog that a worker opens waits while the user is in
   a text field or a form. A preview that can write is cancelled instead.
   A form sets `IS_FORM`, and closes before its own preview opens.
2. `answer_guard.py`: An answer from before the dialog's first frame is ignored. So is the word after `/`, and the word
   after a key such as `X` if the dialog opened too late for the user to notice.
   A dialog lists its confirming actions in `ANSWERS`. Another screen overrides `takes_only_keys` to ignore a search.
3. `held_keys.py`, called by `answer_guard.py`: The repeats of the key that led to a dialog do not answer it.
   This also needs `ANSWERS`. Tests turn the rule off with a `reaction_seconds` of 0.
4. `key_order.py`: Later input waits for a key on a screen that `takes_only_keys`, and for a key that opens or ends
   a filter. Textual would let a later key overtake it.
   A filter uses `FilterLine`. A key's action opens its form directly, because a worker would open it after the first
   letters.
5. `InputFilter` in `tui/terminal/driver.py`: An escape is a key if the next byte comes after 50 ms, and is not `[`, `]`
   or `O`. For those three it waits about 150 ms. An Alt key that a slow link splits by over 50 ms is read as two keys.
   A screen needs nothing for this.

A dialog that has waited opens just as the user turns to the next action. A preview would then take a `y` that was meant
for copying, and no delay can tell the two apart.

The worker goes on while its dialog waits, so a failed write blocks neither the queue nor quitting. If the user could
make a dialog obsolete meanwhile, its worker awaits `wait_for_typing` first.

No key is replayed, and there is no pause after typing, because both would lose deliberate answers.
"""
