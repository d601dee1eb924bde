"""Projects and Git repositories that tests run commands in, with their roots, branches and checkouts."""
