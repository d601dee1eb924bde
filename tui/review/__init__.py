"""The review screen, which covers all selected roots, and its dialogs."""
