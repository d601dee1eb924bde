"""Plan the edits of `--edit-constraints`, and find the roots and modules that they affect."""
