"""The preview of a commit, the form that edits it, and its result."""
