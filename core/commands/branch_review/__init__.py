"""Review a branch without checking it out.

`checkout.py` merges the branch into its target in a private repository, and `relocation.py` moves the process there.
The ordinary check or the TUI then runs as in a pull request's job. `listing.py` finds the branches that await a review.
`condensing.py` turns a check's result into a row of that list. In the TUI, each opened branch gets an app of its own
(`cli/interactive/launch.py`).
"""
